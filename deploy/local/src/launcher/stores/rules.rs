//! Decides whether the stores in a data directory are one whole shop, and whether a topology keeps
//! them. Does no I/O.

use std::path::PathBuf;

use crate::config::topology::Spec;

/// The name of a PostgreSQL server without standbys.
pub(crate) const SINGLE_SERVER: &str = "postgres";

/// A PostgreSQL server or an inventory node that has data.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Store {
    /// The name of its process.
    pub(crate) name: String,
    pub(crate) folder: PathBuf,
    /// The id of its shop. Absent in older stores, and in those that `inventoryctl` writes.
    pub(crate) shop: Option<String>,
}

/// What a data directory has.
#[derive(Clone, Debug, Default)]
pub(crate) struct Found {
    /// The id in the secrets.
    pub(crate) shop: Option<String>,
    /// All stores were there once. Until then, the shop has nothing to lose, and a start may create
    /// the missing ones.
    pub(crate) is_created: bool,
    pub(crate) servers: Vec<Store>,
    pub(crate) nodes: Vec<Store>,
    /// The regions whose nodes are voters.
    pub(crate) voters: Vec<String>,
    pub(crate) has_lost_images: bool,
}

/// Why the stores are not one whole shop.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Fault {
    NoSecrets,
    OtherShop(PathBuf),
    TwoDatabases(PathBuf, PathBuf),
    NoInventory,
    NoImages,
    NoDatabase,
}

/// Why a topology would run without some of the data.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Misfit {
    /// One of data and topology has standbys, and the other has not.
    Replication {
        data_has_standbys: bool,
    },
    LacksServer(Store),
    LacksRegion(String),
}

pub(crate) fn node_of(region: &str) -> String {
    format!("inventory-{region}")
}

impl Found {
    fn is_foreign(&self, store: &Store) -> bool {
        store.shop.is_some() && store.shop != self.shop
    }

    /// The nodes that were voters, and have no data of this shop now.
    pub(crate) fn lost_nodes(&self) -> Vec<String> {
        let own = self.nodes.iter().filter(|node| !self.is_foreign(node));
        let names = self.voters.iter().map(|region| node_of(region));
        names
            .filter(|name| self.is_created && own.clone().all(|node| node.name != *name))
            .collect()
    }

    /// The shop can sell without its lost nodes.
    pub(super) fn has_quorum(&self) -> bool {
        self.is_created && 2 * self.lost_nodes().len() < self.voters.len()
    }

    pub(crate) fn fault(&self) -> Option<Fault> {
        let has_stores = !self.servers.is_empty() || !self.nodes.is_empty();
        if self.shop.is_none() && (self.is_created || has_stores) {
            return Some(Fault::NoSecrets);
        }
        let needed_nodes = self.nodes.iter().filter(|_| !self.has_quorum());
        let mut stores = self.servers.iter().chain(needed_nodes);
        if let Some(other) = stores.find(|store| self.is_foreign(store)) {
            return Some(Fault::OtherShop(other.folder.clone()));
        }
        for (nth, one) in self.servers.iter().enumerate() {
            // The servers of one database have different names, and none is the single server.
            let is_apart = |other: &&Store| {
                one.name == other.name || one.name == SINGLE_SERVER || other.name == SINGLE_SERVER
            };
            if let Some(other) = self.servers[nth + 1..].iter().find(is_apart) {
                return Some(Fault::TwoDatabases(
                    one.folder.clone(),
                    other.folder.clone(),
                ));
            }
        }
        if !self.is_created {
            None
        } else if !self.has_quorum() {
            Some(Fault::NoInventory)
        } else if self.has_lost_images {
            Some(Fault::NoImages)
        } else {
            self.servers.is_empty().then_some(Fault::NoDatabase)
        }
    }

    /// `may_lack_regions`: the topology may leave out a minority of the voters.
    pub(crate) fn misfit(&self, spec: &Spec, may_lack_regions: bool) -> Option<Misfit> {
        for server in &self.servers {
            let data_has_standbys = server.name != SINGLE_SERVER;
            if data_has_standbys != spec.postgres.is_some() {
                return Some(Misfit::Replication { data_has_standbys });
            }
            // It may be the primary, with commits that the others lack.
            let is_its = |region: &String| server.name == format!("{SINGLE_SERVER}-{region}");
            if spec
                .postgres
                .iter()
                .any(|of| !of.regions.iter().any(is_its))
            {
                return Some(Misfit::LacksServer(server.clone()));
            }
        }
        let is_lacking = |name: &&String| spec.regions.iter().all(|region| region.name != **name);
        let lacking: Vec<&String> = self.voters.iter().filter(is_lacking).collect();
        let is_tolerated = may_lack_regions && 2 * lacking.len() < self.voters.len();
        let first = lacking.first().filter(|_| !is_tolerated);
        first.map(|region| Misfit::LacksRegion((*region).clone()))
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;

    fn store(name: &str) -> Store {
        Store {
            name: name.to_owned(),
            folder: name.into(),
            shop: Some("own".to_owned()),
        }
    }

    fn spec(name: &str) -> Spec {
        match name {
            "one-store" => Spec::one_store().unwrap(),
            _ => Spec::read(Some(Path::new(name))).unwrap(),
        }
    }

    /// What a shop with this topology has stored.
    fn shop(topology: &str) -> Found {
        let spec = spec(topology);
        let voters: Vec<String> = spec.regions.into_iter().map(|at| at.name).collect();
        let member = |region: &String| store(&format!("postgres-{region}"));
        Found {
            shop: Some("own".to_owned()),
            is_created: true,
            servers: match spec.postgres {
                Some(postgres) => postgres.regions.iter().map(member).collect(),
                None => vec![store("postgres")],
            },
            nodes: voters.iter().map(|at| store(&node_of(at))).collect(),
            voters,
            has_lost_images: false,
        }
    }

    fn fault_after(topology: &str, change: impl FnOnce(&mut Found)) -> Option<Fault> {
        let mut found = shop(topology);
        change(&mut found);
        found.fault()
    }

    #[test]
    fn each_pair_of_topologies_keeps_the_data_or_is_refused() {
        let all = ["one-region", "one-store", "three-regions", "ha", "global"];
        // A row for the data, and a column for the new topology.
        let expected = ["+++--", "-++--", "-++--", "---+-", "----+"];
        for may_lack_regions in [false, true] {
            for (from, expected) in all.into_iter().zip(expected) {
                let found = shop(from);
                assert_eq!(found.fault(), None);
                let verdict = |to| {
                    found
                        .misfit(&spec(to), may_lack_regions)
                        .map_or('+', |_| '-')
                };
                assert_eq!(String::from_iter(all.map(verdict)), expected, "{from}");
            }
        }
        for to in all {
            assert_eq!(Found::default().misfit(&spec(to), false), None);
        }
    }

    #[test]
    fn a_topology_may_add_a_standby_and_only_a_demo_may_leave_out_a_voter() {
        let mut found = shop("ha");
        found.servers.pop();
        assert_eq!(found.misfit(&spec("ha"), false), None);
        found.voters.push("sa".to_owned());
        let lacking = Misfit::LacksRegion("sa".to_owned());
        assert_eq!(found.misfit(&spec("ha"), false), Some(lacking));
        assert_eq!(found.misfit(&spec("ha"), true), None);
    }

    #[test]
    fn a_created_shop_needs_all_its_stores() {
        for topology in ["one-region", "three-regions", "ha", "global"] {
            let after = |change: fn(&mut Found)| fault_after(topology, change);
            assert_eq!(after(|at| at.servers.clear()), Some(Fault::NoDatabase));
            assert_eq!(after(|at| at.nodes.clear()), Some(Fault::NoInventory));
            assert_eq!(after(|at| at.voters.clear()), Some(Fault::NoInventory));
            assert_eq!(after(|at| at.shop = None), Some(Fault::NoSecrets));
            assert_eq!(after(|at| at.has_lost_images = true), Some(Fault::NoImages));
        }
    }

    #[test]
    fn replicas_replace_a_lost_minority() {
        assert_eq!(fault_after("ha", |at| at.servers.truncate(1)), None);
        assert_eq!(fault_after("ha", |at| at.nodes.truncate(2)), None);
        let majority = fault_after("ha", |at| at.nodes.truncate(1));
        assert_eq!(majority, Some(Fault::NoInventory));
    }

    #[test]
    fn a_first_start_continues_with_any_stores() {
        for servers in 0..=2 {
            for nodes in 0..=3 {
                let mut found = shop("ha");
                found.is_created = false;
                found.servers.truncate(servers);
                found.nodes.truncate(nodes);
                assert_eq!(found.fault(), None);
                assert_eq!(found.lost_nodes(), [""; 0]);
            }
        }
    }

    #[test]
    fn stores_of_two_shops_and_two_databases_are_refused() {
        let other = Some("other".to_owned());
        let fault = fault_after("ha", |at| at.servers[1].shop = other.clone());
        assert_eq!(fault, Some(Fault::OtherShop("postgres-us".into())));
        let mut found = shop("ha");
        found.nodes[2].shop = other.clone();
        assert_eq!(found.fault(), None);
        assert_eq!(found.lost_nodes(), ["inventory-ap"]);
        found.nodes[1].shop = other;
        assert_eq!(found.fault(), Some(Fault::OtherShop("inventory-us".into())));
        assert_eq!(fault_after("ha", |at| at.servers[0].shop = None), None);
        for (topology, second) in [
            ("ha", "postgres"),
            ("ha", "postgres-us"),
            ("one-region", "postgres"),
            ("one-region", "postgres-eu"),
        ] {
            let fault = fault_after(topology, |at| at.servers.push(store(second)));
            assert!(matches!(fault, Some(Fault::TwoDatabases(..))), "{fault:?}");
        }
    }
}
