//! Counts the matches of a search by facet value.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use tantivy::{
    COLLECT_BLOCK_BUFFER_LEN, DocId,
    fastfield::AliveBitSet,
    query::{EnableScoring, Query, Weight},
};

use super::filter::Filter;
use crate::{
    documents::{
        Columns, Counts, Snapshot,
        variants::{IndexedVariant, Variants},
    },
    stock::Availability,
};

/// Up to this number of matches, counts are exact. More take too long: at 6 million products, all
/// of them raise the 99th percentile from 23 to 108 ms.
const MAX_EXACT: u64 = 100_000;

/// Searches reuse the counts of a snapshot for this time. Only the stock can change within it.
const CACHE_TTL: Duration = Duration::from_secs(5);

/// Chunks of a segment that a sample consists of. They are long, so that rare matches are not
/// missed.
const SAMPLE_CHUNKS: u32 = 32;

/// Documents that tantivy passes at once.
const BLOCK: usize = COLLECT_BLOCK_BUFFER_LEN;

struct Segment<'a> {
    columns: &'a Columns,
    alive: Option<&'a AliveBitSet>,
}

impl Counts {
    /// Counts a block of documents. Reading each column for the whole block is three times as fast
    /// as reading document by document.
    fn add(
        &mut self,
        segment: &Segment<'_>,
        filter: &Filter,
        stock: &Availability,
        documents: &[DocId],
    ) {
        let columns = segment.columns;
        let mut kept = [0; BLOCK];
        let mut numbers = [0; BLOCK];
        let mut values = [0; BLOCK];
        let mut count = 0;
        for document in documents
            .iter()
            .filter(|document| segment.alive.is_none_or(|alive| alive.is_alive(**document)))
        {
            kept[count] = *document;
            count += 1;
        }
        columns
            .number
            .get_vals(&kept[..count], &mut numbers[..count]);
        let alive = count;
        count = 0;
        for nth in 0..alive {
            if filter.matches(columns, kept[nth], numbers[nth], stock) {
                (kept[count], numbers[count]) = (kept[nth], numbers[nth]);
                count += 1;
            }
        }
        let kept = &kept[..count];
        let numbers = &numbers[..count];
        let values = &mut values[..count];
        self.total += count as u64;
        self.available += numbers
            .iter()
            .filter(|number| stock.has_units(**number))
            .count() as u64;
        for column in [&columns.leaf, &columns.brand] {
            column.get_vals(kept, values);
            values.iter().for_each(|value| self.count(*value));
        }
        if let Some(options) = &columns.option {
            self.documents.clear();
            self.rows.clear();
            options.row_ids_for_docs(kept, &mut self.documents, &mut self.rows);
            self.options.resize(self.rows.len(), 0);
            options.values.get_vals(&self.rows, &mut self.options);
            let found = std::mem::take(&mut self.options);
            found.iter().for_each(|value| self.count(*value));
            self.options = found;
        }
        if filter.variant_filters() > 0 {
            for (document, number) in kept.iter().zip(numbers) {
                if let Some(all) = columns.variants(*document) {
                    self.remove_other_variants(all, filter, stock, stock.has_units(*number));
                }
            }
        }
        filter.read_prices(columns, stock, kept, values, None);
        for price in values.iter().copied() {
            let (min, max) = self.price.unwrap_or((price, price));
            self.price = Some((min.min(price), max.max(price)));
        }
        if columns.rating.max_value() > 0 {
            columns.rating.get_vals(kept, values);
            values.iter().for_each(|tenths| {
                self.ratings[usize::try_from(tenths / 10).unwrap_or_default().min(5)] += 1
            });
        }
    }

    /// Takes back what a product has counted only for variants that do not meet the filters.
    fn remove_other_variants(
        &mut self,
        all: Variants<'_>,
        filter: &Filter,
        stock: &Availability,
        has_units: bool,
    ) {
        let is_accepted = |variant: &IndexedVariant<'_>| filter.accepts(variant, stock);
        if all.clone().all(|variant| is_accepted(&variant)) {
            return;
        }
        let mut is_available = false;
        let mut options = Vec::new();
        for variant in all {
            let is_other = !is_accepted(&variant);
            is_available |= !is_other && stock.variant_has_units(variant.stock_key());
            options.extend(variant.options().map(|value| (value, is_other)));
        }
        if has_units && !is_available {
            self.available = self.available.saturating_sub(1);
        }
        // Of each value, an accepted variant stays if there is one.
        options.sort_unstable();
        options.dedup_by_key(|(value, _)| *value);
        for (value, _) in options.into_iter().filter(|(_, is_other)| *is_other) {
            let value = usize::try_from(value).ok();
            if let Some(count) = value.and_then(|value| self.values.get_mut(value)) {
                *count = count.saturating_sub(1);
            }
        }
    }

    fn count(&mut self, value: u64) {
        if let Some(count) = usize::try_from(value)
            .ok()
            .and_then(|value| self.values.get_mut(value))
        {
            *count += 1;
        }
    }
}

/// Counts the matches, or takes them from the cache of the snapshot. `text` names the text's query.
pub(crate) fn count(
    snapshot: &Snapshot,
    stock: &Availability,
    (text, query): (&str, &dyn Query),
    filter: &Filter,
) -> tantivy::Result<Arc<Counts>> {
    let generation = filter.depends_on_stock().then_some(stock.generation);
    let key = format!("{text}\0{filter:?}\0{generation:?}");
    if let Some((_, counts)) = snapshot
        .counts
        .get(&key)
        .filter(|(at, _)| at.elapsed() < CACHE_TTL)
    {
        return Ok(counts);
    }
    let mut counts = count_now(snapshot, stock, query, filter)?;
    counts.sum_up(&snapshot.values);
    let counts = Arc::new(counts);
    snapshot
        .counts
        .insert(key, (Instant::now(), Arc::clone(&counts)));
    Ok(counts)
}

fn count_now(
    snapshot: &Snapshot,
    stock: &Availability,
    query: &dyn Query,
    filter: &Filter,
) -> tantivy::Result<Counts> {
    let weight = query.weight(EnableScoring::disabled_from_searcher(&snapshot.searcher))?;
    let mut expected = 0;
    let mut documents = 0;
    for segment in snapshot.searcher.segment_readers() {
        expected += u64::from(weight.scorer(segment, 1.0)?.size_hint());
        documents += u64::from(segment.max_doc());
    }
    if expected > 2 * MAX_EXACT {
        let counts = sample(snapshot, stock, &*weight, filter, (expected, documents))?;
        if counts.total > MAX_EXACT {
            return Ok(counts);
        }
    }
    let mut counts = Counts::new(&snapshot.values);
    for (reader, columns) in snapshot
        .searcher
        .segment_readers()
        .iter()
        .zip(&snapshot.columns)
    {
        let segment = Segment {
            columns,
            alive: reader.alive_bitset(),
        };
        weight.for_each_no_score(reader, &mut |documents: &[DocId]| {
            counts.add(&segment, filter, stock, documents)
        })?;
    }
    Ok(counts)
}

/// Looks at a part of each segment, with about [`MAX_EXACT`] matches in all.
fn sample(
    snapshot: &Snapshot,
    stock: &Availability,
    weight: &dyn Weight,
    filter: &Filter,
    (expected, documents): (u64, u64),
) -> tantivy::Result<Counts> {
    let mut counts = Counts::new(&snapshot.values);
    let mut seen = 0;
    for (reader, columns) in snapshot
        .searcher
        .segment_readers()
        .iter()
        .zip(&snapshot.columns)
    {
        let segment = Segment {
            columns,
            alive: reader.alive_bitset(),
        };
        let mut scorer = weight.scorer(reader, 1.0)?;
        let step = reader.max_doc().div_ceil(SAMPLE_CHUNKS).max(1);
        let part = u32::try_from(u64::from(step) * MAX_EXACT / expected)
            .unwrap_or(step)
            .max(1);
        let mut block = Vec::with_capacity(BLOCK);
        for start in (0..reader.max_doc()).step_by(step as usize) {
            let end = (start + part).min(reader.max_doc());
            seen += u64::from(end - start);
            if scorer.doc() < start {
                scorer.seek(start);
            }
            while scorer.doc() < end {
                block.push(scorer.doc());
                if block.len() == BLOCK {
                    counts.add(&segment, filter, stock, &block);
                    block.clear();
                }
                scorer.advance();
            }
        }
        counts.add(&segment, filter, stock, &block);
    }
    counts.scale(seen, documents);
    Ok(counts)
}
