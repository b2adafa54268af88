//! Checkouts use the shopper's region, are repeated only if that helps, and wait in line during a
//! rush.

use std::sync::{Arc, Mutex};

use orders_api::paths::CHECKOUT;
use test_support::{Reply, until};
use tokio::sync::Semaphore;

use crate::{
    scripted::{Asked, Edge, Scripted, catalog, plain, soon},
    sessions::token,
};

pub(crate) async fn orders(region: &'static str) -> Scripted {
    Scripted::start(move |_| async move { plain(201, region) }).await
}

async fn edge(orders: &[&Scripted], more: &[&str]) -> Edge {
    Edge::start(
        &catalog(|_: Asked| async { plain(404, "") }).await,
        orders,
        &[],
        more,
    )
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_checkout_runs_in_the_shoppers_region_or_else_nearby() {
    let regions = [orders("eu").await, orders("us").await, orders("ap").await];
    let edge = edge(&[&regions[0], &regions[1], &regions[2]], &[]).await;
    for region in ["eu", "us", "ap"] {
        assert_eq!(
            edge.check_out_as(&token(region), "a").await.unwrap().text,
            region
        );
    }
    assert_eq!(
        edge.check_out_as(&token("gone"), "a").await.unwrap().text,
        "eu",
        "this edge is in eu"
    );
    assert_eq!(
        edge.check_out_as("eu_forged", "a").await.unwrap().status,
        401
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_checkout_is_repeated_only_after_no_answer_503_and_504() {
    let eu = orders("eu").await;
    let us = orders("us").await;
    let edge = edge(&[&eu, &us], &[]).await;
    for (status, attempts, answer) in [
        (503, 6, 503),
        (504, 6, 504),
        (500, 1, 500),
        (409, 1, 409),
        (402, 1, 402),
    ] {
        let before = eu.times(CHECKOUT);
        eu.say(status, "{}");
        let reply = edge.check_out("a").await.unwrap();
        assert_eq!(reply.status, answer, "{reply}");
        assert_eq!(eu.times(CHECKOUT) - before, attempts, "{reply}");
        assert_eq!(
            reply.text.contains("unknown-outcome"),
            status == 504,
            "{reply}"
        );
    }
    assert_eq!(us.times(CHECKOUT), 0, "the shopper's region answers");
    // The first attempt may have bought the cart. The second attempt returns the result.
    let nth = Arc::new(Mutex::new(0));
    eu.answer(move |_| {
        let mut nth = nth.lock().unwrap();
        *nth += 1;
        let status = if *nth == 1 { 504 } else { 201 };
        async move { plain(status, "found") }
    });
    assert_eq!(edge.check_out("a").await.unwrap().text, "found");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shopper_queues_while_the_payment_provider_takes_no_more() {
    let eu = orders("eu").await;
    let edge = edge(&[&eu], &[]).await;
    eu.say(429, "{}");
    let reply = edge.check_out("a").await.unwrap();
    assert_eq!(reply.status, 429);
    let problem = reply.json();
    assert!(
        problem["type"].as_str().unwrap().ends_with("/waiting-line"),
        "{problem}"
    );
    assert!(problem["ticket"].is_string(), "{problem}");
    assert_eq!(eu.times(CHECKOUT), 1, "the edge makes no more requests");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_slow_refusal_ends_the_checkout() {
    let eu = orders("eu").await;
    let us = orders("us").await;
    eu.answer(|asked| async move {
        if asked.path == CHECKOUT {
            // `orders` waits for a leader of the inventory.
            tokio::time::sleep(std::time::Duration::from_secs(4)).await;
        }
        plain(503, "no leader")
    });
    let edge = edge(&[&eu, &us], &[]).await;
    let reply = edge.check_out("a").await.unwrap();
    assert_eq!(reply.status, 503);
    assert_eq!(reply.text, "no leader");
    assert_eq!(eu.times(CHECKOUT), 1);
    assert_eq!(us.times(CHECKOUT), 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn another_region_takes_over_if_the_shoppers_region_does_not_answer() {
    let us = orders("us").await;
    let gone = tokio::net::TcpListener::bind("127.0.0.1:0")
        .await
        .unwrap()
        .local_addr()
        .unwrap();
    let edge = edge(&[], &["--orders", &format!("eu={gone},us={}", us.address)]).await;
    assert_eq!(edge.check_out("a").await.unwrap().text, "us");
    let deadline: u64 = us.asked(CHECKOUT)[0]
        .header("x-deadline-ms")
        .parse()
        .unwrap();
    assert!((1..=9_000).contains(&deadline), "{deadline}");
}

#[tokio::test(flavor = "multi_thread")]
async fn another_region_takes_over_from_one_that_accepts_requests_and_never_responds() {
    let paused = Scripted::start(|_| std::future::pending()).await;
    let us = orders("us").await;
    let edge = edge(&[&paused, &us], &[]).await;
    assert_eq!(edge.check_out("a").await.unwrap().text, "us");
    assert_eq!(
        paused.times("/"),
        2,
        "the edge leaves the region after the checkout and one probe"
    );
}

/// An `orders` whose checkouts and carts wait for the semaphore.
async fn slow_orders() -> (Scripted, Arc<Semaphore>) {
    let orders = orders("eu").await;
    let permits = Arc::new(Semaphore::new(0));
    let closed = permits.clone();
    orders.answer(move |asked| {
        let permits = closed.clone();
        async move {
            // The edge probes an instance with this path.
            if asked.path != "/" {
                permits.acquire().await.unwrap().forget();
            }
            plain(201, "bought")
        }
    });
    (orders, permits)
}

async fn until_waiting(edge: &Edge, count: f64) {
    let has_count = async || edge.metric("edge_checkouts_waiting", "").await == count;
    soon(&format!("{count} checkouts wait"), has_count).await;
}

fn problem(reply: &Reply) -> (u64, String, u64) {
    let problem = reply.json();
    assert!(
        reply.status == 429 && problem["type"].as_str().unwrap().ends_with("/waiting-line"),
        "{reply}"
    );
    let ticket = problem["ticket"].as_str().unwrap();
    let retry_after = reply.header("retry-after");
    (
        problem["position"].as_u64().unwrap(),
        ticket.to_owned(),
        retry_after.parse().unwrap(),
    )
}

#[tokio::test(flavor = "multi_thread")]
async fn in_a_rush_shoppers_wait_in_the_order_of_their_arrival() {
    let (orders, permits) = slow_orders().await;
    // One checkout runs, and three wait.
    let edge = edge(&[&orders], &["--max-checkouts", "1", "--max-requests", "5"]).await;
    let first = edge.check_out("0");
    until("a checkout", async || orders.times(CHECKOUT) == 1).await;
    let mut line = Vec::new();
    for nth in 1..=3 {
        line.push(edge.check_out(&nth.to_string()));
        until_waiting(&edge, f64::from(nth)).await;
    }
    let shopper = token("eu");
    let (position, ticket, retry_after) = problem(&edge.check_out_as(&shopper, "4").await.unwrap());
    assert!(position > 1 && retry_after == 1, "{position} {retry_after}");
    // A shopper who arrived later takes the free place.
    permits.add_permits(1);
    assert_eq!(first.await.unwrap().status, 201);
    until_waiting(&edge, 2.0).await;
    let late = edge.check_out("5");
    until_waiting(&edge, 3.0).await;
    let returned = edge.check_out_with(&shopper, "4", &ticket);
    assert_eq!(
        problem(&late.await.unwrap()).2,
        1,
        "the last one in the line loses the place"
    );
    permits.add_permits(4);
    for waited in line.into_iter().chain([returned]) {
        assert_eq!(waited.await.unwrap().status, 201);
    }
    let keys: Vec<_> = orders
        .asked(CHECKOUT)
        .iter()
        .map(|asked| asked.header("idempotency-key").to_owned())
        .collect();
    assert_eq!(keys, ["0", "1", "2", "3", "4"]);
    assert!(
        orders
            .asked(CHECKOUT)
            .iter()
            .all(|asked| asked.header("waiting-ticket").is_empty())
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_client_that_hangs_up_leaves_the_waiting_room_and_carts_do_not_wait_in_it() {
    let (orders, permits) = slow_orders().await;
    let edge = edge(&[&orders], &["--max-checkouts", "1"]).await;
    let first = edge.check_out("0");
    until("a checkout", async || orders.times(CHECKOUT) == 1).await;
    let shopper = token("eu");
    let gone = edge.check_out("gone");
    until_waiting(&edge, 1.0).await;
    let old_tab = edge.check_out_as(&shopper, "tab");
    until_waiting(&edge, 2.0).await;
    gone.abort();
    until_waiting(&edge, 1.0).await;
    let new_tab = edge.check_out_as(&shopper, "tab");
    problem(&old_tab.await.unwrap());
    until_waiting(&edge, 1.0).await;
    permits.add_permits(3);
    assert_eq!(edge.get("/v1/cart").await.status, 201);
    assert_eq!(first.await.unwrap().status, 201);
    assert_eq!(new_tab.await.unwrap().status, 201);
    assert_eq!(orders.times(CHECKOUT), 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_edge_that_stops_ends_running_checkouts_and_sends_the_others_away() {
    let (orders, permits) = slow_orders().await;
    let mut edge = edge(&[&orders], &["--max-checkouts", "2", "--workers", "2"]).await;
    let running = edge.check_out("running");
    let gone = edge.check_out("gone");
    until("two checkouts", async || orders.times(CHECKOUT) == 2).await;
    let waiting = edge.check_out("waiting");
    until_waiting(&edge, 1.0).await;
    gone.abort();
    edge.stop.cancel();
    problem(&waiting.await.unwrap());
    permits.add_permits(2);
    assert_eq!(running.await.unwrap().text, "bought");
    (&mut edge.ended).await.unwrap().unwrap();
    assert_eq!(orders.times(CHECKOUT), 2, "the edge aborted a checkout");
    assert_eq!(
        permits.available_permits(),
        0,
        "the edge aborted a checkout"
    );
}
