//! Reads an export in batches, so that its size does not decide about the memory.

use std::io::{Read, Seek};

use storefront_types::Message;
use texts::number::Separators;

use crate::{
    groups::{Group, Groups, Survey},
    report::ImportReport,
    row::Columns,
};

/// About two million customers, or half a million line items.
pub const MAX_FILE_BYTES: usize = 256 * 1024 * 1024;

/// A batch is stored within a statement timeout, and holds a lock for each of its contacts.
const BATCH_SIZE: usize = 250;
const BATCH_BYTES: usize = 512 * 1024;

/// The valid items of some rows, and a report that has the errors of the others.
#[derive(Debug)]
pub struct Batch<T> {
    pub items: Vec<T>,
    pub report: ImportReport,
}

/// Adds the items of a group to a batch.
pub(crate) type ReadGroup<T> = fn(&Group, Separators, &mut Batch<T>);

/// A file of customers or of orders. It always gives the same batches.
pub struct Export<R, T> {
    groups: Groups<R>,
    survey: Survey,
    read: ReadGroup<T>,
}

impl<R: Read + Seek + Clone, T> Export<R, T> {
    pub(crate) fn open(
        input: R,
        columns: &'static Columns,
        read: ReadGroup<T>,
        max_held_bytes: usize,
    ) -> Result<Self, Message> {
        let (groups, survey) = Groups::open(input, columns, max_held_bytes)?;
        Ok(Self {
            groups,
            survey,
            read,
        })
    }

    /// The report before the first batch.
    pub fn report(&self) -> ImportReport {
        let decoding = self.survey.decoding.as_ref();
        ImportReport {
            encoding: decoding.map(|decoding| decoding.encoding.to_owned()),
            sample: decoding.and_then(|decoding| decoding.sample.clone()),
            rows: self.survey.rows,
            dropped_columns: self.survey.dropped_columns.clone(),
            ..ImportReport::default()
        }
    }

    pub fn next_batch(&mut self) -> Result<Option<Batch<T>>, Message> {
        let mut batch = Batch {
            items: Vec::new(),
            report: ImportReport::default(),
        };
        let mut bytes = 0;
        while batch.items.len() < BATCH_SIZE
            && bytes < BATCH_BYTES
            && let Some(group) = self.groups.next_group()?
        {
            bytes += group.bytes();
            batch.report.rows_done += group.rows.len() as u64 + group.omitted;
            (self.read)(&group, self.survey.separators, &mut batch);
        }
        Ok((batch.report.rows_done > 0).then_some(batch))
    }

    /// The whole file as one batch.
    #[cfg(test)]
    pub(crate) fn collect<V>(mut self, value: fn(T) -> V) -> Result<Batch<V>, Message> {
        let mut items = Vec::new();
        let mut report = self.report();
        while let Some(batch) = self.next_batch()? {
            items.extend(batch.items.into_iter().map(value));
            report.add(batch.report);
        }
        Ok(Batch { items, report })
    }
}
