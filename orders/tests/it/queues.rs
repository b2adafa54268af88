//! Captures, refunds and restocks on the queue runner.

use futures_util::future::join_all;
use serde_json::json;
use test_support::{Proxy, ServiceProcess, Shopper, until};

use super::{
    paying::{Shop, key, order_of, pay},
    sandbox::BOOK,
};

const ORDERS: u32 = 30;

/// Returns each shopper with the id of a captured order of one lamp.
async fn sell_out(shop: &Shop, orders: &ServiceProcess) -> Vec<(Shopper, String)> {
    let mut sold = Vec::new();
    for _ in 0..ORDERS {
        let shopper = shop.shopper(orders, 1).await;
        let paid = pay(&shopper, &key(), "pm_card_visa").await.unwrap();
        sold.push((shopper, order_of(&paid).to_owned()));
    }
    join_all(sold.iter().map(|(_, id)| shop.comes_to(id, "captured"))).await;
    sold
}

async fn cancel_all(sold: &[(Shopper, String)]) {
    for (shopper, order) in sold {
        let path = format!("/v1/orders/{order}/cancel");
        assert_eq!(shopper.post(&path, json!({})).await.status, 200);
    }
}

async fn until_each_is_refunded_once(shop: &Shop, sold: &[(Shopper, String)]) {
    let open = "order_effect where done_at is null";
    shop.running.until_count(open, 0).await;
    for (_, order) in sold {
        let payments = shop.provider.payments(order).await;
        let payment = payments[0]["id"].as_str().unwrap();
        let refunds = shop.provider.list("refunds", "payment_intent", payment);
        assert_eq!(refunds.await.len(), 1, "{order}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn restocks_pass_a_provider_that_hangs_and_a_crash_repeats_no_refund() {
    let shop = Shop::at_the_sandbox(ORDERS).await;
    let mut flags = shop.provider.flags();
    let url = flags.iter_mut().find(|flag| flag.starts_with("http://"));
    let url = url.unwrap();
    let proxy = Proxy::to(&url).await;
    *url = proxy.url(url);
    let flags = Vec::from_iter(flags.iter().map(String::as_str));
    let mut orders = shop.running.orders(None, &flags).await;
    let sold = sell_out(&shop, &orders).await;

    proxy.drop_packets();
    cancel_all(&sold).await;
    // One after the other, the refunds would wait 150 s for the provider.
    until("the restocks", async || {
        shop.running.stock("LAMP").await.on_hand() == u64::from(ORDERS)
    })
    .await;
    let tried = "order_effect where kind = 'refund' and attempts > 0 and done_at is null";
    until("all refunds in flight", async || {
        shop.running.count(tried).await == i64::from(ORDERS)
    })
    .await;

    orders.kill();
    let _two = (shop.orders(None).await, shop.orders(None).await);
    until_each_is_refunded_once(&shop, &sold).await;
}

mod nightly {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_backlog_waits_for_the_rate_limit_without_an_error() {
        let mut shop = Shop::at_the_sandbox(ORDERS).await;
        let orders = shop.orders(None).await;
        sell_out(&shop, &orders).await;
        shop.provider.more = &["--requests-per-second", "5"];
        shop.provider.restart(BOOK).await;

        let again = "update payment set state = 'authorised', attempts = 0, due_at = now()";
        shop.running.execute(again).await;
        let open = "payment where state <> 'captured'";
        shop.running.until_count(open, 0).await;
        let failed = "payment where attempts <> 1 or last_error is not null";
        assert_eq!(shop.running.count(failed).await, 0);
    }
}
