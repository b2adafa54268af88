//! The merchant's order of sizes, colours and the like. Pure.

use std::collections::BTreeMap;

use catalog_api::VariantOption;
use serde::{Deserialize, Serialize};

/// Values with an order, of all options. Each commit of the index has them.
const MAX_VALUES: usize = 5_000;

/// The values of each option, in the order in which products have them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct OptionOrder(BTreeMap<String, Vec<String>>);

impl OptionOrder {
    /// Learns the order of a product's variants. If products differ, the last one counts.
    pub(crate) fn learn<'a>(&mut self, options: impl IntoIterator<Item = &'a VariantOption>) {
        let mut product: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
        for option in options {
            let values = product.entry(&option.name).or_default();
            if !values.contains(&option.value.as_str()) {
                values.push(&option.value);
            }
        }
        for (name, values) in product.into_iter().filter(|(_, values)| values.len() > 1) {
            let has_room =
                self.0.values().map(Vec::len).sum::<usize>() + values.len() <= MAX_VALUES;
            match self.0.get_mut(name) {
                Some(known) => arrange(known, &values, has_room),
                None if has_room => {
                    let values = values.into_iter().map(str::to_owned);
                    self.0.insert(name.to_owned(), values.collect());
                }
                None => {}
            }
        }
    }

    /// The place of a value. Values without one come last.
    pub(crate) fn position(&self, name: &str, value: &str) -> usize {
        let values = self.0.get(name);
        values
            .and_then(|values| values.iter().position(|known| known == value))
            .unwrap_or(usize::MAX)
    }
}

/// Adds new values before the next known one, and lets the known ones follow the new order.
fn arrange(known: &mut Vec<String>, values: &[&str], has_room: bool) {
    for (nth, value) in values.iter().enumerate().filter(|_| has_room) {
        if known.iter().any(|known| known == value) {
            continue;
        }
        let next = known
            .iter()
            .position(|known| values[nth..].contains(&known.as_str()));
        known.insert(next.unwrap_or(known.len()), (*value).to_owned());
    }
    let mut places: Vec<usize> = values
        .iter()
        .filter_map(|value| known.iter().position(|known| known == value))
        .collect();
    if !places.is_sorted() {
        places.sort_unstable();
        let values = values
            .iter()
            .filter(|value| known.iter().any(|known| known == *value));
        let values: Vec<String> = values.map(|value| (*value).to_owned()).collect();
        for (place, value) in places.into_iter().zip(values) {
            known[place] = value;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_have_the_order_of_the_products() {
        let mut order = OptionOrder::default();
        let sizes = |values: &str| -> Vec<VariantOption> {
            let option = |value: &str| VariantOption {
                name: "Size".to_owned(),
                value: value.to_owned(),
            };
            values.split(' ').map(option).collect()
        };
        for product in ["M L", "S M", "S L XL", "XS S XXL", "S M M L XL XXL"] {
            order.learn(&sizes(product));
        }
        let mut found = ["XXL", "L", "XS", "other", "XL", "M", "S"];
        found.sort_by_key(|value| order.position("Size", value));
        assert_eq!(found, ["XS", "S", "M", "L", "XL", "XXL", "other"]);
    }
}
