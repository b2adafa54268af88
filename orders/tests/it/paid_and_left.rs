//! A shopper pays and closes the window while PostgreSQL is unavailable.

use inventory_api::ReservationState;
use test_support::{Proxy, ServiceProcess, eventually};

use super::{
    paying::{LONG_MS, NEVER_MS, Shop, becomes, books_balance, page_of},
    payments::choose,
    quotes::{buy, quote},
    running::context,
};

/// Starts a process of `orders` whose way to PostgreSQL the test can cut.
pub(crate) async fn behind_proxy(shop: &mut Shop) -> (ServiceProcess, Proxy) {
    let direct = shop.running.database_url.clone();
    let scale = shop.running.timeout_scale;
    let proxy = Proxy::to(&direct).await;
    shop.running.database_url = proxy.url(&direct);
    shop.running.timeout_scale = 1;
    let orders = shop.orders(None).await;
    shop.running.database_url = direct;
    shop.running.timeout_scale = scale;
    (orders, proxy)
}

async fn gets_the_order(shop: &Shop, orders: &ServiceProcess, proxy: &Proxy) {
    let ada = shop.shopper(orders, 1).await;
    let price = quote(&ada, "DE").await;
    let id = price["cart_id"].as_str().unwrap();
    let waiting = buy(&ada, &price).await;
    proxy.drop_packets();
    choose(&page_of(&waiting), "pm_card_visa").await;
    becomes(&ada, id, "accepted").await;
    assert_eq!(shop.stage(id).await, "authorised");
    proxy.heal();
    shop.comes_to(id, "captured").await;
    assert_eq!(books_balance(&shop.running, "LAMP", 1).await, [id]);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_webhook_accepts_the_order_without_postgresql() {
    let mut shop = Shop::at_the_sandbox(1).await;
    shop.hold_ms = LONG_MS;
    shop.reconcile_after_ms = NEVER_MS;
    let (orders, proxy) = behind_proxy(&mut shop).await;
    shop.provider.tell(&orders).await;
    gets_the_order(&shop, &orders, &proxy).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_recovery_accepts_the_order_without_postgresql() {
    let mut shop = Shop::at_the_sandbox(1).await;
    shop.hold_ms = LONG_MS;
    let (orders, proxy) = behind_proxy(&mut shop).await;
    gets_the_order(&shop, &orders, &proxy).await;
}

/// It may belong to a recorded order that the inventory has forgotten, or lost in a restore.
#[tokio::test(flavor = "multi_thread")]
async fn a_payment_without_units_is_voided_only_when_postgresql_has_answered() {
    let mut shop = Shop::at_the_sandbox(1).await;
    shop.hold_ms = LONG_MS;
    let (orders, proxy) = behind_proxy(&mut shop).await;
    let ada = shop.shopper(&orders, 1).await;
    let price = quote(&ada, "DE").await;
    let id = price["cart_id"].as_str().unwrap();
    let waiting = buy(&ada, &price).await;
    let inventory = &shop.running.inventory;
    let hold = id.parse().unwrap();
    inventory.release(&context(), hold).await.unwrap();
    let released = inventory.reservation(&context(), hold).await.unwrap();
    assert_eq!(released.unwrap().state, ReservationState::Released);
    proxy.drop_packets();
    choose(&page_of(&waiting), "pm_card_visa").await;
    eventually("the recovery to skip the payment", async || {
        let job = orders.run_job("payments").await;
        job["error"].as_str()?.contains(id).then_some(())
    })
    .await;
    assert_eq!(shop.stage(id).await, "authorised");
    proxy.heal();
    shop.until_voided(id).await;
}
