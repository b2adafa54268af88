//! A seller's month as figures and as files, and the yearly report of all sellers' income.

use std::{io, sync::Arc};

use axum::{
    body::Body,
    extract::{Path, State},
    response::Response,
};
use bytes::Bytes;
use futures_util::{StreamExt, stream};
use http::StatusCode;
use orders_api::messages;
use orders_http::{Answer, database_failed};
use serde::{Deserialize, Serialize};
use storefront_service::{Staff, StrictQuery, invalid_field, private};
use storefront_types::{Currency, MAX_PAGE_LIMIT, Problem, ProblemType, SellerId};
use texts::spreadsheet::Dialect;
use utoipa::{IntoParams, ToSchema};

use super::{
    accounting::{documents_table, file},
    balances::{seller_in_scope, whole_month},
};
use crate::{
    accounting::Table,
    app::App,
    ledger::{BookingFilter, IncomeTable, LedgerError, StatementSums, StatementTable},
};

#[derive(Debug, Serialize, ToSchema)]
pub(super) struct SellerStatement {
    month: String,
    /// The month begins and ends on the clocks of this zone.
    time_zone: String,
    /// One for each currency.
    sums: Vec<StatementSums>,
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct TableQuery {
    /// The language of the spreadsheet, such as `de`.
    language: Option<String>,
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct CurrencyQuery {
    currency: Currency,
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct YearQuery {
    #[param(minimum = 2000, maximum = 2999)]
    year: i32,
    /// The language of the spreadsheet, such as `de`.
    language: Option<String>,
}

/// Sends a CSV file while it is read. `next` returns the rows after a cursor, and the next cursor.
fn paged<C, F>(head: Vec<u8>, next: impl Fn(Option<C>) -> F + Send + 'static) -> Response
where
    C: Send + 'static,
    F: Future<Output = Result<(Vec<u8>, Option<C>), LedgerError>> + Send + 'static,
{
    let rows = stream::try_unfold(Some(None), move |cursor: Option<Option<C>>| {
        let page = cursor.map(&next);
        async move {
            let Some(page) = page else {
                return Ok::<_, io::Error>(None);
            };
            let (rows, cursor) = page.await.map_err(io::Error::other)?;
            Ok(Some((Bytes::from(rows), cursor.map(Some))))
        }
    });
    let all = stream::iter([Ok(Bytes::from(head))]).chain(rows);
    file("text/csv; charset=utf-8", Body::from_stream(all))
}

/// Returns the sums of a seller's month, such as `2026-12`.
#[utoipa::path(get, path = "/admin/v1/balances/{seller}/statements/{month}", params(("seller" = SellerId, Path), ("month" = String, Path, pattern = "^[0-9]{4}-(0[1-9]|1[0-2])$")),
    extensions(("x-permission" = json!("payouts")), ("x-seller" = json!(true))),
    responses((status = 200, body = SellerStatement), (status = 404, body = Problem)))]
pub(super) async fn show(
    State(app): State<Arc<App>>,
    staff: Staff,
    Path((seller, name)): Path<(String, String)>,
) -> Answer {
    let seller = seller_in_scope(&staff, &seller)?;
    let month = whole_month(&name)?;
    let zone = app.business.zone();
    let mut sums = app.ledger.statement(&seller, month.period(&zone)).await?;
    for sums in &mut sums {
        let invoice = app
            .documents
            .commission(&seller, sums.opening.currency(), month.first_day())
            .await;
        sums.invoice = invoice
            .map_err(database_failed)?
            .map(|invoice| invoice.name());
    }
    let statement = SellerStatement {
        month: name,
        time_zone: zone.to_string(),
        sums,
    };
    Ok(private(StatusCode::OK, &statement))
}

/// Returns the bookings of a seller's month as a CSV file.
#[utoipa::path(get, path = "/admin/v1/balances/{seller}/statements/{month}/table",
    params(("seller" = SellerId, Path), ("month" = String, Path, pattern = "^[0-9]{4}-(0[1-9]|1[0-2])$"), TableQuery), extensions(("x-permission" = json!("payouts")), ("x-seller" = json!(true))),
    responses((status = 200, body = String, content_type = "text/csv"), (status = 404, body = Problem)))]
pub(super) async fn table(
    State(app): State<Arc<App>>,
    staff: Staff,
    Path((seller, month)): Path<(String, String)>,
    StrictQuery(query): StrictQuery<TableQuery>,
) -> Answer {
    let seller = seller_in_scope(&staff, &seller)?;
    let table = StatementTable {
        dialect: Dialect::of(query.language.as_deref().unwrap_or("en")),
        zone: app.business.zone(),
    };
    let filter = BookingFilter::Period(seller, whole_month(&month)?.period(&table.zone));
    let head = table.head();
    Ok(paged(head, move |after: Option<i64>| {
        let app = Arc::clone(&app);
        let table = table.clone();
        let filter = filter.clone();
        async move {
            let page = app.ledger.bookings(&filter, after, MAX_PAGE_LIMIT).await?;
            let last = page.items.last().filter(|_| page.next_cursor.is_some());
            Ok((table.rows(&page.items), last.map(|last| last.id)))
        }
    }))
}

/// Returns the invoices and credit notes that the shop has issued on behalf of a seller in a month, as
/// a CSV file like the shop's own for the tax adviser.
#[utoipa::path(get, path = "/admin/v1/balances/{seller}/statements/{month}/sales",
    params(("seller" = SellerId, Path), ("month" = String, Path, pattern = "^[0-9]{4}-(0[1-9]|1[0-2])$"), TableQuery), extensions(("x-permission" = json!("payouts")), ("x-seller" = json!(true))),
    responses((status = 200, body = String, content_type = "text/csv"), (status = 404, body = Problem)))]
pub(super) async fn sales(
    State(app): State<Arc<App>>,
    staff: Staff,
    Path((seller, month)): Path<(String, String)>,
    StrictQuery(query): StrictQuery<TableQuery>,
) -> Answer {
    let seller = seller_in_scope(&staff, &seller)?;
    let zone = app.business.zone();
    let period = whole_month(&month)?.period(&zone);
    let details = app.ledger.seller(&seller).await?.details;
    let home = details.ships_from.or(details.country);
    let home = home.as_ref().map_or("", |country| country.as_str());
    let table = Table::new(query.language.as_deref().unwrap_or("en"), zone, home);
    Ok(documents_table(
        app.documents.clone(),
        Some(seller),
        period,
        table,
    ))
}

/// Returns the shop's invoice for the commission of a month as a PDF. It exists some minutes after
/// the end of the month, if the seller has a tax number.
#[utoipa::path(get, path = "/admin/v1/balances/{seller}/statements/{month}/invoice",
    params(("seller" = SellerId, Path), ("month" = String, Path, pattern = "^[0-9]{4}-(0[1-9]|1[0-2])$"), CurrencyQuery), extensions(("x-permission" = json!("payouts")), ("x-seller" = json!(true))),
    responses((status = 200, body = Vec<u8>, content_type = "application/pdf"), (status = 404, body = Problem)))]
pub(super) async fn invoice(
    State(app): State<Arc<App>>,
    staff: Staff,
    Path((seller, month)): Path<(String, String)>,
    StrictQuery(query): StrictQuery<CurrencyQuery>,
) -> Answer {
    let seller = seller_in_scope(&staff, &seller)?;
    let first_day = whole_month(&month)?.first_day();
    let issued = app
        .documents
        .commission(&seller, query.currency, first_day)
        .await;
    let issued = issued
        .map_err(database_failed)?
        .ok_or(ProblemType::NotFound)?;
    let pdf = app.documents.pdf_of(&issued).await.map_err(|error| {
        tracing::error!(%error, "an invoice for the commission cannot be printed");
        ProblemType::Internal
    })?;
    Ok(file("application/pdf", pdf.into()))
}

/// Returns the income of all sellers in a year as a CSV file, for the report under DAC7.
#[utoipa::path(get, path = "/admin/v1/seller-income", params(YearQuery), extensions(("x-permission" = json!("payouts"))),
    responses((status = 200, body = String, content_type = "text/csv")))]
pub(crate) async fn income(
    State(app): State<Arc<App>>,
    StrictQuery(query): StrictQuery<YearQuery>,
) -> Answer {
    let language = query.language.as_deref().unwrap_or("en");
    let year = Some(query.year).filter(|year| (2000..3000).contains(year));
    let table = year.and_then(|year| IncomeTable::new(year, language, &app.business.zone()));
    let table = table.ok_or_else(|| invalid_field("year", messages::invalid_year()))?;
    let head = table.head();
    Ok(paged(head, move |after: Option<SellerId>| {
        let app = Arc::clone(&app);
        let table = table.clone();
        async move {
            let Some(seller) = app.ledger.sellers(after.as_ref(), 1).await?.items.pop() else {
                return Ok((Vec::new(), None));
            };
            Ok((app.ledger.income_rows(&table, &seller).await?, Some(seller)))
        }
    }))
}
