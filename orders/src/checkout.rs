//! Turns a cart into one order. docs/develop/carts.md explains how.

mod acknowledger;
mod checkouts;
mod commands;
mod customers;
mod estimate;
mod fate;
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

pub(crate) use acknowledger::Acknowledger;
pub(crate) use checkouts::{Bought, Checkouts, Found, NotBought};
pub(crate) use commands::Commands;
pub(crate) use own_units::{LEADER_TIMEOUT, OwnUnits};
pub(crate) use price::Refused;
pub(crate) use purchase::{Finished, Service, finish_paid};
pub(crate) use quotes::{Quotes, lines};
pub(crate) use services::{LiveServices, purchase_lines};
