//! A session works without the service that issued it.

use serde_json::json;
use test_support::eventually;
use uuid::Uuid;

use crate::{
    mailbox::new_email,
    running::{Running, lamps},
    shop::if_success,
    sign_in::sign_in_as,
    stores::{live_cart, stores_agree},
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_signed_in_shopper_buys_while_accounts_and_postgres_are_down() {
    let running = Running::exclusive().await;
    running.sell(&lamps("signed-in")).await;
    let shopper = sign_in_as(&running, &new_email()).await;
    eventually("a cart in the Redis of the shopper's region", async || {
        if_success(shopper.add("CALM-signed-in", 1)).await?;
        live_cart(&running, &shopper.token).await
    })
    .await;
    let down = ["accounts-eu", "accounts-us", "accounts-ap", "postgres"]
        .map(str::to_owned)
        .to_vec();
    running.kill_all(down.clone()).await;
    let key = Uuid::new_v4().to_string();
    eventually("the order to be accepted", async || {
        let request = shopper.checkout(json!({})).key(&key);
        (request.try_send().await.ok()?.status == 202).then_some(())
    })
    .await;
    running.start_all_of(down).await;
    stores_agree(&running).await;
    assert_eq!(
        audit::orders_of(&running.topology(), "CALM-signed-in")
            .await
            .unwrap()
            .len(),
        1
    );
}
