//! Programs written against the Rust API of a release still compile.
//!
//! The check reads sources and builds nothing, so it takes seconds where tools that need rustdoc
//! would compile all dependencies once for each release.

#![allow(clippy::unwrap_used, reason = "a failed expectation ends the test")]

mod facts;
mod listing;
mod macro_rule;
mod macros;
mod names;
mod planted;
mod promise;
mod releases;
mod signatures;
mod sources;
