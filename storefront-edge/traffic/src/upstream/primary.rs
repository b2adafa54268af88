//! Probes the instances in the background. Their reports say where PostgreSQL's primary is, and who can
//! sell.

use std::{sync::Arc, time::Duration};

use storefront_failover::{Health, PROBE_OFTEN, PROBE_RARELY, Primary, Report, probe_instance};
use storefront_tls::{HttpClient, service_connector};
use storefront_types::Region;
use tokio::{task::JoinSet, time::sleep};

use super::{UNREACHABLE_AFTER, Upstream, UpstreamError};
use crate::region_address::RegionAddress;

/// An instance of `orders` that has not responded for this time has missed a probe. Its circuit breaker
/// opens only some seconds later.
const SILENT_AFTER: Duration = PROBE_OFTEN.saturating_mul(2);

/// After this silence, a checkout that has been sent goes to another instance too. That is later than for a
/// new one, because the other instance may lack the cart's last changes.
const LOST_AFTER: Duration = SILENT_AFTER.saturating_add(UNREACHABLE_AFTER);

const LOST_POLL: Duration = Duration::from_millis(100);

/// The pause for the `orders` of the edge's own region. They have its shoppers' carts, which wait until the
/// edge learns of a fault.
const PROBE_OWN: Duration = Duration::from_millis(250);

impl Upstream {
    pub fn health(&self, address: &str) -> Arc<Health> {
        self.instances.get(address).health.clone()
    }

    /// Probes the instances of `orders` and of the other services. Never returns.
    pub async fn probe(self, region: Region, orders: Vec<RegionAddress>, others: Vec<String>) {
        let measured = orders.iter().map(|at| self.health(&at.address));
        self.primary.get_or_init(|| Primary::measured_by(measured));
        self.region.get_or_init(|| region.clone());
        let http = HttpClient::new(service_connector());
        let orders = orders.into_iter().map(|at| match at.region == region {
            true => (at.address, PROBE_OWN),
            false => (at.address, PROBE_OFTEN),
        });
        let others = others.into_iter().map(|address| (address, PROBE_RARELY));
        let all: Vec<(String, Duration)> = orders.chain(others).collect();
        let addresses: Vec<String> = all.iter().map(|(address, _)| address.clone()).collect();
        let probe = |(address, pause): (String, _)| {
            let instance = self.instances.get(&address);
            let http = http.clone();
            async move {
                let changed = |state| instance.report(state);
                probe_instance(&http, &address, &instance.health, pause, changed).await;
            }
        };
        let probes: JoinSet<()> = all.into_iter().map(probe).collect();
        tokio::join!(probes.join_all(), self.keep_warm(&addresses));
    }

    pub(crate) fn is_remote(&self, health: &Health) -> bool {
        let regions = self.region.get().zip(health.report());
        regions.is_some_and(|(own, report)| report.region != own.as_str())
    }

    /// Moves the instances that are nearest to the primary to the front. The given order is the first
    /// guess.
    pub fn beside_primary<'a>(&self, mut addresses: Vec<&'a str>) -> Vec<&'a str> {
        if let Some(primary) = self.primary.get() {
            primary.sort(&mut addresses, |address| self.health(address));
        }
        addresses
    }

    /// Only the Redis of `home` has a cart. Every other instance reads and writes its row several times
    /// for a request. So one that is far from the primary gives its place to one beside it.
    pub fn nearest_to_cart<'a>(&self, home: &str, mut addresses: Vec<&'a str>) -> Vec<&'a str> {
        let is_far = |report: &Report| match report.is_beside_primary() {
            Some(true) => false,
            Some(false) => report.has_slow_carts || report.region != home,
            None => report.has_slow_carts,
        };
        let is_beside = |report: &Report| report.is_beside_primary() == Some(true);
        if let Some(far) = addresses.iter().position(|at| self.reports(at, is_far)) {
            addresses[far..].sort_by_cached_key(|at| !self.reports(at, is_beside));
        }
        addresses
    }

    /// Old reports do not count: an isolated edge still has those from before the partition.
    fn reports(&self, address: &str, what: impl Fn(&Report) -> bool) -> bool {
        let health = self.health(address);
        let report = health.report_within(SILENT_AFTER);
        report.is_some_and(|report| what(&report)) && !health.looks_bad()
    }

    fn is_silent(&self, address: &str) -> bool {
        self.health(address).silent_for() >= SILENT_AFTER
    }

    /// Returns whether this region reaches neither the inventory's leader nor another region. Waiting
    /// for an election would not help then.
    pub fn is_isolated(&self, region: &Region, orders: &[RegionAddress]) -> bool {
        let is_own = |at: &RegionAddress| at.region == *region;
        let others = || orders.iter().filter(|at| !is_own(at));
        let Some(other) = others().next() else {
            return false;
        };
        // If there is only one other region, that may be the lost one, so an election gets its time.
        let are_several = others().any(|at| at.region != other.region);
        let is_cut_off =
            |report: &Report| report.cannot_sell.is_some() || (are_several && report.lacks_leader);
        let mut own = orders.iter().filter(|at| is_own(at)).peekable();
        own.peek().is_some()
            && own.all(|at| self.reports(&at.address, is_cut_off))
            && others().all(|at| self.is_silent(&at.address))
    }

    /// Moves the instances of `orders` that are silent to the end, if another one reports. So it does with
    /// those that cannot reach the inventory's leader, if another one is steady. When the leader is gone for
    /// all, they notice it at different times, and that must move no cart.
    pub fn selling_first<'a>(&self, mut addresses: Vec<&'a str>) -> Vec<&'a str> {
        if addresses.iter().any(|at| self.reports(at, |_| true)) {
            let has_steady = addresses
                .iter()
                .any(|at| self.reports(at, |report| report.is_steady));
            addresses.sort_by_cached_key(|at| {
                self.is_silent(at)
                    || (has_steady && self.reports(at, |report| report.cannot_sell.is_some()))
            });
        }
        addresses
    }

    /// Returns when a checkout should stop waiting for an instance, because another one reports. The
    /// silence counts from the instance's last response, which may be long before the checkout.
    pub async fn until_lost(&self, address: &str, orders: &[RegionAddress]) -> UpstreamError {
        sleep(UNREACHABLE_AFTER).await;
        while self.health(address).silent_for() < LOST_AFTER
            || !orders.iter().any(|at| self.reports(&at.address, |_| true))
        {
            sleep(LOST_POLL).await;
        }
        UpstreamError::NoAnswer {
            address: address.to_owned(),
            timeout: LOST_AFTER,
        }
    }
}
