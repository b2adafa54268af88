//! Reads tables as people save them: text in the common encodings and with any separator,
//! workbooks, and feeds of products.
//! Each row keeps the number that a spreadsheet shows. No table is in memory as a whole.

pub mod cell;
pub mod damage;
mod decode;
mod feed;
mod layout;
mod opendocument;
mod package;
mod rows;
mod text;
pub mod totals;
mod workbook;

use std::io::{self, Read, Seek, SeekFrom};

pub use csv::StringRecord;
use storefront_types::{Message, messages};

/// Excel's widest sheet.
pub const MAX_COLUMNS: usize = 16_384;

/// A few words, which fit into a sentence of a preview.
const SAMPLE_CHARS: usize = 40;

#[derive(Debug, thiserror::Error)]
pub enum TableError {
    #[error("{}", messages::empty_file())]
    Empty,
    #[error("a table has at most {MAX_COLUMNS} columns; delete those that you do not need")]
    TooManyColumns,
    #[error(
        "row {0} has more than {limit} MB; is a quotation mark missing there?",
        limit = text::MAX_ROW_BYTES / 1024 / 1024
    )]
    LongRow(u64),
    #[error("{0}")]
    Workbook(String),
    #[error("the file cannot be read: {0}")]
    Read(#[from] io::Error),
}

impl TableError {
    pub fn message(&self) -> Message {
        match self {
            Self::Empty => messages::empty_file(),
            Self::Workbook(text) => Message::among(
                text,
                [
                    messages::workbook_too_large(),
                    messages::legacy_workbook(),
                    messages::not_a_workbook(),
                    messages::apple_numbers_document(),
                ],
            ),
            Self::TooManyColumns | Self::LongRow(_) | Self::Read(_) => self.to_string().into(),
        }
    }
}

/// What a file can make its reader keep in memory.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// A row of a text. One that has only separators needs up to 16 times as much.
    pub row_bytes: usize,
    /// The shared strings of a workbook, and likewise its styles.
    pub workbook_bytes: usize,
}

impl Default for Limits {
    /// Only the limits that every file has.
    fn default() -> Self {
        Self {
            row_bytes: text::MAX_ROW_BYTES,
            workbook_bytes: usize::MAX,
        }
    }
}

/// A row below the header.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Row {
    /// Its number in a spreadsheet.
    pub number: u64,
    pub cells: StringRecord,
    /// Some characters are in another encoding than the rest of the file. `\u{fffd}` replaces them.
    pub is_damaged: bool,
}

impl Row {
    /// Returns whether all cells are empty. The fence below a table that comes from a chat counts as
    /// nothing, too.
    pub fn is_empty(&self) -> bool {
        let mut filled = self.cells.iter().map(str::trim);
        filled.all(|cell| matches!(cell, "" | "```"))
    }
}

/// How a text was decoded. The encoding can be a wrong guess, so a preview shows both fields.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Decoding {
    /// Such as `UTF-8` or `windows-1252`.
    pub encoding: &'static str,
    /// The first words that are not ASCII, among the rows that have been read.
    pub sample: Option<String>,
}

/// A table whose header is known.
#[derive(Debug)]
pub struct Table<R> {
    header: StringRecord,
    separator: Option<char>,
    rows: Rows<R>,
    sample: Option<String>,
}

#[derive(Debug)]
enum Rows<R> {
    Text(text::Rows<R>),
    Feed(feed::Items<R>),
    Workbook(rows::SheetRows),
}

impl<R: Read + Seek> Table<R> {
    /// Finds the header: the row for which `known_names` returns the highest number. Without any,
    /// it is the first row with the most cells.
    pub fn open(
        input: R,
        known_names: impl Fn(&StringRecord) -> usize,
    ) -> Result<Self, TableError> {
        Self::open_within(input, known_names, Limits::default())
    }

    /// Like [`Self::open`], for a process with little memory.
    pub fn open_within(
        mut input: R,
        known_names: impl Fn(&StringRecord) -> usize,
        limits: Limits,
    ) -> Result<Self, TableError> {
        if is_workbook(&mut input)? {
            let rows = workbook::read(input, &known_names, limits.workbook_bytes)?;
            return Self::of_workbook(rows, known_names);
        }
        if is_feed(&mut input)? {
            let (items, header) = feed::Items::open(input)?;
            return Self::new(header, None, Rows::Feed(items));
        }
        if let Some(kind) = begins(&mut input, other_kind)? {
            let reason = format!("this is {kind} and no table; save the table as CSV or xlsx");
            return Err(TableError::Workbook(reason));
        }
        let (mut rows, separator) = text::Rows::open(input, &known_names, limits.row_bytes)?;
        let header = rows.next()?.ok_or(TableError::Empty)?.cells;
        Self::new(header, Some(separator), Rows::Text(rows))
    }

    fn of_workbook(
        mut rows: rows::SheetRows,
        known_names: impl Fn(&StringRecord) -> usize,
    ) -> Result<Self, TableError> {
        let first: Vec<&StringRecord> = rows.first.iter().collect();
        let at = layout::header(&first, &known_names).ok_or(TableError::Empty)?;
        let header = first[at.row].clone();
        for _ in 0..=at.row {
            rows.next()?;
        }
        Self::new(header, None, Rows::Workbook(rows))
    }

    fn new(
        header: StringRecord,
        separator: Option<char>,
        rows: Rows<R>,
    ) -> Result<Self, TableError> {
        if header.len() > MAX_COLUMNS {
            return Err(TableError::TooManyColumns);
        }
        Ok(Self {
            header,
            sample: None,
            separator,
            rows,
        })
    }

    pub fn header(&self) -> &StringRecord {
        &self.header
    }

    /// What stands between the cells of a text. Workbooks and feeds have `None`.
    pub fn separator(&self) -> Option<char> {
        self.separator
    }

    /// `None` for a workbook.
    pub fn decoding(&self) -> Option<Decoding> {
        let encoding = match &self.rows {
            Rows::Text(rows) => rows.encoding,
            Rows::Feed(items) => items.encoding,
            Rows::Workbook(_) => return None,
        };
        Some(Decoding {
            encoding: encoding.name(),
            sample: self.sample.clone(),
        })
    }

    /// Files that people join, or print page by page, repeat their header.
    fn is_header(&self, cells: &StringRecord) -> bool {
        let mut pairs = cells.iter().zip(&self.header);
        let is_same = |(cell, name): (&str, &str)| cell.trim_start_matches('\u{feff}') == name;
        cells.len() > 1 && cells.len() == self.header.len() && pairs.all(is_same)
    }

    /// Returns the next row that is neither empty nor the header again.
    pub fn next_row(&mut self) -> Result<Option<Row>, TableError> {
        loop {
            let row = match &mut self.rows {
                Rows::Text(rows) => rows.next()?,
                Rows::Feed(items) => items.next()?,
                Rows::Workbook(rows) => rows.next()?,
            };
            let Some(row) = row else {
                return Ok(None);
            };
            if row.cells.len() > MAX_COLUMNS {
                return Err(TableError::TooManyColumns);
            }
            if !row.is_empty() && !self.is_header(&row.cells) {
                if self.sample.is_none() {
                    self.sample = row.cells.iter().find_map(sample_of);
                }
                return Ok(Some(row));
            }
        }
    }
}

/// Begins at the first word that is not ASCII. It has no control characters, because PostgreSQL
/// stores no NUL.
fn sample_of(cell: &str) -> Option<String> {
    if cell.is_ascii() {
        return None;
    }
    let words = cell.split_ascii_whitespace();
    let words = words.skip_while(|word| word.is_ascii());
    let text = words.flat_map(|word| word.chars().chain([' ']));
    let text = text.filter(|c| !c.is_control()).take(SAMPLE_CHARS);
    Some(text.collect::<String>().trim_end().to_owned())
}

/// Returns whether a file is a workbook, and goes back to its start.
pub fn is_workbook(input: &mut (impl Read + Seek)) -> Result<bool, TableError> {
    begins(input, workbook::is_workbook)
}

fn is_feed(input: &mut (impl Read + Seek)) -> Result<bool, TableError> {
    begins(input, feed::is_feed)
}

/// What people also choose in place of a table.
fn other_kind(start: &[u8]) -> Option<&'static str> {
    const KINDS: [(&[u8], &str); 6] = [
        (b"%PDF", "a PDF"),
        (b"\x89PNG", "a picture"),
        (b"\xff\xd8\xff", "a picture"),
        (b"<", "a web page"),
        (b"{", "a JSON file"),
        (b"[{", "a JSON file"),
    ];
    let start = start.strip_prefix(b"\xef\xbb\xbf").unwrap_or(start);
    let visible: Vec<u8> = start
        .iter()
        .copied()
        .filter(|byte| !byte.is_ascii_whitespace())
        .collect();
    let kind = KINDS.iter().find(|(mark, _)| visible.starts_with(mark));
    kind.map(|(_, name)| *name)
}

/// Asks about the first bytes of a file, and goes back to its start.
fn begins<T>(input: &mut (impl Read + Seek), ask: impl Fn(&[u8]) -> T) -> Result<T, TableError> {
    let mut start = [0; 8];
    let length = read_start(input, &mut start)?;
    input.seek(SeekFrom::Start(0))?;
    Ok(ask(&start[..length]))
}

/// Fills the buffer as far as the input allows.
fn read_start(input: &mut impl Read, buffer: &mut [u8]) -> io::Result<usize> {
    let mut length = 0;
    while length < buffer.len() {
        match input.read(&mut buffer[length..])? {
            0 => break,
            count => length += count,
        }
    }
    Ok(length)
}

#[cfg(test)]
mod tests {
    use std::io::Cursor;

    use super::*;

    const NAMES: [&str; 3] = ["Handle", "Title", "Price"];

    /// The rows with their numbers, or the reason of the refusal.
    fn read(text: &str) -> Result<Vec<(u64, Vec<String>)>, TableError> {
        let known = |cells: &StringRecord| {
            let is_known = |cell: &&str| NAMES.contains(&cell.trim());
            cells.iter().filter(is_known).count()
        };
        let mut table = Table::open(Cursor::new(text.as_bytes()), known)?;
        assert_eq!(table.header().iter().take(3).collect::<Vec<_>>(), NAMES);
        let mut rows = Vec::new();
        while let Some(row) = table.next_row()? {
            let cells = row.cells.iter().take(3).map(str::to_owned);
            rows.push((row.number, cells.collect()));
        }
        Ok(rows)
    }

    #[test]
    fn the_same_table_is_read_from_every_form() {
        let table = "Handle,Title,Price\na,A,1\nb,B,2\n";
        let expected = |first: u64| {
            let cells = |text: &str| text.split(',').map(str::to_owned).collect();
            vec![(first, cells("a,A,1")), (first + 1, cells("b,B,2"))]
        };
        let forms = [
            (table.to_owned(), 2),
            (table.replace(',', ";"), 2),
            (table.replace(',', "\t"), 2),
            (table.replace(',', "|"), 2),
            // Spreadsheets do not show the first line.
            (format!("sep=;\n{}", table.replace(',', ";")), 2),
            (format!("\"sep=,\"\r\n{table}"), 2),
            (format!("Prices of May\n\n{table}"), 4),
            (format!("Prices, of May,,\n,,,\n{table}"), 4),
            (format!("# Exported: May\n{table}\n\n,,,\n"), 3),
            (format!("```csv\n{table}```\n"), 3),
            (
                "Handle,Title,Price\na,A,1\n\"b,\"\"B\"\",2\"\n".to_owned(),
                2,
            ),
            (
                "\"Handle,Title,Price\"\n\"a,A,1\"\n\"b,B,2\"\n".to_owned(),
                2,
            ),
        ];
        for (text, first) in forms {
            assert_eq!(read(&text).unwrap(), expected(first), "{text:?}");
        }
    }

    #[test]
    fn rows_have_the_numbers_of_a_spreadsheet() {
        let text = "Handle,Title,Price\na,\"A\nB\nC\",1\n\n,,\nb,B,2";
        for text in [
            text.to_owned(),
            text.replace('\n', "\r\n"),
            format!("{text}\n"),
        ] {
            let numbers: Vec<u64> = read(&text).unwrap().iter().map(|row| row.0).collect();
            assert_eq!(numbers, [2, 5], "{text:?}");
        }
    }

    #[test]
    fn two_files_can_be_joined() {
        let text = "Handle,Title,Price\na,A,1\n\u{feff}Handle,Title,Price\nb,B,2\n";
        let numbers: Vec<u64> = read(text).unwrap().iter().map(|row| row.0).collect();
        assert_eq!(numbers, [2, 4]);
    }

    #[test]
    fn a_text_names_its_encoding_and_shows_its_letters() {
        let file = b"Handle,Title,Price\nvase,Eine gr\xfcne Vase f\xfcr G\xe4ste,1\n";
        let mut table = Table::open(Cursor::new(file), |_| 0).unwrap();
        table.next_row().unwrap();
        let decoding = table.decoding().unwrap();
        assert_eq!(decoding.encoding, "windows-1252");
        assert_eq!(decoding.sample.unwrap(), "grüne Vase für Gäste");
    }

    #[test]
    fn malformed_bytes_after_a_byte_order_mark_damage_only_their_row() {
        let file = b"\xef\xbb\xbfHandle,Title\na,K\xc3\xbcche\nb,K\xfcche\n";
        let mut table = Table::open(Cursor::new(file), |_| 0).unwrap();
        let valid = table.next_row().unwrap().unwrap();
        assert_eq!(&valid.cells[1], "Küche");
        assert!(!valid.is_damaged);
        assert!(table.next_row().unwrap().unwrap().is_damaged);
    }

    #[test]
    fn other_files_are_named() {
        for (text, kind) in [
            ("%PDF-1.7", "a PDF"),
            ("\u{feff}<html><table>", "a web page"),
            ("[\n  {\"title\": 1}]", "a JSON file"),
        ] {
            let refusal = read(text).unwrap_err().to_string();
            assert!(refusal.contains(kind), "{refusal}");
        }
    }

    #[test]
    fn a_row_that_never_ends_is_refused() {
        let endless = "x,y,1\n".repeat(text::MAX_ROW_BYTES / 6 + 20_000);
        let text = format!("Handle,Title,Price\na,A,1\nb,\"B,2\n{endless}");
        assert!(matches!(read(&text), Err(TableError::LongRow(3))));
        assert!(matches!(read(""), Err(TableError::Empty)));
        let wide = format!("Handle,Title,Price{}\n", ",".repeat(MAX_COLUMNS));
        assert!(matches!(read(&wide), Err(TableError::TooManyColumns)));
    }

    #[test]
    fn a_row_has_the_column_limit_of_the_header() {
        let text = format!("Handle,Title,Price\na{}\n", ",".repeat(MAX_COLUMNS));
        assert!(matches!(read(&text), Err(TableError::TooManyColumns)));
    }
}
