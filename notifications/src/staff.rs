//! The admin API. Staff see which messages a customer got, and write to customers. Webhooks have
//! their own module.

use ::texts::clean;
use axum::extract::{Path, State};
use axum::{Json, Router, middleware, response::Response, response::Result, routing::get};
use http::{HeaderValue, StatusCode, header};
use notifications_api::messages;
use serde::{Deserialize, Serialize};
use serde_json::json;
use sqlx::FromRow;
use storefront_service::{
    CompleteDocument, ProblemResponse, Staff, StaffGuard, StrictJson, StrictQuery,
    conventions::{Conventions, DocumentConventions},
    invalid_field, require_permission,
};
use storefront_token::Verifier;
use storefront_types::{OrderId, Page, ProblemType};
use time::OffsetDateTime;
use utoipa::{IntoParams, Modify, OpenApi, ToSchema};
use utoipa_axum::{router::OpenApiRouter, routes};
use uuid::Uuid;

use crate::state::database_error;
use crate::template::{self, Templates};
use crate::{
    kind, mail_check, newsletter, orders::Orders, payment_link, queue::Queue, recipient::Target,
    texts::texts, webhook,
};

#[derive(Serialize, FromRow, ToSchema)]
struct SentMessage {
    id: Uuid,
    /// Such as `order-shipped`. A colleague wrote the text of a `message`.
    kind: String,
    text: Option<String>,
    by: Option<String>,
    order_id: Option<String>,
    /// The e-mail address or phone number, as soon as it is known.
    recipient: Option<String>,
    #[serde(with = "time::serde::rfc3339")]
    #[schema(value_type = String, format = DateTime)]
    created_at: OffsetDateTime,
    /// `sent`, or why the customer did not get the message. `null` while it waits.
    outcome: Option<String>,
}

#[derive(Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct MessagesQuery {
    order_id: Option<OrderId>,
    /// An e-mail address or phone number.
    to: Option<String>,
    /// Only messages of the last 7 days that did not reach the customer, and that staff have not
    /// sent again.
    #[serde(default)]
    undelivered: bool,
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewMessage {
    /// The message goes to the contact of this order.
    order_id: Option<OrderId>,
    /// Without `order_id`: an e-mail address or phone number.
    to: Option<String>,
    #[schema(max_length = 5_000)]
    text: String,
    /// The language of the texts around it.
    #[serde(default)]
    language: String,
}

fn messages() -> OpenApiRouter<Queue> {
    OpenApiRouter::new()
        .routes(routes!(list, write))
        .routes(routes!(show))
        .routes(routes!(send_again))
        .merge(crate::merchant::routes())
}

/// The OpenAPI 3.1 document of the admin API.
pub fn admin_openapi() -> utoipa::openapi::OpenApi {
    #[derive(OpenApi)]
    #[openapi(info(
        title = "Notifications for staff",
        description = "Messages to customers, their texts, the newsletter, and webhooks."
    ))]
    struct Document;
    let others = [
        template::routes().into_openapi(),
        webhook::routes::routes().into_openapi(),
        newsletter::staff_routes().into_openapi(),
        mail_check::routes().into_openapi(),
        payment_link::routes().into_openapi(),
    ];
    let document = Document::openapi().merge_from(messages().into_openapi());
    let mut document = others
        .into_iter()
        .fold(document, |document, other| document.merge_from(other));
    DocumentConventions.modify(&mut document);
    CompleteDocument.modify(&mut document);
    document
}

pub(crate) fn router(
    (queue, orders): (Queue, Orders),
    templates: Templates,
    webhooks: webhook::Webhooks,
    subscribers: newsletter::Subscribers,
    mail_check: mail_check::MailCheck,
    verifier: Verifier,
) -> Router {
    let document = admin_openapi();
    let conventions = Conventions::new(queue.sql.clone(), verifier.clone()).with_live_fields(&[
        "pause_reason",
        "secret",
        "waiting",
    ]);
    let guard = StaffGuard::new(verifier, &document);
    let routes = Router::from(webhook::routes::routes())
        .with_state(webhooks)
        .merge(Router::from(payment_link::routes()).with_state((queue.clone(), orders)))
        .merge(Router::from(messages()).with_state(queue))
        .merge(Router::from(template::routes()).with_state(templates))
        .merge(Router::from(newsletter::staff_routes()).with_state(subscribers))
        .merge(Router::from(mail_check::routes()).with_state(mail_check));
    conventions
        .apply(routes, &document)
        .route_layer(middleware::from_fn_with_state(guard, require_permission))
        .route(
            "/admin/v1/openapi.json",
            get(async || Json(admin_openapi())),
        )
        .layer(middleware::map_response(async |mut response: Response| {
            response.headers_mut().insert(
                header::CACHE_CONTROL,
                HeaderValue::from_static("private, no-store"),
            );
            response
        }))
}

async fn read(
    queue: &Queue,
    id: Option<Uuid>,
    about: MessagesQuery,
) -> Result<Vec<SentMessage>, ProblemResponse> {
    let read = sqlx::query_as(
        "select id, kind, data ->> 'text' as text, data ->> 'by' as by, data ->> 'order_id' as order_id, recipient, created_at, outcome from message
         where (id = $1 or split_part(event_id, ':', 1) = $2::text or recipient = $3) and channel <> 'push'
             -- An old SKU of the shop can look like that of a seller.
             and not (starts_with(kind, 'part-') and outcome is not distinct from 'no-order')
         order by created_at desc limit 200",
    );
    let to = about.to.as_deref().and_then(Target::stored);
    let read = read
        .bind(id)
        .bind(about.order_id.map(|id| id.to_string()))
        .bind(to.as_ref().map(Target::as_str));
    read.fetch_all(&queue.sql).await.map_err(database_error)
}

async fn undelivered(queue: &Queue) -> Result<Vec<SentMessage>, ProblemResponse> {
    // A copy has the same first part of `event_id`.
    let read = sqlx::query_as(
        "select id, kind, data ->> 'text' as text, data ->> 'by' as by, data ->> 'order_id' as order_id, recipient, created_at, outcome from message
         where outcome in ('blocked', 'bounced', 'expired', 'limited', 'no-contact', 'no-gateway') and done_at > now() - interval '7 days' and channel <> 'push' and not exists (
             select from message as copy where split_part(copy.event_id, ':', 1) = split_part(message.event_id, ':', 1)
                 and copy.kind = message.kind and copy.created_at > message.created_at)
         order by done_at desc limit 200",
    );
    read.fetch_all(&queue.sql).await.map_err(database_error)
}

/// Lists the messages about an order or to an address, the newest first. They stay for a week, and
/// those of colleagues for a year.
#[utoipa::path(get, path = "/admin/v1/messages", params(MessagesQuery), extensions(("x-permission" = json!("messages"))), responses((status = 200, body = Page<SentMessage>)))]
async fn list(
    State(queue): State<Queue>,
    StrictQuery(query): StrictQuery<MessagesQuery>,
) -> Result<Json<Page<SentMessage>>> {
    let items = if query.undelivered {
        undelivered(&queue).await?
    } else {
        read(&queue, None, query).await?
    };
    Ok(Json(Page {
        items,
        next_cursor: None,
    }))
}

#[utoipa::path(get, path = "/admin/v1/messages/{id}", params(("id" = Uuid, Path)), extensions(("x-permission" = json!("messages"))),
    responses((status = 200, body = SentMessage)))]
async fn show(State(queue): State<Queue>, Path(id): Path<String>) -> Result<Json<SentMessage>> {
    let found = read(&queue, id.parse().ok(), MessagesQuery::default())
        .await?
        .pop();
    Ok(Json(
        found
            .ok_or(ProblemType::NotFound)
            .map_err(ProblemResponse::from)?,
    ))
}

#[utoipa::path(post, path = "/admin/v1/messages", request_body = NewMessage, extensions(("x-permission" = json!("messages"))),
    responses((status = 202, description = "The message is stored")))]
async fn write(
    State(queue): State<Queue>,
    staff: Staff,
    StrictJson(new): StrictJson<NewMessage>,
) -> Result<StatusCode> {
    let text = clean::paragraphs(&new.text);
    if text.is_empty() || clean::length(&text) > 5_000 {
        return Err(invalid_field(
            "text",
            messages::invalid_text_length(messages::Grouped(5_000)),
        )
        .into());
    }
    let to = new
        .to
        .as_deref()
        .and_then(Target::stored)
        .filter(|_| new.order_id.is_none());
    if new.order_id.is_none() && to.is_none() {
        return Err(invalid_field("to", messages::invalid_recipient()).into());
    }
    let add = sqlx::query(
        "insert into message (event_id, kind, channel, recipient, language, data, expires_at, is_requested)
         values (concat_ws(':', $1::text, gen_random_uuid()), 'message', $2, $3, $4, $5, now() + interval '3 days', true)",
    );
    let add = add
        .bind(new.order_id.map(|id| id.to_string()))
        .bind(to.as_ref().map_or("contact", Target::channel));
    let add = add
        .bind(to.as_ref().map(Target::as_str))
        .bind(texts(&new.language).language);
    let add = add.bind(json!({"order_id": new.order_id, "text": text, "by": staff.to_string()}));
    // Only a transaction tells a retry after a crash that the message is stored.
    let mut sql = queue.sql.begin().await.map_err(database_error)?;
    add.execute(&mut *sql).await.map_err(database_error)?;
    sql.commit().await.map_err(database_error)?;
    queue.bell.notify_waiters();
    Ok(StatusCode::ACCEPTED)
}

#[utoipa::path(post, path = "/admin/v1/messages/{id}/resend", params(("id" = Uuid, Path)), extensions(("x-permission" = json!("messages"))), responses((status = 202)))]
async fn send_again(State(queue): State<Queue>, Path(id): Path<String>) -> Result<StatusCode> {
    let again = sqlx::query(
        "insert into message (event_id, kind, channel, recipient, language, data, expires_at, is_requested)
         select split_part(event_id, ':', 1) || ':' || gen_random_uuid(), kind, channel, recipient, language, data, now() + interval '3 days', true
         from message where id = $1 and kind <> all($2)",
    );
    // As for a new message, a retry must know of the commit.
    let mut sql = queue.sql.begin().await.map_err(database_error)?;
    let again = again
        .bind(id.parse::<Uuid>().ok())
        .bind(kind::private().collect::<Vec<_>>())
        .execute(&mut *sql)
        .await
        .map_err(database_error)?;
    sql.commit().await.map_err(database_error)?;
    queue.bell.notify_waiters();
    if again.rows_affected() > 0 {
        Ok(StatusCode::ACCEPTED)
    } else {
        Err(ProblemResponse::from(ProblemType::NotFound).into())
    }
}
