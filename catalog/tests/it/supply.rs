//! Shipping, tracking and backorders are three independent facts.

use serde_json::json;
use storefront_token::Permission;

use super::setup::{Database, Server};

#[tokio::test]
async fn each_fact_of_a_variant_changes_alone() {
    let database = Database::create().await;
    let server = Server::start(&database).await;
    let staff = server.staff(Permission::ALL);
    let variants =
        json!({"CUP": {"options": ["Cup"]}, "PDF": {"options": ["Guide"], "supply": "download"}});
    let product = json!({"title": "Pottery", "options": ["Kind"], "variants": variants});
    let product = staff.post("products", product).await.expect(201).json();
    let path = format!("products/{}/supply", product["id"].as_str().unwrap());
    let change = async |sku: &str, facts: serde_json::Value| {
        let seen = staff.get(&path).await;
        let change = staff.patch(&path, json!({"variants": {sku: facts}}));
        change.header("if-match", seen.header("etag")).await
    };
    let mut expected = json!({"shipped": true, "tracked": true, "backorders": false});
    for (facts, effect) in [
        (json!({}), json!({})),
        (json!({"backorders": true}), json!({})),
        (json!({"backorder_limit": 5}), json!({})),
        (json!({"shipped": false}), json!({})),
        (
            json!({"backorders": true}),
            json!({"backorder_limit": null}),
        ),
        (json!({"tracked": false}), json!({"backorders": false})),
        (json!({"shipped": true}), json!({})),
        (json!({"tracked": true}), json!({})),
    ] {
        change("CUP", facts.clone()).await.expect(200);
        storefront_service::merge_patch(&mut expected, facts);
        storefront_service::merge_patch(&mut expected, effect);
        assert_eq!(staff.read(&path).await["variants"]["CUP"], expected);
    }
    for (sku, facts) in [
        ("CUP", json!({"tracked": false, "backorders": true})),
        ("CUP", json!({"backorder_limit": 5})),
        ("PDF", json!({"shipped": true})),
        ("MUG", json!({"tracked": false})),
    ] {
        let problem = change(sku, facts).await.expect(400).json();
        assert_eq!(
            problem["invalid_params"][0]["name"],
            format!("variants.{sku}")
        );
    }
}
