//! Sessions in PostgreSQL.

use accounts_api::{EndedSession, Session};
use sqlx::Row;
use storefront_service::database::{Pool, Transaction};
use storefront_token::new_session_id;
use storefront_types::{Region, ShopperId};
use time::OffsetDateTime;
use uuid::Uuid;

/// Sessions of one account. A sign-in ends the one that was not used for the longest time.
const MAX_SESSIONS: i64 = 100;

/// Entries in one response.
const MAX_ENDED: i64 = 10_000;

/// A session that is not stored yet.
pub(crate) struct NewSession {
    pub(crate) id: Uuid,
    /// The region with the account's cart.
    pub(crate) home: Region,
    /// The account was used before, and never on such a device.
    pub(crate) is_new_device: bool,
}

fn unreadable(error: impl std::error::Error + Send + Sync + 'static) -> sqlx::Error {
    sqlx::Error::Decode(Box::new(error))
}

pub(crate) async fn prepare(
    sql: &Pool,
    account: ShopperId,
    device: &str,
) -> Result<NewSession, sqlx::Error> {
    let id = new_session_id()
        .map_err(|error| sqlx::Error::Io(std::io::Error::other(error.to_string())))?;
    let read = sqlx::query_as::<_, (String, bool)>(
        "select home, (select coalesce(bool_and(device <> $2), false) from session where account_id = $1)
         from account where id = $1",
    );
    let read = read.bind(account.uuid()).bind(device);
    let (home, is_new_device) = read.fetch_one(sql).await?;
    Ok(NewSession {
        id,
        home: home.parse().map_err(unreadable)?,
        is_new_device,
    })
}

/// Waits for a synchronous standby, which then also has the earlier commits of the sign-in.
pub(crate) async fn begin(
    sql: &Pool,
    account: ShopperId,
    id: Uuid,
    device: &str,
) -> Result<(), sqlx::Error> {
    let insert = sqlx::query("insert into session (id, account_id, device) values ($1, $2, $3)");
    let insert = insert.bind(id).bind(account.uuid()).bind(device);
    insert.execute(sql).await?;
    let too_many = sqlx::query_scalar::<_, Uuid>(
        "select id from session where account_id = $1 order by last_used_at desc offset $2",
    );
    for old in too_many
        .bind(account.uuid())
        .bind(MAX_SESSIONS)
        .fetch_all(sql)
        .await?
    {
        end(sql, account, old).await?;
    }
    Ok(())
}

/// Notes that the session is in use. `None` if it has ended.
pub(super) async fn touch(
    sql: &Pool,
    account: ShopperId,
    session: Uuid,
) -> Result<Option<Region>, sqlx::Error> {
    let touch = sqlx::query_scalar::<_, String>(
        "update session set last_used_at = now() from account
         where session.id = $1 and account_id = $2 and account.id = account_id and last_used_at > now() - interval '30 days'
         returning home",
    );
    let home = touch
        .bind(session)
        .bind(account.uuid())
        .fetch_optional(sql)
        .await?;
    home.map(|home| home.parse().map_err(unreadable))
        .transpose()
}

/// The newest sessions first.
pub(crate) async fn all(
    sql: &Pool,
    account: ShopperId,
    current: Uuid,
) -> Result<Vec<Session>, sqlx::Error> {
    let all = sqlx::query_as::<_, (Uuid, String, OffsetDateTime, OffsetDateTime)>(
        "select id, device, created_at, last_used_at from session where account_id = $1 order by last_used_at desc limit $2",
    );
    let rows = all
        .bind(account.uuid())
        .bind(MAX_SESSIONS)
        .fetch_all(sql)
        .await?
        .into_iter();
    let session = |(id, device, created_at, last_used_at)| Session {
        id,
        device,
        created_at,
        last_used_at,
        is_current: id == current,
    };
    Ok(rows.map(session).collect())
}

/// Edges ask for the numbers after the last one that they know, so the numbers must appear in
/// order.
async fn lock(transaction: &mut Transaction) -> Result<(), sqlx::Error> {
    sqlx::query("select pg_advisory_xact_lock(hashtextextended('ended_session', 0))")
        .execute(&mut **transaction)
        .await
        .map(drop)
}

/// Returns false if the account has no session with this id.
pub(super) async fn end(
    sql: &Pool,
    account: ShopperId,
    session: Uuid,
) -> Result<bool, sqlx::Error> {
    let mut transaction = sql.begin().await?;
    lock(&mut transaction).await?;
    let end = sqlx::query(
        "with ended as (delete from session where id = $1 and account_id = $2 returning id)
         insert into ended_session (session_id) select id from ended",
    );
    let ended = end
        .bind(session)
        .bind(account.uuid())
        .execute(&mut *transaction)
        .await?
        .rows_affected();
    transaction.commit().await?;
    Ok(ended > 0)
}

/// Ends every session of an account.
pub(crate) async fn end_all(
    transaction: &mut Transaction,
    account: ShopperId,
) -> Result<(), sqlx::Error> {
    end_others(transaction, account, Uuid::nil()).await
}

/// Ends all sessions of an account except the `current` one.
pub(crate) async fn end_others(
    transaction: &mut Transaction,
    account: ShopperId,
    current: Uuid,
) -> Result<(), sqlx::Error> {
    lock(transaction).await?;
    let end = sqlx::query(
        "with ended as (delete from session where account_id = $1 and id <> $2 returning id)
         insert into ended_session (session_id) select id from ended",
    );
    end.bind(account.uuid())
        .bind(current)
        .execute(&mut **transaction)
        .await
        .map(drop)
}

pub(super) async fn ended(sql: &Pool, after: i64) -> Result<Vec<EndedSession>, sqlx::Error> {
    let ended = sqlx::query(
        "select number, session_id from ended_session where number > $1 order by number limit $2",
    );
    let rows = ended.bind(after).bind(MAX_ENDED).fetch_all(sql).await?;
    rows.iter()
        .map(|row| {
            Ok(EndedSession {
                number: row.try_get(0)?,
                session_id: row.try_get(1)?,
            })
        })
        .collect()
}
