//! Keeps delivered events for seven days, for the feed and for readers that fell behind their Redis.
//!
//! They have a table of their own, so that the table in which checkouts write stays small.

use sqlx::PgConnection;
use storefront_service::events::{MissedEvents, MissedRequest, Place};

use crate::{
    envelope::{PendingEvent, message},
    sink::stream_name,
};

/// Maximum number of rows that one statement moves or deletes.
const MOVE_LIMIT: i64 = 5_000;

/// Consumers remember an event for as long, so one that arrives again does no harm.
const KEEP_DAYS: i32 = 7;

/// Rows and bytes of one response. Callers accept 16 MB, and quoting can double an envelope.
const PAGE: i64 = 200;
const PAGE_BYTES: usize = 4 * 1024 * 1024;

/// The transaction id of events that were delivered before a restore into a new server. It sorts
/// them before all others.
const BEFORE_RESTORE: i64 = -1;

/// These events are sorted by their rows, which can differ a little from the order of delivery. So
/// a reader gets this many once more.
const OVERLAP_ROWS: i64 = 1_000;

/// Moves the rows that every sink has received out of the outbox.
pub(crate) async fn keep(sql: &mut PgConnection) -> Result<(), sqlx::Error> {
    let keep = sqlx::query(
        "with slowest as (select transaction_id, row_id from outbox_sink order by transaction_id, row_id limit 1),
         delivered as (
             delete from outbox where id = any(array(
                 select id from outbox
                 where (transaction_id, id) <= ((select transaction_id from slowest), (select row_id from slowest))
                 order by transaction_id, id limit $1))
             returning transaction_id, id, topic, key, sequence, payload, created_at)
         insert into outbox_delivered select * from delivered on conflict do nothing",
    );
    // A stored plan from the time of an empty table would read all of it.
    let keep = keep.persistent(false).bind(MOVE_LIMIT);
    keep.execute(sql).await.map(drop)
}

/// Deletes the first events if they are too old, or if there are more than `max`.
pub(crate) async fn forget(sql: &mut PgConnection, max: i64) -> Result<(), sqlx::Error> {
    let forget = sqlx::query(
        "with bound as (
             select now() - make_interval(days => $1) as before,
                    (select id from outbox_delivered order by transaction_id desc, id desc limit 1) - $2 as last_id),
         oldest as (
             select ctid as place, transaction_id, id, created_at from outbox_delivered order by transaction_id, id
             -- Usually nothing is due, and then the first row shows it.
             limit (select case when created_at < before or id <= last_id then $3 else 0 end
                    from outbox_delivered, bound order by transaction_id, id limit 1)),
         due as (
             select transaction_id, id from oldest, bound where created_at < before or id <= last_id
             order by transaction_id desc, id desc limit 1),
         of_drills as (
             delete from test_event where ctid = any(array(
                 select place from bound, (
                     select ctid as place, created_at from test_event order by transaction_id, id
                     limit coalesce((select case when created_at < before then $3 else 0 end
                                     from test_event, bound order by transaction_id, id limit 1), 0)) first
                 where created_at < before))),
         forgotten as (
             -- For a range with an unknown end, PostgreSQL would read the whole table.
             delete from outbox_delivered where ctid = any(array(
                 select place from oldest where (transaction_id, id) <= (select transaction_id, id from due))))
         insert into outbox_forgotten (transaction_id, row_id) select transaction_id, id from due
         on conflict (is_only) do update set transaction_id = excluded.transaction_id, row_id = excluded.row_id
         -- A full outbox may have dropped later events.
         where (excluded.transaction_id, excluded.row_id) > (outbox_forgotten.transaction_id, outbox_forgotten.row_id)",
    );
    let forget = forget.persistent(false).bind(KEEP_DAYS);
    forget.bind(max).bind(MOVE_LIMIT).execute(sql).await?;
    Ok(())
}

/// Sorts all events before those of a new server, whose transaction ids begin again.
pub(crate) async fn adopt_new_server(sql: &mut PgConnection) -> Result<(), sqlx::Error> {
    for update in [
        "update outbox_delivered set transaction_id = $1 where transaction_id <> $1",
        "update outbox_forgotten set transaction_id = $1",
    ] {
        let update = sqlx::query(update).bind(BEFORE_RESTORE);
        update.execute(&mut *sql).await?;
    }
    sqlx::query("delete from test_event").execute(sql).await?;
    Ok(())
}

/// Returns the next events that were sent to the stream of a region.
pub async fn missed_events(
    sql: &mut PgConnection,
    request: &MissedRequest,
) -> Result<MissedEvents, sqlx::Error> {
    let sink = stream_name(&request.region);
    let bounds = sqlx::query_as(
        "select transaction_id, row_id, pg_snapshot_xmax(pg_current_snapshot())::text::bigint
         from outbox_sink where name = $1",
    );
    let bounds: Option<(i64, i64, i64)> = bounds.bind(&sink).fetch_optional(&mut *sql).await?;
    let Some((transaction_id, row_id, next_transaction)) = bounds else {
        return Ok(MissedEvents::default());
    };
    let sent = Place {
        transaction_id,
        row_id,
    };
    let until = request.until.map_or(sent, |until| until.min(sent));
    let is_from_old_server = request.after.transaction_id >= next_transaction;
    let after = if is_from_old_server {
        Place {
            transaction_id: BEFORE_RESTORE,
            row_id: request.after.row_id.saturating_sub(OVERLAP_ROWS),
        }
    } else {
        request.after
    };
    if after >= until {
        return Ok(MissedEvents::default());
    }
    let mut missed = MissedEvents::default();
    let mut bytes = 0;
    for row in between(sql, &sink, after, until).await? {
        missed.last = Some(row.place());
        // The stream never had an event that cannot be encoded.
        let Ok(encoded) = message(&row) else { continue };
        bytes += encoded.text.len();
        missed.events.push(encoded.text);
        if bytes > PAGE_BYTES {
            break;
        }
    }
    let forgotten = sqlx::query_scalar(
        "select exists (select from outbox_forgotten where (transaction_id, row_id) > ($1, $2))",
    );
    let forgotten = forgotten.bind(after.transaction_id).bind(after.row_id);
    missed.has_forgotten = forgotten.fetch_one(sql).await?;
    Ok(missed)
}

/// Reads both tables with one statement, so that no row escapes while the relay moves it. Parked
/// events are missing, because they wait for an operator.
async fn between(
    sql: &mut PgConnection,
    sink: &str,
    after: Place,
    until: Place,
) -> Result<Vec<PendingEvent>, sqlx::Error> {
    let rows = sqlx::query_as(
        "select id as row_id, transaction_id, topic, key, sequence, payload::text as payload, created_at
         from (select transaction_id, id, topic, key, sequence, payload, created_at from outbox_delivered
               union all
               select transaction_id, id, topic, key, sequence, payload, created_at from outbox) as event
         where (transaction_id, id) > ($1, $2) and (transaction_id, id) <= ($3, $4)
             and not exists (select from outbox_parked where sink = $5 and outbox_parked.row_id = event.id)
         order by transaction_id, id limit $6",
    );
    rows.persistent(false)
        .bind(after.transaction_id)
        .bind(after.row_id)
        .bind(until.transaction_id)
        .bind(until.row_id)
        .bind(sink)
        .bind(PAGE)
        .fetch_all(sql)
        .await
}
