//! Chooses the market of a cart, and its consumer rules.

use orders_api::{ConsumerRules, PriceRule, PriceRules};
use storefront_types::{Country, Currency};

use super::Settings;
use crate::setting::MarketSettings;

impl Settings {
    /// Returns the market for a currency and country. A market that names them goes before one that
    /// accepts all.
    pub fn market(&self, currency: Currency, country: Option<Country>) -> Option<&MarketSettings> {
        let sells = |market: &&MarketSettings| {
            let delivers = country.is_none_or(|country| {
                market.countries.is_empty() || market.countries.contains(&country)
            });
            delivers && market.currency.is_none_or(|accepted| accepted == currency)
        };
        self.markets
            .iter()
            .filter(sells)
            .min_by(|a, b| a.rank().cmp(&b.rank()))
    }

    /// Returns which rules protect a consumer who buys in this currency, and lives in this country
    /// if it is known. They decide about withdrawal and about reductions.
    pub fn consumer_rules(&self, currency: Currency, country: Option<Country>) -> ConsumerRules {
        self.market(currency, country)
            .map_or(ConsumerRules::None, MarketSettings::rules)
    }

    /// Returns how prices in each currency are shown before the shopper's country is known. The
    /// rules of the EU apply to a currency if one market that sells in it has them.
    pub fn price_rules(&self) -> PriceRules {
        let rule = |shown: &MarketSettings, currency: Option<Currency>| {
            let mut markets = self.markets.iter().filter(|market| {
                market
                    .currency
                    .is_none_or(|accepted| Some(accepted) == currency)
            });
            let has_eu_rules = markets.any(|market| market.rules() == ConsumerRules::Eu);
            PriceRule {
                tax_included: shown.tax_included,
                consumer_rules: match has_eu_rules {
                    true => ConsumerRules::Eu,
                    false => ConsumerRules::None,
                },
            }
        };
        let named = self.markets.iter().filter_map(|market| market.currency);
        let others = self
            .markets
            .iter()
            .filter(|market| market.currency.is_none());
        PriceRules {
            currencies: named
                .filter_map(|currency| {
                    let market = self.market(currency, None)?;
                    Some((currency, rule(market, Some(currency))))
                })
                .collect(),
            others: others
                .min_by(|a, b| a.rank().cmp(&b.rank()))
                .map(|market| rule(market, None)),
            ..PriceRules::default()
        }
    }
}
