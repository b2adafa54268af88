//! PostgreSQL goes back in time, as after a restore or the promotion of a standby that lagged.

mod coupons;
mod model;

use std::process::Command;

use guarantees::{Violation, limits::check_key_holders};
use inventory_api::ReservationState;
use serde_json::{Value, json};
use sqlx::{AssertSqlSafe, Connection, Executor, PgConnection};
use test_support::{ServiceProcess, Shopper, eventually, postgres_url, until};

use super::{
    digital::sell_keys_and_cards,
    requests::{act, act_on_current, call_it_advance},
    running::{Running, as_owner, context, new_guest},
};

/// Copies the database of a stopped shop, and returns the URL of the copy.
pub(crate) async fn copy(running: &Running) -> String {
    let (_, name) = running.database_url.rsplit_once('/').unwrap();
    let mut server = PgConnection::connect(&postgres_url()).await.unwrap();
    let create = format!("create database {name}_copy template {name}");
    eventually("the sessions to end", async || {
        server.execute(AssertSqlSafe(create.clone())).await.ok()
    })
    .await;
    format!("{}_copy", running.database_url)
}

/// Returns when the inventory has let go of the order.
async fn buy_key(running: &Running, orders: &ServiceProcess) -> (Shopper, String) {
    let shopper = new_guest(orders);
    let id = shopper.buy(&[("KEY", 1)]).await;
    pay(orders, &id).await;
    until_acknowledged(running, &id).await;
    (shopper, id)
}

pub(crate) async fn until_acknowledged(running: &Running, id: &str) {
    eventually("the acknowledgement", async || {
        let found = running
            .inventory
            .reservation(&context(), id.parse().ok()?)
            .await;
        (found.ok()??.state == ReservationState::Acknowledged).then_some(())
    })
    .await;
}

async fn pay(orders: &ServiceProcess, id: &str) {
    act(&as_owner(orders), id, "pay", json!({}))
        .await
        .expect(200);
}

async fn key_of(shopper: &Shopper, id: &str) -> Value {
    eventually("the key", async || {
        let order = shopper.get(&format!("/v1/orders/{id}")).await.json();
        order["digital"][0]["codes"].get(0).cloned()
    })
    .await
}

async fn invoices_become(running: &Running, expected: &[i64]) {
    let mut sql = running.sql().await;
    until("the invoices", async || {
        let numbers = sqlx::query_scalar("select number from document order by number");
        let numbers: Vec<i64> = numbers.fetch_all(&mut sql).await.unwrap();
        numbers == expected
    })
    .await;
}

pub(crate) async fn reconcile(running: &Running) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_orders"));
    command
        .args(["reconcile", "--inventory-plaintext"])
        .args(["--inventory", &running.inventory_address])
        .env("ORDERS_TIMEOUT_SCALE", "4")
        .env("DATABASE_URL", &running.database_url);
    let done = tokio::task::spawn_blocking(move || command.output());
    let done = done.await.unwrap().unwrap();
    let said = String::from_utf8_lossy(&done.stderr);
    assert!(done.status.success(), "{said}");
}

fn resume(running: &Running, arguments: &[&str]) -> (Option<i32>, String) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_orders"));
    command.args(["resume", "--list-orders"]).args(arguments);
    let done = command
        .env("DATABASE_URL", &running.database_url)
        .output()
        .unwrap();
    (done.status.code(), String::from_utf8(done.stdout).unwrap())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lost_order_returns_and_neither_its_key_nor_its_invoice_number_is_used_again() {
    let mut running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    sell_keys_and_cards(&running, &orders).await;
    orders.run_job("rewind").await;
    drop(orders);
    let old_state = copy(&running).await;

    let orders = running.orders(None, &[]).await;
    let (mut first, lost) = buy_key(&running, &orders).await;
    assert_eq!(key_of(&first, &lost).await, "K-1");
    invoices_become(&running, &[1]).await;
    let unpaid = new_guest(&orders).buy(&[("KEY", 1)]).await;
    until_acknowledged(&running, &unpaid).await;
    drop(orders);

    running.database_url = old_state;
    let orders = running.orders(None, &[]).await;
    let (second, later) = buy_key(&running, &orders).await;
    assert_eq!(key_of(&second, &later).await, "K-3");
    act(&as_owner(&orders), &unpaid, "cancel", json!({}))
        .await
        .expect(200);
    let mut sql = running.sql().await;
    eventually("the key of the cancelled order", async || {
        let free =
            sqlx::query("select from licence_key where content = 'K-2' and order_id is null");
        free.fetch_optional(&mut sql).await.unwrap()
    })
    .await;
    let order = as_owner(&orders).read(&format!("orders/{lost}")).await;
    assert!(order.to_string().contains("recorded it again"), "{order}");
    pay(&orders, &lost).await;
    first = first.at(orders.http);
    assert_eq!(key_of(&first, &lost).await, "K-1");

    assert_eq!(orders.run_job("documents").await["state"], "failing");
    invoices_become(&running, &[]).await;
    let (code, listed) = resume(&running, &[]);
    assert_eq!(code, Some(4));
    assert!(listed.contains(&lost) && listed.contains(&unpaid) && !listed.contains(&later));
    for _ in 0..2 {
        assert_eq!(resume(&running, &["--skip-numbers", "10"]).0, Some(0));
    }
    invoices_become(&running, &[11, 12]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn lost_store_credit_returns_and_its_refund_is_not_paid_twice() {
    let (mut running, orders) = Running::with_stock().await;
    let id = new_guest(&orders).buy(&[("LAMP", 2)]).await;
    pay(&orders, &id).await;
    let ship = format!("orders/{id}/ship");
    as_owner(&orders)
        .command(&ship, json!({"carrier": "UPS"}))
        .await;
    orders.settle().await;
    orders.run_job("rewind").await;
    drop(orders);
    let old_state = copy(&running).await;

    let path = format!("orders/{id}");
    let refund = async |orders: &ServiceProcess, is_credit: bool| {
        let body = json!({"lines": [{"sku": "LAMP", "quantity": 1}], "as_store_credit": is_credit});
        let staff = as_owner(orders);
        act_on_current(&staff, &id, "refund", body)
            .await
            .expect(200);
        staff.read(&path).await
    };
    let orders = running.orders(None, &[]).await;
    let issued = refund(&orders, true).await["store_credit"].clone();
    let card = format!("giftcard:{}", issued[0]["id"].as_str().unwrap());
    running.until_for_sale(&card).await;
    drop(orders);

    running.database_url = old_state;
    let orders = running.orders(None, &[]).await;
    until("the comparison", async || {
        running
            .count("rewind_guard where is_compared_with_inventory()")
            .await
            == 1
    })
    .await;
    let restored = as_owner(&orders).read(&path).await;
    assert_eq!(restored["store_credit"], issued);
    assert!(restored["notes"].to_string().contains("store credit"));
    assert_eq!(restored["balance"]["without_purpose"]["amount"], 2_000);
    let staff = as_owner(&orders);
    let other = json!({"amount": {"amount": 500, "currency": "USD"}});
    let other = act_on_current(&staff, &id, "refund", other).await;
    other.expect(409).has("refund_purpose_unknown");
    // Staff repeat it as an ordinary refund.
    call_it_advance(&staff, &id).await;
    let repeated = refund(&orders, false).await;
    assert_eq!(repeated["balance"]["without_purpose"], Value::Null);
    assert_eq!(repeated["store_credit"], issued);
    assert_eq!(repeated["balance"]["owed"]["amount"], 0);
    let without_refund = "gift_card where credit_version is null";
    assert_eq!(running.count(without_refund).await, 0);
    let next = refund(&orders, true).await;
    assert_ne!(next["store_credit"][1]["id"], issued[0]["id"]);
    assert_eq!(next["balance"]["refunded"]["amount"], 4_000);
    assert_eq!(running.stock(&card).await.on_hand(), 2_000);
}

#[tokio::test(flavor = "multi_thread")]
async fn lost_uploads_and_deliveries_create_no_unit() {
    let upload = async |orders: &ServiceProcess, numbers: &[u8]| {
        let keys = Vec::from_iter(numbers.iter().map(|n| format!("NEW-{n}")));
        let upload = as_owner(orders).post("stock/KEY/keys", json!({"keys": keys}));
        upload.await.expect_success();
        orders.settle().await;
    };
    let mut running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    sell_keys_and_cards(&running, &orders).await;
    upload(&orders, &[1]).await;
    let before = running.stock("KEY").await.available();
    drop(orders);
    let old_state = copy(&running).await;

    let orders = running.orders(None, &[]).await;
    upload(&orders, &[2, 3]).await;
    upload(&orders, &[4, 5]).await;
    let staff = as_owner(&orders);
    let delivery =
        json!({"sku": "LAMP", "location": "eu-1", "quantity": 7, "expected_on": "2100-01-05"});
    let delivery = staff.command("deliveries", delivery).await;
    let path = format!("deliveries/{}/receive", delivery["id"].as_str().unwrap());
    let receive = staff.post(&path, json!({})).new_key();
    receive
        .if_match(&delivery["version"])
        .await
        .expect_success();
    // A lost order shows the loss, whatever the watermark is.
    let (_, lost) = buy_key(&running, &orders).await;
    orders.run_job("rewind").await;
    drop(orders);

    running.database_url = old_state;
    let orders = running.orders(None, &[]).await;
    until("the hold", async || resume(&running, &[]).1.contains(&lost)).await;
    let mut command = Command::new(env!("CARGO_BIN_EXE_orders"));
    let told = command
        .arg("resume")
        .env("DATABASE_URL", &running.database_url);
    let told = String::from_utf8(told.output().unwrap().stderr).unwrap();
    assert!(told.contains("7 of LAMP at eu-1"), "{told}");
    assert_eq!(resume(&running, &["--skip-numbers", "1"]).0, Some(0));
    upload(&orders, &[5, 1, 2, 4]).await;
    assert_eq!(running.stock("KEY").await.available(), before + 4 - 1);
    upload(&orders, &[3, 6]).await;
    assert_eq!(running.stock("KEY").await.available(), before + 5 - 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_database_that_moved_without_a_loss_needs_no_operator() {
    let mut running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    sell_keys_and_cards(&running, &orders).await;
    buy_key(&running, &orders).await;
    orders.run_job("rewind").await;
    drop(orders);

    running.database_url = copy(&running).await;
    let orders = running.orders(None, &[]).await;
    buy_key(&running, &orders).await;
    invoices_become(&running, &[1, 2]).await;
    assert_eq!(resume(&running, &[]), (Some(0), String::new()));
}

/// Sells a key, lets PostgreSQL lose that sale, and sells another key. The table has one holder for
/// each key, so only what the shoppers saw can show a second sale.
async fn keys_across_a_rewind(planted_fault: Option<&'static str>) -> Option<Violation> {
    let mut running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    sell_keys_and_cards(&running, &orders).await;
    orders.run_job("rewind").await;
    drop(orders);
    let old_state = copy(&running).await;
    let orders = running.orders(None, &[]).await;
    let (first, lost) = buy_key(&running, &orders).await;
    let key = key_of(&first, &lost).await;
    drop(orders);

    running.database_url = old_state;
    if let Some(fault) = planted_fault {
        let mut sql = running.sql().await;
        let fault = sqlx::AssertSqlSafe(fault.replace("LOST", &lost));
        sqlx::raw_sql(fault).execute(&mut sql).await.unwrap();
    }
    let orders = running.orders(None, &[]).await;
    orders.run_job("rewind").await;
    let (second, later) = buy_key(&running, &orders).await;
    let mut holders = vec![lost.as_str()];
    holders.extend((key_of(&second, &later).await == key).then_some(later.as_str()));
    check_key_holders(key.as_str().unwrap(), &holders)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_key_has_one_buyer_unless_the_recovery_forgets_it() {
    let forget = "create function forget() returns trigger language plpgsql as 'begin return null; end';
        create trigger forget before update on licence_key for each row when (new.order_id = 'LOST') execute function forget()";
    let (sound, faulty) = tokio::join!(
        keys_across_a_rewind(None),
        keys_across_a_rewind(Some(forget))
    );
    assert_eq!(sound, None);
    assert_eq!(faulty.unwrap().kind, "licence_key_sold_twice");
}
