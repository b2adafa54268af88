//! Carts report changes of price and stock before the shopper pays.

use serde_json::{Value, json};
use storefront_types::ProblemType;
use test_support::until;
use uuid::Uuid;

use crate::{
    running::{Running, lamps},
    shop::{Api, problem},
    stores::stores_agree,
};

/// The names of a JSON object's members.
fn members(value: &Value) -> Vec<&str> {
    value
        .as_object()
        .unwrap()
        .keys()
        .map(String::as_str)
        .collect()
}

/// A shopper pays the price that the cart showed, and sees a new price before the next order.
async fn prices(running: &Running, api: &Api) {
    let ada = api.register().await;
    ada.add("CALM-cart", 2).await.expect(200);
    let cart = ada.at(&api.edges[1]).cart().await;
    assert_eq!(members(&cart), vec!["discounts", "id", "lines", "total"]);
    assert_eq!(
        members(&cart["lines"][0]),
        vec!["quantity", "sku", "title", "unit_price"]
    );
    running
        .import(&lamps("cart").replace("9.50", "11.00"))
        .await;
    api.price_is("calm-cart", 1_100).await;
    let key = Uuid::new_v4().to_string();
    for edge in [2, 1] {
        let bought = ada
            .at(&api.edges[edge])
            .checkout(json!({}))
            .key(&key)
            .await
            .expect(201);
        assert_eq!(bought.json()["total"]["amount"], 1_900);
    }
    stores_agree(running).await;

    running.import(&lamps("cart")).await;
    api.price_is("calm-cart", 950).await;
    ada.add("CALM-cart", 1).await.expect(200);
    running
        .import(&lamps("cart").replace("9.50", "11.00"))
        .await;
    api.price_is("calm-cart", 1_100).await;
    let cart = ada.at(&api.edges[1]).cart().await;
    let usd = |amount: u32| json!({"amount": amount, "currency": "USD"});
    let change = json!({"change": "price_changed", "sku": "CALM-cart", "title": "Calm Lamp", "from": usd(950), "to": usd(1_100)});
    assert_eq!(cart["total"], usd(1_100));
    assert_eq!(cart["changes"], json!([change]));
    running.import(&lamps("cart")).await;
    api.price_is("calm-cart", 950).await;
}

/// The cart and the checkout name products that are out of stock or no longer sold.
async fn stock(running: &Running, api: &Api) {
    let bob = api.register().await;
    bob.add("CALM-cart", 1).await.expect(200);
    bob.add("SALE-cart", 3).await.expect(200);
    let cart = bob.cart().await;
    let short = json!({"change": "fewer_available", "sku": "SALE-cart", "title": "Sale Lamp", "wanted": 3, "available": 0});
    assert_eq!(cart["changes"], json!([short]));
    running
        .import(&lamps("cart").replace("SALE-cart", "NEXT-cart"))
        .await;
    until("the end of SALE-cart", async || {
        let cart = bob.cart().await;
        let gone = json!({"change": "sold_no_more", "sku": "SALE-cart", "quantity": 3});
        cart["changes"] == json!([gone]) && cart["lines"].as_array().unwrap().len() == 1
    })
    .await;
    let (kind, refused) = problem(bob.at(&api.edges[1]).checkout(json!({})).new_key()).await;
    assert_eq!(kind, ProblemType::InsufficientStock);
    assert_eq!(
        refused.lines,
        [json!({"sku": "SALE-cart", "requested": 3, "available": 0})]
    );
    stores_agree(running).await;
    let removed = bob
        .at(&api.edges[2])
        .post("/v1/cart/remove", json!({"sku": "SALE-cart"}))
        .await;
    assert_eq!(
        members(&removed.json()),
        ["discounts", "id", "lines", "total"]
    );
    bob.at(&api.edges[1])
        .checkout(json!({}))
        .new_key()
        .await
        .expect(201);
    running.import(&lamps("cart")).await;
    stores_agree(running).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cart_reports_changes_of_price_and_stock() {
    let running = Running::shared().await;
    running.sell(&lamps("cart")).await;
    let api = Api::new(&running);
    prices(&running, &api).await;
    stock(&running, &api).await;
}
