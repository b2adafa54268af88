//! Sums for the EU's one-stop shop: the tax that a shop owes in other countries of the EU for goods
//! to consumers (Directive 2006/112/EC, Articles 369a to 369k). Pure.

use std::{collections::BTreeMap, fmt};

use orders_pricing::is_in_vat_area;
use storefront_types::Currency;
use texts::zone::Zone;
use time::OffsetDateTime;

use crate::document::{Issued, Taxed};

/// Northern Ireland counts as a country of the EU for goods.
const NORTHERN_IRELAND: &str = "XI";

/// The period of a return.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Quarter {
    year: i32,
    number: u8,
}

impl Quarter {
    fn of(at: OffsetDateTime, zone: &Zone) -> Self {
        let local = zone.local(at);
        Self {
            year: local.year(),
            number: u8::from(local.month()).div_ceil(3),
        }
    }
}

impl fmt::Display for Quarter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-Q{}", self.year, self.number)
    }
}

/// A line of the return.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Line {
    /// The earlier return that this line corrects (Implementing Regulation (EU) No 282/2011, Article
    /// 61). `None` for the period's own sales.
    pub(super) corrects: Option<Quarter>,
    pub(super) country: String,
    pub(super) ppm: u32,
    pub(super) currency: Currency,
}

/// In minor units.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Sum {
    pub(super) net: i64,
    pub(super) tax: i64,
}

#[derive(Clone, Debug, Default)]
pub(super) struct OneStop {
    /// The seller's own country, where the usual tax return has its sales.
    home: String,
    sums: BTreeMap<Line, Sum>,
}

/// The country that gets the tax, as the return names it.
fn taxing_country(document: &Issued) -> &str {
    let address = &document.address;
    let is_northern_ireland = address.region.as_deref() == Some("NIR")
        || address.postal_code.to_uppercase().starts_with("BT");
    match address.country.as_str() {
        "MC" => "FR",
        "GB" if is_northern_ireland => NORTHERN_IRELAND,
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

    /// Counts a document. A credit note lowers the sums of its invoice's quarter.
    pub(super) fn add(&mut self, document: &Issued, currency: Currency, taxed: Taxed, zone: &Zone) {
        let country = taxing_country(document);
        let is_in_eu = country == NORTHERN_IRELAND || is_in_vat_area(country, "");
        if country == self.home || !is_in_eu || taxed.tax == 0 {
            return;
        }
        let sign = document.kind.sign();
        let sold_in = document.invoice_taxed_at.map(|at| Quarter::of(at, zone));
        let line = Line {
            corrects: sold_in.filter(|sold_in| *sold_in < Quarter::of(document.taxed_at, zone)),
            country: country.to_owned(),
            ppm: taxed.ppm,
            currency,
        };
        let sum = self.sums.entry(line).or_default();
        sum.net += sign * taxed.net;
        sum.tax += sign * taxed.tax;
    }

    /// The period's own sales by country and rate, and then the corrections.
    pub(super) fn rows(&self) -> impl Iterator<Item = (&Line, &Sum)> {
        self.sums.iter()
    }
}
