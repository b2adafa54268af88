//! A buyer narrows a product down to a variant, one option after the other.

use catalog_api::{Product, ProductOption, Variant, VariantOption};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use texts::code::fold;

/// No product has more options, so further selections fit no variant.
const MAX_SELECTED: usize = 20;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Selected {
    name: String,
    label: String,
}

/// Without news from the inventory, the checkout decides.
pub(super) fn is_available(variant: &Variant) -> bool {
    let stock = variant.stock.as_ref();
    stock.is_none_or(|stock| stock.available > 0)
}

pub(super) fn of(variant: &Variant) -> Vec<Selected> {
    let selected = |option: &VariantOption| Selected {
        name: option.name.clone(),
        label: option.value.clone(),
    };
    variant.options.iter().map(selected).collect()
}

pub(super) fn fits(variant: &Variant, selected: &[Selected]) -> bool {
    selected.iter().all(|wanted| {
        variant.options.iter().any(|option| {
            fold(&option.name) == fold(&wanted.name) && fold(&option.value) == fold(&wanted.label)
        })
    })
}

/// Drops selections until a variant fits: first those without a preference, then the last ones.
pub(super) fn relaxed(
    wanted: &[Selected],
    preferences: &[String],
    variants: &[&Variant],
) -> Vec<Selected> {
    let mut selected: Vec<Selected> = wanted.iter().take(MAX_SELECTED).cloned().collect();
    selected.sort_by_cached_key(|option| {
        let mut names = preferences.iter();
        let rank = names.position(|name| fold(name) == fold(&option.name));
        rank.unwrap_or(usize::MAX)
    });
    while !selected.is_empty() && !variants.iter().any(|variant| fits(variant, &selected)) {
        selected.pop();
    }
    selected
}

/// Says for each value what the buyer gets by choosing it and keeping the other selections.
pub(super) fn options(product: &Product, selected: &[Selected]) -> Value {
    let option = |option: &ProductOption| {
        let mut others = selected.to_vec();
        others.retain(|other| fold(&other.name) != fold(&option.name));
        let mut variants: Vec<&Variant> = product.variants.iter().collect();
        variants.retain(|variant| fits(variant, &others));
        let value = |label: &String| {
            let is_own = |own: &VariantOption| own.name == option.name && own.value == *label;
            let with_it = || variants.iter().filter(|one| one.options.iter().any(is_own));
            let has_units = |one: &&Variant| is_available(one);
            json!({"label": label, "exists": with_it().next().is_some(), "available": with_it().any(has_units)})
        };
        json!({"name": option.name, "values": option.values.iter().map(value).collect::<Vec<_>>()})
    };
    let options = product.options.iter().filter(|one| !one.values.is_empty());
    options.map(option).collect()
}
