//! The price of a cart.

pub(crate) mod codes;
mod customers;
pub(crate) mod draft;
pub(crate) mod hook_request;
pub(crate) mod known_customers;
pub(crate) mod own_units;
pub(crate) mod quote_id;
pub(crate) mod quotes;
pub(crate) mod regions;
