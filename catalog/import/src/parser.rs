//! The rows of one product as the temporary file has them, and the listing that they make.

use std::io::{self, BufReader, Read, Seek, SeekFrom, Write};

use catalog_api::messages;
use serde::{Deserialize, Serialize};
use tables::{
    StringRecord,
    damage::{CellDamage, of_cell},
};
use tempfile::SpooledTempFile;

use crate::{
    header::{Cells, Header},
    key::Key,
    listing::{Listing, Numbers, Origin},
    row::{Damage, Row},
    source::Source,
};

/// Limit of rows for one product. It allows several images for every variant.
const MAX_ROWS: usize = 10_000;

/// Size limit of the rows of one product. Some files repeat the description for every variant.
const MAX_PRODUCT_BYTES: usize = 64 * 1024 * 1024;

/// A row without its number.
#[derive(Serialize, Deserialize)]
struct Spooled<'a> {
    #[serde(borrow)]
    cells: Vec<&'a str>,
    damage: Option<Damage>,
}

/// The temporary file with the rows of an import. Each has its number and length before it.
#[derive(Debug)]
pub(crate) struct Spool {
    file: BufReader<SpooledTempFile>,
    position: i64,
}

const PREFIX_BYTES: u64 = 2 * size_of::<u64>() as u64;

impl Spool {
    /// Returns the number of bytes.
    pub(crate) fn write(
        row: &tables::Row,
        damage: Option<Damage>,
        out: &mut impl Write,
    ) -> io::Result<u64> {
        let spooled = Spooled {
            cells: row.cells.iter().collect(),
            damage,
        };
        let mut bytes = Vec::with_capacity(2 * row.cells.as_slice().len());
        postcard::to_extend(&spooled, &mut bytes).map_err(io::Error::other)?;
        let length = bytes.len() as u64;
        out.write_all([row.number, length].map(u64::to_le_bytes).as_flattened())?;
        out.write_all(&bytes)?;
        Ok(PREFIX_BYTES + length)
    }

    pub(crate) fn new(mut file: SpooledTempFile) -> io::Result<Self> {
        file.seek(SeekFrom::Start(0))?;
        Ok(Self {
            file: BufReader::new(file),
            position: 0,
        })
    }

    /// Appends a row to `bytes`, and returns its number. Rows that follow each other are read from the
    /// buffer.
    fn read(&mut self, offset: u64, bytes: &mut Vec<u8>) -> io::Result<u64> {
        let offset = i64::try_from(offset).map_err(io::Error::other)?;
        self.file.seek_relative(offset - self.position)?;
        let mut prefix = [[0; size_of::<u64>()]; 2];
        self.file.read_exact(prefix.as_flattened_mut())?;
        let [number, length] = prefix.map(u64::from_le_bytes);
        let start = bytes.len();
        bytes.resize(
            start + usize::try_from(length).map_err(io::Error::other)?,
            0,
        );
        self.file.read_exact(&mut bytes[start..])?;
        self.position = offset + i64::try_from(PREFIX_BYTES + length).map_err(io::Error::other)?;
        Ok(number)
    }
}

/// The rows of a product, up to the limits.
#[derive(Debug, Default)]
pub(crate) struct RawProduct {
    bytes: Vec<u8>,
    lines: Vec<u64>,
    /// Also the rows above the limits.
    count: usize,
}

impl RawProduct {
    pub(crate) fn add(&mut self, spool: &mut Spool, offset: u64) -> io::Result<()> {
        self.count += 1;
        if self.count <= MAX_ROWS && self.bytes.len() <= MAX_PRODUCT_BYTES {
            self.lines.push(spool.read(offset, &mut self.bytes)?);
        }
        Ok(())
    }

    /// The estimated memory of its listing.
    pub(crate) fn parsed_bytes(&self) -> usize {
        self.bytes.len() + self.lines.len() * size_of::<Row>()
    }

    pub(crate) fn origin(&self, context: &[u8; 32]) -> Origin {
        let mut hasher = blake3::Hasher::new_keyed(context);
        hasher.update(&self.bytes).update(&self.count.to_le_bytes());
        let mut fingerprint = Key::default();
        hasher.finalize_xof().fill(&mut fingerprint);
        Origin {
            fingerprint,
            lines: self.lines.clone(),
        }
    }

    fn rows(&self) -> impl Iterator<Item = io::Result<(tables::Row, Option<Damage>)>> {
        let mut rest = &self.bytes[..];
        self.lines.iter().map(move |&number| {
            let spooled: Spooled<'_>;
            (spooled, rest) = postcard::take_from_bytes(rest).map_err(io::Error::other)?;
            let bytes = spooled.cells.iter().map(|cell| cell.len()).sum();
            let mut cells = StringRecord::with_capacity(bytes, spooled.cells.len());
            cells.extend(spooled.cells);
            let row = tables::Row {
                number,
                cells,
                is_damaged: false,
            };
            Ok((row, spooled.damage))
        })
    }
}

/// A failed formula costs only its cell, unless that names the product or the variant.
fn skip_failed_formulas(cells: &Cells<'_>, made: &mut [Row]) {
    let mut is_sound = true;
    let columns = cells.row.cells.iter().zip(cells.header.columns());
    for (at, (text, column)) in columns.enumerate() {
        let Some(found) = of_cell(text).filter(|_| cells.header.reads(at)) else {
            continue;
        };
        let damage = Damage {
            column: column.to_string(),
            reason: messages::failed_formula(text),
        };
        let mut is_skipped = false;
        for row in made
            .iter_mut()
            .filter(|_| found == CellDamage::FailedFormula)
        {
            is_skipped |= row.skip(&damage);
        }
        is_sound &= is_skipped;
    }
    for row in made.iter_mut().filter(|_| is_sound) {
        row.damage = None;
    }
}

/// How the rows of one file are read.
#[derive(Debug)]
pub(crate) struct Parser {
    pub(crate) source: &'static Source,
    pub(crate) header: Header,
    pub(crate) numbers: Numbers,
}

impl Parser {
    /// Parsers with the same description make the same listing of the same rows.
    pub(crate) fn describe(&self) -> String {
        let Self {
            source,
            header,
            numbers,
        } = self;
        format!("{} {} {numbers:?}", source.name.text, header.describe())
    }

    /// The handle in the first row.
    pub(crate) fn handle(&self, raw: &RawProduct) -> io::Result<Option<String>> {
        let header = &self.header;
        let first = raw.rows().next().transpose()?;
        let cell = first.and_then(|(row, _)| Cells { header, row: &row }.filled("handle"));
        Ok(cell.map(|cell| cell.text))
    }

    pub(crate) fn parse(&self, raw: &RawProduct) -> io::Result<Listing> {
        let mut rows = Vec::new();
        let mut bytes = raw.bytes.len();
        for read in raw.rows() {
            let (row, damage) = read?;
            let header = &self.header;
            let mut made = self.source.read(&Cells { header, row: &row });
            for made in &mut made {
                made.number = row.number;
                made.damage.clone_from(&damage);
            }
            let is_formula =
                |damage: &Damage| damage.reason.code.as_deref() == Some("failed_formula");
            if damage.as_ref().is_some_and(is_formula) {
                skip_failed_formulas(&Cells { header, row: &row }, &mut made);
            }
            bytes += size_of_val(made.as_slice());
            rows.extend(made);
            if bytes > MAX_PRODUCT_BYTES {
                break;
            }
        }
        let row = Row {
            number: rows.first().map_or(0, |row| row.number),
            ..Row::default()
        };
        let mut listing = Listing::new((self.source.join)(rows), self.numbers);
        listing.bytes = bytes;
        if bytes > MAX_PRODUCT_BYTES {
            let limit = MAX_PRODUCT_BYTES / 1024 / 1024;
            let reason = messages::product_rows_too_large(limit);
            listing.refused.push(row.refuse("Handle", reason));
        } else if raw.count > MAX_ROWS {
            let reason = messages::too_many_product_rows(MAX_ROWS, raw.count);
            listing.refused.push(row.refuse("Handle", reason));
        }
        Ok(listing)
    }
}
