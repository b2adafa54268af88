//! A shop that takes payments, and shoppers who pay.

use std::time::Duration;

use inventory_api::{Reservation, ReservationState};
use serde_json::{Value, json};
use sqlx::Row;
use test_support::{ServiceProcess, Shopper, eventually, eventually_within, until};
use uuid::Uuid;

use super::{
    running::{Running, context, guest_with},
    sandbox::Sandbox,
};

/// Signs the provider's webhooks.
pub(crate) const SECRET: &str = "whsec_of_the_tests_and_nobody_else";

/// Duration of a hold, for tests that wait until it expires.
pub(crate) const HOLD_MS: &str = "3000";

/// Duration of a hold that must not expire before another process has started.
pub(crate) const LONG_MS: &str = "60000";

/// Longer than any test, so the recovery ignores all authorisations.
pub(crate) const NEVER_MS: &str = "600000";

/// After a fault, a capture can wait 30 s for a lease and 30 s for its retry.
const CAPTURE_DEADLINE: Duration = Duration::from_secs(120);

pub(crate) struct Shop {
    pub(crate) running: Running,
    pub(crate) provider: Sandbox,
    /// Milliseconds for which the inventory holds units for a payment.
    pub(crate) hold_ms: &'static str,
    pub(crate) reconcile_after_ms: &'static str,
}

impl Shop {
    pub(crate) fn of(running: Running, provider: Sandbox) -> Self {
        Self {
            running,
            provider,
            hold_ms: HOLD_MS,
            reconcile_after_ms: "500",
        }
    }

    /// Starts everything except `orders`. The provider sends no webhooks.
    pub(crate) async fn at_the_sandbox(units: u32) -> Self {
        let running = Running::start().await;
        running.receive("LAMP", "eu-1", units).await;
        let provider = Sandbox::start(&[]).await;
        Self::of(running, provider)
    }

    /// Starts a shop with one process of `orders`.
    pub(crate) async fn open(units: u32, hold_ms: &'static str) -> (Self, ServiceProcess) {
        let mut shop = Self::at_the_sandbox(units).await;
        shop.hold_ms = hold_ms;
        let orders = shop.orders(None).await;
        (shop, orders)
    }

    pub(crate) async fn orders(&self, fault: Option<&str>) -> ServiceProcess {
        let flags = [
            "--payment-hold-ms",
            self.hold_ms,
            "--payment-reconcile-after-ms",
            self.reconcile_after_ms,
            "--reconcile-after-ms",
            "300",
        ];
        self.orders_with(fault, &flags).await
    }

    /// With the provider, but without the durations of this shop.
    pub(crate) async fn orders_with(&self, fault: Option<&str>, more: &[&str]) -> ServiceProcess {
        let provider = self.provider.flags();
        let mut flags = Vec::from_iter(provider.iter().map(String::as_str));
        flags.extend(more);
        self.running.orders(fault, &flags).await
    }

    /// Returns a shopper with this number of lamps in the cart.
    pub(crate) async fn shopper(&self, orders: &ServiceProcess, units: u32) -> Shopper {
        guest_with(orders, &[("LAMP", units)]).await
    }

    /// Buys one lamp from a process that crashes during the checkout. Returns the shopper and the
    /// id of the cart.
    pub(crate) async fn crash(&self, point: &str, method: &str) -> (Shopper, String) {
        let mut orders = self.orders(Some(point)).await;
        let shopper = self.shopper(&orders, 1).await;
        let cart = shopper.cart().await["id"].as_str().unwrap().to_owned();
        assert!(
            pay(&shopper, &cart, method).await.is_none(),
            "{point} was not reached"
        );
        orders.crashed().await;
        (shopper, cart)
    }

    pub(crate) async fn stage(&self, order: &str) -> String {
        self.provider.stage(order).await
    }

    pub(crate) async fn until_voided(&self, order: &str) {
        until("the void", async || self.stage(order).await == "voided").await;
    }

    /// Waits until the payment has this state, both at the provider and in PostgreSQL.
    pub(crate) async fn comes_to(&self, order: &str, wanted: &str) {
        eventually_within(CAPTURE_DEADLINE, wanted, async || {
            let noted = recorded_payment(&self.running, order).await;
            (self.stage(order).await == wanted && noted.as_deref() == Some(wanted)).then_some(())
        })
        .await;
    }
}

/// Returns the id of the order in a successful response.
pub(crate) fn order_of(answer: &(u16, Value)) -> &str {
    assert_eq!(answer.0, 201, "{}", answer.1);
    answer.1["id"].as_str().unwrap()
}

/// The payment page to which a checkout sends the shopper.
pub(crate) fn page_of(answer: &(u16, Value)) -> String {
    let wanted = (402, "payment-action-required");
    assert_eq!(problem(answer), wanted, "{}", answer.1);
    answer.1["next_action"]["url"].as_str().unwrap().to_owned()
}

pub(crate) fn key() -> String {
    Uuid::new_v4().to_string()
}

/// Buys the cart with a card. `None`: there was no response.
pub(crate) async fn pay(shopper: &Shopper, key: &str, method: &str) -> Option<(u16, Value)> {
    let request = shopper.checkout(json!({"payment_method": method}));
    Some(request.key(key).try_send().await.ok()?.parts())
}

/// Returns the status, and the last part of the problem's type.
pub(crate) fn problem(answer: &(u16, Value)) -> (u16, &str) {
    (
        answer.0,
        answer.1["type"]
            .as_str()
            .unwrap_or_default()
            .rsplit("problems/")
            .next()
            .unwrap(),
    )
}

pub(crate) async fn state(shopper: &Shopper, key: &str) -> Value {
    let path = format!("/v1/orders/checkout/{key}");
    shopper.get(&path).await.json()
}

/// Waits until the checkout has this state.
pub(crate) async fn becomes(shopper: &Shopper, key: &str, wanted: &str) -> Value {
    eventually(wanted, async || {
        Some(state(shopper, key).await).filter(|found| found["state"] == wanted)
    })
    .await
}

/// Waits until the inventory and PostgreSQL agree and no units are on hold. Returns the recorded
/// orders.
pub(crate) async fn books_balance(running: &Running, sku: &str, received: u64) -> Vec<String> {
    eventually("the books to balance", async || {
        let stock = running.stock(sku).await;
        let confirmed = open(running, ReservationState::Confirmed).await;
        let mut sql = running.sql().await;
        let rows = sqlx::query("select order_id, quantity from order_item where sku = $1")
            .bind(sku)
            .fetch_all(&mut sql)
            .await
            .unwrap();
        let sold: u64 = rows
            .iter()
            .map(|row| u64::try_from(row.get::<i64, _>("quantity")).unwrap())
            .sum();
        let balanced =
            stock.reserved() == 0 && confirmed.is_empty() && stock.on_hand() + sold == received;
        balanced.then(|| {
            rows.iter()
                .map(|row| row.get::<Uuid, _>("order_id").to_string())
                .collect()
        })
    })
    .await
}

async fn open(running: &Running, state: ReservationState) -> Vec<Reservation> {
    running
        .inventory
        .reservations(&context(), state, 100, None)
        .await
        .unwrap()
        .items
}

/// Returns the state of an order's payment in PostgreSQL.
pub(crate) async fn recorded_payment(running: &Running, order: &str) -> Option<String> {
    let row = sqlx::query("select state from payment where order_id = $1")
        .bind(order.parse::<Uuid>().unwrap());
    row.fetch_optional(&mut running.sql().await)
        .await
        .unwrap()
        .map(|row| row.get("state"))
}
