//! German and Dutch compounds in the titles of a shop that has another language. Merchants also
//! import such titles before they have chosen their language. Pure.

use std::sync::LazyLock;

use super::{
    analyzer::{Analyzer, Terms, Word},
    heads::has_compounds,
};

const LANGUAGES: [&str; 2] = ["de", "nl"];

/// Marks the stem of such a last word. No other stem begins so.
const MARK: char = '=';

/// Shortest compound, in letters: `Wanduhr`.
const MIN_LETTERS: usize = 7;

/// No table is in `portable`, and no ring in `watering`.
const ENGLISH_ENDINGS: [&str; 7] = ["able", "ible", "ing", "ings", "less", "ment", "tion"];

static ANALYZER: LazyLock<Analyzer> = LazyLock::new(|| Analyzer::new(&LANGUAGES));

/// Returns whether a language such as `de-CH` is German or Dutch.
pub(crate) fn is_spoken_in(language: &str) -> bool {
    LANGUAGES.contains(&language.split(['-', '_']).next().unwrap_or_default())
}

/// Adds the last words of the compounds in a title. `own`: for the language of the shop.
pub(super) fn add(own: &Analyzer, title: &str, terms: &mut Terms) {
    if own.codes().any(has_compounds) {
        return;
    }
    let can_be_compound = |word: &&str| {
        let word = word.to_lowercase();
        word.chars().count() >= MIN_LETTERS
            && !ENGLISH_ENDINGS.iter().any(|ending| word.ends_with(ending))
    };
    let words = title.split(|c: char| !c.is_alphabetic());
    for word in words.filter(can_be_compound) {
        let compounds = ANALYZER.words(word);
        let parts = compounds.iter().flat_map(|compound| &compound.parts);
        for stem in parts.flat_map(|part| ANALYZER.heads(part)) {
            terms.parts.push(MARK);
            terms.parts.push_str(&stem);
            terms.parts.push(' ');
        }
    }
}

/// The terms of compounds that end in a word.
pub(crate) fn terms(word: &Word) -> Vec<String> {
    let stems = ANALYZER.word(&word.written).stems;
    stems.iter().map(|stem| format!("{MARK}{stem}")).collect()
}
