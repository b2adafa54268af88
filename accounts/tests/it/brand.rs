//! Browsers show the shop's name beside a passkey.

use axum::{Json, Router, routing::get};
use serde_json::{Value, json};
use test_support::serve_mock;

use super::running::Running;

/// `name` is that in the catalog.
async fn name_of_a_new_passkey(name: &'static str) -> Value {
    let brand = get(move || async move { Json(json!({"name": name})) });
    let catalog = Router::new().route(catalog_api::paths::BRAND, brand);
    let address = serve_mock(catalog).await;
    let running = Running::start_with(&["--catalog", &address, "--shop-name", "First"]).await;
    let (link, _) = running.tool(&["create-owner"]);
    let (_, secret) = link.trim().split_once("secret=").unwrap();
    let path = "/admin/v1/sign-in/invitation/start";
    let invitation = json!({"invitation": secret});
    let started = running.eu.post(path, invitation).await.json();
    started["options"]["publicKey"]["rp"]["name"].clone()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_passkey_has_the_name_from_the_dashboard_or_the_first_one() {
    assert_eq!(name_of_a_new_passkey("Bean There").await, "Bean There");
    assert_eq!(name_of_a_new_passkey("").await, "First");
}
