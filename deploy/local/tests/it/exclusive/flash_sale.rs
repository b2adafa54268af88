//! Many shoppers want few units, while processes fail.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

use chaos::workload::{CheckoutResult, Shopper};
use futures_util::StreamExt;
use test_support::eventually;
use uuid::Uuid;

use crate::{
    running::{Running, lamps},
    stores::{live_cart, receive, stores_agree},
};

const SHOPPERS: usize = 200;
const UNITS: u32 = 50;

/// Number of shoppers in ten who send the same checkout to two edges at the same time.
const IMPATIENT_OF_TEN: usize = 3;

/// All responses to one shopper and key.
#[derive(Debug)]
struct Attempt {
    shopper: usize,
    heard: Vec<CheckoutResult>,
}

/// Lists all mistakes in a sale. `recorded` has the orders in PostgreSQL with their units.
fn sale(units: u64, attempts: &[Attempt], recorded: &BTreeMap<Uuid, u64>) -> Vec<String> {
    let mut wrong = Vec::new();
    let mut accepted = BTreeSet::new();
    for Attempt { shopper, heard } in attempts {
        let mut decided = heard
            .iter()
            .filter(|heard| **heard != CheckoutResult::Unknown);
        let first = decided.next();
        if first.is_none() || decided.any(|other| Some(other) != first) {
            wrong.push(format!(
                "shopper {shopper} has no response to the key, or different ones: {heard:?}"
            ));
        }
        accepted.extend(heard.iter().filter_map(|heard| {
            if let CheckoutResult::Accepted(order) = heard {
                Some(*order)
            } else {
                None
            }
        }));
    }
    if recorded.values().sum::<u64>() != units || !recorded.keys().eq(&accepted) {
        wrong.push(format!("the sale had {units} units, the responses name {accepted:?}, but PostgreSQL has {recorded:?}"));
    }
    wrong
}

/// Registers shoppers at all edges. Each has one unit in the cart.
async fn ready_shoppers(edges: &[String], http: &reqwest::Client) -> Vec<Shopper> {
    let ready = futures_util::stream::iter(0..SHOPPERS).map(|n| async move {
        let edge = &edges[n % edges.len()];
        let shopper = Shopper::register(http.clone(), edge).await.unwrap();
        shopper.add(edge, "SALE-flash", 1).await.unwrap();
        shopper
    });
    ready.buffered(20).collect().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_unit_is_sold_twice_while_the_leader_is_killed() {
    let running = Running::exclusive().await;
    running.sell(&lamps("flash")).await;
    receive(&running, "SALE-flash", UNITS).await;
    let edges = Arc::new(running.edges());
    let http = reqwest::Client::new();
    let shoppers = ready_shoppers(&edges, &http).await;
    let buyers: Vec<_> = shoppers
        .into_iter()
        .enumerate()
        .map(|(n, shopper)| {
            let edges = edges.clone();
            tokio::spawn(async move {
                let key = Uuid::new_v4().to_string();
                let first = shopper.check_out_until_known(&edges, n, &key, 6);
                let heard = match n % 10 < IMPATIENT_OF_TEN {
                    true => {
                        let (first, second) = tokio::join!(
                            first,
                            shopper.check_out_until_known(&edges, n + 1, &key, 6)
                        );
                        vec![first, second]
                    }
                    false => vec![first.await],
                };
                Attempt { shopper: n, heard }
            })
        })
        .collect();
    let leader = running.leader().await;
    running.kill(&leader).await;
    let mut attempts = Vec::new();
    for buyer in buyers {
        attempts.push(buyer.await.unwrap());
    }
    running.start_process(&leader).await;
    stores_agree(&running).await;
    let recorded = audit::orders_of(&running.topology(), "SALE-flash")
        .await
        .unwrap();
    let differences = sale(u64::from(UNITS), &attempts, &recorded);
    assert!(differences.is_empty(), "{differences:#?}");
    let heard = |result| {
        attempts
            .iter()
            .filter(move |attempt| attempt.heard[0] == result)
    };
    assert_eq!(
        heard(CheckoutResult::SoldOut).count(),
        SHOPPERS - UNITS as usize,
        "without a result: {:?}",
        heard(CheckoutResult::Unknown).collect::<Vec<_>>()
    );
    let stock = audit::read(&running.topology()).await.unwrap().stock["SALE-flash"];
    assert_eq!(stock.received, u64::from(UNITS));
    assert_eq!(stock.sold, u64::from(UNITS));
    assert_eq!(stock.on_hand, 0);
    assert_eq!(stock.reserved, 0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn orders_survive_outages_of_postgres_and_redis() {
    let running = Running::exclusive().await;
    running.sell(&lamps("dark")).await;
    let edges = running.edges();
    let http = reqwest::Client::new();
    // After another test killed the leader, an edge may avoid its own region for some seconds.
    // Other regions keep carts in PostgreSQL only.
    let shopper = eventually("a cart in the Redis of the shopper's region", async || {
        let shopper = Shopper::register(http.clone(), &edges[0]).await.ok()?;
        shopper.add(&edges[0], "CALM-dark", 2).await.ok()?;
        live_cart(&running, shopper.token())
            .await?
            .contains("CALM-dark")
            .then_some(shopper)
    })
    .await;
    running.kill("postgres").await;
    let key = Uuid::new_v4().to_string();
    let heard = shopper.check_out_until_known(&edges, 0, &key, 3).await;
    let CheckoutResult::Accepted(order) = heard else {
        panic!("{heard:?} while PostgreSQL is down")
    };
    running.start_process("postgres").await;
    stores_agree(&running).await;
    assert_eq!(
        audit::orders_of(&running.topology(), "CALM-dark")
            .await
            .unwrap()[&order],
        2
    );
    assert_eq!(
        shopper.check_out_until_known(&edges, 1, &key, 3).await,
        heard,
        "a different response to the same key"
    );
    for redis in ["redis-eu", "redis-us", "redis-ap"] {
        running.kill(redis).await;
    }
    shopper.add(&edges[1], "CALM-dark", 1).await.unwrap();
    let heard = shopper
        .check_out_until_known(&edges, 2, &Uuid::new_v4().to_string(), 3)
        .await;
    assert!(
        matches!(heard, CheckoutResult::Accepted(_)),
        "{heard:?} while Redis is down"
    );
    stores_agree(&running).await;
    // If a client disconnects at once, the response is lost, but not the order.
    shopper.add(&edges[0], "CALM-dark", 1).await.unwrap();
    let key = Uuid::new_v4().to_string();
    let hung_up =
        tokio::time::timeout(Duration::from_millis(5), shopper.check_out(&edges[0], &key)).await;
    let heard = shopper.check_out_until_known(&edges, 1, &key, 3).await;
    assert!(
        matches!(heard, CheckoutResult::Accepted(_)),
        "{heard:?} after {hung_up:?}"
    );
    stores_agree(&running).await;
    // Kill all inventory nodes. A single node cannot become ready, but two can.
    let nodes = ["inventory-eu", "inventory-us", "inventory-ap"].map(str::to_owned);
    running.kill_all(nodes.to_vec()).await;
    assert_eq!(running.start_all_of(nodes[..1].to_vec()).await, nodes[..1]);
    assert!(running.start_all_of(nodes[1..].to_vec()).await.is_empty());
    stores_agree(&running).await;
}
