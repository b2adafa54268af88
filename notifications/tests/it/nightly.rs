//! Slow tests, which `cargo deploy test --nightly` runs.

mod postfix;
