//! Most clocks were ahead for a moment, so the log's clock stays ahead of real time.

use futures_util::StreamExt;
use inventory_api::{
    Checkout, CheckoutDecision, CheckoutIntent, InventoryClient, MIN_TTL_MS, ReservationState,
    ReserveRequest, StockChange,
};
use storefront_types::ReservationId;
use test_support::until;
use time::{Duration, OffsetDateTime};
use uuid::Uuid;

use super::cluster::{Cluster, context, is_ok, line, purchase, receive};

async fn cluster_with_a_log_clock_ahead() -> (Cluster, InventoryClient) {
    let cluster = Cluster::start().await;
    let client = cluster.client();
    for at in 0..3 {
        cluster.set_clock(at, 20 * 60_000).await;
    }
    until("a stamp from the future", async || {
        receive(&client, "cup", 10).await;
        let sku = "cup".parse().unwrap();
        let newest = client.ledger(&context(), &sku, 1, 1, None).await;
        newest.unwrap().unwrap().items[0].at > OffsetDateTime::now_utc() + Duration::minutes(19)
    })
    .await;
    for at in 0..3 {
        cluster.set_clock(at, 0).await;
    }
    cluster.clocks_agree().await;
    (cluster, client)
}

fn now_ms() -> u64 {
    u64::try_from(OffsetDateTime::now_utc().unix_timestamp_nanos() / 1_000_000).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_sale_is_listed_at_once_and_gets_older_also_under_a_new_leader() {
    let (mut cluster, client) = cluster_with_a_log_clock_ahead().await;
    let sale = purchase(Uuid::now_v7(), "cup", 1);
    assert!(is_ok(&client.purchase(&context(), &sale).await.unwrap()));
    let listed = async |older_than_ms| {
        let page = client
            .unacknowledged(&context(), older_than_ms, 10, None)
            .await;
        page.unwrap().items.len()
    };
    assert_eq!(listed(0).await, 1);
    assert_eq!(listed(600_000).await, 0);
    let leader = cluster.leader().await;
    cluster.kill(leader);
    assert_eq!(listed(0).await, 1);
    until("the sale to get older", async || listed(500).await == 1).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_hold_ends() {
    let (_cluster, client) = cluster_with_a_log_clock_ahead().await;
    let hold = ReserveRequest {
        id: ReservationId::new(Uuid::now_v7()),
        lines: vec![line("cup", 1)],
        ttl_ms: MIN_TTL_MS,
        memo: None,
    };
    assert!(is_ok(&client.reserve(&context(), &hold).await.unwrap()));
    until("the end of the hold", async || {
        let found = client.reservation(&context(), hold.id).await;
        found.unwrap().unwrap().state == ReservationState::Expired
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refused_checkout_can_be_repeated_but_its_late_attempt_buys_nothing() {
    let (_cluster, client) = cluster_with_a_log_clock_ahead().await;
    let cart = ReservationId::new(Uuid::now_v7());
    let key = Uuid::new_v4();
    let ask = async |intent, asked_at_ms| {
        let mut checkout = Checkout::new(cart, intent);
        checkout.names = vec![key];
        checkout.has_key = true;
        checkout.asked_at_ms = asked_at_ms;
        let outcomes = client.checkouts(&context(), vec![checkout]).await;
        outcomes.unwrap().remove(0).decision
    };
    let buy = || CheckoutIntent::Buy {
        lines: vec![line("cup", 1)],
        ttl_ms: None,
        memo: None,
        preferred: Vec::new(),
        allowances: Vec::new(),
    };
    let late_ms = now_ms() - 10;
    ask(CheckoutIntent::Refuse, now_ms()).await;
    assert_eq!(ask(buy(), late_ms).await, CheckoutDecision::Stale);
    until("the repeat to buy", async || {
        ask(buy(), now_ms()).await == CheckoutDecision::Made(cart)
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn no_change_is_dated_in_the_future() {
    let (_cluster, client) = cluster_with_a_log_clock_ahead().await;
    let mut changes = client.changes(&context(), None).await.unwrap().boxed();
    receive(&client, "cup", 1).await;
    until("a change of today", async || {
        match changes.next().await.unwrap().unwrap() {
            StockChange::Stock { as_of, .. } => {
                as_of < OffsetDateTime::now_utc() + Duration::MINUTE
            }
            _ => {
                receive(&client, "cup", 1).await;
                false
            }
        }
    })
    .await;
}
