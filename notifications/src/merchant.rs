//! Which events the merchant hears of, and the switches for them: `/admin/v1/merchant-notifications`.

use axum::{Json, extract::State, response::Result};
use serde::{Deserialize, Serialize};
use serde_json::json;
use sqlx::{FromRow, PgExecutor};
use storefront_service::{StrictJson, audit::record_change, events::Event};
use storefront_types::Problem;
use time::OffsetDateTime;
use utoipa::ToSchema;
use utoipa_axum::{router::OpenApiRouter, routes};

use crate::{
    content::{Facts, MerchantFacts},
    kind::{Kind, MerchantNews},
    queue::{EventMessage, Queue},
    state::database_error,
};

/// The e-mails that go to the address of the business.
#[derive(Clone, Copy, Debug, Serialize, Deserialize, FromRow, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct MerchantNotifications {
    new_order: bool,
    /// Also of a part of an order.
    cancellation: bool,
    return_request: bool,
}

impl MerchantNotifications {
    pub(crate) async fn read(sql: impl PgExecutor<'_>) -> Result<Self, sqlx::Error> {
        let read = sqlx::query_as::<_, Self>(
            "select new_order, cancellation, return_request from merchant_notifications",
        );
        Ok(read.fetch_optional(sql).await?.unwrap_or(Self {
            new_order: true,
            cancellation: true,
            return_request: true,
        }))
    }

    pub(crate) const fn wants(self, news: MerchantNews) -> bool {
        match news {
            MerchantNews::Ordered => self.new_order,
            MerchantNews::Cancelled => self.cancellation,
            MerchantNews::ReturnRequested => self.return_request,
        }
    }
}

/// `None` for an event of another kind, or an unreadable one.
pub(crate) fn message(
    event: &Event,
    expires_at: OffsetDateTime,
) -> Option<(MerchantNews, EventMessage)> {
    let is_withdrawal = !event.data["withdrawal"].is_null();
    let news = match Kind::of_event(&event.kind)? {
        Kind::Placed => MerchantNews::Ordered,
        Kind::Cancelled | Kind::PartlyCancelled => MerchantNews::Cancelled,
        Kind::ReturnRequested => MerchantNews::ReturnRequested,
        _ => return None,
    };
    let facts = Facts::deserialize(&event.data).ok()?;
    let facts = MerchantFacts {
        order: facts.order_id,
        lines: facts.lines,
        is_withdrawal,
    };
    let message = EventMessage {
        event_id: event.id.clone(),
        kind: news.as_str(),
        may_have_contact: true,
        may_have_browsers: false,
        data: json!(facts),
        expires_at,
    };
    Some((news, message))
}

pub(crate) fn routes() -> OpenApiRouter<Queue> {
    OpenApiRouter::new().routes(routes!(show_notifications, choose_notifications))
}

/// Says which e-mails go to the address of the business.
#[utoipa::path(get, path = "/admin/v1/merchant-notifications", extensions(("x-permission" = json!("settings"))),
    responses((status = 200, body = MerchantNotifications)))]
async fn show_notifications(State(queue): State<Queue>) -> Result<Json<MerchantNotifications>> {
    let chosen = MerchantNotifications::read(&queue.sql).await;
    Ok(Json(chosen.map_err(database_error)?))
}

/// Chooses the e-mails that go to the address of the business, for all later events.
#[utoipa::path(put, path = "/admin/v1/merchant-notifications", request_body = MerchantNotifications, extensions(("x-permission" = json!("settings"))),
    responses((status = 200, body = MerchantNotifications), (status = 400, body = Problem)))]
async fn choose_notifications(
    State(queue): State<Queue>,
    StrictJson(chosen): StrictJson<MerchantNotifications>,
) -> Result<Json<MerchantNotifications>> {
    let mut sql = queue.sql.begin().await.map_err(database_error)?;
    let before = MerchantNotifications::read(&mut *sql).await;
    let before = before.map_err(database_error)?;
    let save = sqlx::query(
        "insert into merchant_notifications (new_order, cancellation, return_request) values ($1, $2, $3)
         on conflict (is_only) do update set new_order = $1, cancellation = $2, return_request = $3",
    );
    let save = save
        .bind(chosen.new_order)
        .bind(chosen.cancellation)
        .bind(chosen.return_request);
    save.execute(&mut *sql).await.map_err(database_error)?;
    let before = json!(before);
    let after = json!(chosen);
    let object = ("merchant-notifications", "shop");
    let recorded = record_change(&mut sql, object, Some((1, &before)), Some((1, &after))).await;
    recorded.map_err(database_error)?;
    sql.commit().await.map_err(database_error)?;
    Ok(Json(chosen))
}
