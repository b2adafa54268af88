//! Reads the rows of a text file, one after the other.

use std::{
    fmt,
    io::{Read, Seek, SeekFrom},
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
};

use csv::StringRecord;

use crate::{
    Row, TableError,
    decode::{self, Decoded},
    layout::{self, Header, MAX_ROWS_ABOVE},
};

/// Largest row. A missing quotation mark can make one row of the whole file.
pub(crate) const MAX_ROW_BYTES: usize = 16 * 1024 * 1024;

/// A row of this size needs no larger buffer.
const USUAL_ROW_BYTES: usize = 512;
const USUAL_CELLS: usize = 32;

/// Part of the text in which the separator and the header are searched.
pub(crate) const SAMPLE: usize = 256 * 1024;

const SEPARATORS: [u8; 4] = *b",;\t|";

/// Fails when one row has read more than `limit` bytes.
pub(crate) struct Bounded<R> {
    text: Decoded<R>,
    read: Arc<AtomicUsize>,
    limit: usize,
}

impl<R> Bounded<R> {
    /// `read` counts the bytes. Set it to 0 before each row.
    pub(crate) fn new(text: Decoded<R>, read: Arc<AtomicUsize>, limit: usize) -> Self {
        Self { text, read, limit }
    }
}

impl<R: Read> Read for Bounded<R> {
    fn read(&mut self, buffer: &mut [u8]) -> std::io::Result<usize> {
        let length = self.text.read(buffer)?;
        let read = self.read.fetch_add(length, Ordering::Relaxed) + length;
        if read > self.limit + buffer.len() {
            return Err(std::io::ErrorKind::FileTooLarge.into());
        }
        Ok(length)
    }
}

pub(crate) struct Rows<R> {
    reader: csv::Reader<Bounded<R>>,
    separator: u8,
    /// Bytes that the current row has read.
    read: Arc<AtomicUsize>,
    /// Line breaks within cells so far.
    within_cells: u64,
    /// Lines above the first row that a spreadsheet shows.
    hidden: u64,
    last: u64,
    pub(crate) encoding: &'static encoding_rs::Encoding,
}

impl<R> fmt::Debug for Rows<R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Rows").finish_non_exhaustive()
    }
}

/// How the rows of a text are written.
struct Form {
    separator: u8,
    /// The first line names the separator, and spreadsheets hide it.
    is_named: bool,
    header: Header,
}

/// Returns the separator that a first line such as `sep=;` names.
fn named_separator(text: &str) -> Option<u8> {
    let line = text.lines().next()?.trim_matches('"');
    let name = line.get(..4)?;
    let separator = line.get(4..)?.as_bytes();
    match separator {
        // Spreadsheets add the separators of the other columns when they save the file again.
        [separator, ..] if name.eq_ignore_ascii_case("sep=") => Some(*separator),
        // `sep=` and a tab, which an editor removed.
        [] if name.eq_ignore_ascii_case("sep=") => Some(b'\t'),
        _ => None,
    }
}

pub(crate) fn csv_reader<R: Read>(input: R, separator: u8) -> csv::Reader<R> {
    csv::ReaderBuilder::new()
        .flexible(true)
        .has_headers(false)
        .delimiter(separator)
        .from_reader(input)
}

fn csv_rows(text: &str, separator: u8) -> Vec<StringRecord> {
    let rows = csv_reader(text.as_bytes(), separator).into_records();
    let rows = rows.map_while(Result::ok).take(MAX_ROWS_ABOVE);
    rows.map(|row| unwrapped(row, separator)).collect()
}

/// A spreadsheet that expects another separator takes a row for one cell. If the row has quotation
/// marks, it then saves it as `"a,""Lamp, red"",9"`.
fn unwrapped(row: StringRecord, separator: u8) -> StringRecord {
    let inner = match row.len() {
        1 if row[0].as_bytes().contains(&separator) => {
            let mut rows = csv_reader(row[0].as_bytes(), separator).into_records();
            rows.next().and_then(Result::ok)
        }
        _ => None,
    };
    inner.unwrap_or(row)
}

/// Tries all separators, and takes the one with which the header has the most known names.
fn form(text: &str, known_names: &impl Fn(&StringRecord) -> usize) -> Option<Form> {
    let named = named_separator(text);
    let body = match named {
        Some(_) => text.split_once('\n').map_or("", |(_, rest)| rest),
        None => text,
    };
    let candidates = match named {
        Some(separator) => vec![separator],
        None => SEPARATORS.to_vec(),
    };
    let form = |separator: u8| {
        let rows = csv_rows(body, separator);
        let header = layout::header(&rows.iter().collect::<Vec<_>>(), known_names)?;
        Some(Form {
            separator,
            is_named: named.is_some(),
            header,
        })
    };
    let mut best: Option<Form> = None;
    for form in candidates.into_iter().filter_map(form) {
        // The comma comes first, and wins if another separator is as good.
        let quality = form.header.quality();
        if best
            .as_ref()
            .is_none_or(|best| quality > best.header.quality())
        {
            best = Some(form);
        }
    }
    best
}

impl<R: Read + Seek> Rows<R> {
    /// Begins at the header. Also returns the separator.
    pub(crate) fn open(
        mut input: R,
        known_names: &impl Fn(&StringRecord) -> usize,
        row_bytes: usize,
    ) -> Result<(Self, char), TableError> {
        let encoding = decode::encoding(&mut input)?;
        let mut sample = vec![0; SAMPLE];
        let length = crate::read_start(&mut Decoded::new(&mut input, encoding), &mut sample)?;
        sample.truncate(length);
        let sample = String::from_utf8_lossy(&sample);
        let form = form(&sample, known_names).ok_or(TableError::Empty)?;
        input.seek(SeekFrom::Start(0))?;

        let read = Arc::new(AtomicUsize::new(0));
        let text = Decoded::new(input, encoding);
        let text = Bounded::new(text, Arc::clone(&read), row_bytes);
        let mut rows = Self {
            reader: csv_reader(text, form.separator),
            separator: form.separator,
            read,
            within_cells: 0,
            hidden: u64::from(form.is_named),
            last: 0,
            encoding,
        };
        for _ in 0..form.header.row + usize::from(form.is_named) {
            rows.next()?;
        }
        rows.last = 0;
        Ok((rows, char::from(form.separator)))
    }
}

impl<R: Read> Rows<R> {
    pub(crate) fn next(&mut self) -> Result<Option<Row>, TableError> {
        self.read.store(0, Ordering::Relaxed);
        let mut cells = StringRecord::with_capacity(USUAL_ROW_BYTES, USUAL_CELLS);
        let first_line = self.reader.position().line();
        match self.reader.read_record(&mut cells) {
            Ok(true) => {}
            Ok(false) => return Ok(None),
            Err(error) => return Err(self.failure(error, first_line)),
        }
        let breaks = |cell: &str| cell.bytes().filter(|byte| *byte == b'\n').count() as u64;
        self.within_cells += cells.iter().map(breaks).sum::<u64>();
        // The reader is at the line after the row.
        let lines = self.reader.position().line().saturating_sub(1);
        let number = lines.saturating_sub(self.within_cells + self.hidden);
        // A cell without an end contains the last line break, too.
        self.last = number.max(self.last + 1);
        let has_replaced = self.reader.get_ref().text.has_replaced;
        Ok(Some(Row {
            number: self.last,
            is_damaged: has_replaced && cells.iter().any(|cell| cell.contains('\u{fffd}')),
            cells: unwrapped(cells, self.separator),
        }))
    }

    fn failure(&self, error: csv::Error, first_line: u64) -> TableError {
        match error.into_kind() {
            csv::ErrorKind::Io(error) if error.kind() == std::io::ErrorKind::FileTooLarge => {
                TableError::LongRow(first_line.saturating_sub(self.within_cells + self.hidden))
            }
            csv::ErrorKind::Io(error) => TableError::Read(error),
            other => TableError::Read(std::io::Error::other(format!("{other:?}"))),
        }
    }
}
