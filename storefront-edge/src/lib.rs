//! The edge: a shared HTTP cache in front of the catalog, the gateway to `orders` with its waiting
//! line, and the shop's pages.
//!
//! `ARCHITECTURE.md` lists the files that a request passes, from `accept()` to the response.

mod accounts;
mod acme;
mod agents;
mod assistants;
mod catalog_feed;
mod checkout;
mod config;
mod cookies;
mod drafts;
mod gateway;
mod guesses;
mod limits;
mod line;
mod origin;
mod pages;
pub mod program;
mod proxy;
mod purge;
mod region_address;
mod routes;
mod run;
mod server;
mod service;
mod session;
mod sign_in;
mod stock;
mod storefront;
mod upstream;
mod visit_report;
mod visits;

pub use acme::AcmeArgs;
pub use assistants::ProfileArgs;
pub use config::{Config, OriginUrl, ProfileName, RegionAddress};
pub use limits::ProtectArgs;
pub use routes::openapi;
pub use run::run;
