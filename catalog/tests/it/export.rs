//! Exports, former prices, and the prices of a litre.

use std::{path::Path, process::Command};

use serde_json::{Value, json};
use storefront_token::Permission;
use test_support::until;

use super::setup::{Database, Server, fixture, report};

pub(super) fn export(database: &Database, out: &Path, format: &str) {
    export_with(database, out, format, &[]);
}

fn export_with(database: &Database, out: &Path, format: &str, more: &[&str]) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_catalog"));
    let command = command.args([
        "export",
        "--database-url",
        &database.url,
        "--format",
        format,
        "--shop-url",
        "https://shop.example",
        "--out",
    ]);
    assert!(command.arg(out).args(more).status().unwrap().success());
}

async fn only_product(database: &Database) -> Value {
    let server = Server::start(database).await;
    let staff = server.staff(Permission::ALL);
    let list = staff.read("products").await;
    let id = list["items"][0]["id"].as_str().unwrap();
    staff.read(&format!("products/{id}")).await
}

#[tokio::test]
async fn an_exported_catalog_is_imported_again_without_a_change() {
    let database = Database::create().await;
    let folder = tempfile::tempdir().unwrap();
    database.import(fixture(), &[]);
    let more = folder.path().join("more.csv");
    std::fs::write(
        &more,
        "Handle,Title,Status,Variant SKU,Variant Price,Variant Taxable,Variant Tax Code,Variant Barcode,Unit Price Total Measure,Unit Price Total Measure Unit,Image Src,Image Alt Text,Variant Supply\n\
         oil,\"Oil, \"\"fine\"\"\",active,OIL,7.50,true,food,4006381333931,0.75,l,/a.jpg,A bottle,on_order 100\noil,,,,,,,,,,/b.jpg,,\nold,Old,archived,,,false,,,,,,,\n",
    )
    .unwrap();
    assert_eq!(report(&database.import(&more, &[]))["refused_total"], 0);
    let file = folder.path().join("export.csv");
    export(&database, &file, "shopify");
    let again = report(&database.import(&file, &[]));
    assert_eq!(again["unchanged"], json!(5), "{again}");
    assert_eq!(again["changed"], json!(0), "{again}");
    assert_eq!(again["new"], json!(0), "{again}");

    let exported = std::fs::read_to_string(&file).unwrap();
    assert!(exported.contains(",continue,true,false,on_order 100"));

    // The same file fills an empty shop.
    let other = Database::create().await;
    assert_eq!(report(&other.import(&file, &[]))["new"], 5);
    let copy = folder.path().join("copy.csv");
    export(&other, &copy, "shopify");
    assert_eq!(exported, std::fs::read_to_string(&copy).unwrap());

    let feed = folder.path().join("google.xml");
    export(&database, &feed, "google");
    let feed = std::fs::read_to_string(feed).unwrap();
    let oil = feed
        .lines()
        .find(|line| line.contains("<g:id>OIL</g:id>"))
        .unwrap();
    for part in [
        "<g:price>7.50 USD</g:price>",
        "<g:link>https://shop.example/products/oil?variant=OIL</g:link>",
        "<g:gtin>4006381333931</g:gtin>",
    ] {
        assert!(oil.contains(part), "{part} is missing in {oil}");
    }
    assert!(!feed.contains("<g:id>old"));
}

#[tokio::test]
async fn an_export_gives_an_empty_shop_the_same_product() {
    let database = Database::create().await;
    let server = Server::start(&database).await;
    let price = json!({"amount": 1_000, "currency": "USD"});
    let product = json!({
        "state": "published", "title": "Kite", "handle": "kite", "no_withdrawal": true, "discountable": false,
        "manufacturer": "Kite Works, 1 Windy Road", "warnings": "Not near power lines",
        "translations": {"de": {"title": "Drachen", "handle": "drachen", "warnings": "Nicht bei Gewitter"}},
        "options": ["Kind"],
        "variants": {
            "KITE": {"options": ["Kit"], "price": price, "prices": {"EUR": 900}, "supply": "on_order", "backorder_days": 10},
            "LESSON": {"options": ["Lesson"], "price": price, "no_shipping": true},
        },
    });
    let staff = server.staff(Permission::ALL);
    let saved = staff.post("products", product).await.expect(201).json();
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("export.csv");
    export(&database, &file, "shopify");
    let empty = Database::create().await;
    assert_eq!(report(&empty.import(&file, &[]))["new"], 1);
    let mut copy = only_product(&empty).await;
    for own in ["id", "version", "created_at", "updated_at"] {
        if let Some(value) = saved.get(own) {
            copy[own] = value.clone();
        }
    }
    assert_eq!(copy, saved);
    assert_eq!(copy["variants"]["KITE"]["backorder_days"], 10);
    assert_eq!(copy["variants"]["LESSON"]["no_shipping"], true);
}

#[tokio::test]
async fn an_export_keeps_currencies_and_texts_and_has_no_formula() {
    let database = Database::create().await;
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("products.csv");
    let products = "Handle,Title,Body (HTML),Tags,Price\na,=1+1,- light,\"oak\\, oiled\",5\nb,\u{ff1d}B,,,5\nc,C,,,5 GBP\n";
    std::fs::write(&file, products).unwrap();
    assert_eq!(report(&database.import(&file, &[]))["new"], 3);
    for flags in [&["--excel"][..], &[]] {
        let mut command = Command::new(env!("CARGO_BIN_EXE_catalog"));
        let command = command.args(["export", "--database-url", &database.url]);
        assert!(
            command
                .args(flags)
                .arg("--out")
                .arg(&file)
                .status()
                .unwrap()
                .success()
        );
        let exported = std::fs::read_to_string(&file).unwrap();
        assert!(exported.contains("a,'=1+1,'- light,"), "{exported}");
        assert!(exported.contains("b,'\u{ff1d}B,"), "{exported}");
        let again = report(&database.import(&file, &[]));
        assert_eq!(again["unchanged"], 3, "{again}");
    }
}

#[tokio::test]
async fn a_reduction_counts_from_the_lowest_price_of_the_last_30_days() {
    let database = Database::create().await;
    let server = Server::start(&database).await;
    let staff = server.staff(Permission::ALL);
    let usd = |amount: u32| json!({"amount": amount, "currency": "EUR"});
    let product = json!({
        "state": "published", "title": "Olive Oil", "seller": "Oil Mill",
        "translations": {"de": {"title": "Olivenöl", "handle": "olivenoel"}},
        "variants": {"OIL": {"price": usd(1_000), "contents": {"amount": 750, "unit": "ml"}}},
    });
    let mut saved = staff.post("products", product).await.expect(201).json();
    let path = format!("products/{}", saved["id"].as_str().unwrap());
    let folder = tempfile::tempdir().unwrap();
    let feed = folder.path().join("google.xml");
    // The price did not change, or was lower before, so nothing is reduced until the last step.
    for (price, before, shown) in [
        (1_000, Some(1_500), None),
        (800, None, None),
        (1_200, None, None),
        (900, Some(1_200), None),
        (600, Some(1_200), Some(800)),
        (600, Some(700), Some(700)),
    ] {
        let patch = json!({"variants": {"OIL": {"price": usd(price), "compare_at_price": before.map(usd)}}});
        let change = staff.patch(&path, patch).if_match(&saved["version"]);
        saved = change.await.expect(200).json();
        export(&database, &feed, "google");
        let has_sale = std::fs::read_to_string(&feed)
            .unwrap()
            .contains("<g:sale_price>");
        assert_eq!(has_sale, shown.is_some(), "{price} instead of {before:?}");
        let expected = json!({"price": usd(price), "from": shown.map(usd)});
        until(&format!("{expected}"), async || {
            let product = server.get("/v1/products/olive-oil").await.json();
            let variant = &product["variants"][0];
            let found = json!({"price": variant["price"], "from": variant["compare_at_price"]});
            found == expected
        })
        .await;
        let list = server.read("/v1/products").await;
        assert_eq!(list["items"][0]["compare_at_price"], expected["from"]);
        let per_litre = json!({"price": usd((price * 4 + 1) / 3), "per": "l"});
        assert_eq!(list["items"][0]["unit_price"], per_litre);
    }
    let feed = std::fs::read_to_string(feed).unwrap();
    assert!(feed.contains("<g:price>7.00 EUR</g:price>"), "{feed}");
    assert!(
        feed.contains("<g:sale_price>6.00 EUR</g:sale_price>"),
        "{feed}"
    );
    let shown = server.read("/v1/products/olivenoel?language=de").await;
    let variant = &shown["variants"][0];
    assert_eq!(variant["lowest_price"]["amount"], json!(800));
    assert_eq!(
        variant["unit_price"],
        json!({"price": usd(800), "per": "l"})
    );
    assert_eq!(shown["title"], json!("Olivenöl"));
    assert_eq!(shown["seller"], json!("Oil Mill"));
    assert_eq!(
        shown["handles"],
        json!({"de": "olivenoel", "en": "olive-oil"})
    );
    // The German word finds it, and other languages see the product's own texts.
    let found = server
        .read("/v1/products?q=oliven%C3%B6le&language=de")
        .await;
    assert_eq!(found["items"][0]["title"], "Olivenöl", "{found}");
    assert_eq!(
        server.read("/v1/products/olivenoel?language=fr").await["title"],
        "Olive Oil"
    );
    let taken = json!({"title": "Other", "handle": "other", "translations": {"de": {"handle": "olive-oil"}}});
    staff.post("products", taken).await.expect(409);
}

#[tokio::test]
async fn a_tag_keeps_its_comma_on_every_way() {
    let database = Database::create().await;
    let server = Server::start(&database).await;
    let staff = server.staff(Permission::ALL);
    let product = json!({"title": "Board", "tags": ["oak, oiled", "new"]});
    staff.post("products", product).await.expect(201);
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("export.csv");
    export(&database, &file, "shopify");
    let other = Database::create().await;
    assert_eq!(report(&other.import(&file, &[]))["new"], 1);
    let board = only_product(&other).await;
    assert_eq!(board["tags"], json!(["new", "oak, oiled"]));
}

#[tokio::test]
async fn no_product_breaks_the_feed() {
    let database = Database::create().await;
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("products.csv");
    let products = "Handle,Title,Body (HTML),Price\na,Soft\u{fffe}hyphen,one&#xffff;two,5\n\
        b,B,<table><td colspan=18446744073709551615>wide<td colspan=9>cell,5\n";
    std::fs::write(&file, products).unwrap();
    assert_eq!(report(&database.import(&file, &[]))["refused_total"], 0);
    export(&database, &file, "google");
    let feed = std::fs::read_to_string(file).unwrap();
    for text in [">Softhyphen<", ">onetwo<", ">wide cell<"] {
        assert!(feed.contains(text), "{feed}");
    }
}

#[tokio::test]
async fn each_language_has_a_feed_with_the_prices_and_texts_of_its_pages() {
    let database = Database::create().await;
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("file");
    let products = "Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Price,Variant Prices In Other Currencies,Variant Grams,Unit Price Total Measure,Unit Price Total Measure Unit\n\
        oil,Oil,Color,Green,OIL-G,7.50,EUR 7.00,900,0.75,l\noil,,,Red,OIL-R,8.50,EUR 8.00,,,\ncup,Cup,,,CUP,3,,,,\n";
    std::fs::write(&file, products).unwrap();
    database.import(&file, &[]);
    let item = |more: &[&str], sku: &str| {
        let out = folder.path().join("feed.xml");
        export_with(&database, &out, "google", more);
        let feed = std::fs::read_to_string(out).unwrap();
        let item = feed.lines().find(|item| item.contains(sku));
        item.unwrap().to_owned()
    };
    let shop = r#"{"languages": ["en", "de"], "currencies": {"en": "EUR", "de": "USD"}}"#;
    std::fs::write(&file, shop).unwrap();
    database.set_shop(&file);
    let english = item(&[], ">OIL-G<");
    for part in [
        "<g:price>7.00 EUR<",
        "example/products/oil?",
        "<g:unit_pricing_measure>750 ml<",
        "<g:unit_pricing_base_measure>1 l<",
        "<g:shipping_weight>900 g<",
    ] {
        assert!(english.contains(part), "{part}: {english}");
    }
    let cup = item(&[], ">CUP<");
    assert!(cup.contains("<g:price>3.00 USD<"), "{cup}");
    let german = item(&["--language", "de"], ">OIL-G<");
    for part in [
        "<g:price>7.50 USD<",
        "example/de/products/oil?",
        "<g:color>Grün<",
    ] {
        assert!(german.contains(part), "{part}: {german}");
    }
}
