//! Limits for the rate of each client and for concurrent requests. They know no service.

pub mod adaptive_limit;
mod args;
pub mod client_limiter;
pub mod concurrency;
pub mod rate_limit;

pub use args::ProtectArgs;

/// The client of a request, as an extension: its IPv4 address or its IPv6 /56.
#[derive(Clone, Copy, Debug)]
pub struct Client(pub u128);
