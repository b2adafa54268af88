//! Adapts the request rate to the rate limit of the provider. Pure.
//!
//! Providers limit the requests of an account, and do not say how many are left. The first refusal
//! shows the limit: from then on, requests keep the distance of those that the server took before.

use std::time::{Duration, Instant};

const SECOND: Duration = Duration::from_secs(1);

/// The limit can grow, and other instances can stop. After this time without a refusal, the gap gets
/// 10 % shorter, then 20 %, 40 %, and from then on 50 % each time.
const RECOVERY_INTERVAL: Duration = Duration::from_secs(10);
const SHORTER_PERCENT: [u32; 4] = [10, 20, 40, 50];

/// Each refusal makes the gap longer by this.
const LONGER_PERCENT: u32 = 10;

/// Longest distance between two requests, however few the server took before.
const LONGEST_GAP: Duration = Duration::from_millis(200);

/// Shortest distance that matters. Below it, requests go out at once.
const SHORTEST_GAP: Duration = Duration::from_millis(1);

/// The pace of the requests to one endpoint.
#[derive(Clone, Debug)]
pub(crate) struct RateLimiter {
    gap: Duration,
    longest_gap: Duration,
    recovery_interval: Duration,
    /// The next request may start at this time.
    next: Instant,
    /// The last change of `gap`, and the number of times that it became shorter since a refusal.
    changed: Instant,
    calm: usize,
    /// Requests that the server took since `began`, and in the second before.
    taken: u32,
    taken_before: u32,
    began: Instant,
    refusal: Option<Refusal>,
}

/// A refusal comes faster than the answers to the requests that the server took just before. So
/// these answers still count towards the limit.
#[derive(Clone, Copy, Debug)]
struct Refusal {
    /// Later answers belong to later requests.
    until: Instant,
    taken: u32,
    /// The gap stays at least this long.
    least: Duration,
    factor: u32,
}

impl RateLimiter {
    pub(crate) fn new(now: Instant) -> Self {
        Self {
            gap: Duration::ZERO,
            longest_gap: LONGEST_GAP,
            recovery_interval: RECOVERY_INTERVAL,
            next: now,
            changed: now,
            calm: 0,
            taken: 0,
            taken_before: 0,
            began: now,
            refusal: None,
        }
    }

    /// Replaces [`LONGEST_GAP`] and [`RECOVERY_INTERVAL`].
    pub(crate) fn with_bounds(self, longest_gap: Duration, recovery_interval: Duration) -> Self {
        Self {
            longest_gap,
            recovery_interval,
            ..self
        }
    }

    /// Returns the start of the next request, if that is before `latest`. Otherwise, returns how
    /// long the requests before it will take.
    pub(crate) fn start(&mut self, now: Instant, latest: Instant) -> Result<Instant, Duration> {
        if !self.gap.is_zero() && now.duration_since(self.changed) >= self.recovery_interval {
            let shorter = SHORTER_PERCENT[self.calm.min(SHORTER_PERCENT.len() - 1)];
            self.gap = self.gap * (100 - shorter) / 100;
            if self.gap < SHORTEST_GAP {
                self.gap = Duration::ZERO;
            }
            self.changed = now;
            self.calm += 1;
        }
        let start = self.next.max(now);
        if start > latest {
            return Err(start - now);
        }
        self.next = start + self.gap;
        Ok(start)
    }

    /// The server took a request.
    pub(crate) fn taken(&mut self, now: Instant) {
        self.count(now);
        self.taken += 1;
        if let Some(refusal) = self.refusal.as_mut().filter(|refusal| now < refusal.until) {
            refusal.taken += 1;
            let seen = refusal.least.max(SECOND / refusal.taken);
            self.gap = self.gap.min(seen * refusal.factor);
        }
    }

    /// The server refused a request, and takes none during `pause`.
    pub(crate) fn refused(&mut self, now: Instant, pause: Duration) {
        self.slow_down(now, pause, 1);
    }

    /// Like [`Self::refused`], for requests that leave the limit to others. They halve their rate.
    pub(crate) fn yield_half(&mut self, now: Instant, pause: Duration) {
        self.slow_down(now, pause, 2);
    }

    /// The server takes no request during `pause`, but others have caused that.
    pub(crate) fn pause(&mut self, now: Instant, pause: Duration) {
        self.next = self.next.max(now + pause);
    }

    /// Returns whether the server has taken a request in the last second or two.
    pub(crate) fn is_in_use(&mut self, now: Instant) -> bool {
        self.count(now);
        self.taken + self.taken_before > 0
    }

    fn slow_down(&mut self, now: Instant, pause: Duration, factor: u32) {
        self.count(now);
        self.pause(now, pause);
        // Other requests were on their way at the same time, and say nothing new.
        if !self.gap.is_zero() && now.duration_since(self.changed) < SECOND {
            return;
        }
        let seen = SECOND / self.taken.max(self.taken_before).max(1);
        let longer = self.gap * (100 + LONGER_PERCENT) / 100;
        self.gap = (seen.max(longer) * factor).clamp(SHORTEST_GAP, self.longest_gap);
        self.refusal = Some(Refusal {
            until: now + pause.min(SECOND),
            taken: self.taken,
            least: longer.max(SHORTEST_GAP),
            factor,
        });
        self.changed = now;
        self.calm = 0;
    }

    fn count(&mut self, now: Instant) {
        let elapsed = now.duration_since(self.began);
        if elapsed >= SECOND {
            self.taken_before = if elapsed < 2 * SECOND { self.taken } else { 0 };
            (self.taken, self.began) = (0, now);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A server that takes `limit` requests in each second.
    struct Server {
        limit: u32,
        second: u64,
        taken: u32,
    }

    impl Server {
        fn takes(&mut self, at: Duration) -> bool {
            if at.as_secs() != self.second {
                (self.second, self.taken) = (at.as_secs(), 0);
            }
            self.taken += 1;
            self.taken <= self.limit
        }
    }

    /// Sends as many requests as `instances` may, and returns the numbers of taken and refused ones.
    fn run(instances: usize, limit: u32, seconds: u64) -> (u32, u32) {
        let began = Instant::now();
        let mut server = Server {
            limit,
            second: 0,
            taken: 0,
        };
        let mut rate_limiters = vec![RateLimiter::new(began); instances];
        let mut taken = 0;
        let mut refused = 0;
        for ms in 0..seconds * 1_000 {
            let at = Duration::from_millis(ms);
            for rate_limiter in &mut rate_limiters {
                let now = began + at;
                if rate_limiter.start(now, now).is_err() {
                    continue;
                }
                if server.takes(at) {
                    rate_limiter.taken(now);
                    taken += 1;
                } else {
                    rate_limiter.refused(now, SECOND);
                    refused += 1;
                }
            }
        }
        (taken, refused)
    }

    #[test]
    fn requests_keep_to_a_limit_that_nobody_has_named() {
        for instances in [1, 3] {
            let (taken, refused) = run(instances, 25, 60);
            assert!(taken > 60 * 25 * 8 / 10, "{instances}: {taken} taken");
            assert!(refused < taken / 10, "{instances}: {refused} refused");
        }
    }

    #[test]
    fn a_rush_whose_refusals_come_first_goes_on_at_the_limit() {
        let now = Instant::now();
        let mut rate_limiter = RateLimiter::new(now);
        rate_limiter.refused(now, SECOND);
        for _ in 0..25 {
            rate_limiter.taken(now + SECOND / 2);
        }
        let first = rate_limiter.start(now + SECOND, now + 2 * SECOND).unwrap();
        let second = rate_limiter.start(now + SECOND, now + 2 * SECOND).unwrap();
        assert_eq!(second - first, SECOND / 25);
    }

    #[test]
    fn a_server_without_a_limit_gets_every_request_at_once() {
        let (taken, refused) = run(1, u32::MAX, 5);
        assert_eq!(taken, 5_000);
        assert_eq!(refused, 0);
    }

    #[test]
    fn a_caller_learns_how_long_the_others_will_take() {
        let now = Instant::now();
        let mut rate_limiter = RateLimiter::new(now);
        rate_limiter.refused(now, SECOND);
        assert_eq!(rate_limiter.start(now, now + 2 * SECOND), Ok(now + SECOND));
        let wait = rate_limiter.start(now, now).unwrap_err();
        assert_eq!(wait, SECOND + LONGEST_GAP);
    }
}
