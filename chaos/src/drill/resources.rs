//! Checks that memory, connections and queues come back down after the load.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    time::Duration,
};

use anyhow::Context;
use deploy_api::{NO_REGION, Process, Topology, children};
use sqlx::{Connection, PgConnection};
use tokio::time::{Instant, sleep, timeout};

use crate::{
    check::{Outcome, Verdict, Violation},
    fault::Injector,
    shell::{self, Vars},
    usage::{Usage, UsageCommands},
};

pub(super) const RESOURCES: &str = "resources";

const POLL_INTERVAL: Duration = Duration::from_secs(10);
const QUERY_TIMEOUT: Duration = Duration::from_secs(30);

/// Caches and connection pools fill during a run, and the inventory keeps its recent orders.
const MAX_GROWTH_FACTOR: u64 = 2;

/// Captures are not among them, because they can wait for a shipment.
const QUEUES: &str = "
    select 'refunds', count(*) from order_effect where done_at is null and kind = 'refund'
    union all select 'restocks', count(*) from order_effect where done_at is null and kind = 'restock'
    union all select 'invoices', count(*) from document_due
    union all select 'outbox', count(*) from outbox
        where (transaction_id, id) > (select transaction_id, row_id from outbox_sink order by 1, 2 limit 1)";

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Resource {
    Memory,
    Connections,
    Queues,
}

impl Resource {
    fn label(self) -> &'static str {
        match self {
            Self::Memory => "MiB of memory",
            Self::Connections => "sockets",
            Self::Queues => "queued items",
        }
    }

    /// What each process or queue may gain beyond the factor, because small values vary more.
    fn slack(self) -> u64 {
        match self {
            Self::Memory => 64,
            Self::Connections => 20,
            Self::Queues => 10,
        }
    }
}

/// A value for each process of a kind, or one for a queue. Only their sum counts, because faults move
/// the leader and the primary.
pub(super) type Readings = BTreeMap<(Resource, String), Vec<u64>>;

pub(super) async fn read(injector: &Injector) -> anyhow::Result<Readings> {
    let mut readings = Readings::new();
    let mut add = |resource: Resource, name: String, value: u64| {
        readings.entry((resource, name)).or_default().push(value);
    };
    let topology = injector.topology().await?;
    let queued = timeout(QUERY_TIMEOUT, queues(&topology)).await;
    for (queue, items) in queued.context("PostgreSQL does not answer")?? {
        add(Resource::Queues, queue, items.unsigned_abs());
    }
    let mut processes = injector.snapshot().await?.processes;
    processes.retain(|process| process.region != NO_REGION && process.pid.is_some());
    for process in &processes {
        let used = usage(injector, process).await;
        if let Some(used) = used.with_context(|| format!("cannot measure {}", process.name))? {
            let kind = format!("{:?}", process.kind).to_lowercase();
            add(Resource::Memory, kind.clone(), used.memory_mib);
            add(Resource::Connections, kind, used.sockets);
        }
    }
    Ok(readings)
}

async fn queues(topology: &Topology) -> anyhow::Result<Vec<(String, i64)>> {
    let sql = PgConnection::connect(audit::orders_database(topology)?).await;
    let mut sql = sql.context("cannot reach PostgreSQL")?;
    let query = sqlx::query_as::<_, (String, i64)>(QUEUES);
    Ok(query.fetch_all(&mut sql).await?)
}

/// `None` if the site's driver cannot measure it.
async fn usage(injector: &Injector, process: &Process) -> anyhow::Result<Option<Usage>> {
    if let Some(site) = injector.site() {
        return site.faults.usage(&process.name).await;
    }
    let pids = Vec::from_iter(pids(process).iter().map(u32::to_string));
    let commands = UsageCommands {
        shell: shell::local(),
        pids: format!("echo {}", pids.join(" ")),
    };
    commands.read(Vars::new()).await.map(Some)
}

/// A process of the launcher with its descendants. Patroni detaches its PostgreSQL.
fn pids(process: &Process) -> BTreeSet<u32> {
    let postmaster = process.data_dir.as_ref().and_then(|folder| {
        let file = fs::read_to_string(folder.join("data/postmaster.pid")).ok()?;
        file.lines().next()?.parse::<u32>().ok()
    });
    let mut open = Vec::from_iter(process.pid.into_iter().chain(postmaster));
    let mut found = BTreeSet::new();
    while let Some(pid) = open.pop() {
        if found.insert(pid) {
            open.extend(children(pid));
        }
    }
    found
}

/// Reads again until all are down, or until the time is over.
pub(super) async fn settle(injector: &Injector, before: &Readings, within: Duration) -> Verdict {
    let until = Instant::now() + within;
    loop {
        let verdict = match read(injector).await {
            Ok(after) => compare(before, &after),
            Err(error) => Verdict::skipped(RESOURCES, &format!("{error:#}")),
        };
        if verdict.outcome == Outcome::Pass || Instant::now() >= until {
            return verdict;
        }
        sleep(POLL_INTERVAL).await;
    }
}

fn compare(before: &Readings, after: &Readings) -> Verdict {
    let mut changes: BTreeMap<Resource, Vec<String>> = BTreeMap::new();
    let mut violations = Vec::new();
    for (key, values) in before {
        let (resource, name) = key;
        let Some(later) = after.get(key).filter(|later| later.len() >= values.len()) else {
            return Verdict::skipped(RESOURCES, &format!("a process of {name} has ended"));
        };
        let was: u64 = values.iter().sum();
        let now: u64 = later.iter().sum();
        let limit = MAX_GROWTH_FACTOR * was + resource.slack() * values.len() as u64;
        let change = format!("{name} {was} to {now}");
        if now > limit {
            violations.push(Violation {
                what: format!("{}: {change}; the limit is {limit}", resource.label()),
                operations: Vec::new(),
            });
        }
        changes.entry(*resource).or_default().push(change);
    }
    let mut parts = Vec::new();
    for (resource, changes) in &changes {
        parts.push(format!("{}: {}", resource.label(), changes.join(", ")));
    }
    if !changes.contains_key(&Resource::Memory) {
        parts.push("the site's driver cannot measure memory and sockets".to_owned());
    }
    Verdict::new(RESOURCES, Outcome::Pass, parts.join("; "), violations)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn readings(memory: &[u64], queued: u64) -> Readings {
        Readings::from([
            ((Resource::Memory, "orders".to_owned()), memory.to_vec()),
            ((Resource::Queues, "outbox".to_owned()), vec![queued]),
        ])
    }

    #[test]
    fn the_sum_of_a_kind_must_come_down_to_its_limit() {
        let before = readings(&[90, 10], 0);
        let at_limit = compare(&before, &readings(&[8, 320], 10));
        assert_eq!(at_limit.outcome, Outcome::Pass);
        assert_eq!(
            at_limit.summary,
            "MiB of memory: orders 100 to 328; queued items: outbox 0 to 10"
        );
        let above = compare(&before, &readings(&[9, 320], 11));
        assert_eq!(above.outcome, Outcome::Fail);
        assert_eq!(
            Vec::from_iter(above.violations.iter().map(|found| found.what.as_str())),
            [
                "MiB of memory: orders 100 to 329; the limit is 328",
                "queued items: outbox 0 to 11; the limit is 10"
            ]
        );
    }

    #[test]
    fn a_process_that_has_ended_proves_nothing() {
        let verdict = compare(&readings(&[90, 10], 0), &readings(&[10], 0));
        assert_eq!(verdict.outcome, Outcome::Skipped);
    }
}
