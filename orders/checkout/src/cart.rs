//! Carts.
//!
//! The live cart is one value in the Redis of the shopper's home region. A worker writes it to
//! PostgreSQL afterwards. Another region, or a home region without Redis, works on PostgreSQL's
//! row. docs/develop/carts.md explains how the copies merge, and why no cart is bought twice.

mod addition;
mod clock;
mod error;
mod failovers;
mod fill;
mod holds;
mod id;
mod line;
mod merge;
mod named;
mod rates;
mod record;
mod redis_scripts;
mod redis_store;
mod seen;
mod sign_in;
mod sold;
mod store;
mod table;
mod write_behind;
mod written;

pub(crate) use addition::Addition;
#[cfg(test)]
pub(crate) use clock::at;
pub use clock::{Clock, Moment, SystemClock};
pub use error::CartError;
pub use failovers::{LEASE_MS, POLL_EVERY};
pub use holds::{HoldShares, Holds};
pub(crate) use holds::{Holder, TooMuchHeld};
pub use id::successor;
pub(crate) use id::{created_at_ms, ids, order_id};
pub(crate) use line::CartLine;
#[cfg(test)]
pub(crate) use line::tests;
pub(crate) use merge::Register;
pub(crate) use named::{Hint, NO_CART, Names};
pub(crate) use rates::{QuotedRates, StoredRates};
pub(crate) use record::{CartQuote, Decision, Registered, Shortage, ShownPrice};
pub use record::{CartRecord, Units, WantedCurrency};
pub use redis_scripts::{CachedCart, CartCache, CartWrite, RedisScripts};
pub(crate) use sign_in::SignInRows;
pub use store::{Carts, Owner};
pub(crate) use table::delete_idle;
pub use table::{CartRows, CartTable, Save};
pub use write_behind::SAVE_EVERY;
