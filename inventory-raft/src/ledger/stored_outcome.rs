//! Outcomes of commands that made no reservation.

use inventory_api::OutcomeCode;
use serde::{Deserialize, Serialize};
use storefront_types::{LocationId, Quantity, Sku};

use super::{
    few::Few,
    outcome::{Outcome, OutcomeLine},
    packed_lines::PackedLines,
};

/// How a stock command changed the stock. Never change the order of variants and fields.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Effect {
    Received {
        at: LocationId,
        units: Quantity,
    },
    /// `wanted` is the requested change, and `made` the real one. They differ if reserved units had
    /// to stay on hand.
    Adjusted {
        at: LocationId,
        wanted: i64,
        made: i64,
    },
    Moved {
        from: LocationId,
        to: LocationId,
        units: Quantity,
    },
    /// Like `Adjusted`, but after a count.
    Counted {
        at: LocationId,
        wanted: i64,
        made: i64,
    },
    /// The shop may sell `units` before it has them. `at` is the location for a SKU without one.
    InAdvance {
        at: LocationId,
        units: u64,
    },
}

impl Effect {
    pub(crate) fn locations_mut(&mut self) -> impl Iterator<Item = &mut LocationId> {
        let (first, second) = match self {
            Self::Received { at, .. }
            | Self::Adjusted { at, .. }
            | Self::Counted { at, .. }
            | Self::InAdvance { at, .. } => (at, None),
            Self::Moved { from, to, .. } => (from, Some(to)),
        };
        std::iter::once(first).chain(second)
    }

    /// `wanted` and `made`, if they differ.
    pub(crate) fn shortage(&self) -> Option<(u64, u64)> {
        match self {
            Self::Adjusted { wanted, made, .. } | Self::Counted { wanted, made, .. }
                if wanted != made =>
            {
                Some((wanted.unsigned_abs(), made.unsigned_abs()))
            }
            _ => None,
        }
    }
}

/// A successful stock command.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct AppliedCommand {
    pub(crate) sku: Sku,
    /// The version of the SKU after the command.
    pub(crate) version: u64,
    pub(crate) what: Effect,
}

/// The outcome of a command without a reservation. The ledger stores millions of them, so they must
/// be small. Never change the order of variants.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum StoredOutcome {
    Refused {
        code: OutcomeCode,
        lines: PackedLines,
    },
    /// Not in a box, because most outcomes are of this kind.
    Applied(AppliedCommand),
}

impl StoredOutcome {
    pub(crate) fn refused(code: OutcomeCode) -> Self {
        Self::Refused {
            code,
            lines: PackedLines::default(),
        }
    }

    /// The id closes a cart. No other command stores this code.
    pub(crate) fn closed() -> Self {
        Self::refused(OutcomeCode::AlreadyReleased)
    }

    /// Returns whether the ledger may forget it before 48 hours have passed.
    pub(crate) fn may_go_early(&self) -> bool {
        self.is_refusal() && *self != Self::closed()
    }

    /// A refusal because of one SKU, with the two numbers that do not match.
    pub(crate) fn refused_for(
        code: OutcomeCode,
        sku: Sku,
        version: u64,
        numbers: (u64, u64),
    ) -> Self {
        let line = OutcomeLine {
            sku,
            version,
            allocations: Few::new(),
            shortage: Some(Box::new(numbers)),
        };
        Self::Refused {
            code,
            lines: PackedLines::from_iter([line]),
        }
    }

    pub(crate) fn is_refusal(&self) -> bool {
        matches!(self, Self::Refused { .. })
    }

    pub(crate) fn outcome(&self) -> Outcome {
        match self {
            Self::Refused { code, lines } => {
                Outcome::with_lines(*code, lines.unpack().into_iter().collect())
            }
            Self::Applied(made) => {
                let sku = made.sku.clone();
                let version = made.version;
                let shortage = made.what.shortage().map(Box::new);
                Outcome::with_lines(
                    OutcomeCode::Ok,
                    [OutcomeLine {
                        sku,
                        version,
                        allocations: Few::new(),
                        shortage,
                    }]
                    .into(),
                )
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ledger::codec;

    /// Golden bytes. If they change, the disk format changes.
    #[test]
    fn stored_outcomes_keep_their_bytes() {
        let sku: Sku = Sku::parse("A").unwrap();
        let at: LocationId = "x".parse().unwrap();
        let made = |what| {
            codec::encode(&StoredOutcome::Applied(AppliedCommand {
                sku: sku.clone(),
                version: 3,
                what,
            }))
        };
        let units = Quantity::new(2).unwrap();
        assert_eq!(
            made(Effect::Received {
                at: at.clone(),
                units
            }),
            [1, 1, 1, 65, 3, 0, 1, 120, 2]
        );
        assert_eq!(
            made(Effect::Adjusted {
                at: at.clone(),
                wanted: -3,
                made: -1
            }),
            [1, 1, 1, 65, 3, 1, 1, 120, 5, 1]
        );
        assert_eq!(
            made(Effect::Moved {
                from: at.clone(),
                to: at.clone(),
                units
            }),
            [1, 1, 1, 65, 3, 2, 1, 120, 1, 120, 2]
        );
        assert_eq!(
            made(Effect::Counted {
                at: at.clone(),
                wanted: 1,
                made: 1
            }),
            [1, 1, 1, 65, 3, 3, 1, 120, 2, 2]
        );
        assert_eq!(
            made(Effect::InAdvance { at, units: 100 }),
            [1, 1, 1, 65, 3, 4, 1, 120, 100]
        );
        assert_eq!(
            codec::encode(&StoredOutcome::refused(OutcomeCode::Overflow)),
            [1, 0, 11, 0]
        );
    }

    /// A million SKUs at three locations need three million of these.
    #[test]
    fn stored_outcomes_stay_small() {
        assert!(
            size_of::<StoredOutcome>() <= 72,
            "{}",
            size_of::<StoredOutcome>()
        );
    }
}
