//! Staff list orders, write notes, and see what needs attention.

use std::{sync::Arc, time::Instant};

use axum::{
    extract::{Path, State},
    response::Response,
};
use futures_util::future::join_all;
use http::{HeaderMap, StatusCode};
use inventory_api::NodeState;
use orders_api::{
    NoteRequest, OrderDetail, OrderStatus, OrderSummary, RegionStatus, SalesOfHour, SoldProduct,
    SoldToCountry, Status, Tasks, VisitCounts, paths::admin,
};
use serde::{
    Deserialize, Deserializer, Serialize,
    de::{Error as _, IntoDeserializer},
};
use serde_json::Value;
use storefront_service::{
    ProblemResponse, Staff, StrictJson, StrictQuery, background_context, invalid, private,
};
use storefront_token::Permission;
use storefront_types::{DEFAULT_PAGE_LIMIT, MAX_PAGE_LIMIT, OrderId, Page, Problem, ProblemType};
use texts::{clean, zone::Zone};
use time::{
    Date, Duration, OffsetDateTime, format_description::well_known::Rfc3339,
    macros::format_description,
};
use utoipa::IntoParams;
use uuid::Uuid;

use super::{checkout_routes::idempotency_key, order_routes::cursor};
use crate::{
    accounting::{CountrySales, ProductSales, Step, Totals, starts},
    database::DatabaseError,
    order::OrderFilter,
    state::{Answer, Desk, calling_seller, database_unavailable, no_such_order, unavailable},
};

/// Fields of an order that only colleagues with the permission `sales` see.
const AMOUNTS: [&str; 13] = [
    "total",
    "tax",
    "shipping",
    "discounts",
    "gift_cards",
    "unit_price",
    "refunds",
    "refund",
    "fee",
    "amount",
    "missing",
    "received",
    "excess",
];

const MAX_SEARCH: usize = 200;
const MAX_NOTE: usize = 2_000;
/// `orders` records an accepted order within milliseconds. An older one waits for PostgreSQL.
const RECORDED_AFTER_MS: u64 = 1_000;
/// Longest period whose sales come by the hour, and by the day.
const BY_HOUR: Duration = Duration::days(32);
const BY_DAY: Duration = Duration::days(1_096);
/// Parts of a period in one answer.
const MAX_PARTS: usize = 1_200;
/// Products or countries in one answer.
const MAX_ROWS: u32 = 1_000;
const DEFAULT_ROWS: u32 = 50;

/// Returns an order, or a list of orders, without the parts that the caller may not see.
pub(super) fn for_staff(body: &impl Serialize) -> Response {
    let has = |permission| Staff::current().is_none_or(|staff| staff.has(permission));
    let mut body = serde_json::to_value(body).unwrap_or_default();
    if !has(Permission::Sales) {
        hide_amounts(&mut body);
    }
    // Whoever has the link and the postcode can cancel the order as the shopper.
    if !(has(Permission::Sales) && has(Permission::Refunds))
        && let Some(order) = body.get_mut("order").and_then(Value::as_object_mut)
    {
        order.remove("link");
    }
    private(StatusCode::OK, &body)
}

fn hide_amounts(body: &mut Value) {
    match body {
        Value::Object(fields) => {
            fields.retain(|name, _| !AMOUNTS.contains(&name.as_str()));
            fields.values_mut().for_each(hide_amounts);
        }
        Value::Array(items) => items.iter_mut().for_each(hide_amounts),
        _ => {}
    }
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct ListQuery {
    /// `placed`, `paid`, `allocated`, `partly_shipped`, `shipped`, `delivered`, `cancelled`,
    /// `partly_returned` or `returned`. Several statuses mean "or".
    #[serde(default)]
    #[param(max_items = 9)]
    status: Vec<String>,
    /// `requested`: only orders with a return that waits for a decision.
    #[param(pattern = "^requested$")]
    returns: Option<String>,
    /// Only orders with goods of this seller.
    seller: Option<String>,
    /// An order number, an SKU, or the first letters of a name or an e-mail address.
    #[param(max_length = 200)]
    q: Option<String>,
    /// Only orders with this tag.
    #[param(max_length = 40)]
    tag: Option<String>,
    /// Only orders of the last days.
    #[param(minimum = 1, maximum = 3650)]
    days: Option<u32>,
    /// `placed_at` lists the oldest order first, and `-placed_at` the newest.
    #[param(pattern = "^-?placed_at$")]
    sort: Option<String>,
    #[param(minimum = 1, maximum = 200)]
    limit: Option<u32>,
    cursor: Option<String>,
    /// Only orders that follow this one in the list.
    #[param(value_type = Option<String>, format = Uuid)]
    after: Option<Uuid>,
}

fn known_status(text: &str) -> Result<OrderStatus, ProblemResponse> {
    OrderStatus::parse(text)
        .filter(|status| *status != OrderStatus::Accepted)
        .ok_or_else(|| {
            let known: Vec<_> = OrderStatus::ALL
                .iter()
                .skip(1)
                .map(|status| status.as_str())
                .collect();
            invalid("status", &format!("use {}", known.join(", ")))
        })
}

/// Lists orders, the oldest first. Without the permission `sales`, they have no amounts. A seller
/// gets its own parts.
#[utoipa::path(get, path = admin::ORDERS, extensions(("x-permission" = json!("orders")), ("x-seller" = json!(true))), params(ListQuery), responses((status = 200, body = Page<OrderSummary>)))]
pub(super) async fn list(
    State(desk): State<Arc<Desk>>,
    StrictQuery(query): StrictQuery<ListQuery>,
) -> Answer {
    let limit = query.limit.unwrap_or(DEFAULT_PAGE_LIMIT);
    let search = query.q.map(|text| clean::line(&text));
    let search = search.filter(|text| !text.is_empty());
    let is_text = |text: &Option<String>| {
        text.as_ref()
            .is_none_or(|text| text.chars().count() <= MAX_SEARCH && !text.contains('\0'))
    };
    let is_known = |text: &Option<String>, known: &[&str]| {
        text.as_deref().is_none_or(|text| known.contains(&text))
    };
    for (is_valid, name, reason) in [
        (
            (1..=MAX_PAGE_LIMIT).contains(&limit),
            "limit",
            "use 1 to 200",
        ),
        (is_text(&search), "q", "use at most 200 characters"),
        (
            is_text(&query.seller),
            "seller",
            "use at most 200 characters",
        ),
        (is_text(&query.tag), "tag", "use at most 200 characters"),
        (
            is_known(&query.returns, &["requested"]),
            "returns",
            "use `requested`",
        ),
        (
            is_known(&query.sort, &["placed_at", "-placed_at"]),
            "sort",
            "use `placed_at` or `-placed_at`",
        ),
        (
            query.days.is_none_or(|days| (1..=3_650).contains(&days)),
            "days",
            "use 1 to 3650",
        ),
    ] {
        if !is_valid {
            return Err(invalid(name, reason));
        }
    }
    let caller = calling_seller();
    let mut after = cursor(query.cursor.as_deref())?;
    if let Some(order) = query.after {
        let placed_at = desk.life.placed_at(order, caller.as_ref()).await;
        let placed_at = placed_at.map_err(database_unavailable)?;
        after = Some((placed_at.ok_or_else(no_such_order)?, order));
    }
    let filter = OrderFilter {
        statuses: query
            .status
            .iter()
            .map(|text| known_status(text))
            .collect::<Result<_, _>>()?,
        seller: query.seller,
        search,
        wants_return: query.returns.is_some(),
        tag: query.tag,
        from: query
            .days
            .map(|days| OffsetDateTime::now_utc() - Duration::days(days.into())),
        is_newest_first: query.sort.as_deref() == Some("-placed_at"),
        after,
    };
    if let Some(seller) = &caller {
        let page = desk.life.list_parts(seller, &filter, limit).await;
        return Ok(for_staff(&page.map_err(database_unavailable)?));
    }
    let is_search = filter.search.is_some();
    let page = desk
        .life
        .list(&filter, limit)
        .await
        .map_err(|error| match error {
            // PostgreSQL cancels a slow statement with this code.
            DatabaseError::Sql(sqlx::Error::Database(error))
                if is_search && error.code().is_some_and(|code| code == "57014") =>
            {
                invalid(
                    "q",
                    "too many orders fit; type more letters, or choose a period",
                )
            }
            error => database_unavailable(error),
        });
    Ok(for_staff(&page?))
}

/// Adds a note for staff.
#[utoipa::path(post, path = admin::NOTES, extensions(("x-permission" = json!("orders"))), request_body = NoteRequest, params(("id" = OrderId, Path)),
    responses((status = 200, body = OrderDetail), (status = 404, body = Problem)))]
pub(super) async fn add_note(
    State(desk): State<Arc<Desk>>,
    Path(id): Path<String>,
    staff: Staff,
    headers: HeaderMap,
    StrictJson(NoteRequest { text }): StrictJson<NoteRequest>,
) -> Answer {
    let order: OrderId = id
        .parse()
        .map_err(|_| invalid("id", "an order id is a UUID"))?;
    let text = clean::paragraphs(&text);
    if text.is_empty() || clean::length(&text) > MAX_NOTE {
        return Err(invalid("text", "use 1 to 2,000 characters"));
    }
    let key = idempotency_key(&headers)?
        .map_or_else(|| Uuid::new_v4().to_string(), |key| key.as_str().to_owned());
    if !desk
        .life
        .add_note(order, &key, &staff.to_string(), &text)
        .await
        .map_err(database_unavailable)?
    {
        return Err(ProblemType::NotFound.into());
    }
    desk.show(&id).await
}

/// Deletes a note that the same colleague wrote.
#[utoipa::path(delete, path = admin::NOTE, extensions(("x-permission" = json!("orders"))), params(("id" = OrderId, Path), ("number" = i32, Path)),
    responses((status = 200, body = OrderDetail), (status = 404, body = Problem)))]
pub(super) async fn delete_note(
    State(desk): State<Arc<Desk>>,
    Path((id, number)): Path<(String, String)>,
    staff: Staff,
) -> Answer {
    let detail = "you can delete only notes that you wrote";
    let not_found = || ProblemResponse::from(Problem::new(ProblemType::NotFound).detail(detail));
    let (Ok(order), Ok(number)) = (id.parse(), number.parse()) else {
        return Err(not_found());
    };
    if !desk
        .life
        .delete_note(order, number, &staff.to_string())
        .await
        .map_err(database_unavailable)?
    {
        return Err(not_found());
    }
    desk.show(&id).await
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct SalesQuery {
    /// A time, or a day at the place of the shop, such as `2026-12-01`.
    #[serde(deserialize_with = "bound_of_query")]
    #[param(value_type = String)]
    from: Bound,
    /// A time, or the last day.
    #[serde(deserialize_with = "bound_of_query")]
    #[param(value_type = String)]
    to: Bound,
    /// `hour`, `day`, `week` or `month`. By default, the shortest one that suits the period.
    #[param(pattern = "^(hour|day|week|month)$")]
    by: Option<String>,
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct GroupQuery {
    /// A time, or a day at the place of the shop, such as `2026-12-01`.
    #[serde(deserialize_with = "bound_of_query")]
    #[param(value_type = String)]
    from: Bound,
    /// A time, or the last day.
    #[serde(deserialize_with = "bound_of_query")]
    #[param(value_type = String)]
    to: Bound,
    /// By default 50.
    #[param(minimum = 1, maximum = 1_000)]
    limit: Option<u32>,
    /// The beginning of an earlier time to compare with.
    #[serde(default, deserialize_with = "optional_bound")]
    #[param(value_type = Option<String>)]
    before_from: Option<Bound>,
    /// Its last day, or its end.
    #[serde(default, deserialize_with = "optional_bound")]
    #[param(value_type = Option<String>)]
    before_to: Option<Bound>,
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct PeriodQuery {
    /// A time, or a day at the place of the shop, such as `2026-12-01`.
    #[serde(deserialize_with = "bound_of_query")]
    #[param(value_type = String)]
    from: Bound,
    /// A time, or the last day.
    #[serde(deserialize_with = "bound_of_query")]
    #[param(value_type = String)]
    to: Bound,
}

/// What a [`GroupQuery`] asks for.
struct Wanted {
    period: (OffsetDateTime, OffsetDateTime),
    before: Option<(OffsetDateTime, OffsetDateTime)>,
    limit: u32,
}

impl GroupQuery {
    fn read(self, zone: &Zone) -> Result<Wanted, ProblemResponse> {
        let limit = self.limit.unwrap_or(DEFAULT_ROWS);
        if !(1..=MAX_ROWS).contains(&limit) {
            return Err(invalid("limit", "use 1 to 1,000"));
        }
        if self.before_from.is_some() != self.before_to.is_some() {
            return Err(invalid("before_to", "send `before_from` and `before_to`"));
        }
        let before = self.before_from.zip(self.before_to);
        Ok(Wanted {
            period: period(self.from, self.to, zone),
            before: before.map(|(from, to)| period(from, to, zone)),
            limit,
        })
    }
}

impl Wanted {
    /// An empty time if there is nothing to compare with.
    fn compared(&self) -> (OffsetDateTime, OffsetDateTime) {
        self.before.unwrap_or((self.period.0, self.period.0))
    }
}

/// An end of a period.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Bound {
    At(OffsetDateTime),
    Day(Date),
}

/// Returns the first moment of a period, and the moment after it.
fn period(from: Bound, to: Bound, zone: &Zone) -> (OffsetDateTime, OffsetDateTime) {
    let begin = match from {
        Bound::At(at) => at,
        Bound::Day(day) => zone.start_of(day),
    };
    let end = match to {
        Bound::At(at) => at,
        Bound::Day(day) => zone.start_of(day.next_day().unwrap_or(day)),
    };
    (begin, end)
}

fn bound_of_query<'de, D: Deserializer<'de>>(from: D) -> Result<Bound, D::Error> {
    let text = String::deserialize(from)?;
    match Date::parse(&text, format_description!("[year]-[month]-[day]")) {
        Ok(day) => Ok(Bound::Day(day)),
        Err(_) => time_of_query(text.into_deserializer()).map(Bound::At),
    }
}

fn optional_bound<'de, D: Deserializer<'de>>(from: D) -> Result<Option<Bound>, D::Error> {
    bound_of_query(from).map(Some)
}

/// In a query, a plus sign stands for a space. Most people type `+02:00` nevertheless.
fn time_of_query<'de, D: Deserializer<'de>>(from: D) -> Result<OffsetDateTime, D::Error> {
    let text = String::deserialize(from)?;
    let written = match text.split_at_checked(DAY_AND_SIGN) {
        Some((day, time)) => format!("{day}{}", time.replace(' ', "+")),
        None => text,
    };
    OffsetDateTime::parse(&written, &Rfc3339)
        .map_err(|_| D::Error::custom("use a time such as 2026-12-01T00:00:00+01:00"))
}

/// `2026-12-01T`.
const DAY_AND_SIGN: usize = 11;

/// Returns the sales of each hour, day, week or month, by currency. An order counts when it is paid,
/// or when its first parcel leaves. Refunds count when the money goes back.
#[utoipa::path(get, path = admin::SALES, extensions(("x-permission" = json!("sales"))), params(SalesQuery),
    responses((status = 200, body = Vec<SalesOfHour>)))]
pub(super) async fn sales(
    State(desk): State<Arc<Desk>>,
    StrictQuery(SalesQuery { from, to, by }): StrictQuery<SalesQuery>,
) -> Answer {
    let zone = desk.business.zone();
    let (from, to) = period(from, to, &zone);
    if to < from {
        return Err(invalid("to", "use a time after `from`"));
    }
    let by = match by.as_deref().map(Step::parse) {
        Some(None) => return Err(invalid("by", "use hour, day, week or month")),
        Some(Some(step)) => step,
        None if to - from <= BY_HOUR => Step::Hour,
        None if to - from <= BY_DAY => Step::Day,
        None => Step::Month,
    };
    let starts = starts((from, to), by, &zone, MAX_PARTS);
    let starts = starts.ok_or_else(|| invalid("by", "choose longer parts, or a shorter period"))?;
    let totals = desk.sales.totals((from, to), &starts).await;
    let part = |part: Totals| SalesOfHour {
        hour: part.start,
        orders: part.orders,
        total: part.total,
        refunds: Some(part.refunds),
    };
    let totals: Vec<_> = totals
        .map_err(database_unavailable)?
        .into_iter()
        .map(part)
        .collect();
    Ok(private(StatusCode::OK, &totals))
}

/// Returns the products with the highest sales in a period, by currency.
#[utoipa::path(get, path = admin::SOLD_PRODUCTS, extensions(("x-permission" = json!("sales"))), params(GroupQuery),
    responses((status = 200, body = Vec<SoldProduct>)))]
pub(super) async fn sold_products(
    State(desk): State<Arc<Desk>>,
    StrictQuery(query): StrictQuery<GroupQuery>,
) -> Answer {
    let wanted = query.read(&desk.business.zone())?;
    let sold = desk
        .sales
        .products(wanted.period, wanted.compared(), wanted.limit);
    let product = |sold: ProductSales| SoldProduct {
        sku: sold.sku,
        title: sold.title,
        units: sold.units,
        total: sold.total,
        before: wanted.before.map(|_| sold.before),
    };
    let sold: Vec<_> = sold
        .await
        .map_err(|error| {
            tracing::warn!(%error, "the sales of products cannot be read");
            unavailable(
                "the shop cannot read so many sales now; choose a shorter period, or try again",
            )
        })?
        .into_iter()
        .map(product)
        .collect();
    Ok(private(StatusCode::OK, &sold))
}

/// Returns the countries with the highest sales in a period, by currency.
#[utoipa::path(get, path = admin::SOLD_TO_COUNTRIES, extensions(("x-permission" = json!("sales"))), params(GroupQuery),
    responses((status = 200, body = Vec<SoldToCountry>)))]
pub(super) async fn sold_to_countries(
    State(desk): State<Arc<Desk>>,
    StrictQuery(query): StrictQuery<GroupQuery>,
) -> Answer {
    let wanted = query.read(&desk.business.zone())?;
    let sold = desk
        .sales
        .countries(wanted.period, wanted.compared(), wanted.limit);
    let country = |sold: CountrySales| SoldToCountry {
        country: sold.country,
        orders: sold.orders,
        refunds: sold.refunds,
        total: sold.total,
        before: wanted.before.map(|_| sold.before),
    };
    let sold = sold.await.map_err(database_unavailable)?;
    let sold: Vec<_> = sold.into_iter().map(country).collect();
    Ok(private(StatusCode::OK, &sold))
}

/// Returns the visits, page views and carts that all edges have counted in a period. They count by
/// quarters of an hour.
#[utoipa::path(get, path = admin::VISITS, extensions(("x-permission" = json!("sales"))), params(PeriodQuery),
    responses((status = 200, body = VisitCounts)))]
pub(super) async fn visits(
    State(desk): State<Arc<Desk>>,
    StrictQuery(PeriodQuery { from, to }): StrictQuery<PeriodQuery>,
) -> Answer {
    let period = period(from, to, &desk.business.zone());
    let counts = desk.sales.visits(period).await;
    Ok(private(
        StatusCode::OK,
        &counts.map_err(database_unavailable)?,
    ))
}

/// Shows the inventory's leader and regions, and the work that waits for PostgreSQL or another
/// service.
#[utoipa::path(get, path = admin::STATUS, extensions(("x-permission" = json!("any"))), responses((status = 200, body = Status)))]
pub(super) async fn status(State(desk): State<Arc<Desk>>) -> Answer {
    let context = background_context();
    let members = desk
        .inventory
        .cluster(&context)
        .await
        .map(|view| view.members)
        .unwrap_or_default();
    let look = || {
        join_all(members.iter().map(async |member| {
            let began = Instant::now();
            Some((
                desk.inventory.view_of(&context, &member.address).await?,
                began.elapsed(),
            ))
        }))
    };
    let unrecorded =
        desk.inventory
            .unacknowledged(&context, RECORDED_AFTER_MS, MAX_PAGE_LIMIT, None);
    let (first, unrecorded) = tokio::join!(look(), unrecorded);
    let newest = first
        .iter()
        .flatten()
        .map(|(view, _)| view.applied_index)
        .max()
        .unwrap_or_default();
    // The first look may have to open connections, so the second one measures the round trips.
    let looks = look().await;
    let views = || looks.iter().flatten().map(|(view, _)| view);
    // A leader that lost its connections may not know its successor, who has a higher term.
    let leader = views()
        .filter(|view| view.state == NodeState::Leader)
        .max_by_key(|view| view.term);
    let regions = members
        .iter()
        .zip(&looks)
        .map(|(member, look)| RegionStatus {
            region: member.region.clone(),
            is_leader: leader.is_some_and(|leader| leader.node_id == member.id),
            entries_behind: look
                .as_ref()
                .map(|(view, _)| newest.saturating_sub(view.applied_index)),
            round_trip_ms: look
                .as_ref()
                .and_then(|(_, took)| u64::try_from(took.as_millis()).ok()),
        });
    let status = Status {
        regions: regions.collect(),
        term: leader.map(|leader| leader.term),
        orders_to_record: unrecorded.ok().map(|page| page.items.len() as u64),
        backlog: desk.life.backlog().await.ok(),
    };
    Ok(private(StatusCode::OK, &status))
}

/// Counts the orders, payments and returns that wait for staff.
#[utoipa::path(get, path = admin::TASKS, extensions(("x-permission" = json!("orders")), ("x-seller" = json!(true))), responses((status = 200, body = Tasks)))]
pub(super) async fn tasks(State(desk): State<Arc<Desk>>) -> Answer {
    let tasks = match calling_seller() {
        Some(seller) => desk.life.tasks_of(&seller).await,
        None => desk.life.tasks().await,
    };
    Ok(private(
        StatusCode::OK,
        &tasks.map_err(database_unavailable)?,
    ))
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use time::macros::datetime;

    use super::*;

    #[test]
    fn a_plus_sign_may_arrive_as_a_space() {
        for (written, expected) in [
            ("2026-01-01T00:00:00Z", datetime!(2026-01-01 00:00 UTC)),
            ("2026-01-01T00:00:00+02:00", datetime!(2026-01-01 00:00 +2)),
            ("2026-01-01T00:00:00 02:00", datetime!(2026-01-01 00:00 +2)),
            (
                "2026-01-01T00:00:00.5 05:30",
                datetime!(2026-01-01 00:00:00.5 +5:30),
            ),
        ] {
            assert_eq!(
                time_of_query(json!(written)).unwrap(),
                expected,
                "{written}"
            );
        }
        let day = bound_of_query(json!("2026-12-31")).unwrap();
        let berlin = "Europe/Berlin".parse().unwrap();
        let (from, to) = period(day, day, &berlin);
        assert_eq!(from, datetime!(2026-12-30 23:00 UTC));
        assert_eq!(to, datetime!(2026-12-31 23:00 UTC));
        for wrong in ["", "2026-01-01", "yesterday at noon"] {
            assert!(time_of_query(json!(wrong)).is_err(), "{wrong:?}");
        }
    }
}
