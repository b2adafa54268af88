//! Carts.
//!
//! The live cart is one value in the Redis of the shopper's home region. A worker writes it to
//! PostgreSQL afterwards. Another region, or a home region without Redis, works on PostgreSQL's
//! row. docs/develop/carts.md explains the rules that keep a cart from being bought twice.

mod clock;
mod error;
mod fill;
mod holds;
mod id;
mod line;
mod record;
mod redis_store;
mod sold;
mod store;
mod table;
mod write_behind;
mod written;

pub(crate) use clock::now;
pub use error::CartError;
pub use holds::{HoldShares, Holds};
pub(crate) use holds::{Holder, TooMuchHeld};
pub(crate) use id::MAX_SUCCESSORS;
pub use id::successor;
pub(crate) use line::CartLine;
#[cfg(test)]
pub(crate) use line::tests;
pub use record::CartRecord;
#[cfg(test)]
pub(crate) use record::ids_to_check;
pub(crate) use record::{
    CartQuote, Decision, Named, Registered, Shortage, ShownPrice, WantedCurrency,
};
pub use store::{Carts, Owner};
pub(crate) use table::delete_idle;
