//! Computes when a chunk may leave. Pure: callers pass times, relative to a fixed instant.
//!
//! The proxy reads a chunk as soon as the bandwidth allows it, and delays it by latency and jitter.
//! A chunk never leaves before the previous one.

use std::time::Duration;

use deploy_api::links::Impairment;

/// The bandwidth that one chunk may use, as time. Small chunks let many connections share a link
/// evenly, and changes apply soon.
const CHUNK_TIME: Duration = Duration::from_millis(10);

/// Linux's shortest retransmission timeout. It doubles after each loss of the same segment.
const RETRANSMISSION: Duration = Duration::from_millis(200);

/// A chunk is lost at most this often, which delays it by 6.2 s.
const MAX_LOSSES: u32 = 5;

/// The bandwidth limit of one direction of a link. All connections share it.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct BandwidthLimit {
    free_at: Duration,
}

impl BandwidthLimit {
    /// When the next chunk may be read. This can be in the past.
    pub(crate) fn free_at(&self, way: &Impairment) -> Duration {
        if way.bytes_per_s.is_some() {
            self.free_at
        } else {
            Duration::ZERO
        }
    }

    /// Accounts for a chunk that was read at `now`. Returns when its last byte is sent.
    pub(crate) fn take(&mut self, now: Duration, bytes: usize, way: &Impairment) -> Duration {
        let Some(rate) = way.bytes_per_s else {
            self.free_at = Duration::ZERO;
            return now;
        };
        let nanos = (bytes as u128 * 1_000_000_000).div_ceil(u128::from(rate.get()));
        self.free_at =
            self.free_at.max(now) + Duration::from_nanos(u64::try_from(nanos).unwrap_or(u64::MAX));
        self.free_at
    }
}

/// Maximum size of a chunk.
pub(crate) fn most_bytes(way: &Impairment, buffer: usize) -> usize {
    let Some(rate) = way.bytes_per_s else {
        return buffer;
    };
    let bytes = u128::from(rate.get()) * CHUNK_TIME.as_millis() / 1_000;
    usize::try_from(bytes).unwrap_or(buffer).clamp(1, buffer)
}

/// When a chunk arrives under the current condition, if its last byte was sent at `sent`. `draw`,
/// from 0 to 1, selects its share of the jitter.
pub(crate) fn arrival(sent: Duration, draw: f64, way: &Impairment) -> Duration {
    sent + way.latency() + way.jitter().mul_f64(draw.clamp(0.0, 1.0))
}

/// How long losses delay a chunk. `draw` returns a new number from 0 to 99 at each call.
pub(crate) fn retransmissions(way: &Impairment, mut draw: impl FnMut() -> u8) -> Duration {
    let losses = (0..MAX_LOSSES).take_while(|_| way.loss_percent > 0 && draw() < way.loss_percent);
    losses.map(|nth| RETRANSMISSION * (1 << nth)).sum()
}

#[cfg(test)]
mod tests {
    use std::num::NonZeroU64;

    use proptest::prelude::*;

    use super::*;

    fn way() -> impl Strategy<Value = Impairment> {
        (
            0_u64..300_000,
            0_u64..100_000,
            prop::option::of(1_u64..5_000_000),
        )
            .prop_map(|(latency_us, jitter_us, rate)| Impairment {
                latency_us,
                jitter_us,
                bytes_per_s: rate.and_then(NonZeroU64::new),
                ..Impairment::default()
            })
    }

    /// Chunks of a connection: microseconds since the previous one, number of waiting bytes, and
    /// the draw for the jitter.
    fn chunks() -> impl Strategy<Value = Vec<(u64, usize, f64)>> {
        prop::collection::vec((0_u64..50_000, 1_usize..100_000, 0.0..1.0), 1..80)
    }

    #[test]
    fn each_further_loss_of_a_chunk_doubles_its_wait() {
        let way = Impairment {
            loss_percent: 10,
            ..Impairment::default()
        };
        let delay_ms = |draws: &[u8]| {
            let mut draws = draws.iter().copied();
            retransmissions(&way, || draws.next().unwrap_or(0)).as_millis()
        };
        assert_eq!(delay_ms(&[10]), 0);
        assert_eq!(delay_ms(&[9, 9, 10]), 600);
        assert_eq!(delay_ms(&[]), 6_200);
    }

    proptest! {
        #[test]
        fn latency_and_jitter_delay_chunks_but_never_reorder_them(way in way(), chunks in chunks()) {
            let mut line = BandwidthLimit::default();
            let mut now = Duration::ZERO;
            let mut left = Duration::ZERO;
            let mut taken = 0_u128;
            let began = now;
            for (pause, waiting, draw) in chunks {
                now = (now + Duration::from_micros(pause)).max(line.free_at(&way));
                let bytes = most_bytes(&way, 65_536).min(waiting);
                let sent = line.take(now, bytes, &way);
                // A connection delivers its chunks in order.
                let leaves = arrival(sent, draw, &way).max(left);
                prop_assert!(leaves >= left && leaves >= now + way.latency());
                prop_assert!(leaves <= (sent + way.latency() + way.jitter()).max(left));
                left = leaves;
                taken += bytes as u128;
                if let Some(rate) = way.bytes_per_s {
                    let could = u128::from(rate.get()) * (sent - began).as_nanos() / 1_000_000_000;
                    prop_assert!(taken <= could + 1, "took {taken} bytes, but the limit allows {could}");
                    prop_assert!(sent - now <= CHUNK_TIME.max(Duration::from_secs(1) / u32::try_from(rate.get()).unwrap()) + Duration::from_nanos(1));
                } else {
                    prop_assert_eq!(sent, now);
                }
            }
        }

        #[test]
        fn removing_the_bandwidth_limit_takes_effect_at_once(bytes in 1_usize..1_000_000, now in 0_u64..1_000) {
            let mut line = BandwidthLimit::default();
            let now = Duration::from_secs(now);
            let narrow = Impairment { bytes_per_s: NonZeroU64::new(1), ..Impairment::default() };
            line.take(now, bytes, &narrow);
            prop_assert!(line.free_at(&narrow) > now);
            prop_assert!(line.free_at(&Impairment::default()) <= now);
            prop_assert_eq!(line.take(now, bytes, &Impairment::default()), now);
        }
    }
}
