//! A checkout needs one crossing to the leader's region, and its confirmation page none.

use deploy_api::Link;
use fault_proxy::{Condition, Impairment};
use serde_json::json;
use test_support::{Client, Request, Shopper, eventually, field, until};
use uuid::Uuid;

use crate::{
    faults::{impair, link_proxy},
    forms::{TYPED, target_of, with_session},
    running::{Running, lamps},
    shop::{Api, problem},
    stores::{receive, stores_agree},
};

/// The position of the edge of `ap`.
const AP: usize = 2;

fn links(running: &Running, wanted: impl Fn(&Link) -> bool) -> Vec<String> {
    let links = running.topology().links.into_iter().filter(wanted);
    links.map(|link| link.name).collect()
}

/// The checkout of a new guest in `ap`, always with the same key.
async fn checkout(api: &Api, sku: &str) -> impl Fn() -> Request + use<> {
    let shopper = api.guest(AP, sku, 1).await;
    let key = Uuid::new_v4();
    move || shopper.checkout(json!({})).key(key)
}

async fn forwarded(running: &Running, outcome: &str) -> u64 {
    let name = format!("orders_forwarded_purchases_total{{outcome=\"{outcome}\"}}");
    running.counter("orders-ap", &name).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_far_region_forwards_purchases_and_sells_without_its_peer() {
    let running = Running::exclusive().await;
    running.sell(&lamps("forward")).await;
    receive(&running, "CALM-forward", 1_000).await;
    let api = Api::new(&running);
    let proxy = link_proxy(&running);
    let from_ap = |to: &str| {
        links(&running, |link| {
            link.from == "orders-ap" && link.to.starts_with(to)
        })
    };
    let far = Condition::both_ways(Impairment {
        latency_us: 40_000,
        ..Impairment::default()
    });
    let before = forwarded(&running, "answered").await;
    until("a forwarded purchase", async || {
        impair(&proxy, "far", from_ap("postgres"), far).await;
        let request = checkout(&api, "CALM-forward").await;
        let answer = request().await.expect_success();
        let is_recorded = answer.status == 201;
        is_recorded && forwarded(&running, "answered").await > before
    })
    .await;

    let request = checkout(&api, "CALM-forward").await;
    impair(&proxy, "peer", from_ap("orders"), Condition::cut()).await;
    let first = request().await;
    proxy.heal("peer").await.unwrap();
    proxy.heal("far").await.unwrap();
    assert!(first.is_success(), "{first:?}");
    let first = first.json();
    let again = request().await.json();
    assert_eq!(again["id"], first["id"]);
    stores_agree(&running).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_the_buyer_sees_the_answer_of_the_checkout_and_only_once() {
    let running = Running::exclusive().await;
    running.sell(&lamps("receipt")).await;
    let api = Api::new(&running);
    let stranger = api.register().await;
    let buyer = api.guest(0, "CALM-receipt", 1).await;
    let browser = with_session(&buyer);
    let page = browser.form("/checkout/update", TYPED).await.text;
    let priced =
        ["cart_id", "quote_id", "quoted_method", "quoted_way", "seen"].map(|name| (name, name));
    let chosen = [
        ("shipping_method", "quoted_method"),
        ("way_to_pay", "quoted_way"),
    ];
    let shown = priced
        .into_iter()
        .chain(chosen)
        .filter(|(_, from)| page.contains(&format!("name=\"{from}\"")))
        .map(|(name, from)| (name, field(&page, from)));
    let tab = Client::browser(&buyer.base).with_cookie("session", &buyer.token);
    let form = Vec::from_iter(shown.chain(TYPED));
    let path = target_of(tab.form("/checkout", form).await);
    // Each view sends the cookies of the purchase again.
    let view = async |shopper: &Shopper| {
        let mut copy = Client::browser(&shopper.base);
        for (name, value) in tab.cookies() {
            copy = copy.with_cookie(&name, value);
        }
        let copy = copy.with_cookie("session", &shopper.token);
        copy.get(&path).await.text
    };

    // Only the answer of the checkout still offers the cancellation after this.
    let cancel = format!("{path}/cancel");
    browser.encoded_form(&cancel, "").await.expect(303);
    assert!(!view(&stranger).await.contains("Ada Moreno"));
    assert!(view(&buyer).await.contains(&cancel));
    let reloaded = view(&buyer).await;
    assert!(
        reloaded.contains("Ada Moreno") && !reloaded.contains(&cancel),
        "{reloaded}"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_isolated_edge_refuses_a_checkout_without_waiting_for_a_leader() {
    let running = Running::exclusive().await;
    running.sell(&lamps("isolated")).await;
    let request = checkout(&Api::new(&running), "CALM-isolated").await;
    let proxy = link_proxy(&running);
    let border = links(&running, |link| {
        (link.from_region == "ap") != (link.to_region == "ap")
    });
    impair(&proxy, "border", border, Condition::cut()).await;
    eventually("the edge's own refusal", async || {
        let (_, problem) = problem(request()).await;
        problem
            .detail?
            .starts_with("This region cannot take the order")
            .then_some(())
    })
    .await;
    proxy.heal("border").await.unwrap();
    until("the order", async || {
        let answer = request().await;
        answer.status == 201
    })
    .await;
    stores_agree(&running).await;
}
