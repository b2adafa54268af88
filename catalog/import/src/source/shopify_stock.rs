//! Shopify's inventory export. The first generation has a column for each location, the later ones a
//! row for each.

use std::collections::{HashMap, HashSet};

use catalog_api::messages;
use storefront_types::Message;
use texts::number::{self, Separators};

use super::Source;
use crate::{
    header::{Cell, Cells, Dictionary},
    row::{OptionCells, Row, UnitsAt},
};

const COLUMNS: [(&str, &str); 13] = [
    ("handle", ""),
    ("title", ""),
    ("option # name", ""),
    ("option # value", ""),
    ("sku", "variant sku|artikelnummer"),
    ("hs code", ""),
    ("coo", ""),
    ("location", "warehouse|lagerort|standort"),
    (
        "on hand",
        "on hand current|quantity|qty|stock|bestand|menge",
    ),
    ("on hand new", ""),
    ("available", "available not editable"),
    ("unavailable", "unavailable not editable"),
    ("committed", "committed not editable"),
];

/// People add the last ones, which are no locations.
const IGNORED: [&str; 8] = [
    "bin name",
    "incoming*",
    "barcode",
    "total*",
    "sum",
    "note",
    "notes",
    "comment*",
];

pub(super) fn source() -> Source {
    Source {
        name: messages::source_shopify_inventory(),
        dictionary: Dictionary::new(&COLUMNS).with_places(&IGNORED),
        marks: &[
            &["handle", "sku"],
            &["hs code", "coo", "location", "on hand new"],
            &["hs code", "coo", "on hand", "on hand new", "available"],
        ],
        keys: |cells| {
            let name = cells.filled("handle").or_else(|| cells.filled("sku"));
            name.into_iter().map(|name| name.text).collect()
        },
        rows,
        old_urls: |_, _| Vec::new(),
        join,
        remark: Some(
            "This file only counts stock. After the import, you can set the stock of its locations",
        ),
    }
}

/// Columns with the units at the location of the row. The first one with a number counts.
const UNITS: [&str; 3] = ["on hand new", "on hand", "available"];

/// The units that the old shop can still sell. Its "On hand" includes those that are sold or damaged.
/// Also returns how many it leaves out.
fn for_sale(cells: &Cells<'_>) -> Option<(Cell, i64)> {
    let (column, cell) = UNITS
        .iter()
        .find_map(|name| Some((*name, cells.filled(name)?)))?;
    let whole = |cell: &Cell| number::whole(&cell.text, Separators::UNKNOWN).ok();
    let units = |name: &str| whole(&cells.filled(name)?);
    let Some(on_hand) = whole(&cell).filter(|_| column != "available") else {
        return Some((cell, 0));
    };
    let taken = match [units("committed"), units("unavailable")] {
        [None, None] => units("on hand")
            .zip(units("available"))
            .map_or(0, |(all, free)| all.saturating_sub(free)),
        named => named.into_iter().flatten().fold(0, i64::saturating_add),
    };
    Some(match taken.min(on_hand) {
        ..=0 => (cell, 0),
        taken => (cell.with((on_hand - taken).to_string()), taken),
    })
}

/// The units in one row, and what the merchant should know about them.
fn units(cells: &Cells<'_>) -> (Vec<UnitsAt>, Option<Message>) {
    let at = |location: String, units| UnitsAt {
        line: cells.row.number,
        location,
        units,
    };
    if !UNITS.iter().any(|name| cells.has_column(name)) {
        let places = cells.places().into_iter();
        return (
            places
                .map(|cell| at(cell.column.to_string(), cell))
                .collect(),
            None,
        );
    }
    let Some((units, taken)) = for_sale(cells) else {
        return (Vec::new(), None);
    };
    let location = cells.get("location").unwrap_or_default().text;
    let remark = (taken > 0).then(|| messages::committed_units_left_out(taken));
    (vec![at(location, units)], remark)
}

fn rows(cells: &Cells<'_>) -> Vec<Row> {
    let option = |nth: usize| OptionCells {
        name: cells.get(&format!("option {nth} name")),
        value: cells.get(&format!("option {nth} value")),
    };
    let options = (1..=3).map(option);
    let has_value = |option: &OptionCells| option.value.is_some();
    let (elsewhere, remark) = units(cells);
    vec![Row {
        is_count: true,
        handle: cells.get("handle"),
        options: options.filter(has_value).collect(),
        sku: cells.get("sku"),
        location: cells.get("location"),
        elsewhere,
        remarks: Vec::from_iter(remark),
        ..Row::default()
    }]
}

/// One row for each variant, with the units of all locations. A second row for the same location
/// stays, so that the import asks which one is right.
fn join(rows: Vec<Row>) -> Vec<Row> {
    let text = |cell: &Option<Cell>| cell.clone().unwrap_or_default().text;
    let mut joined: Vec<Row> = Vec::new();
    // The position of each variant, and its locations so far.
    let mut variants: HashMap<Vec<String>, (usize, HashSet<String>)> = HashMap::new();
    for mut row in rows {
        let values = row.options.iter().map(|option| text(&option.value));
        let variant = values.chain([text(&row.sku)]).collect();
        let (at, locations) = variants
            .entry(variant)
            .or_insert_with(|| (joined.len(), HashSet::new()));
        let is_new = locations.insert(text(&row.location));
        match joined
            .get_mut(*at)
            .filter(|_| is_new && row.damage.is_none())
        {
            Some(first) => {
                first.elsewhere.append(&mut row.elsewhere);
                first.remarks.append(&mut row.remarks);
            }
            None => joined.push(row),
        }
    }
    joined
}
