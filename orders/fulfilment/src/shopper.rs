//! Routes for shoppers.

pub(crate) mod history;
pub(crate) mod push;
mod refunds;
pub(crate) mod returns;
pub(crate) mod tracking;
