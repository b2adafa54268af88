//! Codes and proved addresses in PostgreSQL.

use accounts_api::Profile;
use sqlx::PgConnection;
use storefront_service::database::Pool;
use storefront_types::{Region, ShopperId};
use subtle::ConstantTimeEq;
use uuid::Uuid;

use super::{
    code::{Code, Length},
    contact::Contact,
    request::Asker,
};
use crate::{database::LOCAL_COMMIT, profile};

/// Wrong attempts until a short code is worthless.
const ATTEMPTS: i32 = 5;

/// Nobody guesses a long code, so strangers cannot use up its attempts.
const ATTEMPTS_OF_LONG: i32 = i32::MAX;

/// In the USA, phone companies can give an unused number to somebody else after this time.
pub(super) const NUMBER_IS_DOUBTFUL: &str = "45 days";

/// After this time, the number has a new owner in most countries.
const NUMBER_IS_OLD: &str = "180 days";

/// The result of an entered code.
pub(super) enum Proof {
    Account(Profile),
    WrongCode,
    /// Nobody has used the phone number for weeks, so it may have a new owner. The account also has
    /// an e-mail address.
    EmailNeeded,
    /// The same, and the account has only phone numbers.
    PostcodeNeeded(ShopperId),
}

/// What the shopper says about a phone number that may have a new owner.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Owner {
    Unknown,
    /// Knows the postcode of the last order.
    Same,
    /// Wants an account of their own.
    New,
}

/// Replaces the last code of the browser. A failover may lose it, and the shopper then asks again.
pub(super) async fn save_code(
    sql: &Pool,
    address: &str,
    asker: &Asker,
    code: &Code,
    hash: &[u8; 32],
) -> Result<(), sqlx::Error> {
    let attempts = match code.length() {
        Length::Short => ATTEMPTS,
        Length::Long => ATTEMPTS_OF_LONG,
    };
    // A short code never replaces a long one, which somebody may still need.
    let save = sqlx::query(sqlx::AssertSqlSafe(format!("with own as (
             insert into browser_code (address, browser, client, hash, attempts_left, expires_at)
             values ($1, $2, $3, $4, $5, now() + make_interval(mins => $6))
             on conflict (address, browser) do update
             set client = excluded.client, hash = excluded.hash, attempts_left = excluded.attempts_left, expires_at = excluded.expires_at
             returning address, hash, attempts_left, expires_at
         )
         insert into sign_in_code (address, hash, attempts_left, expires_at) select * from own where {LOCAL_COMMIT} on conflict (address) do update
         set hash = excluded.hash, attempts_left = excluded.attempts_left, expires_at = excluded.expires_at
         where excluded.attempts_left > $7 or sign_in_code.attempts_left <= $7 or sign_in_code.expires_at < now()")));
    save.bind(address)
        .bind(asker.session.unwrap_or_else(Uuid::new_v4))
        .bind(&asker.client)
        .bind(&hash[..])
        .bind(attempts)
        .bind(i32::from(code.length().valid_minutes()))
        .bind(ATTEMPTS)
        .execute(sql)
        .await
        .map(drop)
}

/// Compares a code with the one of this browser, and then with the one that all browsers share.
async fn matches(
    sql: &mut PgConnection,
    address: &str,
    asker: &Asker,
    hash: &[u8; 32],
) -> Result<bool, sqlx::Error> {
    let is_right = |expected: &Vec<u8>| bool::from(expected.ct_eq(&hash[..]));
    // Each attempt counts before the comparison, so parallel guesses get no more attempts.
    let own = sqlx::query_scalar::<_, Vec<u8>>(
        "update browser_code set attempts_left = attempts_left - 1
         where address = $1 and (browser = $2 or $2 is null and client = $3) and attempts_left > 0 and expires_at > now()
         returning hash",
    );
    let own = own
        .bind(address)
        .bind(asker.session)
        .bind(&asker.client)
        .fetch_all(&mut *sql)
        .await?;
    if own.iter().any(is_right) {
        return Ok(true);
    }
    let shared = sqlx::query_scalar::<_, Vec<u8>>(
        "update sign_in_code set attempts_left = attempts_left - 1
         where address = $1 and attempts_left > 0 and expires_at > now() returning hash",
    );
    let shared = shared.bind(address).fetch_optional(sql).await?;
    Ok(shared.iter().any(is_right))
}

/// Deletes a code, because it works once. Returns false if another request has used it.
///
/// The owner of the address is here, so the address gets new codes at once.
async fn use_up(
    sql: &mut PgConnection,
    address: &str,
    hash: &[u8; 32],
) -> Result<bool, sqlx::Error> {
    let mut used = 0;
    for delete in [
        "delete from browser_code where address = $1 and hash = $2",
        "delete from sign_in_code where address = $1 and hash = $2",
    ] {
        let deleted = sqlx::query(delete)
            .bind(address)
            .bind(&hash[..])
            .execute(&mut *sql)
            .await?;
        used += deleted.rows_affected();
    }
    sqlx::query("delete from attempt where subject = $1")
        .bind(format!("codes {address}"))
        .execute(sql)
        .await?;
    Ok(used > 0)
}

/// Compares a code that proves an address, and uses it up.
pub(super) async fn prove_address(
    sql: &mut PgConnection,
    contact: &Contact,
    asker: &Asker,
    hash: &[u8; 32],
) -> Result<bool, sqlx::Error> {
    let address = contact.as_str();
    Ok(matches(sql, address, asker, hash).await? && use_up(sql, address, hash).await?)
}

/// Compares a code, and opens the account of the address or a new one. A code works once.
pub(super) async fn prove(
    sql: &Pool,
    contact: &Contact,
    asker: &Asker,
    hash: &[u8; 32],
    owner: Owner,
    home: &Region,
    language: &str,
) -> Result<Proof, sqlx::Error> {
    let mut transaction = sql.begin().await?;
    if !matches(&mut transaction, contact.as_str(), asker, hash).await? {
        transaction.commit().await?;
        return Ok(Proof::WrongCode);
    }
    let proof = open_in(&mut transaction, contact, owner, home, language).await?;
    // The shopper enters the same code again, with the postcode.
    let is_done = matches!(proof, Proof::Account(_));
    if is_done && !use_up(&mut transaction, contact.as_str(), hash).await? {
        transaction.rollback().await?;
        return Ok(Proof::WrongCode);
    }
    transaction.commit().await?;
    Ok(proof)
}

/// Opens the account of an address that the shopper has proved, or a new one.
pub(super) async fn open(
    sql: &Pool,
    contact: &Contact,
    home: &Region,
    language: &str,
) -> Result<Proof, sqlx::Error> {
    let mut transaction = sql.begin().await?;
    let proof = open_in(&mut transaction, contact, Owner::Unknown, home, language).await?;
    transaction.commit().await?;
    Ok(proof)
}

/// The account of an address.
#[derive(sqlx::FromRow)]
struct Known {
    account_id: Uuid,
    is_doubtful: bool,
    is_old: bool,
    has_email: bool,
    /// The contact was imported, and has not opened its account yet.
    is_unused: bool,
}

async fn open_in(
    sql: &mut PgConnection,
    contact: &Contact,
    owner: Owner,
    home: &Region,
    language: &str,
) -> Result<Proof, sqlx::Error> {
    lock(sql, contact).await?;
    let known = sqlx::query_as::<_, Known>(
        "select account_id, last_used_at < now() - $2::interval as is_doubtful, last_used_at < now() - $3::interval as is_old,
                exists (select from contact other where other.account_id = contact.account_id and other.address like '%@%') as has_email,
                last_used_at < proved_at as is_unused
         from contact where address = $1 for update",
    );
    let known = known
        .bind(contact.as_str())
        .bind(NUMBER_IS_DOUBTFUL)
        .bind(NUMBER_IS_OLD)
        .fetch_optional(&mut *sql)
        .await?;
    let is_number = matches!(contact, Contact::PhoneNumber(_));
    let known = match known {
        Some(known) if is_number && known.is_doubtful && owner != Owner::Same => {
            if owner == Owner::Unknown && known.has_email {
                return Ok(Proof::EmailNeeded);
            }
            if owner == Owner::Unknown && !known.is_old {
                return Ok(Proof::PostcodeNeeded(ShopperId::new(known.account_id)));
            }
            // The new owner of the number must not see the account of the previous one.
            sqlx::query("delete from contact where address = $1")
                .bind(contact.as_str())
                .execute(&mut *sql)
                .await?;
            None
        }
        known => known,
    };
    let id = if let Some(known) = known {
        if known.is_unused {
            // An import knows neither the region nor the language of a customer.
            sqlx::query("update account set home = $2, language = $3 where id = $1")
                .bind(known.account_id)
                .bind(home.as_str())
                .bind(language)
                .execute(&mut *sql)
                .await?;
        }
        known.account_id
    } else {
        // A guest's id never becomes an account's id, so an old token of the guest opens nothing.
        let id = Uuid::now_v7();
        let account = sqlx::query("insert into account (id, home, language) values ($1, $2, $3)");
        account
            .bind(id)
            .bind(home.as_str())
            .bind(language)
            .execute(&mut *sql)
            .await?;
        id
    };
    // The commit of the new session covers this one.
    let proved = sqlx::query(sqlx::AssertSqlSafe(format!(
        "insert into contact (address, account_id) select $1, $2 where {LOCAL_COMMIT} on conflict (address) do update set last_used_at = now(), wrong_postcodes = 0"
    )));
    proved
        .bind(contact.as_str())
        .bind(id)
        .execute(&mut *sql)
        .await?;
    let profile = profile::read(sql, ShopperId::new(id)).await?;
    Ok(profile.map_or(Proof::WrongCode, Proof::Account))
}

/// Otherwise two first sign-ins with one address could open two accounts.
pub(super) async fn lock(sql: &mut PgConnection, contact: &Contact) -> Result<(), sqlx::Error> {
    lock_all(sql, &[contact.as_str()]).await
}

/// The addresses must be sorted, so that two callers cannot deadlock.
pub(super) async fn lock_all(
    sql: &mut PgConnection,
    addresses: &[&str],
) -> Result<(), sqlx::Error> {
    sqlx::query("select pg_advisory_xact_lock(hashtextextended(address, 0)) from unnest($1::text[]) address")
        .bind(addresses)
        .execute(sql)
        .await
        .map(drop)
}
