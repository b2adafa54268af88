//! The sentences of services, in the words and the language of staff. Pure.
//!
//! Services write English, and for programs. `locales/en/services.ftl` has the sentences that the
//! dashboard recognises. Another one stays as it is, because it says more than a general text.

use std::sync::LazyLock;

use fluent_bundle::{FluentArgs, FluentValue};
use storefront_types::Money;

use crate::{
    language::{Language, formats},
    words::{self, t},
};

/// Words that only programmers know.
const JARGON: &[&str] = &[
    "`",
    "expected ",
    "invalid type",
    "invalid value",
    "invalid length",
    " at line ",
    "Idempotency-Key",
    "If-Match",
    "ETag",
    "UUID",
    "PostgreSQL",
    "JSON",
    "/admin/v1",
    "minor units",
    "parts per million",
    "ISO ",
    "null",
    "NUL",
];

/// Answers of services for programs, by a part of them, with the texts that say them to staff.
const MEANINGS: &[(&str, &str)] = &[
    ("missing field", "means-needed"),
    ("invalid type: null", "means-needed"),
    ("invalid type: string \"\"", "means-needed"),
    ("a SKU must not be empty", "means-needed"),
    ("unknown field", "means-old-page"),
    ("unknown variant", "means-from-list"),
    ("there is no such role", "means-from-list"),
    ("expected a boolean", "means-yes-or-no"),
    ("expected u32", "means-not-negative"),
    ("expected u64", "means-not-negative"),
    ("expected a nonzero", "means-at-least-one"),
    ("expected i", "means-whole"),
    ("use 1 to 10000, or null", "means-limit"),
    ("minor units", "means-too-high"),
    ("parts per million;", "means-rate"),
    ("parts per million", "means-effect"),
    ("a time after `from`", "means-later"),
    ("next_cursor", "means-list-changed"),
    ("another object has this value", "means-taken"),
    ("letters, digits, '-', '_' and '.'", "typed-short-name"),
    ("this Idempotency-Key belongs to a", "means-page-used"),
    ("Idempotency-Key", "means-load-again"),
    ("If-Match", "means-load-again"),
    ("PostgreSQL", "means-no-database"),
    ("ISO 4217", "means-currency"),
    ("ISO 3166", "means-country"),
    ("invalid name ", "means-small-letters"),
    ("UUID", "means-broken-link"),
    ("the order is cancelled, so", "means-cancelled"),
    ("the order is shipped, so", "means-left"),
    ("the order is delivered, so", "means-left"),
    ("it is too late to stop this", "means-too-late-to-stop"),
    ("is not possible; possible:", "means-not-in-this-state"),
    ("no instance of the service answers", "means-no-answer"),
    ("; repeat the command", "means-no-answer"),
    ("does not answer now; repeat", "means-no-answer"),
    ("the deadline", "means-too-late"),
    ("a body may have at most", "means-too-large"),
    ("characters, without NUL", "means-too-long"),
];

/// Services add this question to a reason if they know similar names.
const QUESTION: &str = " Did you mean ";

/// Values with these names are numbers, so `use at most { $most }` fits no longer sentence.
const NUMBERS: [&str; 3] = ["most", "count", "number"];

/// Values with these names are amounts, such as `1.00 USD`.
const AMOUNTS: [&str; 3] = ["amount", "now", "before"];

/// A sentence of a service, such as `use at most { $most } characters`.
struct Known {
    id: &'static str,
    start: String,
    /// The name of each value, with the words that follow it.
    values: Vec<(String, String)>,
}

/// Those with the most words come first, because they say most.
static KNOWN: LazyLock<Vec<Known>> = LazyLock::new(|| {
    let ids = words::ids(Language::English).filter(|id| id.starts_with("service-"));
    let mut known: Vec<Known> = ids.map(Known::read).collect();
    known.sort_by_key(|known| {
        let rest: usize = known.values.iter().map(|(_, words)| words.len()).sum();
        std::cmp::Reverse(known.start.len() + rest)
    });
    known
});

impl Known {
    fn read(id: &'static str) -> Self {
        let text = Language::English.speak(|| t!(id));
        let mut parts = text.split("{$");
        let start = parts.next().unwrap_or_default().to_owned();
        let values = parts.filter_map(|part| part.split_once('}'));
        let values = values.map(|(name, words)| (name.to_owned(), words.to_owned()));
        Self {
            id,
            start,
            values: values.collect(),
        }
    }

    /// Returns the values in a reason, if it is this sentence.
    fn values_in<'a>(&'a self, reason: &'a str) -> Option<FluentArgs<'a>> {
        let mut rest = reason.strip_prefix(self.start.as_str())?;
        let mut values = FluentArgs::new();
        for (nth, (name, words)) in self.values.iter().enumerate() {
            let (text, after) = match nth + 1 == self.values.len() {
                true => (rest.strip_suffix(words.as_str())?, ""),
                false => rest.split_once(words.as_str())?,
            };
            let value = match NUMBERS.contains(&name.as_str()) {
                true => FluentValue::from(text.replace(',', "").parse::<u64>().ok()?),
                false if AMOUNTS.contains(&name.as_str()) => FluentValue::from(amount(text)),
                false => FluentValue::from(text),
            };
            values.set(name.as_str(), value);
            rest = after;
        }
        rest.is_empty().then_some(values)
    }
}

/// Writes an amount of a service as the current language does.
fn amount(text: &str) -> String {
    let money = text
        .split_once(' ')
        .and_then(|(number, code)| Money::parse_decimal(number, code.parse().ok()?).ok());
    money.map_or_else(|| text.to_owned(), |money| formats().money(money))
}

fn find(sentence: &str) -> Option<String> {
    let mut known = KNOWN.iter();
    known.find_map(|known| words::find(known.id, &known.values_in(sentence)?))
}

/// Returns a sentence of a service in the current language, if the dashboard knows it.
pub(crate) fn translated(reason: &str) -> String {
    if Language::current() == Language::English {
        return reason.to_owned();
    }
    let found = match reason.rfind(QUESTION) {
        Some(at) => find(&reason[..at])
            .zip(find(&reason[at + 1..]))
            .map(|(reason, question)| format!("{reason} {question}")),
        None => find(reason),
    };
    found.unwrap_or_else(|| reason.to_owned())
}

/// Returns what a reason of a service means to staff.
pub(crate) fn plain(reason: &str) -> String {
    if let Some((_, meaning)) = MEANINGS.iter().find(|(part, _)| reason.contains(part)) {
        return t!(meaning);
    }
    // Such a word can also be in a name that somebody typed.
    if JARGON.iter().any(|word| reason.contains(word)) && find(reason).is_none() {
        return t!("means-unknown");
    }
    translated(reason)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn answers_for_programs_become_sentences() {
        for reason in [
            "invalid type: string \"1,000.00\", expected struct Money",
            "invalid type: string \"a\", expected i64",
            "invalid value: integer `-1`, expected u32",
            "missing field `price`",
            "unknown variant `x`, expected one of `a`, `b`",
            "an id has 1 to 64 letters, digits, '-', '_' and '.' at line 1 column 360",
            "use 0 to 10000000000 minor units",
            "use 0 to 1000000 parts per million, amounts of 0 to 10000000000, and quantities from 1",
            "use a time after `from`",
            "use the `next_cursor` of the previous page",
            "a country is an ISO 3166-1 alpha-2 code such as DE or US",
            "a currency is a three-letter ISO 4217 code such as USD, not \"eur\"",
            "this Idempotency-Key belongs to another change; reload the page",
            "read the object, and send its ETag as If-Match",
            "PostgreSQL does not answer; try again",
            "use 1 to 10000, or null for no limit",
            "there is no such role; GET /admin/v1/roles lists them",
        ] {
            let told = plain(reason);
            let word = JARGON.iter().find(|word| told.contains(*word));
            assert_eq!(word, None, "{reason}: {told}");
        }
        let kept = "use 1 to 500 characters on one line";
        assert_eq!(plain(kept), kept);
    }

    #[test]
    fn every_meaning_has_its_text() {
        for (_, id) in MEANINGS {
            assert_ne!(t!(id), *id);
        }
    }

    #[test]
    fn known_sentences_become_german_with_their_values() {
        let country = texts::term::country("Germny").unwrap_err().to_string();
        for (reason, expected) in [
            (
                "use 1 to 2,000 characters",
                "verwenden Sie 1 bis 2.000 Zeichen",
            ),
            ("use 1 to 2000", "verwenden Sie einen Wert von 1 bis 2.000"),
            (
                "the order has 1200.50 EUR left to refund",
                "es lassen sich nur noch 1.200,50\u{a0}€ erstatten",
            ),
            ("use 1 to 3 new things", "use 1 to 3 new things"),
            (
                "this shop does not sell {$sku}",
                "dieser Shop verkauft {$sku} nicht",
            ),
            (
                country.as_str(),
                "„Germny“ ist kein Land. Meinten Sie Germany?",
            ),
        ] {
            assert_eq!(Language::German.speak(|| plain(reason)), expected);
            assert_eq!(plain(reason), reason);
        }
    }

    #[test]
    fn no_known_sentence_hides_another() {
        for known in KNOWN.iter() {
            let mut sample = known.start.clone();
            for (_, words) in &known.values {
                sample.push('7');
                sample.push_str(words);
            }
            let first = KNOWN
                .iter()
                .find(|other| other.values_in(&sample).is_some());
            assert_eq!(first.map(|first| first.id), Some(known.id));
        }
    }
}
