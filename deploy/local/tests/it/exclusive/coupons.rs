//! Limited coupons are stock, so the shop gives each of them once.

use std::time::Duration;

use deploy_api::ProcessKind;
use futures_util::StreamExt;
use serde_json::{Value, json};
use test_support::eventually;

use crate::{
    running::{Running, lamps, new_tag},
    shop::{Api, BETWEEN_GUESSES, if_success},
    stores::{receive, stores_agree},
};

const SHOPPERS: usize = 300;
const COUPONS: u32 = 100;

/// Concurrent shoppers.
const MAX_CONCURRENCY: usize = 60;

/// Attempts of one shopper. An election takes several of them.
const ATTEMPTS: usize = 60;

async fn create_discount(running: &Running, id: &str) {
    let discount = json!({"id": id, "code": id, "max_redemptions": COUPONS, "effect": {"kind": "order", "off": {"ppm": 500_000}}});
    let staff = running.staff(ProcessKind::Orders);
    staff.post("discounts", discount).await.expect(201);
}

/// Buys a lamp with the coupon, or without it if it is used up. Returns the number of discounts.
async fn buy(api: &Api, nth: usize, coupon: &str) -> usize {
    let shopper = eventually("the shop to take a lamp into the cart", async || {
        api.try_guest(nth % 3, "SALE-coupon").await
    })
    .await;
    let mut quote = Value::Null;
    let mut ticket = String::new();
    for attempt in 0..ATTEMPTS {
        let shopper = shopper.at(&api.edges[(nth + attempt) % 3]);
        if quote.is_null() {
            shopper
                .post("/v1/cart/coupons", json!({"code": coupon}))
                .await;
            let to = json!({"delivery_address": {"country": "DE"}});
            let answer = shopper.post("/v1/checkout/quote", &to).await;
            if answer.status != 200 {
                continue;
            }
            quote = answer.json();
        }
        let quoted = json!({"cart_id": quote["cart_id"], "quote_id": quote["quote_id"]});
        let request = shopper.checkout(quoted).header("waiting-ticket", &ticket);
        let (status, answer) = request.await.parts();
        match status {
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

mod nightly {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_coupon_works_a_hundred_times_while_the_leader_is_killed() {
        let running = Running::exclusive().await;
        running.sell(&lamps("coupon")).await;
        receive(&running, "SALE-coupon", u32::try_from(SHOPPERS).unwrap()).await;
        let id = format!("half-{}", new_tag());
        create_discount(&running, &id).await;
        let api = Api::new(&running);
        let shopper = api.guest(0, "SALE-coupon", 1).await;
        eventually("the coupon to work", async || {
            tokio::time::sleep(BETWEEN_GUESSES).await;
            if_success(shopper.post("/v1/cart/coupons", json!({"code": id}))).await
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
}
