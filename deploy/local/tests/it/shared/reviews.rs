//! A buyer reviews a product, and shoppers in every region read it.

use deploy_api::ProcessKind;
use serde_json::{Value, json};
use test_support::{Shopper, eventually, until};

use crate::{
    mailbox::new_email,
    running::{Running, lamps},
    shop::{Api, try_read},
    sign_in::sign_in_as,
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_review_of_a_buyer_appears_on_the_page_and_a_strangers_waits_for_staff() {
    let running = Running::shared().await;
    running.sell(&lamps("review")).await;
    let api = Api::new(&running);
    let buyer = sign_in_as(&running, &new_email()).await;
    let stranger = sign_in_as(&running, &new_email()).await;
    buyer.add("CALM-review", 1).await.expect(200);
    buyer.checkout(json!({})).new_key().await.expect(201);

    let write = async |author: &Shopper, text: &str| {
        let review = json!({"stars": 4, "title": "Warm light", "text": text, "author": "Ada"});
        let request = author.put("/v1/products/calm-review/review", review);
        request.await.expect(200).json()
    };
    let own = write(&buyer, "It lights my desk.").await;
    assert_eq!(own["state"], json!("published"));
    assert_eq!(own["is_verified"], json!(true));
    assert_eq!(write(&stranger, "Buy pills").await["state"], "pending");

    for edge in 0..api.edges.len() {
        until(&format!("the review at edge {edge}"), async || {
            let page = api.at(edge).get("/products/calm-review").await.text;
            assert!(!page.contains("Buy pills"));
            page.contains("It lights my desk.")
                && page.contains("Verified purchase")
                && page.contains("AggregateRating")
        })
        .await;
    }
    until("the stars in the list", async || {
        let list = api
            .at(0)
            .get("/products?q=calm-review&min_rating=4")
            .await
            .text;
        list.contains("4 of 5 stars, 1 review")
    })
    .await;
    let id = own["id"].as_str().unwrap();
    stranger
        .at(&api.edges[1])
        .post(&format!("/v1/reviews/{id}/helpful"), json!({}))
        .await
        .expect(204);
    let again: Value = eventually("the purchase in the recommendations", async || {
        let response = try_read(&buyer, "/v1/me/buy-again").await?;
        response["items"].get(0).cloned()
    })
    .await;
    assert_eq!(again["handle"], "calm-review");

    let me = buyer.get("/v1/me").await.json();
    let export = format!("customers/{}/export", me["id"].as_str().unwrap());
    let data = running.staff(ProcessKind::Accounts).read(&export).await;
    assert_eq!(data["account"]["profile"]["email"], me["email"], "{data}");
    assert_eq!(data["orders"]["items"][0]["sku"], "CALM-review", "{data}");
    assert_eq!(
        data["reviews"]["reviews"][0]["text"], "It lights my desk.",
        "{data}"
    );
    assert!(!data.to_string().contains("Buy pills"), "{data}");
}
