//! Products that an export takes off sale, and SKUs that move between products.

use std::path::PathBuf;

use catalog_api::{CatalogChange, CatalogClient};
use futures_util::StreamExt;
use serde_json::{Value, json};
use storefront_service::background_context;
use tempfile::TempDir;
use test_support::until;

use super::setup::{Database, Server, report};

/// A database, a server over it, and a folder for exports.
struct Shop {
    database: Database,
    server: Server,
    folder: TempDir,
}

impl Shop {
    async fn open() -> Self {
        let database = Database::create().await;
        let server = Server::start(&database).await;
        Self {
            database,
            server,
            folder: tempfile::tempdir().unwrap(),
        }
    }

    fn file(&self, name: &str, text: impl AsRef<[u8]>) -> PathBuf {
        let path = self.folder.path().join(name);
        std::fs::write(&path, text).unwrap();
        path
    }

    /// Runs `catalog import` and returns its report.
    fn import(&self, text: impl AsRef<[u8]>, more: &[&str]) -> Value {
        report(&self.database.import(&self.file("export.csv", text), more))
    }

    /// SKU and handle of everything that has a price.
    async fn priced(&self, skus: &[&str]) -> Vec<(String, String)> {
        let quotes = self.server.quotes(skus).await;
        let text = |value: &Value| value.as_str().unwrap().to_owned();
        quotes
            .as_array()
            .unwrap()
            .iter()
            .map(|quote| (text(&quote["sku"]), text(&quote["handle"])))
            .collect()
    }

    async fn listed(&self, query: &str) -> Vec<String> {
        let page = self
            .server
            .read(&format!("/v1/products?sort=title&{query}"))
            .await;
        page["items"]
            .as_array()
            .unwrap()
            .iter()
            .map(|item| item["handle"].as_str().unwrap().to_owned())
            .collect()
    }

    async fn wait_for_list(&self, handles: &[&str]) {
        until("the list of products", async || {
            self.listed("").await == handles
        })
        .await;
    }
}

#[tokio::test]
async fn shoppers_see_and_buy_only_what_is_published_active_and_priced() {
    let shop = Shop::open().await;
    let stock = shop.folder.path().join("stock.jsonl");
    let old_names = "Handle,Title,Type,Published,Status,Option1 Name,Option1 Value,Variant SKU,Variant Inventory Qty,Variant Price\n\
        a,A,Lamps,TRUE,Active,Size,S,A-S,1,10\na,,,,,,M,A-M,2,\n\
        b,B,Drafts,true,draft,,,B,3,10\nc,C,Drafts,true,ARCHIVED,,,C,4,10\nd,D,Drafts,False,active,,,D,5,10\n\
        e,E,Gifts,,,,,E,6,0.00\nf,F,Drafts,true,active,,,F,7,\ncopy-of-a,Copy,Drafts,false,draft,,,A-S,1,10\n";
    let report = shop.import(old_names, &["--stock-out", stock.to_str().unwrap()]);
    assert_eq!(report["new"], json!(7), "{report}");
    assert_eq!(report["off_sale"], json!(5), "{report}");
    assert_eq!(report["refused_total"], json!(0), "{report}");
    let new_names = shop.file(
        "new.csv",
        "Title,URL handle,Type,Published on online store,Status,SKU,Price\nG,g,Drafts,FALSE,Active,G,1\nH,h,Lamps,TRUE,Active,H,1\n\
         I,i,Drafts,TRUE,Draft,I,1\n",
    );
    assert_eq!(
        super::setup::report(&shop.database.import(&new_names, &[]))["off_sale"],
        2
    );

    shop.wait_for_list(&["a", "e", "h"]).await;
    assert!(shop.listed("q=drafts").await.is_empty());
    assert!(shop.listed("category=drafts").await.is_empty());
    let facets = &shop.server.read("/v1/products").await["facets"];
    assert_eq!(facets["total"], json!(3), "{facets}");
    assert_eq!(
        facets["categories"].as_array().unwrap().len(),
        2,
        "{facets}"
    );
    let categories = shop.server.read("/v1/categories").await;
    assert_eq!(categories.as_array().unwrap().len(), 2, "{categories}");
    for handle in ["b", "c", "d", "f", "g", "i", "copy-of-a"] {
        let path = format!("/v1/products/{handle}");
        shop.server.get(&path).await.expect(404);
    }
    let lamp = shop.server.read("/v1/products/a").await;
    assert_eq!(lamp["variants"].as_array().unwrap().len(), 1, "{lamp}");
    assert_eq!(lamp["options"][0]["values"], json!(["S"]), "{lamp}");
    assert_eq!(
        shop.server.read("/v1/products/e").await["variants"][0]["price"]["amount"],
        0
    );
    let priced: Vec<_> = shop
        .priced(&["A-S", "A-M", "B", "C", "D", "E", "F", "G", "H", "I"])
        .await;
    assert_eq!(
        priced,
        [("A-S", "a"), ("E", "e"), ("H", "h")]
            .map(|(sku, handle)| (sku.to_owned(), handle.to_owned()))
    );

    // The stock of everything is received, once for each SKU, so that a draft has its units when it
    // is published.
    let units: Vec<Value> = std::fs::read_to_string(stock)
        .unwrap()
        .lines()
        .map(|line| serde_json::from_str(line).unwrap())
        .collect();
    let skus: Vec<_> = units
        .iter()
        .map(|unit| unit["sku"].as_str().unwrap())
        .collect();
    assert_eq!(skus, ["A-S", "A-M", "E", "B", "C", "D", "F"]);
}

#[tokio::test]
async fn edges_drop_a_product_that_goes_off_sale_and_it_comes_back_as_the_same_product() {
    let shop = Shop::open().await;
    let export = |status: &str| {
        format!("Handle,Title,Status,Variant SKU,Variant Price\na,A,{status},A,10\n")
    };
    shop.import(export("active"), &[]);
    shop.wait_for_list(&["a"]).await;
    let id = shop.server.read("/v1/products/a").await["id"]
        .as_str()
        .unwrap()
        .to_owned();
    let client = CatalogClient::new(&[shop.server.base.replace("http://", "")]);
    let mut feed = client.changes(&background_context(), None).await.unwrap();
    assert!(matches!(
        feed.next().await.unwrap().unwrap(),
        CatalogChange::Reset { .. }
    ));

    shop.import(export("draft"), &[]);
    let tags = loop {
        if let CatalogChange::Purge { tags, .. } = feed.next().await.unwrap().unwrap() {
            break tags;
        }
    };
    assert_eq!(tags, ["listing".to_owned(), format!("product:{id}")]);
    for path in ["/v1/products/a".to_owned(), format!("/v1/products/{id}")] {
        assert_eq!(shop.server.get(&path).await.status, 404, "{path}");
    }
    assert!(shop.priced(&["A"]).await.is_empty() && shop.listed("").await.is_empty());

    shop.import(export("active"), &[]);
    shop.wait_for_list(&["a"]).await;
    assert_eq!(shop.server.read("/v1/products/a").await["id"], json!(id));
}

#[tokio::test]
async fn products_missing_from_the_export_are_archived_and_come_back_with_a_later_one() {
    let shop = Shop::open().await;
    let header = "Handle,Title,Variant SKU,Variant Price\n";
    let all = format!("{header}a,A,A,10\nb,B,B,10\nc,C,C,10\n");
    shop.import(&all, &[]);
    shop.wait_for_list(&["a", "b", "c"]).await;

    // The import archives nothing if the file may be incomplete.
    let not_text = [
        format!("\u{feff}{header}a,A,A,10\n").as_bytes(),
        b"\xff\xfe,B,B,10\n",
    ]
    .concat();
    for damaged in [
        header.as_bytes(),
        format!("{header}a,A,A,10\n,B,B,10\n").as_bytes(),
        &not_text,
    ] {
        let output = shop
            .database
            .import(&shop.file("export.csv", damaged), &["--archive-missing"]);
        let refused = report(&output);
        assert_eq!(output.status.code(), Some(4), "{refused}");
        assert_eq!(refused["archived"], json!(0), "{refused}");
        assert!(
            refused["not_archived"]
                .as_str()
                .unwrap()
                .contains("export.csv has "),
            "{refused}"
        );
    }
    let first = format!("{header}a,A,A,10\n");
    assert_eq!(
        shop.import(&first, &["--archive-missing", "--dry-run"])["archived"],
        2
    );
    assert_eq!(shop.import(&first, &[])["archived"], 0);
    assert_eq!(shop.listed("").await, ["a", "b", "c"]);

    // A product with a new handle takes over the SKU of the one that is archived by the same
    // import.
    assert_eq!(
        shop.import(format!("{first}bb,BB,B,10\n"), &["--archive-missing"])["archived"],
        2
    );
    shop.wait_for_list(&["a", "bb"]).await;
    assert_eq!(shop.priced(&["A", "B", "C"]).await.len(), 2);
    assert_eq!(shop.import(&all, &["--archive-missing"])["archived"], 1);
    shop.wait_for_list(&["a", "b", "c"]).await;
    assert_eq!(shop.import(&all, &["--archive-missing"])["unchanged"], 3);
}

#[tokio::test]
async fn a_sku_moves_between_products_in_one_import() {
    let shop = Shop::open().await;
    let header = "Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Price\n";
    let a = "a,A,Size,S,A,10\n";
    let b = "b,B,Size,S,B,10\n";
    let moving = ",,,M,X,10\n";
    let seller = async |wanted: &str| {
        until("the SKU to be sold by its new product", async || {
            shop.server.quotes(&["X"]).await[0]["handle"] == wanted
        })
        .await;
    };
    shop.import(format!("{header}{a}b,B,Size,S,B,10\nb{moving}"), &[]);
    seller("b").await;
    // The server applies changes in the order of ids: first the new owner, then the old one.
    shop.import(format!("{header}{b}{a}a{moving}"), &[]);
    seller("a").await;
    // The import reads the new owner before the old one.
    let back = format!("{header}{b}b{moving}{a}");
    let moved = shop.import(&back, &[]);
    assert_eq!(moved["refused_total"], 0, "{moved}");
    seller("b").await;
    assert_eq!(shop.import(&back, &[])["unchanged"], 2);

    // Two products cannot sell the same SKU, so the one that has it keeps it.
    let both = format!("{header}{a}a{moving}{b}b{moving}");
    let shared = shop.import(&both, &[]);
    assert_eq!(shared["refused_total"], json!(0), "{shared}");
    assert_eq!(shared["remarks"][0]["sku"], json!("X"), "{shared}");
    assert_eq!(shared["remarks"][0]["line"], json!(3), "{shared}");
    until("the generated SKU", async || {
        shop.priced(&["a:m"]).await.len() == 1
    })
    .await;
    seller("b").await;
    assert_eq!(shop.import(&both, &[])["unchanged"], 2);
}
