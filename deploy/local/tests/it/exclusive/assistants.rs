//! Links and assistants fill carts, and their buyers pay on the shop's pages.

mod buyer;
mod catalog;
mod checkouts;
mod conformance;
mod guards;
mod links;
mod market;
mod nightly;
mod platform;
