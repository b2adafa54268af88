//! Search over the index: filter, facets, order, pages. It needs no PostgreSQL.

mod counts;
mod facets;
mod filter;
mod hits;
mod matches;
mod pinned;
mod request;
mod similar;
mod text_query;
mod unknown_names;

use catalog_api::{Category, ListItem, Matched, NextStep, ProductPage};
use catalog_products::{collections::CollectionFields, option_translations};
pub(crate) use filter::Filter;
pub(crate) use hits::Cursor;
pub(crate) use request::ProductsQuery;
pub use request::Sort;
pub use similar::similar;
use storefront_types::Currency;
use text_query::TextQuery;
pub(crate) use unknown_names::unknown_names;

use crate::{
    documents::{FacetValue, IndexedProduct, Snapshot, category_slug},
    stock::{Availability, Stock},
    view,
    view::Reader,
};

/// Words that an empty result suggests to leave out.
const MAX_NEXT_STEPS: usize = 3;

/// Finds a page of products.
pub(crate) fn products(
    snapshot: &Snapshot,
    stock: &Stock,
    request: &ProductsQuery,
    collection: Option<&CollectionFields>,
    cursor: Option<&Cursor>,
    limit: usize,
) -> anyhow::Result<ProductPage> {
    let reader = Reader::new(snapshot, request.language.as_deref());
    if !request.id.is_empty() {
        let found = request
            .id
            .iter()
            .filter_map(|id| snapshot.by_name(&id.to_string()));
        let items = found
            .filter_map(|product| view::list_item(&product, stock, reader))
            .collect();
        return Ok(page_of(items));
    }
    let text = request
        .q
        .as_deref()
        .map(str::trim)
        .filter(|text| !text.is_empty());
    let language = reader.language.unwrap_or(&snapshot.state.language);
    let available = &stock.availability();
    let mut filter = Filter::new(snapshot, request, reader.currency);
    if let Some(collection) = collection {
        filter.restrict_to(snapshot, collection);
    }
    let is_typing = request.typing == Some(true);
    let matches = match text {
        Some(text) => matches::find(snapshot, available, text, language, is_typing, cursor)?,
        None => None,
    };
    // Signs without a word find nothing, too.
    if text.is_some() && matches.is_none() {
        let next_steps = next_steps(snapshot, available, request, language)?;
        return Ok(ProductPage {
            next_steps,
            ..page_of(Vec::new())
        });
    }
    let in_own_order = collection.filter(|_| request.sort == Sort::Relevance);
    let mut hits = match (&matches, in_own_order) {
        (Some(matches), _) => matches.page(
            snapshot,
            available,
            &filter,
            request.sort,
            cursor,
            limit + 1,
        )?,
        (None, Some(collection)) => {
            pinned::page(snapshot, available, &filter, collection, cursor, limit + 1)?
        }
        (None, None) => {
            let order = (request.sort, cursor.map(|cursor| &cursor.after));
            let query = filter.query(snapshot, None);
            let hits = hits::page(snapshot, available, &*query, &filter, order, limit + 1)?;
            hits.into_iter().map(|hit| (false, hit)).collect()
        }
    };
    let matched = matches
        .as_ref()
        .map_or(Matched::Words, |matches| matches.stage);
    let query = matches.as_ref().map(|matches| &*matches.all);
    let has_more = hits.len() > limit;
    hits.truncate(limit);
    let last = hits.last().filter(|_| has_more && !is_typing);
    let next_cursor = last.map(|(is_after_first, last)| {
        let cursor = Cursor {
            stage: matched,
            after: last.position.clone(),
            is_after_first: *is_after_first,
        };
        cursor.write()
    });
    let products: Vec<IndexedProduct> = hits
        .iter()
        .filter_map(|(_, hit)| filter.product(snapshot, available, hit.address))
        .collect();
    let items: Vec<_> = products
        .iter()
        .filter_map(|product| view::list_item(product, stock, reader))
        .collect();
    let currency = compared_currency(snapshot, reader, &products, &items);
    let name = format!("{matched:?}\0{language}\0{}", text.unwrap_or_default());
    let mut facets = match request.typing {
        // Suggestions have no facets, and a few letters match half of the catalog.
        Some(true) => catalog_api::Facets {
            total: items.len() as u64,
            is_estimate: has_more,
            ..Default::default()
        },
        _ => facets::facets(
            snapshot,
            available,
            query.map(|query| (&*name, query)),
            &filter,
            currency,
        )?,
    };
    option_translations::label(&mut facets.options, reader.language, &snapshot.state.shop);
    let next_steps = match items.is_empty() && cursor.is_none() {
        true => next_steps(snapshot, available, request, language)?,
        false => Vec::new(),
    };
    Ok(ProductPage {
        items,
        next_cursor,
        facets,
        matched,
        next_steps,
    })
}

/// The currency in which shoppers can select a range of prices. `None` if the index lacks the prices
/// that they see.
fn compared_currency(
    snapshot: &Snapshot,
    reader: Reader<'_>,
    products: &[IndexedProduct],
    items: &[ListItem],
) -> Option<Currency> {
    let shown = |currency: &Currency| items.iter().any(|item| item.price.currency() == *currency);
    let is_indexed = snapshot.state.currencies.place(reader.currency) > 0;
    if let Some(currency) = reader.currency.filter(shown)
        && is_indexed
    {
        return Some(currency);
    }
    let own = products.first()?.cheapest()?.price?.currency();
    Some(own).filter(shown)
}

fn page_of(items: Vec<ListItem>) -> ProductPage {
    let facets = catalog_api::Facets {
        total: items.len() as u64,
        ..catalog_api::Facets::default()
    };
    ProductPage {
        items,
        next_cursor: None,
        facets,
        matched: Matched::Words,
        next_steps: Vec::new(),
    }
}

/// Searches with fewer words or filters that find something, and the largest categories.
fn next_steps(
    snapshot: &Snapshot,
    available: &Availability,
    request: &ProductsQuery,
    language: &str,
) -> anyhow::Result<Vec<NextStep>> {
    let everything = Filter::default();
    let text = request.q.as_deref().unwrap_or_default();
    let words: Vec<&str> = text.split_whitespace().take(8).collect();
    let mut candidates = vec![words.join(" ")];
    if words.len() > 1 {
        for nth in 0..words.len() {
            let rest = words
                .iter()
                .enumerate()
                .filter(|(other, _)| *other != nth)
                .map(|(_, word)| *word);
            candidates.push(rest.collect::<Vec<_>>().join(" "));
        }
    }
    let mut steps = Vec::new();
    for text in candidates.into_iter().filter(|text| !text.is_empty()) {
        let Some(query) =
            TextQuery::parse(snapshot, &text, language).stage(snapshot, Matched::Words)
        else {
            continue;
        };
        let products = counts::count(
            snapshot,
            available,
            (&format!("step\0{text}"), &*query),
            &everything,
        )?
        .total;
        if products > 0 {
            steps.push(NextStep {
                q: Some(text),
                category: None,
                products,
            });
        }
    }
    steps.sort_by_key(|step| step.products);
    steps.truncate(MAX_NEXT_STEPS);
    let facets = facets::facets(snapshot, available, None, &everything, None)?;
    let categories = facets.categories.into_iter().take(MAX_NEXT_STEPS);
    steps.extend(categories.map(|category| NextStep {
        q: None,
        products: category.count,
        category: Some(category),
    }));
    Ok(steps)
}

/// Every category with its products and those of the categories below it, in the merchant's order.
pub(crate) fn categories(snapshot: &Snapshot, stock: &Stock) -> tantivy::Result<Vec<Category>> {
    let everything = Filter::default();
    let counts = counts::count(
        snapshot,
        &stock.availability(),
        ("", &*everything.query(snapshot, None)),
        &everything,
    )?;
    let category = |number: u32| match snapshot.values.get(number)? {
        FacetValue::Category(path) => Some(Category {
            position: snapshot.state.category_position(&category_slug(path)),
            slug: category_slug(path),
            name: path.last()?.clone(),
            path: path.clone(),
            parent: (path.len() > 1).then(|| category_slug(&path[..path.len() - 1])),
            products: counts.value(number),
        }),
        _ => None,
    };
    let mut categories: Vec<Category> =
        (1..=snapshot.values.count()).filter_map(category).collect();
    categories.retain(|category| category.products > 0);
    categories.sort_by_cached_key(|category| (category.position, category.slug.clone()));
    Ok(categories)
}
