//! Measures the round trip to PostgreSQL's primary, and reads the state of its standbys.

use std::{collections::BTreeMap, time::Duration};

use anyhow::{Context, ensure};
use orders_db::{Connections, DatabaseError, scaled};
use sqlx::{Executor, PgConnection};
use storefront_failover::{DatabaseReport, Standby};
use storefront_service::{Readiness, jobs::Job};
use tokio::{
    sync::Mutex,
    time::{Instant, timeout},
};

const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Enough for seven round trips to another continent.
const TIMEOUT: Duration = Duration::from_secs(2);

/// A busy machine delays some round trips, so the shortest of several counts. One below `NEAR` is
/// enough, and one above `SLOW` leaves no time for more.
const SAMPLES: usize = 3;
const NEAR: Duration = Duration::from_millis(5);
const SLOW: Duration = Duration::from_millis(400);

/// Without the role `pg_read_all_stats`, all columns but the name are null. With it, a backup and a
/// standby that is still connecting have no `flush_lsn`.
const STANDBYS: &str = "
    select nullif(current_setting('storefront.region', true), ''), application_name, coalesce(sync_state in ('sync', 'quorum'), false),
        pg_wal_lsn_diff(pg_current_wal_flush_lsn(), coalesce(replay_lsn, flush_lsn))::bigint,
        (extract(epoch from greatest(flush_lag, replay_lag)) * 1000)::bigint, replay_lsn::text
    from (select) one left join pg_stat_replication on state is null or flush_lsn is not null
    order by application_name limit 16";

type Row = (
    Option<String>,
    Option<String>,
    bool,
    Option<i64>,
    Option<i64>,
    Option<String>,
);

/// For each standby that is behind: its replay position, and since when it has been there. PostgreSQL
/// measures a lag only when the position moves.
type Positions = BTreeMap<String, (Option<String>, Instant)>;

/// Never returns.
pub(super) async fn measure_regularly((sql, readiness): (Connections, Readiness), job: Job) {
    let positions = Mutex::default();
    let pass = || async {
        let positions = &mut *positions.lock().await;
        let measured = timeout(scaled(TIMEOUT), measure(&sql, positions)).await;
        let measured = measured.context("PostgreSQL does not answer").flatten();
        if let Ok(database) = &measured {
            publish(database);
        }
        readiness.with_report(|report| report.database = measured.as_ref().ok().cloned());
        measured.map(drop)
    };
    job.every(POLL_INTERVAL, pass).await;
}

async fn measure(sql: &Connections, positions: &mut Positions) -> anyhow::Result<DatabaseReport> {
    ensure!(!orders_db::is_unavailable(), DatabaseError::Unavailable);
    let mut held = sql.acquire_warm().await?;
    let round_trip = round_trip(&mut held).await?;
    let rows: Vec<Row> = sqlx::query_as(STANDBYS).fetch_all(&mut *held).await?;
    sql.keep_warm(held);
    let primary_region = rows.first().and_then(|(region, ..)| region.clone());
    let before = std::mem::take(positions);
    let standby = |(_, name, is_synchronous, bytes, ms, position): Row| {
        let name = name?;
        let mut lag_ms = ms.map(|ms| ms.max(0).cast_unsigned());
        if bytes > Some(0) {
            let unmoved = before.get(&name).filter(|(last, _)| *last == position);
            let since = unmoved.map_or_else(Instant::now, |(_, since)| *since);
            lag_ms = lag_ms.max(since.elapsed().as_millis().try_into().ok());
            positions.insert(name.clone(), (position, since));
        }
        Some(Standby {
            name,
            is_synchronous,
            lag_bytes: bytes.map(|bytes| bytes.max(0).cast_unsigned()),
            lag_ms,
        })
    };
    Ok(DatabaseReport {
        round_trip_us: round_trip.as_micros().try_into()?,
        primary_region,
        standbys: rows.into_iter().filter_map(standby).collect(),
    })
}

async fn round_trip(sql: &mut PgConnection) -> sqlx::Result<Duration> {
    let mut shortest = Duration::MAX;
    for _ in 0..SAMPLES {
        let began = Instant::now();
        // A pooler would answer a ping itself.
        sql.execute("select").await?;
        shortest = shortest.min(began.elapsed());
        if !(NEAR..SLOW).contains(&shortest) {
            break;
        }
    }
    Ok(shortest)
}

fn publish(database: &DatabaseReport) {
    let standbys = &database.standbys;
    let lag_bytes = standbys.iter().filter_map(|at| at.lag_bytes).max();
    let lag_ms = standbys.iter().filter_map(|at| at.lag_ms).max();
    metrics::gauge!("orders_database_round_trip_seconds").set(database.round_trip_us as f64 / 1e6);
    metrics::gauge!("orders_database_standbys").set(standbys.len() as f64);
    metrics::gauge!("orders_database_standby_lag_bytes").set(lag_bytes.unwrap_or(0) as f64);
    metrics::gauge!("orders_database_standby_lag_seconds").set(lag_ms.unwrap_or(0) as f64 / 1e3);
}
