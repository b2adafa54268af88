//! One instance captures the payment of a recorded order, once. It never captures the payment of a
//! cancelled order, and reports each payment that it gives up.

use reqwest::Method;
use serde_json::json;
use sqlx::{AssertSqlSafe, Connection, Executor};
use test_support::{ServiceProcess, eventually, until};

use super::{
    paying::{LONG_MS, Shop, books_balance, key, pay, recorded_payment},
    running::{as_owner, metrics_of},
    sandbox::BOOK,
};

/// A recorded order whose instance crashed before it captured the payment. No other instance
/// captures it until the test starts one.
async fn uncaptured(shop: &Shop) -> String {
    shop.crash("after-record", "pm_card_visa").await;
    let newest = "update payment set due_at = now() + interval '1 day'
        where order_id = (select order_id from payment order by created_at desc limit 1) returning order_id::text";
    sqlx::query_scalar(newest)
        .fetch_one(&mut shop.running.sql().await)
        .await
        .unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_order_is_recorded_with_its_payment_or_not_at_all() {
    let (shop, orders) = Shop::open(3, LONG_MS).await;
    let ada = shop.shopper(&orders, 2).await;
    // PostgreSQL responds, but cannot store a payment.
    shop.running
        .execute("alter table payment rename to payment_elsewhere")
        .await;
    let (status, order) = pay(&ada, &key(), "pm_card_visa").await.unwrap();
    assert_eq!(status, 202, "{order}");
    assert_eq!(order["status"], json!("accepted"), "{order}");
    let recorded = shop.running.count("shop_order").await;
    assert_eq!(
        recorded, 0,
        "a shopper could cancel an order without its payment, and the shop would keep the money"
    );
    shop.running
        .execute("alter table payment_elsewhere rename to payment")
        .await;
    let order = order["id"].as_str().unwrap();
    let cancel = format!("/v1/orders/{order}/cancel");
    until("the cancellation", async || {
        ada.post(&cancel, json!({})).await.status == 200
    })
    .await;
    shop.comes_to(order, "voided").await;
    until("the units", async || {
        shop.running.stock("LAMP").await.on_hand() == 3
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_instance_works_on_a_payment_and_only_on_its_own_providers_and_on_no_order_that_was_called_off()
 {
    let shop = Shop::at_the_sandbox(10).await;
    let mut orders = Vec::new();
    for _ in 0..4 {
        orders.push(uncaptured(&shop).await);
    }
    let [busy, foreign, cancelled, free] = [0, 1, 2, 3].map(|at: usize| orders[at].as_str());
    shop.running
        .execute(&format!(
            "update payment set provider = 'other' where order_id = '{foreign}'"
        ))
        .await;
    shop.running
        .execute(&format!(
            "update shop_order set status = 'cancelled' where id = '{cancelled}'"
        ))
        .await;
    // `free` is due last, so an instance that captures it has skipped the others.
    let due = format!(
        "now() - case when order_id = '{free}' then interval '0' else interval '1 hour' end"
    );
    shop.running
        .execute(&format!("update payment set due_at = {due}"))
        .await;
    let mut other = shop.running.sql().await;
    let mut working = other.begin().await.unwrap();
    working
        .execute(AssertSqlSafe(format!(
            "select 1 from payment where order_id = '{busy}' for update"
        )))
        .await
        .unwrap();
    let _orders = shop.orders(None).await;
    shop.comes_to(free, "captured").await;
    shop.comes_to(cancelled, "voided").await;
    assert_eq!(shop.stage(busy).await, "authorised".to_owned());
    assert_eq!(shop.stage(foreign).await, "authorised".to_owned());
    working.rollback().await.unwrap();
    shop.comes_to(busy, "captured").await;
    assert_eq!(
        recorded_payment(&shop.running, foreign).await.unwrap(),
        "authorised"
    );
}

/// Returns how many captures the instances have given up.
async fn given_up(instances: &[ServiceProcess]) -> usize {
    let mut sum = 0;
    for instance in instances {
        let told = metrics_of(instance).await;
        let line = told.lines().find(|line| {
            line.starts_with("orders_payments_failed_total") && line.contains("given_up")
        });
        sum += line.map_or(0, |line| {
            line.rsplit(' ').next().unwrap().parse::<usize>().unwrap()
        });
    }
    sum
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_capture_that_is_refused_is_tried_for_long_then_told_and_an_operator_brings_it_back() {
    let mut shop = Shop::at_the_sandbox(10).await;
    let order = uncaptured(&shop).await;
    // A provider that does not know the payment refuses to capture it.
    shop.provider.restart("forgotten.jsonl").await;
    shop.running
        .execute("update payment set due_at = now()")
        .await;
    let instances = [shop.orders(None).await, shop.orders(None).await];
    let staff = as_owner(&instances[0]);
    let waiting = eventually("the first attempt", async || {
        let waiting = staff.get("payments?state=authorised").await.json()["items"][0].clone();
        waiting["last_error"].is_string().then_some(waiting)
    })
    .await;
    assert_eq!(
        waiting["order_id"],
        json!(order),
        "one of the two instances tried it"
    );
    assert_eq!(
        waiting["attempts"],
        json!(1),
        "one of the two instances tried it"
    );
    assert!(
        waiting["last_error"].as_str().unwrap().contains("404"),
        "{waiting}"
    );
    shop.running
        .execute("update payment set attempts = 50, due_at = now()")
        .await;
    let failed = eventually("the end of it", async || {
        let failed = staff.get("payments?state=failed").await.json()["items"]
            .as_array()
            .unwrap()
            .first()
            .cloned();
        failed.filter(|failed| failed["order_id"] == order.as_str())
    })
    .await;
    assert_eq!(failed["attempts"], 51);
    until("the alarm", async || given_up(&instances).await == 1).await;
    drop(instances);

    shop.provider.restart(BOOK).await;
    let instance = shop.orders(None).await;
    let staff = as_owner(&instance);
    let retry = |order: &str| staff.request(Method::POST, &format!("payments/{order}/retry"));
    let retried = retry(&order).await.expect(200).json();
    assert_eq!(retried["state"], json!("authorised"));
    assert_eq!(retried["attempts"], json!(0));
    shop.comes_to(&order, "captured").await;
    assert_eq!(
        retry(&order).await.parts().0,
        409,
        "there is nothing to capture any more"
    );
    retry(&key()).await.expect(404).json();
    assert_eq!(
        staff.get("payments?state=captured").await.json()["invalid_params"][0]["name"],
        "state"
    );
    assert_eq!(books_balance(&shop.running, "LAMP", 10).await, [order]);
}
