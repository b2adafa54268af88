//! Payments that the provider does not cancel, a wrong API key, and an account that is not set up.

use serde_json::json;
use test_support::Client;

use super::{
    paying::{LONG_MS, NEVER_MS, Shop, books_balance, key, order_of, pay, problem},
    payments::choose,
    running::as_owner,
    sandbox::BOOK,
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_refused_payment_page_is_the_fault_of_the_shop_until_staff_mend_it() {
    let mut shop = Shop::at_the_sandbox(5).await;
    shop.hold_ms = LONG_MS;
    shop.provider.more = &["--payment-methods", "ideal"];
    shop.provider.restart(BOOK).await;
    let orders = shop.orders(None).await;
    let staff = as_owner(&orders);
    let ada = shop.shopper(&orders, 1).await;
    let cart = json!({"cart_id": ada.cart().await["id"]});
    for _ in 0..2 {
        let refused = ada.checkout(cart.clone()).await.parts();
        assert_eq!(problem(&refused), (503, "unavailable"));
        assert_eq!(refused.1["reason"], "payments");
    }
    let status = staff.read("payment-provider").await;
    let reason = status["last_refusal"]["reason"].as_str().unwrap();
    assert!(reason.contains("No enabled payment method"), "{reason}");

    // Stripe still repeats the refusal for the same idempotency key.
    shop.provider.more = &[];
    shop.provider.restart(BOOK).await;
    let asked = ada.checkout(cart.clone()).await.expect(402).json();
    let page = asked["next_action"]["url"].as_str().unwrap();
    let html = Client::new(page).get("").await.text;
    assert!(html.contains("/checkout\">Back to the shop"), "{html}");
    choose(page, "pm_card_visa").await;
    order_of(&ada.checkout(cart).await.parts());

    let mut cuba = json!({"id": "cuba", "currency": "CUP", "countries": ["CU"], "default_country": "CU", "language": "es", "tax_included": true});
    let refused = staff.post("markets", &cuba).await.json();
    assert_eq!(
        refused["invalid_params"][0]["name"], "currency",
        "{refused}"
    );
    cuba["ways_to_pay"] = json!({"cash_on_delivery": {"is_on": true}});
    staff.post("markets", cuba).await.expect(201);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_authorisation_that_nobody_needs_is_cancelled_and_a_wrong_key_takes_nothing() {
    let mut shop = Shop::at_the_sandbox(20).await;
    shop.reconcile_after_ms = NEVER_MS;
    // The provider never cancels the first payment. The reconciler still reaches the second.
    let (_, _) = shop.crash("after-authorise", "pm_card_stuck").await;
    let (mut ada, left) = shop.crash("after-authorise", "pm_card_visa").await;
    shop.provider.key = "wrong";
    let refused = shop.orders(None).await;
    ada = ada.at(refused.http);
    let eve = shop.shopper(&refused, 1).await;
    assert_eq!(
        problem(&pay(&eve, &key(), "pm_card_visa").await.unwrap()),
        (503, "unavailable")
    );
    shop.running.until_holds_end("LAMP").await;
    drop(refused);
    (shop.provider.key, shop.reconcile_after_ms) = ("key", "500");
    let orders = shop.orders(None).await;
    ada = ada.at(orders.http);
    shop.until_voided(&left).await;
    assert!(books_balance(&shop.running, "LAMP", 20).await.is_empty());
    let repeated = pay(&ada, &left, "pm_card_visa").await.unwrap();
    assert_eq!(problem(&repeated), (409, "checkout-given-up"));
    let bought = pay(&ada, &key(), "pm_card_visa").await.unwrap();
    assert_ne!(
        order_of(&bought),
        left,
        "the cart continues under another id"
    );
}
