//! A shopper gets a message about the order.

use reqwest::Method;
use serde_json::json;
use test_support::{Client, until};

use crate::{
    mailbox::{link_in, message, new_email},
    running::{Running, lamps},
    shop::Api,
    stores::receive,
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_buyer_finds_the_confirmation_in_the_mailbox() {
    let running = Running::shared().await;
    running.sell(&lamps("message")).await;
    let api = Api::new(&running);
    let shopper = api.register().await;
    shopper.add("CALM-message", 2).await.expect(200);
    let buyer = new_email();
    let request = shopper
        .checkout(json!({"contact": {"email": buyer}}))
        .new_key();
    let answer = request.await.expect(201);
    let order = answer.json();

    let message = message(&running, &buyer, "").await;
    let text = message["text"].as_str().unwrap();
    assert!(
        message["subject"]
            .as_str()
            .unwrap()
            .contains(order["number"].as_str().unwrap()),
        "{message}"
    );
    assert!(
        text.contains("2 × Calm Lamp") && text.contains("Total: $19.00"),
        "{text}"
    );
    let link = link_in(text, "/track?token=");
    let browser = Client::browser(&api.edges[0]);
    let opened = browser.get(link).await;
    assert_ne!(opened.header("set-cookie"), "");
    let page = opened.url.join(opened.location()).unwrap();
    browser.get(page.as_str()).await.expect(200);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_shopper_gets_a_message_when_a_product_is_back_in_stock() {
    let running = Running::shared().await;
    running.sell(&lamps("alert")).await;
    let api = Api::new(&running);
    let shopper = new_email();
    let visitor = api.at(0);
    until("the page to offer a message", async || {
        let page = visitor.get("/products/sale-alert").await;
        page.text.contains("action=\"/stock-alerts\"")
    })
    .await;
    let form = [
        ("sku", "SALE-alert"),
        ("handle", "sale-alert"),
        ("email", &shopper),
    ];
    let answer = visitor.follow(visitor.form("/stock-alerts", form)).await;
    answer.has(&shopper);
    receive(&running, "SALE-alert", 1).await;

    let message = message(&running, &shopper, "").await;
    assert_eq!(message["subject"], "Sale Lamp is back in stock");
    let text = message["text"].as_str().unwrap();
    let link = link_in(text, "/products/sale-alert");
    visitor.follow(visitor.get(link)).await.expect(200);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_shopper_confirms_the_newsletter_through_the_edge() {
    let running = Running::shared().await;
    let api = Api::new(&running);
    let shopper = new_email();
    let visitor = api.at(0);
    let form = visitor.form("/newsletter", [("email", &shopper)]);
    let answer = visitor.follow(form).await;
    answer.has(&shopper);

    let message = message(&running, &shopper, "").await;
    let text = message["text"].as_str().unwrap();
    let link = link_in(text, "/notifications/newsletter?");
    let confirm = visitor.request(Method::POST, link);
    visitor.follow(confirm).await.has("is confirmed");
}
