//! The first settings of a shop in one country.

use std::collections::{BTreeMap, BTreeSet};

use orders_api::Id;
use texts::country::{Profile, TaxStyle};

use crate::{
    cart::{Method, Place, ShippingTax},
    setting::{MarketSettings, Setting, TaxZone},
};

impl Setting {
    /// One domestic market, free domestic shipping, and the standard tax rates: those of all member
    /// states in the EU, and elsewhere the country's own if one rate covers it.
    pub fn defaults_in(home: &Profile) -> Vec<Self> {
        let adapt = |setting: Self| match setting {
            Self::Market(market) if market.countries.is_empty() => {
                Some(Self::Market(MarketSettings {
                    currency: Some(home.currency),
                    countries: BTreeSet::from([home.code]),
                    default_country: home.code,
                    language: home.shop_language().to_owned(),
                    tax_included: home.tax_included,
                    shipping_tax: match home.tax {
                        TaxStyle::SalesTax => ShippingTax::IfAnyTaxed,
                        _ => market.shipping_tax,
                    },
                    ..market
                }))
            }
            // Only the merchant can promise a delivery time.
            Self::Shipping(method) => Some(Self::Shipping(Method {
                currency: Some(home.currency),
                zones: vec![Place {
                    country: home.code,
                    region: None,
                }],
                days: None,
                ..method
            })),
            Self::Tax(zone) if home.is_in_eu => Some(Self::Tax(zone)),
            _ => None,
        };
        let own_tax = home.standard_rate.and_then(|ppm| {
            Some(Self::Tax(TaxZone {
                id: Id::try_from(home.code.to_string()).ok()?,
                country: home.code,
                region: None,
                rates: BTreeMap::from([("standard".to_owned(), ppm)]),
            }))
        });
        let adapted = Self::defaults().into_iter().filter_map(adapt);
        adapted.chain(own_tax).collect()
    }
}

#[cfg(test)]
mod tests {
    use orders_api::ConsumerRules;

    use super::*;
    use crate::Settings;

    #[test]
    fn each_country_gets_valid_settings_that_sell_only_there() {
        for home in Profile::all() {
            let presets = Setting::defaults_in(home);
            let mut taxed = BTreeSet::new();
            for setting in &presets {
                assert!(setting.invalid_fields().is_empty(), "{setting:?}");
                if let Setting::Tax(zone) = setting {
                    taxed.insert(zone.country);
                }
            }
            let has_rate = home.is_in_eu || home.standard_rate.is_some();
            assert_eq!(taxed.contains(&home.code), has_rate, "{}", home.code);
            assert_eq!(taxed.len() > 1, home.is_in_eu, "{}", home.code);

            let settings: Settings = presets.into_iter().collect();
            let delivery = settings.delivery(home.currency, None).unwrap();
            assert_eq!(delivery.country, home.code);
            assert_eq!(delivery.methods.len(), 1);
            let countries = Profile::all().filter(|to| settings.delivers_to(to.code));
            assert_eq!(countries.count(), 1);
            let has_eu_law = ConsumerRules::of(home.code) == ConsumerRules::Eu;
            assert_eq!(settings.price_rules().has_withdrawal(), has_eu_law);
        }
    }
}
