//! Monthly accounting: totals, a CSV export, and all invoices as one PDF.

use std::{io, sync::Arc};

use axum::{
    body::Body,
    extract::State,
    response::{IntoResponse, Response},
};
use bytes::Bytes;
use futures_util::stream;
use http::{StatusCode, header};
use orders_api::{AccountingMonth, AccountingSum, MAX_PRINTED_DOCUMENTS, messages, paths::admin};
use orders_db::DatabaseError;
use orders_http::{Answer, database_failed, unavailable};
use paper::Paper;
use serde::Deserialize;
use storefront_service::{ProblemResponse, Staff, StrictQuery, invalid_field, private};
use storefront_token::Permission;
use storefront_types::SellerId;
use time::OffsetDateTime;
use tokio::sync::{Semaphore, mpsc};
use utoipa::IntoParams;

use crate::{
    accounting::{Month, Table},
    app::App,
    document::{self, Documents, Issued, Place},
};

/// Documents that one query reads.
const PAGE: i64 = 200;

/// A PDF of a whole month keeps a processor busy for some seconds.
static PRINTER: Semaphore = Semaphore::const_new(1);

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct MonthQuery {
    /// A month such as `2026-12`, or a day such as `2026-12-24`.
    #[param(pattern = "^[0-9]{4}-(0[1-9]|1[0-2])(-(0[1-9]|[12][0-9]|3[01]))?$")]
    month: String,
    /// The language of the spreadsheet, such as `de`. It decides about the separator and the decimal
    /// sign.
    language: Option<String>,
}

fn month(text: &str) -> Result<Month, ProblemResponse> {
    Month::parse(text).ok_or_else(|| invalid_field("month", messages::invalid_month()))
}

impl App {
    async fn sums(&self, month: Month) -> Result<Vec<AccountingSum>, ProblemResponse> {
        let (from, to) = month.period(&self.business.zone());
        let totals = self.sales.totals((from, to), &[from]).await;
        let sum = |totals: crate::accounting::Totals| AccountingSum {
            invoices: totals.orders,
            credit_notes: totals.credit_notes,
            total: totals.total,
            tax: totals.tax,
            refunds: totals.refunds,
        };
        let totals = totals.map_err(database_failed)?;
        Ok(totals.into_iter().map(sum).collect())
    }
}

/// Returns the sums of a month: invoices minus credit notes.
#[utoipa::path(get, path = admin::ACCOUNTING, extensions(("x-permission" = json!("sales"))), params(MonthQuery),
    responses((status = 200, body = AccountingMonth)))]
pub(super) async fn show(
    State(app): State<Arc<App>>,
    StrictQuery(query): StrictQuery<MonthQuery>,
) -> Answer {
    let sums = app.sums(month(&query.month)?).await?;
    let month = AccountingMonth {
        month: query.month,
        time_zone: app.business.zone().to_string(),
        sums,
    };
    Ok(private(StatusCode::OK, &month))
}

pub(super) fn place(document: &Issued) -> Place {
    let kind = document.kind.as_str().to_owned();
    (document.taxed_at, kind, document.number)
}

/// An export of documents shows what each of them does.
fn may_read_documents(staff: &Staff) -> Result<(), ProblemResponse> {
    staff.require(Permission::Orders)?;
    staff.require(Permission::Sales)
}

/// The next chunk of the table.
enum Chunk {
    Head,
    After(Option<Place>),
    End,
}

/// Returns a month as a CSV file: a row for each invoice or credit note and tax rate, and the sums
/// for the EU's one-stop shop. It also needs the permissions `orders` and `sales`.
#[utoipa::path(get, path = admin::ACCOUNTING_TABLE, extensions(("x-permission" = json!("export"))), params(MonthQuery),
    responses((status = 200, body = String, content_type = "text/csv")))]
pub(super) async fn table(
    State(app): State<Arc<App>>,
    staff: Staff,
    StrictQuery(query): StrictQuery<MonthQuery>,
) -> Answer {
    may_read_documents(&staff)?;
    let known = app.business.read().await.map_err(database_failed)?;
    let period = month(&query.month)?.period(&known.zone);
    let language = query.language.as_deref().unwrap_or("en");
    let table = Table::new(language, known.zone.clone(), &known.country);
    Ok(documents_table(app.documents.clone(), None, period, table))
}

/// Sends the documents of a seller, or the shop's own, while it reads them.
pub(crate) fn documents_table(
    documents: Documents,
    seller: Option<SellerId>,
    period: (OffsetDateTime, OffsetDateTime),
    table: Table,
) -> Response {
    let next = move |(mut table, chunk): (Table, Chunk)| {
        let documents = documents.clone();
        let seller = seller.clone();
        async move {
            let (text, next) = match chunk {
                Chunk::Head => (table.head(), Chunk::After(None)),
                Chunk::After(last) => {
                    let page = match &seller {
                        Some(seller) => {
                            documents
                                .of_seller(seller, period, last.as_ref(), PAGE)
                                .await
                        }
                        None => documents.of_period(period, last.as_ref(), PAGE).await,
                    };
                    let page = page.map_err(io::Error::other)?;
                    match page.last() {
                        Some(last) => {
                            let last = place(last);
                            (table.rows(&page), Chunk::After(Some(last)))
                        }
                        None => (table.sums(), Chunk::End),
                    }
                }
                Chunk::End => return Ok::<_, io::Error>(None),
            };
            Ok(Some((Bytes::from(text), (table, next))))
        }
    };
    let body = Body::from_stream(stream::try_unfold((table, Chunk::Head), next));
    file("text/csv; charset=utf-8", body)
}

pub(super) fn file(kind: &'static str, body: Body) -> Response {
    let headers = [
        (header::CONTENT_TYPE, kind),
        (header::CACHE_CONTROL, "private, no-store"),
    ];
    (headers, body).into_response()
}

/// Returns all invoices and credit notes of a month as one PDF. It also needs the permissions
/// `orders` and `sales`.
#[utoipa::path(get, path = admin::ACCOUNTING_INVOICES, extensions(("x-permission" = json!("export"))), params(MonthQuery),
    responses((status = 200, body = Vec<u8>, content_type = "application/pdf")))]
pub(crate) async fn invoices(
    State(app): State<Arc<App>>,
    staff: Staff,
    StrictQuery(query): StrictQuery<MonthQuery>,
) -> Answer {
    may_read_documents(&staff)?;
    let month = month(&query.month)?;
    let period = month.period(&app.business.zone());
    let sums = app.sums(month).await?;
    let count: u64 = sums.iter().map(|sum| sum.invoices + sum.credit_notes).sum();
    if count > MAX_PRINTED_DOCUMENTS {
        let max = usize::try_from(MAX_PRINTED_DOCUMENTS).unwrap_or(usize::MAX);
        let reason = messages::too_many_documents(messages::Grouped(max));
        return Err(invalid_field("month", reason));
    }
    let turn = PRINTER
        .try_acquire()
        .map_err(|_| unavailable(messages::export_busy()))?;
    let (sender, mut pages) = mpsc::channel::<(Vec<Issued>, document::Logos)>(1);
    let title = format!("Invoices {}", query.month);
    let printed = tokio::task::spawn_blocking(move || {
        let mut paper = Paper::new(&title, "en");
        while let Some((page, logos)) = pages.blocking_recv() {
            page.iter()
                .for_each(|issued| document::print(&mut paper, issued, &logos));
        }
        paper.finish()
    });
    let documents = app.documents.clone();
    let pdf = async move {
        let _turn = turn;
        let mut last = None;
        let mut logos = document::Logos::default();
        loop {
            let page = documents.of_period(period, last.as_ref(), PAGE).await;
            let page = page.map_err(|error: DatabaseError| io::Error::other(error))?;
            let Some(end) = page.last().map(place) else {
                break;
            };
            last = Some(end);
            for issued in &page {
                let content = issued.content.as_ref();
                let logo = content.and_then(|content| content.seller.logo.as_deref());
                logos.load(&documents.catalog, logo).await;
            }
            if sender.send((page, logos.clone())).await.is_err() {
                break;
            }
        }
        drop(sender);
        let pdf = printed.await.map_err(io::Error::other)?;
        pdf.map(Bytes::from).map_err(io::Error::other)
    };
    // The answer begins at once, because the PDF takes some seconds.
    Ok(file(
        "application/pdf",
        Body::from_stream(stream::once(pdf)),
    ))
}
