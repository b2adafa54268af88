//! Checkouts at the same time as other changes: the same checkout again, another tab, or a new
//! price.

use futures_util::future::join_all;
use serde_json::{Value, json};
use storefront_types::ProblemType;
use test_support::{Shopper, address};
use uuid::Uuid;

use crate::{
    running::{Running, lamps},
    shop::{Api, problem},
    stores::{receive, stores_agree},
};

/// Rounds of each race, because the order of the requests varies.
const ROUNDS: usize = 5;

fn key() -> String {
    Uuid::new_v4().to_string()
}

async fn orders_of(shopper: &Shopper) -> Vec<Value> {
    let history = shopper.get("/v1/orders").await.json();
    history["items"].as_array().unwrap().clone()
}

/// Several requests with one key in all regions create one order. Those with its address get the
/// same response, and the others a refusal that names it.
async fn same_key(running: &Running, api: &Api) {
    for _ in 0..ROUNDS {
        let ada = api.register().await;
        let key = key();
        ada.add("SALE-race", 2).await.expect(200);
        let cities = ["Berlin", "Paris"];
        let answers = join_all((0..6).map(|n| {
            ada.at(&api.edges[n % 3])
                .checkout(json!({"delivery_address": address(cities[n % 2])}))
                .key(&key)
                .into_future()
        }))
        .await;
        let ordered = orders_of(&ada).await;
        assert_eq!(ordered.len(), 1);
        let id = &ordered[0]["id"];
        let winner = answers.iter().position(|answer| answer.status == 201);
        let city = cities[winner.unwrap() % 2];
        let mut orders = Vec::new();
        for (n, answer) in answers.into_iter().enumerate() {
            if cities[n % 2] != city {
                assert_eq!(answer.expect(422).json()["order_id"], *id);
                continue;
            }
            let order = answer.expect(201).json();
            assert_eq!(order["delivery_address"]["city"], city);
            orders.push((
                order["id"].clone(),
                order["placed_at"].clone(),
                order["total"].clone(),
            ));
        }
        assert!(
            orders.windows(2).all(|pair| pair[0] == pair[1]),
            "{orders:?}"
        );
        stores_agree(running).await;
    }
}

/// Another tab empties the cart during the checkout. Either the shop sells the old cart, or there
/// is nothing to buy.
async fn other_tab(running: &Running, api: &Api) {
    for _ in 0..ROUNDS {
        let ada = api.register().await;
        let key = key();
        ada.add("SALE-race", 1).await.expect(200);
        let body = json!({"sku": "SALE-race", "quantity": 0});
        let checkout = ada.at(&api.edges[1]).checkout(json!({})).key(&key);
        let (bought, emptied) = tokio::join!(checkout, ada.post("/v1/cart/update", &body));
        match bought.status {
            201 => assert_eq!(bought.json()["lines"][0]["quantity"], 1),
            status => {
                let refused = bought.json();
                assert!(
                    status == 400 && refused["type"].as_str().unwrap().ends_with("/empty-cart"),
                    "{refused}"
                );
                assert_eq!(emptied.status, 200);
            }
        }
        stores_agree(running).await;
        api.cart_is(&ada, &[]).await;
    }
    let ada = api.register().await;
    let key = key();
    ada.add("SALE-race", 1).await.expect(200);
    ada.at(&api.edges[2])
        .post("/v1/cart/remove", json!({"sku": "SALE-race"}))
        .await;
    assert_eq!(
        problem(ada.checkout(json!({})).key(&key)).await.0,
        ProblemType::EmptyCart
    );
    stores_agree(running).await;
}

/// Concurrent changes of a cart in all regions. None is lost.
async fn one_cart_from_everywhere(api: &Api) {
    let ada = api.register().await;
    let add = |n: usize| ada.at(&api.edges[n % 3]).add("SALE-race", 1).into_future();
    for added in join_all((0..12).map(add)).await {
        added.expect(200);
    }
    api.cart_is(&ada, &[("SALE-race", 12)]).await;
}

/// The price changes during the checkout. Shoppers pay the price that they saw, or get an error.
async fn price(running: &Running, api: &Api) {
    for (n, (was, now)) in [("19.99", "25.00"), ("25.00", "19.99")]
        .into_iter()
        .enumerate()
    {
        let shown = if n == 0 { 1_999 } else { 2_500 };
        let mut shoppers = Vec::new();
        for _ in 0..8 {
            let ada = api.register().await;
            ada.add("SALE-race", 1).await.expect(200);
            shoppers.push((ada, key()));
        }
        let csv = lamps("race").replace("19.99", now);
        let buying = async {
            let mut answers = Vec::new();
            for (n, (ada, key)) in shoppers.iter().enumerate() {
                let at = |n: usize| ada.at(&api.edges[n % 3]).checkout(json!({})).key(key);
                let (first, second) = tokio::join!(at(n), at(n + 1));
                answers.push([first.status, second.status]);
            }
            answers
        };
        let (answers, _) = tokio::join!(buying, running.import(&csv));
        for ((ada, key), statuses) in shoppers.iter().zip(answers) {
            // The refusal of one request makes its twin stale, which gets 503.
            assert!(
                statuses
                    .iter()
                    .all(|status| [201, 409, 503].contains(status)),
                "{statuses:?} from {was} to {now}"
            );
            let orders = orders_of(ada).await;
            assert!(
                orders.iter().all(|order| order["total"]["amount"] == shown),
                "{orders:?}"
            );
            assert_eq!(
                orders.len(),
                usize::from(statuses.contains(&201)),
                "{statuses:?}"
            );
            // After the shopper has seen the new price, the same key buys at this price, or returns
            // the existing order.
            let seen = ada.cart().await["total"]["amount"].clone();
            let bought = ada.checkout(json!({})).key(key).await;
            let order = bought.expect(201).json();
            assert!(
                order["total"]["amount"]
                    == if orders.is_empty() {
                        seen
                    } else {
                        json!(shown)
                    }
            );
        }
        api.price_is("sale-race", if n == 0 { 2_500 } else { 1_999 })
            .await;
        stores_agree(running).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_key_creates_one_order_despite_concurrent_changes() {
    let running = Running::exclusive().await;
    running.sell(&lamps("race")).await;
    receive(&running, "SALE-race", 500).await;
    let api = Api::new(&running);
    same_key(&running, &api).await;
    other_tab(&running, &api).await;
    one_cart_from_everywhere(&api).await;
    price(&running, &api).await;
}
