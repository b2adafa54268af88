//! Finishes what crashes and outages left undone. Every instance runs these tasks, and each one is
//! safe to repeat.

mod claims;
mod coupons;
mod effects;
mod orders;
mod payments;
mod refund;
mod report;
mod restored;
mod unpaid;

pub(crate) use claims::Claims;
pub(crate) use coupons::{run_coupon_stock, run_gift_cards};
pub(crate) use effects::Effects;
pub use orders::run_once;
pub(crate) use orders::{OrderRecovery, record_now};
pub(crate) use payments::PaymentRecovery;
pub(crate) use refund::Refunds;
pub(crate) use unpaid::run as run_time_limit;
