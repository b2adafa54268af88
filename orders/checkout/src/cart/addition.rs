//! The additions with an idempotency key that a cart remembers. They are a part of its record, so
//! they cost no statement, and are stored together with their units. Pure.

#![cfg_attr(not(test), deny(clippy::disallowed_methods, clippy::disallowed_types))]

use serde::{Deserialize, Serialize};
use storefront_types::{Currency, Sku};

use crate::digest;

/// More than a cart has lines, so a client can repeat all requests that filled it.
const MAX_ADDITIONS: usize = 64;

/// Has only hashes, so an emptied cart keeps no SKU.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Addition {
    key: String,
    request: String,
}

fn hash(text: &str) -> String {
    hex::encode(digest::hash::<8>(text))
}

impl Addition {
    pub(crate) fn new(key: &str, sku: &Sku, quantity: u32, currency: Option<Currency>) -> Self {
        let currency = currency.map(|code| code.to_string()).unwrap_or_default();
        Self {
            key: hash(key),
            request: hash(&format!("{key} {quantity} {currency} {sku}")),
        }
    }
}

/// The oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Additions(Vec<Addition>);

impl Additions {
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The addition that has used the key of `other`.
    pub(crate) fn with_key_of(&self, other: &Addition) -> Option<&Addition> {
        self.0.iter().find(|known| known.key == other.key)
    }

    pub(crate) fn note(&mut self, addition: &Addition) {
        if self.0.len() >= MAX_ADDITIONS {
            self.0.remove(0);
        }
        self.0.push(addition.clone());
    }

    /// Adds those of another copy of the cart. What it has before the first common one is older, and
    /// must not push out newer ones.
    pub(crate) fn learn(&mut self, other: &Self) {
        let is_known = |addition: &Addition| self.with_key_of(addition).is_some();
        let first_common = other.0.iter().position(is_known).unwrap_or(0);
        let (older, newer) = other.0.split_at(first_common);
        let newer = newer.iter().filter(|&addition| !is_known(addition));
        let mut all: Vec<Addition> = older.iter().chain(&self.0).chain(newer).cloned().collect();
        self.0 = all.split_off(all.len().saturating_sub(MAX_ADDITIONS));
    }
}

#[cfg(test)]
mod tests {
    use std::ops::Range;

    use super::*;

    fn additions(keys: Range<usize>) -> Additions {
        let mut all = Additions::default();
        for key in keys {
            let key = key.to_string();
            all.note(&Addition::new(&key, &"MUG".parse().unwrap(), 1, None));
        }
        all
    }

    #[test]
    fn two_copies_keep_the_newest_additions_of_both() {
        let old = additions(0..MAX_ADDITIONS);
        let new = additions(0..MAX_ADDITIONS + 5);
        assert_eq!(new, additions(5..MAX_ADDITIONS + 5));
        for (ours, theirs) in [(&old, &new), (&new, &old)] {
            let mut merged = ours.clone();
            merged.learn(theirs);
            assert_eq!(merged, new);
        }
    }
}
