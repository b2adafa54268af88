//! The test kit. Use it only as a dev-dependency.

mod chromium;
mod databases;
mod inventory;
mod pebble;
mod service;
mod shared_servers;
pub mod tools;

pub use chromium::Page;
pub use databases::{database, database_from_template, new_database};
pub use inventory::single_node;
pub use pebble::Pebble;
pub use service::{ServiceProcess, TestRedis, TestServer, free_address};
pub use shared_servers::{postgres_url, redis_url};
