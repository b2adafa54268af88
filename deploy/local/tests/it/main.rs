//! Tests the whole shop in the way its users use it.

#![allow(clippy::unwrap_used, reason = "a failed expectation ends the test")]

mod accessibility;
mod backup_script;
mod buyer;
mod chart;
mod compose;
mod compose_stores;
mod contract;
mod features;
mod links;
mod mail_server;
mod modules;
mod nightly;
mod running;
mod scripts;
mod seed_script;
mod shop;
mod stores;
mod topologies;
mod usage;
