//! Finds the transaction that delays events: the oldest one on the whole PostgreSQL server that has
//! written something.

use serde::Serialize;
use sqlx::PgConnection;

/// An open transaction that has written something.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct OpenTransaction {
    /// Process id of the backend, for `select pg_terminate_backend(pid)`. A prepared transaction
    /// has no backend, and the value 0.
    pub(crate) pid: i32,
    /// The client's `application_name`, or the name of the prepared transaction.
    pub(crate) application: String,
    pub(crate) user: String,
    pub(crate) database: String,
    pub(crate) state: String,
    pub(crate) age_s: f64,
}

/// Returns the oldest transaction, except this connection's own. Without the role
/// `pg_read_all_stats`, PostgreSQL hides the start times of other users' transactions, so their
/// `age_s` is 0.
pub(crate) async fn oldest_transaction(
    sql: &mut PgConnection,
) -> Result<Option<OpenTransaction>, sqlx::Error> {
    let oldest = sqlx::query_as!(
        OpenTransaction,
        r#"select pid as "pid!", application as "application!", owner as "user!", database as "database!", state as "state!",
               coalesce(extract(epoch from clock_timestamp() - since)::float8, 0) as "age_s!"
           from (
               select pid, coalesce(application_name, '') as application, coalesce(usename::text, '') as owner,
                   coalesce(datname::text, '') as database, coalesce(state, '') as state, xact_start as since, age(backend_xid) as place
               from pg_stat_activity where backend_xid is not null and pid <> pg_backend_pid()
               union all
               select 0, gid, owner::text, database::text, 'prepared', prepared, age(transaction) from pg_prepared_xacts
           ) as open_now
           order by place desc limit 1"#,
    );
    oldest.fetch_optional(sql).await
}
