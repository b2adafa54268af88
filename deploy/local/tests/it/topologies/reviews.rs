//! A buyer reviews a product, and shoppers in every region read it.

use deploy_api::ProcessKind;
use reqwest::StatusCode;
use serde_json::{Value, json};
use uuid::Uuid;

use super::sign_in::sign_in;
use crate::{
    running::{Running, eventually, lamps},
    shop::Api,
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_review_of_a_buyer_appears_on_the_page_and_a_strangers_waits_for_staff() {
    let running = Running::shared().await;
    running.sell(&lamps("review")).await;
    let api = Api::new(&running);
    let buyer = sign_in(&running, &api).await;
    let stranger = sign_in(&running, &api).await;
    api.add(&buyer, "CALM-review", 1).await;
    let bought = api
        .checkout(0, &buyer, &Uuid::new_v4().to_string(), "Berlin")
        .send()
        .await
        .unwrap();
    assert_eq!(bought.status(), StatusCode::CREATED);

    let write = async |token: &str, text: &str| {
        let review = json!({"stars": 4, "title": "Warm light", "text": text, "author": "Ada"});
        let request = api
            .http
            .put(api.url(0, "/v1/products/calm-review/review"))
            .bearer_auth(token)
            .json(&review);
        let response = request.send().await.unwrap();
        assert_eq!(
            response.status(),
            StatusCode::OK,
            "{}",
            response.text().await.unwrap()
        );
        response.json::<Value>().await.unwrap()
    };
    let own = write(&buyer, "It lights my desk.").await;
    assert_eq!(own["state"], json!("published"));
    assert_eq!(own["is_verified"], json!(true));
    assert_eq!(write(&stranger, "Buy pills").await["state"], "pending");

    for edge in 0..api.edges.len() {
        eventually(&format!("the review at edge {edge}"), async || {
            let page = api
                .get(edge, "/products/calm-review", "")
                .await
                .text()
                .await
                .ok()?;
            assert!(!page.contains("Buy pills"));
            (page.contains("It lights my desk.")
                && page.contains("Verified purchase")
                && page.contains("AggregateRating"))
            .then_some(())
        })
        .await;
    }
    eventually("the stars in the list", async || {
        let list = api
            .get(0, "/products?q=calm-review&min_rating=4", "")
            .await
            .text()
            .await
            .ok()?;
        list.contains("4 of 5 stars, 1 review").then_some(())
    })
    .await;
    let id = own["id"].as_str().unwrap();
    let helpful = api
        .post(
            1,
            &format!("/v1/reviews/{id}/helpful"),
            &stranger,
            &json!({}),
        )
        .send()
        .await
        .unwrap();
    assert_eq!(helpful.status(), StatusCode::NO_CONTENT);
    let again: Value = eventually("the purchase in the recommendations", async || {
        let response: Value = api
            .get(0, "/v1/me/buy-again", &buyer)
            .await
            .json()
            .await
            .ok()?;
        response["items"].get(0).cloned()
    })
    .await;
    assert_eq!(again["handle"], "calm-review");

    let me: Value = api.get(0, "/v1/me", &buyer).await.json().await.unwrap();
    let accounts = &running.topology().http_of(ProcessKind::Accounts)[0];
    let export = format!(
        "http://{accounts}/admin/v1/customers/{}/export",
        me["id"].as_str().unwrap()
    );
    let data: Value = api
        .http
        .get(export)
        .bearer_auth(running.staff_token())
        .send()
        .await
        .unwrap()
        .json()
        .await
        .unwrap();
    assert_eq!(data["account"]["profile"]["email"], me["email"], "{data}");
    assert_eq!(data["orders"]["items"][0]["sku"], "CALM-review", "{data}");
    assert_eq!(
        data["reviews"]["reviews"][0]["text"], "It lights my desk.",
        "{data}"
    );
    assert!(!data.to_string().contains("Buy pills"), "{data}");
}
