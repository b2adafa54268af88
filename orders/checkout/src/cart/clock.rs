//! The time and the new ids of carts.

use storefront_types::OrderId;
use time::OffsetDateTime;
use uuid::Uuid;

use super::id::version_8;

/// The simulation has its own.
pub trait Clock: Send + Sync {
    /// Milliseconds since the Unix epoch.
    fn now_ms(&self) -> i64;

    /// A UUIDv7 of this time.
    fn new_uuid(&self) -> Uuid;

    fn now_s(&self) -> i64 {
        self.now_ms() / 1_000
    }

    fn date(&self) -> OffsetDateTime {
        OffsetDateTime::UNIX_EPOCH + time::Duration::milliseconds(self.now_ms())
    }

    fn moment(&self) -> Moment {
        Moment {
            ms: self.now_ms(),
            // The inventory refuses UUIDv7 ids that are older than two days.
            new_id: version_8(self.new_uuid().into_bytes()),
        }
    }
}

/// What a pure change of a cart needs from the clock.
#[derive(Clone, Copy, Debug)]
pub struct Moment {
    pub(super) ms: i64,
    /// For a cart that gets its first line.
    pub(super) new_id: OrderId,
}

pub struct SystemClock;

impl Clock for SystemClock {
    fn now_ms(&self) -> i64 {
        let ms = OffsetDateTime::now_utc().unix_timestamp_nanos() / 1_000_000;
        i64::try_from(ms).unwrap_or_default()
    }

    fn new_uuid(&self) -> Uuid {
        Uuid::now_v7()
    }
}

#[cfg(test)]
pub(crate) fn at(ms: i64) -> Moment {
    Moment {
        ms,
        ..SystemClock.moment()
    }
}
