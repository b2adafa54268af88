//! Drafts: orders that staff prepare, and then place or let the customer pay. docs/develop/drafts.md
//! explains them.

mod content;
mod linked;
pub(crate) mod payment_link;
mod placing;
pub(crate) mod routes;
mod unit;

pub(crate) use placing::Placement;
