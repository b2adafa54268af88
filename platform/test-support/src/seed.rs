//! The seeds of all simulations and model tests.

use std::{env, ops::Range, panic::AssertUnwindSafe, time::Instant};

use futures_util::{FutureExt, StreamExt, stream};

/// Enough to fill the time in which a seed waits for jobs. More would run into the shop's timeouts on
/// two processors.
const DEFAULT_CONCURRENCY: u64 = 8;

fn number(variable: &str, default: u64) -> u64 {
    env::var(variable).map_or(default, |text| {
        text.parse()
            .unwrap_or_else(|_| panic!("{variable} is {text:?}; set it to a whole number"))
    })
}

fn positive(variable: &str, default: u64) -> u64 {
    let count = number(variable, default);
    assert!(count > 0, "{variable} is 0; set it to 1 or more");
    count
}

/// `TEST_SEED`, or 1. Prints it, so that a failure can be repeated.
pub fn seed() -> u64 {
    let seed = number("TEST_SEED", 1);
    eprintln!("TEST_SEED={seed}");
    seed
}

/// `TEST_SEEDS` seeds from `TEST_SEED` on. By default one.
pub fn seeds() -> Range<u64> {
    let first = number("TEST_SEED", 1);
    first..first + positive("TEST_SEEDS", 1)
}

/// Runs `TEST_CONCURRENCY` seeds at once, and returns their results in any order. If some fail, the
/// others still run, and then it fails with their numbers.
pub async fn run_seeds<F: Future>(seeds: Range<u64>, run: impl Fn(u64) -> F) -> Vec<F::Output> {
    let concurrency = positive("TEST_CONCURRENCY", DEFAULT_CONCURRENCY);
    let runs = stream::iter(seeds).map(|seed| {
        eprintln!("TEST_SEED={seed}");
        let began = Instant::now();
        let caught = AssertUnwindSafe(Box::pin(run(seed))).catch_unwind();
        caught.map(move |result| (seed, began.elapsed(), result))
    });
    let mut runs = runs.buffer_unordered(usize::try_from(concurrency).unwrap());
    let mut results = Vec::new();
    let mut failed = Vec::new();
    while let Some((seed, time, result)) = runs.next().await {
        if let Ok(result) = result {
            eprintln!("TEST_SEED={seed} ended after {time:.1?}");
            results.push(result);
        } else {
            eprintln!("TEST_SEED={seed} failed with the panic above");
            failed.push(seed);
        }
    }
    assert!(failed.is_empty(), "these seeds failed: {failed:?}");
    results
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    #[should_panic(expected = "these seeds failed: [3, 23]")]
    async fn a_failed_seed_is_named_and_stops_no_other() {
        run_seeds(1..30, |seed| async move { assert_ne!(seed % 20, 3) }).await;
    }
}
