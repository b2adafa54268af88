//! How a reader asks `orders` for the events that Redis no longer has.

use std::{fmt, str::FromStr};

use serde::{Deserialize, Serialize};

/// `POST` [`MissedRequest`] to `orders`.
pub const MISSED_EVENTS: &str = "/internal/v1/missed-events";

/// The place of an event in the outbox of `orders`. Unlike the id of an entry in a stream, it
/// survives a loss of Redis. The default lies before the first event.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Place {
    pub transaction_id: i64,
    pub row_id: i64,
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.transaction_id, self.row_id)
    }
}

impl FromStr for Place {
    type Err = std::num::ParseIntError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (transaction_id, row_id) = text.split_once('/').unwrap_or_default();
        Ok(Self {
            transaction_id: transaction_id.parse()?,
            row_id: row_id.parse()?,
        })
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MissedRequest {
    /// The region whose stream the caller reads.
    pub region: String,
    /// The last event that the caller has.
    pub after: Place,
    /// The last event that it wants. `None` means all that were sent to the stream.
    pub until: Option<Place>,
}

/// The first of the requested events. The caller asks again until `last` is `None`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MissedEvents {
    /// Envelopes, exactly as the stream had them.
    pub events: Vec<String>,
    pub last: Option<Place>,
    /// The outbox has already deleted some of the requested events.
    pub has_forgotten: bool,
}
