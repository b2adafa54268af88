//! Every text is in the Fluent files, and in every language.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::Path,
};

/// Words that are the same in every language: names, units, examples and parts of addresses.
const SAME: &str = "PDF SMS ms EUR DE AT LU de main reduced \
    products pages category garden invitation secret https accounting example events XQ";

/// The name and the content of each file in a folder of this crate.
fn files(folder: &str) -> BTreeMap<String, String> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join(folder);
    let paths = fs::read_dir(folder).unwrap();
    let paths = paths.map(|entry| entry.unwrap().path());
    let files = paths.filter(|path| path.is_file()).map(|path| {
        let name = path.file_name().unwrap().to_str().unwrap().to_owned();
        (name, fs::read_to_string(path).unwrap())
    });
    files.collect()
}

fn is_in_name(c: char) -> bool {
    c.is_ascii_alphanumeric() || c == '_'
}

/// The names of the values in each text, by its id.
fn texts(language: &str) -> BTreeMap<String, BTreeSet<String>> {
    let mut texts: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    let mut id = String::new();
    for file in files(&format!("locales/{language}")).values() {
        for line in file.lines().filter(|line| !line.starts_with('#')) {
            if line.starts_with(is_in_name) {
                line.split_once(" =").unwrap().0.clone_into(&mut id);
                assert!(!texts.contains_key(&id), "{language} has {id} twice");
            }
            if !line.is_empty() {
                let names = line.split('$').skip(1);
                let names = names.map(|rest| {
                    rest.chars()
                        .take_while(|c| is_in_name(*c))
                        .collect::<String>()
                });
                texts.entry(id.clone()).or_default().extend(names);
            }
        }
    }
    texts
}

#[test]
fn german_has_the_same_texts_with_the_same_values() {
    let english = texts("en");
    let german = texts("de");
    // The services write the English texts of problems. The tests of `reason` check these ids.
    let ids = english.keys().chain(german.keys());
    for id in ids.filter(|id| !id.starts_with("problem-")) {
        assert_eq!(german.get(id), english.get(id), "{id}");
    }
}

#[test]
fn the_program_reads_every_file_of_texts() {
    let words = &files("src")["i18n.rs"];
    for name in files("locales/en").keys() {
        let area = name.trim_end_matches(".ftl");
        assert!(words.contains(&format!("\"{area}\",")), "{name}");
    }
}

#[test]
fn every_used_text_exists_and_gets_its_values() {
    let known = texts("en");
    let mut used = 0;
    for (folder, call) in [
        ("templates", "t("),
        ("assets", "t("),
        ("src", "t!("),
        ("src/action", "t!("),
        ("src/labels", "t!("),
        ("src/operations", "t!("),
        ("src/pages", "t!("),
    ] {
        for (name, file) in files(folder) {
            for (at, _) in file.match_indices(call) {
                let rest = file[at + call.len()..].trim_start().strip_prefix('"');
                let Some((id, rest)) = rest.and_then(|rest| rest.split_once('"')) else {
                    continue;
                };
                let is_other = file[..at].ends_with(|c: char| is_in_name(c) || c == '`');
                // The page may put an id together.
                if is_other || rest.starts_with(" ~") {
                    continue;
                }
                let values = known.get(id);
                let values = values.unwrap_or_else(|| panic!("{name} needs the text {id}"));
                let given = rest.split("}}").next().unwrap();
                for value in values.iter().filter(|_| folder == "templates") {
                    assert!(
                        given.contains(&format!("{value}=")),
                        "{name}: {id} needs {value}"
                    );
                }
                used += 1;
            }
        }
    }
    assert!(used > 1_000, "{used}");
}

/// Divides a text into what is outside of two marks, and what is between them.
fn divided(text: &str, open: &str, close: &str) -> (String, Vec<String>) {
    let mut outside = String::new();
    let mut inside = Vec::new();
    let mut rest = text;
    while let Some((before, after)) = rest.split_once(open) {
        let (inner, after) = after.split_once(close).unwrap_or((after, ""));
        outside.push_str(before);
        outside.push(' ');
        inside.push(inner.to_owned());
        rest = after;
    }
    outside.push_str(rest);
    (outside, inside)
}

/// The words that a template shows by itself.
fn bare_words(template: &str) -> Vec<String> {
    let (template, _) = divided(template, "{#", "#}");
    let (template, statements) = divided(&template, "{%", "%}");
    let (html, expressions) = divided(&template, "{{", "}}");
    let (mut shown, tags) = divided(&html, "<", ">");
    for name in ["aria-label", "data-label", "placeholder", "title", "alt"] {
        for tag in &tags {
            shown.push_str(&divided(tag, &format!(" {name}=\""), "\"").1.join(" "));
            shown.push(' ');
        }
    }
    // Strings in code that begin like a sentence. The history of the stock stores `Undo`.
    for code in statements.iter().chain(&expressions) {
        for text in divided(code, "\"", "\"").1 {
            let is_sentence =
                text.starts_with(char::is_uppercase) && text.contains(char::is_lowercase);
            if is_sentence && text != "Undo" {
                shown.push_str(&text);
                shown.push(' ');
            }
        }
    }
    let words = shown.split(|c: char| !c.is_alphabetic());
    let is_same = |word: &str| word.len() < 2 || SAME.split(' ').any(|same| same == word);
    words
        .filter(|word| !is_same(word))
        .map(str::to_owned)
        .collect()
}

#[test]
fn templates_have_no_words_of_their_own() {
    let sample = r#"<p title="One">{{ "Two" if x else t("a") }} three{# no #}</p>"#;
    assert_eq!(bare_words(sample), ["three", "One", "Two"]);
    let mut templates = files("templates");
    // These texts are for shoppers, in each language of the shop.
    templates.remove("contract_texts.html");
    for (name, template) in templates {
        let words = bare_words(&template);
        assert!(words.is_empty(), "{name}: {words:?}");
    }
}
