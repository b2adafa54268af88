//! Each shopper whose authorization the shop has voided gets a message.

use std::{collections::HashSet, time::Duration};

use anyhow::Context;
use deploy_api::Topology;
use guarantees::money::check_payer;
use sqlx::{Connection, PgConnection};
use tokio::time::{Instant, sleep};

use super::report::{Guarantee, SaleReport};

const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// `orders` keeps these rows for three days, and `notifications` its messages for seven.
const VOIDED: &str = "
    select order_id::text, exists (select from shop_order where id = order_id)
    from hold_contact where voided is not null";

const TOLD: &str =
    "select event_id from message where kind = 'payment-voided' and event_id = any($1)";

/// Needs a topology that names the database of `notifications`. A void has no timestamp, so the audit
/// waits up to `grace` for a missing message.
pub async fn check_payers(
    topology: &Topology,
    grace: Duration,
    report: &mut SaleReport,
) -> anyhow::Result<()> {
    let urls = ["orders", "notifications"].map(|name| topology.databases.get(name));
    let [Some(orders), Some(notifications)] = urls else {
        return Ok(());
    };
    let mut sql = PgConnection::connect(orders).await?;
    let voided: Vec<(String, bool)> = sqlx::query_as(VOIDED).fetch_all(&mut sql).await?;
    if voided.is_empty() {
        return Ok(());
    }
    let ids = Vec::from_iter(voided.iter().map(|(id, _)| id.as_str()));
    let mut sql = PgConnection::connect(notifications)
        .await
        .context("cannot reach the database of `notifications`")?;
    let began = Instant::now();
    loop {
        let told = sqlx::query_scalar::<_, String>(TOLD).bind(&ids);
        let told: HashSet<String> = told.fetch_all(&mut sql).await?.into_iter().collect();
        let forgotten = voided
            .iter()
            .filter_map(|(id, has_order)| check_payer(id, *has_order, told.contains(id)));
        let forgotten = Vec::from_iter(forgotten);
        if forgotten.is_empty() || began.elapsed() >= grace {
            report.add(Guarantee::Money, forgotten);
            return Ok(());
        }
        sleep(POLL_INTERVAL).await;
    }
}
