//! The days in which the shoppers of each market can request a return.

use std::collections::BTreeMap;

use orders_api::ConsumerRules;
use storefront_types::{Country, Currency};
use time::OffsetDateTime;

use super::Settings;

/// Directive 2011/83/EU, article 9, and the UK's Consumer Contracts Regulations 2013, regulation 30.
const LEGAL_DAYS: u16 = 14;

/// By market: each time at which the days changed, the oldest first. `None` is no limit.
pub type ReturnDays = BTreeMap<String, Vec<(OffsetDateTime, Option<u16>)>>;

impl Settings {
    #[must_use]
    pub fn with_return_days(self, return_days: ReturnDays) -> Self {
        Self {
            return_days,
            ..self
        }
    }

    /// The days for a delivery to this country, at least those of its withdrawal period. An order
    /// keeps those of the time at which it was placed. `None`: no limit.
    pub fn return_days(
        &self,
        currency: Currency,
        country: Country,
        placed_at: Option<OffsetDateTime>,
    ) -> Option<u16> {
        let market = self.market(currency, Some(country))?;
        let mut changes = self.return_days.get(market.id.as_str())?.iter();
        let (_, days) = changes.rfind(|(since, _)| placed_at.is_none_or(|at| *since <= at))?;
        let may_withdraw = market.rules() == ConsumerRules::Eu
            || ConsumerRules::of(country) == ConsumerRules::Eu
            || country.as_str() == "GB";
        days.map(|days| days.max(u16::from(may_withdraw) * LEGAL_DAYS))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use time::Duration;

    use super::*;
    use crate::setting::Setting;

    #[test]
    fn an_order_keeps_its_days_and_the_law_is_their_floor() {
        let market = json!({"id": "world", "default_country": "US", "language": "en", "tax_included": false});
        let market = Setting::Market(serde_json::from_value(market).unwrap());
        let day = |nth| OffsetDateTime::UNIX_EPOCH + Duration::days(nth);
        let changes = vec![(day(10), Some(30)), (day(20), None), (day(30), Some(7))];
        let days = ReturnDays::from([("world".to_owned(), changes)]);
        let settings = Settings::from_iter([market]).with_return_days(days);
        for (country, placed, expected) in [
            ("US", Some(9), None),
            ("US", Some(10), Some(30)),
            ("US", Some(25), None),
            ("US", None, Some(7)),
            ("GB", None, Some(14)),
            ("NO", None, Some(14)),
            ("NO", Some(10), Some(30)),
        ] {
            let found =
                settings.return_days(Currency::EUR, country.parse().unwrap(), placed.map(day));
            assert_eq!(found, expected, "{country} {placed:?}");
        }
    }
}
