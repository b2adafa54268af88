//! Translates the messages of services by their codes. Pure.
//!
//! The text of a code is `problem-CODE` in `locales/*/problems.ftl`. A message without one shows
//! the English text of the service, which can be older or newer than the dashboard.

use fluent_bundle::{FluentArgs, FluentValue};
use serde::Deserialize;
use serde_json::Value;
use storefront_types::{Message, Money, ProblemType};

use crate::{
    i18n::{self, t},
    language::formats,
};

pub(crate) fn translated(message: &Message) -> String {
    by_code(message).unwrap_or_else(|| message.text.clone())
}

/// Translates the text in `field` of a JSON object by the `code` and `params` beside it.
pub(crate) fn of_field(object: &Value, field: &str) -> Option<String> {
    Some(translated(&Message {
        text: object[field].as_str()?.to_owned(),
        code: object["code"].as_str().map(str::to_owned),
        params: object["params"].as_object().cloned().unwrap_or_default(),
    }))
}

/// The template filter `translated`, for a [`Message`] or a text without a code.
pub(crate) fn filter(value: &minijinja::Value) -> String {
    let value = serde_json::to_value(value).unwrap_or_default();
    of_field(&value, "text").unwrap_or_else(|| value.as_str().unwrap_or_default().to_owned())
}

pub(crate) fn title(kind: ProblemType) -> Option<String> {
    i18n::find(&id(kind.path()), &FluentArgs::new())
}

/// Appends "Did you mean …?" if there are suggestions.
pub(crate) fn with_suggestions(text: String, suggestions: &[&str]) -> String {
    let question = match suggestions {
        [] => return text,
        [name] => t!("suggestion", name = *name),
        [names @ .., last] => t!("suggestions", names = names.join(", "), last = *last),
    };
    format!("{text} {question}")
}

fn id(code: &str) -> String {
    format!("problem-{}", code.replace('/', "-"))
}

fn by_code(message: &Message) -> Option<String> {
    let params = message.params.iter();
    let values = params.filter_map(|(name, value)| Some((name.as_str(), argument(value)?)));
    let text = i18n::find_complete(&id(message.code.as_ref()?), &values.collect())?;
    let suggestions = message.params.get(Message::SUGGESTIONS);
    let suggestions = suggestions.and_then(|names| Vec::<&str>::deserialize(names).ok());
    Some(with_suggestions(text, &suggestions.unwrap_or_default()))
}

fn argument(param: &Value) -> Option<FluentValue<'_>> {
    Some(match param {
        Value::String(text) => text.as_str().into(),
        Value::Number(number) => number.as_i64()?.into(),
        // Another message, as the reason of this one.
        Value::Object(members) if members.contains_key("text") => of_field(param, "text")?.into(),
        other => formats().money(Money::deserialize(other).ok()?).into(),
    })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use orders_api::messages::{self, Grouped};
    use serde_json::json;
    use storefront_types::{Currency, Declaration};

    use super::*;
    use crate::language::Language;

    fn declared() -> Vec<Declaration> {
        [
            storefront_types::messages::DECLARED,
            accounts_api::messages::DECLARED,
            catalog_api::messages::DECLARED,
            notifications_api::messages::DECLARED,
            orders_api::messages::DECLARED,
            shopify::messages::DECLARED,
            crate::messages::DECLARED,
        ]
        .concat()
    }

    #[test]
    fn every_code_and_type_has_a_text_in_every_language() {
        for language in Language::ALL {
            let ids: BTreeSet<&str> = i18n::ids(language).collect();
            let types = ProblemType::ALL.iter().map(|kind| (kind.path(), &[][..]));
            let codes = declared().into_iter().map(|one| (one.code, one.params));
            for (code, params) in codes.chain(types) {
                let id = id(code);
                if language == Language::English && !ids.contains(id.as_str()) {
                    continue;
                }
                let values = params.iter().map(|name| (*name, 7)).collect();
                let text = language.scope(|| i18n::find_complete(&id, &values));
                assert!(
                    text.is_some(),
                    "{} needs {id} with {params:?}",
                    language.tag()
                );
            }
        }
    }

    #[test]
    fn every_code_is_declared_once_and_every_text_has_a_code() {
        let mut known: BTreeSet<_> = ProblemType::ALL
            .iter()
            .map(|kind| id(kind.path()))
            .collect();
        for one in declared().iter().filter(|one| one.name == one.code) {
            assert!(known.insert(id(one.code)), "{one:?}");
        }
        let ids = Language::ALL.into_iter().flat_map(i18n::ids);
        for id in ids.filter(|id| id.starts_with("problem-")) {
            assert!(known.contains(id), "{id}");
        }
    }

    #[test]
    fn messages_become_german_with_their_values() {
        for (message, expected) in [
            (
                messages::invalid_length(Grouped(2_000)),
                "verwenden Sie 1 bis 2.000 Zeichen",
            ),
            (
                messages::out_of_range(2_000),
                "verwenden Sie einen Wert von 1 bis 2.000",
            ),
            (
                messages::refund_too_high(Money::new(120_050, Currency::EUR)),
                "es lassen sich nur noch 1.200,50\u{a0}€ erstatten",
            ),
            (
                messages::sku_not_sold("{$sku}"),
                "dieser Shop verkauft {$sku} nicht",
            ),
            (
                texts::term::country("Germny").unwrap_err().message(),
                "„Germny“ ist kein Land. Meinten Sie Germany?",
            ),
        ] {
            assert_eq!(Language::German.scope(|| translated(&message)), expected);
            assert_eq!(translated(&message), message.text);
        }
    }

    #[test]
    fn messages_for_programs_are_reworded_for_staff() {
        for (message, expected) in [
            (messages::balance_too_low(100), "use an amount above 0"),
            (messages::balance_too_high(100), "this amount is too high"),
            (messages::invalid_order_id(), "this link is not complete"),
            (
                messages::command_not_allowed("shipped", "cancel", "refund"),
                "The order has already shipped.",
            ),
        ] {
            assert_eq!(translated(&message), expected);
        }
    }

    #[test]
    fn a_message_of_another_release_stays_english() {
        let text = "use at most 5 characters";
        for code in [None, Some("newer_rule"), Some("too_long")] {
            let param = json!({"reason": text, "code": code, "params": {"other": 5}});
            let shown = Language::German.scope(|| of_field(&param, "reason"));
            assert_eq!(shown.as_deref(), Some(text));
        }
    }
}
