//! Slow tests, which `cargo deploy test --nightly` runs.

mod images;
mod s3;
