//! What the owner does about the parts of sellers.

use serde_json::{Value, json};

use super::shop::Shop;

const OIL: &str = "seller:oilmill:OIL";

fn euros(amount: i64) -> Value {
    json!({"amount": amount, "currency": "EUR"})
}

#[tokio::test]
async fn the_first_page_cancels_a_late_part() {
    let late = json!({"order_id": "1", "number": "7K2M9-4XQ0D", "seller": "oilmill", "name": "Oil Mill", "due_at": "2026-12-01T12:00:00Z"});
    let shop = Shop::start(&[
        ("GET tasks", 200, json!({"late_parts": 1})),
        ("GET late-parts", 200, json!({"items": [late]})),
    ])
    .await;
    shop.services().has_sellers = true;
    let home = shop.open("/").await;
    home.has("Oil Mill is late.");
    shop.confirm_on(&home, "/do/orders/1/cancel", &[]).await;
    assert_eq!(
        shop.got("POST orders/1/cancel").unwrap()["seller"],
        "oilmill"
    );
}

#[tokio::test]
async fn the_owner_ships_the_own_goods_and_says_who_pays_a_refund() {
    let line =
        |sku: &str| json!({"sku": sku, "title": "Goods", "quantity": 2, "unit_price": euros(100)});
    let parts = json!([
        {"skus": ["LAMP"], "status": "paid", "shipping": euros(0), "shipping_method": "standard"},
        {"seller": "oilmill", "name": "Oil Mill", "skus": [OIL], "status": "paid", "shipping": euros(0), "shipping_method": "standard"},
    ]);
    let order = json!({
        "id": "1", "number": "7K2M9-4XQ0D", "status": "paid", "placed_at": "2026-12-01T12:00:00Z", "lines": [line("LAMP"), line(OIL)],
        "parts": parts, "total": euros(400), "tax": euros(0), "shipping": euros(0), "delivery_address": {"name": "Ada"},
    });
    let detail = json!({"order": order, "is_paid": true, "version": 2, "allowed": ["ship", "cancel", "refund"], "history": [], "notes": []});
    let shop = Shop::start(&[("GET orders/1", 200, detail)]).await;
    let page = shop.open("/orders/1").await;
    let send = async |command: &str, typed: &[(&str, &str)]| {
        let target = format!("/do/orders/1/{command}");
        match command {
            "ship" => shop.submit_on(&page, &target, typed).await,
            _ => shop.confirm_on(&page, &target, typed).await,
        };
        shop.got(&format!("POST orders/1/{command}")).unwrap()
    };
    assert_eq!(
        send("ship", &[]).await["lines"],
        json!([{"sku": "LAMP", "quantity": 2}])
    );
    let fewer = [
        ("lines/#0/quantity:number!", "0"),
        ("lines/#1/quantity:number!", "1"),
        ("reason", "Broken"),
    ];
    assert_eq!(
        send("cancel", &fewer).await["lines"],
        json!([{"sku": OIL, "quantity": 1}])
    );
    for (chosen, seller) in [("", Value::Null), ("oilmill", json!("oilmill"))] {
        let refund = send("refund", &[("amount:price.EUR", "1"), ("seller", chosen)]).await;
        assert_eq!(refund["seller"], seller);
    }
}
