//! `chaos audit` passes a sound shop, and then names each error that is planted in it.

mod errors;
mod nightly;
mod sales;

use std::{convert::Infallible, process::Command, time::Duration};

use audit::{DEFAULT_GRACE, read_sale};
use deploy::{Payments, Spec};
use deploy_api::ProcessKind;
use futures_util::{StreamExt, stream};
use serde_json::Value;
use test_support::until;

use self::{
    errors::{IN_ORDERS, plant_outside_of_orders},
    sales::{Sale, Shop},
};
use crate::{
    running::{Running, text},
    stores::{beside_orders, sql},
};

/// Concurrent shoppers.
const MAX_CONCURRENCY: usize = 4;

/// Audits without a pause would take a processor away from the shop.
const BETWEEN_AUDITS: Duration = Duration::from_millis(500);

/// Returns the exit code and the report.
fn audit(command: &mut Command) -> (i32, Value) {
    let done = command.args(["--output", "json"]).output().unwrap();
    let report = serde_json::from_slice(&done.stdout);
    let report = report.unwrap_or_else(|_| panic!("{}", text(&done)));
    (done.status.code().unwrap(), report)
}

/// The audit of a shop that the launcher did not start.
fn with_variables_of_orders(running: &Running) -> Command {
    let provider = format!("http://{}", running.address(ProcessKind::Payments));
    let key = running.data("payment.key");
    let mut command = beside_orders(running, "chaos");
    command
        .arg("audit")
        .env("PAYMENTS", "stripe")
        .env("PAYMENT_URL", provider)
        .env("PAYMENT_KEY_FILE", key);
    command
}

async fn keeps_passing(running: &Running) -> Infallible {
    let topology = running.topology();
    loop {
        let report = read_sale(&topology, DEFAULT_GRACE).await.unwrap();
        assert_eq!(report.violations, [], "while the shop sells");
        tokio::time::sleep(BETWEEN_AUDITS).await;
    }
}

/// Returns one order for each error of `IN_ORDERS`.
async fn sell(shop: &Shop<'_>) -> Vec<String> {
    let sales = IN_ORDERS.iter().map(|(sale, ..)| *sale).chain(Sale::SOUND);
    let orders = stream::iter(sales).map(|sale| shop.sell(sale));
    orders.buffered(MAX_CONCURRENCY).collect().await
}

async fn settled(running: &Running) {
    let open = "select (select count(*) from order_effect where done_at is null) + (select count(*) from document_due)
        + (select count(*) from provision where done_at is null) + (select count(*) from payment where state = 'authorised')";
    running.settle().await;
    // A step that failed once is not due before its next attempt.
    until("the background work", async || {
        sql(running, "orders", open) == "0"
    })
    .await;
}

/// Writes what `orders` notes for such a payment, and returns its id.
fn void_a_late_payment(running: &Running) -> String {
    let void = r#"insert into hold_contact (order_id, shopper_id, contact, language, created_at, voided)
        values (gen_random_uuid(), gen_random_uuid(), '{"email": "late@example.org"}', 'en', now(), '{"amount": 500, "currency": "EUR"}')
        returning order_id"#;
    sql(running, "orders", void)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_audit_passes_a_sound_shop_and_names_each_planted_error() {
    let spec = Spec::one_region().unwrap().with_payments(Payments::Sandbox);
    let running = Running::start(spec).await;
    let shop = Shop::open(&running).await;
    let (orders, others) = tokio::select! {
        sold = async { tokio::join!(sell(&shop), errors::sell(&shop)) } => sold,
        never = keeps_passing(&running) => match never {},
    };
    void_a_late_payment(&running);
    settled(&running).await;
    let (code, sound) = audit(&mut running.chaos(&["audit", "--grace", "0s"]));
    assert_eq!(code, 0, "{sound}");
    let payments = sql(&running, "orders", "select count(*) from payment");
    assert_eq!(sound["payments"].to_string(), payments);

    let mut expected = plant_outside_of_orders(&shop, others).await;
    for ((_, kind, statement), order) in IN_ORDERS.iter().zip(orders) {
        let statement = statement.replace("$1", &format!("'{order}'"));
        // A statement returns what the audit has to name, unless that is its order.
        let subject = Some(sql(&running, "orders", &statement)).filter(|told| !told.is_empty());
        expected.push((kind, subject.unwrap_or(order)));
    }

    let (code, report) = audit(&mut with_variables_of_orders(&running));
    assert_eq!(code, 4, "{report}");
    let found = report["differences"].as_array().unwrap();
    expected.retain(|(kind, subject)| {
        let names = |one: &Value| one["order"] == *subject || one["subject"] == *subject;
        !found.iter().any(|one| one["kind"] == *kind && names(one))
    });
    assert_eq!(expected, [], "not in {report:#}");

    // Without `orders`, `notifications` does not hear of this one.
    let forgotten = void_a_late_payment(&running);
    let (code, report) =
        audit(&mut running.chaos(&["audit", "--payments", "none", "--grace", "0s"]));
    let found = report["differences"].as_array().unwrap().iter();
    let payers = found.filter(|one| one["kind"] == "payer_forgotten");
    assert_eq!(
        Vec::from_iter(payers.map(|one| one["order"].clone())),
        [forgotten.as_str()]
    );
    assert_eq!(code, 4, "{report}");
    assert_eq!(report["payments"], Value::Null);
    assert!(report["skipped"].to_string().contains("payment provider"));

    let quick = ["audit", "--payments", "none", "--grace", "0s"];
    let accept = |name: &str| {
        let mut command = running.chaos(&quick);
        command.args(["--reason", "told by phone", "--accept", name]);
        command
    };
    let unknown = accept("payer_forgotten:nobody").output();
    assert_eq!(unknown.unwrap().status.code(), Some(1));
    audit(&mut accept(&format!("payer_forgotten:{forgotten}")));
    let (_, later) = audit(&mut running.chaos(&quick));
    assert_eq!(later["accepted_differences"], 1);
    assert!(!later["differences"].to_string().contains(&forgotten));
}
