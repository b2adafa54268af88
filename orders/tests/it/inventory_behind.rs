//! All inventory nodes have lost sales that they had confirmed.

use std::process::Command;

use serde_json::json;
use test_support::{ServiceProcess, until};

use super::{
    nodes::Nodes,
    rewind::{reconcile, until_acknowledged},
    running::{Running, context, guest_with, new_guest},
};

/// Saves the nodes' folders, and then sells all five lamps.
async fn sold_out_after_a_copy(count: usize) -> (Running, Nodes, ServiceProcess) {
    let mut running = Running::start().await;
    let mut nodes = Nodes::start(&mut running, count).await;
    let orders = running.orders(None, &[]).await;
    until("a watermark", async || {
        let watermark = running.inventory.watermark(&context()).await;
        watermark.unwrap().at_ms > 0
    })
    .await;
    nodes.save_folders(&mut running).await;
    let id = new_guest(&orders).buy(&[("LAMP", 5)]).await;
    until_acknowledged(&running, &id).await;
    (running, nodes, orders)
}

async fn until_stored(running: &Running) {
    let sold_at = running.stock("LAMP").await.log_index;
    let stored =
        format!("rewind_guard where (inventory_position::json ->> 'index')::bigint >= {sold_at}");
    until("the stored position", async || {
        running.execute("select pg_current_xact_id()").await;
        running.count(&stored).await == 1
    })
    .await;
}

async fn assert_held(running: &Running, orders: &ServiceProcess) {
    let shopper = guest_with(orders, &[("LAMP", 1)]).await;
    shopper.checkout(json!({})).new_key().await.expect(503);
    until("the problem", async || is_listed(running).await).await;
    // The first refusal may have been one for lack of a leader.
    shopper.checkout(json!({})).new_key().await.expect(503);
    assert_eq!(running.stock("LAMP").await.available(), 5);
}

async fn is_listed(running: &Running) -> bool {
    let placement = running.inventory.placement(&context()).await;
    let reports = placement.unwrap().reports;
    let mut problems = reports.iter().flat_map(|report| &report.problems);
    problems.any(|problem| problem.code == "inventory_behind" && problem.stops_sales)
}

async fn assert_selling(running: &Running, orders: &ServiceProcess) {
    until("the end of the problem", async || !is_listed(running).await).await;
    new_guest(orders).buy(&[("MUG", 1)]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn folders_that_were_put_back_sell_nothing_until_they_are_reconciled() {
    let (mut running, mut nodes, orders) = sold_out_after_a_copy(3).await;
    // The cluster then returns with an earlier term than `orders` knows.
    nodes.restart(&mut running).await;
    new_guest(&orders).buy(&[("MUG", 1)]).await;
    nodes.put_folders_back(&mut running).await;
    assert_held(&running, &orders).await;

    reconcile(&running).await;
    assert_eq!(running.stock("LAMP").await.available(), 0);
    assert_selling(&running, &orders).await;
    assert_eq!(running.stock("MUG").await.available(), 98);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_hold_outlasts_restarts_and_a_growing_log_and_a_restore_ends_it() {
    let (mut running, mut nodes, orders) = sold_out_after_a_copy(1).await;
    until_stored(&running).await;
    let lost_index = running.stock("LAMP").await.log_index;
    drop(orders);
    nodes.put_folders_back(&mut running).await;
    for _ in 0..lost_index {
        running.receive("GIFT", "eu-1", 1).await;
    }
    let orders = running.orders(None, &[]).await;
    assert_held(&running, &orders).await;
    orders.run_job("rewind").await;
    drop(orders);
    nodes.restart(&mut running).await;
    let orders = running.orders(None, &[]).await;
    assert_held(&running, &orders).await;
    drop(orders);

    let snapshot = running.save_inventory().await;
    running.restore_inventory(snapshot).await;
    reconcile(&running).await;
    assert_eq!(running.stock("LAMP").await.available(), 0);
    assert_selling(&running, &running.orders(None, &[]).await).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_empty_inventory_sells_once_an_operator_has_accepted_it() {
    let (mut running, mut nodes, orders) = sold_out_after_a_copy(1).await;
    nodes.replace_by_empty_ones(&mut running).await;
    running.receive("LAMP", "eu-1", 5).await;
    running.receive("MUG", "eu-1", 1).await;
    assert_held(&running, &orders).await;

    let reconcile = async |more: &[&str]| {
        let mut command = Command::new(env!("CARGO_BIN_EXE_orders"));
        command
            .args(["reconcile", "--inventory-plaintext"])
            .args(more);
        command.env("INVENTORY", &running.inventory_address);
        command.env("DATABASE_URL", &running.database_url);
        command.env("ORDERS_TIMEOUT_SCALE", "4");
        let done = tokio::task::spawn_blocking(move || command.output());
        done.await.unwrap().unwrap()
    };
    let refused = reconcile(&[]).await;
    assert!(!refused.status.success());
    assert!(String::from_utf8_lossy(&refused.stderr).contains("--since"));
    let now =
        time::OffsetDateTime::now_utc().format(&time::format_description::well_known::Rfc3339);
    let done = reconcile(&["--since", &now.unwrap()]).await;
    assert!(done.status.success(), "{done:?}");
    assert_eq!(running.stock("LAMP").await.available(), 5);
    assert_selling(&running, &orders).await;
}
