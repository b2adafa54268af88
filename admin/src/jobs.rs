//! The background jobs of all services, for the page Operations.

use std::{cmp::Reverse, collections::BTreeMap, slice, time::Duration};

use futures_util::future::join_all;
use serde::Serialize;
use storefront_failover::Peers;
use storefront_service::jobs::{ADMIN_PATH, JobState, JobStatus, SERVICE_PATH, jobs_of};
use storefront_types::CallContext;
use time::OffsetDateTime;

use crate::config::Config;

/// Enough for a new connection to another continent.
const TIMEOUT: Duration = Duration::from_secs(2);

/// A job that retries a bad item now and then succeeds in between, so the page shows each failure for
/// this long.
const RECENT: Duration = Duration::from_secs(15 * 60);

struct Instance {
    service: &'static str,
    address: String,
    client: Peers,
    path: &'static str,
}

pub(crate) struct JobSources(Vec<Instance>);

/// A job, at the instance where it does worst.
#[derive(Serialize)]
pub(crate) struct Row<'a> {
    service: &'static str,
    address: &'a str,
    #[serde(flatten)]
    status: JobStatus,
}

#[derive(Serialize)]
pub(crate) struct JobReport<'a> {
    pub(crate) failing: Vec<Row<'a>>,
    /// They run again after a recent failure.
    recovered: Vec<Row<'a>>,
    healthy: Vec<Row<'a>>,
    /// Instances that do not list their jobs.
    pub(crate) silent: Vec<String>,
}

impl JobSources {
    pub(crate) fn new(config: &Config) -> Self {
        let services = [
            ("accounts", &config.accounts),
            ("catalog", &config.catalog),
            ("notifications", &config.notifications),
            ("orders", &config.orders),
        ];
        let services = services.into_iter().flat_map(|(service, addresses)| {
            addresses.iter().map(move |address| Instance {
                service,
                address: address.clone(),
                client: Peers::new(slice::from_ref(address), TIMEOUT),
                path: SERVICE_PATH,
            })
        });
        let edges = config.edges.iter().map(|address| Instance {
            service: "edge",
            address: address.clone(),
            client: Peers::in_plaintext(slice::from_ref(address), TIMEOUT),
            path: ADMIN_PATH,
        });
        Self(services.chain(edges).collect())
    }

    pub(crate) async fn read(&self, context: &CallContext) -> JobReport<'_> {
        let lists = join_all(self.0.iter().map(|instance| instance.jobs(context))).await;
        let mut silent = Vec::new();
        let mut rows = Vec::new();
        for (
            Instance {
                service, address, ..
            },
            list,
        ) in self.0.iter().zip(lists)
        {
            match list {
                Some(list) => rows.extend(list.into_iter().map(|status| Row {
                    service,
                    address,
                    status,
                })),
                None => silent.push(format!("{service} ({address})")),
            }
        }
        let since = OffsetDateTime::now_utc() - RECENT;
        let is_troubled = |Row { status, .. }: &Row<'_>| {
            status.state != JobState::Running || status.last_failure > Some(since)
        };
        rows.sort_by_key(|row| {
            (
                row.status.state,
                is_troubled(row),
                Reverse(row.status.last_success),
            )
        });
        // The last row of each job stays.
        let worst: BTreeMap<_, _> = rows
            .into_iter()
            .map(|row| ((row.service, row.status.name.clone()), row))
            .collect();
        let (troubled, healthy): (Vec<_>, _) = worst.into_values().partition(is_troubled);
        let (recovered, mut failing): (_, Vec<_>) = troubled
            .into_iter()
            .partition(|row| row.status.state == JobState::Running);
        failing.sort_by_key(|row| Reverse(row.status.state));
        JobReport {
            failing,
            recovered,
            healthy,
            silent,
        }
    }
}

impl Instance {
    async fn jobs(&self, context: &CallContext) -> Option<Vec<JobStatus>> {
        jobs_of(&self.client, context, self.path).await
    }
}
