//! A TCP proxy that injects network faults between processes. It has one listener for each directed
//! link.
//!
//! It never loses, repeats or reorders bytes of a connection, unless it resets that connection.

mod client;
mod connection;
mod control;
mod link;
mod links;
pub mod program;
mod pump;
mod schedule;

pub use client::{ProxyClient, ProxyError};
pub use control::{Args, run};
pub use deploy_api::{
    MAX_LEASE,
    links::{Condition, Fault, FaultView, Impairment, LinkSpec, LinkView},
};
pub use links::{Links, SetFaultError};
