//! Reads the sheets of an OpenDocument spreadsheet. Repeated cells are written
//! once in the file, so the limits of [`Rows`] count each of them.

use std::{borrow::Cow, io::BufRead};

use quick_xml::{
    Reader,
    escape::unescape,
    events::{BytesStart, Event},
};

use crate::{
    TableError,
    rows::{CELL_OVERHEAD, MAX_ROW_BYTES, Rows, SheetRows, long_text, shown, wrong},
};

/// Longest run of spaces that the file can shorten to a number.
const MAX_SPACES: u32 = 1_000;

/// A cell of the current row.
struct Cell {
    column: u32,
    repeats: u32,
    /// The value of a number, a date or a boolean, which does not depend on the language.
    value: Option<String>,
    text: String,
}

impl Cell {
    fn content(&self) -> &str {
        self.value.as_ref().unwrap_or(&self.text)
    }

    fn bytes_with_repeats(&self) -> usize {
        (self.content().len() + CELL_OVERHEAD).saturating_mul(self.repeats as usize)
    }
}

fn attribute(tag: &BytesStart<'_>, name: &str) -> Result<Option<String>, TableError> {
    let found = tag.try_get_attribute(name).map_err(wrong)?;
    let text = found.map(|found| unescape(&found.value).map(Cow::into_owned));
    text.transpose().map_err(wrong)
}

/// A missing number counts as 1.
fn count(tag: &BytesStart<'_>, name: &str) -> Result<u32, TableError> {
    let text = attribute(tag, name)?;
    text.map_or(Ok(1), |text| text.parse().map_err(wrong))
}

/// The sheet that is being read.
#[derive(Default)]
struct Sheet {
    row: u32,
    row_repeats: u32,
    column: u32,
    cells: Vec<Cell>,
    /// The size of `cells`.
    row_bytes: usize,
    /// The cell that is open.
    cell: Option<Cell>,
    /// Open paragraphs. There is no text between them.
    paragraphs: u32,
    /// Open elements whose text does not belong to the cell, such as notes.
    hidden: u32,
}

const NOTE: &str = "office:annotation";

impl Sheet {
    fn read(&mut self, event: &Event<'_>, rows: &mut Rows) -> Result<(), TableError> {
        match event {
            Event::Start(tag) => self.start(tag)?,
            Event::Empty(tag) => {
                self.start(tag)?;
                self.end(tag.name().as_ref(), rows)?;
            }
            Event::End(tag) => self.end(tag.name().as_ref(), rows)?,
            Event::Text(text) => self.add_text(text),
            Event::CData(text) => self.add_text(text),
            Event::GeneralRef(name) => {
                let text = format!("&{};", &**name);
                self.add_text(&unescape(&text).map_err(wrong)?);
            }
            _ => {}
        }
        let open_bytes = self.cell.as_ref().map_or(0, |cell| cell.text.len());
        if self.row_bytes.saturating_add(open_bytes) > MAX_ROW_BYTES {
            return Err(long_text(&format!("row {}", u64::from(self.row) + 1)));
        }
        Ok(())
    }

    fn start(&mut self, tag: &BytesStart<'_>) -> Result<(), TableError> {
        match tag.name().as_ref() {
            "table:table-row" => {
                self.row_repeats = count(tag, "table:number-rows-repeated")?;
                self.column = 0;
            }
            "table:table-cell" | "table:covered-table-cell" => {
                let repeats = count(tag, "table:number-columns-repeated")?;
                let number = attribute(tag, "office:value")?;
                let mut value = number.map(|text| text.parse().map_or(text, shown));
                for name in ["boolean-value", "date-value", "time-value"] {
                    value = value.or(attribute(tag, &format!("office:{name}"))?);
                }
                self.cell = Some(Cell {
                    column: self.column,
                    repeats,
                    value,
                    text: String::new(),
                });
                self.column = self.column.saturating_add(repeats);
            }
            NOTE => self.hidden += 1,
            "text:p" => {
                self.paragraphs += 1;
                if self.cell.as_ref().is_some_and(|cell| !cell.text.is_empty()) {
                    self.add_text("\n");
                }
            }
            "text:line-break" => self.add_text("\n"),
            "text:tab" => self.add_text("\t"),
            "text:s" => {
                let spaces = count(tag, "text:c")?.min(MAX_SPACES);
                self.add_text(&" ".repeat(spaces as usize));
            }
            _ => {}
        }
        Ok(())
    }

    fn add_text(&mut self, text: &str) {
        let is_visible = self.hidden == 0 && self.paragraphs > 0;
        if let Some(cell) = self.cell.as_mut().filter(|_| is_visible) {
            cell.text.push_str(text);
        }
    }

    fn end(&mut self, name: &str, rows: &mut Rows) -> Result<(), TableError> {
        match name {
            "table:table-cell" | "table:covered-table-cell" => {
                let has_text = |cell: &Cell| cell.repeats > 0 && !cell.content().is_empty();
                if let Some(mut cell) = self.cell.take().filter(has_text) {
                    cell.text = cell.value.take().unwrap_or(cell.text);
                    self.row_bytes = self.row_bytes.saturating_add(cell.bytes_with_repeats());
                    self.cells.push(cell);
                }
            }
            "table:table-row" => {
                let cells = std::mem::take(&mut self.cells);
                let repeats = if cells.is_empty() {
                    0
                } else {
                    self.row_repeats
                };
                let row_bytes = std::mem::take(&mut self.row_bytes);
                rows.check_room(row_bytes.saturating_mul(repeats as usize))?;
                for nth in 0..repeats {
                    for cell in &cells {
                        for column in cell.column..=cell.column.saturating_add(cell.repeats - 1) {
                            rows.add((self.row.saturating_add(nth), column), &cell.text)?;
                        }
                    }
                }
                self.row = self.row.saturating_add(self.row_repeats);
            }
            "text:p" => self.paragraphs = self.paragraphs.saturating_sub(1),
            NOTE => self.hidden = self.hidden.saturating_sub(1),
            _ => {}
        }
        Ok(())
    }
}

/// Gives the rows of each sheet to `take`, and why there are no more of them.
pub(crate) fn read(
    content: impl BufRead,
    mut take: impl FnMut(Option<SheetRows>, Option<TableError>),
) -> Result<(), TableError> {
    let mut rows = Rows::default();
    let mut reader = Reader::from_reader(content);
    let mut buffer = Vec::new();
    let mut sheet = Sheet::default();
    let mut problem = None;
    loop {
        let event = match reader.read_event_into(&mut buffer) {
            Ok(event) => event,
            // Nobody knows where the next sheet begins.
            Err(error) => {
                take(rows.finish()?, problem.or_else(|| Some(wrong(error))));
                return Ok(());
            }
        };
        match event {
            Event::End(tag) if tag.name().as_ref() == "table:table" => {
                take(rows.finish()?, problem.take());
                sheet = Sheet::default();
            }
            Event::Eof => return Ok(()),
            // The rest of this sheet does not matter.
            _ if problem.is_some() => {}
            event => problem = sheet.read(&event, &mut rows).err(),
        }
        buffer.clear();
    }
}
