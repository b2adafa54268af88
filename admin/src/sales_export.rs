//! Exports the sales of a period as CSV: by day, week or month, by product and by country.

use std::sync::Arc;

use axum::{
    extract::{RawQuery, State},
    response::Response,
};
use http::HeaderMap;
use orders_api::{SalesOfHour, SoldProduct, SoldToCountry};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use storefront_service::Context;
use storefront_types::Money;
use texts::{
    spreadsheet::{self, Dialect},
    zone::Zone,
};
use time::OffsetDateTime;

use crate::{
    export::{self, exporter, language, sheet},
    forward::Services,
    i18n::t,
    language::formats,
    period::{self, Days},
    reader::{ReadError, Reader},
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

struct Row<'a> {
    /// `day`, `week`, `month`, `product` or `country`.
    by: &'a str,
    name: String,
    code: String,
    orders: Option<u64>,
    units: Option<i64>,
    refunds: Option<Money>,
    total: Money,
    before: Option<Money>,
}

impl<'a> Row<'a> {
    fn period(sales: &SalesOfHour, by: &'a str, zone: &Zone) -> Self {
        Self {
            by,
            name: spreadsheet::day(zone.local(sales.hour)),
            code: String::new(),
            orders: Some(sales.orders),
            units: None,
            refunds: sales.refunds,
            total: sales.total,
            before: None,
        }
    }

    fn product(sales: &SoldProduct) -> Self {
        Self {
            by: "product",
            name: sales.title.clone(),
            code: sales.sku.to_string(),
            orders: None,
            units: Some(sales.units),
            refunds: None,
            total: sales.total,
            before: sales.before,
        }
    }

    fn country(sales: &SoldToCountry) -> Self {
        Self {
            by: "country",
            name: formats().country(&sales.country).to_owned(),
            code: sales.country.clone(),
            orders: Some(sales.orders),
            units: None,
            refunds: Some(sales.refunds),
            total: sales.total,
            before: sales.before,
        }
    }

    fn cells(self, dialect: Dialect) -> [String; 9] {
        let amount =
            |money: Option<Money>| money.map_or_else(String::new, |money| dialect.amount(money));
        [
            spreadsheet::text(&t!(&format!("sales-each-{}", self.by))),
            spreadsheet::text(&self.name),
            spreadsheet::text(&self.code),
            self.orders.map_or_else(String::new, |n| n.to_string()),
            self.units.map_or_else(String::new, |n| n.to_string()),
            amount(self.refunds),
            dialect.amount(self.total),
            amount(self.before),
            self.total.currency().to_string(),
        ]
    }
}

/// `GET /sales.csv` with the period of the page.
pub(crate) async fn file(
    State(services): State<Arc<Services>>,
    Context(context): Context,
    RawQuery(query): RawQuery,
    headers: HeaderMap,
) -> Result<Response, ReadError> {
    let staff = match exporter(&services, &context, &headers).await {
        Ok(staff) => staff,
        Err(response) => return Ok(response),
    };
    let query = query.unwrap_or_default();
    let mut query: Vec<(String, String)> = form_urlencoded::parse(query.as_bytes())
        .into_owned()
        .collect();
    let reader = Reader::new(&services, &context, staff);
    let zone = reader.required_home().await?.zone;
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
    let period = format!("from={first}&to={last}");
    let top = format!("{period}&limit={MAX_ROWS}{compared}");
    let periods: Vec<_> = reader.read(&format!("sales?{period}&by={step}")).await?;
    let products: Vec<_> = reader.read(&format!("sales/products?{top}")).await?;
    let countries: Vec<_> = reader.read(&format!("sales/countries?{top}")).await?;
    let rows = periods
        .iter()
        .map(|sales| Row::period(sales, by, &zone))
        .chain(products.iter().map(Row::product))
        .chain(countries.iter().map(Row::country));
    let dialect = Dialect::of(language(&headers));
    let mut sheet = sheet(dialect);
    let mut written = sheet.write_record(COLUMNS.map(|id| t!(id)));
    for row in rows {
        written = written.and_then(|()| sheet.write_record(row.cells(dialect)));
    }
    Ok(export::file(written, sheet, "sales.csv"))
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    #[test]
    fn rows_have_the_same_columns() {
        let euros = |amount: i64| json!({"amount": amount, "currency": "EUR"});
        let dialect = Dialect::of("en");
        let berlin: Zone = "Europe/Berlin".parse().unwrap();
        let week = json!({"hour": "2026-12-20T23:00:00Z", "orders": 7, "total": euros(70_000), "refunds": euros(500)});
        assert_eq!(
            Row::period(&from_value(week).unwrap(), "week", &berlin)
                .cells(dialect)
                .join(","),
            "week,2026-12-21,,7,,5.00,700.00,,EUR"
        );
        let lamp = json!({"sku": "LAMP", "title": "=Lamp", "units": -1, "total": euros(-500), "before": euros(2_000)});
        assert_eq!(
            Row::product(&from_value(lamp).unwrap())
                .cells(dialect)
                .join(","),
            "product,'=Lamp,LAMP,,-1,,-5.00,20.00,EUR"
        );
        let country =
            json!({"country": "DE", "orders": 2, "total": euros(100), "refunds": euros(0)});
        assert_eq!(
            Row::country(&from_value(country).unwrap())
                .cells(dialect)
                .join(","),
            "country,Germany,DE,2,,0.00,1.00,,EUR"
        );
    }
}
