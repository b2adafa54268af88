//! A shopper adds and removes ways to sign in. Whoever loses a mailbox can shut out its next reader.

use std::sync::Arc;

use accounts_api::{SignInWay, SignInWays, VerifyRequest, WayKind, messages};
use axum::{
    extract::{Path, State},
    response::IntoResponse,
};
use http::{HeaderMap, StatusCode};
use notifications_api::{NoticeDetails, NoticeKind, NoticeRequest, Recipient};
use sqlx::PgConnection;
use storefront_service::{Context, ProblemResponse, StrictJson, invalid_field, private};
use storefront_types::{CallContext, Problem, ProblemType, ShopperId};
use time::OffsetDateTime;
use uuid::Uuid;

use super::{code::Code, contact::Contact, store, wrong_code};
use crate::{
    session::{self, device},
    state::{Accounts, Answer, database_error},
};

/// E-mail addresses and phone numbers of one account. `notifications` deletes the messages of at
/// most 10 addresses at once.
const MAX_CONTACTS: usize = 10;

#[derive(sqlx::FromRow)]
struct Row {
    id: Uuid,
    /// Empty for an e-mail address or a phone number.
    issuer: String,
    name: String,
    added_at: OffsetDateTime,
    last_used_at: Option<OffsetDateTime>,
}

/// The ids follow from the content, because a new column with ids would lock these tables for long.
async fn read(sql: &mut PgConnection, account: ShopperId) -> Result<Vec<Row>, sqlx::Error> {
    let all = sqlx::query_as(
        "select md5(address)::uuid as id, '' as issuer, address as name, proved_at as added_at, last_used_at from contact where account_id = $1
         union all select md5(issuer || ' ' || subject)::uuid, issuer, coalesce(email, ''), created_at, null from identity where account_id = $1
         order by issuer, added_at, name",
    );
    all.bind(account.uuid()).fetch_all(sql).await
}

impl Accounts {
    fn way(&self, row: Row) -> SignInWay {
        let kind = match (row.issuer.is_empty(), row.name.contains('@')) {
            (false, _) => WayKind::Provider,
            (true, true) => WayKind::Email,
            (true, false) => WayKind::PhoneNumber,
        };
        let provider = self
            .providers
            .iter()
            .find(|provider| provider.issuer() == row.issuer)
            .map_or(row.issuer, |provider| provider.name().to_owned());
        SignInWay {
            id: row.id,
            kind,
            name: row.name,
            provider: Some(provider).filter(|provider| !provider.is_empty()),
            added_at: row.added_at,
            last_used_at: row.last_used_at,
        }
    }

    pub(crate) async fn ways(&self, account: ShopperId) -> Result<SignInWays, ProblemResponse> {
        let read = async { read(&mut *self.sql.acquire().await?, account).await };
        let rows = read.await.map_err(|error| database_error(&error))?;
        Ok(SignInWays {
            items: rows.into_iter().map(|row| self.way(row)).collect(),
        })
    }

    /// Tells the owner about a change. A failure does not undo the change.
    async fn tell(
        &self,
        context: &CallContext,
        headers: &HeaderMap,
        account: ShopperId,
        kind: NoticeKind,
        way: &SignInWay,
        to: &[&str],
    ) {
        let Ok(profile) = self.profile(account).await else {
            return;
        };
        let name = match &way.provider {
            Some(provider) => format!("{provider} {}", way.name),
            None => way.name.clone(),
        };
        for address in to {
            let to = if address.contains('@') {
                Recipient::Email((*address).to_owned())
            } else {
                Recipient::PhoneNumber((*address).to_owned())
            };
            let notice = NoticeRequest {
                to,
                language: profile.language.clone(),
                kind,
                details: NoticeDetails {
                    device: device::of(headers),
                    at: OffsetDateTime::now_utc(),
                    way: name.trim().to_owned(),
                },
            };
            if let Err(error) = self.notifications.send_notice(context, &notice).await {
                tracing::warn!(%error, "a shopper gets no notice about a way to sign in");
            }
        }
    }
}

/// Lists the e-mail addresses, phone numbers and accounts at providers that open the account.
#[utoipa::path(get, path = accounts_api::paths::SIGN_IN_WAYS, responses((status = 200, body = SignInWays), (status = 401, body = Problem)))]
pub(crate) async fn list(State(accounts): State<Arc<Accounts>>, headers: HeaderMap) -> Answer {
    let claims = accounts.shopper(&headers)?;
    Ok(private(StatusCode::OK, &accounts.ways(claims.sub).await?))
}

/// Adds an e-mail address or a phone number.
///
/// `POST /v1/sign-in/start` sends the code that this request needs.
#[utoipa::path(post, path = accounts_api::paths::SIGN_IN_WAYS, request_body = VerifyRequest,
    responses((status = 201, body = SignInWays), (status = 400, body = Problem), (status = 401, body = Problem), (status = 403, body = Problem),
        (status = 409, description = "The address opens another account", body = Problem), (status = 429, body = Problem)))]
pub(crate) async fn add(
    State(accounts): State<Arc<Accounts>>,
    Context(context): Context,
    headers: HeaderMap,
    StrictJson(request): StrictJson<VerifyRequest>,
) -> Answer {
    let account = accounts.shopper(&headers)?.sub;
    let contact = Contact::parse(request.email.as_ref(), request.phone_number.as_ref())?;
    let hash = Code::entered(&request.code).hash(accounts.keys.secret(), contact.as_str());
    let asker = accounts.asker(&headers);
    let add = async {
        let mut sql = accounts.sql.begin().await?;
        let is_proved = store::prove_address(&mut sql, &contact, &asker, &hash).await?;
        let added = if is_proved {
            Some(insert(&mut sql, account, &contact).await?)
        } else {
            None
        };
        sql.commit().await.map(|()| added)
    };
    let added = add
        .await
        .map_err(|error: sqlx::Error| database_error(&error))?;
    match added {
        None => return Err(wrong_code()),
        Some(Added::Taken) => {
            let detail =
                "this address opens another account; sign in with it, and remove it there first";
            return Err(Problem::new(ProblemType::AlreadyTaken)
                .detail(detail)
                .into());
        }
        Some(Added::TooMany) => {
            let detail = "an account has at most 10 addresses and phone numbers; remove one first";
            return Err(Problem::new(ProblemType::Forbidden).detail(detail).into());
        }
        Some(Added::Known | Added::New) => {}
    }
    let ways = accounts.ways(account).await?;
    let new = ways.items.iter().find(|way| way.name == contact.as_str());
    if let (Some(new), Some(Added::New)) = (new, added) {
        let others: Vec<&str> = contacts(&ways.items)
            .filter(|address| *address != new.name)
            .collect();
        accounts
            .tell(
                &context,
                &headers,
                account,
                NoticeKind::WayAdded,
                new,
                &others,
            )
            .await;
    }
    Ok(private(StatusCode::CREATED, &ways))
}

fn contacts(ways: &[SignInWay]) -> impl Iterator<Item = &str> {
    ways.iter()
        .filter(|way| way.kind != WayKind::Provider)
        .map(|way| way.name.as_str())
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Added {
    New,
    Known,
    Taken,
    TooMany,
}

async fn insert(
    sql: &mut PgConnection,
    account: ShopperId,
    contact: &Contact,
) -> Result<Added, sqlx::Error> {
    // A first sign-in with this address may run at the same time.
    store::lock(sql, contact).await?;
    let owner = sqlx::query_scalar::<_, Uuid>("select account_id from contact where address = $1")
        .bind(contact.as_str())
        .fetch_optional(&mut *sql)
        .await?;
    if let Some(owner) = owner {
        if owner != account.uuid() {
            return Ok(Added::Taken);
        }
        // A phone number that was imported, or not used for weeks, opens the account from now on.
        sqlx::query(
            "update contact set last_used_at = now(), wrong_postcodes = 0 where address = $1",
        )
        .bind(contact.as_str())
        .execute(sql)
        .await?;
        return Ok(Added::Known);
    }
    let known = lock_contacts(sql, account).await?;
    if known.len() >= MAX_CONTACTS {
        return Ok(Added::TooMany);
    }
    sqlx::query("insert into contact (address, account_id) values ($1, $2)")
        .bind(contact.as_str())
        .bind(account.uuid())
        .execute(sql)
        .await?;
    Ok(Added::New)
}

/// Two requests must not remove the last two addresses at the same time.
async fn lock_contacts(
    sql: &mut PgConnection,
    account: ShopperId,
) -> Result<Vec<Uuid>, sqlx::Error> {
    sqlx::query("select from account where id = $1 for update")
        .bind(account.uuid())
        .execute(&mut *sql)
        .await?;
    sqlx::query_scalar("select md5(address)::uuid from contact where account_id = $1")
        .bind(account.uuid())
        .fetch_all(sql)
        .await
}

/// Removes a way to sign in, and signs the shopper out on all other devices.
///
/// The shop tells the removed address about it. An account keeps at least one address or phone
/// number.
#[utoipa::path(delete, path = accounts_api::paths::SIGN_IN_WAY, params(("id" = Uuid, Path)),
    responses((status = 204), (status = 401, body = Problem), (status = 403, body = Problem), (status = 404, body = Problem)))]
pub(crate) async fn remove(
    State(accounts): State<Arc<Accounts>>,
    Context(context): Context,
    headers: HeaderMap,
    Path(id): Path<String>,
) -> Answer {
    let claims = accounts.shopper(&headers)?;
    let id: Uuid = id
        .parse()
        .map_err(|_| invalid_field("id", messages::invalid_identity_id()))?;
    let before = accounts.ways(claims.sub).await?.items;
    let way = before
        .iter()
        .find(|way| way.id == id)
        .ok_or(ProblemType::NotFound)?;
    let remove = async {
        let mut sql = accounts.sql.begin().await?;
        let known = lock_contacts(&mut sql, claims.sub).await?;
        if known == [id] {
            return Ok(false);
        }
        for delete in [
            "delete from contact where md5(address)::uuid = $1 and account_id = $2",
            "delete from identity where md5(issuer || ' ' || subject)::uuid = $1 and account_id = $2",
        ] {
            sqlx::query(delete)
                .bind(id)
                .bind(claims.sub.uuid())
                .execute(&mut *sql)
                .await?;
        }
        session::end_others(&mut sql, claims.sub, claims.sid).await?;
        sql.commit().await.map(|()| true)
    };
    if !remove
        .await
        .map_err(|error: sqlx::Error| database_error(&error))?
    {
        let detail = "the account has no other address; add a new one first";
        return Err(Problem::new(ProblemType::Forbidden).detail(detail).into());
    }
    let all: Vec<&str> = contacts(&before).collect();
    accounts
        .tell(
            &context,
            &headers,
            claims.sub,
            NoticeKind::WayRemoved,
            way,
            &all,
        )
        .await;
    Ok(StatusCode::NO_CONTENT.into_response())
}
