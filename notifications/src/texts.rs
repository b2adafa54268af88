//! Every text that a person reads: from the Fluent files in `locales/`, or from the merchant.

use std::{
    collections::BTreeMap,
    sync::{Arc, LazyLock},
};

use ::texts::{Formats, country::Profile, zone::Zone};
use fluent_bundle::{FluentArgs, FluentResource, concurrent::FluentBundle};
use notifications_api::{LANGUAGES, messages};
use storefront_types::{Message, Money};
use time::OffsetDateTime;

pub(crate) const LOCALES: [(&str, &str); LANGUAGES.len()] = [
    ("en", include_str!("../locales/en.ftl")),
    ("de", include_str!("../locales/de.ftl")),
];

type Bundle = FluentBundle<FluentResource>;

/// The texts of one language.
pub(crate) struct Texts {
    pub(crate) language: &'static str,
    /// The country of the shop, if it has named one.
    pub(crate) country: Option<&'static Profile>,
    bundle: &'static Bundle,
    /// Texts of the merchant by key. They replace those of the file.
    pub(crate) own: BTreeMap<String, String>,
}

static BUNDLES: LazyLock<[Bundle; LANGUAGES.len()]> = LazyLock::new(|| {
    LOCALES.map(|(language, source)| {
        let (bundle, mistakes) = parse(language, source.to_owned());
        if !mistakes.is_empty() {
            tracing::error!(?mistakes, language, "a file of texts has mistakes");
        }
        bundle
    })
});

/// Also returns the mistakes in the source.
fn parse(language: &str, source: String) -> (Bundle, Vec<String>) {
    let mut bundle = FluentBundle::new_concurrent(vec![language.parse().unwrap_or_default()]);
    // Marks around inserted values matter only where languages of both directions mix.
    bundle.set_use_isolating(false);
    let (resource, mistakes) = match FluentResource::try_new(source) {
        Ok(resource) => (resource, Vec::new()),
        Err((resource, mistakes)) => (resource, mistakes.iter().map(ToString::to_string).collect()),
    };
    bundle.add_resource_overriding(resource);
    (bundle, mistakes)
}

/// Returns the texts for a tag such as `de-AT`, or the English ones.
pub(crate) fn texts(tag: &str) -> Texts {
    let language = tag.split(['-', '_']).next().unwrap_or_default();
    let nth = LOCALES
        .iter()
        .position(|(known, _)| known.eq_ignore_ascii_case(language))
        .unwrap_or(0);
    Texts {
        language: LOCALES[nth].0,
        country: None,
        bundle: &BUNDLES[nth],
        own: BTreeMap::new(),
    }
}

/// Control characters in values become spaces, so a value cannot add a line to the header of an
/// e-mail.
fn arguments(values: &[(&'static str, &str)]) -> FluentArgs<'static> {
    let mut args = FluentArgs::new();
    for (name, value) in values {
        args.set(*name, value.replace(char::is_control, " "));
    }
    args
}

/// Fills in a text of the merchant, or says which line has which mistake. Each line is a Fluent
/// message of its own.
pub(crate) fn fill(text: &str, values: &[(&'static str, &str)]) -> Result<String, Message> {
    let args = arguments(values);
    let fill_line = |(nth, line): (usize, &str)| {
        let mistake = |reason: &str| Err(messages::invalid_template_line(nth + 1, reason));
        if line.trim().is_empty() {
            return Ok(String::new());
        }
        let (bundle, mistakes) = parse("en", format!("line = {line}"));
        let pattern = bundle
            .get_message("line")
            .and_then(|message| message.value());
        let Some(pattern) = pattern.filter(|_| mistakes.is_empty()) else {
            return mistake(mistakes.first().map_or("this is no text", String::as_str));
        };
        let mut errors = Vec::new();
        let filled = bundle
            .format_pattern(pattern, Some(&args), &mut errors)
            .into_owned();
        match errors.first() {
            Some(error) => mistake(error.to_string().trim_start_matches("Resolver error: ")),
            None if filled.contains(char::is_control) => {
                Err(messages::template_control_character(nth + 1))
            }
            None => Ok(filled),
        }
    };
    Ok(text
        .split('\n')
        .enumerate()
        .map(fill_line)
        .collect::<Result<Vec<_>, _>>()?
        .join("\n"))
}

impl Texts {
    pub(crate) fn get(&self, key: &str, values: &[(&'static str, &str)]) -> String {
        match self.own.get(key).map(|own| fill(own, values)) {
            Some(Ok(text)) => return text,
            Some(Err(error)) => tracing::error!(
                %error,
                key,
                "a text of the merchant has a mistake; the default replaces it"
            ),
            None => {}
        }
        let pattern = self
            .bundle
            .get_message(key)
            .and_then(|message| message.value());
        let Some(pattern) = pattern else {
            tracing::error!(key, language = self.language, "a text is missing");
            return key.to_owned();
        };
        let mut errors = Vec::new();
        let text = self
            .bundle
            .format_pattern(pattern, Some(&arguments(values)), &mut errors)
            .into_owned();
        if !errors.is_empty() {
            tracing::error!(
                ?errors,
                key,
                language = self.language,
                "a text has a value that is missing"
            );
        }
        text
    }

    /// Returns a text as it is in the file.
    pub(crate) fn source(&self, key: &str) -> &'static str {
        let file = LOCALES
            .iter()
            .find(|(language, _)| *language == self.language)
            .map_or("", |(_, file)| file);
        file.lines()
            .find_map(|line| line.strip_prefix(key)?.strip_prefix(" = "))
            .unwrap_or_default()
    }

    fn formats(&self) -> Arc<Formats> {
        Formats::in_country(self.language, self.country)
    }

    /// `€1,204.95`, as on the pages of the shop.
    pub(crate) fn money(&self, money: Money) -> String {
        self.formats().money(money)
    }

    pub(crate) fn date(&self, at: OffsetDateTime) -> String {
        self.formats().minute(at)
    }

    /// Writes a day such as `2027-01-31` as the language does.
    pub(crate) fn day(&self, day: &str) -> String {
        let format = time::macros::format_description!("[year]-[month]-[day]");
        match time::Date::parse(day, format) {
            Ok(day) => self.formats().day(day.midnight().assume_utc()),
            Err(_) => day.to_owned(),
        }
    }

    /// The time on the clocks of a zone, with its name.
    pub(crate) fn date_in(&self, at: OffsetDateTime, zone: Option<&Zone>) -> String {
        match zone {
            Some(zone) => {
                let clock = self.formats().clock(zone.local(at));
                format!("{clock} ({zone})")
            }
            None => self.date(at),
        }
    }
}

#[cfg(test)]
mod tests {
    use storefront_types::Currency;

    use super::*;

    #[test]
    fn every_language_has_the_same_texts() {
        let keys = LOCALES.map(|(_, source)| {
            source
                .lines()
                .filter_map(|line| line.split_once(" = "))
                .map(|(key, _)| key)
                .collect::<Vec<_>>()
        });
        assert_eq!(keys[0], keys[1]);
        assert_eq!(LOCALES.map(|(language, _)| language), LANGUAGES);
    }

    #[test]
    fn a_language_has_its_own_formats() {
        let price = Money::new(120_495, Currency::EUR);
        assert_eq!(texts("de-AT").money(price), "1.204,95\u{a0}€");
        assert_eq!(texts("fr").money(price), "€1,204.95");
        assert_eq!(
            texts("de").date(OffsetDateTime::UNIX_EPOCH),
            "01.01.1970, 00:00 UTC"
        );
        assert_eq!(
            texts("en").get("new-device-subject", &[("device", "a\r\nBcc: b")]),
            "New sign-in with a  Bcc: b"
        );
    }
}
