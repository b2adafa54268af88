//! Sends requests to the services behind the edge: with a timeout for each, a circuit breaker
//! for each instance, and no more load than an instance can take.

mod answer;
mod call;
mod caller;
mod failover;
mod health_probe;
mod instance;
mod permits;
pub mod prefetch;
mod primary;
mod remote_calls;
mod upload;
mod warm_connections;

use std::{
    sync::{Arc, OnceLock},
    time::Duration,
};

use axum::body::Body;
use http::{HeaderName, HeaderValue, Request, Response};
use hyper::body::Incoming;
use hyper_util::{
    client::legacy::{Client, Error as ClientError},
    rt::{TokioExecutor, TokioTimer},
};
use storefront_failover::{BreakerSettings, Primary};
use storefront_service::DEADLINE_HEADER;
use storefront_tls::{Connector, POOL_IDLE_TIMEOUT, keep_resolved, service_connector};
use storefront_types::Region;
use tower::retry::budget::{Budget, TpsBudget};

pub use answer::Answer;
pub use caller::Caller;
use instance::{Instance, Instances, LIMITS};
pub use remote_calls::count_remote_calls;
pub use storefront_failover::Repeat;
use upload::Upload;

use crate::limits::{adaptive_limit::LimitSettings, concurrency::Class};

/// The address of an instance, and how to treat it.
pub type Target<'a> = storefront_failover::Target<&'a str>;

/// Headers between our own services. Clients must not see or set them.
pub const INTERNAL_HEADERS: [&str; 1] = ["surrogate-key"];

const DEADLINE: HeaderName = HeaderName::from_static(DEADLINE_HEADER);

/// A connection without any sign of life for this time is closed. Its region may have lost the
/// network, and another one can take the request.
const UNREACHABLE_AFTER: Duration = Duration::from_secs(1);

/// Idle connections to each instance.
const MAX_IDLE: usize = 256;

/// The budget for retries: a fifth of the requests of the last ten seconds. Two more per second let
/// a quiet edge retry at all.
const RETRY_SHARE: f32 = 0.2;
const RETRY_WINDOW: Duration = Duration::from_secs(10);
const RETRIES_PER_SECOND: u32 = 2;

/// The reason why there is no response.
#[derive(Debug, thiserror::Error)]
pub enum UpstreamError {
    /// The request did not arrive, so another instance can take it, whatever its method is.
    #[error("cannot connect to {address}")]
    Unreachable { address: String },
    /// The edge sent nothing, because the circuit breaker is open.
    #[error("{address} failed recently; the edge tries it again in a moment")]
    Broken { address: String },
    /// The edge sent nothing, because the instance has too many requests.
    #[error("{address} has too many requests")]
    Full { address: String },
    /// The instance may have executed the request.
    #[error("{address} sent no valid response; the time limit was {timeout:?}")]
    NoAnswer { address: String, timeout: Duration },
    #[error("the edge knows no instance of this service")]
    NoInstance,
}

/// Settings that protect the instances.
#[derive(Clone, Debug)]
pub struct Protection {
    breaker: BreakerSettings,
    /// Refuse requests that an instance cannot take.
    limits: Option<LimitSettings>,
    /// A response with 500 or 502 means that the instance fails.
    counts_errors: bool,
}

impl Default for Protection {
    fn default() -> Self {
        Self {
            breaker: BreakerSettings::default(),
            limits: Some(LIMITS),
            counts_errors: true,
        }
    }
}

impl Protection {
    /// For any application. Some of its pages may always fail, and the times of slow ones look like
    /// a queue. Their clients must not block the others.
    pub fn for_any_origin() -> Self {
        Self {
            limits: Some(LimitSettings {
                fewest: 128,
                ..LIMITS
            }),
            counts_errors: false,
            ..Self::default()
        }
    }

    /// Sends every request to the origin, whatever happened before.
    pub fn off() -> Self {
        let breaker = BreakerSettings {
            consecutive: u32::MAX,
            max_failed_percent: 101,
            ..BreakerSettings::default()
        };
        Self {
            breaker,
            limits: None,
            counts_errors: false,
        }
    }
}

#[derive(Clone)]
pub struct Upstream {
    client: Client<Connector, Body>,
    instances: Arc<Instances>,
    primary: Arc<OnceLock<Primary>>,
    /// That of this edge.
    region: Arc<OnceLock<Region>>,
    retries: Arc<TpsBudget>,
    /// Send the remaining time along, so that a service does not work for clients that have given
    /// up.
    sends_deadline: bool,
}

impl Upstream {
    /// Creates the client for the shop's own services.
    pub fn new(protection: Protection) -> Self {
        Self::over(
            service_connector().closing_after(UNREACHABLE_AFTER),
            protection,
        )
    }

    pub fn over(connector: Connector, protection: Protection) -> Self {
        let mut client = Client::builder(TokioExecutor::new());
        client
            .pool_timer(TokioTimer::new())
            .pool_idle_timeout(POOL_IDLE_TIMEOUT)
            .pool_max_idle_per_host(MAX_IDLE);
        Self {
            client: client.build(connector),
            sends_deadline: protection.limits.is_some(),
            instances: Arc::new(Instances::new(protection)),
            primary: Arc::default(),
            region: Arc::default(),
            retries: Arc::new(TpsBudget::new(
                RETRY_WINDOW,
                RETRIES_PER_SECOND,
                RETRY_SHARE,
            )),
        }
    }

    /// Lets requests for these instances wait for their turn if many come at once. Other instances
    /// refuse them.
    pub fn queue_for<'a>(&self, addresses: impl IntoIterator<Item = &'a String>) {
        let addresses: Vec<String> = addresses.into_iter().cloned().collect();
        keep_resolved(&addresses);
        self.instances.queue_for(&addresses);
    }

    /// Takes a retry from the budget. Returns false if there is none left.
    fn may_repeat(&self, why: &'static str) -> bool {
        let may = self.retries.withdraw();
        let name = if may {
            "edge_repeats_total"
        } else {
            "edge_repeats_refused_total"
        };
        metrics::counter!(name, "why" => why).increment(1);
        may
    }

    /// Sends a request and returns the response as soon as its head has arrived. The URI must be
    /// absolute. `timeout` limits the wait for the head after the last piece of the request's body.
    pub async fn send(
        &self,
        target: Target<'_>,
        mut request: Request<Body>,
        timeout: Duration,
    ) -> Result<Response<Incoming>, UpstreamError> {
        self.retries.deposit();
        let instance = self.instances.get(target.instance);
        let class = Class::of_request(request.method(), request.uri().path());
        let mut call = instance.start(class, request.uri().path(), target).await?;
        if self.sends_deadline {
            request.headers_mut().insert(DEADLINE, left_ms(timeout));
        }
        let (upload, request) = Upload::watch(request);
        let mut answer = self.client.request(request);
        let answered = upload.within(timeout, &mut answer).await;
        call.began = upload.last();
        match answered {
            Some(Ok(answer)) => {
                call.answered(answer.status());
                Ok(answer)
            }
            Some(Err(error)) => {
                // A client that does not send its whole body says nothing about the instance.
                if !upload::has_failed(&error) {
                    call.failed();
                }
                Err(failure(&error, &instance, timeout))
            }
            None => {
                if !upload.is_running() {
                    call.timed_out();
                }
                let address = target.instance.to_owned();
                Err(UpstreamError::NoAnswer { address, timeout })
            }
        }
    }
}

fn failure(error: &ClientError, instance: &Instance, timeout: Duration) -> UpstreamError {
    let address = instance.address().to_owned();
    if error.is_connect() {
        UpstreamError::Unreachable { address }
    } else {
        UpstreamError::NoAnswer { address, timeout }
    }
}

fn left_ms(timeout: Duration) -> HeaderValue {
    HeaderValue::from(u64::try_from(timeout.as_millis()).unwrap_or(u64::MAX))
}
