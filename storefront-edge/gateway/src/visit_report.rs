//! Sends the counted visits to `orders`, which adds up those of all edges in PostgreSQL.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use bytes::Bytes;
use http::{HeaderMap, Method};
use orders_api::{
    MAX_REPORTED_QUARTERS, QUARTER_SECONDS, VisitCounts, VisitReport, VisitsOfQuarter, paths,
};
use storefront_edge_traffic::upstream::{Caller, Repeat};
use storefront_service::{background_context, jobs::Job};
use time::OffsetDateTime;
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

use crate::{sign_in::json_headers, storefront::Storefront};

/// Pause between two looks at the counters.
const TICK: Duration = Duration::from_secs(1);

/// An edge that crashes loses the counts of this many ticks.
const TICKS_PER_REPORT: u32 = 10;

/// Quarters that wait for `orders` or PostgreSQL: those of a week. The oldest ones leave first.
const MAX_WAITING: usize = 7 * MAX_REPORTED_QUARTERS;

/// Longest wait for one instance of `orders`.
const TIMEOUT: Duration = Duration::from_secs(2);

/// An edge that stops waits this long for its last report.
pub const LAST_REPORT: Duration = Duration::from_secs(1);

#[derive(Default)]
struct Quarter {
    counts: VisitCounts,
    /// What `orders` has.
    reported: VisitCounts,
}

struct Reporter {
    shop: Arc<Storefront>,
    run: i64,
    /// By their start.
    quarters: BTreeMap<i64, Quarter>,
}

/// Reports until the edge has answered its last request, and then once more.
pub async fn run(shop: Arc<Storefront>, is_drained: CancellationToken, job: Job) {
    let mut reporter = Reporter {
        shop,
        run: Uuid::new_v4().as_u64_pair().0.cast_signed(),
        quarters: BTreeMap::new(),
    };
    let repeat = async {
        loop {
            for _ in 0..TICKS_PER_REPORT {
                job.pause(TICK).await;
                reporter.gather();
            }
            job.note(reporter.report().await);
        }
    };
    is_drained.run_until_cancelled(repeat).await;
    reporter.gather();
    job.note(reporter.report().await);
}

impl Reporter {
    fn gather(&mut self) {
        let now = OffsetDateTime::now_utc().unix_timestamp();
        // A clock that is set back must not begin a forgotten quarter again.
        let latest = self.quarters.keys().next_back().copied().unwrap_or(0);
        let start = latest.max(now - now.rem_euclid(QUARTER_SECONDS));
        let quarter = self.quarters.entry(start).or_default();
        self.shop.visits.move_to(&mut quarter.counts);
        self.quarters
            .retain(|at, quarter| *at == start || quarter.counts != quarter.reported);
        if self.quarters.len() > MAX_WAITING {
            self.quarters.pop_first();
        }
    }

    async fn report(&mut self) -> Result<(), &'static str> {
        let changed = self.quarters.iter();
        let changed = changed.filter(|(_, quarter)| quarter.counts != quarter.reported);
        let changed = changed.map(|(start, quarter)| VisitsOfQuarter {
            start: *start,
            counts: quarter.counts,
        });
        let report = VisitReport {
            run: self.run,
            quarters: changed.take(MAX_REPORTED_QUARTERS).collect(),
        };
        if !report.quarters.is_empty() && !self.send(&report).await {
            return Err("no instance of `orders` stores the visits");
        }
        for sent in report.quarters {
            self.quarters.entry(sent.start).or_default().reported = sent.counts;
        }
        Ok(())
    }

    /// Returns whether an instance has stored the report. It takes no permit of a shopper's request.
    async fn send(&self, report: &VisitReport) -> bool {
        let body = Bytes::from(serde_json::to_vec(report).unwrap_or_default());
        let context = background_context();
        let headers = json_headers(&HeaderMap::new());
        let upstream = &self.shop.upstream;
        for address in self.shop.orders_beside_database() {
            let ask = |instance| {
                let target = (Method::POST, paths::VISITS);
                upstream.call(&context, instance, target, &headers, body.clone(), TIMEOUT)
            };
            let addresses = [address];
            let answer = upstream.first_answer(&addresses, Repeat::IfUnanswered, ask);
            let answer = Caller::optionally(answer).await;
            if answer.is_ok_and(|answer| answer.status.is_success()) {
                return true;
            }
        }
        false
    }
}
