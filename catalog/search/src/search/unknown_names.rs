//! Finds SKUs, tags and categories that no product on sale has, such as a discount's misspelt tag.

use std::collections::BTreeSet;

use catalog_api::ProductNames;
use tantivy::Term;

use super::{filter::Filter, hits, hits::Hit, request::Sort, text_query::exactly};
use crate::{
    documents::{FIRST_WITH_TAGS, Snapshot, tag_key},
    stock::Stock,
};

/// Tags that one request looks up. Further ones count as known.
const MAX_TAGS: usize = 20;

/// Products whose spelling of a tag is compared. If there are more, the tag counts as known.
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

/// The index ignores the case of tags, and discounts do not.
fn may_have_tag(snapshot: &Snapshot, tag: &str) -> tantivy::Result<bool> {
    if snapshot.state.content < FIRST_WITH_TAGS {
        return Ok(true);
    }
    let query = exactly(Term::from_field_u64(snapshot.fields.name, tag_key(tag)));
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
