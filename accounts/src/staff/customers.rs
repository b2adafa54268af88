//! Staff find customers, end their sessions, and delete their data on request.

use std::sync::Arc;

use accounts_api::{Customer, Profile, messages};
use axum::{
    extract::{Path, State},
    response::IntoResponse,
};
use bytes::Bytes;
use http::StatusCode;
use serde::Deserialize;
use serde_json::{Value, json};
use shopify::history::{self, HistoryRequest, MAX_HISTORY};
use storefront_service::{
    Context, ProblemResponse, Staff, StrictQuery, audit, invalid, invalid_field, page_limit,
    private,
};
use storefront_tls::PeerError;
use storefront_token::Viewer;
use storefront_types::{Page, Problem, ProblemType, ShopperId};
use texts::{Email, PhoneNumber, clean};
use utoipa::IntoParams;
use uuid::Uuid;

use crate::{
    erasure, lists, profile, session,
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

fn customer_id(id: &str) -> Result<ShopperId, ProblemResponse> {
    id.parse()
        .map_err(|_| invalid_field("id", messages::invalid_id()))
}

/// Lists customers with an account, the newest first.
#[utoipa::path(get, path = accounts_api::paths::admin::CUSTOMERS, params(CustomersQuery), extensions(("x-permission" = json!("customers"))),
    responses((status = 200, body = Page<Profile>)))]
pub(crate) async fn list(
    State(accounts): State<Arc<Accounts>>,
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
    Ok(private(
        StatusCode::OK,
        &read
            .await
            .map_err(|error: sqlx::Error| database_error(&error))?,
    ))
}

/// Returns a customer with the address book.
#[utoipa::path(get, path = accounts_api::paths::admin::CUSTOMER, params(("id" = ShopperId, Path)), extensions(("x-permission" = json!("customers"))),
    responses((status = 200, body = Customer), (status = 404, body = Problem)))]
pub(crate) async fn show(State(accounts): State<Arc<Accounts>>, Path(id): Path<String>) -> Answer {
    let id = customer_id(&id)?;
    let found = async { profile::read(&mut *accounts.sql.acquire().await?, id).await };
    let profile = found
        .await
        .map_err(|error| database_error(&error))?
        .ok_or(ProblemType::NotFound)?;
    let addresses = lists::read_addresses(&accounts, id).await?;
    Ok(private(StatusCode::OK, &Customer { profile, addresses }))
}

/// Reads the part of another service. A file without it would be incomplete, so there is none.
async fn part(
    service: &str,
    answer: impl Future<Output = Result<http::Response<Bytes>, PeerError>>,
) -> Result<Value, ProblemResponse> {
    let unavailable = |error: &dyn std::fmt::Display| {
        tracing::warn!(%error, service, "the data of a customer cannot be exported now");
        let detail = messages::export_incomplete(service);
        ProblemResponse::from(Problem::new(ProblemType::Unavailable).detail(detail))
    };
    let response = answer.await.map_err(|error| unavailable(&error))?;
    if !response.status().is_success() {
        return Err(unavailable(&response.status()));
    }
    serde_json::from_slice(response.body()).map_err(|error| unavailable(&error))
}

/// Leaves in the data of `orders` that the customer has bought keys, but not the keys.
fn hide_licence_keys(orders: &mut Value) {
    let keys = orders.get_mut("licence_keys").and_then(Value::as_array_mut);
    for key in keys.into_iter().flatten() {
        if let Some(content) = key.get_mut("content") {
            *content = json!("***");
        }
    }
}

/// Returns everything that the shop stores about a customer. The audit log names the colleague.
/// Without the permission `gift-cards`, licence keys are `***`.
#[utoipa::path(get, path = accounts_api::paths::admin::CUSTOMER_EXPORT, params(("id" = ShopperId, Path)), extensions(("x-permission" = json!("erase"))),
    responses((status = 200, body = Object)))]
pub(crate) async fn export(
    State(accounts): State<Arc<Accounts>>,
    Context(context): Context,
    staff: Staff,
    Path(id): Path<String>,
) -> Answer {
    let id = customer_id(&id)?;
    let read = sqlx::query_as::<_, (Vec<String>, Value)>(
        "select array(select address from contact where account_id = account.id), jsonb_build_object(
             'passkeys', (select jsonb_agg(jsonb_build_object('name', name, 'created_at', created_at)) from passkey where account_id = account.id),
             'providers', (select jsonb_agg(to_jsonb(identity)) from identity where account_id = account.id))
         from account where id = $1",
    );
    let found = read
        .bind(id.uuid())
        .fetch_optional(&accounts.sql)
        .await
        .map_err(|error| database_error(&error))?;
    let (contacts, sign_in) = found.ok_or(ProblemType::NotFound)?;
    let account = accounts.export(id, Uuid::nil()).await?;
    let others = &accounts.others;
    let path = orders_api::paths::CUSTOMER_DATA.replace("{id}", &id.to_string());
    let addresses = erasure::addresses(&contacts);
    let all_imported = HistoryRequest {
        contacts: contacts.clone(),
        limit: MAX_HISTORY,
        cursor: None,
    };
    let (mut orders, imported, reviews, messages) = tokio::try_join!(
        part("orders", others.orders.get(&context, &path)),
        part(
            "orders",
            others
                .orders
                .post(&context, history::LOOKUP_PATH, &all_imported)
        ),
        part("catalog", others.catalogs.get(&context, &path)),
        part(
            "notifications",
            others.notifications.post(
                &context,
                notifications_api::paths::CUSTOMER_DATA,
                &addresses
            )
        ),
    )?;
    if !Viewer::Staff(&|permission| staff.has(permission)).may_see_secrets() {
        hide_licence_keys(&mut orders);
    }
    let note = async {
        let mut sql = accounts.sql.acquire().await?;
        audit::record_change(
            &mut sql,
            ("customer", &id.to_string()),
            None,
            Some((1, &json!({"data": "exported"}))),
        )
        .await
    };
    note.await
        .map_err(|error: sqlx::Error| database_error(&error))?;
    let data = json!({"account": account, "contacts": contacts, "sign_in": sign_in, "orders": orders,
        "imported_orders": imported["items"], "reviews": reviews, "messages": messages});
    Ok(private(StatusCode::OK, &data))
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

/// Deletes the account. The other services delete their data within minutes, and keep what tax law
/// requires.
#[utoipa::path(delete, path = accounts_api::paths::admin::CUSTOMER, params(("id" = ShopperId, Path)),
    extensions(("x-permission" = json!("erase"))), responses((status = 204)))]
pub(crate) async fn erase(State(accounts): State<Arc<Accounts>>, Path(id): Path<String>) -> Answer {
    let id = customer_id(&id)?;
    let erase = async {
        let mut sql = accounts.sql.begin().await?;
        profile::erase_account(&mut sql, id).await?;
        audit::record_change(
            &mut sql,
            ("customer", &id.to_string()),
            Some((1, &json!({}))),
            None,
        )
        .await?;
        sql.commit().await
    };
    erase
        .await
        .map_err(|error: sqlx::Error| database_error(&error))?;
    Ok(StatusCode::NO_CONTENT.into_response())
}
