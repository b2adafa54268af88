//! Products that resemble another one, by category and text.

use std::collections::HashSet;

use catalog_products::record::{category_path, slug};

use super::{
    filter::Filter,
    hits,
    request::{ProductsQuery, Sort},
};
use crate::{
    documents::{Analyzer, IndexedProduct, Snapshot, Terms},
    stock::Stock,
};

/// The most popular products of the category that are compared.
const CANDIDATES: usize = 200;

fn stems(analyzer: &Analyzer, product: &IndexedProduct) -> HashSet<String> {
    let mut terms = Terms::default();
    analyzer.add(&product.content.title, &mut terms);
    product
        .content
        .tags
        .iter()
        .for_each(|tag| analyzer.add(tag, &mut terms));
    terms
        .stems
        .split(' ')
        .filter(|stem| !stem.is_empty())
        .map(str::to_owned)
        .collect()
}

/// The part of the words that both have, lowered by a difference in price.
fn resemblance(
    one: &IndexedProduct,
    of_one: &HashSet<String>,
    other: &IndexedProduct,
    of_other: &HashSet<String>,
) -> f64 {
    let common = of_one.intersection(of_other).count() as f64;
    let words = common / of_one.union(of_other).count().max(1) as f64;
    let price = |product: &IndexedProduct| {
        product
            .cheapest()
            .and_then(|variant| variant.price)
            .map_or(1, |price| price.amount().max(1))
    };
    let low = price(one).min(price(other));
    let high = price(one).max(price(other));
    words * (0.5 + 0.5 * low as f64 / high as f64)
}

pub fn similar(
    snapshot: &Snapshot,
    product: &IndexedProduct,
    most: usize,
) -> tantivy::Result<Vec<IndexedProduct>> {
    let path = category_path(product.content.category.as_deref());
    if path.is_empty() {
        return Ok(Vec::new());
    }
    let request = ProductsQuery {
        category: vec![slug(&path)],
        ..ProductsQuery::default()
    };
    let filter = Filter::new(snapshot, &request, None);
    let query = filter.query(snapshot, None);
    let available = Stock::default().availability();
    let hits = hits::page(
        snapshot,
        &available,
        &*query,
        &filter,
        (Sort::Relevance, None),
        CANDIDATES,
    )?;
    let analyzer = Analyzer::new(&[&snapshot.state.language]);
    let own = stems(&analyzer, product);
    let others = hits
        .iter()
        .filter_map(|hit| snapshot.product(hit.address))
        .filter(|other| other.id != product.id);
    let mut scored: Vec<(f64, IndexedProduct)> = others
        .map(|other| {
            (
                resemblance(product, &own, &other, &stems(&analyzer, &other)),
                other,
            )
        })
        .collect();
    scored.sort_by(|a, b| b.0.total_cmp(&a.0));
    Ok(scored
        .into_iter()
        .take(most)
        .map(|(_, product)| product)
        .collect())
}
