//! A process crashes after each step of a paid checkout. Another process finishes the checkout,
//! also if the shopper does not repeat the request.

use test_support::eventually;

use super::{
    paying::{Shop, books_balance, pay, recorded_payment},
    running::Running,
    sandbox::Sandbox,
};

/// Waits until the inventory, PostgreSQL and the provider agree: either the order exists and is
/// paid, or there is no order and no payment.
async fn rest(
    running: &Running,
    sandbox: &Sandbox,
    received: u64,
    before: &[String],
    order: &str,
) -> Option<String> {
    let recorded = books_balance(running, "LAMP", received).await;
    let made: Vec<String> = recorded
        .into_iter()
        .filter(|id| !before.contains(id))
        .collect();
    eventually("the payment to rest", async || {
        let stage = sandbox.stage(order).await;
        let noted = recorded_payment(running, order).await;
        match made.as_slice() {
            [id] if id == order => {
                (stage == "captured" && noted.as_deref() == Some("captured")).then_some(())
            }
            [] => (matches!(stage.as_str(), "none" | "voided" | "declined") && noted.is_none())
                .then_some(()),
            other => panic!("{order} is recorded as {other:?}"),
        }
    })
    .await;
    made.into_iter().next()
}

async fn after(points: &[&str], method: &str, asked_again: bool) {
    let received = 100;
    let mut shop = Shop::at_the_sandbox(100).await;
    // Long enough for another process to start.
    shop.hold_ms = "15000";
    let mut placed: Vec<String> = Vec::new();
    for point in points {
        let (mut shopper, order) = shop.crash(point, method).await;
        let orders = shop.orders(None).await;
        shopper = shopper.at(orders.http);
        if asked_again {
            let answer = pay(&shopper, &order, method).await.unwrap();
            let wanted = match (method, *point) {
                // As for any repeat after a decline.
                ("pm_card_chargeDeclined", "after-release") => 409,
                ("pm_card_chargeDeclined", _) => 402,
                _ => 201,
            };
            assert_eq!(answer.0, wanted, "{point}: {}", answer.1);
        }
        let whole = rest(&shop.running, &shop.provider, received, &placed, &order).await;
        let paid = method != "pm_card_chargeDeclined" && (asked_again || *point != "after-reserve");
        assert_eq!(whole.is_some(), paid, "{point}, asked again: {asked_again}");
        placed.extend(whole);
    }
}

const POINTS: [&str; 5] = [
    "after-reserve",
    "after-authorise",
    "after-confirm",
    "after-record",
    "after-acknowledge",
];

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_reconciler_of_another_process_finishes() {
    after(&POINTS, "pm_card_visa", false).await;
}

mod nightly {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn the_same_key_at_another_process_finishes() {
        after(&POINTS, "pm_card_visa", true).await;
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_declined_payment_leaves_nothing_wherever_it_ends() {
        for asked_again in [false, true] {
            after(
                &["after-authorise", "after-release"],
                "pm_card_chargeDeclined",
                asked_again,
            )
            .await;
        }
    }
}
