//! The condition of a link, and how several faults on one link combine. Pure.

use std::{num::NonZeroU64, time::Duration};

use serde::{Deserialize, Serialize};

/// Limit for latency and jitter of one direction. All timeouts of the storefront are much shorter.
pub const MAX_DELAY: Duration = Duration::from_secs(60);

/// The effect of a fault on one direction of a link.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Impairment {
    /// The delay of each byte.
    pub latency_us: u64,
    /// The maximum additional delay, chosen at random for each chunk. The order stays the same.
    pub jitter_us: u64,
    /// A limit for all connections of the link together.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bytes_per_s: Option<NonZeroU64>,
    /// The share of chunks that are lost, and arrive after TCP's retransmission.
    #[serde(skip_serializing_if = "is_zero")]
    pub loss_percent: u8,
    /// The proxy stops reading. The sender's TCP window fills up, and the sender sees no error.
    pub black_hole: bool,
}

fn is_zero(percent: &u8) -> bool {
    *percent == 0
}

/// The condition of a link between two processes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Condition {
    /// From the caller to the called process.
    pub forward: Impairment,
    /// From the called process to the caller.
    pub backward: Impairment,
    /// Open connections are reset, and new ones directly after the handshake.
    pub reset: bool,
    /// New connections are refused. Open ones continue.
    pub refuse: bool,
}

#[derive(Debug, thiserror::Error, PartialEq, Eq)]
pub enum ConditionError {
    #[error("latency_us and jitter_us may be up to {} us each", MAX_DELAY.as_micros())]
    TooLong,
    #[error(
        "the condition changes nothing; give at least one of latency_us, jitter_us, bytes_per_s, loss_percent, black_hole, reset, refuse"
    )]
    Nothing,
}

impl Impairment {
    /// Combines two impairments: their delays add up, and the lower bandwidth and the higher loss
    /// apply.
    #[must_use]
    pub fn and(self, other: Self) -> Self {
        let narrowest = [self.bytes_per_s, other.bytes_per_s]
            .into_iter()
            .flatten()
            .min();
        Self {
            latency_us: self.latency_us.saturating_add(other.latency_us),
            jitter_us: self.jitter_us.saturating_add(other.jitter_us),
            bytes_per_s: narrowest,
            loss_percent: self.loss_percent.max(other.loss_percent),
            black_hole: self.black_hole || other.black_hole,
        }
    }

    pub fn latency(&self) -> Duration {
        Duration::from_micros(self.latency_us)
    }

    pub fn jitter(&self) -> Duration {
        Duration::from_micros(self.jitter_us)
    }
}

impl Condition {
    #[must_use]
    pub fn both_ways(way: Impairment) -> Self {
        Self {
            forward: way,
            backward: way,
            ..Self::default()
        }
    }

    /// A black hole in both directions.
    #[must_use]
    pub fn cut() -> Self {
        Self::both_ways(Impairment {
            black_hole: true,
            ..Impairment::default()
        })
    }

    /// Combines the faults of two conditions.
    #[must_use]
    pub fn and(self, other: Self) -> Self {
        Self {
            forward: self.forward.and(other.forward),
            backward: self.backward.and(other.backward),
            reset: self.reset || other.reset,
            refuse: self.refuse || other.refuse,
        }
    }

    /// The same condition, seen from the other end.
    #[must_use]
    pub fn reversed(self) -> Self {
        Self {
            forward: self.backward,
            backward: self.forward,
            ..self
        }
    }

    /// True if a handshake can complete, which needs both directions.
    pub fn connects(&self) -> bool {
        !self.forward.black_hole && !self.backward.black_hole
    }

    /// The duration of a TCP handshake.
    pub fn round_trip(&self) -> Duration {
        self.forward.latency() + self.backward.latency()
    }

    /// Rejects conditions beyond the limits, and conditions without any effect.
    pub fn check(&self) -> Result<(), ConditionError> {
        let longest = [self.forward, self.backward]
            .into_iter()
            .flat_map(|way| [way.latency(), way.jitter()])
            .max();
        if longest.is_some_and(|longest| longest > MAX_DELAY) {
            return Err(ConditionError::TooLong);
        }
        if *self == Self::default() {
            Err(ConditionError::Nothing)
        } else {
            Ok(())
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn way() -> impl Strategy<Value = Impairment> {
        (
            0_u64..1_000,
            0_u64..1_000,
            prop::option::of(1_u64..1_000),
            any::<bool>(),
        )
            .prop_map(|(latency_us, jitter_us, rate, black_hole)| Impairment {
                latency_us,
                jitter_us,
                bytes_per_s: rate.and_then(NonZeroU64::new),
                loss_percent: u8::from(black_hole),
                black_hole,
            })
    }

    fn condition() -> impl Strategy<Value = Condition> {
        (way(), way(), any::<bool>(), any::<bool>()).prop_map(
            |(forward, backward, reset, refuse)| Condition {
                forward,
                backward,
                reset,
                refuse,
            },
        )
    }

    proptest! {
        /// The order in which faults begin must not matter.
        #[test]
        fn faults_add_up_in_any_order((a, b, c) in (condition(), condition(), condition())) {
            prop_assert_eq!(a.and(b), b.and(a));
            prop_assert_eq!(a.and(b).and(c), a.and(b.and(c)));
            prop_assert_eq!(a.and(Condition::default()), a);
            prop_assert_eq!(a.reversed().and(b.reversed()), a.and(b).reversed());
            prop_assert_eq!(a.and(b).connects(), a.connects() && b.connects());
        }
    }

    #[test]
    fn conditions_without_effect_or_beyond_the_limits_are_invalid() {
        assert_eq!(Condition::default().check(), Err(ConditionError::Nothing));
        let late = Impairment {
            latency_us: 60_000_001,
            ..Impairment::default()
        };
        assert_eq!(
            Condition::both_ways(late).check(),
            Err(ConditionError::TooLong)
        );
        assert_eq!(Condition::cut().check(), Ok(()));
    }
}
