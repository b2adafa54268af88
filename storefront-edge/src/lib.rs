//! The edge: a shared HTTP cache in front of the catalog, the gateway to the other services, and
//! the shop's pages. This crate reads the configuration and wires the `storefront-edge-*` crates.

mod config;
mod dashboard;
pub mod program;
mod proxy;
mod purge;
mod routes;
mod run;

pub use config::Config;
pub use run::run;
pub use storefront_edge_api::openapi;
