//! Sessions of a colleague in the dashboard. Whoever loses a laptop needs to end them.

use std::sync::Arc;

use accounts_api::{ColleagueSession, ColleagueSessions};
use axum::{
    extract::{Path, State},
    response::IntoResponse,
};
use http::StatusCode;
use serde_json::json;
use storefront_service::{Staff, audit, private};
use storefront_token::Permission;
use storefront_types::{Problem, ProblemType};
use time::OffsetDateTime;
use uuid::Uuid;

use super::{people::parsed_id, role::require_now, sellers::require_own};
use crate::state::{Accounts, Answer, database_error};

/// A session ends after 12 hours, so a colleague has few.
const MAX_ROWS: i64 = 200;

/// Lists the sessions of a colleague, the last used one first.
#[utoipa::path(get, path = accounts_api::paths::admin::COLLEAGUE_SESSIONS, params(("id" = Uuid, Path)), extensions(("x-permission" = json!("staff")), ("x-seller" = json!(true))),
    responses((status = 200, body = ColleagueSessions)))]
pub(crate) async fn list(
    State(accounts): State<Arc<Accounts>>,
    staff: Staff,
    Path(id): Path<String>,
) -> Answer {
    let id = parsed_id(&id)?;
    require_own(&accounts.sql, &staff, id).await?;
    let open = sqlx::query_as::<_, (Uuid, String, String, OffsetDateTime, OffsetDateTime)>(
        "select id, device, address, created_at, last_used_at from staff_session
         where staff_id = $1 and created_at > now() - interval '12 hours' and last_used_at > now() - interval '1 hour'
         order by last_used_at desc limit $2",
    );
    let open = open
        .bind(id)
        .bind(MAX_ROWS)
        .fetch_all(&accounts.sql)
        .await
        .map_err(|error| database_error(&error))?;
    let session = |(id, device, address, created_at, last_used_at)| ColleagueSession {
        id,
        device,
        address,
        created_at,
        last_used_at,
    };
    let items = open.into_iter().map(session).collect();
    Ok(private(StatusCode::OK, &ColleagueSessions { items }))
}

/// Signs a colleague out everywhere. The dashboard refuses the sessions after a few seconds.
#[utoipa::path(delete, path = accounts_api::paths::admin::COLLEAGUE_SESSIONS, params(("id" = Uuid, Path)), extensions(("x-permission" = json!("staff")), ("x-seller" = json!(true))),
    responses((status = 204), (status = 403, body = Problem)))]
pub(crate) async fn end_all(
    State(accounts): State<Arc<Accounts>>,
    staff: Staff,
    Path(id): Path<String>,
) -> Answer {
    end(&accounts, &staff, parsed_id(&id)?, None).await
}

/// Ends one session of a colleague.
#[utoipa::path(delete, path = accounts_api::paths::admin::COLLEAGUE_SESSION, params(("id" = Uuid, Path), ("session" = Uuid, Path)),
    extensions(("x-permission" = json!("staff")), ("x-seller" = json!(true))), responses((status = 204), (status = 403, body = Problem), (status = 404, body = Problem)))]
pub(crate) async fn end_one(
    State(accounts): State<Arc<Accounts>>,
    staff: Staff,
    Path((id, session)): Path<(String, String)>,
) -> Answer {
    end(
        &accounts,
        &staff,
        parsed_id(&id)?,
        Some(parsed_id(&session)?),
    )
    .await
}

async fn end(accounts: &Accounts, staff: &Staff, id: Uuid, session: Option<Uuid>) -> Answer {
    let mut sql = accounts
        .sql
        .begin()
        .await
        .map_err(|error| database_error(&error))?;
    require_now(&mut sql, staff, [Permission::Staff]).await?;
    require_own(&mut *sql, staff, id).await?;
    let end = async {
        let end = sqlx::query(
            "delete from staff_session where staff_id = $1 and ($2::uuid is null or id = $2)",
        );
        let ended = end.bind(id).bind(session).execute(&mut *sql).await?;
        if ended.rows_affected() > 0 {
            let content = json!({"sessions": "ended"});
            let object = ("staff", &*id.to_string());
            audit::record_change(&mut sql, object, None, Some((1, &content))).await?;
        }
        sql.commit().await.map(|()| ended.rows_affected() > 0)
    };
    let has_ended = end
        .await
        .map_err(|error: sqlx::Error| database_error(&error))?;
    if has_ended || session.is_none() {
        Ok(StatusCode::NO_CONTENT.into_response())
    } else {
        Err(ProblemType::NotFound.into())
    }
}
