//! The `orders` service: wires the feature crates in this folder, and has the operator commands.

mod archive;
mod check_inventory;
mod config;
mod features;
mod finish_upgrade;
mod keys;
mod payment_problems;
mod problems;
pub mod program;
mod provider_events;
mod provider_status;
mod reconcile;
mod report;
mod resume;
mod routes;
mod schema;
mod serve;
mod shop_provider;
mod webhook;

pub use config::{Config, ServeArgs};
pub use orders_outbox::event_schemas;
pub use routes::{admin_openapi, openapi};
pub use serve::assemble;
