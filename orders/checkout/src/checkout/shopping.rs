//! What shoppers do with a cart before they buy it.

mod availability;
mod cart_outcome;
mod draft;
mod estimate;
mod hold;
pub(crate) mod join;
mod lines;
pub(crate) mod price;
mod rates;
