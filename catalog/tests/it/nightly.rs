//! Slow tests, which `cargo deploy test --nightly` runs.

mod s3;
