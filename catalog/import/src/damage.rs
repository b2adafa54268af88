//! Detects malformed rows, none of whose cells can be trusted. Pure.

use catalog_api::messages;
use storefront_types::Message;

use crate::{header::Cells, row::Damage};

/// Lines of a text that can look like rows by chance.
const MIN_LINES: usize = 2;

/// What spreadsheets show for a formula that fails, in their languages.
const ERRORS: &str = "#N/A #NV #N/D #N/B #Н/Д #REF! #BEZUG! #¡REF! #RIF! #VERW! #ССЫЛКА! #VALUE! #WERT! #VALEUR! #¡VALOR! #VALOR! \
    #VALORE! #WAARDE! #ЗНАЧ! #NAME? #NOM? #¿NOMBRE? #NOME? #NAAM? #ИМЯ? #DIV/0! #¡DIV/0! #NUM! #ZAHL! #NULL! #ERROR!";

/// The position of a cell, and what is wrong with it.
type Found = Option<(usize, Message)>;

/// `separator`: what stands between the cells, if the file is a text.
pub(crate) fn find(cells: &Cells<'_>, separator: Option<char>) -> Option<Damage> {
    let (at, reason) = other_encoding(cells)
        .or_else(|| other_rows(cells, separator?))
        .or_else(|| more_cells(cells, separator?))
        .or_else(|| failed_formula(cells))?;
    let columns = cells.header.columns();
    Some(Damage {
        column: columns.get(at).or(columns.last())?.to_string(),
        reason,
    })
}

fn other_encoding(cells: &Cells<'_>) -> Found {
    let is_damaged = |cell: &str| cells.row.is_damaged && cell.contains('\u{fffd}');
    let at = cells.row.cells.iter().position(is_damaged)?;
    let reason = messages::mixed_encodings();
    Some((at, reason))
}

/// A cell contains parts of other rows if a quotation mark is missing.
fn other_rows(cells: &Cells<'_>, separator: char) -> Found {
    // A swallowed row brings all its separators.
    let whole = (cells.header.columns().len() - 1).max(2);
    let is_row = |line: &str| line.matches(separator).count() >= whole;
    let has_rows = |(at, cell): &(usize, &str)| {
        let lines: Vec<&str> = cell.lines().skip(1).collect();
        match cells.header.has_paragraphs(*at) {
            // Only the last row can be incomplete.
            true => {
                lines.len() > MIN_LINES && lines[..lines.len() - 1].iter().all(|line| is_row(line))
            }
            false => lines.iter().any(|line| is_row(line)),
        }
    };
    let all = cells.row.cells.iter().enumerate();
    let (at, _) = all.filter(|(_, cell)| cell.contains('\n')).find(has_rows)?;
    let reason = messages::unclosed_quote(cells.row.number);
    Some((at, reason))
}

/// `19,95` without quotation marks is two cells, and moves the following ones to other columns.
fn more_cells(cells: &Cells<'_>, separator: char) -> Found {
    let columns = cells.header.columns().len();
    let mut more = cells.row.cells.iter().skip(columns);
    more.any(|cell| !cell.trim().is_empty())
        .then(|| (columns, messages::too_many_cells(columns, separator)))
}

fn failed_formula(cells: &Cells<'_>) -> Found {
    let is_error = |(at, cell): &(usize, &str)| {
        cell.starts_with('#')
            && ERRORS.split(' ').any(|error| error == *cell)
            && cells.header.reads(*at)
    };
    let (at, error) = cells.row.cells.iter().enumerate().find(is_error)?;
    let reason = messages::failed_formula(error);
    Some((at, reason))
}
