//! Sales reports for staff: by period, product and country, and visits.

use std::sync::Arc;

use axum::extract::State;
use http::StatusCode;
use orders_api::{SalesOfHour, SoldProduct, SoldToCountry, VisitCounts, messages, paths::admin};
use orders_http::{Answer, database_failed, failed};
use serde::{
    Deserialize, Deserializer,
    de::{Error as _, IntoDeserializer},
};
use storefront_service::{ProblemResponse, StrictQuery, invalid, invalid_field, private};
use texts::zone::Zone;
use time::{
    Date, Duration, OffsetDateTime, format_description::well_known::Rfc3339,
    macros::format_description,
};
use utoipa::IntoParams;

use crate::{
    accounting::{CountrySales, ProductSales, Step, Totals, starts},
    app::App,
};

/// Longest period whose sales come by the hour, and by the day.
const BY_HOUR: Duration = Duration::days(32);

const BY_DAY: Duration = Duration::days(1_096);

/// Parts of a period in one answer.
const MAX_BUCKETS: usize = 1_200;

/// Products or countries in one answer.
const MAX_ROWS: u32 = 1_000;

const DEFAULT_ROWS: u32 = 50;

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
            return Err(invalid_field(
                "limit",
                messages::out_of_range(messages::Grouped(1_000)),
            ));
        }
        if self.before_from.is_some() != self.before_to.is_some() {
            return Err(invalid_field(
                "before_to",
                messages::incomplete_comparison(),
            ));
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
    State(app): State<Arc<App>>,
    StrictQuery(SalesQuery { from, to, by }): StrictQuery<SalesQuery>,
) -> Answer {
    let zone = app.business.zone();
    let (from, to) = period(from, to, &zone);
    if to < from {
        return Err(invalid_field("to", messages::end_before_start()));
    }
    let by = match by.as_deref().map(Step::parse) {
        Some(None) => return Err(invalid("by", "use hour, day, week or month")),
        Some(Some(step)) => step,
        None if to - from <= BY_HOUR => Step::Hour,
        None if to - from <= BY_DAY => Step::Day,
        None => Step::Month,
    };
    let starts = starts((from, to), by, &zone, MAX_BUCKETS);
    let starts = starts.ok_or_else(|| invalid_field("by", messages::too_many_intervals()))?;
    let totals = app.sales.totals((from, to), &starts).await;
    let bucket = |bucket: Totals| SalesOfHour {
        hour: bucket.start,
        orders: bucket.orders,
        total: bucket.total,
        refunds: Some(bucket.refunds),
    };
    let totals: Vec<_> = totals
        .map_err(database_failed)?
        .into_iter()
        .map(bucket)
        .collect();
    Ok(private(StatusCode::OK, &totals))
}

/// Returns the products with the highest sales in a period, by currency.
#[utoipa::path(get, path = admin::SOLD_PRODUCTS, extensions(("x-permission" = json!("sales"))), params(GroupQuery),
    responses((status = 200, body = Vec<SoldProduct>)))]
pub(crate) async fn sold_products(
    State(app): State<Arc<App>>,
    StrictQuery(query): StrictQuery<GroupQuery>,
) -> Answer {
    let wanted = query.read(&app.business.zone())?;
    let sold = app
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
        .map_err(|error| failed(&error, messages::sales_report_unavailable()))?
        .into_iter()
        .map(product)
        .collect();
    Ok(private(StatusCode::OK, &sold))
}

/// Returns the countries with the highest sales in a period, by currency.
#[utoipa::path(get, path = admin::SOLD_TO_COUNTRIES, extensions(("x-permission" = json!("sales"))), params(GroupQuery),
    responses((status = 200, body = Vec<SoldToCountry>)))]
pub(crate) async fn sold_to_countries(
    State(app): State<Arc<App>>,
    StrictQuery(query): StrictQuery<GroupQuery>,
) -> Answer {
    let wanted = query.read(&app.business.zone())?;
    let sold = app
        .sales
        .countries(wanted.period, wanted.compared(), wanted.limit);
    let country = |sold: CountrySales| SoldToCountry {
        country: sold.country,
        orders: sold.orders,
        refunds: sold.refunds,
        total: sold.total,
        before: wanted.before.map(|_| sold.before),
    };
    let sold = sold.await.map_err(database_failed)?;
    let sold: Vec<_> = sold.into_iter().map(country).collect();
    Ok(private(StatusCode::OK, &sold))
}

/// Returns the visits, page views and carts that all edges have counted in a period. They count by
/// quarters of an hour.
#[utoipa::path(get, path = admin::VISITS, extensions(("x-permission" = json!("sales"))), params(PeriodQuery),
    responses((status = 200, body = VisitCounts)))]
pub(crate) async fn visits(
    State(app): State<Arc<App>>,
    StrictQuery(PeriodQuery { from, to }): StrictQuery<PeriodQuery>,
) -> Answer {
    let period = period(from, to, &app.business.zone());
    let counts = app.sales.visits(period).await;
    Ok(private(StatusCode::OK, &counts.map_err(database_failed)?))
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
