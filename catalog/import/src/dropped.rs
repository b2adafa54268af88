//! Finds the filled columns of a file that the import drops. It watches what the source reads, so no
//! list of columns can be out of date.

use std::collections::BTreeMap;

use crate::{
    header::{Cells, Header},
    source::Source,
};

/// Rows with a text in a known column, after which it counts as dropped if the source has read it in
/// none. Each of them is parsed one more time.
const MAX_TRIALS: u16 = 1_000;

pub(crate) struct DroppedColumns {
    /// The trials that are left for each known column.
    trials: BTreeMap<usize, u16>,
    /// A row has a text in the fallback, and in the column that goes before it.
    drops_fallback: bool,
}

impl DroppedColumns {
    pub(crate) fn new(header: &Header) -> Self {
        Self {
            trials: header.known().map(|column| (column, MAX_TRIALS)).collect(),
            drops_fallback: false,
        }
    }

    /// Call it for each row, after [`Header::note_use`].
    pub(crate) fn note(&mut self, source: &Source, cells: &Cells<'_>) {
        let header = cells.header;
        let mut is_needed = false;
        for (column, left) in &mut self.trials {
            if *left > 0 && header.is_unread(*column) && cells.has_text(*column) {
                *left -= 1;
                is_needed = true;
            }
        }
        if is_needed {
            source.read(cells);
        }
        self.drops_fallback |= header
            .fallback
            .is_some_and(|(fallback, first)| cells.has_text(fallback) && cells.has_text(first));
    }

    /// Their names, in the order of the file.
    pub(crate) fn names(&self, header: &Header) -> Vec<String> {
        let fallback = header.fallback.filter(|_| self.drops_fallback);
        let fallback = fallback.map(|(column, _)| column);
        let columns = header.columns().iter().enumerate();
        columns
            .filter(|(column, _)| header.is_unread(*column) || Some(*column) == fallback)
            .map(|(_, name)| name.to_string())
            .collect()
    }
}
