//! Caches the analyzed terms of words, because products repeat most of them. Pure.

use std::collections::HashMap;

use super::{
    analyzer::{Analyzer, Terms},
    foreign,
    segments::has_no_spaces,
};

/// Words of one memory, which then has about 5 MB. A full one begins again.
const MAX_WORDS: usize = 20_000;

/// Longer pieces of a text rarely occur again.
const MAX_BYTES: usize = 40;

/// Gives the same terms as its [`Analyzer`], in less time.
pub(crate) struct KnownWords {
    analyzer: Analyzer,
    plain: Memory,
    with_parts: Memory,
    foreign: Memory,
}

impl KnownWords {
    pub(crate) fn new(language: &str) -> Self {
        Self {
            analyzer: Analyzer::new(&[language]),
            plain: Memory::default(),
            with_parts: Memory::default(),
            foreign: Memory::default(),
        }
    }

    pub(super) fn add(&mut self, text: &str, terms: &mut Terms) {
        self.plain.add(&self.analyzer, Analyzer::add, text, terms);
    }

    pub(super) fn add_with_parts(&mut self, text: &str, terms: &mut Terms) {
        self.with_parts
            .add(&self.analyzer, Analyzer::add_with_parts, text, terms);
    }

    pub(super) fn add_foreign(&mut self, title: &str, terms: &mut Terms) {
        self.foreign.add(&self.analyzer, foreign::add, title, terms);
    }
}

#[derive(Default)]
struct Memory(HashMap<Box<str>, Terms>);

impl Memory {
    fn add(
        &mut self,
        analyzer: &Analyzer,
        analyze: fn(&Analyzer, &str, &mut Terms),
        text: &str,
        terms: &mut Terms,
    ) {
        if has_no_spaces(text) {
            return analyze(analyzer, text, terms);
        }
        for piece in pieces(text) {
            if piece.len() > MAX_BYTES {
                analyze(analyzer, piece, terms);
            } else if let Some(known) = self.0.get(piece) {
                terms.append(known);
            } else {
                let mut new = Terms::default();
                analyze(analyzer, piece, &mut new);
                terms.append(&new);
                if self.0.len() == MAX_WORDS {
                    self.0.clear();
                }
                self.0.insert(piece.into(), new);
            }
        }
    }
}

/// Cuts a text after each word that cannot be a number, because a unit belongs to its number.
fn pieces(text: &str) -> impl Iterator<Item = &str> {
    let ends_piece = |word: &str| {
        word.is_ascii()
            && word.bytes().any(|byte| byte.is_ascii_alphabetic())
            && !word.bytes().any(|byte| byte.is_ascii_digit())
    };
    let mut rest = text;
    std::iter::from_fn(move || {
        let mut end = 0;
        for word in rest.split_inclusive(' ') {
            end += word.len();
            if ends_piece(word) {
                break;
            }
        }
        let piece;
        (piece, rest) = rest.split_at(end);
        (end > 0).then_some(piece)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const WORDS: [&str; 16] = [
        "Lamps",
        "500",
        "ml",
        "0,5",
        "-",
        "",
        "C++",
        "WH-1000XM5",
        "Tür",
        "５",
        "Tischlampe",
        "men's",
        "ca.3",
        "l",
        "東京タワー",
        "\u{301}a",
    ];

    #[test]
    fn known_words_have_the_same_terms_in_any_neighbourhood() {
        for language in ["en", "de"] {
            let analyzer = Analyzer::new(&[language]);
            let mut known = KnownWords::new(language);
            for nth in 0..WORDS.len().pow(3) {
                let word = |place| WORDS[nth / WORDS.len().pow(place) % WORDS.len()];
                let text = [0, 1, 2].map(word).join(" ");
                let mut expected = Terms::default();
                analyzer.add(&text, &mut expected);
                analyzer.add_with_parts(&text, &mut expected);
                foreign::add(&analyzer, &text, &mut expected);
                let mut terms = Terms::default();
                known.add(&text, &mut terms);
                known.add_with_parts(&text, &mut terms);
                known.add_foreign(&text, &mut terms);
                assert_eq!(terms, expected, "{text:?}");
            }
        }
    }

    #[test]
    fn the_memory_has_a_limit() {
        let mut known = KnownWords::new("en");
        for nth in 0..=MAX_WORDS {
            known.add(&nth.to_string(), &mut Terms::default());
        }
        assert_eq!(known.plain.0.len(), 1);
    }
}
