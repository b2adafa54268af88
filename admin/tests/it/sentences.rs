//! The dashboard translates a refusal only if a service words it exactly as `en/services.ftl` does.
//! This test notices when a service changes its words.

use std::{fs, path::Path};

/// Folders whose code writes sentences for staff.
const FOLDERS: [&str; 7] = [
    "accounts",
    "admin",
    "catalog",
    "inventory-raft",
    "notifications",
    "orders",
    "platform",
];

/// Sentences that a service puts together, by the beginning of their ids, with the parts in its code.
const COMPOSED: [(&str, &[&str]); 13] = [
    (
        "did-you-mean-name",
        &[" Did you mean {name}?", " Did you mean {} or {last}?"],
    ),
    (
        "is-not-country",
        &["is not a {kind}.{}", "\"country\", &COUNTRIES"],
    ),
    (
        "is-not-language",
        &["is not a {kind}.{}", "\"language\", &LANGUAGE_NAMES"],
    ),
    (
        "is-not-currency-code",
        &["is not a {kind}.{}", "\"currency code such as EUR or USD\""],
    ),
    (
        "is-not-region-of-country",
        &["{text:?} is not a region of {country}.{}"],
    ),
    (
        "location-would-be-new",
        &["{location} would be a new location.{question}"],
    ),
    (
        "no-product-on-sale-has",
        &[
            "no product on sale has the {kind} {name:?}; look whether it is misspelt",
            "(\"SKU\", &unknown.skus)",
        ],
    ),
    ("no-product-on-sale-has-tag", &["(\"tag\", &unknown.tags)"]),
    (
        "no-product-on-sale-has-category",
        &["(\"category\", &unknown.categories)"],
    ),
    (
        "shop-cannot-store-sku",
        &["\"the shop cannot store the SKU\"", SKU_CHANGES],
    ),
    (
        "several-variants-have-sku",
        &["\"several variants have the SKU\"", SKU_CHANGES],
    ),
    (
        "receiver-wants-no-more",
        &["'The receiver wants no more events (status 410).'"],
    ),
    (
        "receiver-has-accepted-no",
        &["'The receiver has accepted no event for three days.'"],
    ),
];

const SKU_CHANGES: &str = "{reason} {original}, so this one gets {sku}. The search finds both";

/// Adds the Rust code in a folder, without its tests and comments.
fn read_code(folder: &Path, code: &mut String) {
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        let name = path.file_name().unwrap().to_str().unwrap();
        if ["tests", "tests.rs", "target"].contains(&name) {
            continue;
        }
        if path.is_dir() {
            read_code(&path, code);
        } else if name.ends_with(".rs") {
            let file = fs::read_to_string(&path).unwrap();
            let file = file.split("#[cfg(test)]\nmod tests {").next().unwrap();
            for line in file.lines().map(str::trim_start) {
                match line.strip_suffix('\\') {
                    _ if line.starts_with("//") => {}
                    Some(continued) => code.push_str(continued),
                    None => code.extend([line, "\n"]),
                }
            }
        }
    }
}

/// The texts between quotation marks. A value such as `{name:?}` gets the marks that Rust prints.
fn literals(code: &str) -> Vec<String> {
    let code = code.replace("\\\"", "\u{2033}");
    let texts = code
        .lines()
        .flat_map(|line| line.split('"').skip(1).step_by(2));
    let quoted = |text: &str| {
        let mut text = text.replace('\u{2033}', "\"");
        while let Some(end) = text.find(":?}") {
            let start = text[..end].rfind('{').unwrap_or(end);
            text.replace_range(start..end + ":?}".len(), "\"{}\"");
        }
        text
    };
    texts.map(quoted).collect()
}

/// The words of a sentence before, between and after its values.
fn words(sentence: &str) -> Vec<&str> {
    let parts = sentence.split("{ $").enumerate();
    let parts = parts.map(|(nth, part)| match nth {
        0 => part,
        _ => part.split_once(" }").unwrap().1,
    });
    parts.collect()
}

/// Returns whether a text has these words, and something in the place of each value.
fn says(text: &str, words: &[&str]) -> bool {
    let Some(rest) = text.strip_prefix(words[0]) else {
        return false;
    };
    match &words[1..] {
        [] => rest.is_empty(),
        later => {
            let mut ends = rest.char_indices().map(|(at, sign)| at + sign.len_utf8());
            ends.any(|end| says(&rest[end..], later))
        }
    }
}

#[test]
fn the_services_still_say_what_the_dashboard_translates() {
    let admin = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut code = String::new();
    for folder in FOLDERS {
        read_code(&admin.join("..").join(folder), &mut code);
    }
    let literals = literals(&code);
    let known = fs::read_to_string(admin.join("locales/en/services.ftl")).unwrap();
    let known = known
        .lines()
        .filter_map(|line| line.strip_prefix("service-")?.split_once(" = "));
    let known: Vec<(&str, &str)> = known.collect();
    assert!(known.len() > 100, "{known:?}");
    let is_said = |(id, sentence): &&(&str, &str)| {
        let composed = COMPOSED.iter().filter(|(start, _)| id.starts_with(start));
        let parts: Vec<&str> = composed
            .flat_map(|(_, parts)| parts.iter().copied())
            .collect();
        let words = words(sentence);
        let is_composed = !parts.is_empty() && parts.iter().all(|part| code.contains(part));
        is_composed || literals.iter().any(|text| says(text, &words))
    };
    let reworded: Vec<_> = known.iter().filter(|known| !is_said(known)).collect();
    assert!(
        reworded.is_empty(),
        "no service says this any more. Give admin/locales/*/services.ftl the new words: {reworded:#?}"
    );
}

#[test]
fn another_word_is_noticed() {
    let sentence = words("the order has { $amount } left to refund");
    assert!(says("the order has {possible} left to refund", &sentence));
    assert!(!says(
        "the order has {possible} left to pay back",
        &sentence
    ));
    assert!(!says(
        "the order has {possible} left to refund; ask",
        &sentence
    ));
}
