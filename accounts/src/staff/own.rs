//! The signed-in colleague's own name, e-mail address and passkeys: `/admin/v1/me`.

use std::sync::Arc;

use accounts_api::{messages, paths::admin};
use axum::{
    extract::{Path, State},
    response::IntoResponse,
};
use http::StatusCode;
use serde::{Deserialize, Serialize};
use serde_json::json;
use sqlx::{FromRow, PgConnection};
use storefront_service::{ProblemResponse, Staff, StrictJson, audit, invalid_field, private};
use storefront_types::{Problem, ProblemType};
use texts::Email;
use time::OffsetDateTime;
use utoipa::ToSchema;
use uuid::Uuid;

use super::{
    people::{checked_name, parsed_id},
    sign_in::invite,
};
use crate::state::{Accounts, Answer, database_error};

/// A person has fewer devices.
const MAX_PASSKEYS: usize = 20;

/// The first owner is invited before anybody knows an address.
const PLACEHOLDER_DOMAIN: &str = "@localhost";

#[derive(Serialize, FromRow, ToSchema)]
struct OwnPasskey {
    id: Uuid,
    /// The browser that added it. Empty for older passkeys.
    device: String,
    #[serde(with = "time::serde::rfc3339")]
    #[schema(value_type = String, format = DateTime)]
    created_at: OffsetDateTime,
}

#[derive(Serialize, ToSchema)]
struct OwnAccount {
    name: String,
    /// Absent until the first owner enters one.
    #[serde(skip_serializing_if = "Option::is_none")]
    email: Option<String>,
    passkeys: Vec<OwnPasskey>,
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct OwnDetails {
    #[schema(min_length = 1, max_length = 100)]
    name: String,
    #[schema(format = Email)]
    email: String,
}

#[derive(Serialize, ToSchema)]
struct OwnInvitation {
    /// The secret for the path `/invitation?secret=` of the dashboard. It works once, for a day.
    invitation: String,
}

fn failed(error: sqlx::Error) -> ProblemResponse {
    database_error(&error)
}

/// Locks the colleague, so that two requests cannot remove the last two passkeys. An API key has
/// no account, so it cannot obtain a passkey.
async fn locked(sql: &mut PgConnection, staff: &Staff) -> Result<OwnAccount, ProblemResponse> {
    let person = sqlx::query_as::<_, (String, String)>(
        "select name, email from staff where id = $1 for no key update",
    );
    let person = person.bind(staff.id()).fetch_optional(&mut *sql).await;
    let person = person.map_err(failed)?.filter(|_| !staff.is_key());
    let (name, email) = person.ok_or(ProblemType::NotFound)?;
    let passkeys = sqlx::query_as::<_, OwnPasskey>(
        "select id, device, created_at from staff_passkey where staff_id = $1 order by created_at",
    );
    let passkeys = passkeys.bind(staff.id()).fetch_all(sql).await;
    Ok(OwnAccount {
        name,
        email: Some(email).filter(|email| !email.ends_with(PLACEHOLDER_DOMAIN)),
        passkeys: passkeys.map_err(failed)?,
    })
}

/// Names only what has changed, because the audit log outlives a colleague.
async fn record(sql: &mut PgConnection, staff: &Staff, field: &str) -> Result<(), ProblemResponse> {
    let id = staff.id().to_string();
    let before = json!({});
    let after = json!({field: "changed"});
    let object = ("staff", id.as_str());
    let recorded = audit::record_change(sql, object, Some((1, &before)), Some((1, &after))).await;
    recorded.map_err(failed)
}

/// Shows the caller's name, e-mail address and passkeys. An API key gets `404`.
#[utoipa::path(get, path = admin::ME, extensions(("x-permission" = json!("any")), ("x-seller" = json!(true))),
    responses((status = 200, body = OwnAccount), (status = 404, body = Problem)))]
pub(crate) async fn show_own(State(accounts): State<Arc<Accounts>>, staff: Staff) -> Answer {
    let mut sql = accounts.sql.acquire().await.map_err(failed)?;
    Ok(private(StatusCode::OK, &locked(&mut sql, &staff).await?))
}

/// Sets the caller's name and e-mail address.
#[utoipa::path(post, path = admin::MY_DETAILS, request_body = OwnDetails, extensions(("x-permission" = json!("any")), ("x-seller" = json!(true))),
    responses((status = 204), (status = 400, body = Problem), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn set_details(
    State(accounts): State<Arc<Accounts>>,
    staff: Staff,
    StrictJson(details): StrictJson<OwnDetails>,
) -> Answer {
    let name = checked_name(&details.name)?;
    let email = Email::parse(&details.email).ok();
    let email = email.filter(|email| !email.as_str().ends_with(PLACEHOLDER_DOMAIN));
    let email = email.ok_or_else(|| invalid_field("email", messages::invalid_email()))?;
    let mut sql = accounts.sql.begin().await.map_err(failed)?;
    let before = locked(&mut sql, &staff).await?;
    let update = sqlx::query("update staff set name = $2, email = $3 where id = $1");
    let update = update.bind(staff.id()).bind(&name).bind(email.as_str());
    match update.execute(&mut *sql).await {
        Ok(_) => {}
        Err(sqlx::Error::Database(error)) if error.is_unique_violation() => {
            let taken = Problem::new(ProblemType::AlreadyTaken);
            return Err(taken.invalid_param("email", messages::email_taken()).into());
        }
        Err(error) => return Err(failed(error)),
    }
    if before.name != name {
        record(&mut sql, &staff, "name").await?;
    }
    if before.email.as_deref() != Some(email.as_str()) {
        record(&mut sql, &staff, "email").await?;
    }
    sql.commit().await.map_err(failed)?;
    Ok(StatusCode::NO_CONTENT.into_response())
}

/// Returns an invitation with which the caller adds another passkey, on any device.
#[utoipa::path(post, path = admin::MY_INVITATION, extensions(("x-permission" = json!("any")), ("x-seller" = json!(true))),
    responses((status = 200, body = OwnInvitation), (status = 400, body = Problem), (status = 404, body = Problem)))]
pub(crate) async fn invite_self(State(accounts): State<Arc<Accounts>>, staff: Staff) -> Answer {
    let mut sql = accounts.sql.begin().await.map_err(failed)?;
    let count = locked(&mut sql, &staff).await?.passkeys.len();
    // The token of a lost device outlives the recovery, which removes all passkeys.
    if count == 0 {
        return Err(ProblemType::NotFound.into());
    }
    if count >= MAX_PASSKEYS {
        return Err(invalid_field("passkeys", messages::too_many_passkeys()));
    }
    let invitation = invite(&mut sql, staff.id()).await.map_err(failed)?;
    record(&mut sql, &staff, "passkeys").await?;
    sql.commit().await.map_err(failed)?;
    Ok(private(StatusCode::OK, &OwnInvitation { invitation }))
}

/// Removes one of the caller's passkeys, but never the last one. All sessions and invitations of the
/// caller end, because a lost device could otherwise add a new one.
#[utoipa::path(delete, path = admin::MY_PASSKEY, params(("id" = Uuid, Path)), extensions(("x-permission" = json!("any")), ("x-seller" = json!(true))),
    responses((status = 204), (status = 400, body = Problem), (status = 404, body = Problem)))]
pub(crate) async fn remove_passkey(
    State(accounts): State<Arc<Accounts>>,
    staff: Staff,
    Path(id): Path<String>,
) -> Answer {
    let id = parsed_id(&id)?;
    let mut sql = accounts.sql.begin().await.map_err(failed)?;
    let passkeys = locked(&mut sql, &staff).await?.passkeys;
    if !passkeys.iter().any(|passkey| passkey.id == id) {
        return Err(ProblemType::NotFound.into());
    }
    if passkeys.len() == 1 {
        return Err(invalid_field("id", messages::last_staff_passkey()));
    }
    let remove = sqlx::query(
        "with unused as (delete from staff_invitation where staff_id = $2),
              ended as (delete from staff_session where staff_id = $2)
         delete from staff_passkey where id = $1 and staff_id = $2",
    );
    let removed = remove.bind(id).bind(staff.id()).execute(&mut *sql).await;
    removed.map_err(failed)?;
    record(&mut sql, &staff, "passkeys").await?;
    sql.commit().await.map_err(failed)?;
    Ok(StatusCode::NO_CONTENT.into_response())
}
