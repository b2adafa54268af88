//! Every text that staff read, from the Fluent files in `locales/`.
//!
//! The texts of templates are HTML, and the values in them are escaped. The texts of Rust code and
//! of scripts are plain.

use std::{collections::BTreeMap, sync::LazyLock};

use fluent_bundle::{FluentArgs, FluentResource, FluentValue, concurrent::FluentBundle};
use minijinja::{Error, ErrorKind, HtmlEscape, Value, value::Kwargs};

use crate::language::{Language, formats};

macro_rules! areas {
    ($($name:literal,)*) => {
        fn files(language: Language) -> &'static [&'static str] {
            match language {
                Language::English => &[$(include_str!(concat!("../locales/en/", $name, ".ftl")),)*],
                Language::German => &[$(include_str!(concat!("../locales/de/", $name, ".ftl")),)*],
            }
        }
    };
}

areas! {
    "common", "content", "country", "customers", "deliveries", "discounts", "drafts", "fields", "home", "import", "labels", "ledger", "messages", "operations", "orders",
    "problems", "products", "redirects", "refusals", "sales", "scripts", "sellers", "settings", "shopify", "staff", "stock", "taxes", "theme",
}

type Bundle = FluentBundle<FluentResource>;

static BUNDLES: LazyLock<[Bundle; Language::ALL.len()]> = LazyLock::new(|| Language::ALL.map(read));

fn read(language: Language) -> Bundle {
    let tag = language.tag().parse().unwrap_or_default();
    let mut bundle = Bundle::new_concurrent(vec![tag]);
    bundle.set_use_isolating(false);
    bundle.set_formatter(Some(with_thousands));
    for file in files(language) {
        let resource = FluentResource::try_new((*file).to_owned());
        bundle.add_resource_overriding(resource.unwrap_or_else(|(rest, errors)| {
            tracing::error!(?errors, "a file of texts has a mistake");
            rest
        }));
    }
    bundle
}

fn with_thousands<M>(value: &FluentValue<'_>, _: &M) -> Option<String> {
    let FluentValue::Number(number) = value else {
        return None;
    };
    Some(formats().count(number.as_string().parse().ok()?))
}

/// The ids of all texts of a language.
pub(crate) fn ids(language: Language) -> impl Iterator<Item = &'static str> {
    let lines = files(language).iter().flat_map(|file| file.lines());
    let firsts = lines.filter(|line| line.starts_with(|c: char| c.is_ascii_lowercase()));
    firsts.filter_map(|line| Some(line.split_once(" =")?.0))
}

/// Writes a text in the current language. In place of a missing value, it has `{$name}`.
pub(crate) fn find(id: &str, values: &FluentArgs<'_>) -> Option<String> {
    let bundle = &BUNDLES[Language::current() as usize];
    let pattern = bundle.get_message(id)?.value()?;
    let text = bundle.format_pattern(pattern, Some(values), &mut Vec::new());
    Some(text.into_owned())
}

/// Like [`find`], but returns nothing if a value is missing.
pub(crate) fn find_complete(id: &str, values: &FluentArgs<'_>) -> Option<String> {
    let bundle = &BUNDLES[Language::current() as usize];
    let mut errors = Vec::new();
    let text = bundle.format_pattern(bundle.get_message(id)?.value()?, Some(values), &mut errors);
    errors.is_empty().then(|| text.into_owned())
}

/// See [`t`]. A missing text shows its id, because the rest of the answer still helps.
pub(crate) fn text<'a>(
    id: &str,
    values: impl IntoIterator<Item = (&'a str, FluentValue<'a>)>,
) -> String {
    find(id, &values.into_iter().collect()).unwrap_or_else(|| id.to_owned())
}

/// A plain text in the current language: `t!("label-of", name = name, entry = entry)`.
macro_rules! t {
    ($id:expr $(, $name:ident = $value:expr)* $(,)?) => {
        $crate::i18n::text(
            $id,
            [$((stringify!($name), fluent_bundle::FluentValue::from($value))),*],
        )
    };
}

pub(crate) use t;

/// The template function `t("id", name=value)`.
pub(crate) fn html(id: &str, given: Kwargs) -> Result<Value, Error> {
    let mut values = FluentArgs::new();
    for name in given.args() {
        let value: Value = given.peek(name)?;
        let value = match value.as_i64() {
            Some(number) => FluentValue::from(number),
            None if value.is_none() || value.is_undefined() => FluentValue::from(""),
            None if value.is_safe() => FluentValue::from(value.to_string()),
            None => FluentValue::from(HtmlEscape(&value.to_string()).to_string()),
        };
        values.set(name.to_owned(), value);
    }
    let missing = || Error::new(ErrorKind::InvalidOperation, format!("no text {id:?}"));
    find(id, &values)
        .map(Value::from_safe_string)
        .ok_or_else(missing)
}

/// The template filter `named`: `"paid" | named("status")` is the text `status-paid`. A value
/// without a text stays as it is, because services can be newer than the dashboard.
pub(crate) fn named(value: &Value, kind: &str) -> Value {
    let text = find(&format!("{kind}-{value}"), &FluentArgs::new());
    text.map_or_else(|| value.clone(), Value::from_safe_string)
}

/// The script that gives the texts `script-…` to the other scripts.
pub(crate) fn script() -> String {
    let texts: BTreeMap<&str, String> = ids(Language::current())
        .filter(|id| id.starts_with("script-"))
        .filter_map(|id| Some((id, find(id, &FluentArgs::new())?)))
        .collect();
    format!("globalThis.texts = {};\n", serde_json::json!(texts))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_file_is_fluent() {
        for file in Language::ALL.into_iter().flat_map(files) {
            let read = FluentResource::try_new((*file).to_owned());
            assert_eq!(read.err().map(|(_, errors)| errors), None);
        }
    }

    #[test]
    fn values_stay_text() {
        let given = Kwargs::from_iter([("role", Value::from("<i>\""))]);
        let text = html("seen-as", given).unwrap().to_string();
        assert_eq!(text, "You see the dashboard as <b>&lt;i&gt;&quot;</b>.");
    }
}
