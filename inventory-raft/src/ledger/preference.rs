//! Chooses as few locations for a sale as possible, the preferred ones first. Changes nothing.

use std::{cmp::Reverse, collections::BTreeMap};

use storefront_types::LocationId;

use super::{command::Line, state::Inventory};

/// Locations of one line that are compared with those of the other lines.
const MAX_CANDIDATES: usize = 32;

/// `eu` also names `eu-1`. Other locations follow by name.
fn rank<'a>(location: &'a LocationId, preferred: &[LocationId]) -> (usize, &'a LocationId) {
    let names_it = |name: &LocationId| {
        let rest = location.as_str().strip_prefix(name.as_str());
        rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('-'))
    };
    let position = preferred.iter().position(names_it);
    (position.unwrap_or(usize::MAX), location)
}

impl Inventory {
    /// Gives each line without locations all of its SKU's, the best first. `None` if there is no choice.
    pub(super) fn with_locations(
        &self,
        lines: &[Line],
        preferred: &[LocationId],
    ) -> Option<Vec<Line>> {
        let has_choice = |line: &Line| {
            let stock = self.stock(&line.sku);
            line.locations.is_empty() && stock.is_some_and(|stock| stock.at.iter().nth(1).is_some())
        };
        if !lines.iter().any(has_choice) {
            return None;
        }
        let mut located = lines.to_vec();
        // The lines that each location can fill alone.
        let mut fills: BTreeMap<&LocationId, Vec<usize>> = BTreeMap::new();
        for (nth, line) in located.iter_mut().enumerate() {
            let Some(stock) = self.stock(&line.sku).filter(|_| line.locations.is_empty()) else {
                continue;
            };
            let mut levels: Vec<_> = stock.at.iter().collect();
            levels.sort_by_cached_key(|(at, _)| rank(at, preferred));
            line.locations = levels.iter().map(|(at, _)| at.clone()).collect();
            levels.retain(|(_, level)| level.available() >= u64::from(line.quantity.get()));
            for (at, _) in levels.into_iter().take(MAX_CANDIDATES) {
                fills.entry(at).or_default().push(nth);
            }
        }
        let mut fills: Vec<_> = fills.into_iter().collect();
        fills.sort_by_cached_key(|(at, _)| rank(at, preferred));
        while let Some((best, filled)) = fills
            .iter()
            .min_by_key(|(_, of)| Reverse(of.len()))
            .cloned()
        {
            for nth in &filled {
                located[*nth].locations.sort_by_key(|at| at != best);
            }
            fills.retain_mut(|(_, of)| {
                of.retain(|nth| filled.binary_search(nth).is_err());
                !of.is_empty()
            });
        }
        Some(located)
    }
}
