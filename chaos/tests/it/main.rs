//! `chaos` as its users meet it.

#![allow(clippy::unwrap_used, reason = "a failed expectation ends the test")]

mod planted;
mod reports;
