//! All text of the pages is in `theme/locales/`, in every language, and the pages use all of it.

use std::{collections::BTreeSet, fs, path::Path};

use orders_api::OrderStatus;

/// Only merchants' own templates use these texts.
const FOR_OLDER_THEMES: &[&str] = &["home-small"];

/// Name and content of the files in a folder of this crate.
fn files(folder: &str) -> Vec<(String, String)> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join(folder);
    let files = fs::read_dir(folder)
        .unwrap()
        .map(|file| file.unwrap().path())
        .filter(|path| path.is_file());
    files
        .map(|path| {
            (
                path.file_name().unwrap().to_string_lossy().into_owned(),
                fs::read_to_string(path).unwrap(),
            )
        })
        .collect()
}

fn keys(file: &str, text: &str) -> BTreeSet<String> {
    let mut keys = BTreeSet::new();
    for line in text
        .lines()
        .filter(|line| line.starts_with(|c: char| c.is_ascii_alphabetic()))
    {
        let key = line.split(" =").next().unwrap().to_owned();
        assert!(keys.insert(key.clone()), "{file} defines {key} again");
    }
    keys
}

fn defined() -> BTreeSet<String> {
    let files = files("theme/locales");
    let english = files
        .iter()
        .find(|(file, _)| file == "en.ftl")
        .map(|(file, text)| keys(file, text))
        .unwrap();
    for (file, text) in &files {
        let other: Vec<String> = keys(file, text)
            .symmetric_difference(&english)
            .cloned()
            .collect();
        assert!(
            other.is_empty(),
            "{file} has other texts than en.ftl: {other:?}"
        );
    }
    english
}

fn templates() -> Vec<(String, String)> {
    files("theme")
        .into_iter()
        .filter(|(file, _)| file.ends_with(".html"))
        .collect()
}

/// Finds the keys in calls such as `t("key")`. A call such as `t("order-is-" ~ status)` gives the
/// first part of its keys, and `true`.
fn called(text: &str, call: &str) -> Vec<(String, bool)> {
    let calls = text
        .match_indices(call)
        .filter(|(at, _)| !text[..*at].ends_with(|c: char| c.is_alphanumeric()));
    let calls = calls.filter_map(|(at, _)| text[at + call.len()..].split_once('"'));
    calls
        .map(|(key, rest)| (key.to_owned(), rest.trim_start().starts_with('~')))
        .collect()
}

#[test]
fn every_text_is_defined_and_used() {
    let defined = defined();
    let templates = templates();
    let code = ["", "account", "buying", "catalog", "theme"]
        .map(|folder| files(&format!("pages/src/{folder}")))
        .concat();
    let mut used: Vec<(String, bool)> = Vec::new();
    for (file, text) in &templates {
        let keys = called(text, "t(\"");
        for (key, is_part) in &keys {
            let is_defined = if *is_part {
                defined.iter().any(|known| known.starts_with(key))
            } else {
                defined.contains(key)
            };
            assert!(
                is_defined,
                "{file} uses {key}, which no file in locales/ defines"
            );
        }
        used.extend(keys);
    }
    for (file, text) in &code {
        for (key, _) in called(text, "Text(\"") {
            assert!(
                defined.contains(&key),
                "{file} uses {key}, which no file in locales/ defines"
            );
        }
    }
    for status in OrderStatus::ALL {
        for part in ["order-is-", "status-"] {
            assert!(
                defined.contains(&format!("{part}{}", status.as_str())),
                "an order that is {status:?} has no text"
            );
        }
    }
    let texts: String = files("theme/locales")
        .into_iter()
        .map(|(_, text)| text)
        .collect();
    let in_code = |key: &str| {
        code.iter()
            .any(|(_, text)| text.contains(&format!("\"{key}\"")))
    };
    used.extend(
        FOR_OLDER_THEMES
            .iter()
            .map(|key| ((*key).to_owned(), false)),
    );
    for key in &defined {
        let is_called = used
            .iter()
            .any(|(part, is_part)| part == key || *is_part && key.starts_with(part.as_str()));
        assert!(
            is_called || in_code(key) || texts.contains(&format!("{{ {key} }}")),
            "nothing uses the text {key}"
        );
    }
}

/// A template without its tags of the form `{{ }}`, `{% %}` and `{# #}`.
fn without_code(template: &str) -> String {
    let mut left = String::new();
    let mut rest = template;
    while let Some((before, code)) = rest.split_once('{') {
        left.push_str(before);
        let end = match code.chars().next() {
            Some('{') => "}}",
            Some('%') => "%}",
            Some('#') => "#}",
            _ => panic!("a lone brace before {code}"),
        };
        rest = code
            .split_once(end)
            .unwrap_or_else(|| panic!("no {end} after {code}"))
            .1;
    }
    left + rest
}

#[test]
fn templates_have_no_text_of_their_own() {
    let has_words = |text: &str| text.chars().any(char::is_alphabetic);
    for (file, template) in templates() {
        let html = without_code(&template);
        for node in html
            .split('<')
            .map(|tag| tag.split_once('>').map_or(tag, |(_, text)| text))
        {
            assert!(
                !has_words(node),
                "{file} has the text {node:?}: put it into locales/"
            );
        }
        for attribute in [" alt=\"", " aria-label=\"", " title=\"", " placeholder=\""] {
            for value in html
                .split(attribute)
                .skip(1)
                .map(|rest| rest.split('"').next().unwrap())
            {
                assert!(
                    !has_words(value),
                    "{file} has{attribute}{value}\": put it into locales/"
                );
            }
        }
    }
}
