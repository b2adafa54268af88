//! Turns the words of a search into queries, from exact matches to similar ones.

use std::collections::{BTreeSet, HashMap};

use catalog_api::Matched;
use tantivy::{
    Term,
    collector::Count,
    query::{AllQuery, BooleanQuery, FuzzyTermQuery, Query, TermQuery},
    schema::{Field, IndexRecordOption},
};

use crate::documents::{
    Analyzer, Compound, HEAD, PAIR, Snapshot, Word, continues, foreign, is_stop_word, pairs,
};

/// Words of a search that count, without those that only connect others. The search ignores the rest.
const MAX_WORDS: usize = 8;

/// The most frequent terms that a prefix stands for.
const PREFIX_TERMS: usize = 50;

/// The most frequent terms that a word with a typo may mean.
const SIMILAR_TERMS: usize = 10;

/// Limit of the terms that one word is compared with, in each segment.
const MAX_SCANNED: usize = 10_000;

/// The stages of a search. It stops at the first one that finds something.
pub(crate) const STAGES: [Matched; 4] = [
    Matched::Words,
    Matched::Beginnings,
    Matched::Similar,
    Matched::Descriptions,
];

/// One word, or several that belong together. The product has all words of one alternative.
struct Slot {
    alternatives: Vec<Vec<Word>>,
    /// The word, if the slot has only one.
    typed: Option<Word>,
    /// Terms of compounds that end in such a word.
    compounds: Vec<Term>,
}

impl Slot {
    fn new(snapshot: &Snapshot, alternatives: Vec<Vec<Word>>, typed: Option<Word>) -> Self {
        let words = alternatives.iter().filter_map(|words| match &words[..] {
            [word] => Some(word),
            _ => None,
        });
        let compounds = words.flat_map(|word| compounds(snapshot, word)).collect();
        Self {
            alternatives,
            typed,
            compounds,
        }
    }
}

/// The words of a search.
pub(crate) struct TextQuery {
    slots: Vec<Slot>,
}

fn term(field: Field, text: &str) -> Box<dyn Query> {
    exactly(Term::from_field_text(field, text))
}

pub(super) fn exactly(term: Term) -> Box<dyn Query> {
    Box::new(TermQuery::new(term, IndexRecordOption::Basic))
}

pub(super) fn any(mut queries: Vec<Box<dyn Query>>) -> Box<dyn Query> {
    if queries.len() == 1 {
        queries.remove(0)
    } else {
        Box::new(BooleanQuery::union(queries))
    }
}

pub(crate) fn all(mut queries: Vec<Box<dyn Query>>) -> Box<dyn Query> {
    match queries.len() {
        0 => Box::new(AllQuery),
        1 => queries.remove(0),
        _ => Box::new(BooleanQuery::intersection(queries)),
    }
}

/// Shortest word that may have a typo.
const MIN_SIMILAR: usize = 5;

/// The typos that a word may have. One with four letters may lack one.
fn distance(word: &Word) -> u8 {
    match word.text.chars().count() {
        _ if word.is_code() => 0,
        9.. => 2,
        4.. => 1,
        _ => 0,
    }
}

impl TextQuery {
    pub(crate) fn parse(snapshot: &Snapshot, text: &str, language: &str) -> Self {
        let analyzer = Analyzer::new(&[language, &snapshot.state.language]);
        let words = analyzer.words(text);
        let connects = |word: &Compound| match &word.parts[..] {
            [word] => is_stop_word(language, &word.written),
            _ => false,
        };
        // Otherwise, a lamp with a shade needs the word "with" in its title.
        let can_skip = !words.iter().all(connects);
        let mut slots = Vec::new();
        let mut rest = &words[..];
        let mut last = None;
        while let Some(first) = rest.first().filter(|_| slots.len() < MAX_WORDS) {
            if can_skip && connects(first) && snapshot.synonyms.find(language, rest).is_none() {
                rest = &rest[1..];
                last = first.parts.first().filter(|_| rest.is_empty());
                continue;
            }
            let (length, mut slot) = slot(snapshot, &analyzer, first, rest, language);
            if let Some(word) = &slot.typed
                && (foreign::is_spoken_in(language) || looks_foreign(snapshot, word))
            {
                slot.compounds.extend(foreign_compounds(snapshot, word));
            }
            slots.push(slot);
            rest = &rest[length..];
        }
        let mut query = Self { slots };
        // The last word connects nothing: it names the product in `vitamin a`, if there is such a one.
        if let Some(word) = last {
            let alternatives = vec![vec![word.clone()]];
            let slot = Slot::new(snapshot, alternatives, Some(word.clone()));
            query.slots.push(slot);
            if !query.finds_words(snapshot) {
                query.slots.pop();
            }
        }
        query
    }

    /// Returns whether a product has all words themselves.
    fn finds_words(&self, snapshot: &Snapshot) -> bool {
        let slots = self.slots.iter().map(|slot| any(slot.exact(snapshot)));
        let found = snapshot.searcher.search(&*all(slots.collect()), &Count);
        found.is_ok_and(|count| count > 0)
    }

    /// The products with the words themselves, if there may be others with compounds of them.
    pub(crate) fn without_compounds(&self, snapshot: &Snapshot) -> Option<Box<dyn Query>> {
        let slots = self.slots.iter().map(|slot| any(slot.exact(snapshot)));
        self.slots
            .iter()
            .any(|slot| !slot.compounds.is_empty())
            .then(|| all(slots.collect()))
    }

    /// The query of a stage. `None` if it can find nothing more than the stage before.
    pub(crate) fn stage(&self, snapshot: &Snapshot, stage: Matched) -> Option<Box<dyn Query>> {
        let mut has_more = stage == Matched::Words;
        let last = self.slots.len().checked_sub(1)?;
        let mut queries = Vec::new();
        for (nth, slot) in self.slots.iter().enumerate() {
            let mut options = slot.exact(snapshot);
            options.extend(slot.compounds.iter().cloned().map(exactly));
            let before = options.len();
            if let Some(word) = &slot.typed {
                match stage {
                    Matched::Words => {}
                    Matched::Beginnings => {
                        options.extend(with_pairs(snapshot, word));
                        if !is_known(snapshot, word) {
                            let compounds = foreign_compounds(snapshot, word);
                            options.extend(compounds.into_iter().map(exactly));
                        }
                        if nth == last {
                            options.extend(with_prefix(snapshot, word));
                        }
                    }
                    Matched::Similar => options.extend(similar(snapshot, word)),
                    Matched::Descriptions => {
                        options.extend(
                            word.stems
                                .iter()
                                .map(|stem| term(snapshot.fields.description, stem)),
                        );
                    }
                }
            }
            has_more |= options.len() > before;
            queries.push(any(options));
        }
        has_more.then(|| all(queries))
    }
}

impl Slot {
    /// The words themselves, without compounds.
    fn exact(&self, snapshot: &Snapshot) -> Vec<Box<dyn Query>> {
        let words =
            |words: &Vec<Word>| all(words.iter().map(|word| exact(snapshot, word)).collect());
        self.alternatives.iter().map(words).collect()
    }
}

fn exact(snapshot: &Snapshot, word: &Word) -> Box<dyn Query> {
    let fields = &snapshot.fields;
    if word.is_code() {
        return any(vec![
            term(fields.code, &word.text),
            term(fields.sku, &word.text),
        ]);
    }
    any(word
        .stems
        .iter()
        .map(|stem| term(fields.stem, stem))
        .collect())
}

/// Finds the synonyms, joins and splits of the next words. Returns how many words the slot has.
fn slot(
    snapshot: &Snapshot,
    analyzer: &Analyzer,
    first: &Compound,
    rest: &[Compound],
    language: &str,
) -> (usize, Slot) {
    let parts = |compounds: &[Compound]| {
        compounds
            .iter()
            .flat_map(|compound| compound.parts.clone())
            .collect::<Vec<Word>>()
    };
    if let Some((length, synonyms)) = snapshot.synonyms.find(language, rest) {
        let alternatives = [parts(&rest[..length])]
            .into_iter()
            .chain(synonyms.iter().cloned())
            .collect();
        let typed = rest[0]
            .parts
            .first()
            .filter(|_| length == 1 && rest[0].joined.is_none())
            .cloned();
        return (length, Slot::new(snapshot, alternatives, typed));
    }
    // `C++` is not `C`, if the products have both.
    if let ([name], Some(_)) = (&first.parts[..], &first.joined)
        && is_known(snapshot, name)
    {
        let alternatives = vec![vec![name.clone()]];
        return (1, Slot::new(snapshot, alternatives, Some(name.clone())));
    }
    if let Some(joined) = &first.joined {
        let alternatives = vec![first.parts.clone(), vec![joined.clone()]];
        return (1, Slot::new(snapshot, alternatives, Some(joined.clone())));
    }
    let Some(word) = first.parts.first() else {
        return (1, Slot::new(snapshot, Vec::new(), None));
    };
    // `over shirt` also means `overshirt`.
    if let Some(next) = rest
        .get(1)
        .filter(|next| next.joined.is_none())
        .and_then(|next| next.parts.first())
    {
        let joined = analyzer.word(&format!("{}{}", word.text, next.text));
        // So does `iphone 15` mean the model `iphone15`.
        let is_model = is_used(
            snapshot,
            &Term::from_field_text(snapshot.fields.code, &joined.text),
        );
        if !word.is_code() && !next.is_code() && (is_model || is_known(snapshot, &joined)) {
            let alternatives = vec![vec![word.clone(), next.clone()], vec![joined]];
            return (2, Slot::new(snapshot, alternatives, None));
        }
    }
    let mut alternatives = vec![vec![word.clone()]];
    if !word.is_code() && !is_known(snapshot, word) {
        alternatives.extend(split(snapshot, analyzer, word));
        alternatives.extend(in_other_language(snapshot, word).map(|word| vec![word]));
    }
    (1, Slot::new(snapshot, alternatives, Some(word.clone())))
}

/// The word as another language of the shop has it. A German word is unknown on English pages.
fn in_other_language(snapshot: &Snapshot, word: &Word) -> Option<Word> {
    let languages = snapshot.state.shop.languages.iter().map(String::as_str);
    let word = Analyzer::new(&languages.collect::<Vec<_>>()).word(&word.written);
    is_known(snapshot, &word).then_some(word)
}

/// Terms of words that end in this one, such as `-lamp` for `Tischlampe`. Korean and Japanese also
/// join a word with the next one.
fn compounds(snapshot: &Snapshot, word: &Word) -> Vec<Term> {
    let field = snapshot.fields.stem;
    let mut terms: Vec<Term> = word
        .stems
        .iter()
        .map(|stem| Term::from_field_text(field, &format!("{HEAD}{stem}")))
        .filter(|term| is_used(snapshot, term))
        .collect();
    if continues(&word.text, None) {
        let longer = completions(snapshot, field, &word.text, PREFIX_TERMS);
        let longer = longer
            .iter()
            .filter(|longer| continues(&word.text, Some(longer)));
        terms.extend(longer.map(|longer| Term::from_field_text(field, longer)));
    }
    terms
}

/// Terms of German and Dutch compounds that end in this word, in a shop of another language.
fn foreign_compounds(snapshot: &Snapshot, word: &Word) -> Vec<Term> {
    let terms = foreign::terms(word).into_iter();
    let terms = terms.map(|text| Term::from_field_text(snapshot.fields.stem, &text));
    terms.filter(|term| is_used(snapshot, term)).collect()
}

/// Shortest word that is taken for one of another language. Shorter ones are mostly beginnings.
const MIN_FOREIGN: usize = 5;

/// Returns whether no product has a word such as `lampe` itself, nor as an English singular. A
/// search for `board` must find no cupboard.
fn looks_foreign(snapshot: &Snapshot, word: &Word) -> bool {
    let is_word =
        |text: &str| is_used(snapshot, &Term::from_field_text(snapshot.fields.word, text));
    word.text.chars().count() >= MIN_FOREIGN
        && !is_word(&word.text)
        && !is_word(&format!("{}s", word.text))
        && !word.text.strip_suffix('s').is_some_and(is_word)
}

fn is_used(snapshot: &Snapshot, term: &Term) -> bool {
    snapshot
        .searcher
        .doc_freq(term)
        .is_ok_and(|count| count > 0)
}

fn is_known(snapshot: &Snapshot, word: &Word) -> bool {
    word.stems
        .iter()
        .any(|stem| is_used(snapshot, &Term::from_field_text(snapshot.fields.stem, stem)))
}

/// `tablecloth` also means `table cloth`, if the products have both words.
fn split(snapshot: &Snapshot, analyzer: &Analyzer, word: &Word) -> Option<Vec<Word>> {
    // Three letters, or one of Korean.
    let cuts = word
        .text
        .char_indices()
        .map(|(at, _)| at)
        .filter(|at| *at >= 3 && word.text.len() - at >= 3);
    cuts.map(|at| word.text.split_at(at))
        .map(|(left, right)| vec![analyzer.word(left), analyzer.word(right)])
        .find(|parts| {
            parts
                .iter()
                .all(|part| !part.is_code() && is_known(snapshot, part))
        })
}

/// The most frequent terms among `found`.
fn most_frequent(found: HashMap<String, u64>, count: usize) -> Vec<String> {
    let mut terms: Vec<(u64, String)> = found
        .into_iter()
        .map(|(term, frequency)| (frequency, term))
        .collect();
    terms.sort_unstable_by(|a, b| b.cmp(a));
    terms
        .into_iter()
        .take(count)
        .map(|(_, term)| term)
        .collect()
}

/// Terms that begin with a word, the most frequent first.
pub(crate) fn completions(
    snapshot: &Snapshot,
    field: Field,
    prefix: &str,
    count: usize,
) -> Vec<String> {
    let mut found: HashMap<String, u64> = HashMap::new();
    for segment in snapshot.searcher.segment_readers() {
        let Ok(index) = segment.inverted_index(field) else {
            continue;
        };
        let Ok(mut terms) = index.terms().range().ge(prefix).into_stream() else {
            continue;
        };
        for _ in 0..MAX_SCANNED {
            if !terms.advance() || !terms.key().starts_with(prefix.as_bytes()) {
                break;
            }
            *found
                .entry(String::from_utf8_lossy(terms.key()).into_owned())
                .or_default() += u64::from(terms.value().doc_freq);
        }
    }
    most_frequent(found, count)
}

/// Products with all pairs of letters of the word, if its script has no spaces.
fn with_pairs(snapshot: &Snapshot, word: &Word) -> Option<Box<dyn Query>> {
    let pairs = pairs(&word.text);
    let terms = pairs
        .iter()
        .map(|pair| term(snapshot.fields.stem, &format!("{PAIR}{pair}")));
    (!pairs.is_empty()).then(|| all(terms.collect()))
}

fn with_prefix(snapshot: &Snapshot, word: &Word) -> Vec<Box<dyn Query>> {
    let mut queries = Vec::new();
    let fields = &snapshot.fields;
    let in_compound = format!("{HEAD}{}", word.text);
    for (field, prefix) in [
        (fields.word, &word.text),
        (fields.code, &word.text),
        (fields.stem, &in_compound),
    ] {
        queries.extend(
            completions(snapshot, field, prefix, PREFIX_TERMS)
                .iter()
                .map(|text| term(field, text)),
        );
    }
    queries
}

/// Words with up to two typos. The first letter must be right, or each word would have hundreds of
/// neighbours.
fn similar(snapshot: &Snapshot, word: &Word) -> Vec<Box<dyn Query>> {
    let field = snapshot.fields.word;
    let distance = distance(word);
    if distance == 0 {
        return Vec::new();
    }
    let mut found: HashMap<String, u64> = HashMap::new();
    for segment in snapshot.searcher.segment_readers() {
        let Ok(index) = segment.inverted_index(field) else {
            continue;
        };
        let Ok(typo) =
            FuzzyTermQuery::new(Term::from_field_text(field, &word.text), distance, true)
                .automaton()
        else {
            continue;
        };
        let Ok(mut terms) = index.terms().search(typo).into_stream() else {
            continue;
        };
        for _ in 0..MAX_SCANNED {
            if !terms.advance() {
                break;
            }
            let text = String::from_utf8_lossy(terms.key()).into_owned();
            let is_long = text.chars().count().max(word.text.chars().count()) >= MIN_SIMILAR;
            if is_long && text.chars().next() == word.text.chars().next() {
                *found.entry(text).or_default() += u64::from(terms.value().doc_freq);
            }
        }
    }
    let terms: BTreeSet<String> = most_frequent(found, SIMILAR_TERMS).into_iter().collect();
    terms.iter().map(|text| term(field, text)).collect()
}
