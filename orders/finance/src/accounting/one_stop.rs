//! Sums for the EU's one-stop shop: the tax that a shop owes in other countries of the EU for goods
//! to consumers (Directive 2006/112/EC, Articles 369a to 369k). Pure.

use std::collections::BTreeMap;

use storefront_types::Currency;

use crate::document::{Issued, Kind, Taxed};

/// Northern Ireland counts as a country of the EU for goods (`XI`), and Monaco as France.
const COUNTRIES: &str =
    "AT BE BG CY CZ DE DK EE ES FI FR GR HR HU IE IT LT LU LV MT NL PL PT RO SE SI SK XI";

/// Sums of one country, rate and currency, in minor units.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Sum {
    pub(super) net: i64,
    pub(super) tax: i64,
}

#[derive(Clone, Debug, Default)]
pub(super) struct OneStop {
    /// The seller's own country, where the usual tax return has its sales.
    home: String,
    sums: BTreeMap<(String, u32, Currency), Sum>,
}

/// The country that gets the tax, as the return names it.
fn taxing_country(document: &Issued) -> &str {
    let address = &document.address;
    let is_northern_ireland = address.region.as_deref() == Some("NIR")
        || address.postal_code.to_uppercase().starts_with("BT");
    match address.country.as_str() {
        "MC" => "FR",
        "GB" if is_northern_ireland => "XI",
        country => country,
    }
}

impl OneStop {
    pub(super) fn new(home: &str) -> Self {
        Self {
            home: home.to_owned(),
            sums: BTreeMap::new(),
        }
    }

    /// Counts a document. A credit note lowers the sums.
    pub(super) fn add(&mut self, document: &Issued, currency: Currency, taxed: Taxed) {
        let country = taxing_country(document);
        let is_abroad = country != self.home && COUNTRIES.split(' ').any(|known| known == country);
        if !is_abroad || taxed.tax == 0 {
            return;
        }
        let sign = match document.kind {
            Kind::Invoice => 1,
            Kind::CreditNote => -1,
        };
        let place = (country.to_owned(), taxed.ppm, currency);
        let sum = self.sums.entry(place).or_default();
        sum.net += sign * taxed.net;
        sum.tax += sign * taxed.tax;
    }

    /// By country and rate.
    pub(super) fn rows(&self) -> impl Iterator<Item = (&str, u32, Currency, Sum)> {
        self.sums
            .iter()
            .map(|((country, ppm, currency), sum)| (country.as_str(), *ppm, *currency, *sum))
    }
}
