//! One catalog writes the search index. It renews a lease in PostgreSQL, and another one takes over
//! if it stops. The writer also runs imports, so a catalog beside the primary takes over from a far one.

use std::time::Duration;

use sqlx::Row;
use storefront_failover::Primary;
use storefront_service::database::Pool;
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;

/// After this time without a renewal, another catalog takes over.
const EXPIRY: Duration = Duration::from_secs(5);

const RENEWAL: Duration = Duration::from_secs(1);

/// Longest wait for PostgreSQL. A connection that broke silently never gets an answer.
const QUERY_TIMEOUT: Duration = Duration::from_secs(3);

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Lease {
    Own,
    /// `host:port` of the writer.
    Other(String),
}

/// A catalog that wants the lease.
#[derive(Clone, Debug)]
pub struct Candidate {
    /// `host:port` at which the other catalogs reach it.
    pub address: String,
    pub region: String,
    pub primary: Primary,
}

/// Takes or renews the lease, if no other catalog has it.
pub(super) async fn claim(pool: &Pool, candidate: &Candidate) -> Result<Lease, sqlx::Error> {
    timeout(QUERY_TIMEOUT, take(pool, candidate))
        .await
        .unwrap_or(Err(sqlx::Error::PoolTimedOut))
}

async fn take(pool: &Pool, candidate: &Candidate) -> Result<Lease, sqlx::Error> {
    let claim = "insert into index_writer (address, renewed_at, is_far) values ($1, now(), $3)
         on conflict (only_row) do update set address = $1, renewed_at = now(), is_far = $3
             where index_writer.address = $1 or index_writer.renewed_at < now() - make_interval(secs => $2)
                 or index_writer.is_far and not $3 and not exists (select from product_import where state in ('checking', 'applying'))
         returning address";
    if sqlx::query(claim)
        .bind(&candidate.address)
        .bind(EXPIRY.as_secs_f64())
        .bind(candidate.primary.is_far(&candidate.region))
        .fetch_optional(pool)
        .await?
        .is_some()
    {
        return Ok(Lease::Own);
    }
    let holder = sqlx::query("select address from index_writer")
        .fetch_one(pool)
        .await?;
    Ok(Lease::Other(holder.try_get("address")?))
}

/// Renews the lease until another catalog has it, or PostgreSQL was away for too long. Then cancels
/// `lost`.
pub(super) async fn renew(pool: Pool, candidate: Candidate, lost: CancellationToken) {
    let mut renewed = Instant::now();
    while renewed.elapsed() < EXPIRY {
        sleep(RENEWAL).await;
        match claim(&pool, &candidate).await {
            Ok(Lease::Own) => renewed = Instant::now(),
            Ok(Lease::Other(writer)) => {
                tracing::info!(writer, "another catalog writes the search index now");
                break;
            }
            Err(error) => tracing::warn!(%error, "cannot renew the lease for the search index"),
        }
    }
    lost.cancel();
}

/// Gives the lease up, so that another catalog takes over at once.
pub(super) async fn release(pool: &Pool, address: &str) -> Result<(), sqlx::Error> {
    sqlx::query("delete from index_writer where address = $1")
        .bind(address)
        .execute(pool)
        .await
        .map(drop)
}
