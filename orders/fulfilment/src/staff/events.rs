//! Integrations follow the events of all orders with a cursor.

use std::{collections::BTreeMap, sync::Arc};

use axum::extract::State;
use orders_api::{messages, paths::admin};
use orders_db::within;
use orders_http::{Answer, database_failed, unavailable};
use orders_outbox::{EVENT_TYPES, FeedCursor, FeedRefusal, FeedRequest, FeedStart, read_feed};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use storefront_service::{ProblemResponse, Staff, StrictQuery, invalid_field, page_limit};
use storefront_token::Permission;
use storefront_types::{OrderId, Problem, ProblemType};
use utoipa::{IntoParams, ToSchema};

use crate::{app::App, redaction::for_staff};

const CURSOR_EXPIRED: &str = "https://storefront.example/problems/cursor-expired";

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct FeedQuery {
    /// `next_cursor` of the previous page, or `now` for the end of the feed. By default, the feed
    /// begins with the oldest kept event.
    cursor: Option<String>,
    /// Only events of this type, such as `orders.order-paid.v1`. It can repeat.
    #[serde(default, rename = "type")]
    types: Vec<String>,
    #[param(minimum = 1, maximum = 200)]
    limit: Option<u32>,
    /// Adds the events of a drill's test orders. Needs the permission `drills`.
    test_orders: Option<bool>,
}

/// A page of the event feed.
#[derive(Serialize, ToSchema)]
struct EventPage {
    items: Vec<CloudEvent>,
    /// Send it as `cursor` next time, also after an empty page.
    next_cursor: String,
    /// `true`: ask again at once, also after an empty page.
    has_more: bool,
}

/// A CloudEvents 1.0 envelope, as webhooks get it.
#[derive(Serialize, Deserialize, ToSchema)]
struct CloudEvent {
    specversion: String,
    /// The order's id, a colon, and its version after the change.
    id: String,
    source: String,
    /// Such as `orders.order-paid.v1`. Later versions add types.
    r#type: String,
    /// The order's id.
    #[schema(value_type = OrderId)]
    subject: String,
    #[schema(format = DateTime)]
    time: String,
    datacontenttype: String,
    /// Names the JSON Schema of `data`.
    dataschema: String,
    partitionkey: String,
    /// The order's version after the change, with ten digits.
    sequence: String,
    data: CloudEventData,
}

/// Further fields depend on the event's type. Without the permission `sales`, amounts are absent.
#[derive(Serialize, Deserialize, ToSchema)]
struct CloudEventData {
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = OrderId, required = true)]
    order_id: Option<String>,
    /// Only in `orders.order-updated.v1`: the fields that changed, such as `delivery_address`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    changed: Option<Vec<String>>,
    #[serde(flatten)]
    others: BTreeMap<String, Value>,
}

fn start(cursor: Option<&str>) -> Result<FeedStart, ProblemResponse> {
    match cursor {
        None | Some("") => Ok(FeedStart::Oldest),
        Some("now") => Ok(FeedStart::Now),
        Some(text) => FeedCursor::parse(text)
            .map(FeedStart::After)
            .ok_or_else(|| invalid_field("cursor", messages::invalid_cursor())),
    }
}

fn refused(refusal: FeedRefusal) -> ProblemResponse {
    let detail = match refusal {
        FeedRefusal::Forgotten => messages::events_deleted(),
        FeedRefusal::Lost => messages::events_lost(),
        FeedRefusal::NotReady => return unavailable(messages::orders_unavailable()),
    };
    let problem = Problem {
        type_uri: CURSOR_EXPIRED.to_owned(),
        title: "The cursor has expired".to_owned(),
        status: 410,
        ..Problem::new(ProblemType::NotFound)
    };
    problem.detail(detail).into()
}

/// Lists the events of all orders, each order's in sequence. Whoever follows `next_cursor` gets every
/// event, or `410`. To start or recover, take `cursor=now`, list all orders, and then follow the feed.
#[utoipa::path(get, path = admin::EVENTS, extensions(("x-permission" = json!("orders"))), params(FeedQuery),
    responses((status = 200, body = EventPage), (status = 410, body = Problem, description = "`cursor-expired`: later events were deleted, or the database lost the event of the cursor")))]
pub(crate) async fn feed(
    State(app): State<Arc<App>>,
    staff: Staff,
    StrictQuery(query): StrictQuery<FeedQuery>,
) -> Answer {
    // A misspelt type would look like a shop without orders.
    if query
        .types
        .iter()
        .any(|name| !EVENT_TYPES.contains(&name.as_str()))
    {
        let reason = messages::unknown_event_type(EVENT_TYPES.join(", "));
        return Err(invalid_field("type", reason));
    }
    let request = FeedRequest {
        start: start(query.cursor.as_deref())?,
        types: &query.types,
        limit: page_limit(query.limit)?,
        with_test_orders: query.test_orders == Some(true),
    };
    if request.with_test_orders {
        staff.require(Permission::Drills)?;
    }
    let page = within(async {
        let mut sql = app.sql.acquire_warm().await?;
        let page = read_feed(&mut sql, &request).await?;
        app.sql.keep_warm(sql);
        Ok(page)
    });
    let page = page.await.map_err(database_failed)?.map_err(refused)?;
    let items = page.envelopes.iter().map(|text| serde_json::from_str(text));
    let items: Result<Vec<CloudEvent>, _> = items.collect();
    Ok(for_staff(&EventPage {
        items: items.map_err(|_| ProblemType::Internal)?,
        next_cursor: page.next.to_string(),
        has_more: page.has_more,
    }))
}
