//! A cart equals its acknowledged changes.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::{Units, Violation};

/// What a request does to the quantity of a line.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Edit {
    Add(u64),
    /// 0 removes the line.
    Set(u64),
    /// A checkout takes these units out.
    Buy(u64),
}

impl Edit {
    fn apply(self, quantity: u64) -> u64 {
        match self {
            Self::Add(units) => quantity + units,
            Self::Set(units) => units,
            Self::Buy(units) => quantity.saturating_sub(units),
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Durability {
    /// The shop acknowledged the change, and no fault hit it before it was saved.
    Saved,
    /// The shop acknowledged the change, but a fault may have destroyed or hidden it.
    MayBeLost,
    /// The change may take effect now, later or never.
    Unanswered,
}

/// A step of a shopper who sends one request at a time. Refused changes are no steps.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Step {
    Changed {
        sku: String,
        edit: Edit,
        durability: Durability,
    },
    /// The shop showed the cart, also in its response to a change.
    Saw(Units),
}

/// The quantities that a line can have.
struct Line {
    possible: BTreeSet<u64>,
    unanswered: Vec<Edit>,
}

impl Default for Line {
    fn default() -> Self {
        Self {
            possible: BTreeSet::from([0]),
            unanswered: Vec::new(),
        }
    }
}

impl Line {
    fn after(&self, edit: Edit) -> BTreeSet<u64> {
        self.possible.iter().map(|now| edit.apply(*now)).collect()
    }

    fn change(&mut self, edit: Edit, durability: Durability) {
        let changed = self.after(edit);
        match durability {
            Durability::Saved => self.possible = changed,
            Durability::MayBeLost | Durability::Unanswered => self.possible.extend(changed),
        }
        for late in &self.unanswered {
            let changed = self.after(*late);
            self.possible.extend(changed);
        }
        if durability == Durability::Unanswered {
            self.unanswered.push(edit);
        }
    }
}

/// Returns the first view that the earlier steps of this shopper cannot explain.
pub fn check(shopper: &str, steps: &[Step]) -> Option<Violation> {
    let mut lines: BTreeMap<&str, Line> = BTreeMap::new();
    for (nth, step) in steps.iter().enumerate() {
        match step {
            Step::Changed {
                sku,
                edit,
                durability,
            } => lines.entry(sku).or_default().change(*edit, *durability),
            Step::Saw(shown) => {
                for sku in shown.keys() {
                    lines.entry(sku).or_default();
                }
                for (sku, Line { possible, .. }) in &lines {
                    let quantity = shown.get(*sku).copied().unwrap_or(0);
                    if !possible.contains(&quantity) {
                        let what = format!(
                            "step {nth} shows {quantity} of {sku}, but the changes give {possible:?}"
                        );
                        return Some(Violation::new("cart_differs", shopper, what));
                    }
                }
            }
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::{Durability::*, Edit::*, *};

    /// Whether a cart may show this many sofas after these changes.
    fn may_show(changes: &[(Edit, Durability)], sofas: u64) -> bool {
        let change = |(edit, durability): &(Edit, Durability)| Step::Changed {
            sku: "sofa".to_owned(),
            edit: *edit,
            durability: *durability,
        };
        let shown = (sofas > 0).then(|| ("sofa".to_owned(), sofas));
        let saw = Step::Saw(shown.into_iter().collect());
        let steps: Vec<Step> = changes.iter().map(change).chain([saw]).collect();
        check("1", &steps).is_none()
    }

    #[test]
    fn a_removed_line_returns_only_if_a_fault_hit_the_removal() {
        assert!(may_show(&[(Add(1), Saved), (Set(0), Saved)], 0));
        assert!(!may_show(&[(Add(1), Saved), (Set(0), Saved)], 1));
        assert!(may_show(&[(Add(1), Saved), (Set(0), MayBeLost)], 1));
        assert!(!may_show(&[(Add(1), MayBeLost), (Set(0), Saved)], 1));
    }

    #[test]
    fn a_cart_loses_and_invents_no_line() {
        assert!(!may_show(&[(Add(2), Saved), (Buy(1), Saved)], 0));
        assert!(!may_show(&[], 1));
    }

    #[test]
    fn an_unanswered_change_may_arrive_after_a_later_one() {
        let changes = [(Add(1), Unanswered), (Set(3), Saved)];
        assert!(may_show(&changes, 3));
        assert!(may_show(&changes, 4));
        assert!(!may_show(&changes, 1));
        assert!(may_show(&[(Buy(1), Unanswered), (Set(3), Unanswered)], 2));
    }
}
