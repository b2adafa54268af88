//! Detects malformed rows, and cells whose value a spreadsheet has lost. Pure.

use crate::Row;

/// Lines of a text that can look like rows by chance.
const MIN_LINES: usize = 2;

/// What spreadsheets show for a formula that fails, in their languages.
const ERRORS: &str = "#N/A #NV #N/D #N/B #Н/Д #REF! #BEZUG! #¡REF! #RIF! #VERW! #ССЫЛКА! #VALUE! #WERT! #VALEUR! #¡VALOR! #VALOR! \
    #VALORE! #WAARDE! #ЗНАЧ! #NAME? #NOM? #¿NOMBRE? #NOME? #NAAM? #ИМЯ? #DIV/0! #¡DIV/0! #NUM! #ZAHL! #NULL! #ERROR!";

/// Why no cell of a row can be trusted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RowDamage {
    /// The cell at this position contains other rows, because a quotation mark is missing.
    OtherRows(usize),
    /// `19,95` without quotation marks is two cells, and moves the following ones to other columns.
    MoreCells,
}

/// Why the value of a cell is lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CellDamage {
    OtherEncoding,
    FailedFormula,
}

/// Checks a row of a text whose header has `columns` cells. `has_paragraphs` says whether the texts
/// at a position can have several lines.
pub fn of_row(
    row: &Row,
    columns: usize,
    separator: char,
    has_paragraphs: impl Fn(usize) -> bool,
) -> Option<RowDamage> {
    // A swallowed row brings all its separators.
    let whole = columns.saturating_sub(1).max(2);
    let is_row = |line: &str| line.matches(separator).count() >= whole;
    let has_rows = |(at, cell): &(usize, &str)| {
        let lines: Vec<&str> = cell.lines().skip(1).collect();
        match has_paragraphs(*at) {
            // Only the last row can be incomplete.
            true => {
                lines.len() > MIN_LINES && lines[..lines.len() - 1].iter().all(|line| is_row(line))
            }
            false => lines.iter().any(|line| is_row(line)),
        }
    };
    let all = row.cells.iter().enumerate();
    if let Some((at, _)) = all.filter(|(_, cell)| cell.contains('\n')).find(has_rows) {
        return Some(RowDamage::OtherRows(at));
    }
    let mut more = row.cells.iter().skip(columns);
    more.any(|cell| !cell.trim().is_empty())
        .then_some(RowDamage::MoreCells)
}

pub fn of_cell(cell: &str) -> Option<CellDamage> {
    if !cell.is_ascii() && cell.contains('\u{fffd}') {
        return Some(CellDamage::OtherEncoding);
    }
    let is_error = cell.starts_with('#') && ERRORS.split(' ').any(|error| error == cell);
    is_error.then_some(CellDamage::FailedFormula)
}
