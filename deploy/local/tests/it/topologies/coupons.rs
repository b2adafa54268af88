//! Limited coupons are stock, so the shop gives each of them once.

use std::time::Duration;

use chaos::audit;
use futures_util::StreamExt;
use reqwest::StatusCode;
use serde_json::{Value, json};

use crate::{
    running::{Running, eventually, lamps},
    shop::{Api, BETWEEN_GUESSES, address},
    stores::{receive, stores_agree},
};

const SHOPPERS: usize = 300;
const COUPONS: u32 = 100;

/// Concurrent shoppers.
const MAX_CONCURRENCY: usize = 60;

/// Attempts of one shopper. An election takes several of them.
const ATTEMPTS: usize = 60;

async fn create_discount(running: &Running, id: &str) {
    let admin = running
        .topology()
        .process("orders-eu")
        .map(|process| process.http.clone())
        .unwrap();
    let discount = json!({"id": id, "code": id, "max_redemptions": COUPONS, "effect": {"kind": "order", "off": {"ppm": 500_000}}});
    let http = reqwest::Client::new();
    let request = http
        .post(format!("http://{admin}/admin/v1/discounts"))
        .bearer_auth(running.staff_token())
        .json(&discount);
    assert_eq!(request.send().await.unwrap().status(), StatusCode::CREATED);
}

/// Buys a lamp with the coupon, or without it if it is used up. Returns the number of discounts.
async fn buy(api: &Api, nth: usize, coupon: &str) -> usize {
    let token = eventually("the shop to take a lamp into the cart", async || {
        let line = json!({"sku": "SALE-coupon", "quantity": 1});
        let answer = api
            .post(nth % 3, "/v1/cart/add", "", &line)
            .send()
            .await
            .ok()?;
        let session = answer
            .status()
            .is_success()
            .then(|| answer.headers().get("session-token").cloned());
        Some(session??.to_str().ok()?.to_owned())
    })
    .await;
    let mut quote = Value::Null;
    let mut ticket = String::new();
    for attempt in 0..ATTEMPTS {
        let edge = (nth + attempt) % 3;
        if quote.is_null() {
            let _ = api
                .post(edge, "/v1/cart/coupons", &token, &json!({"code": coupon}))
                .send()
                .await
                .unwrap();
            let to = json!({"delivery_address": {"country": "DE"}});
            let answer = api
                .post(edge, "/v1/checkout/quote", &token, &to)
                .send()
                .await
                .unwrap();
            if answer.status() != StatusCode::OK {
                continue;
            }
            quote = answer.json().await.unwrap();
        }
        let body = json!({"delivery_address": address("Berlin"), "cart_id": quote["cart_id"], "quote_id": quote["quote_id"]});
        let request = api
            .post(edge, "/v1/orders/checkout", &token, &body)
            .header("waiting-ticket", &ticket);
        let answer = request.send().await.unwrap();
        let status = answer.status();
        let answer: Value = answer.json().await.unwrap();
        match status.as_u16() {
            201 | 202 => return answer["discounts"].as_array().unwrap().len(),
            // The coupon was used up after this shopper saw a price with it.
            409 => quote = answer["quote"].clone(),
            429 => {
                answer["ticket"]
                    .as_str()
                    .unwrap_or_default()
                    .clone_into(&mut ticket);
                tokio::time::sleep(Duration::from_millis(200)).await;
            }
            502..=504 => {}
            _ => panic!("{status}: {answer}"),
        }
    }
    panic!("shopper {nth} could not buy anything")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_coupon_works_a_hundred_times_while_the_leader_is_killed() {
    let running = Running::shared().await;
    running.sell(&lamps("coupon")).await;
    receive(&running, "SALE-coupon", u32::try_from(SHOPPERS).unwrap()).await;
    let id = format!("half-{}", &uuid::Uuid::new_v4().simple().to_string()[..8]);
    create_discount(&running, &id).await;
    let api = Api::new(&running);
    let token = api.add_at(0, "", "SALE-coupon", 1).await.unwrap();
    eventually("the coupon to work", async || {
        tokio::time::sleep(BETWEEN_GUESSES).await;
        let answer = api
            .post(0, "/v1/cart/coupons", &token, &json!({"code": id}))
            .send()
            .await
            .ok()?;
        answer.status().is_success().then_some(())
    })
    .await;

    let mut shoppers = futures_util::stream::iter(0..SHOPPERS)
        .map(|nth| buy(&api, nth, &id))
        .buffer_unordered(MAX_CONCURRENCY);
    let mut bought = 0;
    let mut discounted = 0;
    let mut leader = String::new();
    while let Some(discounts) = shoppers.next().await {
        (bought, discounted) = (bought + 1, discounted + discounts);
        if bought == COUPONS as usize / 2 {
            leader = running.leader().await;
            running.kill(&leader).await;
        }
    }
    running.start_process(&leader).await;
    stores_agree(&running).await;
    let coupon = format!("coupon:{id}");
    let stock = audit::read(&running.topology()).await.unwrap().stock[coupon.as_str()];
    assert_eq!(stock.received, u64::from(COUPONS));
    assert_eq!(stock.sold, u64::from(COUPONS));
    assert_eq!(stock.on_hand, 0);
    assert_eq!(
        audit::orders_of(&running.topology(), &coupon)
            .await
            .unwrap()
            .len(),
        COUPONS as usize
    );
    assert_eq!(discounted, COUPONS as usize);
}
