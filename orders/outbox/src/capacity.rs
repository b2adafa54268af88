//! Limits the size of the outbox while a sink is down, by dropping the oldest events.

use sqlx::{AssertSqlSafe, PgConnection};

/// Maximum number of rows that one statement drops. The relay runs it every 2 s, so it can drop
/// 2,500 rows per second. That is more than the orders that we expect.
const DROP_LIMIT: i64 = 5_000;

/// The approximate number of rows, from the first and the last id. Failed transactions leave gaps
/// between the ids.
const ROW_COUNT: &str = "select coalesce((select id from outbox order by id desc limit 1) - (select id from outbox order by id limit 1) + 1, 0)";

#[derive(sqlx::FromRow)]
pub(crate) struct Levels {
    pub(crate) rows: i64,
    pub(crate) parked: i64,
    /// Events that the outbox dropped before the sink received them.
    pub(crate) missed: i64,
}

pub(crate) async fn row_count(sql: &mut PgConnection) -> Result<i64, sqlx::Error> {
    sqlx::query_scalar(ROW_COUNT).fetch_one(sql).await
}

pub(crate) async fn levels(sql: &mut PgConnection, sink: &str) -> Result<Levels, sqlx::Error> {
    let levels = sqlx::query_as(AssertSqlSafe(format!(
        "select ({ROW_COUNT}) as rows, (select count(*) from outbox_parked where sink = $1) as parked,
             coalesce((select missed from outbox_sink where name = $1), 0) as missed"
    )));
    levels.bind(sink).fetch_one(sql).await
}

/// Drops the oldest rows above `max`, and adds them to the `missed` count of each sink that has not
/// received them. Cursors of the feed before them expire. Returns the number of dropped rows.
pub(crate) async fn drop_excess(sql: &mut PgConnection, max: i64) -> Result<u64, sqlx::Error> {
    let dropped = sqlx::query_scalar::<_, i64>(
        "with dropped as (
               delete from outbox where id in (
                   select id from outbox where id <= (select id from outbox order by id desc limit 1) - $1 order by id limit $2)
               returning transaction_id, id
           ), noted as (
               update outbox_sink as sink set missed_at = now(), missed = missed + untold.rows
               from (select name, count(*) as rows from dropped join outbox_sink as behind
                         on (dropped.transaction_id, dropped.id) > (behind.transaction_id, behind.row_id) group by name) as untold
               where untold.name = sink.name
           ), forgotten as (
               insert into outbox_forgotten (transaction_id, row_id)
               select transaction_id, id from dropped order by transaction_id desc, id desc limit 1
               on conflict (is_only) do update set transaction_id = excluded.transaction_id, row_id = excluded.row_id
               where (excluded.transaction_id, excluded.row_id) > (outbox_forgotten.transaction_id, outbox_forgotten.row_id)
           )
           select count(*) from dropped",
    );
    let dropped = dropped.persistent(false).bind(max).bind(DROP_LIMIT);
    Ok(u64::try_from(dropped.fetch_one(sql).await?).unwrap_or_default())
}
