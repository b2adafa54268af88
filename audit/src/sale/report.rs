//! What the audit of the sale has found.

use std::collections::{BTreeMap, BTreeSet};

use guarantees::Violation;

use crate::accepted;

/// Limit for the violations of each kind, so that one fault of many orders hides no other.
pub(super) const MAX_VIOLATIONS: usize = 1_000;

/// The guarantees that stored data can show.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Guarantee {
    /// An order has the lines and the total of its stored price, and the status of its history.
    Order,
    /// Payments, refunds and documents have the amounts of their orders.
    Money,
    /// Coupons, gift cards and licence keys.
    Limits,
    Restocks,
}

#[derive(Clone, Debug, Default)]
pub struct SaleReport {
    pub violations: Vec<(Guarantee, Violation)>,
    /// Number of violations that are not in the list.
    pub more: u64,
    /// Number of the provider's payments that were compared. `None` without a provider.
    pub payments: Option<u64>,
    /// The checks that did not run, each with its reason.
    pub skipped: Vec<&'static str>,
    /// Number of violations that an operator has accepted.
    pub accepted: u64,
    pub(super) accepted_names: BTreeSet<String>,
    listed: BTreeMap<&'static str, usize>,
}

impl SaleReport {
    pub fn of(&self, guarantee: Guarantee) -> impl Iterator<Item = &Violation> {
        let own = self
            .violations
            .iter()
            .filter(move |(of, _)| *of == guarantee);
        own.map(|(_, violation)| violation)
    }

    pub fn skip(&mut self, check: &'static str) {
        self.skipped.push(check);
    }

    pub(super) fn is_full(&self, kind: &str) -> bool {
        self.listed
            .get(kind)
            .is_some_and(|count| *count >= MAX_VIOLATIONS)
    }

    pub(super) fn add(&mut self, guarantee: Guarantee, found: impl IntoIterator<Item = Violation>) {
        for violation in found {
            let name = accepted::name(violation.kind, &violation.subject);
            if self.accepted_names.contains(&name) {
                self.accepted += 1;
            } else if self.is_full(violation.kind) {
                self.more += 1;
            } else if !self.of(guarantee).any(|known| *known == violation) {
                *self.listed.entry(violation.kind).or_default() += 1;
                self.violations.push((guarantee, violation));
            }
        }
    }
}
