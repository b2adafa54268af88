//! Tells an owner in a few sentences what is happening, and what to do. Pure.

use std::collections::BTreeSet;

use orders_api::Status;
use serde::Serialize;
use storefront_failover::{Overview, Report, ShopProblem};

use crate::{i18n::t, jobs::JobReport};

#[derive(Serialize)]
pub(super) struct Summary<'a> {
    /// The class of the notice.
    tone: &'static str,
    sentences: Vec<String>,
    advice: String,
    /// The name of a file in `docs/runbooks`.
    runbook: Option<&'a str>,
    /// A region or a store is missing, which makes many jobs and checks fail.
    is_outage: bool,
    lost_regions: Vec<&'a str>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Inventory {
    Unknown,
    /// At most half of its nodes respond.
    NoQuorum,
    Electing,
    Works,
}

pub(super) struct Facts<'a> {
    status: Option<&'a Status>,
    reports: &'a [Report],
    overview: Overview,
    inventory: Inventory,
    /// Each runbook is the name of a file.
    pub(super) problems: Vec<ShopProblem>,
    jobs: &'a JobReport<'a>,
}

/// An instance of `orders` takes orders now.
pub(super) fn sells(report: &Report) -> bool {
    let lacks_country = report.problems.iter().any(|of| of.code == "no_country");
    report.cannot_sell.is_none() && !report.lacks_leader && !lacks_country
}

fn responding_nodes(status: &Status) -> usize {
    let nodes = status.regions.iter();
    nodes.filter(|node| node.entries_behind.is_some()).count()
}

/// A text about one or more regions, unless there is none.
fn about(id: &str, regions: &[&str]) -> Option<String> {
    let names = match regions.split_last()? {
        (only, []) => (*only).to_owned(),
        (last, others) => t!("says-and", names = others.join(", "), last = *last),
    };
    Some(t!(id, regions = names, count = regions.len()))
}

impl<'a> Facts<'a> {
    pub(super) fn new(
        status: Option<&'a Status>,
        reports: &'a [Report],
        mut problems: Vec<ShopProblem>,
        jobs: &'a JobReport<'a>,
    ) -> Self {
        let overview = Overview::of(reports);
        let inventory = match status {
            None => Inventory::Unknown,
            Some(of) if 2 * responding_nodes(of) <= of.regions.len() => Inventory::NoQuorum,
            Some(of) if of.term.is_none() => Inventory::Electing,
            Some(_) => Inventory::Works,
        };
        // The launcher's list is some seconds older than the reports.
        if overview.has_database && reports.iter().all(|of| of.database.is_some()) {
            problems.retain(|problem| problem.code != "failing_over");
        }
        for problem in &mut problems {
            problem.runbook = match problem.code.as_str() {
                // There is a leader, which some region does not reach.
                "no_leader" if inventory == Inventory::Works => "region-partition.md".to_owned(),
                _ => problem.runbook.replace("docs/runbooks/", ""),
            };
        }
        Self {
            status,
            reports,
            overview,
            inventory,
            problems,
            jobs,
        }
    }

    fn has(&self, code: &str) -> bool {
        self.problems.iter().any(|problem| problem.code == code)
    }

    fn regions(&self) -> BTreeSet<&str> {
        let nodes = self.status.iter().flat_map(|status| &status.regions);
        let all = nodes.map(|node| &node.region);
        let all = all.chain(self.overview.regions.keys());
        all.map(String::as_str).collect()
    }

    fn is_drained(&self, region: &str) -> bool {
        self.reports
            .iter()
            .any(|of| sells(of) && of.drained.contains(region))
    }

    /// Neither its inventory nor its `orders` responds, and nobody has evacuated it.
    fn is_lost(&self, region: &str) -> bool {
        let mut nodes = self.status.iter().flat_map(|status| &status.regions);
        !nodes.any(|node| node.region == region && node.entries_behind.is_some())
            && !self.overview.regions.contains_key(region)
            && !self.is_drained(region)
    }

    fn lacks_database(&self) -> bool {
        !self.reports.is_empty() && !self.overview.has_database
    }

    fn lacks_reserve(&self) -> bool {
        let is_last_quorum = self.status.is_some_and(|status| {
            let responding = responding_nodes(status);
            responding < status.regions.len() && responding == status.regions.len() / 2 + 1
        });
        is_last_quorum || self.has("etcd") || self.has("no_standby")
    }

    fn sales(&self) -> Vec<String> {
        let text = match self.inventory {
            Inventory::NoQuorum => t!("operations-no-quorum"),
            Inventory::Electing => t!("operations-electing"),
            _ if self.reports.is_empty() => t!("operations-sales-unknown"),
            _ if self.has("no_country") => t!("operations-lacks-country"),
            _ if !self.reports.iter().any(sells) => t!("operations-shop-cannot-sell"),
            _ if self.regions().len() == 1 => t!("operations-shop-sells"),
            _ => return self.sales_by_region(),
        };
        vec![text]
    }

    fn sales_by_region(&self) -> Vec<String> {
        let regions = self.regions().into_iter();
        let (drained, open): (Vec<_>, Vec<_>) = regions.partition(|of| self.is_drained(of));
        // A region without a report may have no storefront.
        let reporting = open.into_iter();
        let reporting = reporting.filter(|region| self.overview.regions.contains_key(*region));
        let (selling, failing): (Vec<_>, Vec<_>) = reporting.partition(|region| {
            self.reports
                .iter()
                .any(|of| of.region == *region && sells(of))
        });
        let sentences = [
            about("operations-regions-cannot-sell", &failing),
            about("operations-regions-evacuated", &drained),
            about("operations-regions-sell", &selling),
        ];
        sentences.into_iter().flatten().collect()
    }

    /// The runbook for the gravest cause, or `None` if all is well.
    fn runbook(&self, has_lost_region: bool) -> Option<&str> {
        // It can last for weeks, and must not hide the cause of an outage.
        let first = self.problems.iter().find(|of| !of.is_of_bucket());
        let waiting = self.status.and_then(|status| status.orders_to_record);
        Some(match first {
            _ if self.inventory == Inventory::NoQuorum => "no-leader.md",
            Some(first) if first.stops_sales && first.code != "no_leader" => &first.runbook,
            _ if has_lost_region && (!self.lacks_database() || self.has("failing_over")) => {
                "region-loss.md"
            }
            _ if self.inventory == Inventory::Electing => "no-leader.md",
            _ if self.lacks_database() => "postgres-loss.md",
            Some(first) => &first.runbook,
            None if !self.jobs.silent.is_empty() => "service-down.md",
            None if !self.jobs.failing.is_empty() => "job-failing.md",
            None if waiting > Some(0) => "postgres-loss.md",
            None => &self.problems.first()?.runbook,
        })
    }

    pub(super) fn summary(&self) -> Summary<'_> {
        let lost = Vec::from_iter(self.regions().into_iter().filter(|of| self.is_lost(of)));
        let is_failing_over = self.has("failing_over");
        let mut sentences = Vec::from_iter(match self.inventory {
            // This may be the side that is cut off, while the others sell.
            Inventory::NoQuorum => about("operations-regions-unreachable", &lost),
            _ => about("operations-regions-down", &lost),
        });
        sentences.extend(self.sales());
        if is_failing_over {
            sentences.push(t!("operations-failing-over"));
        } else if self.lacks_database() {
            sentences.push(t!("operations-database-down"));
        } else if self.inventory == Inventory::Works && self.lacks_reserve() {
            sentences.push(t!("operations-no-reserve"));
        }
        let runbook = self.runbook(!lost.is_empty());
        let is_inventory_out = [Inventory::NoQuorum, Inventory::Electing].contains(&self.inventory);
        let advice = match (runbook, about("operations-advice-restart", &lost)) {
            (Some(_), Some(restart)) => restart,
            _ if is_failing_over || self.inventory == Inventory::Electing => {
                t!("operations-advice-wait")
            }
            (Some(_), None) => t!("operations-advice-follow"),
            (None, _) if self.inventory == Inventory::Unknown => t!("operations-advice-unknown"),
            (None, _) => t!("operations-advice-none"),
        };
        Summary {
            tone: match runbook {
                _ if is_inventory_out || !self.reports.iter().any(sells) => "bad",
                None if self.inventory == Inventory::Works => "good",
                _ => "warn",
            },
            sentences,
            advice,
            runbook,
            is_outage: is_inventory_out || self.lacks_database() || !lost.is_empty(),
            lost_regions: lost,
        }
    }
}
