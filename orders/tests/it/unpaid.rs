//! Nobody can hold a whole product again and again without paying, and others still buy it.

use futures_util::future::join_all;
use serde_json::{Value, json};
use test_support::ServiceProcess;

use super::{
    paying::{LONG_MS, Shop, key, pay, problem},
    running::{TOKEN, answer, eventually, run_job},
};

/// The pseudonym of a network that many sessions share.
const NETWORK: &str = "00000000000000aa";

/// Checks out as a new guest of [`NETWORK`] who does not pay.
async fn hold(shop: &Shop, orders: &ServiceProcess, units: u32) -> (u16, Value) {
    let shopper = shop.shopper(orders, units).await;
    let request = shopper.checkout(json!({})).header("idempotency-key", key());
    answer(request.header("client", NETWORK)).await
}

fn is_held(answer: &(u16, Value)) -> bool {
    match problem(answer) {
        (402, "payment-action-required") => true,
        (409, "insufficient-stock") => false,
        other => panic!("{other:?}: {}", answer.1),
    }
}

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
        let staff = shop
            .running
            .http
            .get(format!("{}/admin/v1/held-stock", orders.url()));
        let (status, seen) = answer(staff.bearer_auth(&*TOKEN)).await;
        assert_eq!(status, 200, "{seen}");
        assert_eq!(seen["items"][0]["sku"], "LAMP");
        assert_eq!(seen["items"][0]["units"], json!(held * 10_000));
        assert_eq!(seen["items"][0]["orders"], json!(held));
        eventually("the end of the holds", async || {
            (shop.running.stock("LAMP").await.reserved() == 0).then_some(())
        })
        .await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn whoever_often_leaves_a_whole_product_unpaid_gets_only_a_part_of_it() {
    let (shop, orders) = Shop::open(10, "1000").await;
    for _ in 0..3 {
        assert!(is_held(&hold(&shop, &orders, 10).await));
        eventually("the end of the hold", async || {
            (shop.running.stock("LAMP").await.reserved() == 0).then_some(())
        })
        .await;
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
        let request = shopper
            .checkout(json!({"payment_method": card}))
            .header("idempotency-key", key());
        answer(request.header("client", NETWORK)).await.0
    };
    assert_eq!(buy(9, "pm_card_chargeDeclinedInsufficientFunds").await, 402);
    assert_eq!(buy(4, "pm_card_visa").await, 201);
    // With the first order, these would be 90 % of the units.
    eventually("the second order", async || {
        (buy(5, "pm_card_visa").await == 201).then_some(())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_merchant_sets_the_most_units_of_an_order() {
    let (shop, orders) = Shop::open(100, LONG_MS).await;
    let set = async |limit: Value| {
        let url = format!("{}/admin/v1/order-limits", orders.url());
        answer(shop.running.http.put(url).bearer_auth(&*TOKEN).json(&limit)).await
    };
    let buys = async |units| {
        let shopper = shop.shopper(&orders, units).await;
        pay(&shopper, &key(), "pm_card_visa").await.unwrap()
    };
    assert_eq!(buys(6).await.0, 201);
    assert_eq!(set(json!({"max_units": 0})).await.0, 400);
    assert_eq!(set(json!({"max_units": 5})).await.0, 200);
    // The cart shows the limit first. Polling with purchases would sell the units.
    let shopper = shop.shopper(&orders, 6).await;
    run_job(&orders, "settings").await;
    eventually("the limit", async || {
        let cart = shopper.get("/v1/cart").await;
        (cart["changes"][0]["available"] == 5).then_some(())
    })
    .await;
    let refused = buys(6).await;
    assert_eq!(problem(&refused), (409, "insufficient-stock"));
    assert_eq!(refused.1["lines"][0]["available"], json!(5));
    assert_eq!(buys(5).await.0, 201);

    // Staff sell more by phone.
    let address = json!({"name": "Ada", "line1": "1 Main St", "city": "Berlin", "postal_code": "10115", "country": "DE"});
    let order = json!({"delivery_address": address, "lines": [{"sku": "LAMP", "quantity": 6}]});
    let url = format!("{}/admin/v1/orders", orders.url());
    let by_phone = shop.running.http.post(url).bearer_auth(&*TOKEN);
    let (status, order) = answer(by_phone.header("idempotency-key", key()).json(&order)).await;
    assert_eq!(status, 201, "{order}");

    assert_eq!(set(json!({"sku": "LAMP", "max_units": 7})).await.0, 200);
    run_job(&orders, "settings").await;
    eventually("the limit of the product", async || {
        (buys(7).await.0 == 201).then_some(())
    })
    .await;
    let url = format!("{}/admin/v1/order-limits", orders.url());
    let (_, limits) = answer(shop.running.http.get(url).bearer_auth(&*TOKEN)).await;
    assert_eq!(
        limits["items"],
        json!([{"max_units": 5}, {"sku": "LAMP", "max_units": 7}])
    );
    for limit in [
        json!({"max_units": null}),
        json!({"sku": "LAMP", "max_units": null}),
    ] {
        assert_eq!(set(limit).await.0, 200);
    }
    run_job(&orders, "settings").await;
    eventually("no limit", async || (buys(8).await.0 == 201).then_some(())).await;
}
