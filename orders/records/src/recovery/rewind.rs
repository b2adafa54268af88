//! Notices that PostgreSQL went back in time, and records the lost orders again from the memos that
//! the inventory keeps.
//!
//! Each new incarnation of the database is compared with the inventory. Until then, the trigger
//! `hold_after_rewind` holds licence keys and invoice numbers.

use std::time::Duration;

use anyhow::ensure;
use futures_util::future::try_join_all;
use inventory_api::{DEFAULT_DEADLINE, InventoryClient, Reservation};
use orders_db::{Connections, within};
use sqlx::{Connection, PgConnection};
use storefront_service::{background_context, jobs::Job};
use time::OffsetDateTime;
use uuid::Uuid;

use super::orders::record;
use crate::OrderStore;

const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// A comparison reads the orders of this time before the last state that the database knows.
const CHECKPOINT_INTERVAL: Duration = Duration::from_secs(60);

/// The clocks of PostgreSQL and the inventory differ by less.
const MAX_SKEW: Duration = Duration::from_secs(60);

const NOTE: &str = "The database lost this order in a restore or a failover, and the shop recorded it again as it was placed. \
    Before you ship it, check whether it was already shipped, cancelled or refunded.";

const ADD_NOTES: &str = "
    insert into order_note (order_id, number, command_key, actor, text)
    select id, coalesce((select max(number) from order_note where order_id = shop_order.id), 0) + 1, 'restored', 'shop', $1
    from restored_order join shop_order on id = order_id
    on conflict do nothing";

/// Shoppers of the lost time already have the first free keys, in the order of their purchases. So
/// they get them again before any later shopper can. An order that seems unpaid may have been paid.
const GIVE_KEYS_AGAIN: &str = "
    with waiting as (
        select order_id as id from restored_order
        union select order_id from provision where done_at is null
        union select id from shop_order where placed_at >= $1
    ), wanted as (
        select id, sku, row_number() over (partition by sku order by placed_at, id) as nth
        from waiting join shop_order using (id) join order_item item on item.order_id = id,
            generate_series(1, quantity - (select count(*) from licence_key where order_id = item.order_id and sku = item.sku))
        where exists (select from licence_key where sku = item.sku) and status <> 'cancelled'
            and not exists (select from provision where order_id = item.order_id and done_at is not null)
    ), free as (
        select id, sku, row_number() over (partition by sku order by id) as nth
        from licence_key where order_id is null and sku in (select sku from wanted)
    )
    update licence_key set order_id = wanted.id from free join wanted using (sku, nth) where licence_key.id = free.id";

#[derive(Clone)]
pub(crate) struct RewindGuard {
    pub(crate) sql: Connections,
    pub(crate) store: OrderStore,
    pub(crate) inventory: InventoryClient,
}

#[derive(sqlx::FromRow)]
struct Checkpoint {
    incarnation: Option<String>,
    checked_until: OffsetDateTime,
    inventory_term: i64,
    current: String,
    now: OffsetDateTime,
    restored: i64,
}

impl RewindGuard {
    /// Never ends.
    pub(crate) async fn run(self, job: Job) {
        job.every(POLL_INTERVAL, || self.pass()).await;
    }

    async fn pass(&self) -> anyhow::Result<()> {
        let read = sqlx::query_as::<_, Checkpoint>(
            "select incarnation, checked_until, inventory_term, database_incarnation() as current, now(),
                 (select count(*) from restored_order) as restored
             from rewind_guard",
        );
        let last = within(read.fetch_one(&self.sql)).await?;
        self.inventory
            .require_term(last.inventory_term.cast_unsigned());
        metrics::gauge!("orders_restored_orders").set(last.restored as f64);
        match &last.incarnation {
            Some(known) if *known != last.current => self.compare(&last).await?,
            Some(_) if last.now < last.checked_until + CHECKPOINT_INTERVAL => {}
            _ => {
                within(async { save(&mut *self.sql.acquire().await?, &last).await }).await?;
            }
        }
        ensure!(
            last.restored == 0,
            "PostgreSQL went back in time, and the shop recorded {} orders again. Invoices wait for `orders resume`",
            last.restored
        );
        Ok(())
    }

    async fn compare(&self, last: &Checkpoint) -> anyhow::Result<()> {
        // An order that the former primary confirmed may still be on its way to the inventory.
        tokio::time::sleep(DEFAULT_DEADLINE).await;
        let since = last.checked_until - MAX_SKEW;
        let context = background_context();
        let mut cursor = None;
        while let Some(page) = self
            .inventory
            .kept_memos(&context, since, cursor.as_deref())
            .await?
        {
            self.record_missing(&page.items).await?;
            cursor = page.next_cursor;
            if cursor.is_none() {
                break;
            }
        }
        Ok(within(self.end_hold(last, since)).await?)
    }

    async fn record_missing(&self, kept: &[Reservation]) -> anyhow::Result<()> {
        let ids: Vec<Uuid> = kept.iter().map(|kept| kept.id.uuid()).collect();
        // First the list, so that no crash hides a loss.
        let list = sqlx::query_scalar::<_, Uuid>(
            "with listed as (
                 insert into restored_order select id from unnest($1::uuid[]) as kept (id)
                 where (select true from shop_order where id = kept.id limit 1) is null
                 on conflict do nothing returning order_id
             )
             select order_id from listed union select order_id from restored_order where order_id = any($1)",
        );
        let missing = within(list.bind(ids).fetch_all(&self.sql)).await?;
        let missing = kept.iter().filter(|kept| missing.contains(&kept.id.uuid()));
        let recorded = try_join_all(missing.map(|kept| record(&self.store, kept))).await?;
        if !recorded.is_empty() {
            tracing::error!(
                orders = recorded.len(),
                "PostgreSQL went back in time; recorded lost orders again"
            );
        }
        Ok(())
    }

    async fn end_hold(&self, last: &Checkpoint, since: OffsetDateTime) -> sqlx::Result<()> {
        let mut sql = self.sql.acquire().await?;
        let mut transaction = sql.begin().await?;
        if save(&mut transaction, last).await? {
            // The database may also lack payouts that were sent.
            let hold_payouts = sqlx::query(
                "update payout_guard set checked_table = null where exists (select from restored_order)",
            );
            if hold_payouts
                .execute(&mut *transaction)
                .await?
                .rows_affected()
                > 0
            {
                let notes = sqlx::query(ADD_NOTES).bind(NOTE);
                notes.execute(&mut *transaction).await?;
                let keys = sqlx::query(GIVE_KEYS_AGAIN).bind(since);
                keys.execute(&mut *transaction).await?;
            }
        }
        transaction.commit().await
    }
}

/// Saves that the database was whole when `last` was read. Returns false if it has changed again, or
/// if another instance was faster.
async fn save(sql: &mut PgConnection, last: &Checkpoint) -> sqlx::Result<bool> {
    let save = sqlx::query(
        "update rewind_guard set incarnation = $1, checked_until = $2
         where database_incarnation() = $1 and incarnation is not distinct from $3",
    );
    let save = save.bind(&last.current).bind(last.now);
    let saved = save.bind(&last.incarnation).execute(sql).await?;
    Ok(saved.rows_affected() > 0)
}
