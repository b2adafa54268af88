//! Gives the inventory the balances of new gift cards, and finishes what blocks and refunds left.

use std::time::Duration;

use inventory_api::InventoryClient;
use orders_db::{Connections, DatabaseError, Wakeup, within};
use orders_records::gift_cards::Balances;
use storefront_service::jobs::{Job, finish_item};

/// A new gift card works after this time.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// New cards of one pass, and as many others.
const BATCH_SIZE: i64 = 50;

/// Never ends.
pub(crate) async fn run_gift_cards((sql, inventory): (Connections, InventoryClient), job: Job) {
    let balances = Balances {
        sql: &sql,
        inventory: &inventory,
    };
    let due = "(select true from gift_card where not is_active order by created_at limit 1)
        union all (select true from gift_card where due_at <= now() order by due_at limit 1) limit 1";
    Wakeup::on_row(due, POLL_INTERVAL)
        .run(&job, || pass(balances))
        .await;
}

async fn pass(balances: Balances<'_>) -> Result<(), DatabaseError> {
    let issued = sqlx::query_scalar::<_, String>(
        "select id from gift_card where not is_active order by created_at limit $1",
    );
    for card in within(issued.bind(BATCH_SIZE).fetch_all(balances.sql)).await? {
        finish_item(&card, balances.activate(&card).await);
    }
    let due = sqlx::query_scalar::<_, String>(
        "select id from gift_card where due_at <= now() order by due_at limit $1",
    );
    for card in within(due.bind(BATCH_SIZE).fetch_all(balances.sql)).await? {
        finish_item(&card, balances.reconcile(&card).await);
    }
    Ok(())
}
