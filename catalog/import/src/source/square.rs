//! Square's item library, with one row for each variation and columns for each location.

use catalog_api::messages;

use super::{Source, woocommerce};
use crate::{
    goods::Goods,
    header::{Cell, Cells, Dictionary},
    row::{OptionCells, Row, UnitsAt},
    sale, values,
};

const COLUMNS: [(&str, &str); 24] = [
    ("reference handle", ""),
    ("token", ""),
    ("item name", "name"),
    ("variation name", ""),
    ("sku", ""),
    ("description", ""),
    ("categories", "category"),
    ("reporting category", ""),
    ("gtin", ""),
    ("permalink", ""),
    ("square online item visibility", ""),
    ("item type", ""),
    ("weight kg", ""),
    ("weight g", ""),
    ("weight lb", ""),
    ("weight oz", ""),
    ("price", ""),
    ("online sale price", ""),
    ("archived", ""),
    ("sellable", ""),
    ("new quantity *", ""),
    ("option name #", ""),
    ("option value #", ""),
    ("current quantity*", ""),
];

/// What Square calls the only variation of an item.
const ONLY: &str = "Regular";

pub(super) fn source() -> Source {
    Source {
        name: messages::source_square(),
        dictionary: Dictionary::new(&COLUMNS),
        marks: &[&["item name"], &["variation name"], &["price"]],
        keys,
        rows,
        old_urls: super::old_urls::of_square,
        join,
        remark: None,
    }
}

/// The token and the reference handle are those of the variation.
fn keys(cells: &Cells<'_>) -> Vec<String> {
    let name = cells.filled("item name");
    name.into_iter().map(|name| name.text).collect()
}

/// Characters of the id at the end of an option's name.
const ID: usize = 36;

/// `Primary colour` for `#primary-colour77266f35-7dfd-47e8-aead-8691c013bdce`.
fn option_name(cell: Cell) -> Cell {
    let end = cell.text.len().saturating_sub(ID);
    let is_id = |id: &str| id.parse::<uuid::Uuid>().is_ok();
    let parts = cell.text.split_at_checked(end).filter(|(_, id)| is_id(id));
    match parts.and_then(|(name, _)| name.strip_prefix('#')) {
        Some(name) if !name.is_empty() => cell.with(values::title_case(&name.replace('-', " "))),
        _ => cell,
    }
}

/// The units at each location. A merchant's new quantity replaces the current one.
fn units(cells: &Cells<'_>) -> Vec<UnitsAt> {
    let mut all: Vec<UnitsAt> = Vec::new();
    for start in ["new quantity", "current quantity"] {
        for units in cells.starting(start) {
            // The column is `Current Quantity NAME`.
            let location = units.column.splitn(3, ' ').nth(2);
            let location = location.unwrap_or_default().to_owned();
            if all.iter().all(|at| at.location != location) {
                all.push(UnitsAt {
                    line: cells.row.number,
                    location,
                    units,
                });
            }
        }
    }
    all
}

/// Square writes no number for goods that nobody counts.
fn goods(cells: &Cells<'_>, has_units: bool) -> Goods {
    let has_locations = cells.header.starting("current quantity").next().is_some();
    let kind = cells.filled("item type").unwrap_or_default();
    let is_virtual = ["Digital", "Service", "Event", "Donation"].contains(&kind.text.as_str());
    Goods {
        is_download: kind.text == "Digital",
        needs_shipping: is_virtual.then_some(false),
        is_tracked: has_locations.then_some(has_units),
        ..Goods::default()
    }
}

fn rows(cells: &Cells<'_>) -> Vec<Row> {
    let options = (1..=3).filter_map(|nth| {
        Some(OptionCells {
            name: Some(option_name(cells.filled(&format!("option name {nth}"))?)),
            value: cells.get(&format!("option value {nth}")),
        })
    });
    let mut options: Vec<OptionCells> = options.collect();
    if options.is_empty()
        && let Some(value) = cells.filled("variation name")
    {
        options.push(OptionCells {
            name: Some(value.with("Variation")),
            value: Some(value),
        });
    }
    let prices = sale::prices(cells.get("price"), cells.get("online sale price"));
    let units = units(cells);
    // Staff type a price such as `variable` at the till.
    let price = prices.price.map(
        |price| match price.text.contains(|c: char| c.is_ascii_digit()) {
            true => price,
            false => price.with(""),
        },
    );
    let is_archived = |cell: &Cell| values::flag(&cell.text) == Some(true);
    let archived = cells.filled("archived").filter(is_archived);
    let hidden = cells
        .filled("square online item visibility")
        .filter(|cell| !cell.text.eq_ignore_ascii_case("visible"));
    // Ingredients have stock, and are not for sale.
    let is_for_sale = cells
        .filled("sellable")
        .is_none_or(|cell| values::flag(&cell.text) != Some(false));
    vec![Row {
        title: cells.get("item name"),
        description: cells
            .paragraphs("description")
            .map(|text| text.with(values::html(&text.text))),
        category: cells
            .filled("categories")
            .or_else(|| cells.filled("reporting category"))
            .map(|categories| woocommerce::deepest(categories, '>')),
        published: hidden.map(|cell| cell.with("false")),
        status: archived.map(|cell| cell.with("archived")),
        options,
        sku: cells.get("sku"),
        goods: goods(cells, !units.is_empty()),
        elsewhere: units,
        price: price.filter(|_| is_for_sale),
        compare_at: prices.compare_at,
        weight: woocommerce::weight(cells, "weight", &["kg", "g", "lb", "oz"]),
        barcode: cells.get("gtin"),
        ..Row::default()
    }]
}

/// An item with a single variation has no options.
fn join(mut rows: Vec<Row>) -> Vec<Row> {
    if let [row] = &mut rows[..] {
        let value = row.options.first().and_then(|option| option.value.as_ref());
        if value.is_some_and(|value| value.text == ONLY) {
            row.options.clear();
        }
    }
    rows
}
