//! The prices by which lists are sorted and filtered, in all currencies of the shop. Pure.

use catalog_products::record::{ProductRecord, VariantRecord};
use serde::{Deserialize, Serialize};
use storefront_types::{Currency, Money};

/// Currencies besides the products' own ones. In a further one, lists compare the own prices.
const MAX_CURRENCIES: usize = 30;

/// The currencies in which products have other prices. Each one has a place among the prices of a
/// product, and place 0 has the product's own price.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Currencies(Vec<Currency>);

impl Currencies {
    /// The place of a page's currency.
    pub(crate) fn place(&self, currency: Option<Currency>) -> usize {
        let found = self.0.iter().position(|known| Some(*known) == currency);
        found.map_or(0, |at| at + 1)
    }

    /// The price that lists show in each currency, by place. Registers new currencies. Places after
    /// the last one have the own price, too. `reduced` has the price in a running sale.
    pub(super) fn prices(
        &mut self,
        product: &ProductRecord,
        variant: &VariantRecord,
        reduced: impl Fn(Option<Currency>) -> Option<Money>,
    ) -> Vec<u64> {
        for currency in variant.prices.keys() {
            let is_new = !self.0.contains(currency) && product.has_prices_in(*currency);
            if is_new && self.0.len() < MAX_CURRENCIES {
                self.0.push(*currency);
            }
        }
        let amount = |price: Option<Money>, currency| {
            let amounts = price
                .into_iter()
                .chain(reduced(currency))
                .map(Money::amount);
            amounts.min().unwrap_or_default().unsigned_abs()
        };
        let own = amount(variant.price, None);
        let others = self.0.iter().map(|currency| {
            let shown = variant.price_in(*currency);
            let shown = shown.filter(|_| product.has_prices_in(*currency));
            shown.map_or(own, |price| amount(Some(price), Some(*currency)))
        });
        let mut prices: Vec<u64> = [own].into_iter().chain(others).collect();
        while prices.len() > 1 && prices.last() == Some(&own) {
            prices.pop();
        }
        prices
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn prices(currencies: &mut Currencies, variants: &[Value]) -> Vec<u64> {
        let variant = |(nth, prices): (usize, &Value)| {
            json!({
                "sku": format!("LAMP-{nth}"), "title": "", "options": [], "weight_g": 0,
                "price": {"amount": 100, "currency": "USD"}, "prices": prices,
            })
        };
        let variants: Vec<Value> = variants.iter().enumerate().map(variant).collect();
        let product: ProductRecord = serde_json::from_value(json!({
            "handle": "lamp", "title": "Lamp", "description": "", "vendor": null, "category": null, "tags": [],
            "images": [], "tax_category": "standard", "state": "published", "options": [], "variants": variants,
        }))
        .unwrap();
        currencies.prices(&product, &product.variants[0], |_| None)
    }

    #[test]
    fn each_currency_keeps_its_place() {
        let mut currencies = Currencies::default();
        assert_eq!(prices(&mut currencies, &[json!({})]), [100]);
        assert_eq!(prices(&mut currencies, &[json!({"EUR": 90})]), [100, 90]);
        assert_eq!(
            prices(&mut currencies, &[json!({"CHF": 95})]),
            [100, 100, 95]
        );
        assert_eq!(currencies.place(Some(Currency::EUR)), 1);
        assert_eq!(currencies.place(Some(Currency::USD)), 0);
        assert_eq!(currencies.place(None), 0);
    }

    #[test]
    fn a_product_keeps_its_own_price_if_a_variant_lacks_the_other() {
        let mut currencies = Currencies::default();
        let variants = [json!({"EUR": 90}), json!({})];
        assert_eq!(prices(&mut currencies, &variants), [100]);
        assert_eq!(currencies.place(Some(Currency::EUR)), 0);
    }
}
