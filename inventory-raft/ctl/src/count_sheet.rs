//! Parses an inventory sheet, as shops export it. Shopify's first sheets have a column for each
//! location, and the later ones a row for each SKU and location.

use std::{collections::BTreeMap, io::Cursor};

use serde::Serialize;
use storefront_types::{LocationId, Sku};
use tables::{StringRecord, Table};
use texts::{
    clean, code,
    number::{self, Separators},
};

/// A valid row, or one location of it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Row {
    /// Its number in a spreadsheet.
    pub(crate) line: u64,
    /// The column of the location. 0 if the row has only one.
    #[serde(skip)]
    pub(crate) column: u64,
    pub(crate) sku: Sku,
    pub(crate) location: LocationId,
    /// Units on hand when the shop exported the sheet. Shops write negative numbers after they
    /// oversold. They become 0 here.
    pub(crate) current: Option<u64>,
    pub(crate) new: u64,
}

/// An invalid row.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct RowError {
    pub(crate) line: u64,
    pub(crate) column: String,
    pub(crate) reason: String,
}

/// Mistakes in the list. The total includes all of them.
const MAX_LISTED: usize = 200;

/// The first mistakes of a sheet, and their total.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Errors {
    pub(crate) listed: Vec<RowError>,
    pub(crate) total: u64,
}

impl Errors {
    pub(crate) fn push(&mut self, error: RowError) {
        self.total += 1;
        if self.listed.len() < MAX_LISTED {
            self.listed.push(error);
        }
    }
}

#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Sheet {
    pub(crate) rows: Vec<Row>,
    pub(crate) errors: Errors,
    /// Number of rows without a new value.
    pub(crate) skipped: u64,
}

const SKU: &str = "SKU";
const LOCATION: &str = "Location";
const CURRENT: &str = "On hand (current)";
const NEW: &str = "On hand (new)";

/// Sheets of 2023 have one number, which is the new one.
const ON_HAND: &str = "On hand";

/// The beginnings of the columns with units that are on hand in the old shop, and not for sale.
const NOT_FOR_SALE: [&str; 2] = ["committed", "unavailable"];

/// A table with one of these words in a column's name has no column for each location.
const NO_LOCATIONS: [&str; 9] = [
    "hand",
    "available",
    "committed",
    "quantity",
    "qty",
    "stock",
    "price",
    "cost",
    "weight",
];

/// Columns beside the locations in sheets that have one for each.
const ABOUT: [&str; 12] = [
    "Handle",
    "Title",
    "Option1 Name",
    "Option1 Value",
    "Option2 Name",
    "Option2 Value",
    "Option3 Name",
    "Option3 Value",
    "SKU",
    "HS Code",
    "COO",
    "Bin name",
];

/// The last column before the locations.
const LAST_ABOUT: &str = "COO";

fn is_name(cell: &str, name: &str) -> bool {
    clean::line(cell).eq_ignore_ascii_case(name)
}

/// Where the locations and numbers of a sheet are.
enum Columns {
    /// A row for each location.
    Rows {
        location: usize,
        current: Option<usize>,
        new: usize,
        not_for_sale: Vec<usize>,
    },
    /// A column for each location, with its name.
    Wide(Vec<(usize, String)>),
}

impl Columns {
    /// Returns the position of the SKU, too.
    fn of(header: &StringRecord) -> anyhow::Result<(usize, Self)> {
        let find = |name: &str| header.iter().position(|cell| is_name(cell, name));
        let need =
            |name| find(name).ok_or_else(|| anyhow::anyhow!("the column {name:?} is missing"));
        let sku = need(SKU)?;
        if let Some(location) = find(LOCATION) {
            let new = find(NEW).or_else(|| find(ON_HAND));
            let new = new.ok_or_else(|| anyhow::anyhow!("the column {NEW:?} is missing"))?;
            let current = find(CURRENT);
            let is_not_for_sale = |at: &usize| {
                let name = clean::line(&header[*at]).to_lowercase();
                NOT_FOR_SALE.iter().any(|start| name.starts_with(start))
            };
            return Ok((
                sku,
                Self::Rows {
                    location,
                    current,
                    new,
                    not_for_sale: (0..header.len()).filter(is_not_for_sale).collect(),
                },
            ));
        }
        let is_place =
            |cell: &str| !cell.trim().is_empty() && !ABOUT.iter().any(|name| is_name(cell, name));
        let places = header.iter().enumerate().filter(|(_, cell)| is_place(cell));
        let places: Vec<_> = places.map(|(at, cell)| (at, clean::line(cell))).collect();
        let is_location = |(_, name): &(usize, String)| {
            !slug(name)
                .split('-')
                .any(|word| NO_LOCATIONS.contains(&word))
        };
        anyhow::ensure!(
            find(LAST_ABOUT).is_some() || (places.len() > 1 && places.iter().all(is_location)),
            "the column {LOCATION:?} is missing"
        );
        Ok((sku, Self::Wide(places)))
    }
}

/// The default id of a location: its name in lower case, with '-' for other characters than letters
/// and digits.
pub(crate) fn slug(name: &str) -> String {
    let plain: String = name
        .to_lowercase()
        .chars()
        .map(|c| if c.is_ascii_alphanumeric() { c } else { '-' })
        .collect();
    plain
        .split('-')
        .filter(|part| !part.is_empty())
        .collect::<Vec<_>>()
        .join("-")
}

fn is_nothing(text: &str) -> bool {
    matches!(text, "" | "-" | "\u{2013}") || text.eq_ignore_ascii_case("not stocked")
}

/// Fails only if a column is missing. Invalid rows are in the result.
pub(crate) fn read(text: &[u8], locations: &BTreeMap<String, LocationId>) -> anyhow::Result<Sheet> {
    let known = |cells: &StringRecord| {
        let names = [SKU, LOCATION, CURRENT, NEW, ON_HAND, LAST_ABOUT];
        let is_known = |cell: &&str| names.iter().any(|name| is_name(cell, name));
        cells.iter().filter(is_known).count()
    };
    let mut table = Table::open(Cursor::new(text), known)?;
    let (sku, columns) = Columns::of(table.header())?;
    let mut sheet = Sheet::default();
    while let Some(row) = table.next_row()? {
        let cells = Cells {
            row: &row,
            locations,
        };
        match &columns {
            Columns::Rows {
                location,
                current,
                new,
                not_for_sale,
            } => {
                let name = cells.text(LOCATION, *location);
                let counted = name.and_then(|name| {
                    let current = current.map(|at| (CURRENT, at));
                    let counted = cells.count(sku, (&name, 0), (NEW, *new), current)?;
                    counted
                        .map(|row| cells.without(row, not_for_sale))
                        .transpose()
                });
                sheet.add(row.number, counted);
            }
            Columns::Wide(places) => {
                for (at, name) in places {
                    let counted = cells.count(sku, (name, *at as u64), (name, *at), None);
                    sheet.add(row.number, counted);
                }
            }
        }
    }
    Ok(sheet)
}

impl Sheet {
    fn add(&mut self, line: u64, counted: Result<Option<Row>, Wrong>) {
        match counted {
            Ok(Some(row)) => self.rows.push(row),
            Ok(None) => self.skipped += 1,
            Err((column, reason)) => self.errors.push(RowError {
                line,
                column,
                reason,
            }),
        }
    }
}

/// The column, and what is wrong there.
type Wrong = (String, String);

/// The cells of one row.
struct Cells<'a> {
    row: &'a tables::Row,
    locations: &'a BTreeMap<String, LocationId>,
}

impl Cells<'_> {
    /// Fails if the cell contains other rows.
    fn text(&self, column: &str, at: usize) -> Result<String, Wrong> {
        let text = self.row.cells.get(at).unwrap_or_default();
        if text.trim().contains('\n') {
            let reason = format!(
                "the cell has several lines; is a quotation mark missing in row {}?",
                self.row.number
            );
            return Err((column.to_owned(), reason));
        }
        Ok(clean::cell(text))
    }

    fn units(&self, column: &str, at: usize) -> Result<Option<i64>, Wrong> {
        let text = self.text(column, at)?;
        if is_nothing(&text) {
            return Ok(None);
        }
        let units = number::whole(&text, Separators::UNKNOWN);
        units
            .map(Some)
            .map_err(|error| (column.to_owned(), error.to_string()))
    }

    /// Leaves out the units in these columns.
    fn without(&self, mut row: Row, columns: &[usize]) -> Result<Row, Wrong> {
        for at in columns {
            let units = self
                .units("Committed or Unavailable", *at)?
                .unwrap_or_default();
            let units = u64::try_from(units).unwrap_or_default();
            row.new = row.new.saturating_sub(units);
            row.current = row.current.map(|current| current.saturating_sub(units));
        }
        Ok(row)
    }

    /// `None` if the row has no new value.
    fn count(
        &self,
        sku: usize,
        (location, column): (&str, u64),
        (new_name, new): (&str, usize),
        current: Option<(&str, usize)>,
    ) -> Result<Option<Row>, Wrong> {
        let Some(new) = self.units(new_name, new)? else {
            return Ok(None);
        };
        let wrong = |reason: String| (SKU.to_owned(), reason);
        let sku = code::of_cell(&self.text(SKU, sku)?).map_err(|error| wrong(error.to_string()))?;
        let sku = Sku::parse(&sku).map_err(|error| wrong(error.to_string()))?;
        let location = match self.locations.get(location) {
            Some(known) => known.clone(),
            None => slug(location).parse().map_err(|_| {
                let reason = format!("{location:?} is not a valid id. Map it with --location");
                (LOCATION.to_owned(), reason)
            })?,
        };
        let new = u64::try_from(new).map_err(|_| {
            (
                new_name.to_owned(),
                "the number must not be negative".to_owned(),
            )
        })?;
        let current = match current {
            None => None,
            Some((_, at)) if self.text(CURRENT, at)?.is_empty() => None,
            Some((name, at)) => {
                let units = self.units(name, at)?.unwrap_or_default();
                Some(u64::try_from(units).unwrap_or_default())
            }
        };
        Ok(Some(Row {
            line: self.row.number,
            column,
            sku,
            location,
            current,
            new,
        }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rows_are_valid_skipped_or_invalid() {
        let text = "\u{feff}Handle,Title,SKU,Location,On hand (current),On hand (new)\n\
            cup,Cup,CUP-1,Main Street,3,7\n\
            cup,Cup,CUP-1,Old Town,not stocked,2\n\
            cup,Cup,CUP-1,Main Street,5,\n\
            cup,Cup,CUP-1,Main Street,5,Not stocked\n\
            cup,Cup,CUP-2,Main Street,-4,0\n\
            cup,Cup,,Main Street,1,1\n\
            cup,Cup,CUP-3,Main Street,1,-2\n\
            cup,Cup,CUP-3,Main Street,one,2\n\
            cup,Cup,CUP-3,???,1,2\n\
            cup,Cup,4.00638E+12,Main Street,1,2\n";
        let mapped = BTreeMap::from([("Old Town".to_owned(), "eu-2".parse().unwrap())]);
        let sheet = read(text.as_bytes(), &mapped).unwrap();
        let rows: Vec<_> = sheet
            .rows
            .iter()
            .map(|row| (row.line, row.location.as_str(), row.current, row.new))
            .collect();
        assert_eq!(
            rows,
            [
                (2, "main-street", Some(3), 7),
                (3, "eu-2", Some(0), 2),
                (6, "main-street", Some(0), 0)
            ]
        );
        assert_eq!(sheet.skipped, 2);
        let errors: Vec<_> = sheet
            .errors
            .listed
            .iter()
            .map(|error| (error.line, error.column.as_str()))
            .collect();
        assert_eq!(
            errors,
            [(7, SKU), (8, NEW), (9, CURRENT), (10, LOCATION), (11, SKU)]
        );
        assert!(
            read(b"SKU,Title\n", &mapped)
                .unwrap_err()
                .to_string()
                .contains("Location")
        );
    }

    fn counted(text: &str) -> Vec<(u64, String, String, u64)> {
        let sheet = read(text.as_bytes(), &BTreeMap::new()).unwrap();
        assert_eq!(sheet.errors, Errors::default(), "{text}");
        let row = |row: Row| {
            (
                row.line,
                row.sku.to_string(),
                row.location.to_string(),
                row.new,
            )
        };
        sheet.rows.into_iter().map(row).collect()
    }

    #[test]
    fn sheets_of_all_years_are_read() {
        let cup = |location: &str, units| (2, "CUP".to_owned(), location.to_owned(), units);
        let of_2023 = "Handle,Title,SKU,HS Code,COO,Location,Incoming,Unavailable,Committed,Available,On hand\ncup,Cup,CUP,,,Main Street,0,0,0,7,7\n";
        assert_eq!(counted(of_2023), [cup("main-street", 7)]);
        let first = "Handle,Title,SKU,HS Code,COO,Main Street,Old Town\ncup,Cup,CUP,,,7,not stocked\nmug,Mug,MUG,,,,\n";
        assert_eq!(counted(first), [cup("main-street", 7)]);
        let both = first.replace("not stocked", "2");
        assert_eq!(counted(&both), [cup("main-street", 7), cup("old-town", 2)]);
    }

    #[test]
    fn sheets_are_read_as_people_save_them() {
        let sheet = "SKU,Location,On hand (new)\n'0123,Main Street,7.0\n";
        let expected = [(2, "0123".to_owned(), "main-street".to_owned(), 7)];
        for text in [
            sheet.to_owned(),
            sheet.replace('\n', "\r\n"),
            sheet.replace(',', ";"),
            sheet.replace(',', "\t"),
            format!("sep=;\n{}", sheet.replace(',', ";")),
            format!("{sheet},,\n"),
        ] {
            assert_eq!(counted(&text), expected, "{text:?}");
        }
    }

    #[test]
    fn no_row_disappears_behind_a_missing_quotation_mark() {
        let rest = "CUP,Main Street,1\n".repeat(300);
        let text = format!("SKU,Location,On hand (new)\nCUP,\"Main Street,1\n{rest}");
        let sheet = read(text.as_bytes(), &BTreeMap::new()).unwrap();
        assert_eq!(sheet.errors.total, 1);
        assert!(sheet.errors.listed[0].reason.contains("row 2"));
        let wrong = format!(
            "SKU,Location,On hand (new)\n{}",
            "CUP,Main Street,x\n".repeat(300)
        );
        let sheet = read(wrong.as_bytes(), &BTreeMap::new()).unwrap();
        assert_eq!(sheet.errors.total, 300);
        assert_eq!(sheet.errors.listed.len(), MAX_LISTED);
    }
}
