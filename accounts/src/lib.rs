//! Accounts of shoppers and staff.
//!
//! A shopper signs in with a code that proves an address. `accounts` then signs a token, which
//! edges and services verify on their own. So shoppers can buy while this service is down.

mod config;
mod consent;
mod database;
mod delivery;
mod erasure;
mod export;
mod http;
mod identity;
mod imported_orders;
mod keys;
mod lists;
mod passkey;
mod profile;
pub mod program;
mod provider;
mod serve;
mod session;
mod spelling;
mod staff;
mod state;

pub use config::{
    CodeArgs, Command, Config, CreateApiKeyArgs, CreateKeyArgs, CreateOwnerArgs, KeyKind,
    ResumeArgs, ServeArgs,
};
pub use http::openapi;
pub use keys::create_key;
pub use serve::serve;
pub use staff::{create_owner, openapi as admin_openapi};
