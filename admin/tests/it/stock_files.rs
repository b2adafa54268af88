//! A refused stock file changes nothing, and the dashboard says what a file has not set.

use serde_json::{Value, json};
use test_support::Reply;

use super::shop::Shop;

const SET: &str = "POST stock-imports";

/// The shelf has two lamps.
async fn shop_with_file(locations: Value, outcome: &str) -> Shop {
    let import = json!({"version": 3, "state": "done", "uploaded_at": "2026-12-21T12:00:00Z"});
    let file = json!({"LAMP": {"locations": locations, "excludes_sold": false}});
    let stock = json!({"items": [], "next_cursor": null, "locations": ["eu-1", "hamburg"]});
    let item = json!({"sku": "LAMP", "outcome": outcome, "shelf": 2, "available": 0});
    Shop::start(&[
        ("GET products/import", 200, import),
        ("GET products/import/stock/locations", 200, file),
        ("GET stock", 200, stock),
        (SET, 200, json!({"items": [item]})),
    ])
    .await
}

async fn apply(shop: &Shop, more: (&str, &str)) -> Reply {
    let fields = [("_import", "3"), ("location", "eu-1"), more];
    let fields = fields.map(|(name, value)| (name.to_owned(), value.to_owned()));
    shop.post("/do/products/import/stock", fields.into()).await
}

#[tokio::test]
async fn a_sum_is_refused_while_another_location_has_units() {
    for name in ["", "Shop location"] {
        let shop = shop_with_file(json!({name: 5}), "elsewhere").await;
        let page = apply(&shop, ("is_new:flag", "false")).await;
        page.has("one number for LAMP");
        let last = shop.got(SET).unwrap();
        assert_eq!(last["is_total"], true);
        assert_eq!(last["dry_run"], true);
    }
}

#[tokio::test]
async fn all_locations_are_checked_before_the_first_count() {
    let shop = shop_with_file(json!({"eu-1": 1, "hamburk": 2}), "counted").await;
    let page = apply(&shop, ("is_new:flag", "false")).await;
    page.has("new locations: hamburk");
    assert_eq!(shop.got(SET), None);
    assert_eq!(apply(&shop, ("is_new:flag", "true")).await.status, 303);
    assert_eq!(shop.got(SET).unwrap()["location"], "hamburk");
}

#[tokio::test]
async fn the_form_of_another_file_sets_nothing() {
    let shop = shop_with_file(json!({"eu-1": 5}), "counted").await;
    assert_eq!(apply(&shop, ("_import", "2")).await.status, 409);
    assert_eq!(shop.got(SET), None);
}

#[tokio::test]
async fn only_a_shipped_sku_can_be_overwritten() {
    for (outcome, is_asked) in [("shipped", true), ("changed", false), ("refused", false)] {
        let shop = shop_with_file(json!({"eu-1": 5}), outcome).await;
        let page = apply(&shop, ("is_new:flag", "false")).await;
        assert_eq!(page.status, 409);
        page.has("LAMP at eu-1: 2 now, 5 in the file");
        assert_eq!(page.text.contains("overwrite_shipped"), is_asked, "{page}");
        assert_eq!(shop.got(SET).unwrap()["overwrite_shipped"], false);
    }
}
