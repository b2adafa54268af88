//! Topology files.

use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use deploy_api::{NO_REGION, ProcessKind};
use serde::{Deserialize, Deserializer, de::Error};

use crate::config::settings::Settings;

const THREE_REGIONS: &str = include_str!("../../topologies/three-regions.toml");
const ONE_REGION: &str = include_str!("../../topologies/one-region.toml");
const ONE_STORE: &str = include_str!("../../topologies/one-store.toml");
const CENTRAL: &str = include_str!("../../topologies/central.toml");
const GLOBAL: &str = include_str!("../../topologies/global.toml");
const HA: &str = include_str!("../../topologies/ha.toml");

/// Topologies that users select by name.
const BUILT_IN: [(&str, &str); 5] = [
    ("three-regions", THREE_REGIONS),
    ("one-region", ONE_REGION),
    ("ha", HA),
    ("central", CENTRAL),
    ("global", GLOBAL),
];

/// Processes that the first order does not need, and their programs. `cargo deploy up` builds and
/// starts them while the shop is open.
pub(crate) const LATE: [(ProcessKind, &str); 4] = [
    (ProcessKind::Accounts, "accounts"),
    (ProcessKind::Admin, "admin"),
    (ProcessKind::Mailbox, "mailbox"),
    (ProcessKind::Notifications, "notifications"),
];

pub(crate) fn is_late(kind: ProcessKind) -> bool {
    LATE.iter().any(|(late, _)| *late == kind)
}

/// Minimum lease of a primary in seconds. Patroni checks it every second, and needs up to two
/// attempts of two seconds to renew it.
const MIN_LEASE_S: u64 = 5;

/// Round trips for `--wan`.
const WAN: [(&str, u64); 3] = [("eu-us", 80), ("us-ap", 150), ("ap-eu", 220)];

/// The longest round trip between neighbouring regions of a continent.
const NEIGHBOUR_MS: u64 = 30;

/// Limit for a round trip, as over a geostationary satellite.
const MAX_ROUND_TRIP_MS: u64 = 1_000;

/// Minimum heartbeat interval and election timeout, in percent of the longest round trip.
const HEARTBEAT_PERCENT: u64 = 140;
const ELECTION_PERCENT: u64 = 500;

/// The shortest heartbeat interval and election timeout. A heartbeat must return before the next one,
/// and an election takes several round trips.
pub(crate) fn raft_timing(longest_round_trip_ms: u64) -> (u64, u64) {
    let share = |percent: u64| percent * longest_round_trip_ms / 100;
    (share(HEARTBEAT_PERCENT), share(ELECTION_PERCENT))
}

/// Limit for the instances of `orders` in a region. All of them share one PostgreSQL's connections.
pub(crate) const MAX_ORDERS_INSTANCES: u8 = 2;

/// A time in milliseconds. In the file, it is a text with a unit, such as "100ms".
#[derive(Clone, Copy, Debug, Deserialize)]
pub(crate) struct Ms(#[serde(deserialize_with = "ms")] pub(crate) u64);

fn ms<'de, D: Deserializer<'de>>(text: D) -> Result<u64, D::Error> {
    let time = humantime::parse_duration(&String::deserialize(text)?).map_err(D::Error::custom)?;
    u64::try_from(time.as_millis()).map_err(D::Error::custom)
}

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Spec {
    pub(crate) inventory: Inventory,
    /// The payment provider.
    #[serde(default)]
    pub(crate) payments: Payments,
    /// Instances of `orders` in each region with a storefront.
    #[serde(default = "one")]
    pub(crate) orders_instances: u8,
    /// The regions of PostgreSQL. `None`: one server in the first region.
    pub(crate) postgres: Option<Replicated>,
    /// The services talk to each other over TLS too. Then only they can use each other's ports.
    #[serde(default)]
    pub(crate) service_tls: bool,
    /// Connections between processes pass through the fault proxy.
    #[serde(default)]
    pub(crate) links: bool,
    /// Inventory nodes support disk and clock faults.
    #[serde(default)]
    pub(crate) fault_points: bool,
    /// Round trips between regions, by `REGION-REGION`. They imply `links`.
    #[serde(default)]
    pub(crate) wan: BTreeMap<String, Ms>,
    #[serde(rename = "region")]
    pub(crate) regions: Vec<RegionSpec>,
    /// The settings of a real shop. `None` for the demo.
    #[serde(skip)]
    pub(crate) settings: Option<Arc<Settings>>,
    /// Round trips between the shop and a stand-in for another party, by the name of its process.
    #[serde(skip)]
    pub(crate) stand_in_round_trips: BTreeMap<String, Duration>,
    /// PostgreSQL loads `pg_stat_statements`.
    #[serde(skip)]
    pub(crate) counts_statements: bool,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Inventory {
    /// Without certificates, every user of this machine can read and change the stock.
    #[serde(default)]
    pub(crate) plaintext: bool,
    pub(crate) heartbeat: Ms,
    pub(crate) election: Ms,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "lowercase")]
pub enum Payments {
    /// Orders are complete without payment
    #[default]
    None,
    /// A test provider with Stripe's API, a payment page and test cards
    Sandbox,
}

/// A PostgreSQL primary with standbys.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Replicated {
    /// The first region has the first primary.
    pub(crate) regions: Vec<String>,
    /// If a primary does not renew its lease for this long, a standby replaces it.
    pub(crate) lease: Ms,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RegionSpec {
    pub(crate) name: String,
    /// The location of its stock.
    pub(crate) location: String,
    /// A region with a storefront has an edge, `orders`, a catalog and a Redis. Every region has an
    /// inventory node.
    #[serde(default = "yes")]
    pub(crate) storefront: bool,
}

fn one() -> u8 {
    1
}

fn yes() -> bool {
    true
}

#[derive(Debug, thiserror::Error)]
pub enum SpecError {
    #[error(
        "cannot read {path}: {source}; the built-in topologies are three-regions, one-region, ha, central and global"
    )]
    Unreadable {
        path: PathBuf,
        source: std::io::Error,
    },
    #[error("invalid topology {path}: {message}")]
    Malformed { path: PathBuf, message: String },
}

impl Spec {
    /// Disables TLS for the inventory.
    #[must_use]
    pub fn in_plaintext(mut self) -> Self {
        self.inventory.plaintext = true;
        self
    }

    /// Selects the payment provider.
    #[must_use]
    pub fn with_payments(self, payments: Payments) -> Self {
        Self { payments, ..self }
    }

    /// Runs several instances of `orders` in each region, as the Helm chart does.
    #[must_use]
    pub fn with_orders_instances(self, orders_instances: u8) -> Self {
        Self {
            orders_instances,
            ..self
        }
    }

    /// Enables TLS between the services.
    #[must_use]
    pub fn with_service_tls(self) -> Self {
        Self {
            service_tls: true,
            ..self
        }
    }

    /// Sends connections through the fault proxy.
    #[must_use]
    pub fn with_links(self) -> Self {
        Self {
            links: true,
            ..self
        }
    }

    /// Delays the connections to and from `mailbox` or `payment-sandbox`. No other connection
    /// passes through the fault proxy for that, so it takes little CPU time.
    #[must_use]
    pub fn with_round_trip_to(mut self, stand_in: &str, round_trip: Duration) -> Self {
        self.stand_in_round_trips
            .insert(stand_in.to_owned(), round_trip);
        self
    }

    /// Enables [`crate::Supervisor::statements`], for a PostgreSQL without standbys.
    #[must_use]
    pub fn with_statement_counts(self) -> Self {
        Self {
            counts_statements: true,
            ..self
        }
    }

    /// Enables disk and clock faults of the inventory.
    #[must_use]
    pub fn with_fault_points(self) -> Self {
        Self {
            fault_points: true,
            ..self
        }
    }

    /// Adds the latency between Europe, the United States and Asia. Round trips in the topology
    /// file take precedence.
    #[must_use]
    pub fn with_wan(mut self) -> Self {
        for (pair, round_trip_ms) in WAN {
            let names: Vec<&str> = pair.split('-').collect();
            let are_there = names
                .iter()
                .all(|name| self.regions.iter().any(|region| region.name == *name));
            if are_there && self.round_trip_ms(names[0], names[1]) == 0 {
                self.wan.entry(pair.to_owned()).or_insert(Ms(round_trip_ms));
            }
        }
        self.links = true;
        self.with_time_for_round_trips()
    }

    fn with_time_for_round_trips(mut self) -> Self {
        let longest = self.wan.values().map(|time| time.0).max();
        let (heartbeat_ms, election_ms) = raft_timing(longest.unwrap_or_default());
        let Inventory {
            heartbeat,
            election,
            ..
        } = &mut self.inventory;
        heartbeat.0 = heartbeat.0.max(heartbeat_ms);
        election.0 = election.0.max(election_ms).max(3 * heartbeat.0);
        self
    }

    /// Names of the programs that the topology starts.
    pub fn programs(&self) -> Vec<&'static str> {
        self.first_programs()
            .into_iter()
            .chain(LATE.map(|(_, program)| program))
            .collect()
    }

    /// The programs that the first order needs.
    pub(crate) fn first_programs(&self) -> Vec<&'static str> {
        let mut names = vec!["catalog", "inventory-raft", "orders", "storefront-edge"];
        names.extend(self.has_fault_proxy().then_some("fault-proxy"));
        names
    }

    pub(crate) fn has_fault_proxy(&self) -> bool {
        self.has_links() || !self.stand_in_round_trips.is_empty()
    }

    /// True if all connections pass through the fault proxy.
    pub(crate) fn has_links(&self) -> bool {
        self.links || !self.wan.is_empty()
    }

    /// The round trip between two regions.
    pub fn round_trip_ms(&self, one: &str, other: &str) -> u64 {
        let of = |a: &str, b: &str| self.wan.get(&format!("{a}-{b}")).map(|time| time.0);
        of(one, other)
            .or_else(|| of(other, one))
            .unwrap_or_default()
    }

    /// The smallest shop.
    pub fn one_region() -> Result<Self, SpecError> {
        Self::parse(ONE_REGION, Path::new("one-region.toml"))
    }

    /// One storefront with an inventory of three nodes.
    pub fn one_store() -> Result<Self, SpecError> {
        Self::parse(ONE_STORE, Path::new("one-store.toml"))
    }

    /// The regions with a storefront, which are the first ones.
    pub(crate) fn storefronts(&self) -> &[RegionSpec] {
        let count = self
            .regions
            .iter()
            .take_while(|region| region.storefront)
            .count();
        &self.regions[..count]
    }

    /// Reads a built-in topology by its name, or a file. The default has three regions.
    pub fn read(path: Option<&Path>) -> Result<Self, SpecError> {
        let path = path.unwrap_or_else(|| Path::new(BUILT_IN[0].0));
        if let Some((_, text)) = BUILT_IN.iter().find(|(name, _)| Path::new(name) == path) {
            return Self::parse(text, path);
        }
        let unreadable = |source| SpecError::Unreadable {
            path: path.to_owned(),
            source,
        };
        Self::parse(&std::fs::read_to_string(path).map_err(unreadable)?, path)
    }

    /// The region of PostgreSQL, or of its first primary.
    pub(crate) fn database_region(&self) -> &str {
        let primary = self
            .postgres
            .as_ref()
            .and_then(|postgres| postgres.regions.first());
        primary.unwrap_or(&self.regions[0].name)
    }

    /// With distant regions, the leader should be near PostgreSQL, because a checkout needs both.
    /// Returns its region and the neighbours, the nearest first, separated by commas.
    pub(crate) fn leader_regions(&self) -> Option<String> {
        let first = self.database_region();
        let distance = |name: &&str| self.round_trip_ms(first, name);
        let names = self.regions.iter().map(|region| region.name.as_str());
        let is_near = |name: &&str| *name == first || (1..=NEIGHBOUR_MS).contains(&distance(name));
        let mut near: Vec<&str> = names.filter(is_near).collect();
        near.sort_by_key(distance);
        (!self.wan.is_empty()).then(|| near.join(","))
    }

    fn parse(text: &str, path: &Path) -> Result<Self, SpecError> {
        let malformed = |message: String| SpecError::Malformed {
            path: path.to_owned(),
            message,
        };
        let spec: Self = toml::from_str(text).map_err(|error| malformed(error.to_string()))?;
        let names: std::collections::BTreeSet<_> =
            spec.regions.iter().map(|region| &region.name).collect();
        if names.len() != spec.regions.len() || ![1, 3, 4, 5].contains(&names.len()) {
            return Err(malformed(
                "a topology needs 1, or 3 to 5 regions with different names".to_owned(),
            ));
        }
        let plain = |name: &str| {
            !name.is_empty()
                && name
                    .bytes()
                    .all(|b| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'-')
        };
        if let Some(region) = spec
            .regions
            .iter()
            .find(|region| !plain(&region.name) || !plain(&region.location))
        {
            return Err(malformed(format!(
                "{:?}: names may have only lower-case letters, digits and '-'",
                region.name
            )));
        }
        if names.iter().any(|name| *name == NO_REGION) {
            return Err(malformed(format!(
                "no region can have the name {NO_REGION:?}"
            )));
        }
        if spec.storefronts().is_empty()
            || spec.regions[spec.storefronts().len()..]
                .iter()
                .any(|region| region.storefront)
        {
            return Err(malformed(
                "at least one region must have a storefront, and these regions must be the first"
                    .to_owned(),
            ));
        }
        if spec.inventory.election.0 < 3 * spec.inventory.heartbeat.0 {
            return Err(malformed(
                "election must be at least three times heartbeat".to_owned(),
            ));
        }
        if !(1..=MAX_ORDERS_INSTANCES).contains(&spec.orders_instances) {
            return Err(malformed(format!(
                "orders_instances must be 1 to {MAX_ORDERS_INSTANCES}"
            )));
        }
        spec.check_places().map_err(malformed)?;
        spec.check_wan().map_err(malformed)?;
        Ok(spec.with_time_for_round_trips())
    }

    /// Checks that each round trip is between two existing regions, and appears once.
    fn check_wan(&self) -> Result<(), String> {
        let names: Vec<&str> = self
            .regions
            .iter()
            .map(|region| region.name.as_str())
            .collect();
        let pairs = || {
            names
                .iter()
                .flat_map(|one| names.iter().map(move |other| (*one, *other)))
        };
        for (pair, Ms(round_trip_ms)) in &self.wan {
            // The name of a region may contain a '-'.
            let meant =
                pairs().find(|(one, other)| one != other && format!("{one}-{other}") == *pair);
            let Some((one, other)) = meant else {
                return Err(format!(
                    "wan: {pair:?} is not a pair of regions. Available regions: {}",
                    names.join(", ")
                ));
            };
            if self.wan.contains_key(&format!("{other}-{one}")) {
                return Err(format!(
                    "wan: {pair:?} is also given in the opposite order; remove one of them"
                ));
            }
            if *round_trip_ms > MAX_ROUND_TRIP_MS {
                return Err(format!(
                    "wan: {pair:?} must be at most {MAX_ROUND_TRIP_MS}ms"
                ));
            }
        }
        Ok(())
    }

    /// Checks the regions and the lease of PostgreSQL.
    fn check_places(&self) -> Result<(), String> {
        let known = |name: &&String| self.regions.iter().any(|region| region.name == **name);
        let mut placed = self.postgres.iter().flat_map(|postgres| &postgres.regions);
        if let Some(unknown) = placed.find(|name| !known(name)) {
            return Err(format!("postgres.regions: unknown region {unknown:?}"));
        }
        let Some(Replicated {
            regions,
            lease: Ms(lease_ms),
        }) = &self.postgres
        else {
            return Ok(());
        };
        let different: std::collections::BTreeSet<_> = regions.iter().collect();
        if different.len() != regions.len() || regions.len() < 2 || self.regions.len() < 3 {
            return Err("postgres.regions must name at least two different regions, and the topology needs three".to_owned());
        }
        if *lease_ms < MIN_LEASE_S * 1_000 || !lease_ms.is_multiple_of(1_000) {
            return Err(format!(
                "postgres.lease must be whole seconds, at least {MIN_LEASE_S}s"
            ));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn built_in_topologies_are_valid_and_errors_name_the_mistake() {
        assert_eq!(Spec::one_region().unwrap().regions.len(), 1);
        assert_eq!(Spec::read(None).unwrap().regions.len(), 3);
        let store = Spec::one_store().unwrap();
        assert_eq!(store.regions.len(), 3);
        assert_eq!(store.storefronts().len(), 1);
        let ha = Spec::read(Some(Path::new("ha"))).unwrap();
        assert!(ha.postgres.is_some() && !ha.postgres.unwrap().regions.contains(&"ap".to_owned()));
        assert!(
            Spec::read(Some(Path::new("hA")))
                .unwrap_err()
                .to_string()
                .contains("one-region, ha, central and global")
        );
        let refused = |text: &str| {
            Spec::parse(text, Path::new("x.toml"))
                .unwrap_err()
                .to_string()
        };
        assert!(
            refused("[inventory]\nheartbeat = \"1ms\"\nelection = \"9ms\"\nspeed = 3\n")
                .contains("line 4")
        );
        let places = |change: &str, into: &str| refused(&HA.replace(change, into));
        assert!(places("\"us\"]", "\"uk\"]").contains("unknown region \"uk\""));
        assert!(places("\"us\"]", "\"eu\"]").contains("two different regions"));
        assert!(places("\"5s\"", "\"4s\"").contains("at least 5s"));
        let wan = |wan: &str| Spec::parse(&format!("{wan}\n{THREE_REGIONS}"), Path::new("x.toml"));
        let refused_wan = |text: &str| wan(text).unwrap_err().to_string();
        assert!(
            refused_wan("wan = { eu-uk = \"9ms\" }")
                .contains("not a pair of regions. Available regions: eu, us, ap")
        );
        assert!(
            refused_wan("wan = { eu-us = \"9ms\", us-eu = \"9ms\" }").contains("opposite order")
        );
        assert!(refused_wan("wan = { eu-us = \"1001ms\" }").contains("at most 1000ms"));
        assert!(refused_wan("orders_instances = 0").contains("must be 1 to 2"));
        let far = wan("wan = { us-eu = \"90ms\" }").unwrap();
        assert!(
            far.has_links()
                && far.round_trip_ms("eu", "us") == 90
                && far.round_trip_ms("eu", "ap") == 0
        );
        let world = far.with_wan();
        assert_eq!(Spec::read(None).unwrap().leader_regions(), None);
        assert_eq!(world.leader_regions().unwrap(), "eu");
        let global = Spec::read(Some(Path::new("global"))).unwrap();
        assert_eq!(global.leader_regions().unwrap(), "us,us-b,us-c");
        assert_eq!(
            world.round_trip_ms("eu", "us"),
            90,
            "the file takes precedence"
        );
        assert_eq!(world.wan.len(), 3, "the file takes precedence");
        assert_eq!(world.round_trip_ms("us", "ap"), 150);
        assert_eq!(world.round_trip_ms("eu", "ap"), 220);
        assert_eq!(world.inventory.heartbeat.0, 308);
        assert_eq!(world.inventory.election.0, 1_100);
        assert!(
            refused("region = []\n[inventory]\nheartbeat = \"1ms\"\nelection = \"9ms\"\n")
                .contains("1, or 3 to 5 regions")
        );
    }
}
