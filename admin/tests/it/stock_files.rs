//! A refused stock file changes nothing.

use serde_json::{Value, json};

use super::shop::{Page, Shop};

/// `hamburg` has only committed units.
async fn shop_with_file(locations: Value) -> Shop {
    let file = json!({"LAMP": {"locations": locations, "excludes_sold": false}});
    let level = json!({"location": "hamburg", "on_hand": 0, "reserved": 0, "available": 0, "shelf": 2, "committed": 2});
    let stock = json!({"items": [{"sku": "LAMP", "version": 2, "locations": [level]}], "next_cursor": null, "locations": ["eu-1", "hamburg"]});
    Shop::start(&[
        ("GET products/import/stock/locations", 200, file),
        ("GET stock", 200, stock),
        ("POST stock/counts", 200, json!({})),
    ])
    .await
}

async fn apply(shop: &Shop, is_new: &str) -> Page {
    let fields = [
        ("_import", "1"),
        ("location", "eu-1"),
        ("is_new:flag", is_new),
    ];
    let fields = fields.map(|(name, value)| (name.to_owned(), value.to_owned()));
    shop.post("/do/products/import/stock", fields.into()).await
}

#[tokio::test]
async fn a_sum_is_refused_while_another_location_has_committed_units() {
    for name in ["", "Shop location"] {
        let shop = shop_with_file(json!({name: 5})).await;
        let page = apply(&shop, "false").await.html;
        assert!(page.contains("one number for LAMP"), "{page}");
        assert_eq!(shop.got("POST stock/counts"), None);
    }
}

#[tokio::test]
async fn all_locations_are_checked_before_the_first_count() {
    let shop = shop_with_file(json!({"eu-1": 1, "hamburk": 2})).await;
    let page = apply(&shop, "false").await.html;
    assert!(page.contains("new locations: hamburk"), "{page}");
    assert_eq!(shop.got("POST stock/counts"), None);
    assert_eq!(apply(&shop, "true").await.status, 303);
    assert_eq!(
        shop.got("POST stock/counts").unwrap()["location"],
        "hamburk"
    );
}
