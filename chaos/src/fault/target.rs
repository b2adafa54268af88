//! The targets of a fault. They are resolved when the fault begins. Pure.

use std::{
    collections::{BTreeSet, hash_map::DefaultHasher},
    fmt,
    hash::{Hash, Hasher},
    str::FromStr,
};

use deploy_api::ProcessKind;

use super::snapshot::Snapshot;

/// Limit for nested targets. `random(region-of(leader))` has two levels.
const MAX_DEPTH: usize = 4;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Target {
    /// The node that leads the inventory.
    Leader,
    /// PostgreSQL's primary, or its only server.
    Primary,
    /// All voters but the leader.
    Follower,
    /// As many voters as the inventory can lose, the leader first. A quorum remains.
    QuorumMinusOne,
    /// All processes in the region of the target.
    RegionOf(Box<Target>),
    Region(String),
    /// One of the processes, selected by the seed.
    Random(Box<Target>),
    /// `edge`, `edge:*`, `edge:eu`.
    Kind(ProcessKind, Option<String>),
    /// A process name from `cargo deploy status`.
    Process(String),
    Everything,
    /// For a step that runs a command, and names no target.
    Nothing,
}

#[derive(Debug, thiserror::Error, PartialEq, Eq)]
pub enum TargetError {
    #[error(
        "invalid target {0:?}; use leader, follower, primary, quorum-minus-one, everything, region:NAME, region-of(TARGET), random(TARGET), KIND, KIND:* or \
         KIND:REGION (inventory, edge, catalog, orders, accounts, notifications, admin, mailbox, payments, postgres, redis, etcd, haproxy), or the \
         name of a process"
    )]
    Malformed(String),
    #[error("the inventory has no leader")]
    NoLeader,
    #[error("PostgreSQL has no primary")]
    NoPrimary,
    #[error("no process matches {target}. Available processes: {available}")]
    NoMatch { target: String, available: String },
}

fn kind(name: &str) -> Option<ProcessKind> {
    serde_json::from_value(serde_json::Value::String(name.to_owned()))
        .ok()
        .filter(|kind: &ProcessKind| !kind.injects_faults())
}

impl FromStr for Target {
    type Err = TargetError;

    fn from_str(text: &str) -> Result<Self, TargetError> {
        parse(text.trim(), MAX_DEPTH).ok_or_else(|| TargetError::Malformed(text.to_owned()))
    }
}

fn parse(text: &str, depth: usize) -> Option<Target> {
    let inside = |function: &str| {
        text.strip_prefix(function)?
            .strip_prefix('(')?
            .strip_suffix(')')
    };
    if let Some(inner) = inside("region-of") {
        return Some(Target::RegionOf(Box::new(parse(
            inner.trim(),
            depth.checked_sub(1)?,
        )?)));
    }
    if let Some(inner) = inside("random") {
        return Some(Target::Random(Box::new(parse(
            inner.trim(),
            depth.checked_sub(1)?,
        )?)));
    }
    let plain = |text: &str| {
        !text.is_empty()
            && text.len() <= 64
            && text
                .bytes()
                .all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
    };
    match text.split_once(':') {
        Some(("region", name)) => plain(name).then(|| Target::Region(name.to_owned())),
        Some((name, "*")) => kind(name).map(|kind| Target::Kind(kind, None)),
        Some((name, region)) if plain(region) => {
            kind(name).map(|kind| Target::Kind(kind, Some(region.to_owned())))
        }
        Some(_) => None,
        None => match text {
            "leader" => Some(Target::Leader),
            "primary" => Some(Target::Primary),
            "follower" => Some(Target::Follower),
            "quorum-minus-one" => Some(Target::QuorumMinusOne),
            "everything" => Some(Target::Everything),
            name if kind(name).is_some() => kind(name).map(|kind| Target::Kind(kind, None)),
            name => plain(name).then(|| Target::Process(name.to_owned())),
        },
    }
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Leader => f.write_str("leader"),
            Self::Primary => f.write_str("primary"),
            Self::Follower => f.write_str("follower"),
            Self::QuorumMinusOne => f.write_str("quorum-minus-one"),
            Self::Everything => f.write_str("everything"),
            Self::Nothing => f.write_str("the shop"),
            Self::RegionOf(inner) => write!(f, "region-of({inner})"),
            Self::Random(inner) => write!(f, "random({inner})"),
            Self::Region(name) => write!(f, "region:{name}"),
            Self::Process(name) => f.write_str(name),
            Self::Kind(kind, region) => {
                let kind = serde_json::to_value(kind)
                    .ok()
                    .and_then(|value| value.as_str().map(str::to_owned))
                    .unwrap_or_default();
                write!(f, "{kind}:{}", region.as_deref().unwrap_or("*"))
            }
        }
    }
}

impl Target {
    /// Returns the names of the current processes, sorted. Only `Nothing` has none.
    pub fn resolve(&self, snapshot: &Snapshot, seed: u64) -> Result<Vec<String>, TargetError> {
        let found: Vec<String> = self.find(snapshot, seed)?.into_iter().collect();
        if found.is_empty() && *self != Self::Nothing {
            let available = snapshot
                .processes
                .iter()
                .map(|process| process.name.as_str())
                .collect::<Vec<_>>()
                .join(", ");
            return Err(TargetError::NoMatch {
                target: self.to_string(),
                available,
            });
        }
        Ok(found)
    }

    fn find(&self, snapshot: &Snapshot, seed: u64) -> Result<BTreeSet<String>, TargetError> {
        let leader = || snapshot.leader.clone().ok_or(TargetError::NoLeader);
        let voters = || snapshot.voters.iter();
        Ok(match self {
            Self::Leader => BTreeSet::from([leader()?]),
            Self::Primary => {
                BTreeSet::from([snapshot.primary.clone().ok_or(TargetError::NoPrimary)?])
            }
            Self::Follower => {
                let leader = leader()?;
                voters().filter(|name| **name != leader).cloned().collect()
            }
            Self::QuorumMinusOne => {
                let lost = voters().count().saturating_sub(1) / 2;
                let leader = leader()?;
                let rest = voters().filter(|name| **name != leader).cloned();
                std::iter::once(leader.clone())
                    .chain(rest)
                    .take(lost)
                    .collect()
            }
            Self::RegionOf(inner) => {
                let of: BTreeSet<String> = inner.find(snapshot, seed)?;
                let regions: BTreeSet<&str> = of
                    .iter()
                    .filter_map(|name| snapshot.region_of(name))
                    .collect();
                snapshot.in_regions(&regions)
            }
            Self::Region(region) => snapshot.in_regions(&BTreeSet::from([region.as_str()])),
            Self::Random(inner) => {
                let of: Vec<String> = inner.find(snapshot, seed)?.into_iter().collect();
                draw(&of, seed).into_iter().collect()
            }
            Self::Kind(kind, region) => {
                let there = |name: &&str| {
                    region
                        .as_deref()
                        .is_none_or(|region| snapshot.region_of(name) == Some(region))
                };
                snapshot
                    .of_kind(*kind)
                    .filter(there)
                    .map(str::to_owned)
                    .collect()
            }
            Self::Process(name) => snapshot
                .region_of(name)
                .map(|_| name.clone())
                .into_iter()
                .collect(),
            Self::Nothing => BTreeSet::new(),
            Self::Everything => snapshot
                .processes
                .iter()
                .map(|process| process.name.clone())
                .collect(),
        })
    }
}

/// The result depends only on the seed and the names, not on their order.
fn draw(of: &[String], seed: u64) -> Option<String> {
    let ticket = |name: &&String| {
        let mut hasher = DefaultHasher::new();
        (seed, name).hash(&mut hasher);
        hasher.finish()
    };
    of.iter().min_by_key(ticket).cloned()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fault::snapshot::tests::snapshot;

    fn resolved(target: &str, seed: u64) -> Vec<String> {
        target
            .parse::<Target>()
            .unwrap()
            .resolve(&snapshot(), seed)
            .unwrap()
    }

    #[test]
    fn targets_resolve_to_the_current_processes() {
        assert_eq!(resolved("leader", 0), ["inventory-us"]);
        assert_eq!(resolved("follower", 0), ["inventory-ap", "inventory-eu"]);
        assert_eq!(resolved("quorum-minus-one", 0), ["inventory-us"]);
        assert_eq!(resolved("edge:*", 0), resolved("edge", 0));
        assert_eq!(resolved("redis:us", 0), ["redis-us"]);
        assert_eq!(resolved("postgres", 0), ["postgres"]);
        assert_eq!(
            resolved("region-of(leader)", 0),
            [
                "catalog-us",
                "edge-us",
                "inventory-us",
                "orders-us",
                "redis-us"
            ]
        );
        assert_eq!(
            resolved("region:us", 0),
            resolved("region-of( redis-us )", 0)
        );
        assert!(!resolved("everything", 0).contains(&"links".to_owned()));
    }

    #[test]
    fn only_voters_are_followers_and_count_for_the_quorum() {
        let addresses = ["inventory-eu:1".to_owned(), "inventory-us:1".to_owned()];
        let snapshot = snapshot().with_voters(&addresses);
        let resolved = |target: &str| target.parse::<Target>().unwrap().resolve(&snapshot, 0);
        assert_eq!(resolved("follower").unwrap(), ["inventory-eu"]);
        assert!(
            matches!(
                resolved("quorum-minus-one"),
                Err(TargetError::NoMatch { .. })
            ),
            "a cluster with two voters cannot lose any"
        );
        assert_eq!(resolved("inventory").unwrap().len(), 3);
    }

    #[test]
    fn the_seed_selects_one_process() {
        let drawn: BTreeSet<String> = (0..64)
            .flat_map(|seed| resolved("random(follower)", seed))
            .collect();
        assert_eq!(
            drawn.into_iter().collect::<Vec<_>>(),
            resolved("follower", 0)
        );
        assert_eq!(
            resolved("random(follower)", 7),
            resolved("random(follower)", 7)
        );
        assert!(resolved("region-of(random(edge))", 3).len() >= 4);
    }

    #[test]
    fn rejects_invalid_targets_and_those_without_a_process() {
        for bad in [
            "",
            "links",
            "drills",
            "edge:",
            "edge:eu!",
            "region:",
            "random()",
            "random(edge",
            "worker:*",
            "a b",
            "random(random(random(random(random(edge)))))",
        ] {
            let parsed = bad.parse::<Target>();
            let refused = parsed.is_err()
                || parsed
                    .as_ref()
                    .is_ok_and(|target| target.resolve(&snapshot(), 0).is_err());
            assert!(refused, "{bad:?} is {parsed:?}");
        }
        let nobody = "edge:mars"
            .parse::<Target>()
            .unwrap()
            .resolve(&snapshot(), 0)
            .unwrap_err();
        assert!(
            nobody
                .to_string()
                .contains("no process matches edge:mars. Available processes: postgres"),
            "{nobody}"
        );
        let leaderless = Snapshot {
            leader: None,
            ..snapshot()
        };
        assert_eq!(
            "region-of(leader)"
                .parse::<Target>()
                .unwrap()
                .resolve(&leaderless, 0),
            Err(TargetError::NoLeader)
        );
        for text in [
            "leader",
            "random(follower)",
            "region-of(random(edge:*))",
            "redis:eu",
            "region:ap",
            "orders-eu",
        ] {
            assert_eq!(text.parse::<Target>().unwrap().to_string(), text);
        }
    }
}
