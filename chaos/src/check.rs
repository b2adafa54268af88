//! The checks: pure functions from recorded histories to verdicts.

mod audited;
mod balance;
mod cart_changes;
mod checkout_success;
mod confirmations;
mod elections;
mod event_feed;
mod exactly_once;
mod linearizable;
mod no_lost_ack;
mod no_oversell;
mod recovered;
mod recovery_phases;
mod shelf;
mod sold_out;
mod stale;

pub use crate::verdict::{MOST_VIOLATIONS, Outcome, Verdict, Violation};
pub(crate) use audited::audited;
pub use balance::{CONSERVATION, balance};
pub use cart_changes::{CART_CHANGES, cart_changes};
pub(crate) use checkout_success::overall_checkout_success;
pub use checkout_success::{CHECKOUT_SUCCESS, checkout_success};
pub use confirmations::{AS_CONFIRMED, ONE_ORDER, as_confirmed, one_order};
pub(crate) use event_feed::{EVENT_FEED, Polled, PolledEvent, event_feed};
pub use exactly_once::{EXACTLY_ONCE, exactly_once};
pub use linearizable::{LINEARIZABLE, linearizable};
pub use no_lost_ack::{NO_LOST_ACK, no_lost_ack};
pub use no_oversell::{NO_OVERSELL, no_oversell};
pub(crate) use recovered::downtime;
pub use recovered::{Observed, RECOVERED, RecoveryLimits, recovered};
pub use shelf::{SHELF, shelf};
pub use sold_out::{SOLD_OUT, sold_out};
pub use stale::{BOUNDED_STALENESS, bounded_staleness};
pub(crate) use stale::{IN_LOG_NS, with_later_leaders};

/// The audit decides these three, because they need the stored orders.
pub const MONEY: &str = "money";
pub const LIMITS: &str = "limits";
pub const RESTOCKS: &str = "restocks";

/// Every run is judged by these, whatever its experiment lists: no fault and no overload excuses a
/// violation.
pub(crate) const SAFETY: [&str; 11] = [
    NO_OVERSELL,
    NO_LOST_ACK,
    CONSERVATION,
    EXACTLY_ONCE,
    LINEARIZABLE,
    AS_CONFIRMED,
    ONE_ORDER,
    MONEY,
    LIMITS,
    RESTOCKS,
    SHELF,
];

/// `sold_out` is one too, but only a flash sale has it.
pub(crate) fn is_safety(check: &str) -> bool {
    SAFETY.contains(&check) || check == SOLD_OUT
}
