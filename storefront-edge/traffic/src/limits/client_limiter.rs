//! Rate limits by session and by IP address. Pure.
//!
//! A school or a mobile network has one address for hundreds of shoppers, and so has a single busy
//! program. So a personal request counts for its session, and again for its address, which may have
//! several times the limit of a session. A part of this is only for sessions that are as calm as
//! shoppers, so a busy neighbour takes nothing from them.
//!
//! Sessions are free, so somebody may create a thousand. Each one needs a request without a
//! session, and these have a limit too. Together, the sessions get no more than the address does.
//! Shoppers at other addresses notice nothing.

#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

use std::time::Duration;

use super::{
    concurrency::Class,
    rate_limit::{Bucket, Buckets, Limit, Verdict},
};

/// The pace of a shopper in a hurry: two clicks a second, after a first rush.
const CALM: Bucket = Bucket {
    every: Duration::from_millis(500),
    burst: 40,
};

/// Who sends a request.
#[derive(Clone, Copy, Debug)]
pub struct Sender {
    pub address: u128,
    pub session: Option<u128>,
    /// A new shopper, who gets a session with this request.
    pub is_new: bool,
}

/// The owner of a bucket.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Holder {
    Session(u128),
    /// Tells whether a session is calm.
    Pace(u128),
    /// New shoppers of an address.
    Newcomers(u128),
    /// Other requests of an address without a session.
    Nobody(u128),
    /// All requests of an address.
    Everybody(u128),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Refusal {
    /// The limit that was exceeded, and its name in the response.
    pub limit: Limit,
    pub name: &'static str,
    pub retry_in: Duration,
}

#[derive(Debug)]
pub struct ClientLimiter {
    /// By class.
    limits: [Limit; 3],
    /// The limit of an address, as a multiple of the limit of a session.
    sessions_per_address: u32,
    buckets: Buckets<(Holder, Class)>,
}

impl ClientLimiter {
    /// Remembers the last `clients` buckets.
    pub(crate) fn new(limits: [Limit; 3], sessions_per_address: u32, clients: usize) -> Self {
        Self {
            limits,
            sessions_per_address,
            buckets: Buckets::new(clients),
        }
    }

    pub fn limit(&self, class: Class) -> Limit {
        self.limits[class as usize]
    }

    /// Counts a request. Returns how many may follow at once, or `None` if there is no limit.
    pub fn admit(
        &self,
        sender: Sender,
        class: Class,
        now: Duration,
    ) -> Result<Option<u32>, Refusal> {
        let limit = self.limit(class);
        let Some(own) = limit.bucket() else {
            return Ok(None);
        };
        let Sender {
            address,
            session,
            is_new,
        } = sender;
        let holder = match session {
            // Pages are the same for everybody, and most of them need no session.
            _ if class == Class::Browse => Holder::Everybody(address),
            Some(session) => Holder::Session(session),
            None if is_new => Holder::Newcomers(address),
            None => Holder::Nobody(address),
        };
        let take = |holder, size, reserve| self.buckets.take(&(holder, class), size, reserve, now);
        let remaining = match take(holder, own, 0) {
            Verdict::Allowed { remaining } => remaining,
            Verdict::Refused { retry_in } => {
                return Err(Refusal {
                    limit,
                    name: class.name(),
                    retry_in,
                });
            }
        };
        let everybody = limit.times(self.sessions_per_address);
        let Some(size) = everybody.bucket().filter(|_| class != Class::Browse) else {
            return Ok(Some(remaining));
        };
        let is_calm = session.map_or(is_new, |session| {
            matches!(
                take(Holder::Pace(session), CALM, 0),
                Verdict::Allowed { .. }
            )
        });
        // A single busy session can still use its whole limit.
        let reserve = if is_calm {
            0
        } else {
            (size.burst - own.burst) / 2
        };
        match take(Holder::Everybody(address), size, reserve) {
            Verdict::Allowed { .. } => Ok(Some(remaining)),
            Verdict::Refused { retry_in } => {
                self.buckets.give_back(&(holder, class), own);
                Err(Refusal {
                    limit: everybody,
                    name: "address",
                    retry_in,
                })
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{super::ProtectArgs, *};

    const SCHOOL: u128 = 1;

    fn client_limiter() -> ClientLimiter {
        ProtectArgs::defaults().client_limiter()
    }

    fn request(
        client_limiter: &ClientLimiter,
        session: Option<u128>,
        is_new: bool,
        at_ms: u64,
    ) -> bool {
        let sender = Sender {
            address: SCHOOL,
            session,
            is_new,
        };
        client_limiter
            .admit(sender, Class::Personal, Duration::from_millis(at_ms))
            .is_ok()
    }

    /// Lets 400 buyers of one address come within 20 s. Each of them sends 6 requests in 2 s, and the
    /// first one starts the session. `others` runs in each millisecond. Returns the number of
    /// refused requests.
    fn refused_buyers(client_limiter: &ClientLimiter, mut others: impl FnMut(u64)) -> usize {
        let mut refused = 0;
        for now in 0..22_000_u64 {
            others(now);
            for buyer in 0..400_u64 {
                let came = buyer * 50;
                let nth = now.checked_sub(came).filter(|since| since % 350 == 0);
                let Some(nth) = nth.map(|since| since / 350).filter(|nth| *nth < 6) else {
                    continue;
                };
                let session = (nth > 0).then_some(1_000 + u128::from(buyer));
                refused += usize::from(!request(client_limiter, session, nth == 0, now));
            }
        }
        refused
    }

    #[test]
    fn four_hundred_buyers_of_a_school_can_buy_within_20_s() {
        assert_eq!(refused_buyers(&client_limiter(), |_| {}), 0);
    }

    #[test]
    fn a_busy_client_takes_no_permits_from_its_neighbours() {
        let with_ten_sessions = |now: u64| Some(u128::from(now % 10));
        let without = |_| None;
        let busy: [fn(u64) -> Option<u128>; 2] = [with_ten_sessions, without];
        for session in busy {
            let client_limiter = client_limiter();
            let mut admitted = 0;
            let refused = refused_buyers(&client_limiter, |now| {
                for _ in 0..2 {
                    admitted += usize::from(request(&client_limiter, session(now), false, now));
                }
            });
            assert_eq!(refused, 0);
            assert!(admitted < 12_000, "{admitted} of 44,000");
        }
    }

    #[test]
    fn a_thousand_sessions_get_no_more_than_one_address() {
        let client_limiter = client_limiter();
        let mut sessions = 0;
        let mut admitted = 0;
        for now in 0..60_000_u64 {
            sessions += u128::from(request(&client_limiter, None, true, now));
            for nth in 0..2 {
                let session = (u128::from(now) * 2 + nth) % sessions;
                admitted += u64::from(request(&client_limiter, Some(session), false, now));
            }
        }
        assert!(sessions > 1_000);
        let limit = client_limiter.limit(Class::Personal).times(10);
        let most = u64::from(limit.burst) + 60 * u64::from(limit.per_second);
        assert!(admitted <= most, "{admitted} > {most}");
    }

    #[test]
    fn one_browser_has_the_limit_of_a_client() {
        let limit = "1:3".parse().unwrap();
        for sessions_per_address in [1, 10] {
            let client_limiter = ClientLimiter::new([limit; 3], sessions_per_address, 100);
            for session in [Some(5), None] {
                let admitted = (0..10).filter(|_| request(&client_limiter, session, false, 0));
                let expected = if sessions_per_address == 1 && session.is_none() {
                    0
                } else {
                    3
                };
                assert_eq!(admitted.count(), expected, "{sessions_per_address}");
            }
        }
    }
}
