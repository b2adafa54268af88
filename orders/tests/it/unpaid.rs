//! Nobody can hold a whole product again and again without paying, and others still buy it.

use futures_util::future::join_all;
use serde_json::{Value, json};
use test_support::{ServiceProcess, address, until};

use super::{
    paying::{LONG_MS, Shop, key, pay, problem},
    running::as_owner,
};

/// The pseudonym of a network that many sessions share.
const NETWORK: &str = "00000000000000aa";

/// Checks out as a new guest of [`NETWORK`] who does not pay.
async fn hold(shop: &Shop, orders: &ServiceProcess, units: u32) -> (u16, Value) {
    let shopper = shop.shopper(orders, units).await;
    let request = shopper.checkout(json!({})).new_key();
    request.header("client", NETWORK).await.parts()
}

fn is_held(answer: &(u16, Value)) -> bool {
    match problem(answer) {
        (402, "payment-action-required") => true,
        (409, "insufficient-stock") => false,
        other => panic!("{other:?}: {}", answer.1),
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn whoever_often_leaves_a_whole_product_unpaid_gets_only_a_part_of_it() {
    let (shop, orders) = Shop::open(10, "1000").await;
    for _ in 0..3 {
        assert!(is_held(&hold(&shop, &orders, 10).await));
        shop.running.until_holds_end("LAMP").await;
    }
    let refused = hold(&shop, &orders, 10).await;
    assert!(!is_held(&refused));
    assert_eq!(refused.1["lines"][0]["available"], json!(8));
    assert_eq!(refused.1["free_at"], Value::Null);
    // Somebody else can still buy all of them.
    let other = shop.shopper(&orders, 10).await;
    let bought = pay(&other, &key(), "pm_card_visa").await.unwrap();
    assert_eq!(bought.0, 201, "{}", bought.1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_paid_or_declined_order_is_not_counted_any_more() {
    let (shop, orders) = Shop::open(10, LONG_MS).await;
    let buy = async |units, card: &str| {
        let shopper = shop.shopper(&orders, units).await;
        let request = shopper.checkout(json!({"payment_method": card})).new_key();
        request.header("client", NETWORK).await.parts().0
    };
    assert_eq!(buy(9, "pm_card_chargeDeclinedInsufficientFunds").await, 402);
    assert_eq!(buy(4, "pm_card_visa").await, 201);
    // With the first order, these would be 90 % of the units.
    until("the second order", async || {
        buy(5, "pm_card_visa").await == 201
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_merchant_sets_the_most_units_of_an_order() {
    let (shop, orders) = Shop::open(100, LONG_MS).await;
    let staff = as_owner(&orders);
    let set = |limit: Value| staff.put("order-limits", limit);
    let buys = async |units| {
        let shopper = shop.shopper(&orders, units).await;
        pay(&shopper, &key(), "pm_card_visa").await.unwrap()
    };
    assert_eq!(buys(6).await.0, 201);
    set(json!({"max_units": 0})).await.expect(400).json();
    set(json!({"max_units": 5})).await.expect(200);
    let shopper = shop.shopper(&orders, 6).await;
    orders.settle().await;
    assert_eq!(shopper.cart().await["changes"][0]["available"], 5);
    let refused = buys(6).await;
    assert_eq!(problem(&refused), (409, "insufficient-stock"));
    assert_eq!(refused.1["lines"][0]["available"], json!(5));
    assert_eq!(buys(5).await.0, 201);

    // Staff sell more by phone.
    let order =
        json!({"delivery_address": address("Berlin"), "lines": [{"sku": "LAMP", "quantity": 6}]});
    staff.post("orders", order).new_key().await.expect(201);

    set(json!({"sku": "LAMP", "max_units": 7}))
        .await
        .expect(200);
    orders.settle().await;
    assert_eq!(buys(7).await.0, 201);
    let limits = staff.read("order-limits").await;
    assert_eq!(
        limits["items"],
        json!([{"max_units": 5}, {"sku": "LAMP", "max_units": 7}])
    );
    for limit in [
        json!({"max_units": null}),
        json!({"sku": "LAMP", "max_units": null}),
    ] {
        set(limit).await.expect(200);
    }
    orders.settle().await;
    assert_eq!(buys(8).await.0, 201);
}

mod nightly {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn ten_unpaid_orders_at_once_leave_units_for_others() {
        let (shop, orders) = Shop::open(100_000, "12000").await;
        for round in ["first", "second"] {
            let attempts = join_all((0..10).map(|_| hold(&shop, &orders, 10_000))).await;
            let held = attempts.iter().filter(|attempt| is_held(attempt)).count();
            assert!((1..=8).contains(&held), "{round}: {held} orders hold units");
            let refused = attempts.iter().find(|attempt| !is_held(attempt)).unwrap();
            assert_eq!(refused.1["held_by"], "network");
            let free_at = refused.1["free_at"].as_str().unwrap();
            assert!(refused.1["detail"].as_str().unwrap().contains(free_at));

            let honest = shop.shopper(&orders, 3).await;
            let bought = pay(&honest, &key(), "pm_card_visa").await.unwrap();
            assert_eq!(bought.0, 201, "{round}: {}", bought.1);
            // The dashboard shows what is held.
            let seen = as_owner(&orders).read("held-stock").await;
            assert_eq!(seen["items"][0]["sku"], "LAMP");
            assert_eq!(seen["items"][0]["units"], json!(held * 10_000));
            assert_eq!(seen["items"][0]["orders"], json!(held));
            shop.running.until_holds_end("LAMP").await;
        }
    }
}
