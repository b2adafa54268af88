//! The stock in the last imported file, as requests to `orders`, which decides about each SKU. Pure.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::{i18n::t, input, reason, stock_counts::MAX_COUNTS};

/// The catalog has the units of the file there.
pub(crate) const UNITS: &str = "products/import/stock/locations";

/// `orders` compares them with the shelves there, and sets them.
pub(crate) const PATH: &str = "stock-imports";

#[derive(Deserialize)]
pub(crate) struct Import {
    pub(crate) version: i64,
    pub(crate) state: String,
    pub(crate) uploaded_at: Option<String>,
}

/// The open locations of the shop.
#[derive(Default, Deserialize)]
pub(crate) struct Known {
    pub(crate) locations: Vec<String>,
}

/// The units of one SKU in the file.
#[derive(Deserialize)]
pub(crate) struct Imported {
    locations: BTreeMap<String, u64>,
    excludes_sold: bool,
}

#[derive(Default)]
pub(crate) struct StockFile {
    /// SKUs and units, by the file's name of their location.
    rows: BTreeMap<String, Vec<(String, u64)>>,
    /// The available units in our own export.
    exported: HashMap<String, u64>,
}

/// One request to `orders`.
pub(crate) struct Batch<'a> {
    pub(crate) location: String,
    /// The file does not name the location, so a number may be the sum of all.
    pub(crate) is_total: bool,
    pub(crate) shelf: BTreeMap<&'a str, u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Outcome {
    Shipped,
    Changed,
    Elsewhere,
    Counted,
    Repeated,
    #[serde(other)]
    Refused,
}

#[derive(Deserialize)]
pub(crate) struct Answer {
    pub(crate) items: Vec<Item>,
}

#[derive(Deserialize)]
pub(crate) struct Item {
    pub(crate) sku: String,
    pub(crate) outcome: Outcome,
    shelf: u64,
    available: u64,
    #[serde(default)]
    reason: Value,
}

/// A shelf that has another number than the file.
#[derive(Serialize)]
pub(crate) struct Difference {
    pub(crate) sku: String,
    pub(crate) location: String,
    pub(crate) outcome: Outcome,
    /// Such as "2 now, 5 in the file".
    pub(crate) numbers: String,
    pub(crate) effect: String,
}

impl Difference {
    pub(crate) fn is_held(&self) -> bool {
        self.outcome != Outcome::Counted
    }
}

fn location_id(name: &str) -> Option<String> {
    let id = input::value("short", name, None).ok()?;
    id.as_str().map(str::to_owned)
}

impl StockFile {
    pub(crate) fn add(&mut self, page: BTreeMap<String, Imported>) {
        for (sku, imported) in page {
            for (name, units) in imported.locations {
                if imported.excludes_sold && name.is_empty() {
                    self.exported.insert(sku.clone(), units);
                }
                let rows = self.rows.entry(name).or_default();
                rows.push((sku.clone(), units));
            }
        }
    }

    pub(crate) fn has_several_locations(&self) -> bool {
        self.rows.len() > 1
    }

    /// Our own export has the available units, which say nothing new unless somebody edited them.
    pub(crate) fn is_as_exported(&self, item: &Item) -> bool {
        self.exported.get(&item.sku) == Some(&item.available)
    }

    /// Each location of the file goes to the one of its name. `chosen` gets the units without one, and
    /// those of a single one that the shop does not know. The error is for the merchant.
    pub(crate) fn batches(&self, known: &Known, chosen: &str) -> Result<Vec<Batch<'_>>, String> {
        let has_several = self.has_several_locations();
        let mut shelves: BTreeMap<String, BTreeMap<&str, (u64, bool)>> = BTreeMap::new();
        for (name, rows) in &self.rows {
            let (location, is_total) = match location_id(name) {
                Some(id) if has_several || known.locations.contains(&id) => (id, false),
                None if has_several && !name.is_empty() => {
                    return Err(t!("refused-file-location", name = name.as_str()));
                }
                _ if chosen.is_empty() => return Err(t!("refused-no-location")),
                id => (chosen.to_owned(), id.as_deref() != Some(chosen)),
            };
            let shelf = shelves.entry(location).or_default();
            for (sku, units) in rows {
                let sum = shelf.entry(sku).or_default();
                *sum = (sum.0 + units, sum.1 || is_total);
            }
        }
        let mut batches = Vec::new();
        // Totals come first, while the other locations lack the units of this file.
        for is_total in [true, false] {
            for (location, shelf) in &shelves {
                let rows = shelf.iter().filter(|(_, sum)| sum.1 == is_total);
                let rows: Vec<_> = rows.map(|(sku, sum)| (*sku, sum.0)).collect();
                batches.extend(rows.chunks(MAX_COUNTS).map(|rows| Batch {
                    location: location.clone(),
                    is_total,
                    shelf: rows.iter().copied().collect(),
                }));
            }
        }
        Ok(batches)
    }
}

pub(crate) fn locations<'a>(batches: &'a [Batch<'_>]) -> BTreeSet<&'a str> {
    let names = batches.iter().map(|batch| batch.location.as_str());
    names.collect()
}

impl Batch<'_> {
    pub(crate) fn request(&self, uploaded_at: &str, dry_run: bool) -> Value {
        json!({
            "location": self.location, "shelf": self.shelf, "is_total": self.is_total,
            "uploaded_at": uploaded_at, "dry_run": dry_run,
        })
    }

    pub(crate) fn difference(&self, item: &Item) -> Option<Difference> {
        let units = *self.shelf.get(item.sku.as_str())?;
        let effect = match item.outcome {
            Outcome::Repeated => return None,
            Outcome::Counted | Outcome::Refused if units == item.shelf => return None,
            Outcome::Counted => t!("import-stock-counted"),
            Outcome::Shipped => t!("import-stock-shipped"),
            Outcome::Changed => t!("import-stock-changed"),
            Outcome::Elsewhere => t!("import-stock-elsewhere"),
            Outcome::Refused => {
                let reason = reason::of_field(&item.reason, "text");
                let reason = reason.unwrap_or_else(|| t!("refused-no-reason"));
                t!("import-stock-refused", reason = reason)
            }
        };
        Some(Difference {
            sku: item.sku.clone(),
            location: self.location.clone(),
            outcome: item.outcome,
            numbers: t!("import-stock-numbers", now = item.shelf, file = units),
            effect,
        })
    }
}
