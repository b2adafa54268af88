//! The products with the highest sales of a period.
//!
//! A large shop sells so many different products that even their daily sums take too long to add up.
//! So this module first adds up those that lead on some day. The last place of their list gives a
//! threshold. A product can reach it only if it reaches the threshold's daily share on some day, and
//! an index finds these products. The result is exact (Cao and Wang, "Efficient top-K query
//! calculation in distributed networks", 2004).

use std::{cmp::Reverse, collections::BTreeMap};

use orders_db::{DatabaseError, within};
use sqlx::{Row, postgres::PgRow};
use storefront_types::{Currency, Money, Sku};
use time::{Duration, OffsetDateTime};

use super::{
    sales::{Sales, currency, over},
    split::{Period, Split, outside},
};

/// The sales of one SKU in one currency.
pub(crate) struct ProductSales {
    pub(crate) sku: Sku,
    pub(crate) title: String,
    /// Minus refunded units.
    pub(crate) units: i64,
    /// With tax, minus refunds.
    pub(crate) total: Money,
    pub(crate) before: Money,
}

/// What a SKU has sold in one currency, in minor units.
struct Sold {
    sku: String,
    currency: Currency,
    units: i64,
    total: i64,
    /// The time of its latest document.
    last: OffsetDateTime,
}

/// The SKUs that lead on the days of a period, as far as these days show it.
const DAILY_LEADERS: &str = "
    with days as (
        select generate_series(greatest($2, min(day)), least($3::timestamptz - interval '24 hours', max(day)), interval '24 hours') as day
        from sales_of_sku having min(day) is not null
    ), leaders as (
        select sku, total from days, lateral (select sku, total from sales_of_sku where day = days.day order by total desc limit $5) best
        union all
        (select sku, sum(total)::bigint from sold_goods where taxed_at >= $1 and taxed_at < $2 or taxed_at >= $3 and taxed_at < $4
         group by sku order by 2 desc limit $5)
    )
    select sku from leaders group by sku order by sum(total) desc limit $5";

/// The SKUs that can have sold `$5` or more. Both ends of the period together count as one more day.
const CANDIDATES: &str = "
    with days as (
        select generate_series(greatest($2, min(day)), least($3::timestamptz - interval '24 hours', max(day)), interval '24 hours') as day
        from sales_of_sku having min(day) is not null
    ), share as (select case when $5 > 0 then $5 / (count(*) + 1) else $5 end as amount from days)
    select sku from days, lateral (select sku from sales_of_sku where day = days.day and total >= (select amount from share) offset 0) above
    union
    select sku from sold_goods where taxed_at >= $1 and taxed_at < $2 or taxed_at >= $3 and taxed_at < $4
    group by sku, currency having sum(total) >= (select amount from share)";

/// The sums of the SKUs `$5`, the highest first, in at most `$6` rows. With `= any($5)`, PostgreSQL
/// would estimate each SKU, which takes a second for 100,000 of them.
const SUMS: &str = "
    select sku, currency, sum(units)::bigint as units, sum(total)::bigint as total, max(last) as last
    from (select days.* from unnest($5::text[]) wanted (sku), lateral (
              select sku, currency, sum(units) as units, sum(total) as total, max(last) as last from sales_of_sku
              where sku = wanted.sku and day >= $2 and day < $3 group by sku, currency) days
          union all
          select sku, currency, units, total, taxed_at from sold_goods
          where sku in (select unnest($5)) and (taxed_at >= $1 and taxed_at < $2 or taxed_at >= $3 and taxed_at < $4)) sold
    group by 1, 2 order by 4 desc, 1, 2 limit $6";

fn skus(sold: &[Sold]) -> Vec<String> {
    let mut skus: Vec<String> = sold.iter().map(|sold| sold.sku.clone()).collect();
    skus.sort_unstable();
    skus.dedup();
    skus
}

impl Sales {
    /// Returns the products with the highest sales, and what they sold in the time `before`. If the
    /// list has room, those follow that sold best before.
    pub(crate) async fn products(
        &self,
        period: Period,
        before: Period,
        limit: u32,
    ) -> Result<Vec<ProductSales>, DatabaseError> {
        let earlier = outside(before, period);
        let mut best = self.best(period, limit).await?;
        let mut wanted = skus(&best);
        let is_full = best.iter().filter(|sold| sold.total > 0).count() == limit as usize;
        if !is_full {
            for period in &earlier {
                wanted.extend(skus(&self.best(*period, limit).await?));
            }
            wanted.sort_unstable();
            wanted.dedup();
            best = self.sums(period, &wanted, None).await?;
        }
        // Each product with its total of the time before.
        let mut all: BTreeMap<(String, Currency), (Sold, i64)> = best
            .into_iter()
            .map(|sold| ((sold.sku.clone(), sold.currency), (sold, 0)))
            .collect();
        for period in earlier {
            for sold in self.sums(period, &wanted, None).await? {
                let key = (sold.sku.clone(), sold.currency);
                let total = sold.total;
                let nothing = Sold {
                    units: 0,
                    total: 0,
                    ..sold
                };
                all.entry(key).or_insert((nothing, 0)).1 += total;
            }
        }
        let mut all: Vec<(Sold, i64)> = all.into_values().collect();
        all.sort_by_key(|(sold, _)| Reverse(sold.total));
        all.truncate(limit as usize);
        self.with_titles(all).await
    }

    async fn best(&self, period: Period, limit: u32) -> Result<Vec<Sold>, DatabaseError> {
        let leaders = self.find(DAILY_LEADERS, period, limit.into()).await?;
        let leaders = self.sums(period, &leaders, Some(limit)).await?;
        let last = leaders.last().filter(|_| leaders.len() == limit as usize);
        let threshold = last.map_or(i64::MIN, |sold| sold.total);
        let candidates = self.find(CANDIDATES, period, threshold).await?;
        self.sums(period, &candidates, Some(limit)).await
    }

    async fn find(
        &self,
        sql: &'static str,
        period: Period,
        bound: i64,
    ) -> Result<Vec<String>, DatabaseError> {
        let find = over(sql, Split::new(period, Duration::DAY)).bind(bound);
        let rows = within(find.fetch_all(&self.sql)).await?;
        let skus = rows.iter().map(|row| row.try_get("sku"));
        Ok(skus.collect::<Result<_, sqlx::Error>>()?)
    }

    async fn sums(
        &self,
        period: Period,
        skus: &[String],
        limit: Option<u32>,
    ) -> Result<Vec<Sold>, DatabaseError> {
        let sums = over(SUMS, Split::new(period, Duration::DAY));
        let sums = sums.bind(skus).bind(limit.map(i64::from));
        let rows = within(sums.fetch_all(&self.sql)).await?;
        let read = |row: &PgRow| {
            Ok(Sold {
                sku: row.try_get("sku")?,
                currency: currency(row)?,
                units: row.try_get("units")?,
                total: row.try_get("total")?,
                last: row.try_get("last")?,
            })
        };
        Ok(rows.iter().map(read).collect::<Result<_, sqlx::Error>>()?)
    }

    async fn with_titles(&self, all: Vec<(Sold, i64)>) -> Result<Vec<ProductSales>, DatabaseError> {
        let skus: Vec<String> = all.iter().map(|(sold, _)| sold.sku.clone()).collect();
        let times: Vec<OffsetDateTime> = all.iter().map(|(sold, _)| sold.last).collect();
        let titles = sqlx::query_scalar::<_, String>(
            "select coalesce((select title from sold_goods where sku = wanted.sku and taxed_at = last limit 1), '')
             from unnest($1::text[], $2::timestamptz[]) with ordinality wanted (sku, last, nth) order by nth",
        );
        let titles = within(titles.bind(skus).bind(times).fetch_all(&self.sql)).await?;
        let product = |((sold, before), title): ((Sold, i64), String)| {
            let sku = Sku::parse(&sold.sku);
            Ok(ProductSales {
                sku: sku.map_err(|error| sqlx::Error::Decode(Box::new(error)))?,
                title,
                units: sold.units,
                total: Money::new(sold.total, sold.currency),
                before: Money::new(before, sold.currency),
            })
        };
        let products = all.into_iter().zip(titles).map(product);
        Ok(products.collect::<Result<_, sqlx::Error>>()?)
    }
}
