//! The buyer of an order, and what the shop owes on gift cards.

use serde_json::json;

use crate::shop::Shop;

#[tokio::test]
async fn an_order_shows_its_billing_details() {
    let billing = json!({"company": "Ada & Co", "vat_number": "DE987654321", "address": {"line1": "5 Tower Road"}});
    let shop = Shop::start(&[("GET orders/7", 200, json!({"order": {"billing": billing}}))]).await;
    let page = shop.open("/orders/7").await;
    for text in ["<b>Ada &amp; Co</b>", "5 Tower Road", "DE987654321"] {
        page.has(text);
    }
}

#[tokio::test]
async fn accounting_and_gift_cards_show_what_is_outstanding() {
    let totals = json!({"balances": [{"amount": 8_500, "currency": "EUR"}], "is_complete": true});
    let shop = Shop::start(&[("GET gift-card-totals", 200, totals)]).await;
    for path in ["/gift-cards", "/accounting?month=2026-12"] {
        let page = shop.open(path).await;
        page.has("<b>€85.00</b>");
    }
}
