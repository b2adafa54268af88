//! The test kit. Use it only as a dev-dependency.

#![allow(clippy::unwrap_used, reason = "a failed expectation ends the test")]

mod chromium;
mod contract;
mod databases;
mod http;
mod inventory;
mod jobs;
mod mocks;
mod pebble;
mod programs;
mod proxy;
mod s3;
mod seed;
mod service;
mod shared_servers;
pub mod tools;
mod users;
mod wait;
mod warnings;

pub use chromium::Page;
pub use contract::skip_contract_checks;
pub use databases::{database, database_from_template, new_database};
pub use http::{Client, Reply, Request, field, send};
pub use inventory::single_node;
pub use jobs::{settle, settle_clients};
pub use mocks::{Reporter, serve_mock};
pub use pebble::Pebble;
pub use programs::{built_program, other_programs, service_command};
pub use proxy::Proxy;
pub use s3::S3;
pub use seed::{run_seeds, seed, seeds};
pub use service::{ServiceProcess, TestRedis, TestServer, free_address};
pub use shared_servers::{postgres_url, redis_url};
pub use users::{Shopper, Staff, address};
pub use wait::{eventually, eventually_blocking, eventually_within, saw, until};
pub use warnings::Warnings;
