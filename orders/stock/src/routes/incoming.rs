//! Staff note the deliveries that they expect, and receive them: `/admin/v1/deliveries`.

use std::{ops::RangeInclusive, sync::Arc};

use axum::{
    extract::{Path, State},
    response::Response,
};
use http::{HeaderMap, StatusCode};
use orders_api::messages;
use orders_http::{Answer, database_failed, required_key};
use orders_pricing::is_redemption;
use serde::{Deserialize, Deserializer};
use storefront_service::{
    ProblemResponse, StrictJson, StrictQuery, expected_version, invalid_field, page_limit, private,
    with_etag,
};
use storefront_types::{IdempotencyKey, LocationId, Page, Problem, ProblemType, Quantity, Sku};
use texts::clean;
use time::{Date, OffsetDateTime, macros::format_description};
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

use super::adjustments::command_id;
use crate::{
    app::App,
    incoming::{Arrival, Booking, IncomingDelivery, IncomingState, Plan, Refused},
};

/// As long as the reason of other changes of stock, which it becomes.
const MAX_NOTE: usize = 500;

/// Any other year is a typing error. Date fields of browsers make the year 26 of `26`.
const YEARS: RangeInclusive<i32> = 2000..=2200;

/// Units that a supplier will bring.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewIncomingDelivery {
    sku: Sku,
    location: LocationId,
    quantity: Quantity,
    /// A day at the place of the shop, such as `2026-12-24`.
    #[schema(format = Date)]
    expected_on: String,
    /// The supplier, or the number of your order. The history of the stock shows it.
    #[serde(default)]
    #[schema(max_length = 500)]
    note: Option<String>,
    /// Whether the location may be new, as for `POST /admin/v1/stock/receive`.
    #[serde(default)]
    is_new: Option<bool>,
}

/// Missing fields stay as they are.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub(super) struct IncomingChange {
    location: Option<LocationId>,
    /// The units that are still to come.
    quantity: Option<Quantity>,
    #[schema(format = Date)]
    expected_on: Option<String>,
    /// `null` removes the note.
    #[serde(deserialize_with = "empty_for_null")]
    #[schema(max_length = 500)]
    note: Option<String>,
    /// Whether the location may be new, as for `POST /admin/v1/stock/receive`.
    is_new: Option<bool>,
}

fn empty_for_null<'de, D: Deserializer<'de>>(from: D) -> Result<Option<String>, D::Error> {
    let text = Option::<String>::deserialize(from)?;
    Ok(Some(text.unwrap_or_default()))
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct IncomingQuery {
    /// By default `expected`.
    #[param(inline)]
    state: Option<IncomingState>,
    sku: Option<Sku>,
    #[param(minimum = 1, maximum = 200)]
    limit: Option<u32>,
    /// `next_cursor` of the previous page.
    cursor: Option<String>,
}

fn parse_day(text: &str) -> Option<Date> {
    let day = Date::parse(text, format_description!("[year]-[month]-[day]")).ok()?;
    YEARS.contains(&day.year()).then_some(day)
}

fn day(text: &str) -> Result<Date, ProblemResponse> {
    parse_day(text.trim()).ok_or_else(|| invalid_field("expected_on", messages::invalid_date()))
}

fn note(text: &str) -> Result<Option<String>, ProblemResponse> {
    let text = clean::line(text);
    if clean::length(&text) > MAX_NOTE {
        return Err(invalid_field("note", messages::too_long(500)));
    }
    Ok(Some(text).filter(|text| !text.is_empty()))
}

fn cursor(text: &str) -> Result<(Date, Uuid), ProblemResponse> {
    let parts = text.split_once('.');
    let place = parts.and_then(|(day, id)| parse_day(day).zip(id.parse().ok()));
    place.ok_or_else(|| invalid_field("cursor", messages::invalid_cursor()))
}

fn delivery_id(text: &str) -> Result<Uuid, ProblemResponse> {
    text.parse().map_err(|_| refused(Refused::NotFound))
}

fn refused(refused: Refused) -> ProblemResponse {
    let (kind, detail) = match refused {
        Refused::Database(error) => return database_failed(error),
        Refused::NotFound => (ProblemType::NotFound, messages::delivery_not_found()),
        Refused::Closed(IncomingState::Cancelled) => {
            (ProblemType::VersionConflict, messages::delivery_cancelled())
        }
        Refused::Closed(_) => (ProblemType::VersionConflict, messages::delivery_received()),
        Refused::Changed => (ProblemType::VersionConflict, messages::delivery_changed()),
        Refused::KeyReused => (
            ProblemType::IdempotencyKeyReused,
            messages::idempotency_key_reused(),
        ),
    };
    Problem::new(kind).detail(detail).into()
}

fn today(app: &App) -> Date {
    app.business.zone().local(OffsetDateTime::now_utc()).date()
}

fn answer(app: &App, status: StatusCode, delivery: IncomingDelivery) -> Response {
    let delivery = delivery.on(today(app));
    with_etag(private(status, &delivery), delivery.version)
}

/// Lists deliveries by their day, the earliest first.
#[utoipa::path(get, path = "/admin/v1/deliveries", params(IncomingQuery),
    extensions(("x-permission" = json!("any"))), responses((status = 200, body = Page<IncomingDelivery>)))]
pub(super) async fn list(
    State(app): State<Arc<App>>,
    StrictQuery(query): StrictQuery<IncomingQuery>,
) -> Answer {
    let limit = page_limit(query.limit)?;
    let after = query.cursor.as_deref().map(cursor).transpose()?;
    let state = query.state.unwrap_or_default();
    let page = app.incoming.list(state, query.sku.as_ref(), after, limit);
    let Page { items, next_cursor } = page.await.map_err(database_failed)?;
    let today = today(&app);
    let items: Vec<_> = items.into_iter().map(|item| item.on(today)).collect();
    Ok(private(StatusCode::OK, &Page { items, next_cursor }))
}

/// Notes units that a supplier will bring. They are not for sale until somebody receives them.
#[utoipa::path(post, path = "/admin/v1/deliveries", request_body = NewIncomingDelivery,
    extensions(("x-permission" = json!("stock"))), params(("Idempotency-Key" = inline(IdempotencyKey), Header)),
    responses((status = 201, body = IncomingDelivery), (status = 422, body = Problem)))]
pub(super) async fn expect(
    State(app): State<Arc<App>>,
    headers: HeaderMap,
    StrictJson(new): StrictJson<NewIncomingDelivery>,
) -> Answer {
    let key = required_key(&headers)?;
    if is_redemption(&new.sku) {
        let reason = messages::redemption_sku();
        return Err(invalid_field("sku", reason));
    }
    let plan = Plan {
        location: new.location.as_str().to_owned(),
        quantity: new.quantity.get().into(),
        expected_on: day(&new.expected_on)?,
        note: note(new.note.as_deref().unwrap_or_default())?,
    };
    let supply = app.supply(&new.sku).await;
    if supply.is_some_and(|supply| supply.is_digital()) {
        let reason = messages::digital_delivery();
        return Err(invalid_field("sku", reason));
    }
    app.stock
        .check_location("location", Some(&new.sku), &new.location, new.is_new)
        .await?;
    let id = command_id(&key, "delivery");
    let added = app.incoming.expect(id, &new.sku, &plan).await;
    Ok(answer(&app, StatusCode::CREATED, added.map_err(refused)?))
}

/// Returns a delivery.
#[utoipa::path(get, path = "/admin/v1/deliveries/{id}", params(("id" = Uuid, Path)),
    extensions(("x-permission" = json!("any"))), responses((status = 200, body = IncomingDelivery), (status = 404, body = Problem)))]
pub(super) async fn show(State(app): State<Arc<App>>, Path(id): Path<String>) -> Answer {
    let found = app.incoming.read(delivery_id(&id)?).await;
    Ok(answer(&app, StatusCode::OK, found.map_err(refused)?))
}

/// Changes a delivery that is on the way.
#[utoipa::path(patch, path = "/admin/v1/deliveries/{id}", request_body = IncomingChange,
    params(("id" = Uuid, Path), ("If-Match" = String, Header, description = "The ETag of the delivery", pattern = r#"^"[0-9]{1,18}"$"#)),
    extensions(("x-permission" = json!("stock"))),
    responses((status = 200, body = IncomingDelivery), (status = 404, body = Problem), (status = 412, body = Problem), (status = 428, body = Problem)))]
pub(super) async fn change(
    State(app): State<Arc<App>>,
    Path(id): Path<String>,
    headers: HeaderMap,
    StrictJson(change): StrictJson<IncomingChange>,
) -> Answer {
    let id = delivery_id(&id)?;
    let seen = expected_version(&headers)?;
    let mut plan = Plan::of(&app.incoming.read(id).await.map_err(refused)?);
    let moved = change.location.filter(|to| to.as_str() != plan.location);
    if let Some(location) = moved {
        app.stock
            .check_location("location", None, &location, change.is_new)
            .await?;
        location.as_str().clone_into(&mut plan.location);
    }
    if let Some(quantity) = change.quantity {
        plan.quantity = quantity.get().into();
    }
    if let Some(text) = &change.expected_on {
        plan.expected_on = day(text)?;
    }
    if let Some(text) = &change.note {
        plan.note = note(text)?;
    }
    let changed = app.incoming.change(id, seen, plan).await;
    Ok(answer(&app, StatusCode::OK, changed.map_err(refused)?))
}

/// Says that the missing units of a delivery will never come. Those that arrived stay in stock.
#[utoipa::path(post, path = "/admin/v1/deliveries/{id}/cancel",
    params(("id" = Uuid, Path), ("If-Match" = String, Header, description = "The ETag of the delivery", pattern = r#"^"[0-9]{1,18}"$"#)),
    extensions(("x-permission" = json!("stock"))),
    responses((status = 200, body = IncomingDelivery), (status = 404, body = Problem), (status = 412, body = Problem), (status = 428, body = Problem)))]
pub(super) async fn cancel(
    State(app): State<Arc<App>>,
    Path(id): Path<String>,
    headers: HeaderMap,
) -> Answer {
    let id = delivery_id(&id)?;
    let cancelled = app.incoming.cancel(id, expected_version(&headers)?).await;
    Ok(answer(&app, StatusCode::OK, cancelled.map_err(refused)?))
}

/// Adds the units of a delivery to the stock, exactly once.
///
/// `202`: the inventory does not answer now, and gets the units later. `412`: somebody else has
/// received or changed the delivery.
#[utoipa::path(post, path = "/admin/v1/deliveries/{id}/receive", request_body = Arrival,
    params(("id" = Uuid, Path), ("Idempotency-Key" = inline(IdempotencyKey), Header),
        ("If-Match" = String, Header, description = "The ETag of the delivery", pattern = r#"^"[0-9]{1,18}"$"#)),
    extensions(("x-permission" = json!("stock"))),
    responses((status = 200, body = IncomingDelivery), (status = 202, body = IncomingDelivery), (status = 404, body = Problem),
        (status = 412, body = Problem), (status = 422, body = Problem), (status = 428, body = Problem)))]
pub(crate) async fn receive(
    State(app): State<Arc<App>>,
    Path(id): Path<String>,
    headers: HeaderMap,
    StrictJson(arrival): StrictJson<Arrival>,
) -> Answer {
    let id = delivery_id(&id)?;
    let key = required_key(&headers)?;
    let seen = expected_version(&headers)?;
    let known = app.incoming.read(id).await.map_err(refused)?;
    let elsewhere = arrival.location.as_ref();
    if let Some(location) = elsewhere.filter(|at| at.as_str() != known.location) {
        app.stock
            .check_location("location", None, location, None)
            .await?;
    }
    let command = app.incoming.receive(id, seen, key.as_str(), &arrival);
    let booking = app.receipts.book(command.await.map_err(refused)?).await;
    let status = match booking.map_err(database_failed)? {
        Booking::Done => StatusCode::OK,
        Booking::Waiting => StatusCode::ACCEPTED,
        Booking::Refused => {
            let detail = messages::delivery_refused();
            return Err(Problem::new(ProblemType::CommandRefused)
                .detail(detail)
                .into());
        }
    };
    if status == StatusCode::OK
        && let Ok(sku) = Sku::parse(&known.sku)
        && let Err(ProblemResponse(problem)) = app.stock_after_change(&sku).await
    {
        tracing::info!(problem.title, "the lists follow a delivery later");
    }
    let received = app.incoming.read(id).await;
    Ok(answer(&app, status, received.map_err(refused)?))
}
