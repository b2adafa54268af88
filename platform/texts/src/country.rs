//! What the country of a business decides: currency, time zone, tax style, units and legal pages.

use std::{
    collections::BTreeMap,
    sync::{LazyLock, OnceLock},
};

use serde::{
    Deserialize, Serialize,
    de::value::{self, StrDeserializer},
};
use storefront_types::{Country, Currency};

use crate::zone::{self, Zone};

const COUNTRIES: &str = include_str!("../data/countries.tsv");

static ROWS: LazyLock<Vec<Vec<&str>>> = LazyLock::new(|| {
    let lines = COUNTRIES.lines().filter(|line| !line.starts_with('#'));
    lines.map(|line| line.split('\t').collect()).collect()
});

/// A profile opens the time zones of its country, and most processes need only one.
static PROFILES: LazyLock<BTreeMap<Country, OnceLock<Profile>>> = LazyLock::new(|| {
    let codes = ROWS.iter().filter_map(|row| row.first());
    let countries = codes.filter_map(|code| code.parse::<Country>().ok());
    countries.map(|code| (code, OnceLock::new())).collect()
});

/// What a country calls its tax on sales.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TaxStyle {
    SalesTax,
    Vat,
    Gst,
    ConsumptionTax,
    /// Only "tax".
    Neutral,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum WeightUnit {
    #[default]
    #[serde(rename = "g")]
    Gram,
    #[serde(rename = "oz")]
    Ounce,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Paper {
    A4,
    Letter,
}

/// The title of the numbered document of a sale.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum DocumentTitle {
    Invoice,
    TaxInvoice,
    Receipt,
}

/// The defaults of a shop in one country.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Profile {
    pub code: Country,
    pub currency: Currency,
    /// The most common language of its shops, such as `ja`. The pages may lack it.
    pub language: &'static str,
    /// Such as `ja-JP`.
    pub locale: String,
    /// The time zone until the merchant chooses one.
    pub zone: String,
    /// The zones to choose from. Empty if the country has one time.
    pub zones: Vec<&'static str>,
    pub is_in_eu: bool,
    pub tax: TaxStyle,
    /// Otherwise the checkout adds the tax.
    pub tax_included: bool,
    /// The English name of a seller's tax number, such as `ABN`.
    pub tax_number: &'static str,
    /// The standard rate in parts per million, outside the EU and where one rate covers the country.
    pub standard_rate: Option<u32>,
    pub weight: WeightUnit,
    pub paper: Paper,
    pub document: DocumentTitle,
    /// The most common one first.
    pub carriers: Vec<&'static str>,
    /// Names below `/pages/`: `terms`, `privacy`, `returns`, `shipping`, `imprint`, `withdrawal`.
    pub legal_pages: Vec<&'static str>,
    /// Whether a subscriber confirms the subscription by e-mail.
    pub double_opt_in: bool,
    /// Ids of what its tax or invoice law needs beyond the shop. The dashboard has their texts.
    pub gaps: Vec<&'static str>,
}

fn variant<T: Deserialize<'static>>(name: &'static str) -> Option<T> {
    T::deserialize(StrDeserializer::<value::Error>::new(name)).ok()
}

impl Profile {
    pub fn of(country: Country) -> &'static Self {
        const COMPLETE: &str = "the file has a valid row for each country";
        let profile = PROFILES.get(&country).expect(COMPLETE);
        profile.get_or_init(|| Self::read(&ROWS, country).expect(COMPLETE))
    }

    pub fn all() -> impl Iterator<Item = &'static Self> {
        PROFILES.keys().copied().map(Self::of)
    }

    /// The language of a new shop. The built-in pages are in English and German.
    pub fn shop_language(&self) -> &'static str {
        if self.language == "de" { "de" } else { "en" }
    }

    pub fn time_zone(&self) -> Zone {
        self.zone.parse().unwrap_or_default()
    }

    /// The first row has the names of the columns.
    fn read(rows: &[Vec<&'static str>], code: Country) -> Option<Self> {
        let group = if code.is_in_eu() { "EU" } else { "*" };
        let row = |name: &str| rows.iter().find(|row| row.first() == Some(&name));
        let sources = [row(code.as_str())?, row(group)?, row("*")?];
        let cell = |column: &str| -> Option<&'static str> {
            let at = rows.first()?.iter().position(|name| *name == column)?;
            let mut cells = sources.iter().filter_map(|row| row.get(at).copied());
            cells.find(|cell| !cell.is_empty())
        };
        let list = |column: &str| Some(cell(column)?.split(',').collect::<Vec<_>>());
        let own = zone::list().filter(|(of, _)| *of == code.as_str());
        let own: Vec<&'static str> = own.map(|(_, name)| name).collect();
        let (zone, zones) = match Zone::of_country(code.as_str()) {
            Some(only) => (only.to_string(), Vec::new()),
            None => {
                let first = cell("zone").or(own.first().copied());
                (first.unwrap_or("UTC").to_owned(), own)
            }
        };
        let language = cell("language")?;
        Some(Self {
            code,
            currency: cell("currency")?.parse().ok()?,
            language,
            locale: format!("{language}-{code}"),
            zone,
            zones,
            is_in_eu: code.is_in_eu(),
            tax: variant(cell("tax")?)?,
            tax_included: cell("prices")? == "included",
            tax_number: cell("tax_number")?,
            standard_rate: cell("rate").map(str::parse).transpose().ok()?,
            weight: variant(cell("weight")?)?,
            paper: variant(cell("paper")?)?,
            document: variant(cell("document")?)?,
            carriers: list("carriers")?,
            legal_pages: list("legal_pages")?,
            double_opt_in: cell("double_opt_in")? == "yes",
            gaps: list("gaps")?,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(code: &str) -> &'static Profile {
        Profile::of(code.parse().unwrap())
    }

    #[test]
    fn every_country_has_a_profile_with_a_known_zone() {
        let codes = ('A'..='Z').flat_map(|a| ('A'..='Z').map(move |b| format!("{a}{b}")));
        for country in codes.filter_map(|code| code.parse::<Country>().ok()) {
            let profile = Profile::of(country);
            assert_eq!(profile.time_zone().to_string(), profile.zone, "{country}");
            let has_withdrawal = profile.legal_pages.contains(&"withdrawal");
            let is_in_eea = country.is_in_eu() || ["IS", "LI", "NO"].contains(&country.as_str());
            assert_eq!(has_withdrawal, is_in_eea, "{country}");
        }
    }

    #[test]
    fn a_row_overrides_its_group() {
        let us = of("US");
        assert_eq!(us.tax, TaxStyle::SalesTax);
        assert!(!us.tax_included);
        assert_eq!(us.weight, WeightUnit::Ounce);
        assert_eq!(us.paper, Paper::Letter);
        assert_eq!(us.standard_rate, None);
        assert!(us.zones.contains(&"America/Chicago"));

        let poland = of("PL");
        assert_eq!(poland.currency.as_str(), "PLN");
        assert_eq!(poland.tax, TaxStyle::Vat);
        assert_eq!(poland.carriers[0], "InPost");
        assert!(poland.zones.is_empty());

        let kenya = of("KE");
        assert_eq!(kenya.currency.as_str(), "KES");
        assert_eq!(kenya.zone, "Africa/Nairobi");
        assert_eq!(kenya.tax, TaxStyle::Neutral);
        assert_eq!(kenya.gaps, ["unknown-law"]);
    }
}
