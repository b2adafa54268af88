//! Compares the stock in the last imported file with the shelves.

use std::time::Duration;

use serde::Serialize;

use crate::{
    reader::{ReadError, Reader},
    stock_file::{self, Answer, Difference, Import, Known, StockFile},
};

/// SKUs that the page compares. The form checks all.
const MAX_COMPARED: usize = 1_000;

const MAX_SHOWN: usize = 100;

/// The page also works without the comparison.
const TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Serialize)]
pub(super) struct Comparison {
    compared: usize,
    total: usize,
    /// Those that the form would not set come first.
    first: Vec<Difference>,
}

/// For the location that the form suggests. `None` unless an applied file can be compared now.
pub(super) async fn compare(
    reader: &Reader<'_>,
    import: Import,
    known: &Known,
) -> Option<Comparison> {
    let uploaded_at = import.uploaded_at.filter(|_| import.state == "done")?;
    let compared = differences(reader, &uploaded_at, known, known.locations.first()?);
    reader.optional_within(TIMEOUT, compared).await
}

async fn differences(
    reader: &Reader<'_>,
    uploaded_at: &str,
    known: &Known,
    chosen: &str,
) -> Result<Comparison, ReadError> {
    let mut file = StockFile::default();
    let path = format!("{}?limit={MAX_COMPARED}", stock_file::UNITS);
    file.add(reader.read(&path).await?);
    let mut first = Vec::new();
    for batch in file.batches(known, chosen).unwrap_or_default() {
        let request = batch.request(uploaded_at, true);
        let answer: Answer = reader.query(stock_file::PATH, &request).await?.parse()?;
        let items = answer.items.iter();
        let items = items.filter(|item| !(batch.is_total && file.is_as_exported(item)));
        first.extend(items.filter_map(|item| batch.difference(item)));
    }
    first.sort_by_key(|one| (!one.is_held(), one.outcome));
    let total = first.len();
    first.truncate(MAX_SHOWN);
    Ok(Comparison {
        compared: MAX_COMPARED,
        total,
        first,
    })
}
