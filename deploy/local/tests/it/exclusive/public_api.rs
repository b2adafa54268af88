//! Tests the public API at an edge: registration, a purchase, and the cache. `bad_input`, `carts`
//! and `races` test the rest.

use std::time::Duration;

use serde_json::{Value, json};
use storefront_types::ProblemType;
use test_support::{Shopper, eventually, until};
use uuid::Uuid;

use crate::{
    running::{Running, lamps},
    shop::{Api, named, problem, registration},
};

async fn accounts(api: &Api) {
    let register = |body: Value| api.at(0).post("/v1/users/register", &body);
    assert_eq!(
        named(register(
            json!({"email": "ada", "phone_number": "+4930123456"})
        ))
        .await,
        "email"
    );
    assert_eq!(
        named(register(
            json!({"email": "a@b.example", "phone_number": "1"})
        ))
        .await,
        "phone_number"
    );
    let known = json!({"email": "Known@example.org", "phone_number": "+4930123456"});
    for _ in 0..2 {
        register(known.clone()).await.expect(201);
    }
    // A guest's cart starts a session. The shopper keeps the cart after registration.
    let guest = api.guest(0, "CALM-api", 2).await;
    let user = registration(&guest.at(&api.edges[1])).await.json();
    let token = user["session_token"].as_str().unwrap();
    let cart = Shopper::new(&api.edges[2], token).cart().await;
    assert_eq!(cart["lines"][0]["quantity"], json!(2));
    assert_eq!(cart["total"]["amount"], json!(1_900));
}

async fn purchase(api: &Api) {
    let ada = api.register().await;
    let key = Uuid::new_v4().to_string();
    assert_eq!(
        problem(api.at(0).checkout(json!({})).key(&key)).await.0,
        ProblemType::Unauthenticated
    );
    ada.add("CALM-api", 1).await.expect(200);
    let order = ada.checkout(json!({})).key(&key).await.json();
    let state = ada
        .at(&api.edges[1])
        .get(&format!("/v1/orders/checkout/{key}"))
        .await
        .json();
    assert_eq!(state["state"], json!("placed"));
    assert_eq!(state["order_id"], order["id"]);
    ada.at(&api.edges[1])
        .get(&format!("/v1/orders/{}", order["id"].as_str().unwrap()))
        .await
        .expect(200);
}

async fn caching(api: &Api) {
    let path = "/v1/products/calm-api";
    // The purchase above may still cause a purge.
    let hit = eventually("an answer from the cache", async || {
        let answer = api.at(0).get(path).await;
        let again = api.at(0).get(path);
        let again = again.header("if-none-match", answer.header("etag")).await;
        (answer.header("cache-status").contains("hit") && again.status == 304).then_some(answer)
    })
    .await;
    assert!(
        hit.header("age").parse::<u64>().is_ok()
            && hit.header("x-edge-region") == "eu"
            && hit.headers.get("surrogate-key").is_none()
    );
    for internal in [
        "/internal/v1/anything",
        "/v1/prices",
        "/v1/changes",
        "/admin/v1/state-hash",
    ] {
        assert_eq!(
            api.at(0).post(internal, json!({})).await.status,
            404,
            "{internal}"
        );
    }
    // The purchase above soon changes the cached responses at every edge.
    for edge in 0..3 {
        until("the stock in cached answers", async || {
            let product = api.at(edge).get(path).await.json();
            product["variants"][0]["stock"]["available"] == 29
        })
        .await;
    }
    let page = api
        .at(1)
        .get("/products/calm-api")
        .with(|request| request.timeout(Duration::from_secs(5)))
        .await;
    assert!(
        page.header("content-security-policy")
            .contains("default-src 'none'")
    );
    assert!(page.text.contains(">Calm Lamp</h1>"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_response_follows_the_contract() {
    let running = Running::exclusive().await;
    running.sell(&lamps("api")).await;
    let api = Api::new(&running);
    accounts(&api).await;
    purchase(&api).await;
    caching(&api).await;
}
