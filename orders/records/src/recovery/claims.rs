//! Claims orders for this instance, so that the instances share a backlog instead of each doing all
//! of the work.
//!
//! The session of one connection holds a lock for each claimed order, so PostgreSQL releases the
//! claims of an instance that dies. Claims only save work: recording an order twice changes
//! nothing.

use std::time::Duration;

use orders_db::lasting_session;
use sqlx::{Connection, PgConnection, postgres::PgConnectOptions};
use storefront_types::ReservationId;
use tokio::time::timeout;
use uuid::Uuid;

/// Longest wait for PostgreSQL. Then this instance closes the connection, which releases its
/// claims.
const QUERY_TIMEOUT: Duration = Duration::from_secs(2);

/// The first number of the advisory locks for claimed orders (`pg_try_advisory_lock(int, int)`).
const KIND: i32 = 0x7265_636F;

#[derive(Debug, thiserror::Error)]
pub enum ClaimError {
    #[error("PostgreSQL: {0}")]
    Sql(#[from] sqlx::Error),
    #[error("PostgreSQL did not answer within {QUERY_TIMEOUT:?}")]
    NoAnswer,
}

pub struct Claims {
    url: String,
    sql: Option<PgConnection>,
}

/// A clone begins without claims.
impl Clone for Claims {
    fn clone(&self) -> Self {
        Self::new(&self.url)
    }
}

async fn bounded<T>(work: impl Future<Output = Result<T, sqlx::Error>>) -> Result<T, ClaimError> {
    Ok(timeout(QUERY_TIMEOUT, work)
        .await
        .map_err(|_| ClaimError::NoAnswer)??)
}

impl Claims {
    pub fn new(url: &str) -> Self {
        Self {
            url: url.to_owned(),
            sql: None,
        }
    }

    /// Claims orders until `release`, and returns for each whether this instance has it. After an
    /// error, it has none.
    pub async fn claim(&mut self, orders: &[ReservationId]) -> Result<Vec<bool>, ClaimError> {
        let mut sql = match self.sql.take() {
            Some(sql) => sql,
            None => connect(&self.url).await?,
        };
        let ids: Vec<Uuid> = orders.iter().map(|order| order.uuid()).collect();
        let claimed = sqlx::query_scalar!(
            r#"select pg_try_advisory_lock($1, hashtext(id::text)) as "claimed!" from unnest($2::uuid[]) with ordinality as asked (id, nth)
               order by nth"#,
            KIND,
            &ids,
        );
        let claimed = bounded(claimed.fetch_all(&mut sql)).await?;
        self.sql = Some(sql);
        Ok(claimed)
    }

    /// Releases all claims.
    pub async fn release(&mut self) -> Result<(), ClaimError> {
        let Some(mut sql) = self.sql.take() else {
            return Ok(());
        };
        bounded(sqlx::query!("select pg_advisory_unlock_all()").execute(&mut sql)).await?;
        self.sql = Some(sql);
        Ok(())
    }
}

async fn connect(url: &str) -> Result<PgConnection, ClaimError> {
    let options: PgConnectOptions = url.parse()?;
    let options = options.application_name("orders reconciler");
    let mut sql = bounded(PgConnection::connect_with(&options)).await?;
    bounded(lasting_session().begin(&mut sql)).await?;
    Ok(sql)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn orders(ids: impl IntoIterator<Item = u128>) -> Vec<ReservationId> {
        ids.into_iter()
            .map(|id| ReservationId::new(Uuid::from_u128(id)))
            .collect()
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn no_two_instances_work_on_one_order_and_a_dead_one_gives_its_orders_back() {
        let url = tokio::task::spawn_blocking(test_support::postgres_url)
            .await
            .unwrap();
        let mut one = Claims::new(&url);
        let mut other = Claims::new(&url);
        // Other tests may use the same server, so this test has its own ids.
        let own = Uuid::new_v4().as_u128() & !0xFFFF;
        assert_eq!(one.claim(&orders(own..own + 3)).await.unwrap(), [true; 3]);
        assert_eq!(
            other.claim(&orders(own + 1..own + 4)).await.unwrap(),
            [false, false, true]
        );
        one.release().await.unwrap();
        assert_eq!(other.claim(&orders(own..own + 1)).await.unwrap(), [true]);
        drop(other);
        // PostgreSQL needs a moment to notice the closed connection.
        while one.claim(&orders(own..own + 4)).await.unwrap() != [true; 4] {
            one.release().await.unwrap();
            tokio::task::yield_now().await;
        }
    }
}
