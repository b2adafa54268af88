//! A checkout with `Prefer: respond-async`.

use serde_json::json;
use uuid::Uuid;

use crate::{
    running::{Running, lamps},
    shop::Api,
    stores::stores_agree,
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_client_that_prefers_it_does_not_wait_for_postgresql() {
    let running = Running::shared().await;
    running.sell(&lamps("async")).await;
    let shopper = Api::new(&running).guest(2, "CALM-async", 1).await;
    let key = Uuid::new_v4();
    let request = || shopper.checkout(json!({})).key(key);
    let preferring = request().header("prefer", "wait=5, Respond-Async");
    let answer = preferring.await.expect(202);
    assert_eq!(answer.headers["preference-applied"], "respond-async");
    let order = answer.json();
    stores_agree(&running).await;
    let again = request().await;
    assert!(!again.headers.contains_key("preference-applied"));
    assert_eq!(again.json()["id"], order["id"]);
}
