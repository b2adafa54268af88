//! One page of a search, in a stable order.

use std::collections::BinaryHeap;

use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use catalog_api::Matched;
use serde::{Deserialize, Serialize};
use tantivy::{
    COLLECT_BLOCK_BUFFER_LEN, DocAddress, DocId, SegmentReader, TERMINATED,
    query::{EnableScoring, Query, Weight},
};

use super::{filter::Filter, request::Sort};
use crate::{
    documents::{Columns, Snapshot},
    stock::Availability,
};

/// Position of a product in the order of a search. It does not depend on other products, so paging
/// neither skips nor repeats one while the catalog changes.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Position {
    /// Ascending: the price, or the inverted rank, and so on.
    key: u64,
    /// Only in the order of titles.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    title: String,
    number: u64,
}

impl Position {
    /// The position in a list that the merchant has put in order.
    pub(super) fn nth(nth: u64) -> Self {
        Self {
            key: nth,
            title: String::new(),
            number: 0,
        }
    }
}

/// Where the next page begins. Clients do not look into it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Cursor {
    /// All pages of a search use the same stage.
    pub(crate) stage: Matched,
    pub(crate) after: Position,
    /// Whether the page ended behind the products that come first.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_after_first: bool,
}

impl Cursor {
    pub(crate) fn write(&self) -> String {
        URL_SAFE_NO_PAD.encode(serde_json::to_vec(self).unwrap_or_default())
    }

    pub(crate) fn read(text: &str) -> Option<Self> {
        serde_json::from_slice(&URL_SAFE_NO_PAD.decode(text).ok()?).ok()
    }
}

pub(crate) struct Hit {
    pub(crate) position: Position,
    pub(crate) address: DocAddress,
}

/// Where a page begins within one segment.
struct Start {
    /// Later documents have a greater pair of key and number.
    after: Option<(u64, u64)>,
}

/// Returns the first `limit` products after a position.
pub(crate) fn page(
    snapshot: &Snapshot,
    stock: &Availability,
    query: &dyn Query,
    filter: &Filter,
    (sort, after): (Sort, Option<&Position>),
    limit: usize,
) -> tantivy::Result<Vec<Hit>> {
    let weight = query.weight(EnableScoring::disabled_from_searcher(&snapshot.searcher))?;
    let mut hits = Vec::new();
    for (segment_ord, (segment, columns)) in (0..).zip(
        snapshot
            .searcher
            .segment_readers()
            .iter()
            .zip(&snapshot.columns),
    ) {
        let start = Start::new(columns, sort, after)?;
        let matches = |document: DocId, number: u64| {
            let is_alive = segment
                .alive_bitset()
                .is_none_or(|alive| alive.is_alive(document));
            is_alive && filter.matches(columns, document, number, stock)
        };
        let found = match sort {
            Sort::Relevance => first_in_order(&*weight, segment, columns, &start, matches, limit)?,
            _ => {
                let order = (sort, filter, stock);
                smallest(&*weight, segment, (columns, order), &start, matches, limit)?
            }
        };
        for (key, number, document) in found {
            let title = if sort == Sort::Title {
                title(columns, key)?
            } else {
                String::new()
            };
            let key = if sort == Sort::Title { 0 } else { key };
            hits.push(Hit {
                position: Position { key, title, number },
                address: DocAddress::new(segment_ord, document),
            });
        }
    }
    hits.sort_by(|a, b| a.position.cmp(&b.position));
    hits.truncate(limit);
    Ok(hits)
}

/// The documents of a segment are sorted by rank, so the first matches are the best ones.
fn first_in_order(
    weight: &dyn Weight,
    segment: &SegmentReader,
    columns: &Columns,
    start: &Start,
    matches: impl Fn(DocId, u64) -> bool,
    limit: usize,
) -> tantivy::Result<Vec<(u64, u64, DocId)>> {
    let mut scorer = weight.scorer(segment, 1.0)?;
    let inverted = |document: DocId| !columns.rank.get_val(document);
    if let Some((after, _)) = start.after {
        let mut low = 0;
        let mut high = segment.max_doc();
        while low < high {
            let middle = low.midpoint(high);
            if inverted(middle) <= after {
                low = middle + 1
            } else {
                high = middle
            }
        }
        if low > scorer.doc() {
            scorer.seek(low);
        }
    }
    let mut found = Vec::with_capacity(limit);
    while scorer.doc() != TERMINATED && found.len() < limit {
        let document = scorer.doc();
        let number = columns.number.get_val(document);
        if matches(document, number) {
            found.push((inverted(document), number, document));
        }
        scorer.advance();
    }
    Ok(found)
}

/// Looks at all matches and keeps the smallest.
fn smallest(
    weight: &dyn Weight,
    segment: &SegmentReader,
    (columns, order): (&Columns, (Sort, &Filter, &Availability)),
    start: &Start,
    matches: impl Fn(DocId, u64) -> bool,
    limit: usize,
) -> tantivy::Result<Vec<(u64, u64, DocId)>> {
    let mut best: BinaryHeap<(u64, u64, DocId)> = BinaryHeap::with_capacity(limit + 1);
    let mut keys = [0; COLLECT_BLOCK_BUFFER_LEN];
    let mut numbers = [0; COLLECT_BLOCK_BUFFER_LEN];
    weight.for_each_no_score(segment, &mut |documents: &[DocId]| {
        let keys = &mut keys[..documents.len()];
        let numbers = &mut numbers[..documents.len()];
        columns.number.get_vals(documents, numbers);
        read_keys(columns, order, documents, numbers, keys);
        for ((document, key), number) in documents.iter().zip(keys).zip(numbers) {
            let key = *key;
            let number = *number;
            let is_later = start.after.is_none_or(|after| (key, number) > after);
            let is_better = best.len() < limit
                || best
                    .peek()
                    .is_some_and(|worst| (key, number) < (worst.0, worst.1));
            if is_later && is_better && matches(*document, number) {
                best.push((key, number, *document));
                if best.len() > limit {
                    best.pop();
                }
            }
        }
    })?;
    Ok(best.into_sorted_vec())
}

/// Reads the keys by which documents are sorted, ascending. Titles use their order in the segment's
/// dictionary.
fn read_keys(
    columns: &Columns,
    (sort, filter, stock): (Sort, &Filter, &Availability),
    documents: &[DocId],
    numbers: &[u64],
    keys: &mut [u64],
) {
    match sort {
        Sort::Relevance => columns.rank.get_vals(documents, keys),
        // Products that do not match come last, so their variants are not compared again.
        Sort::PriceAsc => filter.read_prices(columns, stock, documents, keys, Some(u64::MAX)),
        Sort::PriceDesc => filter.read_prices(columns, stock, documents, keys, Some(0)),
        Sort::Newest => keys.copy_from_slice(numbers),
        Sort::Rating => columns.rating.get_vals(documents, keys),
        Sort::Title => {
            let title = |document: &DocId| {
                columns
                    .title
                    .as_ref()
                    .and_then(|titles| titles.ords().first(*document))
            };
            keys.iter_mut()
                .zip(documents)
                .for_each(|(key, document)| *key = title(document).unwrap_or_default());
        }
    }
    if !matches!(sort, Sort::PriceAsc | Sort::Title) {
        keys.iter_mut().for_each(|key| *key = !*key);
    }
}

fn title(columns: &Columns, ord: u64) -> tantivy::Result<String> {
    let mut title = String::new();
    if let Some(titles) = &columns.title {
        titles.ord_to_str(ord, &mut title)?;
    }
    Ok(title)
}

impl Start {
    fn new(columns: &Columns, sort: Sort, after: Option<&Position>) -> tantivy::Result<Self> {
        let Some(Position { key, title, number }) = after else {
            return Ok(Self { after: None });
        };
        if sort != Sort::Title {
            return Ok(Self {
                after: Some((*key, *number)),
            });
        }
        let Some(titles) = &columns.title else {
            return Ok(Self { after: None });
        };
        // Titles after this one, or this one with a higher number.
        let next = match titles.dictionary().term_ord_or_next(title)? {
            tantivy::columnar::TermOrdHit::Exact(ord) => Some((ord, *number)),
            tantivy::columnar::TermOrdHit::Next(ord) => {
                ord.checked_sub(1).map(|ord| (ord, u64::MAX))
            }
        };
        Ok(Self { after: next })
    }
}
