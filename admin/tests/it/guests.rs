//! People who order without an account are customers, too.

use serde_json::json;

use super::shop::Shop;

#[tokio::test]
async fn guests_are_beside_the_customers_with_an_account() {
    let buyer = |id: &str, name: &str| {
        json!({"shopper_id": id, "contact": {"email": format!("{name}@example.org")}, "name": name, "city": "Berlin",
            "order_id": "5", "number": "8GN65-KQMX8", "placed_at": "2026-12-22T10:00:00Z"})
    };
    let buyers = json!({"items": [buyer("1", "ada"), buyer("2", "bo")], "next_cursor": null});
    let account =
        json!({"id": "1", "email": "ada@example.org", "created_at": "2026-12-01T10:00:00Z"});
    let shop = Shop::start(&[
        ("GET buyers", 200, buyers),
        ("GET customers", 200, json!({"items": [account]})),
    ])
    .await;
    for path in ["/customers", "/customers/guests", "/customers/guests?q=bo"] {
        let page = shop.open(path).await;
        let (_, guests) = page
            .text
            .split_once("<th scope=\"col\">Guest</th>")
            .unwrap();
        assert!(guests.contains("/orders?q=bo%40example.org"), "{guests}");
        assert!(guests.contains("8GN65-KQMX8"), "{guests}");
        assert!(!guests.contains("ada@example.org"), "{guests}");
    }
}
