//! Sessions. A token is valid for a day, and a session ends after 30 days without use.

mod begin;
pub(crate) mod device;
mod join;
mod store;

use std::sync::Arc;

use accounts_api::{EndedSessions, Renewed, Sessions, messages};
use axum::{
    extract::{Path, State},
    response::{IntoResponse, Response},
};
use http::{HeaderMap, StatusCode};
use serde::Deserialize;
use storefront_service::{StrictQuery, invalid_field, private};
use storefront_token::{Claims, Kind, bearer};
use storefront_types::{Problem, ProblemType};
use time::OffsetDateTime;
use uuid::Uuid;

pub(crate) use store::{all, end_all, end_others};

use begin::set_token;

use crate::state::{Accounts, Answer, database_error};

/// Ends the session of the request. Its token stops working at every edge within seconds.
#[utoipa::path(post, path = accounts_api::paths::SIGN_OUT, extensions(("x-session" = json!("optional"))), responses((status = 204), (status = 401, body = Problem)))]
pub(crate) async fn sign_out(State(accounts): State<Arc<Accounts>>, headers: HeaderMap) -> Answer {
    let claims = accounts.shopper(&headers)?;
    store::end(&accounts.sql, claims.sub, claims.sid)
        .await
        .map_err(|error| database_error(&error))?;
    Ok(StatusCode::NO_CONTENT.into_response())
}

/// Lists the devices on which the shopper is signed in.
#[utoipa::path(get, path = accounts_api::paths::SESSIONS, responses((status = 200, body = Sessions), (status = 401, body = Problem)))]
pub(crate) async fn list(State(accounts): State<Arc<Accounts>>, headers: HeaderMap) -> Answer {
    let claims = accounts.shopper(&headers)?;
    let items = all(&accounts.sql, claims.sub, claims.sid)
        .await
        .map_err(|error| database_error(&error))?;
    Ok(private(StatusCode::OK, &Sessions { items }))
}

/// Signs the shopper out on another device.
#[utoipa::path(delete, path = accounts_api::paths::SESSION, params(("id" = Uuid, Path)),
    responses((status = 204), (status = 401, body = Problem), (status = 404, body = Problem)))]
pub(crate) async fn end(
    State(accounts): State<Arc<Accounts>>,
    headers: HeaderMap,
    Path(id): Path<String>,
) -> Answer {
    let claims = accounts.shopper(&headers)?;
    let id: Uuid = id
        .parse()
        .map_err(|_| invalid_field("id", messages::invalid_session_id()))?;
    match store::end(&accounts.sql, claims.sub, id)
        .await
        .map_err(|error| database_error(&error))?
    {
        true => Ok(StatusCode::NO_CONTENT.into_response()),
        false => Err(ProblemType::NotFound.into()),
    }
}

/// Exchanges a token, which may have expired, for a new one of the same session.
pub(crate) async fn renew(State(accounts): State<Arc<Accounts>>, headers: HeaderMap) -> Answer {
    let token = bearer(&headers).unwrap_or_default();
    let now = OffsetDateTime::now_utc();
    let ended = || {
        Problem::new(ProblemType::Unauthenticated).detail("the session has ended; sign in again")
    };
    let claims = accounts
        .verifier
        .verify_signature(token, now)
        .ok()
        .filter(|claims| claims.kind == Kind::Shopper);
    let claims = claims.ok_or_else(ended)?;
    let home = store::touch(&accounts.sql, claims.sub, claims.sid)
        .await
        .map_err(|error| database_error(&error))?;
    let session_token = accounts.keys.sign(&Claims {
        guest: claims.guest.filter(|_| claims.recent_guest(now).is_some()),
        ..Claims::of_shopper(claims.sub, claims.sid, &home.ok_or_else(ended)?, now)
    });
    let mut response = private(
        StatusCode::OK,
        &Renewed {
            session_token: session_token.clone(),
        },
    );
    set_token(&mut response, &session_token);
    Ok(response)
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct After {
    after: i64,
}

/// The sessions that ended after a number. Edges ask every two seconds.
pub(crate) async fn ended(
    State(accounts): State<Arc<Accounts>>,
    StrictQuery(After { after }): StrictQuery<After>,
) -> Result<Response, storefront_service::ProblemResponse> {
    let items = store::ended(&accounts.sql, after)
        .await
        .map_err(|error| database_error(&error))?;
    Ok(private(StatusCode::OK, &EndedSessions { items }))
}
