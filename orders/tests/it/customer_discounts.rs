//! Discounts for the first order, and with a number of uses for each customer.

use inventory_api::{LineRequest, OutcomeCode, PurchaseRequest};
use local_servers::{Postgres, free_port};
use serde_json::{Value, json};
use storefront_types::{Quantity, ReservationId, Sku};
use test_support::ServiceProcess;
use uuid::Uuid;

use super::{
    coupon_limits::cancel,
    outage::stop,
    running::{Running, Shopper, TOKEN, answer, context, eventually},
};

/// Ten percent off the order, with this condition.
async fn discount(running: &Running, orders: &ServiceProcess, code: &str, conditions: Value) {
    let discount = json!({"id": code, "code": code, "effect": {"kind": "order", "off": {"ppm": 100_000}}, "conditions": conditions});
    let request = running
        .http
        .post(format!("{}/admin/v1/discounts", orders.url()))
        .bearer_auth(&*TOKEN)
        .json(&discount);
    let (status, created) = answer(request).await;
    assert_eq!(status, 201, "{created}");
}

fn account(running: &Running, orders: &ServiceProcess) -> Shopper {
    Shopper {
        token: running.account_token(),
        ..Shopper::guest(running, orders)
    }
}

async fn enter(shopper: &Shopper, code: &str) -> (u16, Value) {
    answer(shopper.post("/v1/cart/coupons", &json!({"code": code}))).await
}

/// Enters a code that the service may not know yet.
async fn with_code(shopper: &Shopper, code: &str) -> Value {
    eventually("the code to work", async || {
        let (status, cart) = enter(shopper, code).await;
        (status == 200).then_some(cart)
    })
    .await
}

async fn refused(shopper: &Shopper, code: &str, reason: &str) {
    shopper.fill(&[("LAMP", 1)]).await;
    let (status, problem) = enter(shopper, code).await;
    assert_eq!(status, 409, "{problem}");
    assert_eq!(problem["reason"]["kind"], reason, "{problem}");
}

/// Buys the cart at the price of a new quote.
async fn buy_at_quote(shopper: &Shopper) -> (u16, Value) {
    let to = json!({"delivery_address": {"country": "DE"}});
    let (status, quote) = answer(shopper.post("/v1/checkout/quote", &to)).await;
    assert_eq!(status, 200, "{quote}");
    answer(shopper.checkout(json!({"quote_id": quote["quote_id"]}))).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_first_order_is_cheaper_once_for_each_customer() {
    let (running, orders) = Running::with_stock().await;
    // Settings load once a second. When the last code works, the service knows both.
    for code in ["HELLO", "WELCOME"] {
        discount(&running, &orders, code, json!({"first_order": true})).await;
    }
    let ann = account(&running, &orders);
    ann.fill(&[("LAMP", 1)]).await;
    assert_eq!(with_code(&ann, "WELCOME").await["total"]["amount"], 1_800);
    let (status, order) = buy_at_quote(&ann).await;
    assert_eq!(status, 201, "{order}");
    assert_eq!(order["total"]["amount"], 1_800);
    refused(&ann, "WELCOME", "first_order_only").await;
    refused(&ann, "HELLO", "first_order_only").await;

    // Somebody who bought without the code is no new customer either. Guests must sign in.
    let bob = account(&running, &orders);
    bob.buy(&[("LAMP", 1)]).await;
    refused(&bob, "WELCOME", "first_order_only").await;
    let guest = Shopper::guest(&running, &orders);
    refused(&guest, "WELCOME", "first_order_only").await;

    // A cancelled order does not count, also for a cart that was refused.
    let eve = account(&running, &orders);
    eve.fill(&[("LAMP", 1)]).await;
    let (_, order) = buy_at_quote(&eve).await;
    refused(&eve, "WELCOME", "first_order_only").await;
    cancel(&running, &orders, order["id"].as_str().unwrap()).await;
    with_code(&eve, "WELCOME").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn two_checkouts_at_the_same_time_cannot_share_the_last_use() {
    let (running, orders) = Running::with_stock().await;
    let twice = json!({"max_uses_per_customer": 2});
    discount(&running, &orders, "TWICE", twice).await;
    let guest = Shopper::guest(&running, &orders);
    let ann = account(&running, &orders);
    ann.fill(&[("LAMP", 1)]).await;
    with_code(&ann, "TWICE").await;
    refused(&guest, "TWICE", "customer_limit").await;
    assert_eq!(buy_at_quote(&ann).await.0, 201);

    ann.fill(&[("LAMP", 1)]).await;
    with_code(&ann, "TWICE").await;
    let to = json!({"delivery_address": {"country": "DE"}});
    let (_, quote) = answer(ann.post("/v1/checkout/quote", &to)).await;
    assert_eq!(quote["total"]["amount"], 1_800);
    // Another region sells at the same time.
    let mut sql = running.sql().await;
    let counted: String = sqlx::query_scalar("select sku from order_item where position < 0")
        .fetch_one(&mut sql)
        .await
        .unwrap();
    let line = LineRequest {
        sku: Sku::parse(&counted).unwrap(),
        quantity: Quantity::new(1).unwrap(),
        locations: Vec::new(),
        may_split: true,
    };
    let other = PurchaseRequest {
        id: ReservationId::new(Uuid::now_v7()),
        lines: vec![line],
        memo: None,
    };
    let sold = running.inventory.purchase(&context(), &other).await;
    assert_eq!(sold.unwrap().outcome, OutcomeCode::Ok);
    let named = json!({"quote_id": quote["quote_id"]});
    let (status, problem) = answer(ann.checkout(named)).await;
    assert_eq!(status, 409, "{problem}");
    assert_eq!(problem["quote"]["total"]["amount"], 2_000, "{problem}");
    let named = json!({"quote_id": problem["quote"]["quote_id"]});
    assert_eq!(answer(ann.checkout(named)).await.0, 201);
    refused(&ann, "TWICE", "customer_limit").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_uses_of_a_customer_are_exact_while_postgresql_is_stopped() {
    let mut running = Running::start().await;
    running.receive("LAMP", "eu-1", 100).await;
    let folder = tempfile::tempdir().unwrap();
    let mode = std::os::unix::fs::PermissionsExt::from_mode(0o755);
    std::fs::set_permissions(folder.path(), mode).unwrap();
    let place = folder.path().join("server");
    let port = free_port().unwrap();
    let mut server = Postgres::start(&place, port, "test", &place.with_extension("log")).unwrap();
    running.timeout_scale = 1;
    running.database_url = server.url("test", "postgres");
    let orders = running.orders(None, &[]).await;
    discount(
        &running,
        &orders,
        "ONCE",
        json!({"max_uses_per_customer": 1}),
    )
    .await;
    let known = account(&running, &orders);
    known.fill(&[("LAMP", 1)]).await;
    with_code(&known, "ONCE").await;
    stop(&mut server);

    for _ in 0..2 {
        let ann = account(&running, &orders);
        ann.fill(&[("LAMP", 1)]).await;
        with_code(&ann, "ONCE").await;
        let (status, order) = buy_at_quote(&ann).await;
        assert_eq!(status, 202, "{order}");
        assert_eq!(order["total"]["amount"], 1_800);
        refused(&ann, "ONCE", "customer_limit").await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_change_counts_although_a_later_one_committed_first() {
    let (running, orders) = Running::with_stock().await;
    discount(&running, &orders, "OLD", json!({})).await;
    let mut slow = running.sql().await;
    let rename = r#"begin; update setting set value = value || '{"code": "NEW"}', version = nextval('setting_version') where id = 'OLD'"#;
    sqlx::raw_sql(rename).execute(&mut slow).await.unwrap();
    discount(&running, &orders, "LATER", json!({})).await;
    for code in ["LATER", "NEW"] {
        let shopper = account(&running, &orders);
        shopper.fill(&[("LAMP", 1)]).await;
        assert_eq!(with_code(&shopper, code).await["total"]["amount"], 1_800);
        sqlx::raw_sql("commit").execute(&mut slow).await.unwrap();
    }
}
