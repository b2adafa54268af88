//! A merchant's shop with real orders, and all that the merchant and the shoppers see of it.

use std::collections::BTreeMap;

use deploy::{Payments, Spec};
use deploy_api::ProcessKind;
use serde_json::{Value, json};
use test_support::{eventually, until};
use time::{Duration, OffsetDateTime};

use crate::{running::Running, shop::Api, stores::sql};

pub(crate) const ORDERS: ProcessKind = ProcessKind::Orders;
pub(crate) const CATALOG: ProcessKind = ProcessKind::Catalog;

/// Lists and reports of `orders`.
const LISTS: [&str; 13] = [
    "stock",
    "held-stock",
    "orders",
    "orders?status=paid",
    "buyers",
    "tasks",
    "late-parts",
    "awaited-payments",
    "gift-cards",
    "balances",
    "payouts",
    "sales?{period}",
    "sales/products?{period}",
];

const PAGES: [&str; 5] = [
    "/v1/products",
    "/v1/products?q=chaos",
    "/v1/products/calm-1/related",
    "/internal/v1/sitemaps/0",
    "/internal/v1/google-feed?shop_url=https://shop.example",
];

/// Database, name and statement. Sign-in codes and the notices to the test seller belong to no order,
/// and go to the reserved domain `shopper.example`.
#[rustfmt::skip]
const TABLES: [(&str, &str, &str); 9] = [
    ("orders", "documents", "select kind, number, order_id from document union all select kind, number, order_id from seller_document order by 1, 2"),
    ("orders", "document numbers", "select kind, last from document_number order by 1"),
    ("orders", "events", "select key, sequence from outbox union select key, sequence from outbox_delivered order by 1, 2"),
    ("orders", "bookings", "select id from booking order by 1"),
    ("orders", "accounts of sellers", "select seller from ledger_account order by 1"),
    ("orders", "uses of discounts", "select count(*) from order_item where sku = 'coupon:opening'"),
    ("orders", "late payments", "select order_id from hold_contact where contact ->> 'email' like '%@shopper.example' order by 1"),
    ("catalog", "recommendations", "select count(*) from purchase"),
    ("notifications", "messages", "select id from message where data ? 'order_id' or recipient not like '%@shopper.example' order by 1"),
];

/// A shop with a limited automatic discount, and one paid order.
pub(crate) async fn open(spec: Spec) -> Running {
    let running = Running::of(spec.with_payments(Payments::Sandbox)).await;
    let effect = json!({"kind": "order", "off": {"ppm": 100_000}});
    let discount = json!({"id": "opening", "max_redemptions": 100, "effect": effect});
    running.staff(ORDERS).command("discounts", &discount).await;
    let (status, order) = buy(&running, &["CALM-1"], None).await;
    assert_eq!(status, 201, "{order}");
    booked(&running, 1).await;
    // Any later effect of this order would look like that of a drill.
    running.settle().await;
    running
}

/// Buys one unit of each SKU by card. Returns the first response that is no new price.
pub(crate) async fn buy(running: &Running, skus: &[&str], code: Option<&str>) -> (u16, Value) {
    let api = Api::new(running);
    let shopper = api.register().await;
    for sku in skus {
        shopper.add(sku, 1).await.expect(200);
    }
    if let Some(code) = code {
        let entered = shopper.post("/v1/cart/coupons", json!({"code": code}));
        entered.await.expect_success();
    }
    let mut body =
        json!({"contact": {"email": "ada@example.org"}, "payment_method": "pm_card_visa"});
    eventually("a checkout", async || {
        let (status, answer) = shopper.checkout(body.clone()).key(1).await.parts();
        if answer["quote"]["quote_id"].is_string() {
            body["quote_id"] = answer["quote"]["quote_id"].clone();
            return None;
        }
        Some((status, answer))
    })
    .await
}

/// Waits until this many orders have their invoice, their message and their effect on recommendations.
pub(crate) async fn booked(running: &Running, orders: usize) {
    for (database, table) in [
        ("orders", "document"),
        (
            "notifications",
            "message where data ? 'order_id' and kind = 'order-placed'",
        ),
        ("catalog", "purchase"),
    ] {
        let count = format!("select count(*) from {table}");
        until(&format!("{orders} rows in {table}"), async || {
            sql(running, database, &count) == orders.to_string()
        })
        .await;
    }
    until("the location in the stock list", async || {
        let stock = running.staff(ORDERS).read("stock").await;
        stock["locations"] == json!(["eu-1"])
    })
    .await;
}

pub(crate) struct Books {
    period: String,
    entries: BTreeMap<&'static str, String>,
}

impl Books {
    pub(crate) async fn read(running: &Running) -> Self {
        let today = OffsetDateTime::now_utc().date();
        let period = format!(
            "from={}&to={}",
            today - Duration::DAY,
            today + Duration::days(2)
        );
        let entries = entries(running, &period).await;
        Self { period, entries }
    }

    pub(crate) async fn assert_unchanged(&self, running: &Running, when: &str) {
        let mut changes = String::new();
        for (name, now) in entries(running, &self.period).await {
            let before = &self.entries[name];
            if now != *before {
                changes += &format!("\n{name} was\n{before}\nand is\n{now}");
            }
        }
        assert!(changes.is_empty(), "{when}:{changes}");
    }
}

async fn entries(running: &Running, period: &str) -> BTreeMap<&'static str, String> {
    let mut entries = BTreeMap::new();
    for list in LISTS {
        let path = list.replace("{period}", period);
        let mut page = running.staff(ORDERS).read(&path).await;
        forget_read_times(&mut page);
        entries.insert(list, page.to_string());
    }
    for list in [
        "products?state=published",
        "products/variants?state=published",
    ] {
        let page = running.staff(CATALOG).read(list).await;
        entries.insert(list, page.to_string());
    }
    let catalog = running.client(CATALOG);
    for path in PAGES {
        let text = catalog.get(path).await.expect_success().text;
        entries.insert(path, text.matches("chaos-").count().to_string());
    }
    for (database, name, statement) in TABLES {
        entries.insert(name, sql(running, database, statement));
    }
    entries
}

fn forget_read_times(value: &mut Value) {
    match value {
        Value::Object(members) => {
            members.remove("as_of");
            members.remove("log_index");
            members.values_mut().for_each(forget_read_times);
        }
        Value::Array(items) => items.iter_mut().for_each(forget_read_times),
        _ => {}
    }
}

pub(crate) fn test_orders(running: &Running) -> u32 {
    let count = "select count(*) from shop_order where is_test";
    sql(running, "orders", count).parse().unwrap()
}
