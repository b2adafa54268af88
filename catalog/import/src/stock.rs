//! Collects the imported quantities by SKU, which the inventory receives later.

use std::{
    collections::{BTreeMap, HashSet},
    fs::File,
    io::{BufWriter, Write},
    path::Path,
};

use anyhow::Context;
use serde_json::json;
use storefront_types::Sku;

use crate::{
    key::{Key, key},
    units::Units,
};

/// Where the units go. A copied product often keeps the SKUs of the original, and counting their
/// units twice would oversell. The units of the product on sale count.
pub(crate) enum Stock {
    Nowhere,
    /// `--stock-out`
    File(StockFile),
    /// The units, and whether a product on sale has them.
    Map(BTreeMap<Sku, (bool, Units)>),
}

pub(crate) struct StockFile {
    out: BufWriter<File>,
    /// SKUs written so far.
    written: HashSet<Key>,
    /// Units of products that are off sale. They wait until the end, because a draft may be a copy
    /// of a product on sale.
    off_sale: Vec<(Sku, Units)>,
}

impl Stock {
    pub(crate) fn in_file(path: Option<&Path>) -> anyhow::Result<Self> {
        let Some(path) = path else {
            return Ok(Self::Nowhere);
        };
        let file =
            File::create(path).with_context(|| format!("cannot write {}", path.display()))?;
        Ok(Self::File(StockFile {
            out: BufWriter::new(file),
            written: HashSet::new(),
            off_sale: Vec::new(),
        }))
    }

    pub(crate) fn take(
        &mut self,
        sku: &Sku,
        units: &Units,
        is_on_sale: bool,
    ) -> anyhow::Result<()> {
        match self {
            Self::Nowhere => {}
            // Older products can have such SKUs. The inventory would refuse the units of the whole file.
            _ if sku.is_redemption() => {}
            Self::File(_) if units.total == 0 => {}
            Self::File(file) if is_on_sale => file.write(sku, units)?,
            Self::File(file) => file.off_sale.push((sku.clone(), units.clone())),
            Self::Map(known) => {
                let known = known
                    .entry(sku.clone())
                    .or_insert_with(|| (is_on_sale, units.clone()));
                if is_on_sale && !known.0 {
                    *known = (true, units.clone());
                }
            }
        }
        Ok(())
    }

    /// Products that are off sale count too: when the merchant publishes them, their stock must be
    /// there.
    pub(crate) fn finish(self) -> anyhow::Result<BTreeMap<Sku, Units>> {
        match self {
            Self::Nowhere => Ok(BTreeMap::new()),
            Self::File(mut file) => {
                for (sku, units) in std::mem::take(&mut file.off_sale) {
                    file.write(&sku, &units)?;
                }
                file.out.flush()?;
                Ok(BTreeMap::new())
            }
            Self::Map(known) => {
                let units = known.into_iter().map(|(sku, (_, units))| (sku, units));
                Ok(units.collect())
            }
        }
    }
}

impl StockFile {
    fn write(&mut self, sku: &Sku, units: &Units) -> anyhow::Result<()> {
        if self.written.insert(key(sku.as_str())) {
            let mut line = json!({"sku": sku, "quantity": units.total});
            if units.locations.keys().any(|name| !name.is_empty()) {
                line["locations"] = json!(units.locations);
            }
            serde_json::to_writer(&mut self.out, &line)?;
            self.out.write_all(b"\n")?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn units(count: u32) -> Units {
        let mut units = Units::default();
        units.add("", count);
        units
    }

    #[test]
    fn the_stock_of_a_product_on_sale_wins_over_its_draft_copy() {
        let path = std::env::temp_dir().join(format!("catalog-stock-{}.jsonl", std::process::id()));
        let mut file = Stock::in_file(Some(&path)).unwrap();
        let mut map = Stock::Map(BTreeMap::new());
        let sku: Sku = "LAMP".parse().unwrap();
        for stock in [&mut file, &mut map] {
            stock.take(&sku, &units(50), false).unwrap();
            stock.take(&sku, &units(3), true).unwrap();
        }
        file.finish().unwrap();
        let written = std::fs::read_to_string(&path).unwrap();
        std::fs::remove_file(&path).unwrap();
        assert_eq!(written, "{\"quantity\":3,\"sku\":\"LAMP\"}\n");
        assert_eq!(map.finish().unwrap(), BTreeMap::from([(sku, units(3))]));
    }
}
