//! The HTTP API.

use std::{sync::Arc, time::Duration};

use axum::{Json, Router, extract::State, response::Response, routing::get};
use http::StatusCode;
use minijinja::context;
use notifications_api::{
    Addresses, AlertRequest, Channels, CodeRequest, NoticeKind, NoticeRequest, PushKey, paths,
};
use serde::Deserialize;
use serde_json::json;
use storefront_service::{
    CompleteDocument, ProblemResponse, StrictJson, StrictQuery, invalid, invalid_field,
};
use storefront_types::{Problem, ProblemType};
use utoipa::{IntoParams, Modify, OpenApi};
use utoipa_axum::{router::OpenApiRouter, routes};

use crate::{
    alert::MAX_OF_ADDRESS,
    consent,
    content::render,
    kind::CODE,
    look::Look,
    newsletter,
    queue::{CodeData, Request},
    recipient::Target,
    state::{Api, database_error, page},
    stop::Topic,
    texts::texts,
};

const MAX_DEVICE_BYTES: usize = 200;

/// The longest e-mail address has 254 bytes.
const MAX_WAY_BYTES: usize = 320;

/// A notice is given up after this time.
const NOTICE_VALID: Duration = Duration::from_secs(3 * 24 * 3600);

/// The routes for other services, with their documents.
fn routes() -> OpenApiRouter<Arc<Api>> {
    OpenApiRouter::new()
        .routes(routes!(send_code))
        .routes(routes!(send_notice))
        .routes(routes!(add_alert))
        .routes(routes!(newsletter::ask))
        .routes(routes!(consent::change_consents))
        .routes(routes!(consent::subscribed))
        .routes(routes!(erase))
        .routes(routes!(customer_data))
        .routes(routes!(push_key))
        .routes(routes!(channels))
}

/// Says whether the shop can send SMS.
#[utoipa::path(get, path = paths::CHANNELS, responses((status = 200, body = Channels)))]
async fn channels(State(api): State<Arc<Api>>) -> Json<Channels> {
    Json(Channels::new(api.has_sms))
}

pub(crate) fn router(api: Api) -> Router {
    Router::from(routes())
        .route(paths::STOP, get(ask_to_stop).post(stop))
        .route(
            paths::CONFIRM_NEWSLETTER,
            get(newsletter::ask_to_confirm).post(newsletter::confirm),
        )
        .route("/openapi.json", get(|| async { Json(openapi()) }))
        .with_state(Arc::new(api))
}

impl Api {
    async fn add(&self, request: Request<'_>) -> Result<StatusCode, ProblemResponse> {
        self.require_room()?;
        self.queue.add(request).await.map_err(database_error)?;
        Ok(StatusCode::ACCEPTED)
    }
}

/// Sends a code. PostgreSQL has the message before the response, and deletes it after the delivery.
#[utoipa::path(post, path = paths::CODES, request_body = CodeRequest, responses((status = 202, description = "The message is stored")))]
async fn send_code(
    State(api): State<Arc<Api>>,
    StrictJson(request): StrictJson<CodeRequest>,
) -> Result<StatusCode, ProblemResponse> {
    let to = api.target(&request.to, &request.language)?;
    let CodeRequest {
        code,
        minutes,
        language,
        ..
    } = request;
    if !(4..=12).contains(&code.len()) || !code.bytes().all(|byte| byte.is_ascii_alphanumeric()) {
        return Err(invalid("code", "a code has 4 to 12 letters and digits"));
    }
    if !(1..=1440).contains(&minutes) {
        return Err(invalid("minutes", "a code is valid for 1 to 1440 minutes"));
    }
    let valid = Duration::from_secs(u64::from(minutes) * 60);
    let data = json!(CodeData { code, minutes });
    api.add(Request {
        kind: CODE,
        to: &to,
        language: &language,
        data,
        valid,
    })
    .await
}

/// Tells a shopper about a change of the account.
#[utoipa::path(post, path = paths::NOTICES, request_body = NoticeRequest, responses((status = 202, description = "The message is stored")))]
async fn send_notice(
    State(api): State<Arc<Api>>,
    StrictJson(request): StrictJson<NoticeRequest>,
) -> Result<StatusCode, ProblemResponse> {
    let to = api.target(&request.to, &request.language)?;
    let NoticeRequest {
        kind,
        details,
        language,
        ..
    } = request;
    if details.device.trim().is_empty() || details.device.len() > MAX_DEVICE_BYTES {
        return Err(invalid(
            "details.device",
            "name the device in 1 to 200 bytes",
        ));
    }
    let needs_way = match kind {
        NoticeKind::NewDevice => false,
        NoticeKind::WayAdded | NoticeKind::WayRemoved => true,
    };
    if needs_way == details.way.trim().is_empty() || details.way.len() > MAX_WAY_BYTES {
        return Err(invalid(
            "details.way",
            "name the way to sign in in 1 to 320 bytes, and only if the notice is about one",
        ));
    }
    api.add(Request {
        kind: kind.as_str(),
        to: &to,
        language: &language,
        data: json!(details),
        valid: NOTICE_VALID,
    })
    .await
}

/// Tells a shopper when a product is back in stock.
#[utoipa::path(post, path = paths::ALERTS, request_body = AlertRequest, responses((status = 202, description = "The wish is stored"), (status = 403, description = "The address waits for 100 products", body = Problem)))]
async fn add_alert(
    State(api): State<Arc<Api>>,
    StrictJson(AlertRequest { to, sku, language }): StrictJson<AlertRequest>,
) -> Result<StatusCode, ProblemResponse> {
    let to = api.target(&to, &language)?;
    let has_room = api.queue.add_alert(&to, &sku, &language).await;
    if !has_room.map_err(database_error)? {
        let detail = format!("this address already waits for {MAX_OF_ADDRESS} products");
        return Err(Problem::new(ProblemType::Forbidden).detail(detail).into());
    }
    Ok(StatusCode::ACCEPTED)
}

fn targets(addresses: &Addresses) -> Result<Vec<Target>, ProblemResponse> {
    let addresses = addresses
        .items
        .iter()
        .map(Target::parse)
        .collect::<Result<_, _>>();
    addresses.map_err(|(name, reason)| invalid_field(name, reason))
}

/// Rows as they are stored, by table.
#[derive(utoipa::ToSchema)]
#[expect(dead_code, reason = "PostgreSQL builds the JSON")]
struct CustomerMessages {
    #[schema(value_type = Option<Vec<Object>>)]
    messages: serde_json::Value,
    #[schema(value_type = Option<Vec<Object>>)]
    stock_alerts: serde_json::Value,
    #[schema(value_type = Option<Vec<Object>>)]
    newsletter: serde_json::Value,
    #[schema(format = DateTime)]
    unsubscribed_at: Option<String>,
    #[schema(value_type = Option<Vec<Object>>)]
    blocked: serde_json::Value,
}

/// Returns the messages and wishes of an account. Codes are left out.
#[utoipa::path(post, path = paths::CUSTOMER_DATA, request_body = Addresses, responses((status = 200, body = CustomerMessages)))]
async fn customer_data(
    State(api): State<Arc<Api>>,
    StrictJson(addresses): StrictJson<Addresses>,
) -> Result<Json<serde_json::Value>, ProblemResponse> {
    Ok(Json(
        api.queue
            .customer_data(&targets(&addresses)?)
            .await
            .map_err(database_error)?,
    ))
}

/// Deletes the messages and wishes of an erased person. Blocked addresses stay blocked, and no import
/// subscribes them.
#[utoipa::path(post, path = paths::ERASURES, request_body = Addresses, responses((status = 204)))]
async fn erase(
    State(api): State<Arc<Api>>,
    StrictJson(addresses): StrictJson<Addresses>,
) -> Result<StatusCode, ProblemResponse> {
    api.queue
        .erase(&targets(&addresses)?)
        .await
        .map_err(database_error)?;
    Ok(StatusCode::NO_CONTENT)
}

/// Returns the key that browsers need to subscribe.
#[utoipa::path(get, path = paths::PUSH_KEY, responses((status = 200, body = PushKey)))]
async fn push_key(State(api): State<Arc<Api>>) -> Result<Json<PushKey>, ProblemResponse> {
    let key = api
        .push
        .public_key()
        .await
        .map_err(|error| match error.downcast() {
            Ok(error) => database_error(error),
            Err(error) => {
                tracing::error!(%error, "there is no push key");
                ProblemType::Internal.into()
            }
        })?;
    Ok(Json(PushKey { key }))
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
struct StopQuery {
    address: String,
    token: String,
    #[serde(default)]
    language: String,
    /// The topic of the messages.
    #[serde(default)]
    about: Topic,
}

/// Asks first, because mail programs open links to check them.
async fn ask_to_stop(
    State(api): State<Arc<Api>>,
    StrictQuery(query): StrictQuery<StopQuery>,
) -> Result<Response, ProblemResponse> {
    let is_valid = api
        .stop_list
        .is_valid(&query.address, query.about, &query.token);
    if !is_valid {
        return stop_page(&query, "wrong", None);
    }
    stop_page(&query, "question", Some(api.look().await))
}

async fn stop(
    State(api): State<Arc<Api>>,
    StrictQuery(query): StrictQuery<StopQuery>,
) -> Result<Response, ProblemResponse> {
    if !api
        .stop_list
        .is_valid(&query.address, query.about, &query.token)
    {
        return stop_page(&query, "wrong", None);
    }
    api.stop_list
        .stop(&query.address, query.about)
        .await
        .map_err(database_error)?;
    stop_page(&query, "done", None)
}

/// Only a page with a `look` has the button.
fn stop_page(
    query: &StopQuery,
    text: &str,
    look: Option<Look>,
) -> Result<Response, ProblemResponse> {
    let texts = texts(&query.language);
    let about = match query.about {
        Topic::Orders => "stop",
        Topic::Products => "stop-alerts",
        Topic::Newsletter => "stop-newsletter",
    };
    page(render(
        "stop.html",
        context! {
            language => texts.language,
            title => texts.get(&format!("{about}-title"), &[]),
            text => texts.get(&format!("{about}-{text}"), &[("address", &query.address)]),
            button => look.is_some().then(|| texts.get("stop-button", &[])),
            look => minijinja::value::Serde(look.unwrap_or_default()),
        },
    ))
}

/// The OpenAPI 3.1 document of the service.
pub fn openapi() -> utoipa::openapi::OpenApi {
    #[derive(OpenApi)]
    #[openapi(
        info(title = "Notifications", description = "Sends e-mails and SMS."),
        components(schemas(Problem))
    )]
    struct Document;
    let mut document = Document::openapi().merge_from(routes().into_openapi());
    CompleteDocument.modify(&mut document);
    document
}
