//! Payments that the provider does not cancel, and a wrong API key.

use super::{
    paying::{NEVER_MS, Shop, books_balance, key, order_of, pay, problem},
    running::eventually,
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_authorisation_that_nobody_needs_is_cancelled_and_a_wrong_key_takes_nothing() {
    let mut shop = Shop::at_the_sandbox(20).await;
    shop.reconcile_after_ms = NEVER_MS;
    // The provider never cancels the first payment. The reconciler still reaches the second.
    let (_, _) = shop.crash("after-authorise", "pm_card_stuck").await;
    let (mut ada, left) = shop.crash("after-authorise", "pm_card_visa").await;
    shop.provider.key = "wrong";
    let refused = shop.orders(None).await;
    ada.base = refused.url();
    let eve = shop.shopper(&refused, 1).await;
    assert_eq!(
        problem(&pay(&eve, &key(), "pm_card_visa").await.unwrap()),
        (503, "unavailable")
    );
    eventually("the holds to end", async || {
        (shop.running.stock("LAMP").await.reserved() == 0).then_some(())
    })
    .await;
    drop(refused);
    (shop.provider.key, shop.reconcile_after_ms) = ("key", "500");
    let orders = shop.orders(None).await;
    ada.base = orders.url();
    eventually("the void", async || {
        (shop.stage(&left).await == "voided").then_some(())
    })
    .await;
    assert!(books_balance(&shop.running, "LAMP", 20).await.is_empty());
    let bought = pay(&ada, &left, "pm_card_visa").await.unwrap();
    assert_ne!(
        order_of(&bought),
        left,
        "the cart continues under another id"
    );
}
