//! Ties the transactions of a request to its row in `idempotent_request`.
//!
//! A pool's transaction notes itself there, and so does each one with an entry in the audit log. So
//! after a crash, a retry knows whether the first attempt has changed something, and an attempt
//! that a retry has replaced cannot commit.

use sqlx::{Error, PgConnection};
use uuid::Uuid;

tokio::task_local! {
    static CURRENT: Attempt;
}

/// One execution of a request with an idempotency key.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Attempt {
    /// A hash of the caller, the path and the key.
    pub(crate) request: [u8; 32],
    pub(crate) id: Uuid,
}

impl Attempt {
    pub(crate) async fn run<F: Future>(self, handler: F) -> F::Output {
        CURRENT.scope(self, handler).await
    }

    pub(crate) fn current() -> Option<Self> {
        CURRENT.try_with(|attempt| *attempt).ok()
    }

    /// Call it inside the transaction.
    pub(crate) async fn note_commit(self, sql: &mut PgConnection) -> Result<(), Error> {
        let note = sqlx::query(
            "update idempotent_request set has_committed = true where id = $1 and attempt = $2",
        );
        let noted = note.bind(self.request).bind(self.id).execute(sql).await?;
        if noted.rows_affected() == 0 {
            tracing::warn!("a slow request may not commit, because its retry has replaced it");
            return Err(Error::RowNotFound);
        }
        Ok(())
    }
}
