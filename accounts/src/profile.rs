//! The shopper's profile, address book, wish list, export and erasure.

use std::sync::Arc;

use accounts_api::{
    AddressBook, Export, MAX_ADDRESSES, MAX_WISHES, Profile, ProfileChange, WishList, messages,
};
use axum::{extract::State, response::IntoResponse};
use http::{HeaderMap, StatusCode};
use orders_api::Address;
use sqlx::{PgConnection, types::Json};
use storefront_service::database::Transaction;
use storefront_service::{ProblemResponse, StrictJson, invalid, invalid_field, private};
use storefront_types::{Problem, ProblemType, ProductId, ShopperId};
use texts::clean;
use time::OffsetDateTime;
use uuid::Uuid;

use crate::{
    erasure, session,
    state::{Accounts, Answer, database_error},
};

const MAX_NAME_CHARS: usize = 100;

#[derive(sqlx::FromRow)]
struct Row {
    name: String,
    language: String,
    wants_news: bool,
    created_at: OffsetDateTime,
    contacts: Vec<String>,
}

/// `None` if the account was erased.
pub(crate) async fn read(
    sql: &mut PgConnection,
    id: ShopperId,
) -> Result<Option<Profile>, sqlx::Error> {
    let row = sqlx::query_as::<_, Row>(
        "select name, language, wants_news, created_at,
                array(select address from contact where account_id = account.id order by proved_at) as contacts
         from account where id = $1",
    );
    let row = row.bind(id.uuid()).fetch_optional(sql).await?;
    Ok(row.map(
        |Row {
             name,
             language,
             wants_news,
             created_at,
             contacts,
         }| {
            let (numbers, emails): (Vec<String>, Vec<String>) = contacts
                .into_iter()
                .partition(|address| !address.contains('@'));
            let email = emails.into_iter().next();
            let phone_number = numbers.into_iter().next();
            Profile {
                id,
                email,
                phone_number,
                name,
                language,
                wants_news,
                created_at,
            }
        },
    ))
}

impl Accounts {
    pub(crate) async fn profile(&self, id: ShopperId) -> Result<Profile, ProblemResponse> {
        let read = async { read(&mut *self.sql.acquire().await?, id).await };
        read.await
            .map_err(|error| database_error(&error))?
            .ok_or_else(|| ProblemType::Unauthenticated.into())
    }
}

/// Returns the profile.
#[utoipa::path(get, path = accounts_api::paths::ME, responses((status = 200, body = Profile), (status = 401, body = Problem)))]
pub(crate) async fn show(State(accounts): State<Arc<Accounts>>, headers: HeaderMap) -> Answer {
    let claims = accounts.shopper(&headers)?;
    Ok(private(
        StatusCode::OK,
        &accounts.profile(claims.sub).await?,
    ))
}

/// Changes some fields of the profile.
#[utoipa::path(patch, path = accounts_api::paths::ME, request_body = ProfileChange,
    responses((status = 200, body = Profile), (status = 400, body = Problem), (status = 401, body = Problem)))]
pub(crate) async fn change(
    State(accounts): State<Arc<Accounts>>,
    headers: HeaderMap,
    StrictJson(ProfileChange {
        name,
        language,
        wants_news,
    }): StrictJson<ProfileChange>,
) -> Answer {
    let claims = accounts.shopper(&headers)?;
    let name = name.map(|name| clean::line(&name));
    if name
        .as_ref()
        .is_some_and(|name| clean::length(name) > MAX_NAME_CHARS)
    {
        return Err(invalid("name", "a name has at most 100 characters"));
    }
    let is_tag = |tag: &String| {
        (2..=35).contains(&tag.len())
            && tag
                .bytes()
                .all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
    };
    if language.as_ref().is_some_and(|language| !is_tag(language)) {
        return Err(invalid_field("language", messages::invalid_language_tag()));
    }
    let change = sqlx::query(
        "update account set name = coalesce($2, name), language = coalesce($3, language), wants_news = coalesce($4, wants_news)
         where id = $1",
    );
    let change = change
        .bind(claims.sub.uuid())
        .bind(name)
        .bind(language)
        .bind(wants_news);
    change
        .execute(&accounts.sql)
        .await
        .map_err(|error| database_error(&error))?;
    Ok(private(
        StatusCode::OK,
        &accounts.profile(claims.sub).await?,
    ))
}

pub(crate) async fn read_addresses(
    accounts: &Accounts,
    id: ShopperId,
) -> Result<Vec<Address>, ProblemResponse> {
    let read =
        sqlx::query_scalar::<_, Json<Vec<Address>>>("select addresses from account where id = $1");
    let found = read
        .bind(id.uuid())
        .fetch_optional(&accounts.sql)
        .await
        .map_err(|error| database_error(&error))?;
    Ok(found.map(|Json(addresses)| addresses).unwrap_or_default())
}

/// Returns the address book.
#[utoipa::path(get, path = accounts_api::paths::ADDRESSES,
    responses((status = 200, body = AddressBook), (status = 401, body = Problem)))]
pub(crate) async fn addresses(State(accounts): State<Arc<Accounts>>, headers: HeaderMap) -> Answer {
    let claims = accounts.shopper(&headers)?;
    Ok(private(
        StatusCode::OK,
        &AddressBook {
            items: read_addresses(&accounts, claims.sub).await?,
        },
    ))
}

/// Replaces the address book.
#[utoipa::path(put, path = accounts_api::paths::ADDRESSES, request_body = AddressBook,
    responses((status = 200, body = AddressBook), (status = 400, body = Problem), (status = 401, body = Problem)))]
pub(crate) async fn set_addresses(
    State(accounts): State<Arc<Accounts>>,
    headers: HeaderMap,
    StrictJson(mut book): StrictJson<AddressBook>,
) -> Answer {
    let claims = accounts.shopper(&headers)?;
    if book.items.len() > MAX_ADDRESSES {
        return Err(invalid("items", "an address book has at most 20 addresses"));
    }
    let known = read_addresses(&accounts, claims.sub).await?;
    for (nth, address) in book.items.iter_mut().enumerate() {
        // An address of an earlier release stays, so that a shopper can add another one to it.
        if known.contains(address) {
            continue;
        }
        match address.clone().validated() {
            Ok(checked) => *address = checked,
            Err(mistakes) => {
                let (field, reason) = mistakes.into_iter().next().unwrap_or_default();
                return Err(invalid_field(&format!("items[{nth}].{field}"), reason));
            }
        }
    }
    let save = sqlx::query("update account set addresses = $2 where id = $1")
        .bind(claims.sub.uuid())
        .bind(Json(&book.items));
    save.execute(&accounts.sql)
        .await
        .map_err(|error| database_error(&error))?;
    Ok(private(StatusCode::OK, &book))
}

async fn read_wishes(
    accounts: &Accounts,
    id: ShopperId,
) -> Result<Vec<ProductId>, ProblemResponse> {
    let read = sqlx::query_scalar::<_, Json<Vec<ProductId>>>(
        "select wish_list from account where id = $1",
    );
    let found = read
        .bind(id.uuid())
        .fetch_optional(&accounts.sql)
        .await
        .map_err(|error| database_error(&error))?;
    Ok(found.map(|Json(products)| products).unwrap_or_default())
}

/// Returns the wish list.
#[utoipa::path(get, path = accounts_api::paths::WISH_LIST,
    responses((status = 200, body = WishList), (status = 401, body = Problem)))]
pub(crate) async fn wish_list(State(accounts): State<Arc<Accounts>>, headers: HeaderMap) -> Answer {
    let claims = accounts.shopper(&headers)?;
    Ok(private(
        StatusCode::OK,
        &WishList {
            products: read_wishes(&accounts, claims.sub).await?,
        },
    ))
}

/// Replaces the wish list.
#[utoipa::path(put, path = accounts_api::paths::WISH_LIST, request_body = WishList,
    responses((status = 200, body = WishList), (status = 400, body = Problem), (status = 401, body = Problem)))]
pub(crate) async fn set_wish_list(
    State(accounts): State<Arc<Accounts>>,
    headers: HeaderMap,
    StrictJson(list): StrictJson<WishList>,
) -> Answer {
    let claims = accounts.shopper(&headers)?;
    if list.products.len() > MAX_WISHES {
        return Err(invalid("products", "a wish list has at most 100 products"));
    }
    let save = sqlx::query("update account set wish_list = $2 where id = $1")
        .bind(claims.sub.uuid())
        .bind(Json(&list.products));
    save.execute(&accounts.sql)
        .await
        .map_err(|error| database_error(&error))?;
    Ok(private(StatusCode::OK, &list))
}

impl Accounts {
    /// Marks the session `current`.
    pub(crate) async fn export(
        &self,
        id: ShopperId,
        current: Uuid,
    ) -> Result<Export, ProblemResponse> {
        let profile = self.profile(id).await?;
        let addresses = read_addresses(self, id).await?;
        let wish_list = read_wishes(self, id).await?;
        let sessions = session::all(&self.sql, id, current)
            .await
            .map_err(|error| database_error(&error))?;
        Ok(Export {
            profile,
            addresses,
            wish_list,
            sessions,
        })
    }
}

/// Returns everything that `accounts` knows about the shopper.
#[utoipa::path(get, path = accounts_api::paths::EXPORT, responses((status = 200, body = Export), (status = 401, body = Problem)))]
pub(crate) async fn export(State(accounts): State<Arc<Accounts>>, headers: HeaderMap) -> Answer {
    let claims = accounts.shopper(&headers)?;
    Ok(private(
        StatusCode::OK,
        &accounts.export(claims.sub, claims.sid).await?,
    ))
}

pub(crate) async fn erase_account(sql: &mut Transaction, id: ShopperId) -> Result<(), sqlx::Error> {
    session::end_all(sql, id).await?;
    erasure::plan(sql, id).await?;
    sqlx::query("delete from account where id = $1")
        .bind(id.uuid())
        .execute(&mut **sql)
        .await
        .map(drop)
}

/// Deletes the account with its addresses and sessions. The other services delete their data within
/// minutes. Invoices keep what tax law requires.
#[utoipa::path(delete, path = accounts_api::paths::ME, responses((status = 204), (status = 401, body = Problem)))]
pub(crate) async fn erase(State(accounts): State<Arc<Accounts>>, headers: HeaderMap) -> Answer {
    let claims = accounts.shopper(&headers)?;
    let erase = async {
        let mut transaction = accounts.sql.begin().await?;
        erase_account(&mut transaction, claims.sub).await?;
        transaction.commit().await
    };
    erase
        .await
        .map_err(|error: sqlx::Error| database_error(&error))?;
    Ok(StatusCode::NO_CONTENT.into_response())
}
