//! The sales of a period as a file: its days, weeks or months, products and countries.

use std::{collections::BTreeMap, sync::Arc};

use axum::{
    extract::{RawQuery, State},
    response::{IntoResponse, Response},
};
use http::HeaderMap;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::Value;
use storefront_service::Context;
use storefront_types::Money;
use texts::{
    spreadsheet::{self, Dialect},
    zone::Zone,
};
use time::{OffsetDateTime, format_description::well_known::Rfc3339};

use crate::{
    export::{self, exporter, language, sheet},
    forward::Services,
    language::formats,
    period::{self, Days},
    reader::Reader,
    templates::problem_page,
    words::t,
};

pub(crate) const FILE: &str = "/sales.csv";

/// `orders` returns no more products or countries.
const MAX_ROWS: usize = 1_000;

/// The texts that name the columns.
const COLUMNS: [&str; 9] = [
    "sales-column-by",
    "name",
    "sales-column-code",
    "orders",
    "units",
    "sales-refunds",
    "sales",
    "sales-column-before",
    "currency",
];

/// What a row is about.
#[derive(Clone, Copy)]
enum Group<'a> {
    /// A `day`, `week` or `month`, on the clocks of the shop.
    Time(&'a str, &'a Zone),
    Product,
    Country,
}

fn row(group: Group<'_>, row: &Value, dialect: Dialect) -> [String; 9] {
    let text = |name: &str| row[name].as_str().unwrap_or_default();
    let money = |name: &str| serde_json::from_value::<Money>(row[name].clone()).ok();
    let amount = |name: &str| money(name).map_or_else(String::new, |money| dialect.amount(money));
    let number = |name: &str| {
        row[name]
            .as_i64()
            .map_or_else(String::new, |n| n.to_string())
    };
    let (by, name, code) = match group {
        Group::Time(by, zone) => {
            let start = OffsetDateTime::parse(text("hour"), &Rfc3339).ok();
            let day = start.map(|start| spreadsheet::day(zone.local(start)));
            (by, day.unwrap_or_default(), String::new())
        }
        Group::Product => (
            "product",
            spreadsheet::text(text("title")),
            spreadsheet::text(text("sku")),
        ),
        Group::Country => {
            let code = text("country");
            let name = formats().country(code).to_owned();
            ("country", name, code.to_owned())
        }
    };
    [
        spreadsheet::text(&t!(&format!("sales-each-{by}"))),
        name,
        code,
        number("orders"),
        number("units"),
        amount("refunds"),
        amount("total"),
        amount("before"),
        money("total").map_or_else(String::new, |total| total.currency().to_string()),
    ]
}

/// `GET /sales.csv` with the period of the page.
pub(crate) async fn file(
    State(services): State<Arc<Services>>,
    Context(context): Context,
    RawQuery(query): RawQuery,
    headers: HeaderMap,
) -> Response {
    let staff = match exporter(&services, &context, &headers).await {
        Ok(staff) => staff,
        Err(response) => return response,
    };
    let query = query.unwrap_or_default();
    let mut query: Vec<(String, String)> = form_urlencoded::parse(query.as_bytes())
        .into_owned()
        .collect();
    let reader = Reader {
        services: &services,
        context: &context,
        staff,
        values: BTreeMap::new(),
    };
    let zone = reader.zone().await;
    let now = zone.local(OffsetDateTime::now_utc());
    period::complete(&mut query, period::last_weeks(now));
    let chosen = |name: &str| {
        let found = query.iter().find(|(known, _)| known == name);
        found.map_or("", |(_, value)| value.as_str())
    };
    let [from, to, by] = ["from", "to", "by"].map(chosen);
    let [first, last, step] =
        [from, to, by].map(|text| utf8_percent_encode(text, NON_ALPHANUMERIC).to_string());
    let compared = Days::parse(from, to).map_or_else(String::new, |days| days.compared());
    let groups = [
        (Group::Time(by, &zone), format!("sales?by={step}")),
        (
            Group::Product,
            format!("sales/products?limit={MAX_ROWS}{compared}"),
        ),
        (
            Group::Country,
            format!("sales/countries?limit={MAX_ROWS}{compared}"),
        ),
    ];
    let dialect = Dialect::of(language(&headers));
    let mut sheet = sheet(dialect);
    let mut written = sheet.write_record(COLUMNS.map(|id| t!(id)));
    for (group, path) in groups {
        // A file without one of its parts would look complete.
        let sales = match reader.get(&format!("{path}&from={first}&to={last}")).await {
            Ok((status, sales)) if status.is_success() => sales,
            Ok((status, problem)) => return problem_page(status, &problem),
            Err(problem) => return problem.into_response(),
        };
        for sold in sales.as_array().into_iter().flatten() {
            written = written.and_then(|()| sheet.write_record(row(group, sold, dialect)));
        }
    }
    export::file(written, sheet, "sales.csv")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn rows_have_the_same_columns() {
        let euros = |amount: i64| json!({"amount": amount, "currency": "EUR"});
        let dialect = Dialect::of("en");
        let berlin: Zone = "Europe/Berlin".parse().unwrap();
        let week = json!({"hour": "2026-12-20T23:00:00Z", "orders": 7, "total": euros(70_000), "refunds": euros(500)});
        assert_eq!(
            row(Group::Time("week", &berlin), &week, dialect).join(","),
            "week,2026-12-21,,7,,5.00,700.00,,EUR"
        );
        let lamp = json!({"sku": "LAMP", "title": "=Lamp", "units": -1, "total": euros(-500), "before": euros(2_000)});
        assert_eq!(
            row(Group::Product, &lamp, dialect).join(","),
            "product,'=Lamp,LAMP,,-1,,-5.00,20.00,EUR"
        );
        let country =
            json!({"country": "DE", "orders": 2, "total": euros(100), "refunds": euros(0)});
        assert_eq!(
            row(Group::Country, &country, dialect).join(","),
            "country,Germany,DE,2,,0.00,1.00,,EUR"
        );
    }
}
