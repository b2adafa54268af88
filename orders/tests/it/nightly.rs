//! Slow tests, which `cargo deploy test --nightly` runs.

// The feature takes a minute longer to build.
#[cfg(feature = "kafka")]
mod kafka;
mod open_lines;
mod pgbouncer;
mod sentinel;
mod stripe_library;
