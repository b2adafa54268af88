//! The guarantees of a sale (docs/guarantees.md) as pure checks. Drills, the simulation and the
//! audit collect the facts, and these functions judge them.

#![cfg_attr(not(test), deny(clippy::disallowed_methods, clippy::disallowed_types))]

pub mod cart;
pub mod confirmed;
pub mod feed;
pub mod limits;
pub mod money;
pub mod one_order;
pub mod restocks;
pub mod shelf;

use std::{collections::BTreeMap, fmt};

/// Quantities by SKU. No quantity is 0.
pub type Units = BTreeMap<String, u64>;

/// A fact that contradicts a guarantee.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// A stable name in snake case.
    pub kind: &'static str,
    /// The order, key, SKU or code that is wrong.
    pub subject: String,
    pub what: String,
}

impl Violation {
    pub fn new(kind: &'static str, subject: impl ToString, what: impl Into<String>) -> Self {
        Self {
            kind,
            subject: subject.to_string(),
            what: what.into(),
        }
    }
}

impl fmt::Display for Violation {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(to, "{} of {}: {}", self.kind, self.subject, self.what)
    }
}
