//! The variants of a product in the column `stock_key`, so that a filter can test each one.
//!
//! The column has the key of each SKU. For several variants, [`END_OF_KEYS`] follows, and then the
//! prices and the option values of each, both after their number. A column of their own would change
//! the schema, and a released catalog could not copy the index.

use tantivy::{DocId, columnar::Column};

/// No hash of a SKU has this value.
const END_OF_KEYS: u64 = 0;

pub(crate) struct IndexedVariant {
    pub(crate) stock_key: u64,
    /// By the place of their currency.
    pub(crate) prices: Vec<u64>,
    pub(crate) options: Vec<u64>,
}

impl IndexedVariant {
    pub(crate) fn price(&self, place: usize) -> u64 {
        let price = self.prices.get(place).or(self.prices.first());
        price.copied().unwrap_or_default()
    }
}

pub(super) fn encode(variants: &[IndexedVariant]) -> Vec<u64> {
    let mut values: Vec<u64> = variants.iter().map(|variant| variant.stock_key).collect();
    if variants.len() > 1 {
        values.push(END_OF_KEYS);
        for list in variants.iter().flat_map(|of| [&of.prices, &of.options]) {
            values.push(list.len() as u64);
            values.extend(list);
        }
    }
    values
}

fn values(column: Option<&Column<u64>>, document: DocId) -> impl Iterator<Item = u64> {
    column
        .into_iter()
        .flat_map(move |column| column.values_for_doc(document))
}

pub(super) fn stock_keys(
    column: Option<&Column<u64>>,
    document: DocId,
) -> impl Iterator<Item = u64> {
    values(column, document).take_while(|key| *key != END_OF_KEYS)
}

/// Empty for a product with one variant, and in the index of an older version.
pub(super) fn of(column: Option<&Column<u64>>, document: DocId) -> Vec<IndexedVariant> {
    let mut rest = values(column, document)
        .skip_while(|key| *key != END_OF_KEYS)
        .skip(1);
    let mut list = || {
        let length = usize::try_from(rest.next()?).ok()?;
        Some(rest.by_ref().take(length).collect())
    };
    let variant = |stock_key| {
        Some(IndexedVariant {
            stock_key,
            prices: list()?,
            options: list()?,
        })
    };
    stock_keys(column, document).map_while(variant).collect()
}
