//! An order with digital goods and goods that are made after the sale.

use deploy_api::ProcessKind;
use serde_json::json;
use test_support::{eventually, until};

use crate::{
    products::{SOLD_OUT, is_for_sale, publish},
    running::Running,
    shop::{Api, try_read},
    stores::stores_agree,
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_gift_card_does_not_wait_for_the_chair_that_is_made_after_the_sale() {
    let running = Running::shared().await;
    publish(&running, "CHAIR", "on_order", 11_800, Some(1)).await;
    publish(&running, "PRESENT", "gift_card", 1_000, None).await;
    let api = Api::new(&running);
    is_for_sale(&api, "CHAIR").await;
    is_for_sale(&api, "PRESENT").await;
    api.at(0).get("/products/chair").await.has("Made to order");
    let shopper = api.register().await;
    shopper.add("CHAIR", 1).await.expect(200);
    shopper.add("PRESENT", 1).await.expect(200);
    let request = shopper.checkout(json!({})).new_key();
    let answer = request.await.expect(201);
    let order = answer.json();
    let id = order["id"].as_str().unwrap();
    until("the chair to be sold out", async || {
        let page = api.at(0).get("/products/chair").await;
        page.text.contains(SOLD_OUT)
    })
    .await;
    let pay = format!("orders/{id}/pay");
    running
        .staff(ProcessKind::Orders)
        .post(&pay, json!({}))
        .await
        .expect(200);
    let order = eventually("the gift card", async || {
        let order = try_read(&shopper, &format!("/v1/orders/{id}")).await?;
        order["digital"][0]["codes"][0].is_string().then_some(order)
    })
    .await;
    assert_eq!(order["status"], "partly_shipped", "{order}");
    stores_agree(&running).await;
}
