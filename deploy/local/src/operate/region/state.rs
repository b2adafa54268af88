//! The regions of a shop at one time, and which moves are safe. Pure.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, bail, ensure};
use inventory_api::{Member, MemberRole, Placement, node_problem};
use storefront_failover::{Overview, ShopProblem, Standby, problems};

use super::failover::Failover;

/// The effect of a missing reserve while PostgreSQL has a primary, or is about to get one.
const NO_RESERVE: &str = "PostgreSQL could not survive another loss";

#[derive(Clone, Debug)]
pub(crate) struct Node {
    pub(crate) member: Member,
    pub(crate) responds: bool,
    /// It responds, follows the current leader, has almost the whole log, and makes progress.
    pub(crate) is_healthy: bool,
    /// What the leader finds wrong with it. A healthy node may still be unfit to lead.
    pub(crate) alarm: Option<String>,
    /// To the other members, by id.
    pub(crate) round_trips_ms: BTreeMap<u64, u64>,
}

#[derive(Clone, Debug)]
pub(crate) struct State {
    pub(crate) nodes: Vec<Node>,
    /// The region of the inventory's leader.
    pub(crate) leader: Option<String>,
    pub(crate) placement: Placement,
    pub(crate) overview: Overview,
    /// `None` without standbys, or without the topology.
    pub(crate) failover: Option<Failover>,
}

impl State {
    pub(crate) fn regions(&self) -> BTreeSet<&str> {
        let with_node = self.nodes.iter().map(|node| &node.member.region);
        let known = with_node.chain(self.overview.regions.keys());
        known
            .chain(&self.placement.drained)
            .map(String::as_str)
            .collect()
    }

    fn voters(&self) -> impl Iterator<Item = &Node> {
        self.nodes
            .iter()
            .filter(|node| node.member.role == MemberRole::Voter)
    }

    pub(crate) fn healthy_voter_in(&self, region: &str) -> Option<&Member> {
        let mut voters = self.voters();
        let found = voters.find(|node| node.is_healthy && node.member.region == region);
        found.map(|node| &node.member)
    }

    pub(crate) fn is_drained(&self, region: &str) -> bool {
        self.placement.drained.contains(region)
    }

    pub(crate) fn has_primary_in(&self, region: &str) -> bool {
        self.overview.primary.as_deref() == Some(region)
    }

    /// PostgreSQL knows only the name of a standby, so that has to contain its region.
    pub(crate) fn standby_in(&self, region: &str) -> Option<&Standby> {
        let words = |text: &str| format!("-{}-", text.replace(['_', '.'], "-"));
        let standbys = self.overview.standbys.iter();
        standbys
            .filter(|standby| words(&standby.name).contains(&words(region)))
            .max_by_key(|standby| standby.is_synchronous)
    }

    pub(crate) fn check_known(&self, region: &str) -> anyhow::Result<()> {
        let regions = self.regions();
        ensure!(
            regions.contains(region),
            "unknown region {region:?}. Available regions: {}",
            Vec::from_iter(regions).join(", ")
        );
        Ok(())
    }

    /// Fails unless the other regions have a majority of healthy voters. Drained regions do not count,
    /// because they may be switched off.
    pub(crate) fn check_quorum_without(&self, region: &str) -> anyhow::Result<()> {
        let stays = |node: &&Node| {
            let own = &node.member.region;
            node.is_healthy && own != region && !self.is_drained(own)
        };
        let left = self.voters().filter(stays).count();
        let all = self.voters().count();
        ensure!(
            2 * left > all,
            "the inventory would lose its quorum: without {region}, {left} of {all} voters are healthy and not drained. Repair or return the others first"
        );
        Ok(())
    }

    /// The same for etcd. Without its quorum, the primary demotes itself.
    pub(crate) fn check_etcd_without(&self, region: &str) -> anyhow::Result<()> {
        let Some(failover) = &self.failover else {
            return Ok(());
        };
        let stays = |own: &&String| *own != region && !self.is_drained(own);
        let left = failover.healthy_etcd.iter().filter(stays).count();
        let all = failover.etcd_voters;
        ensure!(
            2 * left > all,
            "etcd would lose its quorum, and PostgreSQL its primary: without {region}, {left} of {all} members are healthy and not drained. Repair or return the others first"
        );
        Ok(())
    }

    fn lacks_quorum_without(&self, region: &str) -> bool {
        let others = self
            .voters()
            .filter(|node| node.is_healthy && node.member.region != region);
        2 * others.count() <= self.voters().count()
    }

    fn lacks_etcd_without(&self, region: &str) -> bool {
        self.failover.as_ref().is_some_and(|failover| {
            let others = failover.healthy_etcd.iter().filter(|own| *own != region);
            2 * others.count() <= failover.etcd_voters
        })
    }

    fn is_paused(&self) -> bool {
        self.failover.as_ref().is_some_and(|at| at.is_paused)
    }

    /// Without a leader, no node can follow one, so only a silent node is at fault.
    pub(crate) fn awaits_leader(&self, node: &Node) -> bool {
        self.leader.is_none() && node.responds
    }

    pub(crate) fn no_leader(&self) -> ShopProblem {
        let responding = self.voters().filter(|node| node.responds).count();
        let all = self.voters().count();
        let outlook = match 2 * responding > all {
            true => "they fail over by an election, if they reach each other",
            false => "that is too few for an election",
        };
        ShopProblem::no_leader(format!(
            "the inventory has no leader. {responding} of {all} voters respond: {outlook}"
        ))
    }

    /// A failover that is under way, and what keeps the shop from surviving the loss of a region,
    /// although it was set up to.
    pub(crate) fn failover_problems(&self) -> Vec<ShopProblem> {
        let of_node = |node: &Node| {
            let Member { id, region, .. } = &node.member;
            let detail = match &node.alarm {
                Some(alarm) => alarm.clone(),
                None if node.is_healthy || self.awaits_leader(node) => return None,
                None if node.responds => format!("node {id} in {region} lags"),
                None => format!("node {id} in {region} does not respond"),
            };
            Some(node_problem(*id, &detail))
        };
        let of_postgres = self.failover.iter();
        let of_postgres = of_postgres.flat_map(|failover| self.postgres_problems(failover));
        let of_nodes = self.nodes.iter().filter_map(of_node);
        of_postgres.chain(of_nodes).collect()
    }

    fn postgres_problems(&self, failover: &Failover) -> Vec<ShopProblem> {
        // Patroni may just be slow to answer, so `orders` has to miss the primary too.
        let mut reports = self.placement.reports.iter();
        let is_missed = !self.overview.has_database || reports.any(|of| of.database.is_none());
        let lacks_primary = is_missed && !failover.has_primary;
        let mut problems = Vec::new();
        let effect = match failover.promotes() {
            Some(standby) if lacks_primary => {
                let effect = "PostgreSQL is failing over";
                let when = match failover.healthy_etcd.is_empty() {
                    true => "once etcd has elected a leader",
                    false => "by itself",
                };
                let detail = format!("the primary is gone, and {standby} takes over {when}");
                let problem = ShopProblem::new("failing_over", effect, detail, "postgres-loss");
                problems.push(problem);
                NO_RESERVE
            }
            None if lacks_primary => "PostgreSQL cannot fail over",
            _ => NO_RESERVE,
        };
        let mut add = |code, detail: &str| {
            problems.push(ShopProblem::new(code, effect, detail, "standby"));
        };
        let mut regions = self.regions().into_iter();
        if regions.any(|region| self.lacks_etcd_without(region)) {
            let healthy = failover.healthy_etcd.len();
            let all = failover.etcd_voters;
            let quorum = all / 2 + 1;
            let detail = format!("etcd has {healthy} healthy members of {all}, and needs {quorum}");
            add("etcd", &detail);
        }
        if failover.is_paused {
            let detail = "Patroni is paused; run `patronictl resume`";
            add("patroni_paused", detail);
        }
        let mut standbys = self.overview.standbys.iter();
        let lacks_standby = match lacks_primary {
            true => failover.successor.is_none(),
            false => self.overview.has_database && !standbys.any(|standby| standby.is_synchronous),
        };
        if lacks_standby {
            add("no_standby", "it has no synchronous standby");
        }
        problems
    }

    /// Leaves out what a reader of the reports of `orders` finds itself, and sooner. That includes
    /// whatever stops sales.
    pub(crate) fn unreported(&self, mut all: Vec<ShopProblem>, now_s: u64) -> Vec<ShopProblem> {
        let reported = problems(&self.placement.reports, &[], now_s);
        all.retain(|one| !one.stops_sales && reported.iter().all(|known| known.code != one.code));
        all
    }

    /// Fails unless the region's nodes are in sync and its `orders`, if it `needs_orders`, sells.
    pub(crate) fn check_works(&self, region: &str, needs_orders: bool) -> anyhow::Result<()> {
        let mut nodes = self
            .nodes
            .iter()
            .filter(|node| node.member.region == region);
        if let Some(node) = nodes.find(|node| !node.is_healthy) {
            bail!(
                "inventory node {} in {region} does not respond, or lags. Start it, and try again when it has caught up",
                node.member.id
            );
        }
        match self.overview.regions.get(region) {
            Some(found) => match &found.cannot_sell {
                Some(reason) => bail!("{region} cannot sell: {reason}"),
                None => Ok(()),
            },
            None if needs_orders => bail!(
                "no instance of `orders` in {region} reaches the inventory's leader. Start it, and try again"
            ),
            None => Ok(()),
        }
    }

    /// Fails unless the primary can move to the region without a loss.
    pub(crate) fn check_standby(&self, region: &str) -> anyhow::Result<&Standby> {
        let standby = self.standby_in(region).with_context(|| {
            format!("PostgreSQL has no standby with {region:?} in its name. One that has just started may still copy the data; `region status` lists the standbys")
        })?;
        ensure!(
            !standby.lags() && (standby.is_synchronous || standby.lag_bytes.is_some()),
            "the standby {} lags, or its lag is unknown. Try again when it has caught up",
            standby.name
        );
        ensure!(
            !self.is_paused(),
            "Patroni is paused. Run `patronictl resume` first"
        );
        Ok(standby)
    }

    /// What would happen if the region were lost now.
    pub(crate) fn if_lost(&self, region: &str) -> Vec<String> {
        let mut results = Vec::new();
        if self.lacks_quorum_without(region) {
            results.push("ALL CHECKOUTS STOP: the inventory has no quorum".to_owned());
        } else if self.leader.as_deref() == Some(region) {
            results.push("checkouts wait for an election".to_owned());
        }
        let elsewhere = self.regions().into_iter().filter(|other| *other != region);
        let standbys = elsewhere.filter_map(|other| self.standby_in(other));
        let successor = standbys.max_by_key(|standby| standby.is_synchronous);
        results.extend(match successor {
            _ if self.lacks_etcd_without(region) => {
                Some("SIGN-IN AND SHIPPING STOP: etcd has no quorum".to_owned())
            }
            _ if self.overview.primary.is_none() => Some("the primary may be here".to_owned()),
            Some(_) if self.has_primary_in(region) && self.is_paused() => {
                Some("SIGN-IN AND SHIPPING STOP: Patroni is paused".to_owned())
            }
            Some(next) if self.has_primary_in(region) && next.lags() => Some(format!(
                "SIGN-IN AND SHIPPING STOP until {} has caught up",
                next.name
            )),
            Some(next) if self.has_primary_in(region) && next.is_synchronous => {
                Some(format!("PostgreSQL fails over to {}", next.name))
            }
            Some(next) if self.has_primary_in(region) => Some(format!(
                "{} must be promoted, and may lack the last changes",
                next.name
            )),
            None if self.has_primary_in(region) => {
                Some("SIGN-IN AND SHIPPING STOP: PostgreSQL has no standby elsewhere".to_owned())
            }
            None if self.standby_in(region).is_some() => {
                Some("PostgreSQL has no standby".to_owned())
            }
            _ => None,
        });
        results
    }
}

#[cfg(test)]
pub(super) mod tests {
    use storefront_failover::Report;

    use super::*;

    /// The leader and the primary are in `eu`, and the standby in `us`.
    pub(crate) fn state() -> State {
        let node = |(id, region): (u64, &str)| Node {
            member: Member {
                id,
                region: region.to_owned(),
                address: String::new(),
                role: MemberRole::Voter,
            },
            responds: true,
            is_healthy: true,
            alarm: None,
            round_trips_ms: BTreeMap::new(),
        };
        State {
            nodes: [(1, "eu"), (2, "us"), (3, "ap")].map(node).into(),
            leader: Some("eu".to_owned()),
            placement: Placement::default(),
            overview: Overview {
                primary: Some("eu".to_owned()),
                standbys: vec![Standby {
                    name: "postgres-us".to_owned(),
                    is_synchronous: true,
                    ..Standby::default()
                }],
                has_database: true,
                ..Overview::default()
            },
            failover: None,
        }
    }

    #[test]
    fn whatever_prevents_a_failover_is_listed_and_refuses_an_evacuation() {
        let mut whole = state();
        whole.failover = Some(Failover {
            etcd_voters: 3,
            healthy_etcd: ["eu", "us", "ap"].map(str::to_owned).into(),
            ..Failover::default()
        });
        let evacuation = |state: &State| {
            let checked = state.check_etcd_without("eu");
            checked.and_then(|()| state.check_standby("us").map(drop))
        };
        assert!(whole.failover_problems().is_empty());
        assert!(evacuation(&whole).is_ok());
        let faults: [fn(&mut State); 4] = [
            |state| drop(state.failover.as_mut().unwrap().healthy_etcd.pop()),
            |state| state.failover.as_mut().unwrap().is_paused = true,
            |state| state.overview.standbys.clear(),
            |state| state.overview.standbys[0].lag_bytes = Some(25_000_000),
        ];
        for fault in faults {
            let mut state = whole.clone();
            fault(&mut state);
            let lags = state.overview.standbys.iter().any(Standby::lags);
            assert!(lags || state.failover_problems().len() == 1, "{state:?}");
            assert!(state.if_lost("eu")[1].contains("STOP"), "{state:?}");
            assert!(evacuation(&state).is_err(), "{state:?}");
        }
    }

    #[test]
    fn the_pages_get_the_problems_that_orders_cannot_report() {
        let mut state = state();
        state.nodes[2].is_healthy = false;
        state.overview.standbys.clear();
        state.failover = Some(Failover {
            etcd_voters: 3,
            healthy_etcd: ["eu", "us"].map(str::to_owned).into(),
            is_paused: true,
            has_primary: true,
            ..Failover::default()
        });
        state.placement.reports = vec![Report::default()];
        let mut all = problems(&state.placement.reports, &[], 0);
        assert_eq!(all[0].code, "no_database");
        all.push(ShopProblem::no_leader("the inventory has no leader"));
        all.extend(state.failover_problems());
        let codes = Vec::from_iter(state.unreported(all, 0).into_iter().map(|one| one.code));
        let expected = ["etcd", "patroni_paused", "no_standby", "inventory_node:3"];
        assert_eq!(codes, expected);
    }

    #[test]
    fn a_failover_under_way_differs_from_a_missing_reserve_and_from_a_refused_failover() {
        let effects = |change: fn(&mut Failover)| {
            let mut failover = Failover {
                etcd_voters: 3,
                healthy_etcd: ["us", "ap"].map(str::to_owned).into(),
                responding_etcd: 2,
                successor: Some("postgres-us".to_owned()),
                ..Failover::default()
            };
            change(&mut failover);
            let state = State {
                overview: Overview::default(),
                failover: Some(failover),
                ..state()
            };
            let problems = state.failover_problems().into_iter();
            Vec::from_iter(problems.map(|problem| problem.effect))
        };
        let failing_over = ["PostgreSQL is failing over", NO_RESERVE];
        assert_eq!(effects(|_| ()), failing_over);
        assert_eq!(effects(|of| of.healthy_etcd.clear()), failing_over);
        assert_eq!(effects(|of| of.has_primary = true), [NO_RESERVE]);
        let refused = "PostgreSQL cannot fail over";
        assert_eq!(effects(|of| of.is_paused = true), [refused; 2]);
        assert_eq!(effects(|of| of.successor = None), [refused; 2]);
        assert_eq!(effects(|of| of.responding_etcd = 1), [refused]);
    }

    #[test]
    fn during_an_election_only_the_silent_node_is_a_problem() {
        let mut state = state();
        state.leader = None;
        state.nodes[0].responds = false;
        for node in &mut state.nodes {
            node.is_healthy = false;
        }
        let details = Vec::from_iter(state.failover_problems().into_iter().map(|of| of.detail));
        assert_eq!(details, ["node 1 in eu does not respond"]);
        assert!(state.no_leader().detail.contains("they fail over"));
        state.nodes[1].responds = false;
        assert!(state.no_leader().detail.contains("too few"));
    }

    #[test]
    fn a_node_that_is_unfit_to_lead_is_a_problem_and_still_counts_for_the_quorum() {
        let mut state = state();
        state.nodes[1].alarm = Some("node 2 in us lacks disk space or memory".to_owned());
        let problems = state.failover_problems();
        assert_eq!(Some(&problems[0].detail), state.nodes[1].alarm.as_ref());
        assert!(state.check_quorum_without("eu").is_ok());
    }

    #[test]
    fn a_region_can_go_only_if_the_rest_is_healthy_and_stays() {
        let mut state = state();
        assert!(state.check_quorum_without("eu").is_ok());
        state.placement.drained.insert("ap".to_owned());
        assert!(state.check_quorum_without("eu").is_err());
        assert!(state.check_quorum_without("ap").is_ok());
        state.nodes[1].is_healthy = false;
        assert!(state.check_quorum_without("ap").is_err());
    }

    #[test]
    fn the_loss_of_each_region_is_predicted() {
        let mut state = state();
        let failover = [
            "checkouts wait for an election",
            "PostgreSQL fails over to postgres-us",
        ];
        assert_eq!(state.if_lost("eu"), failover);
        assert_eq!(state.if_lost("us"), ["PostgreSQL has no standby"]);
        assert!(state.if_lost("ap").is_empty());

        state.nodes[2].is_healthy = false;
        state.overview.standbys[0].name = "postgres-status".to_owned();
        let stops = state.if_lost("eu");
        assert!(
            stops.len() == 2 && stops.iter().all(|result| result.contains("STOP")),
            "{stops:?}"
        );
    }
}
