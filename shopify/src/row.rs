//! Reads the cells of a row by the names of their columns.

use std::{collections::BTreeMap, rc::Rc};

use storefront_types::{Country, Message};
use tables::{
    StringRecord, cell,
    damage::{self, CellDamage, RowDamage},
};
use texts::{Email, PhoneNumber, clean, code};

use crate::{
    messages::{self, Grouped},
    report::RowError,
};

/// Longest cell that an import keeps. Shopify's names have at most 255 characters, and a line item
/// joins two of them.
const MAX_CELL_CHARS: usize = 1_000;

/// A cell that is cut after these bytes still has too many characters.
const MAX_CELL_BYTES: usize = 4 * (MAX_CELL_CHARS + 2);

/// Estimated memory of a row without its cells.
const ROW_BYTES: usize = 256;

/// Longest name of a column in a report, and the most names in it. Shopify writes 80 columns.
const MAX_NAME_CHARS: usize = 100;
const MAX_DROPPED: usize = 500;

/// Columns whose texts have several lines.
const PARAGRAPHS: Column = &["Note", "Notes", "Note Attributes"];

/// A phone number with this many digits and no leading zero has its country code, except in
/// [`LONG_NATIONAL_NUMBERS`].
const INTERNATIONAL_DIGITS: usize = 11;
const LONG_NATIONAL_NUMBERS: [&str; 3] = ["BR", "CN", "ID"];

/// The names of a column, the current one first.
pub(crate) type Column = &'static [&'static str];

/// The columns of one kind of export.
pub(crate) struct Columns {
    pub(crate) required: &'static [Column],
    /// Explains that the file lacks a required column.
    pub(crate) missing: fn(&'static str) -> Message,
    pub(crate) optional: &'static [Column],
    /// These only help to check the others.
    pub(crate) unstored: &'static [Column],
    /// These show how the file writes numbers.
    pub(crate) amounts: &'static [Column],
    /// Rows with the same key belong together, unless it is empty.
    pub(crate) key: fn(&Row) -> String,
}

impl Columns {
    /// How many of the required columns a row names.
    pub(crate) fn named_in(&self, cells: &StringRecord) -> usize {
        let names = plain_names(cells);
        let found = self.required.iter().filter_map(|one| position(&names, one));
        found.count()
    }
}

fn plain_names(header: &StringRecord) -> Vec<String> {
    let plain = |name| clean::line(name).to_lowercase();
    header.iter().map(plain).collect()
}

fn position(names: &[String], column: Column) -> Option<usize> {
    let find = |name: &&str| names.iter().rposition(|one| one.eq_ignore_ascii_case(name));
    column.iter().find_map(find)
}

/// Where one file has its columns.
pub(crate) struct Layout {
    names: Vec<String>,
    /// `None` for a workbook.
    separator: Option<char>,
    /// The position in the file of each cell of a [`Row`].
    positions: Vec<usize>,
    /// The cell of a [`Row`], by the first name of its column.
    cells: BTreeMap<&'static str, usize>,
    stored: Vec<usize>,
    paragraphs: Vec<usize>,
}

impl Layout {
    pub(crate) fn new(
        header: &StringRecord,
        separator: Option<char>,
        columns: &Columns,
    ) -> Result<Self, Message> {
        let plain = plain_names(header);
        let find = |column: &Column| position(&plain, column);
        if let Some(column) = columns.required.iter().find(|one| find(one).is_none()) {
            return Err((columns.missing)(column[0]));
        }
        let stored = || columns.required.iter().chain(columns.optional);
        let mut positions = Vec::new();
        let mut cells = BTreeMap::new();
        for column in stored().chain(columns.unstored) {
            if let Some(at) = find(column) {
                cells.insert(column[0], positions.len());
                positions.push(at);
            }
        }
        let short = |name| clean::line(name).chars().take(MAX_NAME_CHARS).collect();
        let paragraphs = PARAGRAPHS.chunks(1).filter_map(|one| position(&plain, one));
        Ok(Self {
            names: header.iter().map(short).collect(),
            separator,
            positions,
            cells,
            stored: stored().filter_map(find).collect(),
            paragraphs: paragraphs.collect(),
        })
    }

    /// The names of the columns that have values and are not stored.
    pub(crate) fn dropped(&self, is_filled: &[bool]) -> Vec<String> {
        let name = |at: usize| match self.names.get(at) {
            Some(name) if !name.is_empty() => name.clone(),
            _ => format!("#{}", at + 1),
        };
        let dropped = (0..is_filled.len()).filter(|at| is_filled[*at] && !self.stored.contains(at));
        dropped.take(MAX_DROPPED).map(name).collect()
    }
}

/// Has only the cells that an import reads.
pub(crate) struct Row {
    layout: Rc<Layout>,
    pub(crate) number: u64,
    cells: StringRecord,
    damage: Option<RowDamage>,
}

impl Row {
    pub(crate) fn new(layout: &Rc<Layout>, row: &tables::Row) -> Self {
        let text = |at: &usize| {
            let text = cell::written(row.cells.get(*at));
            &text[..text.floor_char_boundary(MAX_CELL_BYTES)]
        };
        let texts: Vec<&str> = layout.positions.iter().map(text).collect();
        let bytes = texts.iter().map(|text| text.len()).sum();
        let mut cells = StringRecord::with_capacity(bytes, texts.len());
        cells.extend(texts);
        let has_paragraphs = |at| layout.paragraphs.contains(&at);
        let damage = layout.separator.and_then(|separator| {
            damage::of_row(row, layout.names.len(), separator, has_paragraphs)
        });
        Self {
            layout: Rc::clone(layout),
            number: row.number,
            cells,
            damage,
        }
    }

    /// Estimates its memory.
    pub(crate) fn bytes(&self) -> usize {
        ROW_BYTES
            + self.cells.as_byte_record().as_slice().len()
            + self.cells.len() * size_of::<usize>()
    }

    /// Fails if the cells may be shifted.
    pub(crate) fn check(&self) -> Result<(), RowError> {
        let (column, reason) = match self.damage {
            None => return Ok(()),
            Some(RowDamage::MoreCells) => (None, messages::export_row_too_wide()),
            Some(RowDamage::OtherRows(at)) => (
                self.layout.names.get(at).cloned(),
                messages::export_unclosed_quote(self.number),
            ),
        };
        Err(RowError {
            row: self.number,
            column,
            reason,
        })
    }

    pub(crate) fn error(&self, column: Column, reason: Message) -> RowError {
        let layout = &self.layout;
        let in_file = layout.cells.get(column[0]);
        let name = in_file.map_or(column[0], |nth| {
            layout.names[layout.positions[*nth]].as_str()
        });
        RowError {
            row: self.number,
            column: Some(name.to_owned()),
            reason,
        }
    }

    pub(crate) fn has(&self, column: Column) -> bool {
        self.layout.cells.contains_key(column[0])
    }

    /// Empty if the file lacks the column.
    pub(crate) fn raw(&self, column: Column) -> &str {
        let nth = self.layout.cells.get(column[0]);
        nth.and_then(|nth| self.cells.get(*nth)).unwrap_or_default()
    }

    /// Returns whether a cell looks like what spreadsheets make of `1-2`.
    pub(crate) fn is_date(&self, column: Column) -> bool {
        let text = self.raw(column);
        let is_workbook = self.layout.separator.is_none();
        cell::date(text).is_some() || is_workbook && cell::stored_date(text).is_some()
    }

    /// `None` for an empty cell.
    pub(crate) fn optional<T>(
        &self,
        column: Column,
        parse: impl FnOnce(&str) -> Result<T, Message>,
    ) -> Result<Option<T>, RowError> {
        let raw = self.raw(column);
        if raw.is_empty() {
            return Ok(None);
        }
        let text = clean::cell(raw);
        let parsed = match damage::of_cell(&text) {
            Some(CellDamage::OtherEncoding) => Err(messages::export_row_damaged()),
            Some(CellDamage::FailedFormula) => Err(messages::export_failed_formula(&text)),
            None if text.is_empty() => Ok(None),
            None if clean::length(raw) > MAX_CELL_CHARS => {
                Err(messages::too_long(Grouped(MAX_CELL_CHARS)))
            }
            None => parse(&text).map(Some),
        };
        parsed.map_err(|reason| self.error(column, reason))
    }

    pub(crate) fn required<T>(
        &self,
        column: Column,
        parse: impl FnOnce(&str) -> Result<T, Message>,
    ) -> Result<T, RowError> {
        self.optional(column, parse)?
            .ok_or_else(|| self.error(column, messages::required()))
    }
}

pub(crate) fn text(text: &str) -> Result<String, Message> {
    Ok(text.to_owned())
}

/// A name, or a part of an address. Spreadsheets save `?` for each letter that the chosen encoding
/// lacks.
pub(crate) fn name(text: &str) -> Result<String, Message> {
    match text.contains('?') {
        true => Err(messages::export_lost_letters()),
        false => Ok(text.to_owned()),
    }
}

pub(crate) fn email(text: &str) -> Result<String, Message> {
    match Email::parse(text) {
        Ok(email) => Ok(email.as_str().to_owned()),
        Err(_) => Err(messages::invalid_email()),
    }
}

pub(crate) fn is_number(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// A text that programs take for a number, and write as `10115.0` or `1.0115E+04`.
pub(crate) fn digits(text: &str) -> Result<String, Message> {
    let whole = text.strip_suffix(".0").filter(|whole| is_number(whole));
    code::of_cell(whole.unwrap_or(text)).map_err(|lost| lost.message())
}

/// A number without a country code belongs to `country`.
pub(crate) fn phone_number(text: &str, country: Option<Country>) -> Result<String, Message> {
    let text = digits(text)?;
    let parse = |text: &str| PhoneNumber::parse(text, country).ok();
    let has_lost_plus = is_number(&text)
        && text.len() >= INTERNATIONAL_DIGITS
        && !text.starts_with('0')
        && country.is_some_and(|country| !LONG_NATIONAL_NUMBERS.contains(&country.as_str()));
    let number = match has_lost_plus {
        // With another country code, it may as well be a national number that has lost its zero.
        true => parse(&format!("+{text}"))
            .filter(|number| number.country() == country || parse(&text).as_ref() == Some(number)),
        false => parse(&text),
    };
    let number = number.ok_or_else(messages::invalid_phone_number)?;
    Ok(number.as_str().to_owned())
}
