//! Mutual TLS between nodes and services, the certificates of public ports, and HTTP clients over
//! TLS.
//!
//! Nodes and clients identify themselves by a URI in their certificates ([`PeerName`]), not by host
//! name. Each side checks the other's URI. Processes reload certificate files when they change.
//! This crate never falls back to plaintext by itself.

mod accept;
mod args;
mod client;
mod connect;
mod current_files;
mod files;
mod identity;
mod name;
mod origin;
mod public;
mod public_address;
mod public_client;
mod refusal;
mod reload;
mod request_body;
mod resolve;
mod services;
mod tickets;
mod verify;
mod via;

pub use accept::{Accepted, Acceptor};
pub use args::{InventoryTlsArgs, TlsArgs, TlsFlags};
pub use client::{HttpClient, POOL_IDLE_TIMEOUT, RequestError};
pub use connect::{Connector, Stream};
pub use files::{TlsError, TlsPaths, provider as crypto_provider};
pub use identity::Tls;
pub use name::{NameError, PeerName, Role};
pub use public::PublicTls;
pub use public_client::{PublicClient, PublicError};
pub use request_body::RequestBody;
pub use resolve::keep_resolved;
pub use services::{ServiceTlsArgs, service_acceptor, service_connector};
pub use verify::ExpectedPeer;
pub use via::AddressOverride;
