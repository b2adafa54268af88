//! Accounts as other services meet them, with a real PostgreSQL, `notifications` and mailbox.

#![allow(clippy::unwrap_used, reason = "a failed expectation ends the test")]

mod brand;
mod consent;
mod customer_import;
mod nightly;
mod openapi;
mod personal_data;
mod primary;
mod profile;
mod query_errors;
mod running;
mod sellers;
mod sessions;
mod sign_in;
mod staff;
