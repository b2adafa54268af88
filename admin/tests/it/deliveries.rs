use serde_json::{Value, json};

use super::shop::Shop;

fn delivery() -> Value {
    json!({
        "id": "7", "version": 3, "state": "expected", "sku": "LAMP", "location": "annex", "quantity": 40, "received": 0,
        "expected_on": "2027-01-15", "note": "<b>PO-7</b>", "is_late": true, "is_unconfirmed": false,
    })
}

async fn shop() -> Shop {
    let names = json!({"skus": {"lamp": {"name": "LAMP", "like": []}}});
    Shop::start(&[
        ("GET deliveries", 200, json!({"items": [delivery()]})),
        ("GET deliveries/7", 200, delivery()),
        (
            "GET stock",
            200,
            json!({"items": [], "locations": ["eu-1"]}),
        ),
        ("POST products/names", 200, names),
    ])
    .await
}

#[tokio::test]
async fn a_delivery_is_expected_and_received_with_one_click() {
    let shop = shop().await;
    let typed = [
        ("sku", "lamp"),
        ("quantity:number", "40"),
        ("expected_on", "2027-01-15"),
    ];
    let list = shop.open("/deliveries").await;
    for part in ["Jan 15, 2027", "Late", "&lt;b&gt;PO-7", "Receive 40"] {
        list.has(part);
    }
    let added = shop.submit_on(&list, "/do/deliveries", &typed).await;
    assert_eq!(added.location(), "/deliveries?done=expected", "{added}");
    let expected = json!({"sku": "LAMP", "location": "eu-1", "quantity": 40, "expected_on": "2027-01-15", "is_new": false});
    assert_eq!(shop.got("POST deliveries").unwrap(), expected);

    let received = shop.submit_on(&list, "/do/deliveries/7/receive", &[]).await;
    assert_eq!(received.status, 303, "{received}");
    assert_eq!(shop.got("POST deliveries/7/receive").unwrap(), json!({}));
}

#[tokio::test]
async fn a_delivery_keeps_a_location_without_stock_when_it_changes() {
    let shop = shop().await;
    let typed = [("expected_on", "2027-02-01"), ("note", "")];
    let saved = shop
        .submit("/deliveries/7", "/do/deliveries/7", &typed)
        .await;
    assert_eq!(saved.status, 303, "{saved}");
    let expected = json!({"location": "annex", "quantity": 40, "expected_on": "2027-02-01", "note": null, "is_new": false});
    assert_eq!(shop.got("PATCH deliveries/7").unwrap(), expected);
}
