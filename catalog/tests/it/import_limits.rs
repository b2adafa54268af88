//! An import keeps the limits, locations and prices of the old shop, or names what it cannot keep.

use std::path::{Path, PathBuf};

use catalog_api::Supply;
use catalog_products::record::{ProductRecord, VariantRecord};
use serde_json::{Value, json};
use sqlx::{Connection, PgConnection, types::Json};
use time::{OffsetDateTime, macros::offset};

use super::{
    import::import,
    setup::{Database, report},
};

fn file(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("tests/fixtures/stock")
        .join(name)
}

/// Returns the report, and the lines of `--stock-out`.
fn with_stock(database: &Database, name: &str) -> (Value, Vec<Value>) {
    let out = tempfile::NamedTempFile::new().unwrap();
    let more = ["--stock-out", out.path().to_str().unwrap()];
    let report = report(&database.import(&file(name), &more));
    assert_eq!(report["refused_total"], 0, "{report}");
    let stock = std::fs::read_to_string(out).unwrap();
    let lines = stock.lines().map(|line| line.parse().unwrap());
    (report, lines.collect())
}

async fn on_sale(database: &Database, sku: &str) -> VariantRecord {
    let mut sql = PgConnection::connect(&database.url).await.unwrap();
    let published = "select content from product where content ->> 'state' = 'published'";
    let products: Vec<Json<ProductRecord>> = sqlx::query_scalar(published)
        .fetch_all(&mut sql)
        .await
        .unwrap();
    let mut variants = products.into_iter().flat_map(|product| product.0.variants);
    variants
        .find(|variant| variant.sku.as_str() == sku)
        .unwrap()
}

#[tokio::test]
async fn the_units_of_a_sku_that_products_share_count_once() {
    let database = Database::create().await;
    let out = tempfile::NamedTempFile::new().unwrap();
    let stock = |file: &str| {
        let report = import(
            &database,
            file,
            &["--stock-out", out.path().to_str().unwrap()],
        );
        assert_eq!(report["refused_total"], 0, "{report}");
        let lines = std::fs::read_to_string(out.path()).unwrap();
        Value::from_iter(lines.lines().map(|line| line.parse::<Value>().unwrap()))
    };
    let file = "Handle,Title,Size,SKU,Price,Quantity\nred,Red,S,X,9,5\nred,,M,X,9,5\n\
        blue,Blue,S,X,9,5\nblue,,M,X,9,5\ngreen,Green,S,X,9,5\n";
    for _ in 0..2 {
        assert_eq!(stock(file), json!([{"sku": "red:s", "quantity": 5}]));
    }
    let corrected = "Handle,Title,Size,SKU,Price,Quantity\nred,Red,S,X,9,2\n";
    assert_eq!(stock(corrected), json!([{"sku": "red:s", "quantity": 2}]));
}

#[tokio::test]
async fn products_without_handles_that_share_a_sku_stay_apart() {
    let database = Database::create().await;
    let file = |rows: &str| format!("Item Name,Variation Name,SKU,Price\n{rows}\n");
    let first = import(&database, &file("Red,S,X,9\nBlue,S,X,7"), &[]);
    assert_eq!(first["new"], 2, "{first}");
    let sorted = import(&database, &file("Blue,S,X,7\nRed,S,X,9"), &[]);
    assert_eq!(sorted["unchanged"], 2, "{sorted}");
}

#[tokio::test]
async fn a_draft_that_goes_on_sale_as_another_kind_is_announced() {
    let database = Database::create().await;
    let mut sql = PgConnection::connect(&database.url).await.unwrap();
    for (cells, expected) in [
        ("draft,licence_key", None),
        ("active,counted", Some("counted")),
    ] {
        let file = format!("Handle,Title,SKU,Price,Status,Variant Supply\napp,App,A,9,{cells}\n");
        import(&database, &file, &[]);
        let due = sqlx::query_scalar("select supply from sku_kind where is_due");
        let due: Option<String> = due.fetch_optional(&mut sql).await.unwrap();
        assert_eq!(due.as_deref(), expected);
    }
}

#[tokio::test]
async fn the_kinds_of_shopify_keep_their_limits_and_a_free_variant_is_named() {
    let database = Database::create().await;
    let (report, stock) = with_stock(&database, "shopify-kinds.csv");
    let ring = on_sale(&database, "RING").await;
    assert_eq!(ring.supply, Supply::Counted);
    assert!(ring.no_shipping);
    assert_eq!(stock, [json!({"sku": "RING", "quantity": 1})]);
    for card in ["CARD-50", "CARD-250"] {
        assert_eq!(on_sale(&database, card).await.supply, Supply::GiftCard);
    }
    assert_eq!(report["losses"][0]["sku"], "EAR", "{report}");
    assert_eq!(report["losses"][0]["loss"], "free");

    import(&database, "SKU,Price\nRING,450\n", &[]);
    assert!(on_sale(&database, "RING").await.no_shipping);
    let shipped =
        "Handle,Variant SKU,Variant Price,Variant Requires Shipping\none-ring,RING,450,TRUE\n";
    import(&database, shipped, &[]);
    assert!(on_sale(&database, "RING").await.needs_shipping());
}

#[tokio::test]
async fn a_course_keeps_its_seats_and_stock_files_add_no_units() {
    let database = Database::create().await;
    let (_, stock) = with_stock(&database, "woocommerce.csv");
    let course = on_sale(&database, "COURSE").await;
    assert_eq!(course.supply, Supply::Counted);
    assert!(course.no_shipping);
    assert_eq!(stock[0], json!({"sku": "COURSE", "quantity": 8}));
    assert!(on_sale(&database, "JUG").await.needs_shipping());

    let (report, stock) = with_stock(&database, "shopify-committed.csv");
    assert!(stock.is_empty(), "{stock:?}");
    assert!(
        report["remarks"].to_string().contains("committed"),
        "{report}"
    );

    let (_, stock) = with_stock(&database, "two-locations.csv");
    assert_eq!(stock[0]["locations"], json!({"berlin": 5, "hamburg": 3}));
}

#[tokio::test]
async fn products_that_share_a_sku_arrive_and_count_its_units_once() {
    let shopify = "Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Price,Variant Inventory Qty\n\
        red,Red,Size,S,SHIRT,20,5\nblue,Blue,Size,S,SHIRT,20,5\n";
    let without_handles = "Item Name,Variation Name,SKU,Price,Current Quantity\nRed,S,SHIRT,20,5\nBlue,S,SHIRT,20,5\n";
    for file in [shopify, without_handles] {
        let database = Database::create().await;
        let out = tempfile::NamedTempFile::new().unwrap();
        for count in ["new", "unchanged"] {
            let report = import(
                &database,
                file,
                &["--stock-out", out.path().to_str().unwrap()],
            );
            assert_eq!(report[count], 2, "{report}");
            let stock = std::fs::read_to_string(&out).unwrap();
            assert_eq!(stock, "{\"quantity\":5,\"sku\":\"SHIRT\"}\n");
        }
        let blue = on_sale(&database, "blue:s").await;
        assert_eq!(blue.original_sku.as_deref(), Some("SHIRT"));
    }
}

#[tokio::test]
async fn a_truncated_feed_archives_nothing() {
    let database = Database::create().await;
    assert_eq!(with_stock(&database, "feed-whole.xml").0["new"], 4);
    let cut = database.import(&file("feed-cut.xml"), &["--archive-missing"]);
    assert_eq!(cut.status.code(), Some(1), "{cut:?}");
    assert_eq!(with_stock(&database, "feed-whole.xml").0["unchanged"], 4);
    assert_eq!(
        on_sale(&database, "cup-3").await.price.unwrap().amount(),
        1_000
    );
}

#[tokio::test]
async fn an_unknown_format_gets_one_message() {
    let refused = Database::create().await.import(&file("wix.csv"), &[]);
    assert_eq!(refused.status.code(), Some(1), "{refused:?}");
    assert!(refused.stdout.is_empty(), "{refused:?}");
    let reason = String::from_utf8(refused.stderr).unwrap();
    assert!(reason.contains("column"), "{reason}");
}

#[tokio::test]
async fn a_sale_begins_on_the_day_of_the_shop() {
    let database = Database::create().await;
    // The zones are 25 hours apart, so they never have the same day.
    let day = OffsetDateTime::now_utc().to_offset(offset!(+14)).date();
    let file = format!(
        "ID,Type,SKU,Name,Published,In stock?,Regular price,Sale price,Date sale price starts\n1,simple,JUG,Jug,1,1,10,5,{day}\n"
    );
    for (zone, price) in [("Pacific/Pago_Pago", 1_000), ("Pacific/Kiritimati", 500)] {
        database.set_price_rules(json!({"time_zone": zone})).await;
        import(&database, &file, &[]);
        let jug = on_sale(&database, "JUG").await;
        assert_eq!(jug.price.unwrap().amount(), price, "{zone}");
    }
}

#[tokio::test]
async fn a_time_for_backorders_is_a_number_of_days() {
    let database = Database::create().await;
    for (days, remarks) in [("365", 0), ("0", 1), ("366", 1), ("soon", 1)] {
        let file = format!(
            "Handle,Title,Variant SKU,Variant Price,Variant Supply,Variant Backorder Days\nstool,Stool,STOOL,20,on_order,{days}\n"
        );
        assert_eq!(
            import(&database, &file, &[])["remarks_total"],
            remarks,
            "{days}"
        );
        assert_eq!(on_sale(&database, "STOOL").await.backorder_days, Some(365));
    }
}
