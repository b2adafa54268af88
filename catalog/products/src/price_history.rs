//! Former prices, and the one from which a reduction counts.
//!
//! In the EU, a reduction counts from the lowest price of the 30 days before it (Directive 98/6/EC,
//! article 6a). It is not enough to name that price beside another one (Court of Justice, C-330/23).
//! [`Reduction::of`] decides this for lists, pages, feeds and the API.

use std::collections::HashMap;

use orders_api::{ConsumerRules, PriceRules};
use sqlx::{PgConnection, Row};
use storefront_types::Money;

use crate::record::{ProductRecord, VariantRecord};

/// A price that is lower than a former one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Reduction {
    /// The price from which the reduction counts.
    pub from: Money,
    /// The lowest price of the 30 days before, where the law asks for it.
    pub lowest: Option<Money>,
}

impl Reduction {
    /// Returns `None` if the shop must not call this price of a variant reduced.
    pub fn of(variant: &VariantRecord, price: Money, rules: &PriceRules) -> Option<Self> {
        let in_currency = |other: &Money| other.currency() == price.currency();
        let wished = variant.compare_at_price.filter(in_currency)?;
        let rule = rules.of(price.currency());
        // The law counts until the catalog knows the market.
        let lowest = match rule.map(|rule| rule.consumer_rules) {
            Some(ConsumerRules::None) => None,
            Some(ConsumerRules::Eu) | None => Some(variant.lowest_price.filter(in_currency)?),
        };
        let from = lowest.map_or(wished, |lowest| {
            Money::new(wished.amount().min(lowest.amount()), price.currency())
        });
        (from.amount() > price.amount()).then_some(Self { from, lowest })
    }
}

/// Stores the prices that end now, and sets `lowest_price` of each variant with a reduction.
/// `before` has the current products, `after` the new ones.
pub(crate) async fn record(
    sql: &mut PgConnection,
    before: &[Option<&ProductRecord>],
    after: &mut [ProductRecord],
) -> Result<(), sqlx::Error> {
    keep_ended(sql, before, after).await?;
    let mut begun = Vec::new();
    for (before, after) in before.iter().zip(after) {
        let Some(before) = before else { continue };
        let reduced = after.variants.iter_mut();
        for variant in reduced.filter(|variant| variant.compare_at_price.is_some()) {
            let old = before.offered().find(|old| old.sku == variant.sku);
            let unchanged = old.filter(|old| old.price == variant.price);
            match unchanged.filter(|old| old.compare_at_price.is_some()) {
                // A reduction that goes on still counts from the price before it began.
                Some(old) => variant.lowest_price = old.lowest_price,
                None => begun.push((variant, unchanged.and_then(|old| old.price))),
            }
        }
    }
    if begun.is_empty() {
        return Ok(());
    }
    let skus: Vec<&str> = begun
        .iter()
        .map(|(variant, _)| variant.sku.as_str())
        .collect();
    let ended = lowest_ended(sql, &skus).await?;
    for (variant, unchanged) in begun {
        let currency = variant.price.map(Money::currency);
        let ended = ended.get(variant.sku.as_str()).into_iter().flatten();
        // A price that did not change is one of the last 30 days, too.
        let known = ended.copied().chain(unchanged);
        variant.lowest_price = known
            .filter(|price| Some(price.currency()) == currency)
            .min_by_key(|price| price.amount());
    }
    Ok(())
}

async fn keep_ended(
    sql: &mut PgConnection,
    before: &[Option<&ProductRecord>],
    after: &[ProductRecord],
) -> Result<(), sqlx::Error> {
    let mut skus = Vec::new();
    let mut amounts = Vec::new();
    let mut currencies = Vec::new();
    for (before, after) in before.iter().zip(after) {
        for old in before.iter().flat_map(|before| before.offered()) {
            let now = after.offered().find(|variant| variant.sku == old.sku);
            let ended = old
                .price
                .filter(|price| now.is_none_or(|now| now.price != Some(*price)));
            if let Some(price) = ended {
                skus.push(old.sku.as_str());
                amounts.push(price.amount());
                currencies.push(price.currency().as_str().to_owned());
            }
        }
    }
    if skus.is_empty() {
        return Ok(());
    }
    sqlx::query(
        "insert into former_price (sku, amount, currency) select * from unnest($1::text[], $2::bigint[], $3::text[])",
    )
    .bind(&skus)
    .bind(&amounts)
    .bind(&currencies)
    .execute(sql)
    .await
    .map(drop)
}

/// The lowest price in each currency that ended in the last 30 days, by SKU.
async fn lowest_ended(
    sql: &mut PgConnection,
    skus: &[&str],
) -> Result<HashMap<String, Vec<Money>>, sqlx::Error> {
    let recent = "select sku, currency::text, min(amount) as amount from former_price
         where sku = any($1) and ended_at > now() - interval '30 days' group by sku, currency";
    let mut lowest: HashMap<String, Vec<Money>> = HashMap::new();
    for row in sqlx::query(recent).bind(skus).fetch_all(sql).await? {
        let currency: &str = row.try_get("currency")?;
        if let Ok(currency) = currency.parse() {
            let price = Money::new(row.try_get("amount")?, currency);
            lowest.entry(row.try_get("sku")?).or_default().push(price);
        }
    }
    Ok(lowest)
}

/// Deletes prices that no calculation needs.
pub async fn delete_old(sql: &mut PgConnection) -> Result<(), sqlx::Error> {
    sqlx::query("delete from former_price where ended_at < now() - interval '31 days'")
        .execute(sql)
        .await
        .map(drop)
}

#[cfg(test)]
mod tests {
    use orders_api::PriceRule;
    use serde_json::json;
    use storefront_types::Currency;

    use super::*;

    #[test]
    fn a_reduction_counts_from_the_lowest_price_where_the_law_asks_for_it() {
        let rule = |consumer_rules| PriceRules {
            others: Some(PriceRule {
                tax_included: true,
                consumer_rules,
            }),
            ..PriceRules::default()
        };
        let from = |lowest: Option<i64>, rules: &PriceRules| {
            let euro = |amount: i64| json!({"amount": amount, "currency": "EUR"});
            let variant = json!({
                "sku": "A", "title": "", "options": [], "weight_g": 0, "price": euro(80),
                "compare_at_price": euro(100), "lowest_price": lowest.map(euro),
            });
            let variant: VariantRecord = serde_json::from_value(variant).unwrap();
            Reduction::of(&variant, variant.price.unwrap(), rules).map(|found| found.from.amount())
        };
        let eu = rule(ConsumerRules::Eu);
        for (lowest, expected) in [
            (None, None),
            (Some(70), None),
            (Some(80), None),
            (Some(90), Some(90)),
            (Some(120), Some(100)),
        ] {
            assert_eq!(from(lowest, &eu), expected, "{lowest:?}");
            assert_eq!(from(lowest, &PriceRules::default()), expected, "{lowest:?}");
            assert_eq!(from(lowest, &rule(ConsumerRules::None)), Some(100));
        }
    }

    #[test]
    fn a_reduction_has_the_currency_of_the_price() {
        let variant = json!({
            "sku": "A", "title": "", "options": [], "weight_g": 0, "price": {"amount": 80, "currency": "EUR"},
            "compare_at_price": {"amount": 100, "currency": "EUR"}, "lowest_price": {"amount": 100, "currency": "EUR"},
        });
        let variant: VariantRecord = serde_json::from_value(variant).unwrap();
        let dollars = Money::new(50, Currency::USD);
        assert_eq!(
            Reduction::of(&variant, dollars, &PriceRules::default()),
            None
        );
    }
}
