//! Limits the streams that send stock to open pages: their total number, the number for each
//! client, and how long a client may read nothing.
//!
//! A stream whose client reads nothing is never polled, so it cannot end itself. Therefore the
//! quota takes its slot away.

use std::{
    collections::HashMap,
    sync::{
        Arc, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicU64, Ordering},
    },
    time::{Duration, Instant},
};

#[derive(Clone, Copy, Debug)]
pub struct StreamLimits {
    pub max: usize,
    pub per_client: usize,
    /// A stream ends if its client reads nothing for this time.
    pub stall: Duration,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StreamRefused {
    /// All slots are used.
    Full,
    /// This client uses all of its slots.
    TooManyOfClient,
}

#[derive(Debug)]
pub(super) struct StreamQuota {
    limits: StreamLimits,
    started: Instant,
    slots: Mutex<Slots>,
}

#[derive(Debug, Default)]
struct Slots {
    next: u64,
    used: HashMap<u64, Arc<SlotState>>,
    by_client: HashMap<u128, usize>,
}

impl Slots {
    fn free(&mut self, number: u64) {
        let Some(slot) = self.used.remove(&number) else {
            return;
        };
        if let Some(count) = self.by_client.get_mut(&slot.client) {
            *count -= 1;
            if *count == 0 {
                self.by_client.remove(&slot.client);
            }
        }
    }
}

/// Special values of `sent_ms`: the client has read everything, or the quota has taken the slot
/// away.
const READ: u64 = u64::MAX;
const REVOKED: u64 = u64::MAX - 1;

#[derive(Debug)]
struct SlotState {
    client: u128,
    /// Milliseconds from the start of the quota until the last event that the client has not read
    /// yet.
    sent_ms: AtomicU64,
}

/// The right to one stream. Dropping it frees the slot.
#[derive(Debug)]
pub(super) struct StreamSlot {
    quota: Arc<StreamQuota>,
    number: u64,
    state: Arc<SlotState>,
}

impl StreamQuota {
    pub(super) fn new(limits: StreamLimits) -> Arc<Self> {
        Arc::new(Self {
            limits,
            started: Instant::now(),
            slots: Mutex::default(),
        })
    }

    fn lock(&self) -> MutexGuard<'_, Slots> {
        self.slots.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn ms(&self, now: Instant) -> u64 {
        u64::try_from(now.saturating_duration_since(self.started).as_millis())
            .unwrap_or(REVOKED - 1)
    }

    /// Reserves a slot. From now on, the client has to read its first event.
    pub(super) fn reserve(
        self: &Arc<Self>,
        client: u128,
        now: Instant,
    ) -> Result<StreamSlot, StreamRefused> {
        let mut slots = self.lock();
        let count = slots.by_client.get(&client).copied().unwrap_or(0);
        if count >= self.limits.per_client {
            return Err(StreamRefused::TooManyOfClient);
        }
        if slots.used.len() >= self.limits.max {
            return Err(StreamRefused::Full);
        }
        let state = Arc::new(SlotState {
            client,
            sent_ms: AtomicU64::new(self.ms(now)),
        });
        let number = slots.next;
        slots.next += 1;
        slots.used.insert(number, state.clone());
        slots.by_client.insert(client, count + 1);
        Ok(StreamSlot {
            quota: self.clone(),
            number,
            state,
        })
    }

    /// Frees the slots of all clients that have read nothing for too long.
    pub(super) fn revoke_stalled(&self, now: Instant) {
        let now = self.ms(now);
        let limit = u64::try_from(self.limits.stall.as_millis()).unwrap_or(u64::MAX);
        let mut slots = self.lock();
        let is_stalled = |slot: &SlotState| {
            let sent = slot.sent_ms.load(Ordering::Relaxed);
            // A client that reads at this moment keeps its slot.
            let revoke = || {
                slot.sent_ms
                    .compare_exchange(sent, REVOKED, Ordering::Relaxed, Ordering::Relaxed)
                    .is_ok()
            };
            sent < REVOKED && now.saturating_sub(sent) >= limit && revoke()
        };
        let stalled: Vec<u64> = slots
            .used
            .iter()
            .filter(|(_, slot)| is_stalled(slot))
            .map(|(number, _)| *number)
            .collect();
        for number in stalled {
            metrics::counter!("edge_stock_streams_stalled_total").increment(1);
            slots.free(number);
        }
    }
}

impl StreamSlot {
    fn set(&self, ms: u64) -> bool {
        let keep = |known: u64| (known != REVOKED).then_some(ms);
        self.state
            .sent_ms
            .try_update(Ordering::Relaxed, Ordering::Relaxed, keep)
            .is_ok()
    }

    /// Records that the client has read the last event. Returns false if the quota has taken the
    /// slot away.
    #[must_use]
    pub(super) fn record_read(&self) -> bool {
        self.set(READ)
    }

    pub(super) fn record_sent(&self, now: Instant) {
        self.set(self.quota.ms(now));
    }
}

impl Drop for StreamSlot {
    fn drop(&mut self) {
        self.quota.lock().free(self.number);
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const LIMITS: StreamLimits = StreamLimits {
        max: 6,
        per_client: 4,
        stall: Duration::from_secs(60),
    };

    #[test]
    fn only_a_client_that_reads_nothing_loses_its_slot() {
        let quota = StreamQuota::new(LIMITS);
        let now = Instant::now();
        let later = |s: u64| now + Duration::from_secs(s);
        let [stalled, waiting, slow] = [1, 2, 3].map(|client| quota.reserve(client, now).unwrap());
        assert!(waiting.record_read());
        quota.revoke_stalled(later(59));
        assert!(slow.record_read());
        slow.record_sent(later(59));
        quota.revoke_stalled(later(62));
        assert!(!stalled.record_read() && waiting.record_read() && slow.record_read());
        assert_eq!(quota.lock().used.len(), 2);
        drop(stalled);
        let slots = quota.lock();
        assert_eq!(slots.used.len(), 2, "a slot was freed twice");
        assert_eq!(slots.by_client.len(), 2, "a slot was freed twice");
        // The other slots lock the quota when they are dropped.
        drop(slots);
    }

    proptest! {
        #[test]
        fn the_quota_counts_slots_by_client(steps in prop::collection::vec((0_u128..3, any::<bool>()), 1..60)) {
            let quota = StreamQuota::new(LIMITS);
            let now = Instant::now();
            let mut used: Vec<(u128, StreamSlot)> = Vec::new();
            for (client, ends) in steps {
                let own = used.iter().filter(|(other, _)| *other == client).count();
                if ends {
                    if let Some(at) = used.iter().position(|(other, _)| *other == client) {
                        used.swap_remove(at);
                    }
                    continue;
                }
                let expected = match (own >= LIMITS.per_client, used.len() >= LIMITS.max) {
                    (true, _) => Some(StreamRefused::TooManyOfClient),
                    (false, true) => Some(StreamRefused::Full),
                    (false, false) => None,
                };
                match quota.reserve(client, now) {
                    Ok(slot) => { prop_assert_eq!(expected, None); used.push((client, slot)); }
                    Err(refused) => prop_assert_eq!(expected, Some(refused)),
                }
            }
            drop(used);
            prop_assert!(quota.lock().used.is_empty() && quota.lock().by_client.is_empty());
        }
    }
}
