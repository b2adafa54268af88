//! The content of log entries.

use std::{ops::Range, time::Duration};

use bytes::Bytes;
use inventory_api::{Correction, Terms};
use serde::{Deserialize, Serialize};
use storefront_types::{CommandId, LocationId, Quantity, ReservationId, Sku};
use strum::EnumCount;
use uuid::Uuid;

use super::codec::{self, CodecError};

/// Version of the command set. Raise it with each new variant of [`Command`].
pub const COMMAND_SET: u32 = 5;

/// A node refuses peers with an older set, so a member that has not reported knows at least this one.
pub(crate) const OLDEST_PEER_SET: u32 = 5;

/// The first set with [`Command::Checkout`] and [`Setting::Watermark`].
pub(crate) const CHECKOUT_SET: u32 = 5;

/// A time on the log's own clock, in milliseconds since the Unix epoch.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub struct LogTime(pub u64);

impl LogTime {
    pub fn plus_ms(self, ms: u64) -> Self {
        Self(self.0.saturating_add(ms))
    }

    pub fn minus(self, age: Duration) -> Self {
        let ms = u64::try_from(age.as_millis()).unwrap_or(u64::MAX);
        Self(self.0.saturating_sub(ms))
    }
}

/// One line of a reservation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Line {
    pub sku: Sku,
    pub quantity: Quantity,
    /// In order of preference. A single location with all units comes before a split. If empty:
    /// all, by name.
    pub locations: Vec<LocationId>,
    pub may_split: bool,
}

/// A valid command. The log contains it as postcard, so never change the order of variants and
/// fields. Add new variants at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, EnumCount)]
pub enum Command {
    Receive {
        id: CommandId,
        sku: Sku,
        location: LocationId,
        quantity: Quantity,
    },
    Adjust {
        id: CommandId,
        sku: Sku,
        location: LocationId,
        delta: i64,
    },
    Move {
        id: CommandId,
        sku: Sku,
        from: LocationId,
        to: LocationId,
        quantity: Quantity,
    },
    Reserve {
        id: ReservationId,
        lines: Vec<Line>,
        ttl_ms: u64,
        memo: Option<Bytes>,
    },
    Purchase {
        id: ReservationId,
        lines: Vec<Line>,
        memo: Option<Bytes>,
    },
    Confirm {
        id: ReservationId,
    },
    Release {
        id: ReservationId,
    },
    Extend {
        id: ReservationId,
        ttl_ms: u64,
    },
    Acknowledge {
        ids: Vec<ReservationId>,
    },
    /// Ends at most `limit` expired reservations, oldest first.
    Expire {
        limit: u32,
    },
    /// Changes nothing. Every node hashes its state at this entry.
    ComputeHash,
    /// Sets the stock to a counted number, if `expected` units are on hand.
    Count {
        id: CommandId,
        sku: Sku,
        location: LocationId,
        expected: Option<u64>,
        on_hand: u64,
    },
    /// Sets how many units the shop may sell before it has them.
    InAdvance {
        id: CommandId,
        sku: Sku,
        /// For a SKU without a location.
        location: LocationId,
        units: u64,
    },
    /// Like `Acknowledge`, but the memos stay for `keep_ms`.
    AcknowledgeAndKeep {
        ids: Vec<ReservationId>,
        keep_ms: u64,
    },
    Configure(Setting),
    /// See [`inventory_api::CorrectRequest`].
    Correct {
        id: CommandId,
        sku: Sku,
        location: LocationId,
        correction: Correction,
    },
    /// `Reserve`, or `Purchase` without `ttl_ms`, with a [preference](inventory_api::PREFER_HEADER).
    /// It repeats the command that differs only in that.
    Sell {
        id: ReservationId,
        lines: Vec<Line>,
        ttl_ms: Option<u64>,
        memo: Option<Bytes>,
        preferred: Vec<LocationId>,
    },
    /// `Release` of `old`, and then `Sell`, unless `old` is confirmed or unknown.
    Replace {
        old: ReservationId,
        id: ReservationId,
        lines: Vec<Line>,
        ttl_ms: Option<u64>,
        memo: Option<Bytes>,
        preferred: Vec<LocationId>,
    },
    Checkout(Box<Checkout>),
}

/// See [`inventory_api::Checkout`]. Never change the order of fields.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Checkout {
    pub cart: ReservationId,
    pub names: Vec<Uuid>,
    pub has_key: bool,
    pub asked_at: LogTime,
    pub terms: Terms,
    pub over: Option<ReservationId>,
    pub intent: Intent,
}

/// See [`inventory_api::CheckoutIntent`]. Never change the order of variants and fields.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Intent {
    Buy {
        lines: Vec<Line>,
        ttl_ms: Option<u64>,
        memo: Option<Bytes>,
        preferred: Vec<LocationId>,
    },
    Refuse,
    Close {
        ttl_ms: u64,
        keeps_hold: bool,
    },
}

/// A change of the [`super::Settings`]. Add new variants at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Setting {
    Drain(String),
    Undrain(String),
    PinLeader(Option<String>),
    Reconciled,
    /// Raises the [watermark](inventory_api::Watermark).
    Watermark(LogTime),
}

impl Command {
    /// Number of variants.
    pub const KINDS: usize = <Self as EnumCount>::COUNT;

    /// The id in the request of a client, and in its outcome.
    pub fn id(&self) -> Option<Uuid> {
        match self {
            Self::Receive { id, .. }
            | Self::Adjust { id, .. }
            | Self::Move { id, .. }
            | Self::Count { id, .. }
            | Self::Correct { id, .. }
            | Self::InAdvance { id, .. } => Some(id.uuid()),
            Self::Reserve { id, .. }
            | Self::Purchase { id, .. }
            | Self::Sell { id, .. }
            | Self::Replace { id, .. }
            | Self::Confirm { id }
            | Self::Release { id }
            | Self::Extend { id, .. } => Some(id.uuid()),
            Self::Acknowledge { .. }
            | Self::AcknowledgeAndKeep { .. }
            | Self::Expire { .. }
            | Self::ComputeHash
            | Self::Checkout(_)
            | Self::Configure(_) => None,
        }
    }

    /// The first set that has this command. A node that does not know a command in the log must
    /// stop, so the leader uses a command only when all members know its set.
    pub fn since(&self) -> u32 {
        match self {
            Self::Receive { .. } | Self::Adjust { .. } | Self::Move { .. } | Self::Count { .. } => {
                1
            }
            Self::Reserve { .. }
            | Self::Purchase { .. }
            | Self::Confirm { .. }
            | Self::Release { .. } => 1,
            Self::Extend { .. }
            | Self::Acknowledge { .. }
            | Self::Expire { .. }
            | Self::ComputeHash => 1,
            Self::InAdvance { .. } => 2,
            Self::Configure(Setting::Watermark(_)) => CHECKOUT_SET,
            Self::AcknowledgeAndKeep { .. } | Self::Configure(_) => 3,
            Self::Correct { .. } | Self::Sell { .. } => 3,
            Self::Replace { .. } => 4,
            Self::Checkout(_) => CHECKOUT_SET,
        }
    }

    /// Gives a reservation or a purchase a preference. Other commands stay as they are.
    #[must_use]
    pub fn preferring(mut self, preferred: &[LocationId]) -> Self {
        if let Self::Replace { preferred: own, .. } = &mut self {
            *own = preferred.to_vec();
        }
        let (id, lines, ttl_ms, memo) = match self {
            Self::Reserve {
                id,
                lines,
                ttl_ms,
                memo,
            } => (id, lines, Some(ttl_ms), memo),
            Self::Purchase { id, lines, memo } => (id, lines, None, memo),
            other => return other,
        };
        Self::Sell {
            id,
            lines,
            ttl_ms,
            memo,
            preferred: preferred.to_vec(),
        }
    }
}

/// The commands of an entry that came in one request with an [id](inventory_api::ATTEMPT_HEADER). The
/// ledger never sees it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Attempt {
    pub id: Uuid,
    pub commands: Range<usize>,
}

/// The commands of one log entry, with the leader's time.
///
/// The log and the peers only pass the encoded commands on. Each node decodes them once, in
/// `apply`. Their [`Attempt`]s may follow them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    pub time: LogTime,
    commands: Bytes,
}

impl Entry {
    pub fn new(time: LogTime, commands: &[Command]) -> Self {
        Self::with_attempts(time, commands, &[])
    }

    pub fn with_attempts(time: LogTime, commands: &[Command], attempts: &[Attempt]) -> Self {
        let encoded = match attempts {
            [] => codec::encode(&commands),
            _ => codec::encode(&(commands, attempts)),
        };
        Self {
            time,
            commands: encoded.into(),
        }
    }

    /// Size of the encoded commands.
    pub fn len(&self) -> usize {
        self.commands.len()
    }

    pub fn is_empty(&self) -> bool {
        self.commands.is_empty()
    }

    /// Decodes the commands.
    ///
    /// # Errors
    /// A newer release wrote the entry, or the entry is damaged.
    pub fn decode(&self) -> Result<Vec<Command>, CodecError> {
        codec::decode(&self.commands)
    }

    /// Like [`Self::decode`].
    pub fn decode_with_attempts(&self) -> Result<(Vec<Command>, Vec<Attempt>), CodecError> {
        Ok(match codec::decode_prefix(&self.commands)? {
            (commands, []) => (commands, Vec::new()),
            (commands, rest) => (commands, postcard::from_bytes(rest)?),
        })
    }
}
