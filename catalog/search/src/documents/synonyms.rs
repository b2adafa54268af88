//! Synonyms that a merchant edits. Pure.

use std::collections::HashMap;

use catalog_api::messages;
use storefront_types::Message;

use super::analyzer::{Analyzer, Compound, Word};

/// Longest phrase with synonyms, in words.
pub(crate) const MAX_PHRASE: usize = 4;

/// Rules of one language. `sofa, couch` makes the words equal. With `pants => trousers`, a search
/// for pants also finds trousers.
#[derive(Default)]
pub(crate) struct Synonyms {
    /// By language, then by the stems of a phrase.
    phrases: HashMap<String, HashMap<String, Vec<Vec<Word>>>>,
}

fn phrase(analyzer: &Analyzer, text: &str) -> Vec<Word> {
    analyzer
        .words(text)
        .into_iter()
        .flat_map(|compound| compound.parts)
        .collect()
}

pub(crate) fn phrase_key<'a>(words: impl IntoIterator<Item = &'a Word>) -> String {
    let stems = words
        .into_iter()
        .map(|word| word.stems.first().unwrap_or(&word.text).as_str());
    stems.collect::<Vec<_>>().join(" ")
}

impl Synonyms {
    pub(crate) fn new(rules: &HashMap<String, Vec<String>>, own_language: &str) -> Self {
        let mut phrases = HashMap::new();
        for (language, rules) in rules {
            let analyzer = Analyzer::new(&[language, own_language]);
            let known: &mut HashMap<String, Vec<Vec<Word>>> =
                phrases.entry(language.clone()).or_default();
            for rule in rules {
                let (from, to) = rule.split_once("=>").unwrap_or((rule, rule));
                let split = |list: &str| {
                    list.split(',')
                        .map(|text| phrase(&analyzer, text))
                        .collect::<Vec<_>>()
                };
                let targets: Vec<Vec<Word>> = split(to)
                    .into_iter()
                    .filter(|words| !words.is_empty())
                    .collect();
                for source in split(from)
                    .iter()
                    .filter(|words| (1..=MAX_PHRASE).contains(&words.len()))
                {
                    let others = targets.iter().filter(|target| *target != source).cloned();
                    known.entry(phrase_key(source)).or_default().extend(others);
                }
            }
        }
        Self { phrases }
    }

    /// The longest phrase at the start of `words` that has synonyms: its length, and the synonyms.
    pub(crate) fn find(&self, language: &str, words: &[Compound]) -> Option<(usize, &[Vec<Word>])> {
        let known = self.phrases.get(language)?;
        (1..=MAX_PHRASE.min(words.len())).rev().find_map(|length| {
            let found = known.get(&phrase_key(
                words[..length].iter().flat_map(|compound| &compound.parts),
            ))?;
            Some((length, found.as_slice()))
        })
    }
}

/// Says what is wrong with a rule.
pub(crate) fn check(rule: &str) -> Result<(), Message> {
    let (from, to) = rule.split_once("=>").unwrap_or((rule, ""));
    let is_list = |list: &str| list.split(',').all(|text| !text.trim().is_empty());
    let is_one_way = rule.contains("=>");
    match () {
        () if rule.len() > 500 => Err(messages::synonym_rule_too_long()),
        () if !is_list(from) || (is_one_way && !is_list(to)) => {
            Err(messages::invalid_synonym_rule())
        }
        () if !is_one_way && !from.contains(',') => Err(messages::too_few_synonyms()),
        () => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rules_work_in_both_directions_or_one() {
        let rules = ["sofa, couch, love seat", "pants => trousers"]
            .map(str::to_owned)
            .to_vec();
        let synonyms = Synonyms::new(&HashMap::from([("en".to_owned(), rules)]), "en");
        let analyzer = Analyzer::new(&["en"]);
        let find = |text: &str| {
            let found = synonyms.find("en", &analyzer.words(text));
            found.map(|(length, found)| (length, found.iter().map(phrase_key).collect::<Vec<_>>()))
        };
        assert_eq!(
            find("love seats blue"),
            Some((2, vec!["sofa".to_owned(), "couch".to_owned()]))
        );
        assert_eq!(find("pants"), Some((1, vec!["trouser".to_owned()])));
        assert_eq!(find("trousers"), None);
        assert_eq!(find("love"), None);
        assert!(check("sofa, couch").is_ok() && check("a => b, c").is_ok());
        assert!(check("sofa").is_err() && check("sofa,").is_err() && check("=> b").is_err());
    }
}
