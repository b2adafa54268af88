//! A collection in its own order: the pinned products, and then the others.

use catalog_products::collections::CollectionFields;
use tantivy::query::{BooleanQuery, Occur};

use super::{
    filter::Filter,
    hits::{self, Cursor, Hit, Position},
    request::Sort,
    text_query::{any, exactly},
};
use crate::{documents::Snapshot, stock::Availability};

/// A page of the products that pass the filter, with `true` for those after the pinned ones.
pub(super) fn page(
    snapshot: &Snapshot,
    available: &Availability,
    filter: &Filter,
    collection: &CollectionFields,
    cursor: Option<&Cursor>,
    limit: usize,
) -> tantivy::Result<Vec<(bool, Hit)>> {
    let terms = || collection.pinned.iter().map(|id| snapshot.id_term(*id));
    let pinned = || any(terms().map(exactly).collect());
    let after = cursor.map(|cursor| &cursor.after);
    let is_after_pinned = cursor.is_some_and(|cursor| cursor.is_after_first);
    let mut found = Vec::new();
    if !is_after_pinned && !collection.pinned.is_empty() {
        let query = filter.query(snapshot, Some(pinned()));
        let order = (Sort::Relevance, None);
        let all = collection.pinned.len();
        let passing = hits::page(snapshot, available, &*query, filter, order, all)?;
        for (nth, term) in (0..).zip(terms()) {
            let position = Position::nth(nth);
            let addresses = snapshot.find(&term);
            let hit = passing.iter().find(|hit| addresses.contains(&hit.address));
            if let Some(hit) = hit.filter(|_| after.is_none_or(|after| position > *after)) {
                let address = hit.address;
                found.push((false, Hit { position, address }));
            }
        }
        found.truncate(limit);
    }
    if found.len() < limit {
        let mut others = filter.query(snapshot, None);
        if !collection.pinned.is_empty() {
            let parts = vec![(Occur::Must, others), (Occur::MustNot, pinned())];
            others = Box::new(BooleanQuery::new(parts));
        }
        let order = (collection.sort, after.filter(|_| is_after_pinned));
        let rest = limit - found.len();
        let hits = hits::page(snapshot, available, &*others, filter, order, rest)?;
        found.extend(hits.into_iter().map(|hit| (true, hit)));
    }
    Ok(found)
}
