//! Staff find customers, and end their sessions.

use std::sync::Arc;

use accounts_api::{Customer, Profile, messages};
use axum::{
    extract::{Path, State},
    response::IntoResponse,
};
use http::StatusCode;
use serde::Deserialize;
use serde_json::json;
use storefront_service::{
    Context, ProblemResponse, StrictQuery, audit, invalid, invalid_field, page_limit, private,
};
use storefront_types::{Page, Problem, ProblemType, ShopperId};
use texts::{Email, PhoneNumber, clean};
use utoipa::IntoParams;
use uuid::Uuid;

use crate::{
    lists, profile, session,
    state::{Accounts, Answer, database_error},
};

/// A query has room for this many ids.
const MAX_IDS: usize = 50;

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct CustomersQuery {
    /// A complete e-mail address or phone number.
    #[param(max_length = 320)]
    q: Option<String>,
    #[param(minimum = 1, maximum = 200)]
    limit: Option<u32>,
    /// `next_cursor` of the previous page.
    cursor: Option<Uuid>,
    /// Only these customers.
    #[serde(default)]
    #[param(max_items = 50)]
    id: Vec<ShopperId>,
}

pub(super) fn customer_id(id: &str) -> Result<ShopperId, ProblemResponse> {
    id.parse()
        .map_err(|_| invalid_field("id", messages::invalid_id()))
}

/// Lists customers with an account, the newest first.
#[utoipa::path(get, path = accounts_api::paths::admin::CUSTOMERS, params(CustomersQuery), extensions(("x-permission" = json!("customers"))),
    responses((status = 200, body = Page<Profile>)))]
pub(crate) async fn list(
    State(accounts): State<Arc<Accounts>>,
    Context(context): Context,
    StrictQuery(query): StrictQuery<CustomersQuery>,
) -> Answer {
    let limit = page_limit(query.limit)?;
    let search = query
        .q
        .map(|text| clean::line(&text))
        .filter(|text| !text.is_empty());
    if search
        .as_ref()
        .is_some_and(|text| clean::length(text) > 320)
    {
        return Err(invalid_field("q", messages::too_long(320)));
    }
    if query.id.len() > MAX_IDS {
        return Err(invalid("id", "name at most 50 customers"));
    }
    let ids: Vec<Uuid> = query.id.iter().map(|id| id.uuid()).collect();
    let ids = Some(ids).filter(|ids| !ids.is_empty());
    // The form in which accounts have their contacts.
    let search = search.map(|text| {
        let email = Email::parse(&text).map(|email| email.as_str().to_owned());
        let number = PhoneNumber::parse(&text, None).map(|number| number.as_str().to_owned());
        email.or(number).unwrap_or(text)
    });
    let read = async {
        let mut sql = accounts.sql.acquire().await?;
        let found = sqlx::query_scalar::<_, Uuid>(
            "select id from account where ($1::uuid is null or id < $1)
                 and ($2::text is null or id = (select account_id from contact where address = $2))
                 and ($4::uuid[] is null or id = any($4))
             order by id desc limit $3",
        );
        let mut ids = found
            .bind(query.cursor)
            .bind(search)
            .bind(i64::from(limit) + 1)
            .bind(ids)
            .fetch_all(&mut *sql)
            .await?;
        let has_more = ids.len() > limit as usize;
        ids.truncate(limit as usize);
        let next_cursor = ids.last().filter(|_| has_more).map(Uuid::to_string);
        let mut items = Vec::with_capacity(ids.len());
        for id in ids {
            items.extend(profile::read(&mut sql, ShopperId::new(id)).await?);
        }
        Ok(Page { items, next_cursor })
    };
    let mut page = read
        .await
        .map_err(|error: sqlx::Error| database_error(&error))?;
    accounts.consents.refresh(&context, &mut page.items).await;
    Ok(private(StatusCode::OK, &page))
}

/// Returns a customer with the address book.
#[utoipa::path(get, path = accounts_api::paths::admin::CUSTOMER, params(("id" = ShopperId, Path)), extensions(("x-permission" = json!("customers"))),
    responses((status = 200, body = Customer), (status = 404, body = Problem)))]
pub(crate) async fn show(
    State(accounts): State<Arc<Accounts>>,
    Context(context): Context,
    Path(id): Path<String>,
) -> Answer {
    let id = customer_id(&id)?;
    let found = async { profile::read(&mut *accounts.sql.acquire().await?, id).await };
    let mut profile = found
        .await
        .map_err(|error| database_error(&error))?
        .ok_or(ProblemType::NotFound)?;
    accounts
        .consents
        .refresh(&context, std::slice::from_mut(&mut profile))
        .await;
    let addresses = lists::read_addresses(&accounts, id).await?;
    Ok(private(StatusCode::OK, &Customer { profile, addresses }))
}

/// Signs the customer out on all devices.
#[utoipa::path(delete, path = accounts_api::paths::admin::CUSTOMER_SESSIONS, params(("id" = ShopperId, Path)),
    extensions(("x-permission" = json!("customers"))), responses((status = 204)))]
pub(crate) async fn end_sessions(
    State(accounts): State<Arc<Accounts>>,
    Path(id): Path<String>,
) -> Answer {
    let id = customer_id(&id)?;
    let end = async {
        let mut sql = accounts.sql.begin().await?;
        session::end_all(&mut sql, id).await?;
        audit::record_change(
            &mut sql,
            ("customer", &id.to_string()),
            None,
            Some((1, &json!({"sessions": "ended"}))),
        )
        .await?;
        sql.commit().await
    };
    end.await
        .map_err(|error: sqlx::Error| database_error(&error))?;
    Ok(StatusCode::NO_CONTENT.into_response())
}
