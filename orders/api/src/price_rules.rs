//! How the shop shows prices, dates and its business to everybody, before it knows the shopper's country.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use storefront_types::{Country, Currency, Money, SellerId};

use crate::{
    ConsumerRules, PublicBusiness,
    discount_rule::{Items, Off},
};

/// `GET /internal/v1/price-rules`.
///
/// `orders` has the markets. The catalog keeps a copy, which edges read from it, because their pages
/// are the same for all shoppers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PriceRules {
    /// Prices in the currencies that a market names.
    pub currencies: BTreeMap<Currency, PriceRule>,
    /// Prices in all other currencies. `None` if no market accepts them, or if nobody has asked
    /// `orders` yet.
    pub others: Option<PriceRule>,
    /// The time zone of the shop, such as `Europe/Berlin`. Pages have their dates in it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub time_zone: Option<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub sales: Vec<Sale>,
    pub business: PublicBusiness,
    /// The country whose markets the shop got as a new shop. The catalog then presets its language
    /// and currency.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub presets_of: Option<Country>,
}

/// A running discount that lowers the price of each unit, for every shopper and in every cart.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sale {
    /// `None` for the goods of the shop itself.
    pub seller: Option<SellerId>,
    /// `None` for all currencies.
    pub currency: Option<Currency>,
    pub items: Items,
    pub off: Off,
}

impl Sale {
    /// What one unit costs in the cart. `None` if the sale does not lower this price.
    pub fn reduce(&self, price: Money) -> Option<Money> {
        let saving = self.off.saving(price.amount(), 1);
        let applies = saving > 0 && self.currency.is_none_or(|only| only == price.currency());
        applies.then(|| Money::new(price.amount() - saving, price.currency()))
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PriceRule {
    /// Otherwise the tax comes on top.
    pub tax_included: bool,
    #[serde(default)]
    pub consumer_rules: ConsumerRules,
}

impl PriceRules {
    pub fn of(&self, currency: Currency) -> Option<PriceRule> {
        self.currencies.get(&currency).copied().or(self.others)
    }

    /// Returns whether a sale may show the list price as the former one.
    pub fn may_compare(&self, currency: Currency) -> bool {
        self.of(currency)
            .is_some_and(|rule| rule.consumer_rules == ConsumerRules::None)
    }

    /// Returns whether the shop sells to consumers who can withdraw from the contract.
    pub fn has_withdrawal(&self) -> bool {
        let mut rules = self.currencies.values().chain(&self.others);
        rules.any(|rule| rule.consumer_rules == ConsumerRules::Eu)
    }
}
