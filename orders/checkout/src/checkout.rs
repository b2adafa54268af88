//! Turns a cart into one order. docs/develop/carts.md explains how.

mod acknowledger;
mod attempt;
mod availability;
mod cart_outcome;
mod checkouts;
mod commands;
mod customers;
mod estimate;
mod hold;
mod join;
mod live_orders;
mod lost_cart;
mod own_units;
mod price;
mod purchase;
mod quotes;
mod run;
mod services;
mod shopping;
mod unpaid;

pub use acknowledger::Acknowledger;
pub use checkouts::{Bought, Checkouts, Found, NotBought};
pub use commands::Commands;
pub use live_orders::LiveOrders;
pub(crate) use own_units::LEADER_TIMEOUT;
pub use own_units::OwnUnits;
pub use price::Refused;
pub use purchase::Finished;
pub(crate) use purchase::Service;
pub use quotes::{Quotes, lines};
pub use services::{LiveServices, purchase_lines};
