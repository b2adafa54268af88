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

#[tokio::test]
async fn only_staff_who_may_erase_get_the_buttons_beside_a_guest() {
    let buyer = json!({"shopper_id": "2", "contact": {"phone_number": "+4930123456"}, "name": "Bo", "order_id": "5"});
    let shop = Shop::start(&[
        ("GET buyers", 200, json!({"items": [buyer]})),
        ("GET customers", 200, json!({"items": []})),
    ])
    .await;
    let page = shop.open("/customers/guests").await;
    page.has("href=\"/admin/v1/personal-data?contact=%2B4930123456\"");
    page.has("href=\"/customers/data?q=%2B4930123456\"");
    shop.submit("/customers/data?q=%2B4930123456", "/do/erasures", &[])
        .await;
    assert_eq!(
        shop.got("POST erasures"),
        Some(json!({"contact": "+4930123456"}))
    );

    let token = json!({"permissions": ["customers"]});
    let shop = Shop::start(&[
        ("POST token", 200, token),
        ("GET buyers", 200, json!({"items": [buyer]})),
        ("GET customers", 200, json!({"items": []})),
    ])
    .await;
    let page = shop.open("/customers/guests").await;
    page.has("+4930123456");
    assert!(!page.text.contains("personal-data"), "{page}");
}
