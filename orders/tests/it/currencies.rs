//! A cart has one currency, which follows the pages, and a total that the provider can charge.

use serde_json::json;
use test_support::{eventually, until};

use crate::{
    paying::{LONG_MS, Shop, order_of},
    running::{Running, guest_with, new_guest},
};

#[tokio::test(flavor = "multi_thread")]
async fn the_whole_cart_follows_the_currency_of_the_pages() {
    let (running, orders) = Running::with_stock().await;
    let shopper = new_guest(&orders);
    for sku in ["PEN", "CUP"] {
        let product = running.sell(sku, "counted", 1_000, None).await;
        let prices = json!({"variants": {sku: {"prices": {"EUR": 900}}}});
        running.change_product(&product, prices).await;
        running.receive(sku, "eu-1", 5).await;
        let line = json!({"sku": sku, "quantity": 1, "currency": "USD"});
        until("the product on sale", async || {
            shopper.post("/v1/cart/add", &line).await.status == 200
        })
        .await;
    }
    let in_euros = eventually("the prices in euros", async || {
        let cart = shopper.get("/v1/cart?currency=EUR").await.json();
        (cart["total"] == json!({"amount": 1_800, "currency": "EUR"})).then_some(cart)
    })
    .await;
    assert_eq!(in_euros["changes"], json!(null), "{in_euros}");
    assert_eq!(shopper.cart().await["total"], in_euros["total"]);
    let own = shopper.read("/v1/cart?currency=own").await;
    assert_eq!(own["total"], json!({"amount": 2_000, "currency": "USD"}));
    let seen_in_euros = json!({"sku": "PEN", "quantity": 1, "currency": "EUR"});
    let cart = shopper
        .post("/v1/cart/add", &seen_in_euros)
        .await
        .expect(200)
        .json();
    assert_eq!(cart["total"], json!({"amount": 2_700, "currency": "EUR"}));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_price_in_dinars_is_what_the_provider_takes() {
    let (shop, orders) = Shop::open(1, LONG_MS).await;
    let running = &shop.running;
    let pen = running.sell("PEN", "counted", 1_000, None).await;
    let prices = json!({"variants": {"PEN": {"prices": {"KWD": 7_182}}}});
    running.change_product(&pen, prices).await;
    running.receive("PEN", "eu-1", 1).await;
    let shopper = guest_with(&orders, &[("PEN", 1)]).await;
    let rounded = json!({"amount": 7_180, "currency": "KWD"});
    let cart = eventually("the price in dinars", async || {
        let cart = shopper.get("/v1/cart?currency=KWD").await.json();
        (cart["total"] == rounded).then_some(cart)
    })
    .await;
    let card = json!({"cart_id": cart["id"], "payment_method": "pm_card_visa"});
    let bought = shopper.checkout(card).await.parts();
    shop.comes_to(order_of(&bought), "captured").await;
    assert_eq!(bought.1["total"], rounded);
    assert_eq!(bought.1["discounts"][0]["id"], "rounding");
}
