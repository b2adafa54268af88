//! Parses the value of one form field, such as an amount, a date or a country. Pure.

use std::sync::LazyLock;

use serde_json::{Value, json};
use storefront_types::Currency;
use texts::{
    code,
    country::WeightUnit,
    number::{self, NumberError, Separators},
    term::{self, UnknownTerm},
    zone::{UnknownZone, Zone},
};
use time::{
    PrimitiveDateTime, UtcOffset, format_description::well_known::Rfc3339,
    macros::format_description,
};

use crate::{
    description,
    i18n::t,
    language::{Language, with_decimal_sign},
    reason,
    weight::{self, WeightError},
};

/// A value of the type, or what the person can do about the text.
type Read = Result<Value, String>;

/// Says in the current language that a country, currency or language is unknown.
pub(crate) fn told(error: UnknownTerm) -> String {
    reason::translated(&error.message())
}

/// The spellings that it suggests are those of the current language.
fn not_read(error: NumberError) -> String {
    match error {
        NumberError::TwoMeanings {
            text,
            thousands,
            decimal,
        } => t!(
            "typed-two-meanings",
            text = text,
            thousands = thousands,
            decimal = with_decimal_sign(&decimal),
        ),
        error => reason::translated(&error.message()),
    }
}

fn separators() -> Separators {
    // A large form has 100,000 numbers.
    static SEPARATORS: LazyLock<[Separators; Language::ALL.len()]> =
        LazyLock::new(|| Language::ALL.map(|language| Separators::of(language.tag())));
    SEPARATORS[Language::current() as usize]
}

/// A share of more than 100 % is no rate, so `8.875` and `8,875` have only one meaning.
fn percent(text: &str) -> Read {
    let number = match number::decimal(text, "%", Separators::UNKNOWN) {
        Err(NumberError::TwoMeanings { decimal, .. }) => Ok(decimal),
        number => number,
    };
    let number = number.map_err(not_read)?;
    // Rates are parts per million, so they have four decimal places.
    let (whole, fraction) = number.split_once('.').unwrap_or((&number, ""));
    if number.starts_with('-') || fraction.len() > 4 {
        return Err(t!("typed-rate-places"));
    }
    let ppm = format!("{whole}{fraction:0<4}").parse::<u32>().ok();
    ppm.filter(|ppm| *ppm <= 1_000_000)
        .map(|ppm| json!(ppm))
        .ok_or_else(|| t!("typed-rate"))
}

/// An amount in the currency of the form. `0` costs nothing in every currency.
fn money(text: &str, currency: Option<Currency>) -> Result<i64, String> {
    let Some(currency) = currency else {
        return match number::decimal(text, "", separators()).as_deref() {
            Ok("0") => Ok(0),
            _ => Err(t!("typed-no-currency")),
        };
    };
    let money = number::amount(text, currency, separators()).map_err(not_read)?;
    match money.amount() {
        ..0 => Err(t!("typed-minus")),
        amount => Ok(amount),
    }
}

fn whole(text: &str) -> Read {
    number::whole(text, separators())
        .map(|number| json!(number))
        .map_err(not_read)
}

fn grams(text: &str, unit: WeightUnit) -> Read {
    match weight::grams(text, unit, separators()) {
        Ok(grams) => Ok(json!(grams)),
        Err(WeightError::Number(error)) => Err(not_read(error)),
        Err(WeightError::NoWeight) => Err(t!("typed-grams")),
    }
}

/// Each unit of contents, the catalog's unit for it, and the decimal places between the two.
const UNITS: [(&str, &str, usize); 8] = [
    ("g", "g", 0),
    ("kg", "g", 3),
    ("ml", "ml", 0),
    ("cl", "ml", 1),
    ("l", "ml", 3),
    ("mm", "mm", 0),
    ("cm", "mm", 1),
    ("m", "mm", 3),
];

/// The contents of a package: `250 g`, or `0.75 l`.
fn contents(text: &str) -> Read {
    let wrong = || t!("typed-contents");
    let lower = text.to_lowercase();
    let number = lower.trim_end_matches(char::is_alphabetic);
    let typed = &lower[number.len()..];
    let known = UNITS.into_iter().find(|(name, ..)| *name == typed);
    let (_, unit, places) = known.ok_or_else(wrong)?;
    let number = number::decimal(number.trim_end(), "", separators()).map_err(not_read)?;
    let (whole, fraction) = number.split_once('.').unwrap_or((&number, ""));
    let amount = format!("{whole}{fraction:0<places$}").parse::<u32>().ok();
    let amount = amount.filter(|amount| *amount > 0 && fraction.len() <= places);
    Ok(json!({"amount": amount.ok_or_else(wrong)?, "unit": unit}))
}

/// The URL of an image and its alt text, with a tab between them. `null` removes the former text.
fn image(text: &str) -> Value {
    let (src, alt) = text.split_once('\t').unzip();
    json!({"src": src.unwrap_or(text), "alt": alt})
}

fn short_name(text: &str) -> Read {
    let name = code::short(text).map(|name| json!(name));
    name.ok_or_else(|| t!("typed-short-name"))
}

/// `2026-12-24T23:59` or `2026-12-24T23:59:59`, on the clocks of a zone. Without a zone, it is UTC.
pub(crate) fn time(text: &str, zone: &str) -> Read {
    if text.is_empty() {
        return Ok(Value::Null);
    }
    let zone: Zone = match zone {
        "" => Zone::utc(),
        name => name
            .parse()
            .map_err(|error: UnknownZone| reason::translated(&error.message()))?,
    };
    let text = match text.len() {
        16 => format!("{text}:00"),
        _ => text.to_owned(),
    };
    let format = format_description!("[year]-[month]-[day]T[hour]:[minute]:[second]");
    let clock = PrimitiveDateTime::parse(&text.replace(' ', "T"), format);
    let clock = clock.map_err(|_| t!("typed-time"))?;
    let moment = zone.moment(clock).to_offset(UtcOffset::UTC);
    Ok(json!(moment.format(&Rfc3339).unwrap_or_default()))
}

/// `2-4`, or `3` for both ends.
fn range(text: &str) -> Read {
    let text = code::fold(text);
    let (from, to) = text.split_once('-').unwrap_or((&text, &text));
    Ok(json!({"from": whole(from)?, "to": whole(to)?}))
}

/// Splits a text at its commas. A part in quotation marks keeps its own: `"oak, oiled", new`.
pub(crate) fn parts(text: &str) -> Vec<String> {
    let mut parts = Vec::new();
    let mut rest = text.trim_start();
    while !rest.is_empty() {
        let quoted = rest.strip_prefix('"').and_then(|inner| {
            let (part, after) = inner.split_once('"')?;
            let after = after.trim_start();
            (after.is_empty() || after.starts_with(',')).then_some((part, after))
        });
        let (part, after) = match quoted {
            Some((part, after)) => (part, after.strip_prefix(',').unwrap_or(after)),
            None => rest.split_once(',').unwrap_or((rest, "")),
        };
        parts.push(part.trim().to_owned());
        rest = after.trim_start();
    }
    parts.retain(|part| !part.is_empty());
    parts
}

/// Signs between the parts of a list, on all keyboards.
const LIST_SIGNS: [char; 7] = [
    ',', ';', '\n', '\u{60c}', '\u{ff0c}', '\u{ff1b}', '\u{3001}',
];

/// Reads each part of a list, such as `DE, Austria`.
fn each<T: ToString>(text: &str, read: impl Fn(&str) -> Result<T, UnknownTerm>) -> Read {
    let texts: Vec<&str> = text.split(LIST_SIGNS).map(str::trim).collect();
    let known: Result<Vec<String>, UnknownTerm> = texts
        .into_iter()
        .filter(|part| !part.is_empty())
        .map(|part| read(part).map(|known| known.to_string()))
        .collect();
    known.map(|known| json!(known)).map_err(told)
}

/// The zones of a shipping method: countries, or one region such as `US/CA`.
fn places(text: &str) -> Read {
    if let Some((country, region)) = text.split_once('/') {
        let country = term::country(country).map_err(told)?;
        return Ok(json!([{"country": country, "region": region}]));
    }
    let countries = each(text, term::country)?;
    let countries = countries.as_array().into_iter().flatten();
    Ok(countries.map(|code| json!({"country": code})).collect())
}

/// Returns the value of a field of this kind. `currency` is that of an amount.
pub(crate) fn value(kind: &str, text: &str, currency: Option<Currency>) -> Read {
    let lines = || -> Vec<&str> {
        text.lines()
            .map(str::trim)
            .filter(|part| !part.is_empty())
            .collect()
    };
    match kind {
        "flag" => Ok(json!(matches!(text, "true" | "on"))),
        "list" => Ok(json!(parts(text))),
        // The box of a product has all of its SKUs.
        "lines" | "many" => Ok(json!(lines())),
        "countries" => each(text, term::country),
        "places" => places(text),
        "languages" => each(text, term::language),
        // An empty text deletes the value, and `null` would keep it.
        "string" => Ok(json!(text)),
        _ if text.is_empty() => Ok(Value::Null),
        "number" => whole(text),
        "rich" if text.len() > description::MAX_BYTES => Err(t!("typed-long-text")),
        "rich" => Ok(json!(description::html(text))),
        "grams" => grams(text, WeightUnit::Gram),
        "ounces" => grams(text, WeightUnit::Ounce),
        "contents" => contents(text),
        "image" => Ok(image(text)),
        "money" => money(text, currency).map(|amount| json!(amount)),
        "price" => {
            let currency = currency.ok_or_else(|| t!("typed-no-currency"))?;
            Ok(json!({"amount": money(text, Some(currency))?, "currency": currency}))
        }
        "percent" => percent(text),
        "time" => time(text, ""),
        "range" => range(text),
        "short" => short_name(text),
        "currency" => term::currency(text)
            .map(|currency| json!(currency))
            .map_err(told),
        "country" => term::country(text)
            .map(|country| json!(country))
            .map_err(told),
        // A tag such as `pt-BR` stays as it is.
        "language" if text.contains('-') => Ok(json!(text)),
        "language" => term::language(text)
            .map(|language| json!(language))
            .map_err(told),
        _ => Ok(json!(text)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_price_is_what_was_meant_or_a_question() {
        for (typed, expected) in [
            ("1,000", Some(100_000)),
            ("1000", Some(100_000)),
            ("1,000.00", Some(100_000)),
            ("1.000,00", Some(100_000)),
            ("1 000", Some(100_000)),
            ("1,250", Some(125_000)),
            ("1,234", Some(123_400)),
            ("1,000,000", Some(100_000_000)),
            ("1000,5", Some(100_050)),
            ("19,95", Some(1_995)),
            ("19.95 \u{20ac}", Some(1_995)),
            ("\u{20ac}19.95", Some(1_995)),
            ("0", Some(0)),
            ("1.250", None),
            ("1.000", None),
            ("-5", None),
            ("19.999", None),
            ("$5", None),
            ("1'000.50", Some(100_050)),
            ("1.000,-", Some(100_000)),
            ("12.-", Some(1_200)),
            (".5", Some(50)),
            ("\u{661}\u{662}", Some(1_200)),
            ("1e3", Some(100_000)),
            ("ten", None),
        ] {
            let read = value("money", typed, Some(Currency::EUR)).ok();
            assert_eq!(read, expected.map(|amount| json!(amount)), "{typed:?}");
        }
        let price = value("price", "1,000", Some(Currency::EUR)).unwrap();
        assert_eq!(price, json!({"amount": 100_000, "currency": "EUR"}));
        assert_eq!(value("money", "0,00", None), Ok(json!(0)));
        assert!(value("money", "5", None).unwrap_err().contains("currency"));
    }

    #[test]
    fn the_language_decides_about_thousands() {
        let german = |typed| Language::German.scope(|| value("money", typed, Some(Currency::EUR)));
        assert_eq!(german("1.000"), Ok(json!(100_000)));
        assert_eq!(german("1.000,5"), Ok(json!(100_050)));
        assert_eq!(german("19.95"), Ok(json!(1_995)));
        let question = german("1,250").unwrap_err();
        assert!(question.ends_with("1250,00 oder 1,25"), "{question}");
    }

    #[test]
    fn rates_weights_and_quantities_are_read_alike() {
        for (kind, typed, expected) in [
            ("percent", "7.5", Some(json!(75_000))),
            ("percent", "7,5", Some(json!(75_000))),
            ("percent", "7,25 %", Some(json!(72_500))),
            ("percent", "8.875", Some(json!(88_750))),
            ("percent", "100", Some(json!(1_000_000))),
            ("percent", "1,000", Some(json!(10_000))),
            ("percent", "101", None),
            ("percent", "-1", None),
            ("percent", "7.12345", None),
            ("number", "1,000", Some(json!(1_000))),
            ("number", "7.0", Some(json!(7))),
            ("number", "-3", Some(json!(-3))),
            ("number", "+3", Some(json!(3))),
            ("number", "1,0", Some(json!(1))),
            ("number", "2.5", None),
            ("number", "many", None),
            ("grams", "1,250", Some(json!(1_250))),
            ("grams", "450 g", Some(json!(450))),
            ("grams", "1.5 kg", Some(json!(1_500))),
            ("grams", "1.250", Some(json!(1_250))),
            ("grams", "1.250 kg", None),
            ("grams", "0.0004 kg", None),
            ("range", "2 \u{2013} 4", Some(json!({"from": 2, "to": 4}))),
            ("range", "3", Some(json!({"from": 3, "to": 3}))),
            ("range", "soon", None),
        ] {
            assert_eq!(value(kind, typed, None).ok(), expected, "{kind} {typed:?}");
        }
    }

    #[test]
    fn names_of_known_things_have_many_spellings() {
        for (kind, typed, expected) in [
            ("currency", "eur", Some(json!("EUR"))),
            ("currency", "ERU", None),
            ("country", "Germany", Some(json!("DE"))),
            ("country", "Germny", None),
            ("countries", "de, Austria", Some(json!(["DE", "AT"]))),
            (
                "countries",
                "DE; AT\u{3001}CH",
                Some(json!(["DE", "AT", "CH"])),
            ),
            ("language", "DE", Some(json!("de"))),
            ("language", "pt-BR", Some(json!("pt-BR"))),
            ("languages", "en, German", Some(json!(["en", "de"]))),
            ("languages", "en, xx", None),
            ("short", "Weekend sale", Some(json!("weekend-sale"))),
            ("short", "EU\u{2013}1", Some(json!("eu-1"))),
            ("short", "main_2.b", Some(json!("main_2.b"))),
            ("short", "\u{590f}", None),
            (
                "time",
                "2026-12-24T23:59",
                Some(json!("2026-12-24T23:59:00Z")),
            ),
            ("time", "tomorrow", None),
        ] {
            assert_eq!(value(kind, typed, None).ok(), expected, "{kind} {typed:?}");
        }
    }

    #[test]
    fn a_time_is_that_of_the_clocks_at_the_shop() {
        let berlin = |typed| time(typed, "Europe/Berlin");
        assert_eq!(
            berlin("2026-12-27T23:59"),
            Ok(json!("2026-12-27T22:59:00Z"))
        );
        assert_eq!(
            berlin("2026-07-05T23:59:30"),
            Ok(json!("2026-07-05T21:59:30Z"))
        );
        assert_eq!(berlin(""), Ok(Value::Null));
        assert!(time("2026-12-27T23:59", "Atlantis").is_err());
    }

    #[test]
    fn quotation_marks_keep_the_comma_of_a_part() {
        for (typed, expected) in [
            ("oak, , brass", &["oak", "brass"][..]),
            ("\"oak, oiled\", new", &["oak, oiled", "new"]),
            ("\"1,2 m\"", &["1,2 m"]),
            ("19\" rack, 5\" pipe", &["19\" rack", "5\" pipe"]),
            ("\"big\" one, two", &["\"big\" one", "two"]),
            ("\"open, end", &["\"open", "end"]),
            (" ", &[]),
        ] {
            assert_eq!(parts(typed), expected, "{typed:?}");
        }
    }

    #[test]
    fn long_markdown_is_refused_before_it_is_rendered() {
        assert!(value("rich", &">".repeat(description::MAX_BYTES + 1), None).is_err());
    }
}
