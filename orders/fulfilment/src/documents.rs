//! Invoices and credit notes of an order, for its shopper and for staff.

use std::sync::Arc;

use axum::{
    extract::{Path, State},
    response::{Html, IntoResponse, Response},
};
use http::{HeaderMap, HeaderValue, header};
use orders_api::{messages, paths};
use orders_finance::{DocumentError, Name};
use orders_http::{calling_seller, unavailable};
use orders_records::OrderAggregate;
use serde::Deserialize;
use storefront_service::{Context, ProblemResponse, Staff, StrictQuery, invalid, invalid_field};
use storefront_token::Permission;
use storefront_types::{OrderId, Problem, ProblemType};
use utoipa::IntoParams;

use crate::{
    access::{LinkQuery, unreadable},
    app::App,
};

/// How a document is sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    Page,
    Pdf,
}

impl Format {
    fn parse(text: Option<&str>) -> Result<Self, ProblemResponse> {
        match text {
            None | Some("html") => Ok(Self::Page),
            Some("pdf") => Ok(Self::Pdf),
            Some(_) => Err(invalid("format", "use html or pdf")),
        }
    }
}

/// [`LinkQuery`] with the format of the document.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct InvoiceQuery {
    /// From the order's `link`. Without it, the request needs the shopper's session.
    token: Option<String>,
    /// The postcode of the delivery address. A request with `token` needs it.
    postal_code: Option<String>,
    /// `html`, the default, or `pdf`.
    #[param(pattern = "^(html|pdf)$")]
    format: Option<String>,
}

/// Returns the invoice and its credit notes as an HTML page to print or as a PDF, to the shopper or to
/// a guest with the order's link. An order has an invoice when it is paid, or when its first parcel
/// leaves.
#[utoipa::path(get, tag = "track_routes", path = paths::INVOICE, params(("id" = OrderId, Path), InvoiceQuery),
    responses((status = 200, content((String = "text/html"), (Vec<u8> = "application/pdf"))), (status = 400, body = Problem), (status = 401, body = Problem), (status = 403, body = Problem), (status = 404, body = Problem), (status = 409, body = Problem), (status = 429, body = Problem), (status = 503, body = Problem)))]
pub(crate) async fn invoice(
    State(app): State<Arc<App>>,
    Context(context): Context,
    headers: HeaderMap,
    Path(id): Path<String>,
    StrictQuery(query): StrictQuery<InvoiceQuery>,
) -> Result<Response, ProblemResponse> {
    let format = Format::parse(query.format.as_deref())?;
    let link = LinkQuery {
        token: query.token,
        postal_code: query.postal_code,
    };
    let aggregate = app.authorized(&context, &headers, &id, &link).await?;
    app.document(&aggregate, Name::All, format).await
}

/// Returns a document as an HTML page to print: `invoice`, or `credit-note-1` for the first refund
/// and so on. With `.pdf` at the end of its name, it is a PDF. An order with goods of sellers has one
/// for each part. Sellers get only their own, and count only their own refunds. It also needs the
/// permission `orders`.
#[utoipa::path(get, path = paths::admin::DOCUMENT, extensions(("x-permission" = json!("sales")), ("x-seller" = json!(true))), params(("id" = OrderId, Path), ("name" = String, Path)),
    responses((status = 200, content((String = "text/html"), (Vec<u8> = "application/pdf"))), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn document(
    State(app): State<Arc<App>>,
    staff: Staff,
    Path((id, name)): Path<(String, String)>,
) -> Result<Response, ProblemResponse> {
    staff.require(Permission::Orders)?;
    let id: OrderId = id
        .parse()
        .map_err(|_| invalid_field("id", messages::invalid_order_id()))?;
    let (name, format) = match name.strip_suffix(".pdf") {
        Some(name) => (name, Format::Pdf),
        None => (name.as_str(), Format::Page),
    };
    let name = Name::parse(name).ok_or_else(|| ProblemResponse::from(ProblemType::NotFound))?;
    let found = app
        .states
        .read(id)
        .await
        .map_err(|error| unreadable(&error))?;
    app.document(
        &found.ok_or_else(|| ProblemResponse::from(ProblemType::NotFound))?,
        name,
        format,
    )
    .await
}

impl App {
    pub async fn document(
        &self,
        order: &OrderAggregate,
        name: Name,
        format: Format,
    ) -> Result<Response, ProblemResponse> {
        let seller = calling_seller();
        let made = match format {
            Format::Page => self
                .documents
                .page(order, seller.as_ref(), name)
                .await
                .map(Html)
                .map(Html::into_response),
            Format::Pdf => self
                .documents
                .pdf(order, seller.as_ref(), name)
                .await
                .map(|pdf| ([(header::CONTENT_TYPE, "application/pdf")], pdf).into_response()),
        };
        let conflict =
            |detail| ProblemResponse(Problem::new(ProblemType::OrderConflict).detail(detail));
        let mut response = made.map_err(|error| match error {
            DocumentError::NotFound => ProblemType::NotFound.into(),
            DocumentError::NoSale => conflict(messages::no_invoice()),
            DocumentError::NotYet => conflict(messages::invoice_not_due()),
            DocumentError::BeforeInvoice => conflict(messages::no_credit_note()),
            DocumentError::NoTaxNumber(name) => conflict(messages::tax_number_required(name)),
            DocumentError::InQueue => unavailable(messages::document_number_pending()),
            DocumentError::Database(_) | DocumentError::Template(_) | DocumentError::Paper(_) => {
                unreadable(&error)
            }
        })?;
        let headers = response.headers_mut();
        headers.insert(
            header::CACHE_CONTROL,
            HeaderValue::from_static("private, no-store"),
        );
        headers.insert(
            header::REFERRER_POLICY,
            HeaderValue::from_static("no-referrer"),
        );
        let policy = "default-src 'none'; style-src 'unsafe-inline'; img-src 'self' https:; frame-ancestors 'none'";
        headers.insert(
            header::CONTENT_SECURITY_POLICY,
            HeaderValue::from_static(policy),
        );
        Ok(response)
    }
}
