//! Collects the rows of a workbook in a temporary file, with limits for their size.

use std::io::{self, Seek};

use csv::StringRecord;
use storefront_types::messages;
use tempfile::SpooledTempFile;

use crate::{MAX_COLUMNS, Row, TableError, layout::MAX_ROWS_ABOVE, text::SAMPLE};

/// Size limit of a row, and so of a cell. A cell of Excel has at most 32,767 characters.
pub(crate) const MAX_ROW_BYTES: usize = 4 * 1024 * 1024;

/// A larger sheet goes to the disk.
const MAX_IN_MEMORY: usize = 16 * 1024 * 1024;

/// What a cell costs besides its text, even an empty one: the position of its end.
pub(crate) const CELL_OVERHEAD: usize = size_of::<usize>();

/// Size limit of the cells of a sheet. A workbook stores a repeated text once.
const MAX_CELL_BYTES: usize = 256 * 1024 * 1024;

/// The same for all sheets together, so that a small file cannot keep the processor busy for minutes.
const MAX_READ_BYTES: usize = 4 * MAX_CELL_BYTES;

/// Rows of a sheet in xlsx and ods.
const MAX_ROWS: u32 = 1_048_576;

pub(crate) fn wrong(reason: impl ToString) -> TableError {
    TableError::Workbook(reason.to_string())
}

pub(crate) fn too_large() -> TableError {
    wrong(messages::workbook_too_large())
}

pub(crate) fn long_text(place: &str) -> TableError {
    let limit = MAX_ROW_BYTES / 1024 / 1024;
    wrong(format!(
        "{place} of the workbook has more than {limit} MB; shorten its text"
    ))
}

/// Writes a number as spreadsheets show it, with 15 digits. The others come from their calculations:
/// 19.950000000000003 is 19.95.
pub(crate) fn shown(number: f64) -> String {
    let rounded = format!("{number:.14e}").parse();
    rounded.unwrap_or(number).to_string()
}

/// The rows of a sheet that have cells.
#[derive(Debug)]
pub(crate) struct SheetRows {
    /// The rows that can be the header.
    pub(crate) first: Vec<StringRecord>,
    numbers: std::vec::IntoIter<u64>,
    cells: csv::Reader<SpooledTempFile>,
}

impl SheetRows {
    pub(crate) fn next(&mut self) -> Result<Option<Row>, TableError> {
        let Some(number) = self.numbers.next() else {
            return Ok(None);
        };
        let mut row = Row {
            number,
            ..Row::default()
        };
        self.cells
            .read_record(&mut row.cells)
            .map_err(io::Error::from)?;
        Ok(Some(row))
    }
}

/// Collects cells, which come row by row.
#[derive(Default)]
pub(crate) struct Rows {
    first: Vec<StringRecord>,
    numbers: Vec<u64>,
    spool: Option<csv::Writer<SpooledTempFile>>,
    current: Row,
    /// The size of the sheet.
    bytes: usize,
    /// The size of all sheets.
    read: usize,
}

impl Rows {
    /// Fails if cells of this size would exceed a limit.
    pub(crate) fn check_room(&self, size: usize) -> Result<(), TableError> {
        if size > MAX_CELL_BYTES - self.bytes || size > MAX_READ_BYTES - self.read {
            return Err(too_large());
        }
        Ok(())
    }

    pub(crate) fn add(&mut self, (row, column): (u32, u32), text: &str) -> Result<(), TableError> {
        if text.is_empty() {
            return Ok(());
        }
        let number = u64::from(row) + 1;
        if self.current.number != number {
            self.end_row()?;
            self.current.number = number;
        }
        // A damaged file can name the same position again and again.
        let column = self.current.cells.len().max(column as usize);
        if column >= MAX_COLUMNS {
            return Err(TableError::TooManyColumns);
        }
        if row >= MAX_ROWS || self.numbers.len() >= MAX_ROWS as usize {
            return Err(too_large());
        }
        if self.current.cells.as_byte_record().as_slice().len() + text.len() > MAX_ROW_BYTES {
            return Err(long_text(&format!("row {number}")));
        }
        let size = text.len() + (column + 1 - self.current.cells.len()) * CELL_OVERHEAD;
        self.check_room(size)?;
        self.bytes += size;
        self.read += size;
        while self.current.cells.len() < column {
            self.current.cells.push_field("");
        }
        self.current.cells.push_field(text);
        Ok(())
    }

    fn end_row(&mut self) -> io::Result<()> {
        let cells = &mut self.current.cells;
        if cells.is_empty() {
            return Ok(());
        }
        let spool = self.spool.get_or_insert_with(|| {
            // Without quotes, the reader would take U+FEFF in the first cell for a byte-order mark.
            csv::WriterBuilder::new()
                .flexible(true)
                .quote_style(csv::QuoteStyle::Always)
                .from_writer(SpooledTempFile::new(MAX_IN_MEMORY))
        });
        spool.write_byte_record(cells.as_byte_record())?;
        self.numbers.push(self.current.number);
        if self.first.len() < MAX_ROWS_ABOVE {
            // As in a text file, a longer row is no header.
            let is_short = cells.as_slice().len() <= SAMPLE;
            self.first.push(cells.iter().filter(|_| is_short).collect());
        }
        cells.clear();
        Ok(())
    }

    /// Ends a sheet. `None` if it is empty.
    pub(crate) fn finish(&mut self) -> io::Result<Option<SheetRows>> {
        self.end_row()?;
        self.bytes = 0;
        let Some(spool) = self.spool.take() else {
            return Ok(None);
        };
        let mut file = spool
            .into_inner()
            .map_err(csv::IntoInnerError::into_error)?;
        file.rewind()?;
        Ok(Some(SheetRows {
            first: std::mem::take(&mut self.first),
            numbers: std::mem::take(&mut self.numbers).into_iter(),
            cells: crate::text::csv_reader(file, b','),
        }))
    }
}
