//! The settings for assistants: staff change them, and edges read them.

use std::sync::Arc;

use axum::{
    extract::{Path, State},
    response::Response,
};
use http::{HeaderMap, StatusCode};
use orders_api::{Assistants, PlatformKey, StoredAssistants, messages, paths::admin};
use orders_http::{Answer, database_failed, unavailable};
use serde_json::Value;
use sha2::{Digest, Sha256};
use storefront_service::{
    ProblemResponse, StrictJson, audit::VersionConflict, invalid, merge_patch, parse_object,
    private, with_etag,
};
use storefront_token::new_session_id;
use storefront_types::{FieldError, Problem, ProblemType};

use crate::{
    app::App,
    assistants::{ASSISTANTS, check},
    setting::Versioned,
};

fn body(stored: &StoredAssistants) -> Response {
    with_etag(private(StatusCode::OK, stored), stored.version)
}

/// 128 random bits in hexadecimal.
fn random() -> Result<String, ProblemResponse> {
    let bits = new_session_id().map_err(|_| ProblemType::Internal)?;
    Ok(bits.simple().to_string())
}

/// Refuses the request if a field is wrong.
fn refuse(wrong: Vec<FieldError>) -> Result<(), ProblemResponse> {
    match wrong.is_empty() {
        true => Ok(()),
        false => Err(Problem::invalid_fields(wrong).into()),
    }
}

/// The settings for an edge.
pub(crate) async fn for_edge(State(app): State<Arc<App>>) -> Answer {
    let store = &app.assistants;
    let stored = match store.last() {
        Some(stored) => Some(stored),
        None => store.read().await.ok(),
    };
    let stored = stored.ok_or_else(|| unavailable(messages::settings_unavailable()))?;
    Ok(body(&stored))
}

/// Returns the settings for assistants.
#[utoipa::path(get, path = admin::ASSISTANTS, extensions(("x-permission" = json!("settings"))), responses((status = 200, body = StoredAssistants)))]
pub(super) async fn show(State(app): State<Arc<App>>) -> Answer {
    let stored = app.assistants.read().await.map_err(database_failed)?;
    Ok(body(&stored))
}

fn patched(before: &Assistants, patch: Value) -> Result<Assistants, ProblemResponse> {
    let mut document = serde_json::to_value(before).unwrap_or_default();
    let Some(fields) = patch.as_object() else {
        return Err(invalid("body", "send an object with the fields to change"));
    };
    // The type accepts unknown fields, because edges read the settings of newer versions.
    if let Some(unknown) = fields.keys().find(|name| document.get(name).is_none()) {
        return Err(invalid(unknown, "the settings have no such field"));
    }
    merge_patch(&mut document, patch);
    let (parsed, mut wrong) = parse_object::<Assistants>(document);
    let mut settings = parsed.unwrap_or_default();
    wrong.extend(check(&mut settings));
    refuse(wrong)?;
    settings.feed_key = match (before.has_feed, settings.has_feed) {
        (true, true) => before.feed_key.clone(),
        (false, true) => random()?,
        (_, false) => String::new(),
    };
    Ok(settings)
}

/// Changes the settings for assistants with a JSON merge patch (RFC 7396). The feed gets a new
/// address each time that it is switched on.
#[utoipa::path(patch, path = admin::ASSISTANTS, extensions(("x-permission" = json!("settings"))),
    params(("If-Match" = String, Header, description = "The `ETag`")),
    request_body(content = Assistants, content_type = "application/merge-patch+json"),
    responses((status = 200, body = StoredAssistants), (status = 400, body = Problem), (status = 412, body = VersionConflict), (status = 428, body = Problem)))]
pub(super) async fn change(
    State(app): State<Arc<App>>,
    headers: HeaderMap,
    StrictJson(patch): StrictJson<Value>,
) -> axum::response::Result<Response> {
    let changed = ASSISTANTS.change(&app.sql, &headers, |before| patched(before, patch));
    Ok(body(&app.assistants.keep(changed.await?)))
}

/// Gives a platform a new API key. Its former key stops working within seconds.
#[utoipa::path(post, path = admin::PLATFORM_KEY, extensions(("x-permission" = json!("settings"))), params(("name" = String, Path)),
    responses((status = 201, body = PlatformKey), (status = 400, body = Problem), (status = 404, body = Problem)))]
pub(crate) async fn new_key(State(app): State<Arc<App>>, Path(name): Path<String>) -> Answer {
    let before = ASSISTANTS.read(&app.sql).await.map_err(database_failed)?;
    let mut settings = before.value.clone();
    let platform = settings.platforms.get_mut(&name).ok_or_else(|| {
        Problem::new(ProblemType::NotFound).detail(messages::platform_not_found())
    })?;
    let secret = format!("ucp_{}{}", random()?, random()?);
    platform.key_hash = hex::encode(Sha256::digest(secret.as_bytes()));
    refuse(check(&mut settings))?;
    let saved = ASSISTANTS.save(&app.sql, &before, &settings).await;
    let Some(version) = saved.map_err(database_failed)? else {
        return Err(unavailable(messages::settings_changed()));
    };
    app.assistants.keep(Versioned {
        value: settings,
        version,
    });
    let key = PlatformKey {
        platform: name,
        secret,
    };
    Ok(private(StatusCode::CREATED, &key))
}
