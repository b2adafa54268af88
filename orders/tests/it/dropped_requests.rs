//! Drops the future of a writing request after each number of polls. The server would let it
//! finish, so these tests poll the bare routes: a deadline inside a handler or a crash does the same.

use std::{future::poll_fn, pin::pin, task::Poll};

use axum::{Router, body::Body};
use clap::Parser;
use http::Request;
use serde_json::{Value, json};
use sqlx::{AssertSqlSafe, PgConnection};
use storefront_service::{Readiness, jobs::Jobs};
use test_support::{address, until};
use tower::ServiceExt;

use super::{
    paying::{books_balance, key},
    running::{Running, TOKEN, guest_token},
};

const LAMPS: u32 = 1_000;

/// A request that can be repeated with the same key.
struct Call {
    path: String,
    token: String,
    key: String,
    body: Value,
}

fn call(path: &str, token: &str, body: Value) -> Call {
    Call {
        path: path.to_owned(),
        token: token.to_owned(),
        key: key(),
        body,
    }
}

struct Shop {
    running: Running,
    routes: Router,
    sql: PgConnection,
    _jobs: Jobs,
}

impl Shop {
    async fn start() -> Self {
        #[derive(Parser)]
        struct Line {
            #[command(flatten)]
            args: orders::ServeArgs,
        }
        let running = Running::start().await;
        running.receive("LAMP", "eu-1", LAMPS).await;
        let keys = running.folder.path().join("token-keys");
        let Line { args } = Line::parse_from([
            "orders",
            "--region=eu",
            "--inventory-plaintext",
            "--reconcile-after-ms=300",
            &format!("--redis-url={}", running.redis_url),
            &format!("--database-url={}", running.database_url),
            &format!("--inventory={}", running.inventory_address),
            &format!("--catalog={}", running.catalog),
            &format!("--token-keys-file={}", keys.display()),
        ]);
        let readiness = Readiness::new(&["database"]);
        let (routes, jobs) = orders::assemble(&args, &readiness).unwrap();
        until("the schema", async || readiness.is_ready()).await;
        Self {
            sql: running.sql().await,
            running,
            routes,
            _jobs: jobs,
        }
    }

    async fn send(&self, call: &Call) -> (u16, Value) {
        let request = Request::post(&call.path)
            .header("authorization", format!("Bearer {}", call.token))
            .header("idempotency-key", &call.key)
            .header("content-type", "application/json")
            .body(Body::from(call.body.to_string()));
        let response = self.routes.clone().oneshot(request.unwrap()).await.unwrap();
        let status = response.status().as_u16();
        let body = axum::body::to_bytes(response.into_body(), usize::MAX).await;
        (status, serde_json::from_slice(&body.unwrap()).unwrap())
    }

    async fn succeed(&self, call: &Call) -> Value {
        let (status, body) = self.send(call).await;
        assert!(status < 300, "{}: {body}", call.path);
        body
    }

    /// Returns whether the request ended within these polls.
    async fn drop_after(&mut self, polls: usize, call: &Call) -> bool {
        let has_ended = {
            let mut request = pin!(self.succeed(call));
            let mut left = polls;
            poll_fn(|context| {
                left -= 1;
                match request.as_mut().poll(context) {
                    Poll::Pending if left > 0 => Poll::Pending,
                    polled => Poll::Ready(polled.is_ready()),
                }
            })
            .await
        };
        assert!(polls > 1 || !has_ended, "nothing was dropped");
        let open = "pg_stat_activity where datname = current_database() and state like 'idle in transaction%'";
        until("no open transaction", async || {
            self.count(&[open]).await == [0]
        })
        .await;
        has_ended
    }

    /// Counts committed rows, in one snapshot.
    async fn count(&mut self, rows: &[&str]) -> Vec<i64> {
        let counts: Vec<String> = rows
            .iter()
            .map(|rows| format!("(select count(*) from {rows})"))
            .collect();
        let query =
            sqlx::query_scalar(AssertSqlSafe(format!("select array[{}]", counts.join(","))));
        query.fetch_one(&mut self.sql).await.unwrap()
    }

    /// The dropped request writes all of these rows or none, and with its retry each of them once.
    async fn is_atomic(&mut self, polls: usize, call: &Call, rows: &[&str]) -> bool {
        let before = self.count(rows).await;
        let whole: Vec<i64> = before.iter().map(|count| count + 1).collect();
        let has_ended = self.drop_after(polls, call).await;
        let after = self.count(rows).await;
        assert!(
            after == before || after == whole,
            "{polls} polls: {before:?} became {after:?}"
        );
        let retried = self.send(call).await;
        assert_eq!(self.count(rows).await, whole, "{polls} polls: {retried:?}");
        has_ended
    }

    async fn checkout(&self) -> Call {
        let token = guest_token();
        let add = call(
            "/v1/cart/add",
            &token,
            json!({"sku": "LAMP", "quantity": 1}),
        );
        until("a price", async || self.send(&add).await.0 == 200).await;
        call(
            "/v1/orders/checkout",
            &token,
            json!({"delivery_address": address("Berlin")}),
        )
    }

    /// Returns the id of a new order, and the token of its shopper.
    async fn order(&self) -> (String, String) {
        let checkout = self.checkout().await;
        let order = self.succeed(&checkout).await;
        (order["id"].as_str().unwrap().to_owned(), checkout.token)
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_dropped_checkout_buys_once_or_not_at_all() {
    let mut shop = Shop::start().await;
    let mut checkouts = Vec::new();
    for polls in 1.. {
        checkouts.push(shop.checkout().await);
        if shop.drop_after(polls, &checkouts[polls - 1]).await {
            break;
        }
    }
    books_balance(&shop.running, "LAMP", LAMPS.into()).await;
    for checkout in &checkouts {
        shop.succeed(checkout).await;
    }
    let orders = books_balance(&shop.running, "LAMP", LAMPS.into()).await;
    assert_eq!(orders.len(), checkouts.len());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_dropped_cancellation_is_whole_or_absent() {
    let mut shop = Shop::start().await;
    let rows = [
        "shop_order where status = 'cancelled'",
        "order_transition",
        "order_effect where body ->> 'sku' = 'LAMP'",
    ];
    for polls in 1.. {
        let (id, token) = shop.order().await;
        let cancel = call(&format!("/v1/orders/{id}/cancel"), &token, json!({}));
        if shop.is_atomic(polls, &cancel, &rows).await {
            break;
        }
    }
    until("all lamps back", async || {
        shop.running.stock("LAMP").await.on_hand() == u64::from(LAMPS)
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_dropped_refund_is_whole_or_absent() {
    let mut shop = Shop::start().await;
    for polls in 1.. {
        let (id, _) = shop.order().await;
        let path = |step| format!("/admin/v1/orders/{id}/{step}");
        shop.succeed(&call(&path("pay"), &TOKEN, json!({}))).await;
        let refund = call(
            &path("refund"),
            &TOKEN,
            json!({"amount": {"amount": 100, "currency": "USD"}}),
        );
        if shop
            .is_atomic(polls, &refund, &["order_transition", "order_effect"])
            .await
        {
            break;
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_dropped_change_of_settings_is_whole_or_absent() {
    let mut shop = Shop::start().await;
    for polls in 1.. {
        let discount = json!({"id": format!("sale-{polls}"), "effect": {"kind": "order", "off": {"ppm": 1_000}}});
        let create = call("/admin/v1/discounts", &TOKEN, discount);
        if shop
            .is_atomic(polls, &create, &["setting", "audit_entry"])
            .await
        {
            break;
        }
    }
}
