//! The memos that stay for a while after their acknowledgement. If PostgreSQL goes back in time, the
//! shop records the orders again from them.

use std::collections::BTreeMap;

use storefront_types::ReservationId;

use super::command::LogTime;

/// Above this, the oldest memos go early. All nodes must use the same limit.
pub const MAX_KEPT_BYTES: usize = 256 * 1024 * 1024;

/// The size of each memo, by the time at which it goes.
#[derive(Clone, Debug, Default)]
pub(crate) struct KeptMemos {
    sizes: BTreeMap<(LogTime, ReservationId), usize>,
    bytes: usize,
}

impl KeptMemos {
    pub(super) fn add(&mut self, until: LogTime, id: ReservationId, bytes: usize) {
        self.bytes += bytes;
        self.sizes.insert((until, id), bytes);
    }

    pub(super) fn remove(&mut self, until: LogTime, id: ReservationId) {
        self.bytes -= self.sizes.remove(&(until, id)).unwrap_or_default();
    }

    /// The oldest memo, if it must go.
    pub(super) fn due(&self, now: LogTime) -> Option<(LogTime, ReservationId)> {
        let (oldest, _) = self.sizes.first_key_value()?;
        Some(*oldest).filter(|(until, _)| *until <= now || self.bytes > MAX_KEPT_BYTES)
    }

    pub(crate) fn bytes(&self) -> usize {
        self.bytes
    }
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;

    #[test]
    fn the_oldest_memo_goes_at_its_time_or_above_the_limit() {
        let [old, new] = [1, 2].map(|id| ReservationId::new(Uuid::from_u128(id)));
        let mut kept = KeptMemos::default();
        kept.add(LogTime(10), old, MAX_KEPT_BYTES);
        assert_eq!(kept.due(LogTime(9)), None);
        assert_eq!(kept.due(LogTime(10)), Some((LogTime(10), old)));
        kept.add(LogTime(20), new, 1);
        assert_eq!(kept.due(LogTime(0)), Some((LogTime(10), old)));
        kept.remove(LogTime(10), old);
        assert_eq!(kept.due(LogTime(0)), None);
    }
}
