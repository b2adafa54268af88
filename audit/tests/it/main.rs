//! The audit against a real inventory and PostgreSQL.

#![allow(clippy::unwrap_used, reason = "a failed expectation ends the test")]

mod money;
mod sale;
mod stores;
