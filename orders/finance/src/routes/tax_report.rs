//! The tax of a period by place and rate, as JSON and as a CSV file.

use std::{io, sync::Arc};

use axum::{body::Body, extract::State};
use bytes::Bytes;
use futures_util::stream;
use http::StatusCode;
use orders_api::messages;
use orders_db::DatabaseError;
use orders_http::{Answer, database_failed};
use serde::{Deserialize, Serialize};
use storefront_service::{ProblemResponse, Staff, StrictQuery, invalid_field, private};
use storefront_token::Permission;
use storefront_types::{Problem, ProblemType};
use texts::zone::Zone;
use time::{Date, OffsetDateTime};
use utoipa::{IntoParams, ToSchema};

use super::accounting::{file, place};
use crate::{
    accounting::{Month, TaxByPlace, TaxOfRegion, TaxSums},
    app::App,
    document::Documents,
};

/// Documents that one query reads.
const PAGE: i64 = 500;

/// The report reads each document, and a page of the dashboard waits only some seconds.
const MAX_SHOWN: usize = 30_000;

/// A file can take minutes.
const MAX_IN_FILE: usize = 2_000_000;

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct TaxQuery {
    /// The first month, such as `2026-10`, or the first day, such as `2026-10-01`.
    #[param(pattern = "^[0-9]{4}-(0[1-9]|1[0-2])(-(0[1-9]|[12][0-9]|3[01]))?$")]
    from: String,
    /// The last month or day.
    #[param(pattern = "^[0-9]{4}-(0[1-9]|1[0-2])(-(0[1-9]|[12][0-9]|3[01]))?$")]
    to: String,
    /// The language of the spreadsheet, such as `de`. It decides about the separator and the decimal
    /// sign.
    language: Option<String>,
}

#[derive(Debug, Serialize, ToSchema)]
struct TaxReport {
    /// Such as `2026-10-01`.
    first_day: String,
    last_day: String,
    /// The days are those of this zone.
    time_zone: String,
    /// Every place with a sale or refund, also those without tax.
    regions: Vec<TaxOfRegion>,
    /// One for each currency.
    totals: Vec<TaxSums>,
}

struct Period {
    first_day: Date,
    last_day: Date,
    zone: Zone,
    times: (OffsetDateTime, OffsetDateTime),
}

impl App {
    /// Refuses a period with more than `most` documents.
    async fn tax_period(&self, query: &TaxQuery, most: usize) -> Result<Period, ProblemResponse> {
        let parse = |field: &str, text: &str| {
            Month::parse(text).ok_or_else(|| invalid_field(field, messages::invalid_month()))
        };
        let first = parse("from", &query.from)?;
        let last = parse("to", &query.to)?;
        if last.last_day() < first.first_day() {
            return Err(invalid_field("to", messages::end_before_start()));
        }
        let zone = self.business.read().await.map_err(database_failed)?.zone;
        let times = (first.period(&zone).0, last.period(&zone).1);
        let totals = self.sales.totals(times, &[times.0]).await;
        let totals = totals.map_err(database_failed)?;
        let count: u64 = totals.iter().map(|sum| sum.orders + sum.credit_notes).sum();
        if count > most as u64 {
            let reason = messages::tax_report_too_large(messages::Grouped(most));
            return Err(Problem::new(ProblemType::InvalidRequest)
                .detail(reason)
                .into());
        }
        Ok(Period {
            first_day: first.first_day(),
            last_day: last.last_day(),
            zone,
            times,
        })
    }
}

async fn add_up(documents: &Documents, period: &Period) -> Result<TaxByPlace, DatabaseError> {
    let mut sums = TaxByPlace::default();
    let mut last = None;
    loop {
        let page = documents.of_period(period.times, last.as_ref(), PAGE);
        let page = page.await?;
        page.iter().for_each(|document| sums.add(document));
        last = page.last().map(place);
        if last.is_none() {
            return Ok(sums);
        }
    }
}

/// Returns the tax of a period by country, state, jurisdiction and rate: invoices minus credit notes.
/// A period with more than 30,000 documents is available only as a table.
#[utoipa::path(get, path = "/admin/v1/accounting/tax", extensions(("x-permission" = json!("sales"))), params(TaxQuery),
    responses((status = 200, body = TaxReport), (status = 400, body = Problem)))]
pub(super) async fn tax_report(
    State(app): State<Arc<App>>,
    StrictQuery(query): StrictQuery<TaxQuery>,
) -> Answer {
    let period = app.tax_period(&query, MAX_SHOWN).await?;
    let sums = add_up(&app.documents, &period).await;
    let sums = sums.map_err(database_failed)?;
    let report = TaxReport {
        first_day: period.first_day.to_string(),
        last_day: period.last_day.to_string(),
        time_zone: period.zone.to_string(),
        regions: sums.regions(),
        totals: sums.totals(),
    };
    Ok(private(StatusCode::OK, &report))
}

/// Returns the tax of a period as a CSV file, with a row for each jurisdiction and rate. It also needs
/// the permission `sales`.
#[utoipa::path(get, path = "/admin/v1/accounting/tax/table", extensions(("x-permission" = json!("export"))), params(TaxQuery),
    responses((status = 200, body = String, content_type = "text/csv"), (status = 400, body = Problem)))]
pub(super) async fn tax_table(
    State(app): State<Arc<App>>,
    staff: Staff,
    StrictQuery(query): StrictQuery<TaxQuery>,
) -> Answer {
    staff.require(Permission::Sales)?;
    let period = app.tax_period(&query, MAX_IN_FILE).await?;
    let documents = app.documents.clone();
    let table = async move {
        let sums = add_up(&documents, &period).await;
        let language = query.language.as_deref().unwrap_or("en");
        sums.map(|sums| Bytes::from(sums.table(language)))
            .map_err(io::Error::other)
    };
    // The response begins at once, because a long period takes a while.
    let body = Body::from_stream(stream::once(table));
    Ok(file("text/csv; charset=utf-8", body))
}
