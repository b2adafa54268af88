//! The owner sets the terms of a seller, and charges it.

use serde_json::{Value, json};

use super::shop::Shop;

fn euros(amount: i64) -> Value {
    json!({"amount": amount, "currency": "EUR"})
}

async fn shop_with_a_debtor() -> Shop {
    let terms = json!({"commission_ppm": 100_000, "tax_ppm": 190_000, "return_days": 21, "way": "bank_file"});
    let balance = json!({"seller": "oilmill", "name": "Oil <Mill>", "has_tax_number": true, "terms": terms,
        "bank_account": {"iban": "DE02120300000000202051", "holder": "Oil Mill", "is_valid": true},
        "balances": [{"seller": "oilmill", "way": "bank_file", "open": euros(1234), "due": euros(-567),
            "payable": euros(0), "paid_out": euros(8900)}]});
    let stored = json!({"own": {"return_days": 30}, "in_force": terms, "version": 2});
    Shop::start(&[
        ("GET balances/oilmill", 200, balance),
        ("GET seller-terms/oilmill", 200, stored),
    ])
    .await
}

#[tokio::test]
async fn the_page_of_a_balance_shows_the_debt_and_the_iban_in_groups() {
    let shop = shop_with_a_debtor().await;
    let html = shop.open("/balances/oilmill").await;
    for text in [
        "Oil &lt;Mill&gt;",
        "12.34",
        "5.67",
        "Debt",
        "DE02 1203 0000",
    ] {
        html.has(text);
    }
}

#[tokio::test]
async fn terms_of_a_seller_are_typed_as_people_write_them() {
    let shop = shop_with_a_debtor().await;
    let typed = [
        ("commission_ppm:percent", "12,5 %"),
        ("fee:price.$fee_currency", "0,35"),
    ];
    let form = "/do/seller-terms/oilmill";
    let saved = shop.submit("/balances/oilmill", form, &typed).await;
    assert_eq!(saved.status, 303, "{saved}");
    let got = shop.got("PATCH seller-terms/oilmill").unwrap();
    assert_eq!(got["commission_ppm"], 125_000);
    assert_eq!(got["fee"], euros(35));
    assert_eq!(got["return_days"], 30);
    // An empty field leaves the shop's terms in force.
    assert_eq!(got["tax_ppm"], Value::Null);
    assert_eq!(got["debt_limit"], Value::Null);
}

#[tokio::test]
async fn the_owner_charges_a_chargeback_to_a_seller() {
    let shop = shop_with_a_debtor().await;
    let typed = [
        ("kind", "charge"),
        ("amount:price.$currency", "1.015,50"),
        ("reason", "Chargeback"),
    ];
    let form = "/do/balances/oilmill/bookings";
    let saved = shop.submit("/balances/oilmill", form, &typed).await;
    assert_eq!(saved.status, 303, "{saved}");
    let expected = json!({"kind": "charge", "amount": euros(101_550), "reason": "Chargeback"});
    assert_eq!(shop.got("POST balances/oilmill/bookings"), Some(expected));
}

#[tokio::test]
async fn the_owner_sees_why_a_payout_waits_and_releases_it() {
    let holds = json!([{"id": "blocked-1", "reason": "blocked"},
        {"id": "open_return-2", "reason": "open_return", "order_id": "7", "order_number": "7KQ2M-4XD9R", "amount": euros(900)}]);
    let balance = json!({"seller": "oilmill", "way": "bank_file", "open": euros(0), "due": euros(4405), "payable": euros(0),
        "held": euros(4405), "holds": holds, "obstacle": "blocked", "paid_out": euros(0)});
    let terms = json!({"commission_ppm": 0, "tax_ppm": 0, "return_days": 21, "way": "bank_file"});
    let money = json!({"seller": "oilmill", "name": "Oil Mill", "has_tax_number": true, "terms": terms, "balances": [balance]});
    let shop = Shop::start(&[
        ("GET balances", 200, json!({"items": [balance]})),
        ("GET balances/oilmill", 200, money),
    ])
    .await;
    let html = shop.open("/payouts").await.text;
    for text in ["Seller blocked", "Open return", "44.05 on hold"] {
        assert_eq!(html.matches(text).count(), 1, "{text}: {html}");
    }
    let html = shop.open("/balances/oilmill").await;
    html.has("7KQ2M-4XD9R");
    let release = "balances/oilmill/holds/blocked-1/release";
    let released = shop
        .submit("/balances/oilmill", &format!("/do/{release}"), &[])
        .await;
    assert_eq!(released.status, 303, "{released}");
    assert!(shop.got(&format!("POST {release}")).is_some());
}
