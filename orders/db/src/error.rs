//! Errors of PostgreSQL calls, and which of them are temporary.

use std::time::Duration;

/// Classes of errors that one row can cause: an ambiguous match, invalid data, a broken constraint,
/// a value beyond a limit, an exception of a trigger, and corruption.
const OF_A_ROW: [&str; 6] = ["21", "22", "23", "54", "P0", "XX"];

/// PostgreSQL is unavailable, or it refused a statement.
#[derive(Debug, thiserror::Error)]
pub enum DatabaseError {
    #[error("PostgreSQL is unavailable; try again in a few seconds")]
    Unavailable,
    #[error("PostgreSQL did not answer within {after:?}")]
    NoAnswer { after: Duration },
    #[error("too many calls are waiting for PostgreSQL; try again in a few seconds")]
    Full,
    #[error(
        "an `orders` that is too old to run beside this one is connected to PostgreSQL; stop it in all regions, as docs/operate/upgrades.md describes"
    )]
    OutdatedInstance,
    #[error(
        "this shop stores format {stored}, which this `orders` cannot read; start a later version"
    )]
    LaterFormat { stored: i32 },
    #[error("PostgreSQL: {0}")]
    Sql(#[from] sqlx::Error),
}

impl DatabaseError {
    /// A retry may succeed. Otherwise, the fault lies in the rows of the statement.
    pub fn is_temporary(&self) -> bool {
        match self {
            Self::Unavailable
            | Self::NoAnswer { .. }
            | Self::Full
            | Self::OutdatedInstance
            | Self::LaterFormat { .. } => true,
            Self::Sql(sqlx::Error::Database(error)) => !error
                .code()
                .is_some_and(|code| OF_A_ROW.iter().any(|class| code.starts_with(class))),
            Self::Sql(error) => matches!(
                error,
                sqlx::Error::PoolTimedOut
                    | sqlx::Error::PoolClosed
                    | sqlx::Error::WorkerCrashed
                    | sqlx::Error::Configuration(_)
                    | sqlx::Error::Io(_)
            ),
        }
    }

    /// PostgreSQL does not work for anybody now, for example because it is stopped, full, or a
    /// standby. A refused statement or password is no outage.
    pub fn is_outage(&self) -> bool {
        let code = match self {
            Self::Unavailable => return true,
            Self::Sql(sqlx::Error::Database(error)) => error.code(),
            _ => None,
        };
        // 53: out of connections, memory or disk.
        let is_full = code.is_some_and(|code| code.starts_with("53"));
        is_full || self.is_timeout() || self.is_disconnect()
    }

    pub fn is_missing_table(&self) -> bool {
        matches!(self, Self::Sql(sqlx::Error::Database(error)) if error.code().as_deref() == Some("42P01"))
    }

    /// The call timed out. Either PostgreSQL is down, or only this call was too slow.
    pub(crate) fn is_timeout(&self) -> bool {
        matches!(
            self,
            Self::NoAnswer { .. } | Self::Sql(sqlx::Error::PoolTimedOut)
        )
    }

    /// The connection broke, or PostgreSQL reported a connection error (class 08) or its own start
    /// or shutdown (class 57P). Or it only accepts reads (25006): then another server is the
    /// primary, and the pool has to connect to that one.
    pub(crate) fn is_disconnect(&self) -> bool {
        match self {
            Self::Sql(sqlx::Error::Io(_) | sqlx::Error::WorkerCrashed) => true,
            Self::Sql(sqlx::Error::Database(error)) => error.code().is_some_and(|code| {
                code.starts_with("57P") || code.starts_with("08") || code == "25006"
            }),
            _ => false,
        }
    }
}
