//! The order page exchanges items, and refunds as store credit.

use serde_json::{Value, json};

use crate::shop::Shop;

const EXCHANGES: &str = "/do/orders/7/exchanges";

const DRAFT: &str = "8a0c6a39-0d5e-8c5e-9d5e-3f9a5b1c2d30";

fn dollars(amount: i64) -> Value {
    json!({"amount": amount, "currency": "USD"})
}

fn order() -> Value {
    let shirt = json!([{"sku": "M", "quantity": 1}]);
    json!({
        "allowed": ["return", "refund"], "is_paid": true,
        "order": {"lines": [{"sku": "M", "title": "Shirt", "quantity": 1}], "parcels": [{"lines": shirt}], "total": dollars(2_700)},
    })
}

fn refund() -> Value {
    let shirt = json!({"item": "line", "sku": "M", "quantity": 1, "tax_ppm": 0, "amount": 2_700, "tax": 0, "retained": 0});
    let breakdown = json!({"rows": [shirt], "offset": 0, "to_gift_cards": 0, "to_store_credit": 2_700, "to_payment": 0, "not_charged": 0});
    json!({"order_id": "7", "total": dollars(2_700), "breakdown": breakdown, "titles": {"M": "Shirt"}})
}

#[tokio::test]
async fn an_exchange_is_sent_only_as_it_was_shown() {
    let coat = json!({"sku": "COAT", "title": "<Coat>", "quantity": 1, "total": dollars(4_000), "is_sold_out": true});
    let preview = json!({"refund": refund(), "lines": [coat], "total": dollars(4_000), "to_pay": dollars(1_300)});
    let answers = [
        ("GET orders/7", 200, order()),
        ("POST orders/7/exchanges/preview", 200, preview),
    ];
    let shop = Shop::start(&answers).await;
    let typed = [
        ("returned/#0/quantity:number!", "1"),
        ("lines/#0/sku:text!", "COAT"),
        ("_sure", "true"),
    ];
    let shown = shop.submit("/orders/7", EXCHANGES, &typed).await;
    for text in [
        "The customer pays $13.00",
        "Store credit",
        "Replacement: 1 × &lt;Coat&gt;",
        "is out of stock",
    ] {
        shown.has(text);
    }
    assert_eq!(shop.got("POST orders/7/exchanges"), None);
    let done = shop.submit_on(&shown, EXCHANGES, &[]).await;
    assert_eq!(done.location(), "/orders/7", "{done}");
    let expected = json!({"returned": [{"sku": "M", "quantity": 1}], "goods": "restock",
        "lines": [{"sku": "COAT", "quantity": 1}], "keeps_price": true});
    assert_eq!(shop.got("POST orders/7/exchanges"), Some(expected));
}

#[tokio::test]
async fn staff_finish_an_interrupted_exchange_and_refund_as_store_credit() {
    let mut order = order();
    order["exchanges"] = json!([{"id": DRAFT, "state": "unfinished"}]);
    order["store_credit"] = json!([{"id": "card", "amount": dollars(500), "code": "20010-ABCDE"}]);
    let answers = [
        ("GET orders/7", 200, order),
        ("POST orders/7/refund/preview", 200, refund()),
    ];
    let shop = Shop::start(&answers).await;
    let page = shop.open("/orders/7").await;
    page.has("20010-ABCDE");
    let finish = format!("orders/7/exchanges/{DRAFT}/finish");
    let done = shop.submit_on(&page, &format!("/do/{finish}"), &[]).await;
    assert_eq!(done.location(), "/orders/7", "{done}");
    assert!(shop.got(&format!("POST {finish}")).is_some());

    let typed = [
        ("lines/#0/quantity:number!", "1"),
        ("as_store_credit:flag", "true"),
    ];
    let shown = shop.submit_on(&page, "/do/orders/7/refund", &typed).await;
    shown.has("Store credit");
    let asked = shop.got("POST orders/7/refund/preview").unwrap();
    assert_eq!(asked["as_store_credit"], true);
}
