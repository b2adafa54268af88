//! Token buckets, which limit how often something may happen. Pure: callers pass the time.

#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

use std::{
    hash::Hash,
    str::FromStr,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use quick_cache::sync::Cache;

/// A bucket holds `burst` tokens, and gets `per_second` new ones. A rate of 0 means no limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limit {
    pub per_second: u32,
    pub burst: u32,
}

impl FromStr for Limit {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let invalid = || {
            format!(
                "{text:?} is not a limit; use RATE:BURST, such as 10:50 for 10 requests a second and bursts of 50, or 0:0"
            )
        };
        let (per_second, burst) = text.split_once(':').ok_or_else(invalid)?;
        let limit = Self {
            per_second: per_second.parse().map_err(|_| invalid())?,
            burst: burst.parse().map_err(|_| invalid())?,
        };
        let possible = limit.per_second <= 1_000_000
            && (limit.burst > 0) == (limit.per_second > 0)
            && limit.burst <= 10_000_000;
        if possible { Ok(limit) } else { Err(invalid()) }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    Allowed {
        /// Tokens that are left.
        remaining: u32,
    },
    Refused {
        retry_in: Duration,
    },
}

impl Limit {
    /// The bucket for this limit, or `None` if there is no limit.
    pub fn bucket(self) -> Option<Bucket> {
        (self.per_second > 0).then(|| Bucket {
            every: Duration::from_secs(1) / self.per_second,
            burst: self.burst,
        })
    }

    /// The limit of this many clients together.
    pub(crate) fn times(self, clients: u32) -> Self {
        Self {
            per_second: self.per_second.saturating_mul(clients),
            burst: self.burst.saturating_mul(clients),
        }
    }
}

/// The size of a bucket: it holds `burst` tokens, and gets a new one in each interval.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Bucket {
    pub every: Duration,
    pub burst: u32,
}

impl Bucket {
    /// Time in which an empty bucket becomes full.
    pub(crate) fn whole(self) -> Duration {
        self.every.saturating_mul(self.burst)
    }
}

/// The buckets of all clients. Each is stored as the time when it will be full again, in
/// nanoseconds (generic cell rate algorithm).
#[derive(Debug)]
pub struct Buckets<K> {
    full_at: Cache<K, Arc<AtomicU64>>,
}

fn nanos(duration: Duration) -> u64 {
    u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX)
}

impl<K: Clone + Eq + Hash> Buckets<K> {
    /// Remembers the last `clients` buckets. A forgotten one counts as full.
    pub fn new(clients: usize) -> Self {
        Self {
            full_at: Cache::new(clients.max(1)),
        }
    }

    fn full_at(&self, key: &K) -> Arc<AtomicU64> {
        let Ok(full_at) = self
            .full_at
            .get_or_insert_with(key, || Ok::<_, std::convert::Infallible>(Arc::default()));
        full_at
    }

    /// Takes one token, if at least `reserve` ones remain for others.
    pub fn take(&self, key: &K, size: Bucket, reserve: u32, now: Duration) -> Verdict {
        let now = nanos(now);
        let token = nanos(size.every).max(1);
        let whole = nanos(size.whole());
        let usable = whole.saturating_sub(token.saturating_mul(reserve.into()));
        // The time until the bucket would be full again after this request.
        let missing = |full_at: u64| full_at.max(now) + token - now;
        let taken = self
            .full_at(key)
            .try_update(Ordering::Relaxed, Ordering::Relaxed, |full_at| {
                Some(missing(full_at))
                    .filter(|missing| *missing <= usable)
                    .map(|missing| now + missing)
            });
        match taken {
            Ok(before) => Verdict::Allowed {
                remaining: u32::try_from((whole - missing(before)) / token).unwrap_or(u32::MAX),
            },
            Err(before) => Verdict::Refused {
                retry_in: Duration::from_nanos(missing(before) - usable),
            },
        }
    }

    /// Returns a token that was taken for nothing.
    pub(crate) fn give_back(&self, key: &K, size: Bucket) {
        if let Some(full_at) = self.full_at.get(key) {
            // A time in the past means that the bucket is full, so it may become any earlier one.
            full_at
                .try_update(Ordering::Relaxed, Ordering::Relaxed, |full_at| {
                    Some(full_at.saturating_sub(nanos(size.every)))
                })
                .ok();
        }
    }

    /// Takes all tokens.
    pub(crate) fn empty(&self, key: &K, size: Bucket, now: Duration) {
        self.full_at(key)
            .fetch_max(nanos(now + size.whole()), Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const LIMIT: Limit = Limit {
        per_second: 10,
        burst: 5,
    };

    fn size() -> Bucket {
        LIMIT.bucket().unwrap()
    }

    fn take(buckets: &Buckets<u128>, client: u128, at_ms: u64) -> Verdict {
        buckets.take(&client, size(), 0, Duration::from_millis(at_ms))
    }

    fn refused_for(retry_in_ms: u64) -> Verdict {
        Verdict::Refused {
            retry_in: Duration::from_millis(retry_in_ms),
        }
    }

    #[test]
    fn a_bucket_allows_a_burst_and_then_the_rate() {
        let buckets = Buckets::new(100);
        let remaining: Vec<_> = (0..5).map(|_| take(&buckets, 1, 0)).collect();
        assert_eq!(
            remaining,
            [4, 3, 2, 1, 0].map(|remaining| Verdict::Allowed { remaining })
        );
        assert_eq!(take(&buckets, 1, 0), refused_for(100));
        assert_eq!(
            take(&buckets, 2, 0),
            Verdict::Allowed { remaining: 4 },
            "another client has a separate bucket"
        );
        assert_eq!(take(&buckets, 1, 100), Verdict::Allowed { remaining: 0 });
        assert_eq!(take(&buckets, 1, 10_000), Verdict::Allowed { remaining: 4 });
    }

    #[test]
    fn tokens_can_be_reserved_given_back_and_taken_away() {
        let buckets = Buckets::new(100);
        let now = Duration::from_secs(1);
        let modest = || buckets.take(&1, size(), 3, now);
        assert_eq!(modest(), Verdict::Allowed { remaining: 4 });
        assert_eq!(modest(), Verdict::Allowed { remaining: 3 });
        assert_eq!(modest(), refused_for(100));
        assert_eq!(take(&buckets, 1, 1_000), Verdict::Allowed { remaining: 2 });
        buckets.give_back(&1, size());
        buckets.give_back(&1, size());
        assert_eq!(modest(), Verdict::Allowed { remaining: 3 });
        buckets.empty(&1, size(), now);
        assert_eq!(take(&buckets, 1, 1_000), refused_for(100));
        // A full bucket has no room for more.
        buckets.give_back(&2, size());
        assert_eq!(take(&buckets, 2, 0), Verdict::Allowed { remaining: 4 });
        buckets.give_back(&2, size());
        buckets.give_back(&2, size());
        assert_eq!(take(&buckets, 2, 0), Verdict::Allowed { remaining: 4 });
    }

    #[test]
    fn parses_limits() {
        let none = Limit {
            per_second: 0,
            burst: 0,
        };
        assert_eq!("10:5".parse(), Ok(LIMIT));
        assert_eq!("0:0".parse(), Ok(none));
        assert_eq!(none.bucket(), None);
        for bad in ["", "10", "10:0", "0:5", "-1:5", "a:b", "2000000:5"] {
            assert!(bad.parse::<Limit>().is_err(), "{bad}");
        }
    }

    proptest! {
        /// In any interval, the limiter allows at most a burst, plus the rate times the length of
        /// the interval.
        #[test]
        fn never_exceeds_burst_and_rate(pauses in prop::collection::vec(0_u64..250, 1..200)) {
            let buckets = Buckets::new(100);
            let mut now = 0;
            let mut allowed = Vec::new();
            for pause in pauses {
                now += pause;
                if matches!(take(&buckets, 1, now), Verdict::Allowed { .. }) {
                    allowed.push(now);
                }
            }
            for (from, began) in allowed.iter().enumerate() {
                for (count, ended) in allowed[from..].iter().enumerate() {
                    prop_assert!(count as u64 <= 5 + (ended - began) / 100);
                }
            }
        }
    }
}
