//! Splits texts and queries into words. Pure.

use std::collections::BTreeSet;

use frostem::Stemmer;
use unicode_normalization::char::is_combining_mark;

use super::{
    heads::heads,
    letters::{latin, lower, plain, spelled_out},
    plurals::singular,
    segments,
};

/// Letters of a word that count. The rest of a longer one is ignored.
const MAX_WORD: usize = 60;

/// Words with a digit and at least this number of characters are model numbers, such as `1000xm5`.
const MIN_CODE: usize = 5;

/// Units of measurement with their base unit, and the number of base units in thousandths.
const UNITS: [(&str, &str, u64); 21] = [
    ("ml", "ml", 1_000),
    ("cl", "ml", 10_000),
    ("dl", "ml", 100_000),
    ("l", "ml", 1_000_000),
    ("liter", "ml", 1_000_000),
    ("litre", "ml", 1_000_000),
    ("mg", "g", 1),
    ("g", "g", 1_000),
    ("kg", "g", 1_000_000),
    ("mm", "mm", 1_000),
    ("cm", "mm", 10_000),
    ("m", "mm", 1_000_000),
    ("inch", "inch", 1_000),
    ("inches", "inch", 1_000),
    ("oz", "oz", 1_000),
    ("lb", "oz", 16_000),
    ("lbs", "oz", 16_000),
    ("w", "w", 1_000),
    ("kw", "w", 1_000_000),
    ("gb", "gb", 1_000),
    ("tb", "gb", 1_000_000),
];

/// A word of a query.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Word {
    /// In lower case, without accents.
    pub(crate) text: String,
    /// In lower case, with accents.
    pub(crate) written: String,
    /// The stem in each of the analyzer's languages. A model number has none.
    pub(crate) stems: Vec<String>,
}

impl Word {
    pub(crate) fn is_code(&self) -> bool {
        self.stems.is_empty()
    }
}

/// Parts that only a hyphen or the like separates, such as `wh-1000xm5`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Compound {
    pub(crate) parts: Vec<Word>,
    /// All parts as one word, if there are several. For a name with signs, such as `c++`, the name
    /// without them.
    pub(crate) joined: Option<Word>,
}

/// Signs that belong to short names: `C++`, `C#`, `A+`.
const SIGNS: [char; 2] = ['+', '#'];

/// Longest name, in letters, to which such signs belong. In `Disney+`, they add nothing.
const MAX_SIGNED: usize = 2;

/// The words of a product, separated by spaces, as the search index wants them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Terms {
    pub(crate) words: String,
    pub(crate) stems: String,
    pub(crate) codes: String,
    /// Parts of words, as [`Analyzer::add_with_parts`] writes them.
    pub(crate) parts: String,
}

impl Terms {
    pub(super) fn append(&mut self, more: &Self) {
        self.words.push_str(&more.words);
        self.stems.push_str(&more.stems);
        self.codes.push_str(&more.codes);
        self.parts.push_str(&more.parts);
    }
}

/// Marks the stem of the last word of a compound: `-lamp` for `tischlampe`. No other stem begins so.
pub(crate) const HEAD: char = '-';

/// Marks two neighbouring letters of a script without spaces.
pub(crate) const PAIR: char = '~';

/// Stems words of one or more languages.
#[derive(Clone)]
pub(crate) struct Analyzer {
    languages: Vec<Language>,
}

#[derive(Clone)]
struct Language {
    /// Such as `de`, also for `de-CH`.
    code: String,
    /// `None` if the words of the language match only exactly.
    stemmer: Option<Stemmer>,
}

impl Language {
    fn new(code: &str) -> Self {
        let code = code.split(['-', '_']).next().unwrap_or_default();
        let code = match code.to_ascii_lowercase().as_str() {
            "nb" | "nn" => "no".to_owned(),
            other => other.to_owned(),
        };
        Self {
            stemmer: Stemmer::try_from_name(&code).ok(),
            code,
        }
    }

    fn stem(&self, word: &str) -> Option<String> {
        let stemmer = self.stemmer?;
        Some(stemmer.stem(&singular(&self.code, word)).into_owned())
    }
}

impl Analyzer {
    /// Languages are codes such as `de`. Words of an unknown language have no stems, so they match
    /// only exactly.
    pub(crate) fn new(languages: &[&str]) -> Self {
        let mut known: Vec<Language> = Vec::new();
        for language in languages.iter().map(|code| Language::new(code)) {
            if known.iter().all(|other| other.code != language.code) {
                known.push(language);
            }
        }
        Self { languages: known }
    }

    /// The codes of its languages.
    pub(super) fn codes(&self) -> impl Iterator<Item = &str> {
        self.languages.iter().map(|language| language.code.as_str())
    }

    /// Adds the words of a product's text.
    pub(crate) fn add(&self, text: &str, terms: &mut Terms) {
        self.add_words(&self.words(text), terms);
    }

    fn add_words(&self, words: &[Compound], terms: &mut Terms) {
        for Compound { parts, joined } in words {
            for word in parts.iter().chain(joined) {
                if word.is_code() {
                    push(&mut terms.codes, &word.text);
                    continue;
                }
                push(&mut terms.words, &word.text);
                word.stems
                    .iter()
                    .for_each(|stem| push(&mut terms.stems, stem));
                // Also `tuer` for `tür`.
                if let Some(text) = spelled_out(&word.written) {
                    push(&mut terms.words, &text);
                    self.stems(&text)
                        .iter()
                        .filter(|stem| !word.stems.contains(stem))
                        .for_each(|stem| push(&mut terms.stems, stem));
                }
            }
        }
    }

    /// Adds the words of a title or the like, and the parts of them that shoppers may mean too: the
    /// last words of compounds, and pairs of letters.
    pub(crate) fn add_with_parts(&self, text: &str, terms: &mut Terms) {
        let words = self.words(text);
        self.add_words(&words, terms);
        for Compound { parts, .. } in &words {
            for word in parts.iter().filter(|word| !word.is_code()) {
                for stem in self.heads(word) {
                    terms.parts.push(HEAD);
                    push(&mut terms.parts, &stem);
                }
                if let Some(sign) = segments::last_sign(&word.text) {
                    terms.parts.push(PAIR);
                    push(&mut terms.parts, sign.encode_utf8(&mut [0; 4]));
                }
            }
        }
        if segments::has_no_spaces(text) {
            for run in runs(text).iter().flatten() {
                for pair in segments::pairs(&plain(run)) {
                    terms.parts.push(PAIR);
                    push(&mut terms.parts, &pair);
                }
            }
        }
    }

    /// Stems of the last words of a compound.
    pub(super) fn heads(&self, word: &Word) -> BTreeSet<String> {
        let mut stems = BTreeSet::new();
        for language in &self.languages {
            for head in heads(&word.written, &language.code) {
                let spellings = [Some(plain(head)), spelled_out(head)];
                stems.extend(
                    spellings
                        .into_iter()
                        .flatten()
                        .map(|head| language.stem(&head).unwrap_or(head)),
                );
            }
        }
        stems
    }

    /// Splits a text into words.
    pub(crate) fn words(&self, text: &str) -> Vec<Compound> {
        let compounds = compounds(text);
        let mut words = Vec::new();
        let mut at = 0;
        while let Some(parts) = compounds.get(at) {
            at += 1;
            if let [number] = &parts[..] {
                let next = compounds.get(at).and_then(|next| next.first());
                let split = number
                    .find(|c: char| c.is_alphabetic())
                    .unwrap_or(number.len());
                let measured = match number.split_at(split) {
                    (number, "") => next
                        .and_then(|unit| measure(number, unit))
                        .inspect(|_| at += 1),
                    (number, unit) => measure(number, unit),
                };
                if let Some(text) = measured {
                    words.push(Compound {
                        parts: vec![Word {
                            stems: vec![text.clone()],
                            written: text.clone(),
                            text,
                        }],
                        joined: None,
                    });
                    continue;
                }
            }
            let joined = match &parts[..] {
                [name] if name.ends_with(SIGNS) => Some(name.trim_end_matches(SIGNS).to_owned()),
                [_] => None,
                _ => Some(parts.concat()).filter(|joined| joined.chars().count() <= MAX_WORD),
            };
            let parts = parts.iter().map(|part| self.word(part)).collect();
            words.push(Compound {
                parts,
                joined: joined.map(|joined| self.word(&joined)),
            });
        }
        words
    }

    /// Analyzes a word in lower case.
    pub(crate) fn word(&self, written: &str) -> Word {
        let mut text = plain(written);
        let has_digit = text.bytes().any(|byte| byte.is_ascii_digit());
        if has_digit {
            text = latin(text);
        }
        let is_code = has_digit && text.chars().count() >= MIN_CODE;
        Word {
            stems: if is_code {
                Vec::new()
            } else {
                self.stems(&text)
            },
            written: written.to_owned(),
            text,
        }
    }

    /// The stem in each language, or the word if none has one.
    fn stems(&self, text: &str) -> Vec<String> {
        let stems = self
            .languages
            .iter()
            .filter_map(|language| language.stem(text));
        let mut stems: Vec<String> = stems.collect();
        stems.dedup();
        if stems.is_empty() {
            stems.push(text.to_owned());
        }
        stems
    }
}

fn push(list: &mut String, word: &str) {
    list.push_str(word);
    list.push(' ');
}

/// `500ml` for `0.5` and `l`.
fn measure(number: &str, unit: &str) -> Option<String> {
    let (_, base, factor) = UNITS.iter().find(|(name, ..)| *name == unit)?;
    let (whole, decimals) = number.split_once('.').unwrap_or((number, ""));
    let decimals = format!("{:0<3}", decimals.get(..3.min(decimals.len()))?);
    let thousandths = whole
        .parse::<u64>()
        .ok()?
        .checked_mul(1_000)?
        .checked_add(decimals.parse().ok()?)?;
    let total = thousandths.checked_mul(*factor)?;
    let whole = total / 1_000_000;
    let rest = total % 1_000_000;
    let decimals = format!("{rest:06}");
    let decimals = decimals.trim_end_matches('0');
    Some(if rest == 0 {
        format!("{whole}{base}")
    } else {
        format!("{whole}.{decimals}{base}")
    })
}

/// Returns the text in lower case, without accents.
pub(crate) fn fold(text: &str) -> String {
    plain(&lower(text))
}

/// The runs of a text, with the words of scripts without spaces.
fn compounds(text: &str) -> Vec<Vec<String>> {
    let runs = runs(text);
    if !segments::has_no_spaces(text) {
        return runs;
    }
    let mut compounds = Vec::new();
    for run in runs {
        if run.iter().any(|part| segments::has_no_spaces(part)) {
            let words = run.iter().flat_map(|part| segments::split(part));
            compounds.extend(words.map(|word| vec![word.to_owned()]));
        } else {
            compounds.push(run);
        }
    }
    compounds
}

/// Runs of letters and digits, grouped if a single hyphen, slash or the like separates them.
fn runs(text: &str) -> Vec<Vec<String>> {
    // People type `120x180` for `120×180`.
    let lower = lower(text).replace('×', "x");
    let mut all = Vec::new();
    let mut parts = Vec::new();
    let mut word = String::new();
    let mut connector = None;
    for c in lower.chars().chain([' ']) {
        if is_invisible(c) {
            continue;
        }
        if c.is_alphanumeric() || (is_combining_mark(c) && !word.is_empty()) {
            if word.ends_with(SIGNS) && connector.is_none() {
                parts.push(std::mem::take(&mut word));
                all.push(std::mem::take(&mut parts));
            }
            match connector.take() {
                // `0.5`, and `1,5` in many languages.
                Some('.' | ',')
                    if word.bytes().all(|byte| byte.is_ascii_digit()) && c.is_ascii_digit() =>
                {
                    word.push('.')
                }
                // `men's`, but two words in `l'eau`.
                Some('\'' | '’') if word.chars().count() > 2 => {}
                Some('\'' | '’' | ',') => {
                    parts.push(std::mem::take(&mut word));
                    all.push(std::mem::take(&mut parts));
                }
                Some(_) => parts.push(std::mem::take(&mut word)),
                None => {}
            }
            word.push(c);
        } else if connector.is_none() && SIGNS.contains(&c) && is_short_name(&word) {
            word.push(c);
        } else if connector.is_none() && !word.is_empty() && "-/._'’,".contains(c) {
            connector = Some(c);
        } else if !word.is_empty() {
            connector = None;
            parts.push(std::mem::take(&mut word));
            all.push(std::mem::take(&mut parts));
        }
    }
    for part in all.iter_mut().flatten() {
        if let Some((end, _)) = part.char_indices().nth(MAX_WORD) {
            part.truncate(end);
        }
    }
    all
}

fn is_short_name(word: &str) -> bool {
    let name = word.trim_end_matches(SIGNS);
    (1..=MAX_SIGNED).contains(&name.chars().count()) && name.chars().all(char::is_alphabetic)
}

/// Marks that direct the text or its line breaks, as copied from messages and web pages. The space
/// without width is none of them: it separates words.
fn is_invisible(c: char) -> bool {
    matches!(
        c,
        '\u{ad}' | '\u{34f}' | '\u{61c}' | '\u{200c}'..='\u{200f}' | '\u{202a}'..='\u{202e}'
            | '\u{2060}'..='\u{206f}' | '\u{fe00}'..='\u{fe0f}' | '\u{feff}'
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn terms(language: &str, text: &str) -> Terms {
        let mut terms = Terms::default();
        Analyzer::new(&[language]).add(text, &mut terms);
        terms
    }

    #[test]
    fn words_have_stems_and_no_accents() {
        assert_eq!(terms("en", "Café Lamps, men's").words, "cafe lamps mens ");
        assert_eq!(terms("en", "Lamps knives").stems, "lamp knife ");
        assert_eq!(
            terms("de", "Große Gästehandtücher").stems,
            "gross gastehandtuch "
        );
        assert_eq!(terms("xx", "Lamps").stems, "lamps ");
        assert_eq!(terms("fr", "L'eau").words, "l eau ");
    }

    #[test]
    fn measures_have_one_form() {
        for text in ["500 ml", "500ml", "0.5 l", "0,5 L", "50 cl"] {
            assert!(
                terms("en", text).stems.contains("500ml"),
                "{text}: {:?}",
                terms("en", text)
            );
        }
        assert_eq!(terms("en", "1.5 kg").stems, "1500g ");
        assert_eq!(terms("en", "250 mg").stems, "0.25g ");
        assert_eq!(terms("en", "4 people").words, "4 people ");
    }

    #[test]
    fn short_names_keep_their_signs() {
        assert_eq!(terms("en", "C++, C# and C").words, "c++ c c# c and c ");
        assert_eq!(terms("en", "Disney+ #1 5+").words, "disney 1 5 ");
        assert_eq!(terms("en", "A+B c++11").words, "a+ a b c++ c 11 ");
    }

    #[test]
    fn model_numbers_are_codes() {
        let terms = terms("en", "Headphones WH-1000XM5");
        assert_eq!(terms.words.as_str(), "headphones wh ");
        assert_eq!(terms.codes.as_str(), "1000xm5 wh1000xm5 ");
        let query = Analyzer::new(&["en"]).words("t-shirt");
        assert_eq!(query.len(), 1);
        assert_eq!(query[0].parts.len(), 2);
        assert_eq!(query[0].joined.as_ref().unwrap().text.as_str(), "tshirt");
    }
}
