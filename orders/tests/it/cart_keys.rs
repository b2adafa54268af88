//! A cart adds units once for each `Idempotency-Key`.

use futures_util::future::join_all;
use serde_json::json;

use super::running::{Running, new_guest};

#[tokio::test(flavor = "multi_thread")]
async fn a_repeated_addition_adds_nothing() {
    let (_running, orders) = Running::with_stock().await;
    let ada = new_guest(&orders);
    ada.add("LAMP", 1).await.expect(200);
    let add = || ada.add("LAMP", 1).key("one").into_future();
    for added in join_all([add(), add(), add()]).await {
        assert_eq!(added.expect(200).json()["lines"][0]["quantity"], 2);
    }
    ada.add("LAMP", 5).key("one").await.expect(422);
    ada.add("MUG", 1).key("one").await.expect(422);
    ada.add("LAMP", 1).key("erp/47 11").await.expect(200);
    let cart = ada.cart().await;
    assert_eq!(cart["lines"].as_array().unwrap().len(), 1);
    assert_eq!(cart["lines"][0]["quantity"], 3);

    let other = new_guest(&orders).add("MUG", 4).key("one").await;
    assert_eq!(other.expect(200).json()["lines"][0]["quantity"], 4);

    // A retry that arrives after the purchase starts no new cart.
    assert_eq!(ada.check_out().await.0, 201);
    assert_eq!(add().await.expect(200).json()["lines"], json!([]));
}
