//! The rules of a shared HTTP cache (RFC 9111, with parts of RFC 9110, 5861, 9211 and 9213).
//!
//! This crate decides which responses a cache may store and reuse, and gives a reason for each
//! decision. It is pure: callers pass the time in milliseconds since 1970.

#![cfg_attr(not(test), deny(clippy::disallowed_methods, clippy::disallowed_types))]

mod cache_status;
mod conditional;
mod date;
mod directives;
mod fields;
mod freshen;
mod freshness;
mod invalidate;
mod list;
mod range;
mod reuse;
mod storable;
mod vary;

pub use cache_status::{CacheStatus, Forwarded};
pub use conditional::{
    has_validator, is_conditional, may_answer_conditions, not_modified, same_strong_validator,
    validation,
};
pub use date::{http_date, parse_http_date};
pub use directives::Directives;
pub use fields::{end_to_end, remove_hop_by_hop, without_unstorable};
pub use freshen::{freshened, head_agrees, selected_by_304};
pub use freshness::{Lifetime, Times};
pub use invalidate::invalidated;
pub use list::{Argument, Member, members};
pub use range::{Asked, Part, Ranged, asked_range, content_range, range_still_applies, ranged};
pub use reuse::{Decision, Fallback, Reason, Why, decide, decide_miss};
pub use storable::{Answer, NotStored, is_personal, storable};
pub use vary::Selecting;

/// Rules for which RFC 9111 leaves a choice.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Profile {
    /// Stores no response that may belong to one visitor, because applications forget to mark it
    /// `private`. RFC 9111 permits storing it.
    pub guards_visitors: bool,
    /// The cache may calculate a lifetime for responses without one (RFC 9111 section 4.2.2).
    pub heuristics: bool,
    /// Clients can use `no-cache`, `max-age` and other directives (RFC 9111 section 5.2.1). In a
    /// shop, they could send all traffic to the origin.
    pub heeds_requests: bool,
    /// The cache may send a stale response instead of an error, even without `stale-if-error`. RFC
    /// 9111 section 4.3.3 permits this, unless the response forbids it.
    pub covers_errors: bool,
}

impl Profile {
    /// Follows RFC 9111 to the letter.
    pub const RFC: Self = Self {
        guards_visitors: false,
        heuristics: true,
        heeds_requests: true,
        covers_errors: true,
    };
    /// Protects visitors of applications with a login. The shop uses this profile.
    pub const STOREFRONT: Self = Self {
        guards_visitors: true,
        heuristics: false,
        heeds_requests: false,
        covers_errors: false,
    };
}
