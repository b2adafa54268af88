//! Turns a cart into one order. docs/develop/carts.md explains how.

mod acknowledger;
mod availability;
mod cart_outcome;
mod checkouts;
mod commands;
mod customers;
mod estimate;
mod hold;
mod join;
mod own_units;
mod price;
mod purchase;
mod quotes;
mod run;
mod services;
#[cfg(test)]
mod simulation;
mod unpaid;

pub use acknowledger::Acknowledger;
pub(crate) use checkouts::NotBought;
pub use checkouts::{Bought, Checkouts, Found};
pub use commands::Commands;
pub(crate) use own_units::LEADER_TIMEOUT;
pub use own_units::OwnUnits;
pub(crate) use price::Refused;
pub(crate) use purchase::{Finished, Service, finish_paid};
pub use quotes::{Quotes, lines};
pub use services::{LiveServices, purchase_lines};
