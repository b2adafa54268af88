//! Match counts by facet value. Pure.

use tantivy::DocId;

use super::facet_values::FacetValues;

#[derive(Clone, Debug, Default)]
pub(crate) struct Counts {
    pub(crate) total: u64,
    pub(crate) is_estimate: bool,
    /// By facet value. A category includes those below it.
    pub(crate) values: Vec<u32>,
    /// Lowest and highest price.
    pub(crate) price: Option<(u64, u64)>,
    /// Products with at least this number of stars; 0 is unused.
    pub(crate) ratings: [u64; 6],
    pub(crate) available: u64,
    /// Buffers for the options of a block.
    pub(crate) documents: Vec<DocId>,
    pub(crate) rows: Vec<u32>,
    pub(crate) options: Vec<u64>,
}

impl Counts {
    pub(crate) fn new(values: &FacetValues) -> Self {
        Self {
            values: vec![0; values.count() as usize + 1],
            ..Self::default()
        }
    }

    /// Memory of this value, in bytes.
    pub(crate) fn size(&self) -> u64 {
        200 + 4 * self.values.len() as u64
    }

    pub(crate) fn value(&self, number: u32) -> u64 {
        usize::try_from(number)
            .ok()
            .and_then(|number| self.values.get(number))
            .copied()
            .unwrap_or_default()
            .into()
    }

    /// Multiplies the counts of a sample. The sample has `part` of `whole` documents.
    pub(crate) fn scale(&mut self, part: u64, whole: u64) {
        let scale = |count: u64| count * whole / part.max(1);
        self.is_estimate = true;
        self.total = scale(self.total);
        self.available = scale(self.available);
        self.ratings
            .iter_mut()
            .for_each(|count| *count = scale(*count));
        self.values
            .iter_mut()
            .for_each(|count| *count = u32::try_from(scale((*count).into())).unwrap_or(u32::MAX));
    }

    /// Adds each category to the one above, and each rating to the lower ones.
    pub(crate) fn sum_up(&mut self, values: &FacetValues) {
        // A category has a higher number than the one above it.
        for number in (1..=values.count()).rev() {
            let parent = values.parent(number);
            let count = self.value(number);
            if let Some(above) = usize::try_from(parent)
                .ok()
                .filter(|parent| *parent > 0)
                .and_then(|at| self.values.get_mut(at))
            {
                *above = above.saturating_add(u32::try_from(count).unwrap_or(u32::MAX));
            }
        }
        for stars in (1..5).rev() {
            self.ratings[stars] += self.ratings[stars + 1];
        }
    }
}
