//! The table `idempotent_request`: which attempt executes a request, and the response.
//!
//! No connection is held while the handler runs, because handlers need the same pool.

use std::time::Duration;

use futures_util::FutureExt;
use sqlx::Error;
use tokio::{runtime::Handle, time::timeout};

use crate::database::{Attempt, Pool};

/// Longest time for a statement, including the wait for a connection.
const STATEMENT_TIMEOUT: Duration = Duration::from_secs(6);

/// An attempt has the request for 30 s, twice as long as the dashboard waits for it. Then a retry
/// takes over, unless something is committed. After a day, the key is free again.
///
/// Each claim deletes up to 10 rows that are a day old, so the table needs no other cleaning.
const TAKE: &str = "
    with expired as (delete from idempotent_request where id in (
        select id from idempotent_request where leased_until < now() - interval '1 day' and id <> $1
        order by leased_until limit 10 for update skip locked))
    insert into idempotent_request as known (id, attempt, leased_until) values ($1, $2, now() + interval '30 seconds')
    on conflict (id) do update set attempt = $2, leased_until = excluded.leased_until, has_committed = false, response = null
    where known.leased_until < now() - interval '1 day'
        or (known.attempt <> $2 and known.leased_until <= now() and not known.has_committed)";

const READ: &str = "
    select response, has_committed and leased_until <= now() from idempotent_request where id = $1";

const FINISH: &str = "
    update idempotent_request set has_committed = true, response = $3 where id = $1 and attempt = $2";

const FORGET: &str = "delete from idempotent_request where id = $1 and attempt = $2";

/// Also inserts, because a cancelled [`TAKE`] can arrive later.
const END_LEASE: &str = "
    insert into idempotent_request as known (id, attempt, leased_until, has_committed) values ($1, $2, now(), $3)
    on conflict (id) do update set leased_until = now(), has_committed = known.has_committed or $3
    where known.attempt = $2";

pub(super) enum Taken {
    /// This attempt executes the request.
    Now,
    Running,
    /// The response, as [`Claim::finish`] got it.
    Finished(Vec<u8>),
    /// An attempt has committed something, and ended without a response.
    Interrupted,
}

/// If it is dropped while it holds the request, a retry need not wait for the end of the lease.
pub(super) struct Claim {
    pool: Pool,
    attempt: Attempt,
    may_hold: bool,
    has_succeeded: bool,
}

async fn in_time<T>(statement: impl Future<Output = Result<T, Error>>) -> Result<T, Error> {
    let result = timeout(STATEMENT_TIMEOUT, statement).await;
    result.unwrap_or(Err(Error::PoolTimedOut))
}

impl Claim {
    pub(super) fn new(pool: Pool, attempt: Attempt) -> Self {
        Self {
            pool,
            attempt,
            may_hold: false,
            has_succeeded: false,
        }
    }

    pub(super) async fn take(&mut self) -> Result<Taken, Error> {
        let Attempt { request, id } = self.attempt;
        self.may_hold = true;
        let take = sqlx::query(TAKE).bind(request).bind(id);
        let taken = in_time(take.execute(&self.pool).boxed()).await?;
        if taken.rows_affected() > 0 {
            return Ok(Taken::Now);
        }
        self.may_hold = false;
        let read = sqlx::query_as::<_, (Option<Vec<u8>>, bool)>(READ).bind(request);
        let known = in_time(read.fetch_optional(&self.pool).boxed()).await?;
        Ok(match known {
            Some((Some(response), _)) => Taken::Finished(response),
            Some((None, true)) => Taken::Interrupted,
            Some((None, false)) | None => Taken::Running,
        })
    }

    /// Stores the response of a success.
    pub(super) async fn finish(mut self, response: Vec<u8>) -> Result<(), Error> {
        let Attempt { request, id } = self.attempt;
        self.has_succeeded = true;
        let finish = sqlx::query(FINISH).bind(request).bind(id).bind(response);
        in_time(finish.execute(&self.pool).boxed()).await?;
        self.may_hold = false;
        Ok(())
    }

    /// Frees the key of a refused request.
    pub(super) async fn forget(mut self) -> Result<(), Error> {
        let Attempt { request, id } = self.attempt;
        let forget = sqlx::query(FORGET).bind(request).bind(id);
        in_time(forget.execute(&self.pool).boxed()).await?;
        self.may_hold = false;
        Ok(())
    }
}

async fn end_lease(pool: Pool, attempt: Attempt, has_succeeded: bool) {
    let end = sqlx::query(END_LEASE)
        .bind(attempt.request)
        .bind(attempt.id)
        .bind(has_succeeded);
    if let Err(error) = in_time(end.execute(&pool).boxed()).await {
        tracing::info!(%error, "the retry of a request must wait for the end of its lease");
    }
}

impl Drop for Claim {
    fn drop(&mut self) {
        if self.may_hold
            && let Ok(runtime) = Handle::try_current()
        {
            let pool = self.pool.clone();
            runtime.spawn(end_lease(pool, self.attempt, self.has_succeeded));
        }
    }
}
