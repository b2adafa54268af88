//! Tests of the ledger, and of clusters with three real processes.

#![allow(clippy::unwrap_used, reason = "a failed expectation ends the test")]

mod architecture;
mod bad_input;
mod changes;
mod cluster;
mod damage;
mod durability;
mod early_answers;
mod failover;
mod golden;
mod gray_failures;
mod handshakes;
mod identities;
mod large_entries;
mod ledger;
mod ledger_pages;
mod limits;
mod links;
mod log_clock;
mod mixed_versions;
mod movements;
mod openapi;
mod positions;
mod tls;
mod tls_reload;
