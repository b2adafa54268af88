//! What an instance says about itself, and which regions are near PostgreSQL's primary.
//!
//! Nobody is told where the primary is. Each `orders` measures its round trip to it, which works
//! with any PostgreSQL, behind any proxy.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::ShopProblem;

/// The route of a [`Report`], on the main port of every service.
pub const REPORT_PATH: &str = "/internal/v1/health";

/// Round trips that differ by less are equal. A busy machine adds some milliseconds, and the nearest
/// other continent 80.
const MARGIN_US: u64 = 20_000;

/// Every service reports its region. Most other fields are those of `orders`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Report {
    pub region: String,
    /// The instance's clock, in milliseconds since the Unix epoch.
    pub now_ms: Option<i64>,
    /// `None` while the primary does not answer.
    pub database: Option<DatabaseReport>,
    /// Why this instance refuses checkouts.
    pub cannot_sell: Option<String>,
    /// The inventory's leader has responded to it quickly for some seconds, and still does.
    pub is_steady: bool,
    /// The leader's response is overdue. That begins some seconds before `cannot_sell`.
    pub lacks_leader: bool,
    /// The inventory's leader is in this region.
    pub is_beside_leader: bool,
    /// Each step of a cart takes round trips to the primary: Redis is down, or the connections are cold
    /// after a start.
    pub has_slow_carts: bool,
    /// The regions that an operator has evacuated.
    pub drained: BTreeSet<String>,
    /// Expiry of the certificate for the inventory, in seconds since 1970.
    pub certificate_not_after: Option<u64>,
    /// The same for the CA that signed it.
    pub ca_not_after: Option<u64>,
    /// Of `accounts`: the domain to which the shoppers' passkeys belong.
    pub passkey_domain: Option<String>,
    /// Of `accounts`: the port of the shop's URL in this region. Regions on one machine differ in it.
    pub shop_port: Option<u16>,
    /// What this instance has noticed. The first one that stops sales is the cause of `cannot_sell`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub problems: Vec<ShopProblem>,
}

impl Report {
    /// `None` while the primary does not answer.
    pub fn is_beside_primary(&self) -> Option<bool> {
        Some(self.database.as_ref()?.round_trip_us < MARGIN_US)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct DatabaseReport {
    pub round_trip_us: u64,
    /// The primary's setting `storefront.region`, if it has one.
    pub primary_region: Option<String>,
    pub standbys: Vec<Standby>,
}

/// A row of `pg_stat_replication`. Without the role `pg_read_all_stats`, only the name is known.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Standby {
    pub name: String,
    pub is_synchronous: bool,
    /// WAL that the standby has not replayed. A promotion waits for it.
    pub lag_bytes: Option<u64>,
    pub lag_ms: Option<u64>,
}

impl Standby {
    /// One segment of the WAL. A standby replays it within a second.
    const MAX_LAG_BYTES: u64 = 16 * 1024 * 1024;
    const MAX_LAG_MS: u64 = 10_000;

    pub fn lags(&self) -> bool {
        self.lag_bytes >= Some(Self::MAX_LAG_BYTES) || self.lag_ms >= Some(Self::MAX_LAG_MS)
    }
}

/// The shortest round trip from each region to the primary.
#[derive(Clone, Debug, Default)]
pub struct Distances(BTreeMap<String, u64>);

impl Distances {
    pub fn of<'a>(reports: impl IntoIterator<Item = &'a Report>) -> Self {
        let mut shortest = BTreeMap::new();
        for report in reports {
            if let Some(database) = &report.database {
                let known = shortest.entry(report.region.clone()).or_insert(u64::MAX);
                *known = database.round_trip_us.min(*known);
            }
        }
        Self(shortest)
    }

    /// Sorts regions: 0 for the nearest one and those that are as near, otherwise the round trip.
    /// `None` if no instance of the region reaches the primary.
    pub fn rank(&self, region: &str) -> Option<u64> {
        let nearest = self.0.values().min()?;
        let own = *self.0.get(region)?;
        Some(if own - nearest < MARGIN_US { 0 } else { own })
    }

    /// Returns true if another region reaches the primary clearly faster.
    pub fn is_far(&self, region: &str) -> bool {
        self.rank(region).is_some_and(|rank| rank > 0)
    }
}

/// The region that the primary names, or else the only one that is clearly nearest to it.
pub fn primary_region(reports: &[Report]) -> Option<&str> {
    let databases = reports.iter().filter_map(|report| report.database.as_ref());
    let named = databases
        .filter(|database| database.primary_region.is_some())
        .min_by_key(|database| database.round_trip_us);
    if let Some(database) = named {
        return database.primary_region.as_deref();
    }
    let is_beside = |report: &&Report| report.is_beside_primary() == Some(true);
    let beside = reports.iter().filter(is_beside);
    let regions: BTreeSet<&str> = beside.map(|report| report.region.as_str()).collect();
    regions.first().copied().filter(|_| regions.len() == 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn report(region: &str, round_trip_ms: Option<u64>) -> Report {
        Report {
            region: region.to_owned(),
            database: round_trip_ms.map(|ms| DatabaseReport {
                round_trip_us: ms * 1_000,
                ..DatabaseReport::default()
            }),
            ..Report::default()
        }
    }

    #[test]
    fn the_fastest_instance_of_a_region_counts_and_small_differences_do_not() {
        let reports = [
            report("eu", None),
            report("us", Some(900)),
            report("us", Some(1)),
            report("us-2", Some(12)),
            report("ap", Some(150)),
        ];
        let distances = Distances::of(&reports);
        let ranks = ["eu", "us", "us-2", "ap"].map(|region| distances.rank(region));
        assert_eq!(ranks, [None, Some(0), Some(0), Some(150_000)]);
    }

    #[test]
    fn the_region_of_the_primary_is_not_guessed() {
        let mut reports = [report("eu", Some(1)), report("us", Some(80))];
        assert_eq!(primary_region(&reports), Some("eu"));
        assert_eq!(primary_region(&reports[1..]), None, "nobody is beside it");
        reports[1] = report("us", Some(2));
        assert_eq!(primary_region(&reports), None, "both are beside it");
        reports[0].database.as_mut().unwrap().primary_region = Some("us".to_owned());
        assert_eq!(primary_region(&reports), Some("us"));
    }
}
