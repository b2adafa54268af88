//! Checks that each order had each of its effects once.

use std::{path::Path, process::Command};

use anyhow::{Context, ensure};
use deploy::{Programs, Supervisor};
use deploy_api::ProcessKind;
use serde_json::Value;

use super::{queues::connect, receiver::Receiver, traffic::Done};
use crate::figures::Figure;

/// Differences in an error message.
const SHOWN_DIFFERENCES: usize = 5;

const IN_ORDERS: &str = "select
    (select count(*) from shop_order),
    (select count(*) from payment where state = 'captured'),
    (select count(*) from document where kind = 'invoice'),
    (select count(*) from document where kind = 'credit_note'),
    (select count(*) from order_effect where kind = 'refund' and done_at is not null),
    (select count(*) from order_effect where kind = 'restock' and done_at is not null),
    (select count(*) from outbox) + (select count(*) from outbox_delivered)";

const IN_NOTIFICATIONS: &str = "select
    count(distinct recipient) filter (where kind = 'order-placed'),
    count(distinct recipient) filter (where kind = 'order-shipped'),
    count(distinct recipient) filter (where kind in ('order-returned', 'order-refunded')),
    count(*)
    from message where channel = 'contact' and outcome = 'sent'";

pub(super) struct Count {
    name: &'static str,
    found: i64,
    expected: i64,
}

impl Count {
    pub(super) fn figure(&self) -> Figure {
        Figure::new("orders/counts", self.name, self.found as f64, "").exactly(self.expected as f64)
    }
}

/// Call this when the queues are empty.
pub(super) async fn counts(
    supervisor: &Supervisor,
    done: Done,
    receiver: &Receiver,
) -> anyhow::Result<Vec<Count>> {
    let mut sql = connect(supervisor, "orders").await?;
    let (orders, captures, invoices, credit_notes, refunds, restocks, events) =
        sqlx::query_as(IN_ORDERS).fetch_one(&mut sql).await?;
    let mut sql = connect(supervisor, "notifications").await?;
    let (confirmed, told_of_parcel, told_of_refund, sent) =
        sqlx::query_as(IN_NOTIFICATIONS).fetch_one(&mut sql).await?;
    let mailbox = supervisor.topology().http_of(ProcessKind::Mailbox).pop();
    let mailbox = mailbox.context("the shop has no mailbox")?;
    let inbox = reqwest::get(format!("http://{mailbox}/v1/messages")).await?;
    let received = inbox.json::<Value>().await?["received"].as_i64();
    let received = received.context("the mailbox does not count its messages")?;
    let (different_events, calls) = receiver.counts();
    let counts = [
        ("orders", orders, done.bought),
        ("captures", captures, done.bought),
        ("invoices", invoices, done.bought),
        ("confirmations", confirmed, done.bought),
        ("e-mails about a parcel", told_of_parcel, done.shipped),
        ("refunds", refunds, done.refunded),
        ("restocks", restocks, done.refunded),
        ("credit notes", credit_notes, done.refunded),
        ("e-mails about a refund", told_of_refund, done.refunded),
        ("e-mails at the mail server", received, sent),
        (
            "events at the webhook",
            different_events.try_into()?,
            events,
        ),
        ("calls of the webhook", calls.try_into()?, events),
    ];
    let count = |(name, found, expected)| Count {
        name,
        found,
        expected,
    };
    Ok(counts.map(count).into())
}

pub(super) fn check(counts: &[Count]) -> anyhow::Result<()> {
    let wrong = counts.iter().filter(|count| count.found != count.expected);
    let text = |count: &Count| format!("{} {} of {}", count.name, count.found, count.expected);
    let wrong = Vec::from_iter(wrong.map(text));
    ensure!(wrong.is_empty(), "wrong counts: {}", wrong.join(", "));
    Ok(())
}

/// Compares PostgreSQL with the inventory and with the provider.
pub(super) fn audit(programs: &Programs, topology: &Path, done: Done) -> anyhow::Result<()> {
    let output = Command::new(programs.path("chaos"))
        .args(["audit", "--output", "json", "--grace", "0s", "--topology"])
        .arg(topology)
        .output()?;
    let report: Value = serde_json::from_slice(&output.stdout)
        .with_context(|| String::from_utf8_lossy(&output.stderr).into_owned())?;
    let differences = report["differences"].as_array().into_iter().flatten();
    let first = Value::from_iter(differences.take(SHOWN_DIFFERENCES).cloned());
    ensure!(output.status.success(), "the audit disagrees: {first}");
    for counted in ["orders", "payments"] {
        ensure!(
            report[counted] == done.bought,
            "the audit compared {} {counted} of {}",
            report[counted],
            done.bought
        );
    }
    Ok(())
}
