//! Slow and failing services behind an edge.

use std::{sync::Arc, time::Duration};

use axum::response::Response;
use http::Method;
use test_support::until;
use tokio::sync::Semaphore;

use crate::scripted::{Asked, Edge, Scripted, catalog, plain, soon};

const CART: &str = "/v1/cart";

/// The edge refuses nothing because of a busy machine.
const BUSY: [&str; 2] = ["--max-lag-ms", "10000"];

async fn nothing(_: Asked) -> Response {
    plain(404, "")
}

#[tokio::test(flavor = "multi_thread")]
async fn an_instance_that_fails_gets_no_requests_until_a_probe_succeeds() {
    let eu = Scripted::start(|_| async { plain(500, "broken") }).await;
    let us = Scripted::start(|_| async { plain(200, "us") }).await;
    let edge = Edge::start(&catalog(nothing).await, &[&eu, &us], &[], &[]).await;
    for _ in 0..5 {
        assert_eq!(edge.get(CART).await.text, "us");
    }
    assert_eq!(eu.times(CART), 5);
    assert_eq!(edge.get(CART).await.text, "us");
    assert_eq!(eu.times(CART), 5, "the circuit breaker is not open");
    eu.say(200, "well again");
    soon("a probe", async || {
        edge.get(CART).await.text == "well again"
    })
    .await;
    assert_eq!(edge.metric("edge_upstream_state", &eu.address).await, 0.0);
}

#[tokio::test(flavor = "multi_thread")]
async fn if_all_instances_look_bad_some_requests_try_them_and_the_others_fail_at_once() {
    let orders = Scripted::start(|_| async { plain(500, "broken") }).await;
    let edge = Edge::start(&catalog(nothing).await, &[&orders], &[], &BUSY).await;
    for _ in 0..5 {
        assert_eq!(edge.get(CART).await.status, 500);
    }
    let held = Arc::new(Semaphore::new(0));
    let answer = held.clone();
    orders.answer(move |_| {
        let answer = answer.clone();
        async move {
            let _ = answer.acquire().await;
            plain(200, "well again")
        }
    });
    let asking: Vec<_> = (0..60).map(|_| edge.asking(CART)).collect();
    let refused = || asking.iter().filter(|asked| asked.is_finished()).count();
    soon("each request is tried or refused", async || {
        refused() + orders.times(CART) - 5 == asking.len()
    })
    .await;
    // Sixteen tries, and perhaps a probe.
    let tries = orders.times(CART) - 5;
    assert!((16..=17).contains(&tries), "{tries} tries");
    held.add_permits(1_000);
    let mut well = 0;
    for asked in asking {
        let reply = asked.await.unwrap();
        well += usize::from(reply.status == 200 && reply.text == "well again");
    }
    assert_eq!(well, tries);
    assert_eq!(
        edge.get(CART).await.status,
        200,
        "a success closes the breaker"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn images_wait_for_their_turn_if_all_catalogs_look_bad() {
    let catalog = catalog(|_| async { plain(500, "broken") }).await;
    let edge = Edge::start(&catalog, &[], &[], &BUSY).await;
    until("an open circuit breaker", async || {
        edge.get("/images/broken.svg").await;
        edge.metric("edge_upstream_state", &catalog.address).await > 0.0
    })
    .await;
    catalog.answer(|_| async {
        tokio::time::sleep(Duration::from_millis(200)).await;
        plain(200, "picture")
    });
    let asking: Vec<_> = (0..60)
        .map(|nth| edge.asking(&format!("/images/{nth}.svg")))
        .collect();
    for asked in asking {
        assert_eq!(asked.await.unwrap().expect(200).text, "picture");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_budget_limits_retries_if_all_regions_fail() {
    let away = || Scripted::start(|_| async { plain(503, "away") });
    let eu = away().await;
    let us = away().await;
    let ap = away().await;
    let edge = Edge::start(&catalog(nothing).await, &[&eu, &us, &ap], &[], &[]).await;
    for _ in 0..200 {
        assert_eq!(edge.get(CART).await.status, 503);
    }
    let sent = eu.times(CART) + us.times(CART) + ap.times(CART);
    // The budget: a fifth of 200, 20 at first, and 20 for every further ten seconds. Without it,
    // the edge would send 600 requests.
    assert!((201..=300).contains(&sent), "{sent} for 200");
    assert!(edge.metric("edge_repeats_refused_total", "").await > 0.0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_change_without_a_response_is_not_repeated() {
    let eu = Scripted::start(|_| std::future::pending()).await;
    let us = Scripted::start(|_| async { plain(200, "us") }).await;
    let edge = Edge::start(&catalog(nothing).await, &[&eu, &us], &[], &[]).await;
    let change = edge.request(Method::POST, "/v1/cart/add").body("{}").await;
    let sent = eu.times("/v1/cart/add") + us.times("/v1/cart/add");
    assert_eq!(change.status, 504);
    assert_eq!(sent, 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn requests_for_carts_wait_in_a_rush() {
    const CROWD: usize = 600;
    let busy = Arc::new(Semaphore::new(1));
    let orders = Scripted::start(move |_| {
        let busy = busy.clone();
        async move {
            let _turn = busy.acquire().await;
            tokio::task::yield_now().await;
            plain(200, "cart")
        }
    })
    .await;
    let edge = Edge::start(
        &catalog(nothing).await,
        &[&orders],
        &[],
        &[&BUSY[..], &["--limit-personal", "0:0"]].concat(),
    )
    .await;
    let asking: Vec<_> = (0..CROWD).map(|_| edge.asking(CART)).collect();
    for asked in asking {
        asked.await.unwrap().expect(200);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn another_region_answers_if_one_is_unreachable_and_gets_the_deadline() {
    let us = Scripted::start(|_| async { plain(200, "us") }).await;
    let unreachable = {
        let closed = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        closed.local_addr().unwrap().to_string()
    };
    let orders = format!("eu={unreachable},us={}", us.address);
    let catalog = catalog(nothing).await;
    let edge = Edge::start(&catalog, &[], &[], &["--orders", &orders]).await;
    // The edge ignores the deadline of a client.
    let added = edge
        .request(Method::POST, "/v1/cart/add")
        .header("x-deadline-ms", "0")
        .body("{}")
        .await;
    assert_eq!(added.text, "us");
    let left: u64 = us.asked("/v1/cart/add")[0]
        .header("x-deadline-ms")
        .parse()
        .unwrap();
    assert!(
        (1_000..=4_000).contains(&left),
        "a client set the deadline: {left}"
    );
    assert_eq!(edge.get(CART).await.text, "us");
    let left: u64 = us
        .asked(CART)
        .last()
        .unwrap()
        .header("x-deadline-ms")
        .parse()
        .unwrap();
    assert!((1..=4_000).contains(&left), "{left}");
}
