//! A checkout needs one crossing to the leader's region, and its confirmation page none.

use deploy_api::Link;
use fault_proxy::{Condition, Impairment, ProxyClient};
use reqwest::{Client, RequestBuilder, StatusCode, redirect::Policy};
use serde_json::Value;
use uuid::Uuid;

use super::{
    far_regions::set,
    forms::{Browser, TYPED, field},
};
use crate::{
    running::{Running, eventually, lamps},
    shop::{Api, problem},
    stores::{receive, stores_agree},
};

/// The position of the edge of `ap`.
const AP: usize = 2;

fn proxy(running: &Running) -> ProxyClient {
    ProxyClient::new(
        &running.topology().links[0].control,
        running.control.token(),
    )
    .unwrap()
}

fn links(running: &Running, wanted: impl Fn(&Link) -> bool) -> Vec<String> {
    let links = running.topology().links.into_iter().filter(wanted);
    links.map(|link| link.name).collect()
}

async fn checkout(api: &Api, sku: &str) -> RequestBuilder {
    let shopper = api.add_at(AP, "", sku, 1).await.unwrap();
    api.checkout(AP, &shopper, &Uuid::new_v4().to_string(), "Berlin")
}

async fn forwarded(running: &Running, outcome: &str) -> u64 {
    let name = format!("orders_forwarded_purchases_total{{outcome=\"{outcome}\"}}");
    counter_of_ap(running, &name).await
}

pub(super) async fn counter_of_ap(running: &Running, name: &str) -> u64 {
    let mut processes = running.topology().processes.into_iter();
    let admin = processes
        .find(|process| process.name == "orders-ap")
        .unwrap()
        .admin
        .unwrap();
    let metrics = reqwest::get(format!("http://{admin}/metrics"))
        .await
        .unwrap();
    let metrics = metrics.text().await.unwrap();
    let count = metrics.lines().find_map(|line| line.strip_prefix(name));
    count.map_or(0, |count| count.trim().parse().unwrap())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_far_region_forwards_purchases_and_sells_without_its_peer() {
    let running = Running::shared().await;
    running.sell(&lamps("forward")).await;
    receive(&running, "CALM-forward", 1_000).await;
    let api = Api::new(&running);
    let proxy = proxy(&running);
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
    eventually("a forwarded purchase", async || {
        set(&proxy, "far", from_ap("postgres"), far).await;
        let answer = checkout(&api, "CALM-forward").await.send().await.unwrap();
        assert!(answer.status().is_success(), "{answer:?}");
        let is_recorded = answer.status() == StatusCode::CREATED;
        (is_recorded && forwarded(&running, "answered").await > before).then_some(())
    })
    .await;

    let request = checkout(&api, "CALM-forward").await;
    set(&proxy, "peer", from_ap("orders"), Condition::cut()).await;
    let first = request.try_clone().unwrap().send().await.unwrap();
    proxy.heal("peer").await.unwrap();
    proxy.heal("far").await.unwrap();
    assert!(first.status().is_success(), "{first:?}");
    let first: Value = first.json().await.unwrap();
    let again: Value = request.send().await.unwrap().json().await.unwrap();
    assert_eq!(again["id"], first["id"]);
    stores_agree(&running).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_client_that_prefers_it_does_not_wait_for_postgresql() {
    let running = Running::shared().await;
    running.sell(&lamps("async")).await;
    let request = checkout(&Api::new(&running), "CALM-async").await;
    let preferring = request
        .try_clone()
        .unwrap()
        .header("prefer", "wait=5, Respond-Async");
    let answer = preferring.send().await.unwrap();
    assert_eq!(answer.status(), StatusCode::ACCEPTED);
    assert_eq!(answer.headers()["preference-applied"], "respond-async");
    let order: Value = answer.json().await.unwrap();
    stores_agree(&running).await;
    let again = request.send().await.unwrap();
    assert!(!again.headers().contains_key("preference-applied"));
    assert_eq!(again.json::<Value>().await.unwrap()["id"], order["id"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_the_buyer_sees_the_answer_of_the_checkout_and_only_once() {
    let running = Running::shared().await;
    running.sell(&lamps("receipt")).await;
    let api = Api::new(&running);
    let stranger = api.register().await;
    let buyer = api.add_at(0, "", "CALM-receipt", 1).await.unwrap();
    let browser = Browser::new(api.clone(), buyer.clone());
    let page = browser.post("/checkout/update", &TYPED).await.2;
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
    let form = shown
        .chain(TYPED)
        .map(|(name, value)| format!("{name}={}", value.replace(' ', "+")));
    let http = Client::builder().redirect(Policy::none()).build().unwrap();
    let buy = http
        .post(api.url(0, "/checkout"))
        .header("origin", api.url(0, ""))
        .header("cookie", format!("session={buyer}"))
        .header("content-type", "application/x-www-form-urlencoded");
    let bought = buy
        .body(Vec::from_iter(form).join("&"))
        .send()
        .await
        .unwrap();
    let path = bought.headers()["location"].to_str().unwrap();
    let cookies = bought.headers().get_all("set-cookie").iter();
    let cookies = cookies.filter_map(|cookie| cookie.to_str().ok()?.split(';').next());
    let cookies = Vec::from_iter(cookies).join("; ");
    let view = async |session: &str| {
        let request = http
            .get(api.url(0, path))
            .header("cookie", format!("session={session}; {cookies}"));
        request.send().await.unwrap().text().await.unwrap()
    };

    // Only the answer of the checkout still offers the cancellation after this.
    let cancel = format!("{path}/cancel");
    assert_eq!(browser.post(&cancel, &[]).await.0, StatusCode::SEE_OTHER);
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
    let running = Running::shared().await;
    running.sell(&lamps("isolated")).await;
    let request = checkout(&Api::new(&running), "CALM-isolated").await;
    let proxy = proxy(&running);
    let border = links(&running, |link| {
        (link.from_region == "ap") != (link.to_region == "ap")
    });
    set(&proxy, "border", border, Condition::cut()).await;
    eventually("the edge's own refusal", async || {
        let (_, problem) = problem(request.try_clone().unwrap()).await;
        problem
            .detail?
            .starts_with("This region cannot take the order")
            .then_some(())
    })
    .await;
    proxy.heal("border").await.unwrap();
    eventually("the order", async || {
        let answer = request.try_clone().unwrap().send().await.unwrap();
        (answer.status() == StatusCode::CREATED).then_some(())
    })
    .await;
    stores_agree(&running).await;
}
