//! Matches a query by words, SKU or barcode, and decides which matches rank first.

use catalog_api::Matched;
use tantivy::{
    Term,
    query::{BooleanQuery, Occur, Query},
};

use super::{
    filter::Filter,
    hits,
    hits::{Cursor, Hit},
    request::Sort,
    text_query::{STAGES, TextQuery, any, exactly},
};
use crate::{
    documents::{Snapshot, sku_keys},
    stock::Availability,
};

/// The products that a text finds, without the filters.
pub(super) struct Matches {
    pub(super) stage: Matched,
    pub(super) all: Box<dyn Query>,
    /// Those that come first in the order of relevance. `None` if all are equal.
    first: Option<Box<dyn Query>>,
}

/// Finds the first stage with products. A filter must not turn a search into one for similar words,
/// so none applies here.
pub(super) fn find(
    snapshot: &Snapshot,
    available: &Availability,
    text: &str,
    language: &str,
    typing: bool,
    cursor: Option<&Cursor>,
) -> tantivy::Result<Option<Matches>> {
    let words = TextQuery::parse(snapshot, text, language);
    let number = by_number(snapshot, text);
    // `501` is a SKU, and the name of other trousers too. `t-shirt` is a word, and a SKU only if no
    // product has the word. No word has the signs of `shirt:blue` or `shirt_blue`.
    let is_number = text.chars().any(char::is_numeric) || text.contains([':', '_']);
    let mut stages = match cursor {
        Some(cursor) => vec![cursor.stage],
        None => STAGES.to_vec(),
    };
    if typing && cursor.is_none() {
        // The beginnings include the complete words.
        stages.swap(0, 1);
    }
    for stage in stages {
        let found = words.stage(snapshot, stage);
        let first = match stage {
            Matched::Words => words.without_compounds(snapshot),
            _ if typing => words.stage(snapshot, Matched::Words),
            _ => None,
        };
        let found = match (found, &number) {
            (Some(words), Some(number)) if is_number => Some(Matches {
                stage,
                all: any(vec![number.box_clone(), words]),
                first: Some(number.box_clone()),
            }),
            (Some(all), _) => Some(Matches { stage, all, first }),
            (None, _) => None,
        };
        if let Some(found) = found
            && has_products(snapshot, available, &*found.all)?
        {
            return Ok(Some(found));
        }
        if let Some(number) = number.as_ref().filter(|_| stage == Matched::Words) {
            return Ok(Some(Matches {
                stage,
                all: number.box_clone(),
                first: None,
            }));
        }
    }
    Ok(None)
}

fn has_products(
    snapshot: &Snapshot,
    available: &Availability,
    query: &dyn Query,
) -> tantivy::Result<bool> {
    let order = (Sort::Relevance, None);
    let first = hits::page(snapshot, available, query, &Filter::default(), order, 1)?;
    Ok(!first.is_empty())
}

/// Products with this SKU or barcode.
fn by_number(snapshot: &Snapshot, text: &str) -> Option<Box<dyn Query>> {
    let terms = sku_keys(text)
        .into_iter()
        .map(|key| Term::from_field_text(snapshot.fields.sku, &key));
    let known: Vec<_> = terms
        .filter(|term| {
            snapshot
                .searcher
                .doc_freq(term)
                .is_ok_and(|count| count > 0)
        })
        .map(exactly)
        .collect();
    (!known.is_empty()).then(|| any(known))
}

impl Matches {
    /// A page of the products that pass the filter, with `true` for those after the first ones.
    pub(super) fn page(
        &self,
        snapshot: &Snapshot,
        available: &Availability,
        filter: &Filter,
        sort: Sort,
        cursor: Option<&Cursor>,
        limit: usize,
    ) -> tantivy::Result<Vec<(bool, Hit)>> {
        let page = |query: Box<dyn Query>, after, limit| {
            let query = filter.query(snapshot, Some(query));
            hits::page(snapshot, available, &*query, filter, (sort, after), limit)
        };
        let after = cursor.map(|cursor| &cursor.after);
        let Some(first) = self.first.as_ref().filter(|_| sort == Sort::Relevance) else {
            let hits = page(self.all.box_clone(), after, limit)?;
            return Ok(hits.into_iter().map(|hit| (false, hit)).collect());
        };
        let is_after_first = cursor.is_some_and(|cursor| cursor.is_after_first);
        let mut hits = Vec::new();
        if !is_after_first {
            let found = page(first.box_clone(), after, limit)?;
            hits.extend(found.into_iter().map(|hit| (false, hit)));
        }
        if hits.len() < limit {
            let others = BooleanQuery::new(vec![
                (Occur::Must, self.all.box_clone()),
                (Occur::MustNot, first.box_clone()),
            ]);
            let after = after.filter(|_| is_after_first);
            let found = page(Box::new(others), after, limit - hits.len())?;
            hits.extend(found.into_iter().map(|hit| (true, hit)));
        }
        Ok(hits)
    }
}
