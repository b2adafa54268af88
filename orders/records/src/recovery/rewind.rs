//! Notices that PostgreSQL went back in time, and repairs what the inventory still knows.
//!
//! A checkpoint follows each write within a second, and the inventory keeps the newest one as its
//! watermark. Each new incarnation of the database is compared with that. Until then, invoice numbers,
//! licence keys, restocks and shipments wait.

mod ledger;

use std::time::Duration;

use anyhow::{Context, bail};
use futures_util::future::try_join_all;
use inventory_api::{DEFAULT_DEADLINE, InventoryClient, Reservation, Watermark};
use orders_db::{Connections, within};
use sqlx::{Connection, Executor, PgConnection, PgExecutor};
use storefront_service::{background_context, jobs::Job};
use time::OffsetDateTime;
use tokio::sync::Mutex;
use uuid::Uuid;

use super::{inventory_position::StoredPosition, loss::Loss, orders::record};
use crate::OrderStore;

const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Even an idle database gets a checkpoint this often, because a comparison reads everything since.
const CHECKPOINT_INTERVAL: Duration = Duration::from_secs(60);

/// Work that began this long before a checkpoint may have committed after it.
const MAX_IN_FLIGHT: Duration = Duration::from_secs(60);

/// A checkpoint waits no longer for the inventory's position.
const POSITION_DEADLINE: Duration = Duration::from_secs(1);

/// The holds after a loss are one transaction, which lists each open order.
const HOLD_DEADLINE: Duration = Duration::from_secs(10 * 60);

const NOTE: &str = "The database lost this order in a restore or a failover, and the shop recorded it again as it was placed.";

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

/// A loss that begins at the same checkpoint as an earlier one includes it.
const ADD_LOSS: &str = "
    insert into database_loss (lost_from, lost_until, unknown_from) values ($1, coalesce($2, now()), $3)
    on conflict (lost_from) do update set unknown_from = coalesce(database_loss.unknown_from, $3)";

const HOLD_OPEN_ORDERS: &str = "
    insert into order_to_hold (order_id, lost_from)
    select id, $1::timestamptz from shop_order
    where status in ('placed', 'paid', 'allocated', 'partly_shipped') and not is_test and recorded_at <= coalesce($2, now())
    union select id, $1 from restored_order join shop_order on id = order_id where not is_test
    on conflict do nothing";

const READ: &str = "
    select incarnation, checked_until, inventory_term, database_incarnation() as current, now(),
        checked_log_time, inventory_position, inventory_resets,
        origin is distinct from database_origin() as is_copy,
        pg_snapshot_xmax(pg_current_snapshot())::text::bigint <> checked_xid + 1 as has_writes,
        (select count(*) from restored_order) as restored,
        exists (select from database_loss where resumed_at is null or reconciled_inventory is not null) as has_loss
    from rewind_guard";

/// Cheap to clone.
#[derive(Clone)]
pub struct RewindGuard {
    sql: Connections,
    store: OrderStore,
    inventory: InventoryClient,
}

#[derive(sqlx::FromRow)]
struct Checkpoint {
    incarnation: Option<String>,
    checked_until: OffsetDateTime,
    checked_log_time: Option<OffsetDateTime>,
    inventory_term: i64,
    #[sqlx(flatten)]
    stored: StoredPosition,
    current: String,
    now: OffsetDateTime,
    /// The database was restored from a dump since the checkpoint.
    is_copy: bool,
    has_writes: bool,
    restored: i64,
    has_loss: bool,
}

/// How far the inventory's log had come before a checkpoint. The stored values stay where it is unknown.
#[derive(Default)]
struct LogMark {
    time: Option<OffsetDateTime>,
    position: Option<String>,
}

/// What PostgreSQL lacks.
struct Gap {
    from: OffsetDateTime,
    /// `None`: it may end now.
    until: Option<OffsetDateTime>,
    /// See [`Loss::unknown_from`].
    unknown_from: Option<OffsetDateTime>,
}

impl RewindGuard {
    pub fn new(sql: Connections, store: OrderStore, inventory: InventoryClient) -> Self {
        Self {
            sql,
            store,
            inventory,
        }
    }

    /// Never ends.
    pub(crate) async fn run(self, job: Job) {
        let unreported = Mutex::new(None);
        let pass = || async { self.pass(&mut *unreported.lock().await).await };
        job.every(POLL_INTERVAL, pass).await;
    }

    /// Compares a new incarnation now. Returns the loss for which the shop waits for an operator.
    /// `lost_since`: the operator knows of a loss that the stores cannot show.
    pub async fn check(&self, lost_since: Option<OffsetDateTime>) -> anyhow::Result<Option<Loss>> {
        let mut last = self.read().await?;
        if !last.is_compared() {
            self.compare(&last).await?;
            last = self.read().await?;
        }
        let mut sql = self.sql.acquire().await?;
        if let Some(from) = lost_since {
            let gap = Gap {
                from,
                until: Some(last.now),
                unknown_from: self.restored_at().await?.map(|at| at.max(from)),
            };
            let mut transaction = sql.begin().await?;
            hold(&mut transaction, &gap).await?;
            transaction.commit().await?;
        }
        Ok(Loss::unresumed(&mut sql).await?)
    }

    async fn read(&self) -> anyhow::Result<Checkpoint> {
        Ok(within(sqlx::query_as(READ).fetch_one(&self.sql)).await?)
    }

    async fn restored_at(&self) -> anyhow::Result<Option<OffsetDateTime>> {
        let placement = self.inventory.placement(&background_context()).await?;
        Ok(placement.restored_at)
    }

    async fn log_mark(&self) -> LogMark {
        let inventory = self.inventory.clone().with_deadline(POSITION_DEADLINE);
        let placement = inventory.placement(&background_context()).await;
        let clock = placement.ok().and_then(|found| found.log_clock);
        let position = inventory.position_to_store();
        LogMark {
            time: clock.map(|of| OffsetDateTime::UNIX_EPOCH + Duration::from_millis(of.applied_ms)),
            position: position.and_then(|position| serde_json::to_string(&position).ok()),
        }
    }

    /// `unreported` is a checkpoint that the inventory lacks.
    async fn pass(&self, unreported: &mut Option<OffsetDateTime>) -> anyhow::Result<()> {
        let mut last = self.read().await?;
        self.inventory
            .require_term(last.inventory_term.cast_unsigned());
        last.stored.recall(&self.inventory);
        last.stored.keep_loss(&self.sql, &self.inventory).await?;
        metrics::gauge!("orders_restored_orders").set(last.restored as f64);
        if !last.is_compared() {
            self.compare(&last).await?;
            last = self.read().await?;
            last.stored.recall(&self.inventory);
            *unreported = last.is_compared().then_some(last.checked_until);
        }
        let age = last.now - last.checked_until;
        // Several instances share this work.
        if last.is_compared()
            && (last.has_writes && age.abs() >= POLL_INTERVAL / 2 || age >= CHECKPOINT_INTERVAL)
        {
            let mark = self.log_mark().await;
            let saved = within(save(&self.sql, &last, last.now, mark)).await?;
            *unreported = saved.filter(|_| last.has_writes).or(*unreported);
        }
        if let Some(at) = *unreported {
            let at_ms = u64::try_from(at.unix_timestamp_nanos() / 1_000_000)?;
            let context = background_context();
            let raised = self
                .inventory
                .raise_watermark(&context, Watermark::new(at_ms));
            raised.await?;
            *unreported = None;
        }
        metrics::gauge!("orders_database_loss").set(u8::from(last.has_loss));
        if last.has_loss || last.restored > 0 {
            let loss = async { Loss::unresumed(&mut *self.sql.acquire().await?).await };
            if let Some(loss) = within(loss).await? {
                bail!("{loss}");
            }
            self.open_inventory().await?;
        }
        Ok(())
    }

    /// Lets the inventory sell after `orders resume`, once it has no blocked balance and no skipped key.
    async fn open_inventory(&self) -> anyhow::Result<()> {
        let reconciled = sqlx::query_scalar::<_, Option<OffsetDateTime>>(
            "select max(reconciled_inventory) from database_loss
             where not exists (select from gift_card where due_at <= now()) and not exists (select from licence_key_receipt where units < 0)",
        );
        let Some(reconciled) = within(reconciled.fetch_one(&self.sql)).await? else {
            return Ok(());
        };
        if self.restored_at().await? == Some(reconciled) {
            self.inventory.reconciled(&background_context()).await?;
        }
        let done = sqlx::query(
            "update database_loss set reconciled_inventory = null where reconciled_inventory <= $1",
        );
        within(done.bind(reconciled).execute(&self.sql)).await?;
        Ok(())
    }

    async fn compare(&self, last: &Checkpoint) -> anyhow::Result<()> {
        let restored_at = self.restored_at().await?;
        let mut from = last.checked_until;
        if last.incarnation.is_none() {
            // The shop is new, or has no checkpoint yet.
            let Some(restored_at) = restored_at else {
                return self.finish(last, None, last.now).await;
            };
            from = restored_at;
        }
        // An order that the former primary confirmed may still be on its way to the inventory.
        tokio::time::sleep(DEFAULT_DEADLINE).await;
        let lost_since = from - MAX_IN_FLIGHT;
        // The inventory lists by its own clock, which may be behind PostgreSQL's.
        let since = lost_since.min(last.checked_log_time.unwrap_or(lost_since));
        let context = background_context();
        let watermark = self.inventory.watermark(&context).await?.at_ms;
        let watermark = OffsetDateTime::UNIX_EPOCH + Duration::from_millis(watermark);
        // Another instance may have finished, and raised the watermark.
        if self.read().await?.is_compared() {
            return Ok(());
        }
        let mut cursor = None;
        loop {
            let page = self
                .inventory
                .kept_memos(&context, since, cursor.as_deref());
            let page = page.await?;
            self.record_missing(&page.items).await?;
            cursor = page.next_cursor;
            if cursor.is_none() {
                break;
            }
        }
        let is_behind = watermark > last.checked_until;
        // The note marks the orders of an earlier loss.
        let has_lost_orders = sqlx::query_scalar::<_, bool>(
            "select exists (select from restored_order join shop_order on id = restored_order.order_id
                            where not exists (select from order_note note where note.order_id = id and command_key = 'restored'))",
        );
        let has_lost_orders = within(has_lost_orders.fetch_one(&self.sql)).await?;
        let is_lost = is_behind || has_lost_orders || (last.is_copy && restored_at.is_some());
        ledger::follow(
            &self.sql,
            &self.inventory,
            since,
            is_lost.then_some(lost_since),
        )
        .await?;
        let gap = is_lost.then(|| Gap {
            from,
            until: (is_behind && restored_at.is_none()).then_some(watermark),
            unknown_from: restored_at.map(|at| at.max(from)),
        });
        self.finish(last, gap, last.now.max(watermark)).await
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

    /// Of several instances, only the first one changes anything.
    async fn finish(
        &self,
        last: &Checkpoint,
        gap: Option<Gap>,
        at: OffsetDateTime,
    ) -> anyhow::Result<()> {
        let finish = async {
            let mut sql = self.sql.acquire().await?;
            let mut transaction = sql.begin().await?;
            if save(&mut *transaction, last, at, LogMark::default())
                .await?
                .is_some()
                && let Some(gap) = &gap
            {
                hold(&mut transaction, gap).await?;
            }
            transaction.commit().await
        };
        if gap.is_none() {
            return Ok(within(finish).await?);
        }
        let finished = tokio::time::timeout(HOLD_DEADLINE, finish).await;
        Ok(finished.context("PostgreSQL has not put the open orders on hold in time")??)
    }
}

impl Checkpoint {
    fn is_compared(&self) -> bool {
        self.incarnation.as_ref() == Some(&self.current)
    }
}

/// Holds what may have happened in the gap: invoice numbers, payouts and shipments.
async fn hold(sql: &mut PgConnection, gap: &Gap) -> sqlx::Result<()> {
    sql.execute("set local storefront.holds_after_rewind = 'no'")
        .await?;
    sql.execute("set local statement_timeout = 0").await?;
    sql.execute("update payout_guard set checked_table = null")
        .await?;
    sqlx::query(ADD_NOTES).bind(NOTE).execute(&mut *sql).await?;
    let keys = sqlx::query(GIVE_KEYS_AGAIN).bind(gap.from - MAX_IN_FLIGHT);
    keys.execute(&mut *sql).await?;
    let orders = sqlx::query(HOLD_OPEN_ORDERS).bind(gap.from).bind(gap.until);
    orders.execute(&mut *sql).await?;
    let loss = sqlx::query(ADD_LOSS).bind(gap.from).bind(gap.until);
    loss.bind(gap.unknown_from).execute(sql).await.map(drop)
}

/// Saves that the database was whole at a time, and returns the checkpoint. `None` if the database has
/// changed again, or if another instance was faster.
async fn save(
    sql: impl PgExecutor<'_>,
    last: &Checkpoint,
    at: OffsetDateTime,
    mark: LogMark,
) -> sqlx::Result<Option<OffsetDateTime>> {
    // The clock of a new primary may be behind. A position replaces only one that the inventory has shown
    // to contain.
    let save = sqlx::query_scalar(
        "update rewind_guard set incarnation = $1, origin = database_origin(), checked_xid = pg_current_xact_id()::text::bigint,
             checked_until = greatest($2, checked_until + interval '1 millisecond'), checked_log_time = coalesce($4, checked_log_time),
             inventory_position = coalesce(case when inventory_position is not distinct from $6 and inventory_resets = $7 then $5 end, inventory_position)
         where database_incarnation() = $1 and incarnation is not distinct from $3 returning checked_until",
    );
    let save = save.bind(&last.current).bind(at).bind(&last.incarnation);
    let save = save.bind(mark.time).bind(mark.position);
    let save = save.bind(&last.stored.inventory_position);
    let save = save.bind(last.stored.inventory_resets);
    save.fetch_optional(sql).await
}
