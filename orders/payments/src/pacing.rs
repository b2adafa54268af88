//! Shares the provider's rate limits so that shoppers come first. Pure.
//!
//! Providers limit each endpoint, and the whole account. At an endpoint, the work after a sale takes
//! only turns that come soon. At the account's limit, it halves its rate, and shoppers keep theirs.

use std::{
    collections::HashMap,
    time::{Duration, Instant},
};

use crate::rate_limiter::RateLimiter;

/// How far ahead the work after a sale takes turns, and so the longest that a shopper waits behind it.
const AFTER_SALE_HORIZON: Duration = Duration::from_millis(250);

/// Captures, refunds and their reads share these turns. They keep a tenth of Stripe's usual limit.
const AFTER_SALE_LONGEST_GAP: Duration = Duration::from_millis(100);

/// The work after a sale yields more than the limit requires, and a rush can end within seconds. So it
/// speeds up sooner than requests that have met the limit of their endpoint.
const AFTER_SALE_RECOVERY: Duration = Duration::from_secs(3);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Priority {
    Shopper,
    /// Captures and refunds.
    AfterSale,
}

pub(crate) struct Pacing {
    endpoints: HashMap<String, RateLimiter>,
    after_sale: RateLimiter,
}

impl Pacing {
    pub(crate) fn new(now: Instant) -> Self {
        Self {
            endpoints: HashMap::new(),
            after_sale: RateLimiter::new(now)
                .with_bounds(AFTER_SALE_LONGEST_GAP, AFTER_SALE_RECOVERY),
        }
    }

    /// Returns the start of a request, if that is before `latest`. Otherwise, returns the time until the
    /// next turn.
    pub(crate) fn start(
        &mut self,
        (endpoint, priority): (&str, Priority),
        now: Instant,
        latest: Instant,
    ) -> Result<Instant, Duration> {
        if priority == Priority::Shopper {
            return self.endpoint(endpoint, now).start(now, latest);
        }
        let latest = latest.min(now + AFTER_SALE_HORIZON);
        // A request without both turns uses up neither.
        let mut after_sale = self.after_sale.clone();
        let shared = after_sale.start(now, latest)?;
        let own = self.endpoint(endpoint, now).start(now, latest)?;
        self.after_sale = after_sale;
        Ok(shared.max(own))
    }

    pub(crate) fn taken(&mut self, (endpoint, priority): (&str, Priority), now: Instant) {
        self.endpoint(endpoint, now).taken(now);
        if priority == Priority::AfterSale {
            self.after_sale.taken(now);
        }
    }

    /// `is_account`: the limit is that of the account, and not of the endpoint.
    pub(crate) fn refused(
        &mut self,
        (endpoint, priority): (&str, Priority),
        is_account: bool,
        now: Instant,
        pause: Duration,
    ) {
        if is_account && (priority == Priority::AfterSale || self.after_sale.is_in_use(now)) {
            self.after_sale.yield_half(now, pause);
            if priority == Priority::Shopper {
                self.endpoint(endpoint, now).pause(now, pause);
            }
        } else {
            self.endpoint(endpoint, now).refused(now, pause);
        }
    }

    fn endpoint(&mut self, name: &str, now: Instant) -> &mut RateLimiter {
        let endpoint = self.endpoints.entry(name.to_owned());
        endpoint.or_insert_with(|| RateLimiter::new(now))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);
    const PAY: (&str, Priority) = ("pay", Priority::Shopper);

    /// For a minute, 60 shoppers a second pay at an account that takes 100 requests a second, beside an
    /// endless backlog. Returns the payments within 2 s of their arrival, and the captures.
    fn run(backlog: (&str, Priority)) -> (u32, u32) {
        let began = Instant::now();
        let mut pacing = Pacing::new(began);
        let mut starts = Vec::new();
        let mut paid = 0;
        let mut captured = 0;
        let mut used = 0;
        for ms in 0..60_000 {
            let now = began + Duration::from_millis(ms);
            used *= u32::from(ms % 1_000 != 0);
            let arrivals = [(PAY, ms % 50 < 3), (backlog, ms % 4 == 0)];
            for (request, _) in arrivals.into_iter().filter(|(_, arrives)| *arrives) {
                let latest = now + 2 * SECOND;
                let start = pacing.start(request, now, latest);
                starts.extend(start.map(|start| (start, request, latest)));
            }
            let due: Vec<_> = starts.extract_if(.., |start| start.0 <= now).collect();
            for (_, request, latest) in due {
                if used == 100 {
                    pacing.refused(request, true, now, SECOND);
                    let start = pacing.start(request, now, latest);
                    starts.extend(start.map(|start| (start, request, latest)));
                    continue;
                }
                used += 1;
                pacing.taken(request, now);
                *if request == PAY {
                    &mut paid
                } else {
                    &mut captured
                } += 1;
            }
        }
        (paid, captured)
    }

    #[test]
    fn a_backlog_leaves_the_limit_of_the_account_to_shoppers() {
        let (paid, captured) = run(("capture", Priority::AfterSale));
        assert!(paid >= 3_600 * 98 / 100, "{paid} paid");
        assert!(captured >= 2_400 / 2, "{captured} captured");
        let (paid_as_equals, _) = run(("capture", Priority::Shopper));
        assert!(paid_as_equals < 3_600 * 3 / 4, "{paid_as_equals} paid");
    }

    #[test]
    fn a_backlog_keeps_some_turns_in_a_rush_and_speeds_up_soon_after_it() {
        let capture = ("capture", Priority::AfterSale);
        let began = Instant::now();
        let mut pacing = Pacing::new(began);
        pacing.refused(capture, true, began, SECOND);
        let mut in_second = [0; 12];
        for ms in 0..12_000 {
            let now = began + Duration::from_millis(ms as u64);
            in_second[ms / 1_000] += u32::from(pacing.start(capture, now, now).is_ok());
        }
        assert_eq!(in_second[..3], [0, 10, 10]);
        assert!(in_second[11] >= 20, "{in_second:?}");
    }

    #[test]
    fn a_shopper_hardly_waits_behind_a_backlog_at_the_same_endpoint() {
        let now = Instant::now();
        let mut pacing = Pacing::new(now);
        let read = |priority| ("read", priority);
        (0..25).for_each(|_| pacing.taken(read(Priority::AfterSale), now));
        pacing.refused(read(Priority::AfterSale), false, now, Duration::ZERO);
        let latest = now + 2 * SECOND;
        while pacing.start(read(Priority::AfterSale), now, latest).is_ok() {}
        let start = pacing.start(read(Priority::Shopper), now, latest);
        assert!(start.unwrap() <= now + AFTER_SALE_HORIZON + SECOND / 25);
    }
}
