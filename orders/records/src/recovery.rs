//! Finishes what crashes and outages left undone. Every instance runs these jobs, and each one is
//! idempotent.

pub(crate) mod claims;
pub(crate) mod coupon_use;
pub(crate) mod effects;
pub(crate) mod holds;
pub(crate) mod inventory_position;
pub(crate) mod loss;
mod lost_restocks;
pub(crate) mod orders;
pub(crate) mod refund;
pub(crate) mod replay;
pub(crate) mod rewind;
pub(crate) mod unpaid;
mod void_restocks;
