//! The tax of a period by place and rate: invoices minus credit notes. It only adds what the documents
//! say. Pure.

use std::collections::BTreeMap;

use csv::WriterBuilder;
use serde::Serialize;
use storefront_types::{Currency, Money};
use texts::spreadsheet::{self, Dialect};
use utoipa::ToSchema;

use crate::document::{Content, Issued, Kind};

const COLUMNS: [&str; 12] = [
    "Country",
    "State",
    "Jurisdiction",
    "Tax rate",
    "Orders",
    "Gross sales",
    "Exempt sales",
    "With certificate",
    "Taxable sales",
    "Shipping",
    "Tax",
    "Currency",
];

/// Sales without tax and without sold gift cards, minus refunds.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct TaxSums {
    /// Invoices. A refund does not lower it.
    orders: u64,
    /// `exempt` plus `taxable`.
    gross: Money,
    /// Everything without tax, whatever the reason.
    exempt: Money,
    /// The part of `exempt` that buyers with an exemption certificate bought.
    with_certificate: Money,
    taxable: Money,
    /// The part of `gross` that is shipping.
    shipping: Money,
    tax: Money,
    /// `taxable` and `tax` for each rate.
    rates: Vec<TaxAtRate>,
}

#[derive(Debug, Serialize, ToSchema)]
struct TaxAtRate {
    /// Parts per million.
    ppm: u32,
    taxable: Money,
    tax: Money,
}

/// A country, or one of its states, in one currency.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct TaxOfRegion {
    /// Empty if the documents do not say it.
    country: String,
    /// The code of a state or province.
    #[serde(skip_serializing_if = "Option::is_none")]
    region: Option<String>,
    sums: TaxSums,
    /// They add up to `sums`. Empty if no sale had a local rate.
    jurisdictions: Vec<TaxOfJurisdiction>,
}

#[derive(Debug, Serialize, ToSchema)]
struct TaxOfJurisdiction {
    /// Absent for the sales without a local rate.
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<String>,
    sums: TaxSums,
}

/// [`TaxSums`] in minor units.
#[derive(Debug, Default)]
struct Sums {
    orders: u64,
    exempt: i64,
    with_certificate: i64,
    shipping: i64,
    /// Net amount and tax by parts per million.
    rates: BTreeMap<u32, (i64, i64)>,
}

impl Sums {
    fn add(&mut self, kind: Kind, content: &Content) {
        let sign = kind.sign();
        self.orders += u64::from(kind == Kind::Invoice);
        self.shipping += sign * content.shipping();
        for taxed in content.sales() {
            if taxed.ppm > 0 || taxed.tax != 0 {
                let (net, tax) = self.rates.entry(taxed.ppm).or_default();
                *net += sign * taxed.net;
                *tax += sign * taxed.tax;
                continue;
            }
            self.exempt += sign * taxed.net;
            if content.particulars.certificate.is_some() {
                self.with_certificate += sign * taxed.net;
            }
        }
    }

    fn shown(&self, currency: Currency) -> TaxSums {
        let money = |amount| Money::new(amount, currency);
        let taxable: i64 = self.rates.values().map(|(net, _)| net).sum();
        let tax: i64 = self.rates.values().map(|(_, tax)| tax).sum();
        let rate = |(ppm, (net, tax)): (&u32, &(i64, i64))| TaxAtRate {
            ppm: *ppm,
            taxable: money(*net),
            tax: money(*tax),
        };
        TaxSums {
            orders: self.orders,
            gross: money(self.exempt + taxable),
            exempt: money(self.exempt),
            with_certificate: money(self.with_certificate),
            taxable: money(taxable),
            shipping: money(self.shipping),
            tax: money(tax),
            rates: self.rates.iter().map(rate).collect(),
        }
    }
}

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Region {
    country: String,
    code: Option<String>,
    currency: Currency,
}

#[derive(Debug, Default)]
struct RegionSums {
    whole: Sums,
    local: BTreeMap<Option<String>, Sums>,
}

#[derive(Debug, Default)]
pub(crate) struct TaxByPlace {
    regions: BTreeMap<Region, RegionSums>,
    totals: BTreeMap<Currency, Sums>,
}

impl TaxByPlace {
    /// A document whose order was archived before it got its content has no amounts.
    pub(crate) fn add(&mut self, document: &Issued) {
        let Some(content) = &document.content else {
            return;
        };
        let (country, code, local) = match document.jurisdiction() {
            Some(place) => (place.country.to_string(), place.region, place.local),
            None => (String::new(), None, None),
        };
        let currency = content.currency;
        let region = Region {
            country,
            code,
            currency,
        };
        let region = self.regions.entry(region).or_default();
        let local = region.local.entry(local).or_default();
        let total = self.totals.entry(currency).or_default();
        for sums in [local, &mut region.whole, total] {
            sums.add(document.kind, content);
        }
    }

    pub(crate) fn totals(&self) -> Vec<TaxSums> {
        let totals = self.totals.iter();
        totals
            .map(|(currency, sums)| sums.shown(*currency))
            .collect()
    }

    pub(crate) fn regions(&self) -> Vec<TaxOfRegion> {
        let shown = |(region, sums): (&Region, &RegionSums)| {
            let has_local = sums.local.keys().any(Option::is_some);
            let local = sums.local.iter().filter(|_| has_local);
            let local = local.map(|(name, sums)| TaxOfJurisdiction {
                name: name.clone(),
                sums: sums.shown(region.currency),
            });
            TaxOfRegion {
                country: region.country.clone(),
                region: region.code.clone(),
                sums: sums.whole.shown(region.currency),
                jurisdictions: local.collect(),
            }
        };
        self.regions.iter().map(shown).collect()
    }

    /// A row for each jurisdiction and rate. What has no rate is in a jurisdiction's first row, so that
    /// each column adds up.
    pub(crate) fn table(&self, language: &str) -> Vec<u8> {
        let dialect = Dialect::of(language);
        let mut file = WriterBuilder::new()
            .delimiter(dialect.separator())
            .from_writer(spreadsheet::MARK.to_vec());
        // A `Vec` accepts every row.
        let _ = file.write_record(COLUMNS);
        let nothing = Sums::default();
        for (region, sums) in &self.regions {
            let amount = |amount| dialect.amount(Money::new(amount, region.currency));
            for (name, sums) in &sums.local {
                let untaxed = sums.rates.is_empty().then_some((&0, &(0, 0)));
                for (nth, (ppm, (net, tax))) in sums.rates.iter().chain(untaxed).enumerate() {
                    let once = if nth == 0 { sums } else { &nothing };
                    let _ = file.write_record([
                        region.country.clone(),
                        spreadsheet::text(region.code.as_deref().unwrap_or_default()),
                        spreadsheet::text(name.as_deref().unwrap_or_default()),
                        dialect.percent(*ppm),
                        once.orders.to_string(),
                        amount(once.exempt + net),
                        amount(once.exempt),
                        amount(once.with_certificate),
                        amount(*net),
                        amount(once.shipping),
                        amount(*tax),
                        region.currency.to_string(),
                    ]);
                }
            }
        }
        file.into_inner().unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};
    use storefront_types::OrderId;
    use time::OffsetDateTime;

    use super::*;

    /// `taxes` has rates, net amounts and taxes.
    fn document(kind: Kind, to: (&str, &str), taxes: &[(u32, i64, i64)], more: Value) -> Issued {
        let taxes = taxes.iter();
        let taxes = taxes.map(|(ppm, net, tax)| json!({"ppm": ppm, "net": net, "tax": tax}));
        let mut content = json!({
            "language": "en", "time_zone": "UTC", "currency": "USD", "ordered_at": "2026-12-01T00:00:00Z",
            "seller": {}, "rows": [], "taxes": taxes.collect::<Vec<_>>(), "total": 0,
        });
        storefront_service::merge_patch(&mut content, more);
        let address = json!({"name": "A", "line1": "1", "city": "C", "postal_code": "1", "country": to.0, "region": to.1});
        Issued {
            kind,
            number: 1,
            order: OrderId::new(uuid::Uuid::from_u128(1)),
            issued_at: OffsetDateTime::UNIX_EPOCH,
            taxed_at: OffsetDateTime::UNIX_EPOCH,
            address: serde_json::from_value(address).unwrap(),
            invoice: None,
            invoice_issued_at: None,
            invoice_taxed_at: None,
            content: Some(serde_json::from_value(content).unwrap()),
        }
    }

    #[test]
    fn documents_of_all_versions_count_at_their_place_and_rate() {
        let london = ("GB", "London");
        let both = [(0, 500, 0), (50_000, 2_000, 100), (200_000, 1_000, 200)];
        let shipping = json!({"rows": [{"what": "shipping", "net": 300, "tax": 60}]});
        let formula = json!({"particulars": {"jurisdiction": {"country": "US", "region": "TX", "local": "=1+1"}}});
        let mut report = TaxByPlace::default();
        for document in [
            document(Kind::Invoice, london, &both, shipping),
            document(Kind::CreditNote, london, &[(50_000, 1_000, 50)], json!({})),
            document(
                Kind::Invoice,
                ("FR", "Paris"),
                &[(200_000, 100, 20)],
                json!({"picked_up_in": "GB"}),
            ),
            document(
                Kind::Invoice,
                ("US", "Oregon"),
                &[(0, 7_000, 0)],
                json!({"for_gift_cards": 5_000}),
            ),
            document(Kind::Invoice, ("US", "OR"), &[(82_500, 400, 33)], formula),
        ] {
            report.add(&document);
        }
        let table = String::from_utf8(report.table("en")).unwrap();
        let expected = [
            "GB,,,5%,2,15.00,5.00,0.00,10.00,3.00,0.50,USD",
            "GB,,,20%,0,11.00,0.00,0.00,11.00,0.00,2.20,USD",
            "US,OR,,0%,1,20.00,20.00,0.00,0.00,0.00,0.00,USD",
            "US,TX,'=1+1,8.25%,1,4.00,0.00,0.00,4.00,0.00,0.33,USD",
        ];
        assert_eq!(table.lines().skip(1).collect::<Vec<_>>(), expected);
        let totals = report.totals();
        assert_eq!(totals[0].gross.amount(), 5_000);
        assert_eq!(totals[0].tax.amount(), 303);
    }
}
