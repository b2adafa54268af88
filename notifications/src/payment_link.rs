//! Staff send a customer the payment link of a draft.

use axum::{extract::State, response::Result};
use http::StatusCode;
use notifications_api::messages;
use serde::Deserialize;
use serde_json::json;
use storefront_service::{ProblemResponse, StrictJson, invalid_field};
use storefront_types::{Problem, ProblemType};
use utoipa::ToSchema;
use utoipa_axum::{router::OpenApiRouter, routes};
use uuid::Uuid;

use crate::{orders::Orders, queue::Queue, recipient::Target, state::database_error, texts::texts};

/// The kind of these messages.
pub(crate) const PAYMENT_LINK: &str = "payment-link";

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewPaymentLink {
    /// The message goes to the contact of this draft.
    draft_id: Uuid,
    #[serde(default)]
    language: String,
}

pub(crate) fn routes() -> OpenApiRouter<(Queue, Orders)> {
    OpenApiRouter::new().routes(routes!(send_payment_link))
}

/// Sends the link with which a customer pays a draft, with its items and its total.
#[utoipa::path(post, path = "/admin/v1/payment-links", request_body = NewPaymentLink, extensions(("x-permission" = json!("sell"))),
    responses((status = 202, description = "The message is stored")))]
async fn send_payment_link(
    State((queue, orders)): State<(Queue, Orders)>,
    StrictJson(new): StrictJson<NewPaymentLink>,
) -> Result<StatusCode> {
    let notice = orders.payment_link(new.draft_id).await.map_err(|error| {
        tracing::warn!(error, draft = %new.draft_id, "a payment link is not sent");
        let problem = Problem::new(ProblemType::Unavailable);
        ProblemResponse::from(problem.detail(messages::draft_without_price()))
    })?;
    let notice = notice.ok_or_else(|| invalid_field("draft_id", messages::draft_not_open()))?;
    let to = notice.contact.as_ref().and_then(Target::of_contact);
    let to = to.ok_or_else(|| invalid_field("draft_id", messages::draft_without_contact()))?;
    let add = sqlx::query(
        "insert into message (event_id, kind, channel, recipient, language, data, expires_at, is_requested)
         values (concat_ws(':', $1::text, gen_random_uuid()), $2, $3, $4, $5, $6, now() + interval '3 days', true)",
    );
    let add = add
        .bind(new.draft_id.to_string())
        .bind(PAYMENT_LINK)
        .bind(to.channel())
        .bind(to.as_str())
        .bind(texts(&new.language).language)
        .bind(json!(notice));
    // Only a transaction tells a retry after a crash that the message is stored.
    let mut sql = queue.sql.begin().await.map_err(database_error)?;
    add.execute(&mut *sql).await.map_err(database_error)?;
    sql.commit().await.map_err(database_error)?;
    queue.bell.notify_waiters();
    Ok(StatusCode::ACCEPTED)
}
