//! Functions and filters of the templates.

#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

use std::{collections::BTreeMap, sync::Arc};

use anyhow::Context;
use minijinja::{
    AutoEscape, Environment, Error, ErrorKind, Output, State, UndefinedBehavior, Value,
    escape_formatter,
    value::{Kwargs, Serde},
};
use storefront_types::Money;
use texts::html;

use super::{
    address_format::{address_format, postal_lines, postcode_mistake, regions},
    assets,
    images::Images,
    own_assets::OwnAssets,
    swatch::swatch,
    texts::Phrases,
};
use crate::{cost, view};

/// A merchant's `home.html` may read it. In minor units: $50.00, or ¥5,000.
const SMALL_PRICE: i64 = 5_000;

/// Search engines show about this much of a description.
const DESCRIPTION_CHARS: usize = 160;

/// Prepares the templates for one language. `base` precedes the paths of all links.
pub(super) fn environment(
    files: &BTreeMap<String, String>,
    own_assets: &Arc<OwnAssets>,
    images: &Arc<Images>,
    phrases: &Arc<Phrases>,
    base: &str,
) -> anyhow::Result<Environment<'static>> {
    let mut environment = Environment::new();
    // A misspelt name fails the page, and so its test.
    environment.set_undefined_behavior(UndefinedBehavior::SemiStrict);
    environment.set_formatter(write_escaped);
    let texts = Arc::clone(phrases);
    environment.add_function("t", move |key: &str, values: Kwargs| texts.t(key, &values));
    let texts = Arc::clone(phrases);
    environment.add_function("countries", move || texts.countries.clone());
    environment.add_function("address_format", address_format);
    environment.add_function("postcode_mistake", postcode_mistake);
    let language = phrases.language;
    environment.add_function("regions", move |country: &str, typed: &str| {
        regions(country, typed, language.as_str())
    });
    let own = Arc::clone(own_assets);
    environment.add_function("asset", move |name: &str| {
        own.url(name)
            .map_err(|why| Error::new(ErrorKind::InvalidOperation, why))
    });
    environment.add_function("tracking_link", |carrier: &str, number: &str| {
        ::texts::carrier::tracking_link(carrier, number).unwrap_or_default()
    });
    let texts = Arc::clone(phrases);
    environment.add_filter("money", move |money: Serde<Money>, options: Kwargs| {
        texts.money(*money, &options)
    });
    let texts = Arc::clone(phrases);
    environment.add_filter("date", move |at: &str, options: Kwargs| {
        texts.date(at, &options)
    });
    environment.add_filter("postal_lines", postal_lines);
    environment.add_filter("decimal", decimal);
    environment.add_filter("list_price", cost::list_price);
    environment.add_filter("label", cost::label);
    environment.add_filter("striptags", |text: Value| html::plain(&text.to_string()));
    environment.add_filter("excerpt", |text: &str, max_chars: Option<usize>| {
        html::excerpt(text, max_chars.unwrap_or(DESCRIPTION_CHARS))
    });
    environment.add_filter("swatch", |name: &str| swatch(name).to_owned());
    let known = Arc::clone(images);
    environment.add_filter("srcset", move |src: &str| known.srcset(src));
    let known = Arc::clone(images);
    environment.add_filter("metadata", move |src: &str| {
        Value::from(Serde(known.metadata(src)))
    });
    let prefix = base.to_owned();
    environment.add_filter("list_link", move |given: Serde<Pairs>, changes: Kwargs| {
        list_link(&prefix, &given, &changes)
    });
    environment.add_global("base", base);
    environment.add_global("direction", phrases.direction());
    environment.add_global("small_price", SMALL_PRICE);
    // A `base.html` without `after_title` puts the shop's name after every title.
    let frame = files.get("base.html");
    let is_name_appended = frame.is_some_and(|text| !text.contains("after_title"));
    environment.add_global("is_name_appended", is_name_appended);
    environment.add_global("demo_banner", DEMO_BANNER);
    for asset in &assets::ALL {
        environment.add_global(asset.global, asset.path());
    }
    for (name, source) in files.iter().filter(|(name, _)| name.ends_with(".html")) {
        let added = environment.add_template_owned(name.clone(), source.clone());
        let mistake = || format!("the template {name} has a mistake");
        added.with_context(mistake)?;
        let checked = own_assets.check_names_in(source);
        checked.map_err(anyhow::Error::msg).with_context(mistake)?;
    }
    Ok(environment)
}

/// The banner in `demo-shop.json`. The home page draws a whole room around this armchair.
const DEMO_BANNER: &str = "/images/chair-pine.svg";

/// Escapes less than minijinja does, which would write each `/` of a URL as `&#x2f;`.
fn write_escaped(
    out: &mut Output<'_>,
    state: &mut State<'_, '_>,
    value: &Value,
) -> Result<(), Error> {
    let Some(mut rest) = value
        .as_str()
        .filter(|_| !value.is_safe() && *state.auto_escape() == AutoEscape::Html)
    else {
        return escape_formatter(out, state, value);
    };
    while let Some(at) = rest.find(['&', '<', '>', '"', '\'']) {
        out.write_str(&rest[..at])?;
        out.write_str(match rest.as_bytes()[at] {
            b'&' => "&amp;",
            b'<' => "&lt;",
            b'>' => "&gt;",
            b'"' => "&quot;",
            _ => "&#39;",
        })?;
        rest = &rest[at + 1..];
    }
    Ok(out.write_str(rest)?)
}

/// `1204.95`, for search engines.
fn decimal(money: Serde<Money>) -> String {
    let text = money.to_string();
    text.split(' ').next().unwrap_or_default().to_owned()
}

type Pairs = Vec<(String, String)>;

/// The URL of the current list with some parameters changed. `without=["brand", "Askja"]`
/// removes one value. The URL leads to the first page, unless `cursor` is given.
fn list_link(base: &str, given: &Pairs, changes: &Kwargs) -> Result<String, Error> {
    let without = changes
        .get::<Option<Vec<String>>>("without")?
        .unwrap_or_default();
    let mut pairs = Vec::new();
    for name in view::LIST {
        if changes.has(name) {
            pairs.extend(
                changes
                    .get::<Option<String>>(name)?
                    .filter(|value| !value.is_empty())
                    .map(|value| (name, value)),
            );
        } else if name != "cursor" {
            let kept = given.iter().filter(|(known, value)| {
                known == name && without != [known.as_str(), value.as_str()]
            });
            pairs.extend(kept.map(|(_, value)| (name, value.clone())));
        }
    }
    changes.assert_all_used().map_err(|error| {
        Error::new(ErrorKind::InvalidOperation, "no parameter of a list").with_source(error)
    })?;
    let query = view::query(pairs.iter().map(|(name, value)| (*name, value.as_str())));
    let path = view::collection(given).map_or("/products".to_owned(), view::collection_page);
    Ok(if query.is_empty() {
        format!("{base}{path}")
    } else {
        format!("{base}{path}?{query}")
    })
}
