//! The Universal Commerce Protocol (UCP), with which assistants search a shop, fill a cart and hand
//! the buyer over. This crate translates between its messages and those of our services.
//!
//! It is pure: callers pass the time, the secrets and the answers of the services.

#![cfg_attr(not(test), deny(clippy::disallowed_methods, clippy::disallowed_types))]

mod call;
mod capability;
pub mod catalog;
mod discounts;
mod failure;
mod fulfillment;
mod id;
pub mod link;
pub mod mcp;
mod message;
mod platform;
mod request;
mod session;
pub mod signature;
mod totals;
mod view;
mod voice;

pub use call::{Action, Agent, Call, Kind, Operation, Reply};
pub use capability::{Capabilities, Capability, VERSION, shop_profile};
pub use failure::Failure;
pub use id::{Ids, SessionId};
pub use message::Message;
pub use platform::Platform;
pub use request::{Hints, Wish};
pub use session::{Code, CodeState, Handed, Session};
pub use view::View;
pub use voice::{Field, Phrase, Voice};

/// Paths at an edge.
pub mod paths {
    pub const PROFILE: &str = "/.well-known/ucp";
    /// The paths of [`crate::Operation::route`] follow it.
    pub const REST: &str = "/ucp/v1";
    pub const MCP: &str = "/ucp/mcp";
    /// The page at which the buyer takes over.
    pub const CONTINUE: &str = "/continue/{id}";
}
