//! What the order page and the packing slip derive from an order.

use serde_json::{Value, json};

use crate::shop::Shop;

const SLIP: &str = "/orders/packing-slips?items=7";

/// Of 10 lamps, 1 is cancelled, 5 are shipped, 2 are back, and the shopper wants to return 1 more.
fn partly_returned() -> Value {
    let lamps = |quantity: u32| json!([{"sku": "LAMP", "quantity": quantity}]);
    json!({
        "allowed": ["ship", "return"],
        "order": {
            "lines": [{"sku": "LAMP", "quantity": 10, "cancelled": 1}],
            "parcels": [{"lines": lamps(2)}, {"lines": lamps(3)}],
            "returns": [
                {"state": "received", "lines": lamps(2)},
                {"state": "requested", "lines": lamps(1)},
            ],
            "withdrawal": {"lines": lamps(1), "parts": [
                {"seller": "oilmill", "until": "2027-01-09T10:00:00Z"},
                {"until": "2027-01-05T10:00:00Z"},
            ]},
        },
        "history": [
            {"change": {"kind": "cancelled_in_part", "lines": lamps(1), "refund": 100}},
            {"change": {"kind": "returned", "lines": lamps(1), "refund": 100}},
            {"change": {"kind": "returned", "lines": lamps(1), "refund": 0}},
        ],
    })
}

#[tokio::test]
async fn an_order_shows_what_is_left_to_do() {
    let shop = Shop::start(&[("GET orders/7", 200, partly_returned())]).await;
    let page = shop.open("/orders/7").await;
    for text in ["max=\"3\"", "credit-note-2.pdf", "Jan 5, 2027"] {
        page.has(text);
    }
    assert!(!page.text.contains("credit-note-3.pdf"));
    shop.submit_on(&page, "/do/orders/7/ship", &[]).await;
    shop.confirm_on(&page, "/do/orders/7/refund", &[]).await;
    for (command, units) in [("ship", 4), ("refund", 1)] {
        let sent = shop.got(&format!("POST orders/7/{command}")).unwrap();
        assert_eq!(sent["lines"][0]["quantity"], units);
    }
}

fn remove_amounts(value: &mut Value) {
    match value {
        Value::Object(fields) => {
            fields.retain(|name, value| name != "refund" && value.get("currency").is_none());
            fields.values_mut().for_each(remove_amounts);
        }
        Value::Array(items) => items.iter_mut().for_each(remove_amounts),
        _ => {}
    }
}

#[tokio::test]
async fn staff_without_the_sales_permission_read_orders_without_amounts() {
    let token = json!({"permissions": ["orders", "ship", "export"]});
    let shop = Shop::start(&[("POST token", 200, token)]).await;
    remove_amounts(shop.services().set("GET orders/7", 200, partly_returned()));
    remove_amounts(
        shop.services()
            .set("GET orders", 200, json!({"items": [{}]})),
    );
    for path in ["/", "/orders", "/orders.csv", "/orders/7"] {
        shop.open(path).await;
    }
    shop.open(SLIP).await.has(">4</td>");
}

#[tokio::test]
async fn addresses_follow_the_conventions_of_their_country() {
    for ([country, city, region, postal_code], expected) in [
        (
            ["US", "Austin", "TX", "78701"],
            "Austin, TX 78701<br>United States",
        ),
        (["DE", "Berlin", "", "10115"], "10115 Berlin<br>Germany"),
        (["GB", "London", "", "SW1A 1AA"], "London<br>SW1A 1AA<br>"),
        (
            ["JP", "Minato", "Tokyo", "105-0011"],
            "Minato, Tokyo<br>105-0011<br>Japan",
        ),
    ] {
        let address = json!({"name": "<Ada>", "line1": "1 Main St", "country": country,
            "city": city, "region": region, "postal_code": postal_code});
        let order = json!({"order": {"delivery_address": address}});
        let shop = Shop::start(&[("GET orders/7", 200, order)]).await;
        let expected = format!("&lt;Ada&gt;<br>1 Main St<br>{expected}");
        for path in ["/orders/7", SLIP] {
            let html = shop.open(path).await;
            html.has(&expected);
        }
    }
}
