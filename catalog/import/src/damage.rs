//! Names the column of a damaged row, and the reason. Pure.

use catalog_api::messages;
use storefront_types::Message;
use tables::damage::{self, CellDamage, RowDamage};

use crate::{header::Cells, row::Damage};

/// The position of a cell, and what is wrong with it.
type Found = Option<(usize, Message)>;

/// `separator`: what stands between the cells, if the file is a text.
pub(crate) fn find(cells: &Cells<'_>, separator: Option<char>) -> Option<Damage> {
    let malformed = separator.and_then(|separator| of_row(cells, separator));
    let (at, reason) = malformed.or_else(|| of_cell(cells))?;
    let columns = cells.header.columns();
    Some(Damage {
        column: columns.get(at).or(columns.last())?.to_string(),
        reason,
    })
}

fn of_row(cells: &Cells<'_>, separator: char) -> Found {
    let columns = cells.header.columns().len();
    let has_paragraphs = |at| cells.header.has_paragraphs(at);
    let found = damage::of_row(cells.row, columns, separator, has_paragraphs)?;
    Some(match found {
        RowDamage::OtherRows(at) => (at, messages::unclosed_quote(cells.row.number)),
        RowDamage::MoreCells => (columns, messages::too_many_cells(columns, separator)),
    })
}

fn of_cell(cells: &Cells<'_>) -> Found {
    let mut all = cells.row.cells.iter().enumerate();
    all.find_map(|(at, cell)| match damage::of_cell(cell)? {
        CellDamage::OtherEncoding => cells
            .row
            .is_damaged
            .then(|| (at, messages::mixed_encodings())),
        CellDamage::FailedFormula => cells
            .header
            .reads(at)
            .then(|| (at, messages::failed_formula(cell))),
    })
}
