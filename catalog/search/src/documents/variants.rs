//! The variants of a product in the column `stock_key`, so that a filter can test each one.
//!
//! The column has the key of each SKU. For several variants, [`END_OF_KEYS`] follows, and then the
//! prices and the option values of each, both after their number. A column of their own would change
//! the schema, and a catalog cannot copy an index with another schema.

use std::ops::Range;

use tantivy::{
    DocId,
    columnar::{Column, ColumnValues},
};

/// No hash of a SKU has this value.
const END_OF_KEYS: u64 = 0;

pub(super) struct NewVariant {
    pub(super) stock_key: u64,
    /// By the place of their currency.
    pub(super) prices: Vec<u64>,
    pub(super) options: Vec<u64>,
}

pub(super) fn encode(variants: &[NewVariant]) -> Vec<u64> {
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

pub(super) fn stock_keys(
    column: Option<&Column<u64>>,
    document: DocId,
) -> impl Iterator<Item = u64> {
    column
        .into_iter()
        .flat_map(move |column| column.values_for_doc(document))
        .take_while(|key| *key != END_OF_KEYS)
}

/// The rows of one variant. A search looks at many thousands, so it reads only what it compares.
pub(crate) struct IndexedVariant<'a> {
    values: &'a dyn ColumnValues<u64>,
    stock_key: u32,
    prices: Range<u32>,
    options: Range<u32>,
}

impl IndexedVariant<'_> {
    pub(crate) fn stock_key(&self) -> u64 {
        self.values.get_val(self.stock_key)
    }

    pub(crate) fn price(&self, place: usize) -> u64 {
        let row = self.prices.clone().nth(place).unwrap_or(self.prices.start);
        self.values.get_val(row)
    }

    pub(crate) fn options(&self) -> impl Iterator<Item = u64> {
        self.options.clone().map(|row| self.values.get_val(row))
    }
}

#[derive(Clone)]
pub(crate) struct Variants<'a> {
    values: &'a dyn ColumnValues<u64>,
    stock_keys: Range<u32>,
    lists: Range<u32>,
}

impl<'a> Variants<'a> {
    /// `None` for a product with one variant, and in an older index.
    pub(super) fn of(column: &'a Column<u64>, document: DocId) -> Option<Self> {
        let values = &*column.values;
        let rows = column.index.value_row_ids(document);
        let end = rows
            .clone()
            .find(|row| values.get_val(*row) == END_OF_KEYS)?;
        Some(Self {
            values,
            stock_keys: rows.start..end,
            lists: end + 1..rows.end,
        })
    }

    fn next_list(&mut self) -> Option<Range<u32>> {
        let length = u32::try_from(self.values.get_val(self.lists.next()?)).ok()?;
        let list = self.lists.start..self.lists.start + length;
        self.lists.start = list.end;
        Some(list)
    }
}

impl<'a> Iterator for Variants<'a> {
    type Item = IndexedVariant<'a>;

    fn next(&mut self) -> Option<Self::Item> {
        Some(IndexedVariant {
            values: self.values,
            stock_key: self.stock_keys.next()?,
            prices: self.next_list()?,
            options: self.next_list()?,
        })
    }
}
