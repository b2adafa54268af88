//! Items that shoppers buy together. Pure.

use std::collections::HashMap;

/// Longer baskets count only with their first items. A basket with a thousand items says little
/// about any two of them.
const MAX_ITEMS: usize = 60;

/// The newest baskets of an item. Older ones hardly change the result.
const MAX_BASKETS: usize = 5_000;

/// Lowers the score of pairs that few baskets have, because these are often accidents.
const SHRINKAGE: f64 = 5.0;

/// Baskets by item. Items are the numbers 0 to N.
pub(crate) struct Baskets {
    baskets: Vec<Vec<u32>>,
    of_item: Vec<Vec<u32>>,
}

impl Baskets {
    pub(crate) fn new(mut baskets: Vec<Vec<u32>>, items: usize) -> Self {
        let mut of_item = vec![Vec::new(); items];
        for (number, basket) in (0..).zip(&mut baskets) {
            basket.sort_unstable();
            basket.dedup();
            basket.truncate(MAX_ITEMS);
            for item in basket {
                if let Some(list) = of_item.get_mut(*item as usize) {
                    list.push(number);
                }
            }
        }
        Self { baskets, of_item }
    }

    fn count(&self, item: u32) -> usize {
        self.of_item.get(item as usize).map_or(0, Vec::len)
    }

    /// The items with the highest cosine similarity, the best first. Only items of at least two
    /// common baskets count.
    pub(crate) fn neighbours(&self, item: u32, most: usize) -> Vec<(u32, f64)> {
        let mut common: HashMap<u32, u32> = HashMap::new();
        let baskets = self
            .of_item
            .get(item as usize)
            .map_or(&[][..], Vec::as_slice);
        // The newest baskets are the last ones.
        for basket in baskets.iter().rev().take(MAX_BASKETS) {
            for other in self.baskets[*basket as usize]
                .iter()
                .filter(|other| **other != item)
            {
                *common.entry(*other).or_default() += 1;
            }
        }
        let own = baskets.len().min(MAX_BASKETS) as f64;
        let score = |(other, common): (u32, u32)| {
            let cosine = f64::from(common) / ((own * self.count(other) as f64).sqrt() + SHRINKAGE);
            (other, cosine)
        };
        let mut scored: Vec<(u32, f64)> = common
            .into_iter()
            .filter(|(_, common)| *common > 1)
            .map(score)
            .collect();
        scored.sort_by(|a, b| b.1.total_cmp(&a.1).then(a.0.cmp(&b.0)));
        scored.truncate(most);
        scored
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn neighbours_share_baskets_and_popular_items_do_not_win() {
        // Everybody buys 0. Items 1 and 2 go together.
        let mut baskets: Vec<Vec<u32>> = (0..100).map(|nth| vec![0, 10 + nth]).collect();
        baskets.extend((0..10).map(|_| vec![0, 1, 2]));
        baskets.push(vec![1, 3]);
        let baskets = Baskets::new(baskets, 200);
        let found: Vec<u32> = baskets
            .neighbours(1, 5)
            .into_iter()
            .map(|(item, _)| item)
            .collect();
        assert_eq!(found, [2, 0]);
        assert!(baskets.neighbours(3, 5).is_empty() && baskets.neighbours(500, 5).is_empty());
    }
}
