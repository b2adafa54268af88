//! The facets of a result, from its counts.

use std::{cmp::Reverse, collections::BTreeMap, sync::Arc};

use catalog_api::{CategoryFacet, Facets, OptionFacet, PriceFacet, RatingFacet, ValueFacet};
use storefront_types::{Currency, Money};
use tantivy::query::Query;

use super::{
    counts::count,
    filter::{Facet, Filter},
};
use crate::{
    documents::{Counts, FacetValue, Snapshot, category_slug},
    stock::Availability,
};

/// Values of one facet.
const MAX_VALUES: usize = 50;

/// Options with facets, such as size and colour.
const MAX_OPTIONS: usize = 10;

/// Counts the result, and for each facet with a filter the result without that filter.
pub(super) fn facets(
    snapshot: &Snapshot,
    stock: &Availability,
    text: Option<(&str, &dyn Query)>,
    filter: &Filter,
    currency: Option<Currency>,
) -> tantivy::Result<Facets> {
    let counts = |filter: &Filter| {
        let query = filter.query(snapshot, text.map(|(_, query)| query.box_clone()));
        count(
            snapshot,
            stock,
            (text.map_or("", |(name, _)| name), &*query),
            filter,
        )
    };
    let result = counts(filter)?;
    let selected = filter.facets();
    let mut others: Vec<(Facet, Arc<Counts>)> = Vec::new();
    for facet in selected {
        let counts = counts(&filter.without(&facet))?;
        others.push((facet, counts));
    }
    let of = |facet: &Facet| {
        others
            .iter()
            .find(|(known, _)| known == facet)
            .map_or(&result, |(_, counts)| counts)
    };

    let mut categories = Vec::new();
    let mut subcategories = Vec::new();
    let mut brands = Vec::new();
    let mut sellers = Vec::new();
    let mut options: BTreeMap<&str, Vec<ValueFacet>> = BTreeMap::new();
    let by_category = of(&Facet::Category);
    for number in 1..=snapshot.values.count() {
        match snapshot.values.get(number) {
            Some(FacetValue::Category(path)) => {
                let parent = snapshot.values.parent(number);
                let list = match () {
                    () if parent == 0 => &mut categories,
                    () if filter.categories().contains(&parent) => &mut subcategories,
                    () => continue,
                };
                let count = by_category.value(number);
                if count > 0 {
                    list.push(CategoryFacet {
                        slug: category_slug(path),
                        name: path.last().cloned().unwrap_or_default(),
                        count,
                    });
                }
            }
            Some(FacetValue::Brand(name)) => {
                let count = of(&Facet::Brand).value(number);
                if count > 0 {
                    brands.push(ValueFacet {
                        value: name.clone(),
                        label: None,
                        count,
                    });
                }
            }
            Some(FacetValue::Seller(id)) => {
                let count = of(&Facet::Seller).value(number);
                let seller = snapshot.state.sellers.get(id);
                if let Some(seller) = seller.filter(|seller| seller.is_selling && count > 0) {
                    sellers.push(ValueFacet {
                        value: id.to_string(),
                        label: Some(seller.details.name.clone()),
                        count,
                    });
                }
            }
            Some(FacetValue::Option(name, value)) => {
                // Most searches select no option, and their counts need no name.
                let counts = if others.is_empty() {
                    &result
                } else {
                    of(&Facet::Option(name.clone()))
                };
                let count = counts.value(number);
                if count > 0 {
                    options.entry(name).or_default().push(ValueFacet {
                        value: value.clone(),
                        label: None,
                        count,
                    });
                }
            }
            None => {}
        }
    }
    for list in [&mut categories, &mut subcategories] {
        list.sort_by_key(|facet| Reverse(facet.count));
        list.truncate(MAX_VALUES);
        list.sort_by_key(|facet| snapshot.state.category_position(&facet.slug));
    }
    let most_frequent = |mut values: Vec<ValueFacet>| {
        values.sort_by_key(|facet| Reverse(facet.count));
        values.truncate(MAX_VALUES);
        values
    };
    let in_order = |name: &str, mut values: Vec<ValueFacet>| {
        values.sort_by_key(|facet| snapshot.state.option_order.position(name, &facet.value));
        values
    };
    let option = |(name, values): (&str, Vec<ValueFacet>)| OptionFacet {
        name: name.to_owned(),
        label: None,
        values: in_order(name, most_frequent(values)),
    };
    let mut options: Vec<OptionFacet> = options.into_iter().map(option).collect();
    options.sort_by_key(|facet| Reverse(facet.values.iter().map(|value| value.count).sum::<u64>()));
    options.truncate(MAX_OPTIONS);
    let money = |amount: u64| {
        currency.map(|currency| Money::new(i64::try_from(amount).unwrap_or(i64::MAX), currency))
    };
    let price = of(&Facet::Price).price.and_then(|(min, max)| {
        Some(PriceFacet {
            min: money(min)?,
            max: money(max)?,
        })
    });
    let by_rating = of(&Facet::Rating);
    let ratings = [4, 3, 2, 1].map(|stars: u8| RatingFacet {
        stars,
        count: by_rating.ratings[usize::from(stars)],
    });
    Ok(Facets {
        total: result.total,
        is_estimate: result.is_estimate,
        categories,
        subcategories,
        price,
        brands: most_frequent(brands),
        sellers: most_frequent(sellers),
        has_sellers: snapshot.state.sellers.has_public(),
        options,
        ratings: ratings
            .into_iter()
            .filter(|facet| facet.count > 0)
            .collect(),
        available: of(&Facet::Availability).available,
    })
}
