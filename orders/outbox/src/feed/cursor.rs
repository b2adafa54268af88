//! The cursor of the feed, and its opaque text. Pure.

#![cfg_attr(not(test), deny(clippy::disallowed_methods, clippy::disallowed_types))]

use std::fmt;

use sha2::{Digest, Sha256};
use storefront_service::events::Place;
use time::OffsetDateTime;

/// Stands after one event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FeedCursor {
    pub(super) server: i64,
    pub(super) place: Place,
    /// A hash of the event's id and time. 0 if the event was deleted before the cursor was made.
    event: i64,
}

fn hash(text: &str) -> i64 {
    let digest = Sha256::digest(text);
    i64::from_be_bytes(std::array::from_fn(|at| digest[at]))
}

impl FeedCursor {
    /// Before all events, on any server.
    pub(super) const BEGINNING: Self = Self::after_deleted(
        0,
        Place {
            transaction_id: i64::MIN,
            row_id: 0,
        },
    );

    pub(super) const fn after_deleted(server: i64, place: Place) -> Self {
        Self {
            server,
            place,
            event: 0,
        }
    }

    pub(super) fn after_event(
        server: i64,
        place: Place,
        (key, sequence, at): (&str, i32, OffsetDateTime),
    ) -> Self {
        Self {
            server,
            place,
            event: hash(&format!("{key}:{sequence} {}", at.unix_timestamp_nanos())),
        }
    }

    /// Returns `None` for any text that `Display` has not written, such as a truncated one.
    pub fn parse(text: &str) -> Option<Self> {
        let mut parts = text.split('-');
        let mut next = || Some(u64::from_str_radix(parts.next()?, 16).ok()?.cast_signed());
        let cursor = Self {
            server: next()?,
            place: Place {
                transaction_id: next()?,
                row_id: next()?,
            },
            event: next()?,
        };
        (cursor.to_string() == text).then_some(cursor)
    }
}

impl fmt::Display for FeedCursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Place {
            transaction_id,
            row_id,
        } = self.place;
        write!(
            f,
            "{:x}-{transaction_id:x}-{row_id:x}-{:016x}",
            self.server, self.event
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_whole_cursor_is_read() {
        let place = Place {
            transaction_id: -1,
            row_id: 407,
        };
        let of_event = FeedCursor::after_event(7, place, ("order", 2, OffsetDateTime::UNIX_EPOCH));
        for cursor in [FeedCursor::BEGINNING, of_event] {
            let text = cursor.to_string();
            assert_eq!(FeedCursor::parse(&text), Some(cursor));
            assert_eq!(FeedCursor::parse(&text[..text.len() - 1]), None);
            assert_eq!(FeedCursor::parse(&format!("{text}-1")), None);
        }
        assert_eq!(FeedCursor::parse(""), None);
    }
}
