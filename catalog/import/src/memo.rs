//! What an import has found out about a product. The next one repeats it instead of parsing and merging
//! the same rows.

use std::collections::BTreeMap;

use catalog_products::record::ProductRecord;
use serde::{Deserialize, Serialize};
use storefront_types::Sku;

use crate::{
    key::Key,
    listing::Origin,
    merge::{Loss, Lost},
    report::Tally,
    units::Units,
};

#[derive(Debug, Serialize, Deserialize)]
struct Counted {
    sku: Sku,
    total: u32,
    locations: BTreeMap<String, u32>,
    excludes_sold: bool,
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Memo {
    fingerprint: Key,
    pub(crate) tally: Tally,
    pub(crate) is_published: bool,
    pub(crate) sold: Vec<Sku>,
    stock: Vec<Counted>,
    /// Variants without units, each with the position of its row.
    sold_out: Vec<(usize, String)>,
    /// Empty without such variants.
    title: String,
}

impl Memo {
    /// `lost` may have the losses of a change, which do not recur.
    pub(crate) fn encode(
        origin: &Origin,
        record: &ProductRecord,
        stock: &[(Sku, Units)],
        lost: &[Lost],
    ) -> Option<Vec<u8>> {
        let mut sold_out = Vec::new();
        for lost in lost.iter().filter(|lost| lost.loss == Loss::SoldOut) {
            let sku = lost.sku.as_ref()?;
            if stock.iter().any(|(counted, _)| counted.as_str() == sku) {
                let row = origin.lines.iter().position(|line| *line == lost.line)?;
                sold_out.push((row, sku.clone()));
            }
        }
        let counted = |(sku, units): &(Sku, Units)| Counted {
            sku: sku.clone(),
            total: units.total,
            locations: units.locations.clone(),
            excludes_sold: units.excludes_sold,
        };
        let memo = Self {
            fingerprint: origin.fingerprint,
            tally: Tally::of(record),
            is_published: record.state == catalog_api::ProductState::Published,
            sold: crate::owners::sold(record).cloned().collect(),
            stock: stock.iter().map(counted).collect(),
            title: match sold_out.is_empty() {
                true => String::new(),
                false => record.title.clone(),
            },
            sold_out,
        };
        postcard::to_vec(&memo).ok()
    }

    /// `None` for the memo of other rows.
    pub(crate) fn decode(bytes: &[u8], origin: &Origin) -> Option<Self> {
        let is_same = bytes.starts_with(&origin.fingerprint);
        is_same.then(|| postcard::from_bytes(bytes).ok())?
    }

    pub(crate) fn take_stock(&mut self) -> impl Iterator<Item = (Sku, Units)> {
        self.stock.drain(..).map(|counted| {
            let units = Units {
                total: counted.total,
                locations: counted.locations,
                excludes_sold: counted.excludes_sold,
            };
            (counted.sku, units)
        })
    }

    pub(crate) fn losses(&self, origin: &Origin) -> Vec<Lost> {
        let lost = |(row, sku): &(usize, String)| Lost {
            line: origin.lines.get(*row).copied().unwrap_or_default(),
            sku: Some(sku.clone()),
            title: self.title.clone(),
            loss: Loss::SoldOut,
        };
        self.sold_out.iter().map(lost).collect()
    }
}
