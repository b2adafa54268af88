//! An operator asks whether the inventory is ready for this version of `orders`.

use std::{fmt::Display, process::Command};

use axum::{Json, Router, routing::get};
use inventory_api::paths;
use serde_json::Value;
use test_support::free_address;
use tokio::net::TcpListener;

use crate::running::{Running, context};

/// Expects an exit code and a part of the message.
fn says(inventory: impl Display, timeout: &str, code: i32, part: &str) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_orders"));
    command.args(["check-inventory", "--inventory-plaintext"]);
    command.args(["--timeout", timeout]);
    command.env("INVENTORY", inventory.to_string());
    let done = command.output().unwrap();
    let told = String::from_utf8(done.stderr).unwrap();
    assert_eq!(done.status.code(), Some(code), "{told}");
    assert!(told.contains(part), "{told}");
}

/// Names itself as the leader, and has no route for checkouts.
async fn outdated_leader(running: &Running) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let view = running.inventory.cluster(&context()).await.unwrap();
    let view = serde_json::to_string(&view).unwrap();
    let view = view.replace(&running.inventory_address, &address);
    let view: Value = serde_json::from_str(&view).unwrap();
    let cluster = get(move || std::future::ready(Json(view.clone())));
    let routes = Router::new().route(paths::CLUSTER, cluster);
    tokio::spawn(async move { axum::serve(listener, routes).await.unwrap() });
    address
}

#[tokio::test(flavor = "multi_thread")]
async fn only_an_older_inventory_holds_the_upgrade_back() {
    let running = Running::start().await;
    says(&running.inventory_address, "30s", 0, "is ready");
    let outdated = outdated_leader(&running).await;
    says(outdated, "30s", 4, "Upgrade the inventory before `orders`");
}

#[test]
fn orders_may_start_without_a_leader() {
    says(free_address(), "200ms", 0, "No leader");
}
