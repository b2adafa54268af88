//! Brings together the rows that have the same key, in bounded memory.
//!
//! Such rows follow each other in an export, but a spreadsheet may have sorted it, or joined it with
//! another one. So a first pass keeps each run of rows whose key came up before, and a second pass
//! adds them to the first run. If they are too many, each partition of the keys gets its own two
//! passes.

use std::{
    collections::BTreeMap,
    io::{Read, Seek},
    mem,
    rc::Rc,
};

use storefront_types::Message;
use tables::{Decoding, Limits, StringRecord, Table, TableError, cell, totals::has_totals};
use texts::number::Separators;

use crate::{
    messages::{self, Grouped},
    row::{Columns, Layout, Row},
};

/// More than an export of the largest size has.
const MAX_ROWS: usize = 5_000_000;

/// The limit of a cart in Shopify.
pub(crate) const MAX_GROUP_ROWS: usize = 500;

/// Memory for the rows that wait for the first run of their key.
pub(crate) const MAX_HELD_BYTES: usize = 48 * 1024 * 1024;

/// Shopify's longest cell is a note of 5,000 characters. The shared strings of 200,000 customers
/// fit.
const LIMITS: Limits = Limits {
    row_bytes: 1024 * 1024,
    workbook_bytes: 64 * 1024 * 1024,
};

/// With [`MAX_ROWS`] keys, one in a hundred is taken for a known one, which only costs memory.
const FILTER_BYTES: usize = 4 * 1024 * 1024;
const FILTER_HASHES: usize = 4;

#[derive(Default)]
pub(crate) struct Group {
    /// In the order of the file.
    pub(crate) rows: Vec<Row>,
    /// Further rows beyond [`MAX_GROUP_ROWS`].
    pub(crate) omitted: u64,
}

impl Group {
    pub(crate) fn bytes(&self) -> usize {
        self.rows.iter().map(Row::bytes).sum()
    }

    fn append(&mut self, mut more: Self) {
        let kept = more.rows.len().min(MAX_GROUP_ROWS - self.rows.len());
        self.omitted += more.omitted + (more.rows.len() - kept) as u64;
        more.rows.truncate(kept);
        self.rows.reserve_exact(kept);
        self.rows.append(&mut more.rows);
    }
}

/// Independent hashes of a key.
fn hashes(key: &str) -> [usize; FILTER_HASHES + 1] {
    let hash = blake3::hash(key.as_bytes());
    let (words, _) = hash.as_bytes().as_chunks::<4>();
    std::array::from_fn(|nth| u32::from_le_bytes(words[nth]) as usize)
}

/// A Bloom filter of keys.
struct Seen(Vec<u8>);

impl Seen {
    /// Returns false if the key may have been added before.
    fn add(&mut self, key: &str) -> bool {
        let mut is_new = false;
        for hash in &hashes(key)[..FILTER_HASHES] {
            let byte = &mut self.0[hash / 8 % FILTER_BYTES];
            let bit = 1_u8 << (hash % 8);
            is_new |= *byte & bit == 0;
            *byte |= bit;
        }
        is_new
    }
}

#[derive(Clone, Copy)]
struct Partition {
    nth: usize,
    count: usize,
}

impl Partition {
    fn has(self, key: &str) -> bool {
        self.count == 1 || hashes(key)[FILTER_HASHES] % self.count == self.nth
    }
}

fn unreadable(error: TableError) -> Message {
    match error {
        TableError::LongRow(row) => messages::export_unclosed_quote(row),
        error => error.message(),
    }
}

/// One pass over the rows of a partition.
struct Runs<R> {
    table: Table<R>,
    layout: Rc<Layout>,
    key: fn(&Row) -> String,
    partition: Partition,
    /// The first row of the next run.
    ahead: Option<(String, Group)>,
    rows: usize,
    /// Those of the rows that have only totals.
    totals: usize,
    /// By position.
    is_filled: Vec<bool>,
}

impl<R: Read + Seek> Runs<R> {
    fn open(input: R, columns: &Columns, partition: Partition) -> Result<Self, Message> {
        let known = |cells: &StringRecord| columns.named_in(cells);
        let table = Table::open_within(input, known, LIMITS).map_err(unreadable)?;
        Ok(Self {
            layout: Rc::new(Layout::new(table.header(), table.separator(), columns)?),
            table,
            key: columns.key,
            partition,
            ahead: None,
            rows: 0,
            totals: 0,
            is_filled: Vec::new(),
        })
    }

    fn next_row(&mut self) -> Result<Option<(String, Group)>, Message> {
        while let Some(whole) = self.table.next_row().map_err(unreadable)? {
            self.rows += 1;
            if self.rows > MAX_ROWS {
                return Err(messages::too_many_export_rows(Grouped(MAX_ROWS)));
            }
            let row = Row::new(&self.layout, &whole);
            let key = (self.key)(&row);
            // Suma is also a first name, and her only other cell may be a phone number.
            if !key.contains(char::is_numeric) && has_totals(&whole.cells) {
                self.totals += 1;
                continue;
            }
            if row.check().is_ok() {
                let columns = self.is_filled.len().max(whole.cells.len());
                self.is_filled.resize(columns, false);
                for (at, text) in whole.cells.iter().enumerate() {
                    if !self.is_filled[at] {
                        self.is_filled[at] = !cell::written(Some(text)).is_empty();
                    }
                }
            }
            if self.partition.has(&key) {
                let rows = vec![row];
                return Ok(Some((key, Group { rows, omitted: 0 })));
            }
        }
        Ok(None)
    }

    /// The next rows that follow each other and have the same key.
    fn next_run(&mut self) -> Result<Option<(String, Group)>, Message> {
        let first = match self.ahead.take() {
            None => self.next_row()?,
            ahead => ahead,
        };
        let Some((key, mut run)) = first else {
            return Ok(None);
        };
        while let Some((next_key, row)) = self.next_row()? {
            if key.is_empty() || key != next_key {
                self.ahead = Some((next_key, row));
                break;
            }
            run.append(row);
        }
        Ok(Some((key, run)))
    }
}

/// What the first pass learns about the whole file.
pub(crate) struct Survey {
    pub(crate) rows: u64,
    pub(crate) dropped_columns: Vec<String>,
    pub(crate) separators: Separators,
    pub(crate) decoding: Option<Decoding>,
}

/// The runs whose key came up before.
#[derive(Default)]
struct Held {
    /// Empty if `bytes` is above the limit.
    runs: BTreeMap<String, Group>,
    bytes: usize,
}

fn first_pass<R: Read + Seek>(
    mut runs: Runs<R>,
    columns: &Columns,
    max_held_bytes: usize,
) -> Result<(Survey, Held), Message> {
    let mut seen = Seen(vec![0; FILTER_BYTES]);
    let mut held = Held::default();
    // One amount for each way to write numbers.
    let mut amounts: Vec<(Separators, String)> = Vec::new();
    while let Some((key, run)) = runs.next_run()? {
        for row in &run.rows {
            for amount in columns.amounts.iter().map(|column| row.raw(column)) {
                let separators = Separators::seen_in([amount]);
                if amounts.iter().all(|(known, _)| *known != separators) {
                    amounts.push((separators, amount.to_owned()));
                }
            }
        }
        if key.is_empty() || seen.add(&key) {
            continue;
        }
        held.bytes += key.len() + run.bytes();
        match held.bytes > max_held_bytes {
            true => held.runs.clear(),
            false => held.runs.entry(key).or_default().append(run),
        }
    }
    let survey = Survey {
        rows: (runs.rows - runs.totals) as u64,
        dropped_columns: runs.layout.dropped(&runs.is_filled),
        separators: Separators::seen_in(amounts.iter().map(|(_, amount)| amount.as_str())),
        decoding: runs.table.decoding(),
    };
    Ok((survey, held))
}

/// All groups of a file. Those of a partition come in the order of their first rows.
pub(crate) struct Groups<R> {
    /// At its start.
    input: R,
    columns: &'static Columns,
    max_held_bytes: usize,
    partition: Partition,
    /// The second pass over the partition, once it has begun.
    runs: Option<Runs<R>>,
    /// `None` until the partition has had its first pass.
    held: Option<Held>,
}

impl<R: Read + Seek + Clone> Groups<R> {
    /// Reads the whole file once, so it fails before any group if the file cannot be read.
    pub(crate) fn open(
        input: R,
        columns: &'static Columns,
        max_held_bytes: usize,
    ) -> Result<(Self, Survey), Message> {
        let mut partition = Partition { nth: 0, count: 1 };
        let runs = Runs::open(input.clone(), columns, partition)?;
        let (survey, held) = first_pass(runs, columns, max_held_bytes)?;
        let fits = held.bytes <= max_held_bytes;
        if !fits {
            // Partitions differ in size.
            partition.count = held.bytes.div_ceil(max_held_bytes / 4 * 3);
        }
        let groups = Self {
            input,
            columns,
            max_held_bytes,
            partition,
            runs: None,
            held: fits.then_some(held),
        };
        Ok((groups, survey))
    }

    fn pass(&self) -> Result<Runs<R>, Message> {
        Runs::open(self.input.clone(), self.columns, self.partition)
    }

    pub(crate) fn next_group(&mut self) -> Result<Option<Group>, Message> {
        while self.partition.nth < self.partition.count {
            let Some(held) = &mut self.held else {
                let (_, held) = first_pass(self.pass()?, self.columns, self.max_held_bytes)?;
                if held.bytes > self.max_held_bytes {
                    return Err(messages::export_rows_far_apart());
                }
                self.held = Some(held);
                continue;
            };
            let Some(runs) = &mut self.runs else {
                self.runs = Some(self.pass()?);
                continue;
            };
            let Some((key, mut run)) = runs.next_run()? else {
                self.partition.nth += 1;
                self.runs = None;
                self.held = None;
                continue;
            };
            let Some(later) = held.runs.get_mut(&key).map(mem::take) else {
                return Ok(Some(run));
            };
            match later.rows.first().map(|row| row.number) {
                // This run came with the first one.
                None => {}
                // The filter took a new key for a known one, so the first run is held too.
                Some(first) if first == run.rows[0].number => return Ok(Some(later)),
                Some(_) => {
                    run.append(later);
                    return Ok(Some(run));
                }
            }
        }
        Ok(None)
    }
}
