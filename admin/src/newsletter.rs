//! Exports the confirmed newsletter subscribers as CSV.

use std::sync::Arc;

use axum::{
    extract::State,
    response::{IntoResponse, Response},
};
use http::{HeaderMap, StatusCode};
use notifications_api::Subscriber;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use storefront_service::Context;
use storefront_types::{Page, Problem, ProblemType};
use texts::spreadsheet::{self, Dialect};
use time::UtcOffset;

use crate::{
    export::{exporter, file, language, sheet},
    forward::Services,
    i18n::t,
    reader::Reader,
    templates::problem_page,
};

/// A file has at most this many pages of 1,000 addresses. It then has 60 MB.
const MAX_PAGES: usize = 200;

const COLUMNS: [&str; 5] = [
    "Email",
    "Language",
    "Confirmed (UTC)",
    "Unsubscribe",
    "Source",
];

fn row(subscriber: &Subscriber) -> [String; 5] {
    [
        spreadsheet::text(&subscriber.address),
        spreadsheet::text(&subscriber.language),
        spreadsheet::moment(subscriber.confirmed_at.to_offset(UtcOffset::UTC)),
        spreadsheet::text(subscriber.unsubscribe.as_deref().unwrap_or_default()),
        subscriber.source.as_str().to_owned(),
    ]
}

/// `GET /newsletter.csv`.
pub(crate) async fn subscribers(
    State(services): State<Arc<Services>>,
    Context(context): Context,
    headers: HeaderMap,
) -> Response {
    let staff = match exporter(&services, &context, &headers).await {
        Ok(staff) => staff,
        Err(response) => return response,
    };
    let reader = Reader::new(&services, &context, staff);
    let mut sheet = sheet(Dialect::of(language(&headers)));
    let mut written = sheet.write_record(COLUMNS);
    let mut cursor = String::new();
    for nth in 0.. {
        if nth == MAX_PAGES {
            let detail = t!("refused-large-newsletter");
            let problem = Problem::new(ProblemType::InvalidRequest).detail(detail);
            return problem_page(
                StatusCode::BAD_REQUEST,
                &serde_json::to_value(problem).unwrap_or_default(),
            );
        }
        let page: Page<Subscriber> = match reader.read(&format!("newsletter?cursor={cursor}")).await
        {
            Ok(page) => page,
            Err(problem) => return problem.into_response(),
        };
        for subscriber in &page.items {
            written = written.and_then(|()| sheet.write_record(row(subscriber)));
        }
        let Some(next) = &page.next_cursor else {
            break;
        };
        cursor = utf8_percent_encode(next, NON_ALPHANUMERIC).to_string();
    }
    file(written, sheet, "newsletter.csv")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn an_address_is_never_a_formula() {
        let subscriber = json!({"address": "=1+1@example.org", "language": "de", "confirmed_at": "2026-12-22T21:11:29+01:00"});
        let subscriber = serde_json::from_value(subscriber).unwrap();
        let expected = ["'=1+1@example.org", "de", "2026-12-22 20:11:29", "", "form"];
        assert_eq!(row(&subscriber), expected);
    }
}
