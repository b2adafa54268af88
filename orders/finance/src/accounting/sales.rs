//! Sales in PostgreSQL: invoices minus credit notes. So orders count when they are paid, and refunds
//! when the money goes back.
//!
//! Triggers add each document to stored sums. Only the ends of a period, which no sum covers, need
//! the documents themselves.

use std::collections::BTreeMap;

use orders_api::QUARTER_SECONDS;
use orders_db::{Connections, DatabaseError, within};
use sqlx::{
    Postgres, Row,
    postgres::{PgArguments, PgRow},
    query::Query,
};
use storefront_types::{Currency, InvalidCurrency, Money};
use time::{Duration, OffsetDateTime};

use super::split::{Period, Split, outside};

/// The sales of a bucket of a period in one currency.
pub(crate) struct Totals {
    pub(crate) start: OffsetDateTime,
    /// Invoices.
    pub(crate) orders: u64,
    pub(crate) credit_notes: u64,
    /// With tax, minus refunds.
    pub(crate) total: Money,
    pub(crate) tax: Money,
    pub(crate) refunds: Money,
}

/// The sales to one country in one currency.
pub(crate) struct CountrySales {
    /// Empty if the invoices do not say it.
    pub(crate) country: String,
    /// Invoices.
    pub(crate) orders: u64,
    pub(crate) refunds: Money,
    /// With tax, minus refunds.
    pub(crate) total: Money,
    pub(crate) before: Money,
}

/// [`CountrySales`] in minor units.
#[derive(Default)]
struct Sums {
    orders: i64,
    refunds: i64,
    total: i64,
    before: i64,
}

/// Cheap to clone.
#[derive(Clone)]
pub struct Sales {
    pub sql: Connections,
}

pub(super) fn currency(row: &PgRow) -> Result<Currency, sqlx::Error> {
    let text: &str = row.try_get("currency")?;
    text.parse()
        .map_err(|error: InvalidCurrency| sqlx::Error::Decode(Box::new(error)))
}

/// Begins a query whose `$1` to `$4` are the moments of `split`, in their order. PostgreSQL plans it
/// each time, because a day needs another plan than a year.
pub(super) fn over(sql: &'static str, split: Split) -> Query<'static, Postgres, PgArguments> {
    let query = sqlx::query(sql).persistent(false);
    let query = query.bind(split.from).bind(split.first);
    query.bind(split.last).bind(split.to)
}

impl Sales {
    /// Returns the sales of a period for each bucket that begins at one of `starts`. Buckets begin with a
    /// quarter of an hour, as the hours of all time zones do.
    pub(crate) async fn totals(
        &self,
        period: Period,
        starts: &[OffsetDateTime],
    ) -> Result<Vec<Totals>, DatabaseError> {
        let totals = over(
            "select width_bucket(start, $5) as part, currency, sum(invoices)::bigint as orders, sum(credit_notes)::bigint as credit_notes,
                 sum(total)::bigint as total, sum(tax)::bigint as tax, sum(refunds)::bigint as refunds
             from (select start, currency, invoices, credit_notes, total, tax, refunds from sales_of_quarter where start >= $2 and start < $3
                   union all
                   select taxed_at, currency, (1 + sign) / 2, (1 - sign) / 2, total * sign, tax * sign, total * (1 - sign) / 2
                   from document, lateral (select case kind when 'invoice' then 1 else -1 end as sign) direction
                   where total is not null and (taxed_at >= $1 and taxed_at < $2 or taxed_at >= $3 and taxed_at < $4)) sold
             group by 1, 2 order by 1, 2",
            Split::new(period, Duration::seconds(QUARTER_SECONDS)),
        );
        let rows = within(totals.bind(starts).fetch_all(&self.sql)).await?;
        let read = |row: &PgRow| {
            let currency = currency(row)?;
            let bucket = usize::try_from(row.try_get::<i32, _>("part")?).unwrap_or_default();
            let start = starts.get(bucket.saturating_sub(1)).copied();
            let money = |name| Ok::<_, sqlx::Error>(Money::new(row.try_get(name)?, currency));
            Ok(Totals {
                start: start.unwrap_or(period.0),
                orders: row.try_get::<i64, _>("orders")?.unsigned_abs(),
                credit_notes: row.try_get::<i64, _>("credit_notes")?.unsigned_abs(),
                total: money("total")?,
                tax: money("tax")?,
                refunds: money("refunds")?,
            })
        };
        Ok(rows.iter().map(read).collect::<Result<_, sqlx::Error>>()?)
    }

    async fn of_countries(&self, period: Period) -> Result<Vec<PgRow>, DatabaseError> {
        let countries = over(
            "select country, currency, sum(invoices)::bigint as orders, sum(total)::bigint as total, sum(refunds)::bigint as refunds
             from (select country, currency, invoices, total, refunds from sales_of_country where day >= $2 and day < $3
                   union all
                   select coalesce(address ->> 'country', ''), currency, (1 + sign) / 2, total * sign, total * (1 - sign) / 2
                   from document, lateral (select case kind when 'invoice' then 1 else -1 end as sign) direction
                   where total is not null and (taxed_at >= $1 and taxed_at < $2 or taxed_at >= $3 and taxed_at < $4)) sold
             group by 1, 2",
            Split::new(period, Duration::DAY),
        );
        within(countries.fetch_all(&self.sql)).await
    }

    /// Returns the countries with the highest sales, and what they bought in the time `before`.
    pub(crate) async fn countries(
        &self,
        period: Period,
        before: Period,
        limit: u32,
    ) -> Result<Vec<CountrySales>, DatabaseError> {
        let mut all: BTreeMap<(String, Currency), Sums> = BTreeMap::new();
        for row in self.of_countries(period).await? {
            let sums = Sums {
                orders: row.try_get("orders")?,
                refunds: row.try_get("refunds")?,
                total: row.try_get("total")?,
                before: 0,
            };
            all.insert((row.try_get("country")?, currency(&row)?), sums);
        }
        for earlier in outside(before, period) {
            for row in self.of_countries(earlier).await? {
                let sums = all.entry((row.try_get("country")?, currency(&row)?));
                sums.or_default().before += row.try_get::<i64, _>("total")?;
            }
        }
        let all = all.into_iter();
        let mut countries: Vec<_> = all
            .map(|((country, currency), sums)| CountrySales {
                country,
                orders: sums.orders.unsigned_abs(),
                refunds: Money::new(sums.refunds, currency),
                total: Money::new(sums.total, currency),
                before: Money::new(sums.before, currency),
            })
            .collect();
        countries.sort_by_key(|sold| std::cmp::Reverse(sold.total.amount()));
        countries.truncate(limit as usize);
        Ok(countries)
    }
}
