//! One instance of a service: its circuit breaker, and how many requests it gets at the same time.

use std::{
    collections::HashMap,
    hash::{DefaultHasher, Hash, Hasher},
    sync::{Arc, Mutex, MutexGuard, PoisonError, RwLock},
    time::{Duration, Instant},
};

use http::StatusCode;
use storefront_failover::{Attempt, Health, Outcome, State};
use tokio::sync::{Semaphore, SemaphorePermit};

use super::{
    Caller, Protection, Target, UpstreamError,
    health_probe::HealthProbe,
    permits::{FairPermit, Permits, QueueLimits},
};
use crate::limits::{
    adaptive_limit::{AdaptiveLimit, Kind, LimitSettings},
    concurrency::Class,
};

/// Requests for carts and orders that run at the same time at one instance. More would not be
/// faster. Checkouts have a separate queue.
const MAX_CONCURRENT_CART_REQUESTS: usize = 256;

/// A crowd of shoppers waits for its carts instead of being refused. The edge itself has fewer
/// requests than this at the same time.
const CART_QUEUE: QueueLimits = QueueLimits {
    longest: Duration::from_secs(10),
    longest_in_overload: Duration::from_secs(10),
    most_waiting: 20_000,
};

/// Pages wait for a moment. After a second, most shoppers have left. The queue is as long as what a
/// small catalog answers in that time.
const PAGE_QUEUE: QueueLimits = QueueLimits {
    longest: Duration::from_secs(1),
    longest_in_overload: Duration::from_millis(250),
    most_waiting: 512,
};

/// Images wait longer than pages, because the shopper already reads. A browser asks for dozens of
/// them at once.
const IMAGE_WAIT: Duration = Duration::from_secs(10);

/// Pause before a page or an image asks again whether it may try an instance that looks bad.
const NEXT_TRY: Duration = Duration::from_millis(50);

/// Requests for parts that a page can do without, at the same time at one instance. They are in
/// addition to the limit, so this stays small.
const MAX_CONCURRENT_FRAGMENTS: usize = 32;

/// Bounds of the adaptive limit. The responses of an instance may take twice as long as usual, plus
/// `slack`. An instance that waits for something else than a processor needs more than a few
/// requests at the same time.
pub(super) const LIMITS: LimitSettings = LimitSettings {
    fewest: 16,
    most: 2_048,
    slack: Duration::from_millis(20),
};

#[derive(Debug)]
pub(super) struct Instance {
    address: String,
    created: Instant,
    pub(super) health: Arc<Health>,
    pub(super) health_probe: HealthProbe,
    counts_errors: bool,
    load: Load,
    parts: Semaphore,
}

/// How many requests the instance gets at the same time.
#[derive(Debug)]
enum Load {
    /// Always the same number. Checkouts do not count, because they have already waited in the
    /// queue.
    Fixed(Permits),
    /// As many as it can take without a queue.
    Adaptive {
        limit: Mutex<AdaptiveLimit>,
        permits: Permits,
    },
    Unlimited,
}

impl Load {
    fn adaptive(settings: LimitSettings) -> Self {
        let limit = AdaptiveLimit::new(settings);
        Self::Adaptive {
            permits: Permits::new(limit.current(), PAGE_QUEUE),
            limit: Mutex::new(limit),
        }
    }

    fn permits(&self, class: Class) -> Option<&Permits> {
        match self {
            Self::Fixed(permits) => (class != Class::Checkout).then_some(permits),
            Self::Adaptive { permits, .. } => Some(permits),
            Self::Unlimited => None,
        }
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The paths of images begin with this.
const IMAGES: &str = "/images/";

/// Requests to the same route usually take the same time. In the paths of the shop's services, the
/// second and the fourth segment name the route: `/v1/products/{handle}/reviews`.
fn kind(path: &str) -> Kind {
    let path = path.split('?').next().unwrap_or_default();
    let path = path.strip_prefix("/internal").unwrap_or(path);
    let mut segments = path.split('/').skip(1);
    let mut hasher = DefaultHasher::new();
    let first = segments.next();
    first.hash(&mut hasher);
    if first == Some("v1") {
        segments.next().hash(&mut hasher);
        segments.next().is_some().hash(&mut hasher);
        segments.next().hash(&mut hasher);
    }
    hasher.finish()
}

impl Instance {
    fn new(address: &str, protection: &Protection, load: Load) -> Self {
        let instance = Self {
            address: address.to_owned(),
            created: Instant::now(),
            health: Arc::new(Health::new(protection.breaker.clone())),
            health_probe: HealthProbe::new(),
            counts_errors: protection.counts_errors,
            load,
            parts: Semaphore::new(MAX_CONCURRENT_FRAGMENTS),
        };
        instance.publish(State::Closed);
        instance
    }

    pub(super) fn address(&self) -> &str {
        &self.address
    }

    fn full(&self, class: &'static str) -> UpstreamError {
        metrics::counter!("edge_upstream_shed_total", "upstream" => self.address.clone(), "class" => class)
            .increment(1);
        UpstreamError::Full {
            address: self.address.clone(),
        }
    }

    fn broken(&self) -> UpstreamError {
        metrics::counter!("edge_upstream_broken_total", "upstream" => self.address.clone())
            .increment(1);
        UpstreamError::Broken {
            address: self.address.clone(),
        }
    }

    /// Waits until the instance can take a request, or refuses it.
    pub(super) async fn start(
        &self,
        class: Class,
        path: &str,
        target: Target<'_>,
    ) -> Result<Call<'_>, UpstreamError> {
        let caller = Caller::current();
        let mut call = Call {
            instance: self,
            began: Instant::now(),
            class,
            kind: kind(path),
            attempt: None,
            _permit: None,
            _part: None,
        };
        if caller.is_optional {
            // Only a request that a page needs may be the probe of an open circuit breaker.
            if self.health.looks_bad() {
                return Err(self.broken());
            }
            let part = self.parts.try_acquire().map_err(|_| self.full("part"))?;
            call._part = Some(part);
            return Ok(call);
        }
        let longest = path.starts_with(IMAGES).then_some(IMAGE_WAIT);
        if let Some(permits) = self.load.permits(class) {
            let permit = permits.enter(class, caller.client, longest).await;
            call._permit = Some(permit.ok_or_else(|| self.full(class.name()))?);
        }
        let attempt = match self.health.begin(target.is_last_resort) {
            None if target.is_last_resort && class == Class::Browse => {
                self.next_try(longest.unwrap_or(PAGE_QUEUE.longest)).await
            }
            attempt => attempt,
        };
        let attempt = attempt.ok_or_else(|| self.broken())?;
        if attempt.is_probe() {
            self.publish(State::HalfOpen);
        }
        call.attempt = Some(attempt);
        call.began = Instant::now();
        Ok(call)
    }

    /// All instances look bad, and others already try this one. Pages and images wait for their
    /// own try, because a refused one is an error that the shopper sees.
    async fn next_try(&self, longest: Duration) -> Option<Attempt<'_>> {
        let tried = async {
            loop {
                tokio::time::sleep(NEXT_TRY).await;
                if let Some(attempt) = self.health.begin(true) {
                    return attempt;
                }
            }
        };
        tokio::time::timeout(longest, tried).await.ok()
    }

    fn publish(&self, state: State) {
        let number = match state {
            State::Closed => 0.0,
            State::HalfOpen => 1.0,
            State::Open => 2.0,
        };
        metrics::gauge!("edge_upstream_state", "upstream" => self.address.clone()).set(number);
    }

    pub(super) fn report(&self, changed: State) {
        self.publish(changed);
        self.health.log_change(&self.address, changed);
    }
}

/// A request to an instance. If it is dropped without a result, its client has given up, which says
/// nothing about the instance.
pub(super) struct Call<'a> {
    instance: &'a Instance,
    /// The time when the instance had the whole request.
    pub(super) began: Instant,
    pub(super) class: Class,
    kind: Kind,
    /// `None` if the outcome says nothing about the instance, or is already known.
    attempt: Option<Attempt<'a>>,
    _permit: Option<FairPermit<'a>>,
    _part: Option<SemaphorePermit<'a>>,
}

impl Call<'_> {
    /// Records the status of the response. 503 and 504 mean that the instance works, and that
    /// something behind it does not.
    pub(super) fn answered(&mut self, status: StatusCode) {
        self.instance.health_probe.heard();
        if self.instance.counts_errors && matches!(status.as_u16(), 500 | 502) {
            self.finish(Outcome::Failed, "error", Some(true));
        } else {
            self.finish(Outcome::Worked, "answered", Some(true));
        }
    }

    /// Records a lost connection.
    pub(super) fn failed(&mut self) {
        self.finish(Outcome::Failed, "no_connection", None);
    }

    pub(super) fn timed_out(&mut self) {
        self.finish(Outcome::Failed, "no_answer", Some(false));
    }

    /// `in_time`: whether the response came in time, if the time says anything.
    fn finish(&mut self, outcome: Outcome, label: &'static str, in_time: Option<bool>) {
        metrics::counter!("edge_upstream_requests_total", "upstream" => self.instance.address.clone(), "outcome" => label)
            .increment(1);
        let Some(attempt) = self.attempt.take() else {
            return;
        };
        if let Some(changed) = attempt.finish(outcome) {
            self.instance.report(changed);
        }
        if let Some(in_time) = in_time {
            self.measure(in_time);
        }
    }

    /// Adapts the limit to the response time.
    fn measure(&self, in_time: bool) {
        let Load::Adaptive { limit, permits } = &self.instance.load else {
            return;
        };
        // A checkout may wait for an election, which says nothing about the other requests.
        if self.class == Class::Checkout {
            return;
        }
        let now = self.instance.created.elapsed();
        let took = self.began.elapsed();
        let new = lock(limit).record(now, self.kind, took, in_time, permits.taken());
        if new != permits.limit() {
            permits.set_limit(new);
            metrics::gauge!("edge_upstream_limit", "upstream" => self.instance.address.clone())
                .set(new as f64);
        }
    }
}

/// All instances by address. The configuration names them, so their number is small.
#[derive(Debug)]
pub(super) struct Instances {
    protection: Protection,
    known: RwLock<HashMap<String, Arc<Instance>>>,
}

impl Instances {
    pub(super) fn new(protection: Protection) -> Self {
        Self {
            protection,
            known: RwLock::default(),
        }
    }

    /// Requests for these instances wait longer.
    pub(super) fn queue_for(&self, addresses: &[String]) {
        let mut known = self.known.write().unwrap_or_else(PoisonError::into_inner);
        for address in addresses {
            let load = Load::Fixed(Permits::new(MAX_CONCURRENT_CART_REQUESTS, CART_QUEUE));
            let instance = Instance::new(address, &self.protection, load);
            known.insert(address.clone(), Arc::new(instance));
        }
    }

    pub(super) fn get(&self, address: &str) -> Arc<Instance> {
        if let Some(instance) = self
            .known
            .read()
            .unwrap_or_else(PoisonError::into_inner)
            .get(address)
        {
            return instance.clone();
        }
        let mut known = self.known.write().unwrap_or_else(PoisonError::into_inner);
        let load = self
            .protection
            .limits
            .map_or(Load::Unlimited, Load::adaptive);
        let new = || Arc::new(Instance::new(address, &self.protection, load));
        known.entry(address.to_owned()).or_insert_with(new).clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_kind_is_a_route_and_no_single_product_or_image() {
        assert_eq!(
            kind("/v1/products/lamp"),
            kind("/v1/products/vase?language=de")
        );
        assert_eq!(kind("/images/one.webp"), kind("/images/two.webp"));
        let routes = [
            "/v1/products?q=x",
            "/v1/products/lamp",
            "/v1/products/lamp/related",
            "/v1/products/lamp/reviews",
            "/v1/categories",
            "/images/one.webp",
            "/internal/v1/sitemaps/0",
            "/internal/v1/goods",
        ];
        let different: std::collections::HashSet<Kind> = routes.map(kind).into_iter().collect();
        assert_eq!(different.len(), routes.len());
    }
}
