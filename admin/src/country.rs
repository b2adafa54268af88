//! What the shop's country changes on pages: dates, amounts, weights, carriers and currency.

use std::sync::Arc;

use minijinja::{Environment, Value, value::Serde};
use orders_api::ConsumerRules;
use texts::{
    Formats,
    country::{Profile, WeightUnit},
};

use crate::{
    language::{Language, formats, with_decimal_sign},
    weight,
};

tokio::task_local! {
    /// The country of the shop, while this task makes a page. Macros do not see the values of their
    /// page.
    pub(crate) static COUNTRY: Option<&'static Profile>;
}

/// For a shop that has not named its country.
const CARRIERS: [&str; 5] = ["DHL", "DPD", "UPS", "FedEx", "Royal Mail"];

fn current() -> Option<&'static Profile> {
    COUNTRY.try_with(|country| *country).ok().flatten()
}

/// How the current language writes dates in the shop's country.
pub(crate) fn dates() -> Arc<Formats> {
    Formats::in_country(Language::current().tag(), current())
}

/// Staff type amounts with the decimal sign of their language, so pages never show another one.
pub(crate) fn amounts() -> Arc<Formats> {
    let local = dates();
    let plain = formats();
    if local.decimal_sign() == plain.decimal_sign() {
        local
    } else {
        plain
    }
}

fn carriers() -> Vec<&'static str> {
    current().map_or_else(|| CARRIERS.to_vec(), |home| home.carriers.clone())
}

fn weight_unit() -> WeightUnit {
    current().map(|home| home.weight).unwrap_or_default()
}

/// The value of a field of the type `weight_type()`.
fn shown_weight(grams: Option<u32>) -> String {
    match (grams, weight_unit()) {
        (None, _) => String::new(),
        (Some(grams), WeightUnit::Gram) => grams.to_string(),
        (Some(grams), WeightUnit::Ounce) => {
            format!("{} oz", with_decimal_sign(&weight::ounces(grams)))
        }
    }
}

pub(crate) fn add_to(pages: &mut Environment<'static>) {
    pages.add_function("shop_country", || Value::from(Serde(current())));
    pages.add_function("shop_currency", |otherwise: String| {
        current().map_or(otherwise, |home| home.currency.to_string())
    });
    pages.add_function("is_eu_shop", || {
        current().is_none_or(|home| ConsumerRules::of(home.code) == ConsumerRules::Eu)
    });
    pages.add_test("eu_law", |country: &str| {
        country
            .parse()
            .is_ok_and(|country| ConsumerRules::of(country) == ConsumerRules::Eu)
    });
    pages.add_function("carriers", carriers);
    pages.add_function("default_carrier", || {
        carriers().first().copied().unwrap_or_default()
    });
    pages.add_function("weight_unit", || Value::from(Serde(weight_unit())));
    pages.add_function("weight_type", || match weight_unit() {
        WeightUnit::Gram => "grams",
        WeightUnit::Ounce => "ounces",
    });
    pages.add_filter("weight", shown_weight);
}
