//! Colleagues and API keys of sellers.

use std::collections::HashMap;

use axum::{Json, Router, extract::Query, routing::get};
use serde_json::{Value, json};
use test_support::{Staff, serve_mock};
use uuid::Uuid;

use super::{
    running::Running,
    staff::{exchange, hire, holder},
};

/// Signs a colleague in without a passkey. The secret of the session is their id.
async fn sign_in(running: &Running, id: &str) {
    let begin = "insert into staff_session (hash, staff_id) values (sha256(convert_to($1, 'UTF8')), $1::uuid)";
    let begin = sqlx::query(begin).bind(id);
    begin.execute(&mut running.sql().await).await.unwrap();
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("{value}"))
}

/// Starts `accounts` with a catalog in which only the seller `fraud` is blocked.
async fn start() -> Running {
    let holds = async |Query(query): Query<HashMap<String, String>>| {
        let block = json!({"seller": "fraud", "reason": "blocked", "id": Uuid::nil()});
        Json(Vec::from_iter(
            (query["seller"] == "fraud").then_some(block),
        ))
    };
    let catalog = Router::new().route(catalog_api::paths::SELLER_HOLDS, get(holds));
    let address = serve_mock(catalog).await;
    Running::start_with(&["--catalog", &address]).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_blocked_seller_gives_nobody_access() {
    let running = start().await;
    let owner = hire(&running).await;
    let person = |name: &str| json!({"name": name, "email": format!("{name}@example.org"), "role": "seller", "seller": "fraud"});
    let invited = owner.post("staff", person("eve")).await.expect(201).json();
    let eve = text(&invited["colleague"]["id"]);
    sign_in(&running, eve).await;
    let eve = holder(&running, &exchange(&running, eve, "").await.json());
    let key = json!({"name": "Till", "permissions": ["stock"], "days": 1});
    for (path, body) in [("staff", person("bob")), ("api-keys", key)] {
        let problem = eve.post(path, body).await.expect(403).json();
        assert!(text(&problem["detail"]).contains("blocked"), "{problem}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_seller_invites_and_removes_only_its_own_colleagues() {
    let running = start().await;
    let owner = hire(&running).await;
    let ada =
        json!({"name": "Ada", "email": "ada@example.org", "role": "seller", "seller": "oilmill"});
    let first = owner.post("staff", &ada).await.json();
    let again = owner.post("staff", &ada).await.json();
    assert_eq!(again["colleague"], first["colleague"]);
    assert_ne!(again["invitation"], first["invitation"]);

    let ada = text(&first["colleague"]["id"]);
    sign_in(&running, ada).await;
    let token = exchange(&running, ada, "?as_role=owner").await.json();
    assert_eq!(token["seller"], "oilmill");
    exchange(&running, ada, "?as_seller=pottery")
        .await
        .expect(403);
    let seller = holder(&running, &token);
    let bob = |role: &str| json!({"name": "Bob", "email": "bob@example.org", "role": role});
    seller.post("staff", bob("packer")).await.expect(400);
    let bob = seller.post("staff", bob("seller")).await.json();
    assert_eq!(bob["colleague"]["seller"], "oilmill");
    let colleagues = seller.read("staff").await;
    assert_eq!(colleagues["items"].as_array().unwrap().len(), 2);

    let key = |permission: &str| json!({"name": "Till", "permissions": [permission], "days": 1});
    seller.post("api-keys", key("customers")).await.expect(403);
    let key = seller.post("api-keys", key("stock")).await.json();
    let of_key = exchange(&running, text(&key["secret"]), "").await.json();
    assert_eq!(of_key["seller"], "oilmill");

    let boss = Uuid::from_u128(7).to_string();
    let remove = |staff: &Staff, id: &str| staff.delete(&format!("staff/{id}"));
    remove(&seller, &boss).await.expect(404);
    sign_in(&running, &boss).await;
    let acting = exchange(&running, &boss, "?as_seller=oilmill").await.json();
    assert_eq!(acting["own_role"], "owner");
    remove(&holder(&running, &acting), ada).await.expect(204);
    exchange(&running, ada, "").await.expect(401);
    remove(&seller, text(&bob["colleague"]["id"]))
        .await
        .expect(401);
}
