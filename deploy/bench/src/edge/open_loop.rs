//! Sends requests of many clients at a fixed rate. Latencies count from the time at which a request
//! was due.

use std::{
    cell::{Cell, RefCell},
    collections::BTreeMap,
    net::Ipv4Addr,
    rc::Rc,
    time::Duration,
};

use hdrhistogram::Histogram;
use tokio::time::{Instant, timeout_at};

use crate::{
    pace::pace,
    wire::{Wire, get},
};

/// A later response does not help the shopper.
pub(super) const USEFUL_WITHIN: Duration = Duration::from_secs(1);

/// Request timeout.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(2);

/// Limit for open connections. Further requests are not sent, and count as failed.
pub(super) const MAX_CONNECTIONS: usize = 16_000;

/// Number of source addresses. With this many, no client exceeds the edge's limit for one client.
const CLIENTS: u64 = 10_000;

/// Latencies are between 1 us and 10 s, with three significant digits.
const LONGEST_US: u64 = 10_000_000;

/// The kind of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Kind {
    /// A cached page.
    Hit,
    /// A page that is not in the cache.
    Miss,
    /// A whole checkout.
    Checkout,
}

pub(super) const ALL: [Kind; 3] = [Kind::Hit, Kind::Miss, Kind::Checkout];

/// The kinds of ten consecutive requests.
pub(super) const MIX: [Kind; 10] = {
    use Kind::{Checkout, Hit, Miss};
    [Hit, Miss, Hit, Miss, Hit, Checkout, Hit, Miss, Hit, Miss]
};

/// Number of cached pages.
pub(super) const HOT: u64 = 1_000;

impl Kind {
    /// The bytes of a request. Each miss asks for another page.
    fn request(self, nth: u64, session: &str) -> Vec<u8> {
        match self {
            Self::Hit => get(&hot_path(nth)),
            Self::Miss => get(&format!("/v1/products/cold-{nth}")),
            Self::Checkout => check_out(nth, session),
        }
    }
}

pub(super) fn hot_path(nth: u64) -> String {
    format!("/v1/products/hot-{}", nth % HOT)
}

fn check_out(nth: u64, session: &str) -> Vec<u8> {
    let head = format!(
        "POST {} HTTP/1.1\r\nHost: bench\r\nIdempotency-Key: bench-{nth}\r\n",
        orders_api::paths::CHECKOUT
    );
    format!("{head}Authorization: Bearer {session}\r\nContent-Type: application/json\r\nContent-Length: 2\r\n\r\n{{}}")
        .into_bytes()
}

/// The results of one kind of request.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Count {
    pub(super) offered: u64,
    /// Status 2xx within `USEFUL_WITHIN`.
    pub(super) good: u64,
    /// Status 2xx, but later.
    pub(super) late: u64,
    /// Status 429 or 503.
    pub(super) refused: u64,
    /// Any other result: no response, no connection, or another status.
    pub(super) failed: u64,
}

/// The results of all clients.
pub(super) struct Seen {
    pub(super) of: BTreeMap<Kind, Count>,
    /// Latencies of all accepted requests, from their due time.
    pub(super) accepted_us: Histogram<u64>,
    /// The same for each kind. Only misses wait for the catalog.
    pub(super) accepted_of_us: BTreeMap<Kind, Histogram<u64>>,
    /// Delay of the load generator itself. With more than a few milliseconds, the other latencies
    /// are wrong.
    pub(super) lag_us: Histogram<u64>,
    /// Duration of the load.
    pub(super) time: Duration,
}

impl Seen {
    fn new(time: Duration) -> anyhow::Result<Self> {
        let histogram = || Histogram::new_with_bounds(1, LONGEST_US, 3);
        let accepted_of_us = ALL
            .into_iter()
            .map(|kind| Ok((kind, histogram()?)))
            .collect::<anyhow::Result<_>>()?;
        Ok(Self {
            of: BTreeMap::new(),
            accepted_us: histogram()?,
            accepted_of_us,
            lag_us: histogram()?,
            time,
        })
    }

    /// Useful responses a second.
    pub(super) fn goodput(&self, kinds: &[Kind]) -> f64 {
        self.sum(kinds, |count| count.good) / self.time.as_secs_f64()
    }

    fn sum(&self, kinds: &[Kind], what: impl Fn(&Count) -> u64) -> f64 {
        kinds
            .iter()
            .filter_map(|kind| self.of.get(kind))
            .map(what)
            .sum::<u64>() as f64
    }

    /// The share of all offered requests with a useful response.
    pub(super) fn good_share(&self) -> f64 {
        self.sum(&ALL, |count| count.good) / self.sum(&ALL, |count| count.offered).max(1.0)
    }

    fn note(&mut self, kind: Kind, heard: Option<u16>, after: Duration) {
        let count = self.of.entry(kind).or_default();
        match heard {
            Some(200..=299) => {
                *(if after <= USEFUL_WITHIN {
                    &mut count.good
                } else {
                    &mut count.late
                }) += 1;
                self.accepted_us.saturating_record(microseconds(after));
                if let Some(of) = self.accepted_of_us.get_mut(&kind) {
                    of.saturating_record(microseconds(after));
                }
            }
            Some(429 | 503) => count.refused += 1,
            _ => count.failed += 1,
        }
    }
}

struct Clients {
    address: String,
    /// Session tokens.
    shoppers: Rc<[String]>,
    network: u8,
    idle: RefCell<Vec<Wire>>,
    open: Cell<usize>,
    seen: RefCell<Seen>,
}

/// Offers `rate` requests a second for `time`. The numbers of the requests begin at `first`.
pub(super) async fn offer(
    address: &str,
    shoppers: &Rc<[String]>,
    rate: u32,
    time: Duration,
    first: u64,
) -> anyhow::Result<Seen> {
    let seen = Seen::new(time)?;
    let [network, ..] = uuid::Uuid::new_v4().into_bytes();
    let clients = Clients {
        address: address.to_owned(),
        shoppers: shoppers.clone(),
        network: network.max(1),
        idle: RefCell::default(),
        open: Cell::new(0),
        seen: RefCell::new(seen),
    };
    let clients = Rc::new(clients);
    pace(f64::from(rate), time, |nth, due| {
        send(&clients, due, first + nth)
    })
    .await;
    Rc::into_inner(clients)
        .map(|clients| clients.seen.into_inner())
        .ok_or_else(|| anyhow::anyhow!("a client is still running"))
}

fn microseconds(of: Duration) -> u64 {
    u64::try_from(of.as_micros()).unwrap_or(LONGEST_US)
}

fn send(clients: &Rc<Clients>, due: Instant, nth: u64) {
    let kind = MIX[usize::try_from(nth % MIX.len() as u64).unwrap_or_default()];
    {
        let mut seen = clients.seen.borrow_mut();
        seen.of.entry(kind).or_default().offered += 1;
        seen.lag_us.saturating_record(microseconds(due.elapsed()));
    }
    let clients = clients.clone();
    tokio::task::spawn_local(async move {
        let heard = timeout_at(due + REQUEST_TIMEOUT, clients.ask(kind, nth))
            .await
            .ok()
            .flatten();
        clients.seen.borrow_mut().note(kind, heard, due.elapsed());
    });
}

/// An open connection. Drop frees its place, however the request ends.
struct OpenConnection<'a>(&'a Cell<usize>);

impl Drop for OpenConnection<'_> {
    fn drop(&mut self) {
        self.0.set(self.0.get() - 1);
    }
}

impl Clients {
    /// Returns the status of the response, if there is one.
    async fn ask(&self, kind: Kind, nth: u64) -> Option<u16> {
        let kept = self.idle.borrow_mut().pop();
        if self.open.get() >= MAX_CONNECTIONS {
            return None;
        }
        self.open.set(self.open.get() + 1);
        let _place = OpenConnection(&self.open);
        let mut wire = match kept {
            Some(wire) => wire,
            None => Wire::open_from(self.source(nth), &self.address)
                .await
                .ok()?,
        };
        let session = self
            .shoppers
            .get(usize::try_from(nth).ok()? % self.shoppers.len())?;
        let (status, _) = wire.exchange(&kind.request(nth, session)).await.ok()?;
        self.idle.borrow_mut().push(wire);
        Some(status)
    }

    /// The edge identifies clients by their address. Each address also has its own ports.
    fn source(&self, nth: u64) -> Ipv4Addr {
        let client = u16::try_from(nth % CLIENTS).unwrap_or_default();
        let [third, fourth] = client.to_be_bytes();
        Ipv4Addr::new(127, self.network, third, fourth)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::edge::origin::{Answers, Origin};

    #[test]
    fn only_responses_in_time_are_useful() {
        let mut seen = Seen::new(Duration::from_secs(2)).unwrap();
        let second = Duration::from_secs(1);
        seen.note(Kind::Miss, Some(200), second);
        seen.note(Kind::Miss, Some(200), second + Duration::from_millis(1));
        seen.note(Kind::Miss, Some(503), Duration::ZERO);
        seen.note(Kind::Miss, Some(404), Duration::ZERO);
        seen.note(Kind::Checkout, None, Duration::ZERO);
        assert_eq!(
            seen.of[&Kind::Miss],
            Count {
                offered: 0,
                good: 1,
                late: 1,
                refused: 1,
                failed: 1
            }
        );
        assert_eq!(seen.of[&Kind::Checkout].failed, 1);
        assert_eq!(seen.accepted_us.len(), 2);
        assert_eq!(
            seen.accepted_of_us
                .values()
                .map(Histogram::len)
                .collect::<Vec<_>>(),
            [0, 2, 0]
        );
        assert!((seen.goodput(&[Kind::Miss, Kind::Checkout]) - 0.5).abs() < f64::EPSILON);
    }

    #[tokio::test]
    async fn sends_all_due_requests_in_the_documented_mix() {
        let origin = Origin::start(Answers::immediate(16)).unwrap();
        let shoppers: Rc<[String]> = Rc::new(["token".to_owned()]);
        let seen = offer(
            &origin.address().to_string(),
            &shoppers,
            400,
            Duration::from_millis(500),
            0,
        )
        .await
        .unwrap();
        let offered = |kind| seen.of[&kind].offered;
        assert_eq!(offered(Kind::Hit), 100);
        assert_eq!(offered(Kind::Miss), 80);
        assert_eq!(offered(Kind::Checkout), 20);
        assert_eq!(origin.asked(), 200);
        assert!(
            seen.of
                .values()
                .all(|count| count.refused + count.failed == 0),
            "{:?}",
            seen.of
        );
    }
}
