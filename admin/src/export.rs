//! Exports the order list as CSV.

use std::sync::Arc;

use accounts_api::StaffToken;
use axum::{
    extract::{RawQuery, State},
    response::{IntoResponse, Response},
};
use http::{HeaderMap, StatusCode, header};
use orders_api::redacted::OrderSummary;
use serde::Deserialize;
use storefront_service::{Context, missing_permission};
use storefront_token::Permission;
use storefront_types::{CallContext, OwnFields, Page, Problem, ProblemType};
use texts::{
    spreadsheet::{self, Dialect},
    zone::Zone,
};

use crate::{
    forward::Services, i18n::t, language::Language, reader::Reader, session,
    templates::problem_page,
};

/// A file has at most this many orders. Larger shops choose a period.
const MAX_PAGES: usize = 250;

const COLUMNS: [&str; 11] = [
    "Order",
    "Placed",
    "Status",
    "Name",
    "City",
    "Units",
    "First item",
    "Total",
    "Currency",
    "External ID",
    "Metadata",
];

#[derive(Deserialize)]
struct ListedOrder {
    #[serde(flatten)]
    summary: OrderSummary,
    #[serde(flatten)]
    own_fields: OwnFields,
}

/// The language of the colleague's browser. Their spreadsheet most likely has the same.
pub(crate) fn language(headers: &HeaderMap) -> &str {
    let wanted = headers
        .get(header::ACCEPT_LANGUAGE)
        .and_then(|wanted| wanted.to_str().ok());
    let first = wanted.and_then(|wanted| wanted.split([',', ';']).next());
    let is_tag = |text: &&str| text.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'-');
    first
        .map(str::trim)
        .filter(is_tag)
        .filter(|tag| !tag.is_empty())
        .unwrap_or(Language::current().tag())
}

/// Returns the colleague who asks for a list, or else the page that says why they do not get it.
pub(crate) async fn exporter(
    services: &Services,
    context: &CallContext,
    headers: &HeaderMap,
) -> Result<Arc<StaffToken>, Response> {
    let staff = session::staff(services, context, headers).await?;
    if staff.permissions.contains(&Permission::Export) {
        return Ok(staff);
    }
    let problem =
        serde_json::to_value(missing_permission(Permission::Export).0).unwrap_or_default();
    Err(problem_page(StatusCode::FORBIDDEN, &problem))
}

pub(crate) fn sheet(dialect: Dialect) -> csv::Writer<Vec<u8>> {
    csv::WriterBuilder::new()
        .delimiter(dialect.separator())
        .from_writer(spreadsheet::MARK.to_vec())
}

/// Sends a sheet as a file, if all of it was written.
pub(crate) fn file(written: csv::Result<()>, sheet: csv::Writer<Vec<u8>>, name: &str) -> Response {
    let Some(file) = written.ok().and_then(|()| sheet.into_inner().ok()) else {
        return StatusCode::INTERNAL_SERVER_ERROR.into_response();
    };
    let disposition = format!("attachment; filename=\"{name}\"");
    let headers = [
        (header::CONTENT_TYPE, "text/csv; charset=utf-8"),
        (header::CONTENT_DISPOSITION, disposition.as_str()),
        (header::CACHE_CONTROL, "private, no-store"),
    ];
    (headers, file).into_response()
}

fn row(listed: &ListedOrder, dialect: Dialect, zone: &Zone) -> [String; 11] {
    let order = &listed.summary;
    let [external_id, metadata] = listed.own_fields.cells();
    let total = order.total;
    [
        spreadsheet::text(&order.number),
        spreadsheet::moment(zone.local(order.placed_at)),
        order.status.as_str().to_owned(),
        spreadsheet::text(&order.name),
        spreadsheet::text(&order.city),
        order.units.to_string(),
        spreadsheet::text(&order.title),
        total.map(|total| dialect.amount(total)).unwrap_or_default(),
        total
            .map(|total| total.currency().to_string())
            .unwrap_or_default(),
        spreadsheet::text(&external_id),
        spreadsheet::text(&metadata),
    ]
}

/// `GET /orders.csv` with the filters of the list.
pub(crate) async fn orders(
    State(services): State<Arc<Services>>,
    Context(context): Context,
    RawQuery(query): RawQuery,
    headers: HeaderMap,
) -> Response {
    let staff = match exporter(&services, &context, &headers).await {
        Ok(staff) => staff,
        Err(response) => return response,
    };
    let reader = Reader::new(&services, &context, staff);
    let query = query.unwrap_or_default();
    let zone = match reader.required_home().await {
        Ok(home) => home.zone,
        Err(error) => return error.into_response(),
    };
    let dialect = Dialect::of(language(&headers));
    let mut sheet = sheet(dialect);
    let mut written = sheet.write_record(COLUMNS);
    let mut cursor = String::new();
    for nth in 0.. {
        if nth == MAX_PAGES {
            let detail = t!("refused-large-export");
            let problem = Problem::new(ProblemType::InvalidRequest).detail(detail);
            return problem_page(
                StatusCode::BAD_REQUEST,
                &serde_json::to_value(problem).unwrap_or_default(),
            );
        }
        let page: Page<ListedOrder> = match reader
            .read(&format!("orders?{query}&limit=200{cursor}"))
            .await
        {
            Ok(page) => page,
            Err(problem) => return problem.into_response(),
        };
        for order in &page.items {
            written = written.and_then(|()| sheet.write_record(row(order, dialect, &zone)));
        }
        let Some(next) = &page.next_cursor else {
            break;
        };
        cursor = format!("&cursor={next}");
    }
    file(written, sheet, "orders.csv")
}

#[cfg(test)]
mod tests {
    use http::HeaderValue;
    use serde_json::json;

    use super::*;

    fn order() -> ListedOrder {
        let order = json!({
            "id": uuid::Uuid::now_v7(),
            "number": "7KQ2M-4XD9R", "status": "paid", "name": "=HYPERLINK(1)", "city": "", "title": "",
            "units": 2, "placed_at": "2026-12-22T20:11:29.946Z", "total": {"amount": 1990, "currency": "EUR"},
            "external_id": "=SO-1", "metadata": {"wave": "7"},
        });
        serde_json::from_value(order).unwrap()
    }

    #[test]
    fn a_name_is_never_a_formula() {
        let row = row(&order(), Dialect::of("en"), &Zone::utc());
        assert_eq!(row[3].as_str(), "'=HYPERLINK(1)");
        assert_eq!(row[5].as_str(), "2");
        assert_eq!(row[7].as_str(), "19.90");
        assert_eq!(row[9].as_str(), "'=SO-1");
        assert_eq!(row[10].as_str(), r#"{"wave":"7"}"#);
    }

    #[test]
    fn excel_reads_times_and_amounts() {
        let row = row(
            &order(),
            Dialect::of("de"),
            &"Europe/Berlin".parse().unwrap(),
        );
        assert_eq!(row[1], "2026-12-22 21:11:29");
        assert_eq!(row[7], "19,90");
        let headers = |text| {
            HeaderMap::from_iter([(header::ACCEPT_LANGUAGE, HeaderValue::from_static(text))])
        };
        assert_eq!(language(&headers("de-DE,de;q=0.9")), "de-DE");
        assert_eq!(language(&headers("*")), "en");
        assert_eq!(language(&HeaderMap::new()), "en");
    }

    /// Programs and spreadsheets find the columns by their places.
    #[test]
    fn new_columns_come_last() {
        let released = include_str!("../../deploy/contract/fcc32fc4/orders.csv").trim();
        assert!(COLUMNS.join(",").starts_with(released));
    }
}
