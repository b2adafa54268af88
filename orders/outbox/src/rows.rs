//! Queries on the tables of the outbox: pending events, the cursor of each sink, and parked events.
//!
//! A relay runs them on the connection that holds the sink's lock. If it loses the lock, it has
//! lost the connection too and cannot write any more.

use sqlx::{Connection, PgConnection};
use storefront_service::events::Place;

use crate::{
    delivered,
    envelope::{PendingEvent, UNKNOWN_TYPE},
    event::EVENT_TYPES,
};

/// Returns a row if any sink lacks an event, or has one to replay.
pub(crate) const HAS_WORK: &str = "
    select true from (select transaction_id, row_id from outbox_sink order by transaction_id, row_id limit 1) slowest,
        lateral (select from outbox where (outbox.transaction_id, id) > (slowest.transaction_id, slowest.row_id)
                 order by outbox.transaction_id, id limit 1) next
    union all select true from outbox_parked where is_replayed limit 1";

/// Tries to lock a sink. PostgreSQL releases the lock when the connection closes.
pub(crate) async fn lock(sql: &mut PgConnection, sink: &str) -> Result<bool, sqlx::Error> {
    let taken = sqlx::query_scalar!(
        r#"select pg_try_advisory_lock(hashtextextended('outbox sink ' || $1::text, 0)) as "taken!""#,
        sink
    );
    taken.fetch_one(sql).await
}

/// Makes the stored transaction ids valid after a restore into a new server, whose ids begin again.
/// Otherwise all new events would seem to be delivered. Returns whether that was necessary.
///
/// Each relay calls this before it reads its cursor or deletes events. The sinks then receive the
/// latest events once more.
pub(crate) async fn adopt_new_server(sql: &mut PgConnection) -> Result<bool, sqlx::Error> {
    if !has_ids_from_the_future(sql).await? {
        return Ok(false);
    }
    let mut transaction = sql.begin().await?;
    // Another relay may do the same now.
    sqlx::query!("select pg_advisory_xact_lock(hashtextextended('outbox transaction ids', 0))")
        .execute(&mut *transaction)
        .await?;
    let is_needed = has_ids_from_the_future(&mut transaction).await?;
    if is_needed {
        // The ids of the rows keep the events of an order in order.
        sqlx::query!("update outbox set transaction_id = 0 where transaction_id <> 0")
            .execute(&mut *transaction)
            .await?;
        sqlx::query!("update outbox_sink set transaction_id = 0, row_id = 0, updated_at = now()")
            .execute(&mut *transaction)
            .await?;
        delivered::adopt_new_server(&mut transaction).await?;
    }
    transaction.commit().await?;
    Ok(is_needed)
}

/// Returns whether a cursor or an event has a transaction id that the server has not reached yet.
async fn has_ids_from_the_future(sql: &mut PgConnection) -> Result<bool, sqlx::Error> {
    let found = sqlx::query_scalar!(
        r#"select coalesce(greatest(
               (select transaction_id from outbox_sink order by transaction_id desc limit 1),
               (select transaction_id from outbox order by transaction_id desc, id desc limit 1)
           ) >= pg_snapshot_xmax(pg_current_snapshot())::text::bigint, false) as "found!""#
    );
    found.fetch_one(sql).await
}

/// Returns the cursor of a sink. A new sink starts with the oldest row.
///
/// The first call registers all sinks of this process. Otherwise the first relay could delete
/// events before the other sinks have received them.
pub(crate) async fn cursor(
    sql: &mut PgConnection,
    sink: &str,
    all: &[String],
) -> Result<Place, sqlx::Error> {
    let register = sqlx::query!(
        "insert into outbox_sink (name) select unnest($1::text[]) on conflict (name) do nothing",
        all
    );
    register.execute(&mut *sql).await?;
    let found = sqlx::query_as!(
        Place,
        "select transaction_id, row_id from outbox_sink where name = $1",
        sink
    );
    found.fetch_one(sql).await
}

/// Returns the next rows, but none from the oldest open transaction or a later one. Otherwise the
/// cursor could pass rows that commit late.
pub(crate) async fn waiting(
    sql: &mut PgConnection,
    after: Place,
    limit: i64,
) -> Result<Vec<PendingEvent>, sqlx::Error> {
    let rows = sqlx::query_as!(
        PendingEvent,
        r#"select id as row_id, transaction_id, topic, key, sequence, payload::text as "payload!", created_at from outbox
           where (transaction_id, id) > ($1, $2) and transaction_id < pg_snapshot_xmin(pg_current_snapshot())::text::bigint
           order by transaction_id, id limit $3"#,
        after.transaction_id,
        after.row_id,
        limit,
    );
    rows.fetch_all(sql).await
}

pub(crate) async fn advance(
    sql: &mut PgConnection,
    sink: &str,
    to: Place,
) -> Result<(), sqlx::Error> {
    let update = sqlx::query!(
        "update outbox_sink set transaction_id = $2, row_id = $3, updated_at = now() where name = $1",
        sink,
        to.transaction_id,
        to.row_id,
    );
    update.execute(sql).await.map(drop)
}

/// Returns those of the orders that have parked events.
pub(crate) async fn parked_of(
    sql: &mut PgConnection,
    sink: &str,
    keys: &[String],
) -> Result<Vec<String>, sqlx::Error> {
    let keys = sqlx::query_scalar!(
        "select distinct key from outbox_parked where sink = $1 and key = any($2)",
        sink,
        keys
    );
    keys.fetch_all(sql).await
}

pub(crate) async fn parked_count(sql: &mut PgConnection, sink: &str) -> Result<i64, sqlx::Error> {
    let count = sqlx::query_scalar!(
        r#"select count(*) as "count!" from outbox_parked where sink = $1"#,
        sink
    );
    count.fetch_one(sql).await
}

/// The reason of a row that the sink has not refused itself.
pub(crate) const BEHIND: &str = "an earlier event of the same order is parked";

/// Parks a row and moves the cursor past it, in one transaction. If an operator has meanwhile
/// replayed or dropped the rows that it waits for, this row is replayed too.
pub(crate) async fn park(
    sql: &mut PgConnection,
    sink: &str,
    row: &PendingEvent,
    reason: &str,
) -> Result<(), sqlx::Error> {
    let mut transaction = sql.begin().await?;
    sqlx::query!(
        "insert into outbox_parked (sink, row_id, topic, key, sequence, payload, created_at, reason, is_replayed)
         values ($1, $2, $3, $4, $5, $6::text::jsonb, $7, $8,
                 coalesce((select bool_or(is_replayed) from outbox_parked where sink = $1 and key = $4), $9))
         on conflict (sink, row_id) do nothing",
        sink,
        row.row_id,
        row.topic,
        row.key,
        row.sequence,
        row.payload,
        row.created_at,
        reason,
        reason == BEHIND,
    )
    .execute(&mut *transaction)
    .await?;
    advance(&mut transaction, sink, row.place()).await?;
    transaction.commit().await
}

/// Replays the orders that a relay has parked because it did not know a type.
pub(crate) async fn replay_known_types(
    sql: &mut PgConnection,
    sink: &str,
) -> Result<(), sqlx::Error> {
    let replay = sqlx::query(
        "update outbox_parked set is_replayed = true
         where sink = $1 and key in (select key from outbox_parked where sink = $1 and topic = any($2) and starts_with(reason, $3))",
    );
    let replay = replay.bind(sink).bind(EVENT_TYPES).bind(UNKNOWN_TYPE);
    replay.execute(sql).await.map(drop)
}

/// Returns the parked rows that an operator wants to send again, in order.
pub(crate) async fn replayed(
    sql: &mut PgConnection,
    sink: &str,
    limit: i64,
) -> Result<Vec<PendingEvent>, sqlx::Error> {
    let rows = sqlx::query_as!(
        PendingEvent,
        r#"select row_id, 0::bigint as "transaction_id!", topic, key, sequence, payload::text as "payload!", created_at
           from outbox_parked where sink = $1 and is_replayed order by row_id limit $2"#,
        sink,
        limit,
    );
    rows.fetch_all(sql).await
}

/// Deletes parked rows that the sink has now accepted.
pub(crate) async fn unpark(
    sql: &mut PgConnection,
    sink: &str,
    rows: &[i64],
) -> Result<(), sqlx::Error> {
    let delete = sqlx::query!(
        "delete from outbox_parked where sink = $1 and row_id = any($2)",
        sink,
        rows
    );
    delete.execute(sql).await.map(drop)
}

/// Stops the replay of an order after the sink refused a row again. The later rows of the order
/// stay parked too, unless an operator has meanwhile dropped the refused one.
pub(crate) async fn refused_again(
    sql: &mut PgConnection,
    sink: &str,
    row: &PendingEvent,
    reason: &str,
) -> Result<(), sqlx::Error> {
    let update = sqlx::query!(
        "update outbox_parked set is_replayed = false, reason = case when row_id = $3 then $4 else reason end
         where sink = $1 and key = $2 and exists (select from outbox_parked where sink = $1 and row_id = $3)",
        sink,
        row.key,
        row.row_id,
        reason,
    );
    update.execute(sql).await.map(drop)
}

/// Returns the age in seconds of the oldest row that the sink has not received, or 0 if it has
/// received all.
pub(crate) async fn lag_s(sql: &mut PgConnection, after: Place) -> Result<f64, sqlx::Error> {
    let oldest = sqlx::query_scalar!(
        r#"select extract(epoch from now() - created_at)::float8 as "age!" from outbox
           where (transaction_id, id) > ($1, $2) order by transaction_id, id limit 1"#,
        after.transaction_id,
        after.row_id,
    );
    Ok(oldest.fetch_optional(sql).await?.unwrap_or(0.0).max(0.0))
}
