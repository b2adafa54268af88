//! Finds SKUs, tags and categories that no product on sale has, such as a discount's misspelt tag.

use std::collections::BTreeSet;

use catalog_api::{Matched, ProductNames};

use super::{filter::Filter, hits, hits::Hit, request::Sort, text_query::TextQuery};
use crate::{documents::Snapshot, stock::Stock};

/// Tags that one request looks up. Further ones count as known.
const MAX_TAGS: usize = 20;

/// Products with the words of a tag whose own tags are compared. If there are more, the tag counts
/// as known.
const CANDIDATES: usize = 50;

pub(crate) fn unknown_names(
    snapshot: &Snapshot,
    names: ProductNames,
) -> tantivy::Result<ProductNames> {
    let mut unknown = ProductNames {
        tags: BTreeSet::new(),
        ..names
    };
    unknown.skus.retain(|sku| snapshot.by_sku(sku).is_none());
    unknown
        .categories
        .retain(|slug| snapshot.values.find_category(slug).is_none());
    for tag in names.tags.into_iter().take(MAX_TAGS) {
        if !may_have_tag(snapshot, &tag)? {
            unknown.tags.insert(tag);
        }
    }
    Ok(unknown)
}

/// The index has the words of tags, but not the tags.
fn may_have_tag(snapshot: &Snapshot, tag: &str) -> tantivy::Result<bool> {
    let words = TextQuery::parse(snapshot, tag, &snapshot.state.language);
    let Some(query) = words.stage(snapshot, Matched::Words) else {
        return Ok(true);
    };
    let available = Stock::default().availability();
    let order = (Sort::Relevance, None);
    let everything = Filter::default();
    let hits = hits::page(
        snapshot,
        &available,
        &*query,
        &everything,
        order,
        CANDIDATES,
    )?;
    let has_tag = |hit: &Hit| {
        let product = snapshot.product(hit.address);
        product.is_some_and(|product| product.content.tags.iter().any(|known| known == tag))
    };
    Ok(hits.len() == CANDIDATES || hits.iter().any(has_tag))
}
