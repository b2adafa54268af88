//! A stock file sells no unit twice.

use std::fmt::Write;

use reqwest::Method;
use serde_json::{Value, json};
use test_support::{Staff, address, eventually, field};

use crate::{
    running::{Running, new_tag},
    shop::Api,
    staff::hire,
    stores::sql,
};

const PAGE: &str = "/products/import";
const PRODUCTS: &str = "Handle,Title,Variant SKU,Variant Inventory Qty,Variant Price\n";

/// The button that answers the question about shipped SKUs.
const OVERWRITE: &str = "overwrite_shipped:flag";

struct Merchant {
    running: Running,
    manager: Staff,
    /// Begins the SKUs of this test.
    tag: String,
}

impl Merchant {
    async fn new() -> Self {
        let running = Running::exclusive().await;
        Self {
            manager: hire(&running, "manager"),
            tag: format!("f{}", new_tag()),
            running,
        }
    }

    async fn until_state(&self, state: &str) -> Value {
        eventually(&format!("the import to be {state}"), async || {
            Some(self.manager.read("products/import").await).filter(|now| now["state"] == state)
        })
        .await
    }

    /// Uploads a file through the API.
    async fn upload(&self, file: String) {
        let request = self.manager.request(Method::POST, "products/import");
        request.body(file).new_key().await.expect(202);
    }

    /// Applies the uploaded file. Returns the page with the form for its stock.
    async fn apply(&self) -> String {
        let version = &self.until_state("preview").await["version"];
        let request = self
            .manager
            .post("products/import/apply", json!({"currency": "USD"}));
        request.if_match(version).new_key().await.expect(202);
        self.until_state("done").await;
        self.manager.pages.get(PAGE).await.html()
    }

    /// Presses the button of this page.
    async fn set_stock(&self, page: &str, is_sure: bool) -> (u16, String) {
        let import = field(page, "_import");
        let form = format!("_import={import}&location=eu-1&_next={PAGE}&{OVERWRITE}={is_sure}");
        let request = self
            .manager
            .pages
            .encoded_form(&format!("/do{PAGE}/stock"), &form);
        let reply = request.new_key().await;
        (reply.status, reply.html())
    }

    /// Imports a product with five units, and returns its SKU and its file.
    async fn product(&self, name: &str) -> (String, String) {
        let sku = format!("{}-{name}", self.tag);
        let file = format!("{PRODUCTS}{sku},Vase,{sku},5,10\n");
        self.upload(file.clone()).await;
        let (status, told) = self.set_stock(&self.apply().await, false).await;
        assert_eq!(status, 303, "{told}");
        Api::new(&self.running).price_is(&sku, 1_000).await;
        (sku, file)
    }

    async fn ship_three(&self, sku: &str) {
        let lines = json!([{"sku": sku, "quantity": 3}]);
        let order = json!({"delivery_address": address("Berlin"), "lines": lines});
        let order = self.manager.command("orders", &order).await;
        let path = format!("orders/{}", order["id"].as_str().unwrap());
        for (command, body) in [("pay", json!({})), ("ship", json!({"carrier": "Post"}))] {
            let path = format!("{path}/{command}");
            self.manager.command(&path, &body).await;
        }
    }

    async fn shelf(&self, sku: &str) -> u64 {
        let stock = self.manager.read(&format!("stock/{sku}")).await;
        let levels = stock["locations"].as_array().unwrap().iter();
        levels.map(|at| at["shelf"].as_u64().unwrap()).sum()
    }

    /// The file has `count` variants, and the last one ships after the upload.
    async fn imports_all_but_the_shipped_one(&self, count: usize) {
        let (last, _) = self.product("z").await;
        let mut file = "Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Inventory Qty,Variant Price,Status\n".to_owned();
        let tag = &self.tag;
        for nth in 1..count {
            let handle = format!("{tag}-p{}", nth / 100);
            writeln!(file, "{handle},Bead,Size,{nth},{tag}-{nth},7,1,draft").unwrap();
        }
        writeln!(file, "{last},Vase,Title,Default Title,{last},5,10,active").unwrap();
        self.upload(file).await;
        self.ship_three(&last).await;
        let page = self.apply().await;
        let (status, told) = self.set_stock(&page, true).await;
        assert_eq!(self.shelf(&last).await, 2, "{told}");
        assert_eq!(status, 409, "{told}");
        assert!(told.contains("1 number of the file was not set"), "{told}");
        assert!(told.contains("2 now, 5 in the file"), "{told}");
        assert!(!told.contains("The file is newer"), "{told}");
        for nth in [1, count - 1, count / 2, 999] {
            assert_eq!(self.shelf(&format!("{tag}-{nth}")).await, 7, "{nth}");
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_shelf_that_has_changed_since_the_upload_keeps_its_units() {
    let merchant = Merchant::new().await;
    merchant.imports_all_but_the_shipped_one(1_100).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_merchant_is_asked_before_an_old_file_overwrites_a_shipped_sku() {
    let merchant = Merchant::new().await;
    let (sku, file) = merchant.product("vase").await;
    let first_page = merchant.manager.pages.get(PAGE).await.html();
    merchant.ship_three(&sku).await;
    assert_eq!(merchant.set_stock(&first_page, true).await.0, 303);
    assert_eq!(merchant.shelf(&sku).await, 2, "after a second press");

    merchant.upload(file.replace("Vase", "Tall vase")).await;
    let page = merchant.apply().await;
    // An older import has only the sums.
    let older = "update product_import set stock_by_location = null where seller = ''";
    sql(&merchant.running, "catalog", older);
    let (status, question) = merchant.set_stock(&page, false).await;
    assert_eq!(merchant.shelf(&sku).await, 2, "{question}");
    assert_eq!(status, 409, "{question}");
    assert!(page.contains("2 now, 5 in the file"), "{page}");
    assert!(question.contains("2 now, 5 in the file"), "{question}");
    assert!(question.contains("The file is newer"), "{question}");

    assert_eq!(merchant.set_stock(&first_page, true).await.0, 409);
    assert_eq!(
        merchant.shelf(&sku).await,
        2,
        "after the form of another file"
    );
    let sure = || merchant.set_stock(&page, true);
    let (one, other) = tokio::join!(sure(), sure());
    assert_eq!([one.0, other.0], [303; 2], "{one:?} {other:?}");
    assert_eq!(merchant.shelf(&sku).await, 5);
}

mod nightly {
    use super::Merchant;

    /// More SKUs than the dashboard reads from the catalog at once.
    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_large_file_sets_all_but_the_changed_shelf() {
        let merchant = Merchant::new().await;
        merchant.imports_all_but_the_shipped_one(21_000).await;
    }
}
