//! Every text that a shopper reads, from the Fluent files in `theme/locales/`.

#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

use std::sync::{Arc, PoisonError, RwLock};

use anyhow::anyhow;
use fluent_bundle::{FluentArgs, FluentResource, FluentValue, concurrent::FluentBundle};
use minijinja::{Error, ErrorKind, Value, value::Kwargs};
use serde::Serialize;
use storefront_types::Money;
use texts::{
    Formats,
    country::{Profile, TaxStyle},
    zone::Zone,
};
use time::{OffsetDateTime, format_description::well_known::Rfc3339};

use crate::view::Language;

/// Key of a text that Rust code chooses. A test finds the keys by this name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Text(pub(crate) &'static str);

/// Languages that are written from right to left, by the Common Locale Data Repository of Unicode.
const RIGHT_TO_LEFT: [&str; 10] = ["ar", "dv", "fa", "he", "ks", "ps", "sd", "ug", "ur", "yi"];

/// The texts of one language.
pub(crate) struct Phrases {
    bundle: FluentBundle<FluentResource>,
    formats: RwLock<Arc<Formats>>,
    /// The value of the Fluent function `TAX()`.
    tax: Arc<RwLock<&'static str>>,
    pub(crate) language: Language,
    /// The language in itself, such as `Deutsch`.
    pub(crate) name: String,
    /// Code and name of each country, in the order of the file.
    pub(super) countries: Vec<Vec<String>>,
    /// The time zone of the shop.
    zone: RwLock<Zone>,
}

fn is_right_to_left(language: Language) -> bool {
    RIGHT_TO_LEFT.contains(&language.as_str())
}

/// The Fluent function `SPAN($from, $to)`: the difference, so that a text can avoid "2 to 2 days".
fn span<'a>(values: &[FluentValue<'a>], _: &FluentArgs<'_>) -> FluentValue<'a> {
    match values {
        [FluentValue::Number(from), FluentValue::Number(to)] => (to.value - from.value).into(),
        _ => FluentValue::Error,
    }
}

fn tax_name(country: Option<&Profile>) -> &'static str {
    match country.map(|home| home.tax) {
        None | Some(TaxStyle::Vat) => "vat",
        Some(TaxStyle::Gst) => "gst",
        Some(TaxStyle::SalesTax | TaxStyle::ConsumptionTax | TaxStyle::Neutral) => "other",
    }
}

impl Phrases {
    /// Texts that the language lacks are in English.
    pub(super) fn new(language: Language, english: &str, texts: &str) -> anyhow::Result<Self> {
        let mut bundle = FluentBundle::new_concurrent(vec![language.as_str().parse()?]);
        // Marks around inserted values matter only where languages of both directions mix.
        bundle.set_use_isolating(is_right_to_left(language));
        bundle.add_function("SPAN", span)?;
        let tax = Arc::new(RwLock::new(tax_name(None)));
        let current = Arc::clone(&tax);
        bundle.add_function("TAX", move |_, _| {
            let name: &'static str = *current.read().unwrap_or_else(PoisonError::into_inner);
            FluentValue::String(name.into())
        })?;
        let formats = Formats::of(language.as_str());
        for file in [&months(&formats), english, texts] {
            let resource = FluentResource::try_new(file.to_owned()).map_err(|(_, errors)| {
                let errors: Vec<String> = errors.iter().map(ToString::to_string).collect();
                anyhow!("{}", errors.join("; "))
            })?;
            bundle.add_resource_overriding(resource);
        }
        let countries = |file: &str| -> Vec<Vec<String>> {
            let lines = file
                .lines()
                .filter_map(|line| line.strip_prefix("country-")?.split_once(" = "));
            lines
                .map(|(code, name)| vec![code.to_owned(), name.to_owned()])
                .collect()
        };
        let own = countries(texts);
        let countries = if own.is_empty() {
            countries(english)
        } else {
            own
        };
        let mut phrases = Self {
            bundle,
            formats: RwLock::new(formats),
            tax,
            language,
            name: String::new(),
            countries,
            zone: RwLock::default(),
        };
        phrases.name = phrases.format("language-name", &FluentArgs::new())?;
        Ok(phrases)
    }

    pub(crate) fn set_zone(&self, zone: Zone) {
        *self.zone.write().unwrap_or_else(PoisonError::into_inner) = zone;
    }

    pub(crate) fn set_country(&self, country: Option<&Profile>) {
        let formats = Formats::in_country(self.language.as_str(), country);
        *self.formats.write().unwrap_or_else(PoisonError::into_inner) = formats;
        *self.tax.write().unwrap_or_else(PoisonError::into_inner) = tax_name(country);
    }

    fn formats(&self) -> Arc<Formats> {
        Arc::clone(&self.formats.read().unwrap_or_else(PoisonError::into_inner))
    }

    /// The value of the attribute `dir`.
    pub(super) fn direction(&self) -> &'static str {
        match is_right_to_left(self.language) {
            true => "rtl",
            false => "ltr",
        }
    }

    pub(crate) fn format(&self, key: &str, args: &FluentArgs<'_>) -> Result<String, Error> {
        let pattern = self
            .bundle
            .get_message(key)
            .and_then(|message| message.value());
        let pattern = pattern.ok_or_else(|| {
            Error::new(
                ErrorKind::InvalidOperation,
                format!("there is no text {key:?}"),
            )
        })?;
        let mut errors = Vec::new();
        let text = self
            .bundle
            .format_pattern(pattern, Some(args), &mut errors)
            .into_owned();
        match errors.first() {
            None => Ok(text),
            Some(error) => Err(Error::new(
                ErrorKind::InvalidOperation,
                format!("the text {key:?} cannot be written: {error}"),
            )),
        }
    }

    /// The template function `t("key", name=value)`.
    pub(super) fn t(&self, key: &str, values: &Kwargs) -> Result<String, Error> {
        let mut args = FluentArgs::new();
        for name in values.args() {
            let value: Value = values.peek(name)?;
            match value.as_i64() {
                Some(number) => args.set(name.to_owned(), number),
                None => args.set(name.to_owned(), value.to_string()),
            }
        }
        self.format(key, &args)
    }

    /// The template filter `money`: `$1,204.95`, or `1.204,95 €`. With `short=true`, whole amounts
    /// have no decimals.
    pub(crate) fn money(&self, money: Money, options: &Kwargs) -> Result<String, Error> {
        let is_short = options.get::<Option<bool>>("short")?.unwrap_or_default();
        if !self.bundle.has_message("money") {
            return Ok(match is_short {
                true => self.formats().short_money(money),
                false => self.formats().money(money),
            });
        }
        let mut args = FluentArgs::new();
        args.set("amount", self.formats().number(money, is_short));
        args.set(
            "currency",
            FluentValue::from(money.currency().as_str().to_owned()),
        );
        let sign = if money.amount() < 0 { "−" } else { "" };
        Ok(format!("{sign}{}", self.format("money", &args)?))
    }

    /// The template filter `date`: `Dec 16, 2026`, and with `time=true` also the minute. Pages are
    /// the same for everybody, so times are in the zone of the shop.
    pub(crate) fn date(&self, at: &str, options: &Kwargs) -> Result<String, Error> {
        let at = OffsetDateTime::parse(at, &Rfc3339);
        let at = at.map_err(|error| {
            Error::new(ErrorKind::InvalidOperation, "a time is not RFC 3339").with_source(error)
        })?;
        let zone = self
            .zone
            .read()
            .unwrap_or_else(PoisonError::into_inner)
            .clone();
        let at = zone.local(at);
        let with_time = options.get::<Option<bool>>("time")?.unwrap_or_default();
        let key = if with_time { "date-time" } else { "date" };
        if !self.bundle.has_message(key) {
            return Ok(match with_time {
                true if zone == Zone::utc() => self.formats().minute(at),
                true => self.formats().clock(at),
                false => self.formats().day(at),
            });
        }
        let mut args = FluentArgs::new();
        args.set("month", u8::from(at.month()));
        args.set("day", at.day());
        args.set("year", at.year().to_string());
        // Themes write their own words around these numbers, and rely on a clock of 24 hours.
        args.set("time", format!("{:02}:{:02}", at.hour(), at.minute()));
        self.format(key, &args)
    }
}

/// The text `month`, to which dates of a theme may refer.
fn months(formats: &Formats) -> String {
    let cases = formats.months().into_iter().zip(1..).map(|(name, month)| {
        let mark = if month == 12 { "*" } else { "" };
        format!("\n {mark}[{month}] {name}")
    });
    format!("month = {{ $month ->{}\n }}\n", cases.collect::<String>())
}

#[cfg(test)]
mod tests {
    use storefront_types::Currency;

    use super::*;

    const ENGLISH: &str = include_str!("../../../theme/locales/en.ftl");

    fn phrases(language: &str, texts: &str) -> Phrases {
        Phrases::new(Language::parse(language).unwrap(), ENGLISH, texts).unwrap()
    }

    #[test]
    fn money_reads_as_people_write_it() {
        let written = |language: &str, amount, currency: &str, short| {
            let options = Kwargs::from_iter([("short", Value::from(short))]);
            let money = Money::new(amount, currency.parse::<Currency>().unwrap());
            phrases(language, "").money(money, &options).unwrap()
        };
        assert_eq!(written("en", 10_395, "USD", false), "$103.95");
        assert_eq!(written("en", 5_000, "USD", true), "$50");
        assert_eq!(written("en", -5, "GBP", false), "−£0.05");
        assert_eq!(written("de", 123_456, "EUR", false), "1.234,56\u{a0}€");
    }

    #[test]
    fn dates_are_those_of_the_shop() {
        let english = phrases("en", "");
        let none = Kwargs::from_iter::<[(&str, Value); 0]>([]);
        let written = || english.date("2026-12-16T23:30:00Z", &none).unwrap();
        assert_eq!(written(), "Dec 16, 2026");
        english.set_zone("Europe/Berlin".parse().unwrap());
        assert_eq!(written(), "Dec 17, 2026");
        let with_time = Kwargs::from_iter([("time", Value::from(true))]);
        let minute = english.date("2026-12-16T23:30:00Z", &with_time).unwrap();
        assert!(minute.contains("12:30"), "{minute}");
    }

    #[test]
    fn the_country_names_the_tax_and_writes_amounts_and_dates() {
        let english = phrases("en", "");
        let tax = || {
            english
                .format("price-with-tax", &FluentArgs::new())
                .unwrap()
        };
        assert_eq!(tax(), "Including VAT,");
        let home = Profile::of("AU".parse().unwrap());
        english.set_country(Some(home));
        assert_eq!(tax(), "Including GST,");
        let none = Kwargs::from_iter::<[(&str, Value); 0]>([]);
        let price = Money::new(1_995, home.currency);
        assert_eq!(english.money(price, &none).unwrap(), "$19.95");
        let date = english.date("2026-12-16T12:00:00Z", &none).unwrap();
        assert_eq!(date, "16 Dec 2026");
    }

    #[test]
    fn a_theme_may_have_its_own_forms() {
        let own = phrases(
            "de",
            "money = { $currency } { $amount }\ndate = { $day }. { month } { $year }",
        );
        let none = Kwargs::from_iter::<[(&str, Value); 0]>([]);
        let price = Money::new(-123_456, Currency::EUR);
        assert_eq!(own.money(price, &none).unwrap(), "−EUR 1.234,56");
        let date = own.date("2026-12-16T14:05:00Z", &none).unwrap();
        assert_eq!(date, "16. Dezember 2026");
    }
}
