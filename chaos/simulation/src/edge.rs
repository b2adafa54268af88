//! An edge: its real failover and retries, over a simulated network.

use std::{fmt, sync::Arc, time::Duration};

use futures_util::future::BoxFuture;
use http::StatusCode;
use orders_checkout::{Checkouts, Clock};
use storefront_edge_traffic::checkout_retries::{self, Unanswered};
use storefront_failover::{Failure, HasStatus, Reached, Repeat, Target, first_answer};
use tokio::time::timeout;

use crate::{
    faults::{INSTANCES, Kind, Region},
    shop::Shop,
};

/// The edge's timeout for a request that is no checkout.
const CART_TIMEOUT: Duration = Duration::from_secs(4);

/// A circuit breaker stays open for up to this time after its fault.
pub(crate) const BREAKER_MS: u64 = 2_000;

/// What an instance of `orders` does for a request that the edge got at a time.
pub(crate) type Handler<T> =
    Arc<dyn Fn(Checkouts, i64) -> BoxFuture<'static, (StatusCode, T)> + Send + Sync>;

pub(crate) struct Response<T> {
    pub(crate) status: StatusCode,
    pub(crate) body: T,
    pub(crate) region: Region,
}

impl<T> HasStatus for Response<T> {
    fn status(&self) -> StatusCode {
        self.status
    }
}

#[derive(Debug)]
struct NoResponse(Reached);

impl fmt::Display for NoResponse {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(to, "{:?}", self.0)
    }
}

impl Failure for NoResponse {
    fn reached(&self) -> Reached {
        self.0
    }
}

/// The home region comes first, and instances that failed recently last.
fn targets(shop: &Shop) -> Vec<Target<usize>> {
    let world = &shop.world;
    let now = world.elapsed();
    let is_open = |instance| {
        let failures = [Kind::Killed, Kind::Paused, Kind::Unreachable].map(|kind| kind(instance));
        let mut faults = world.faults.during(now.saturating_sub(BREAKER_MS), now);
        faults.any(|fault| failures.contains(&fault.kind) && fault.from + 1_000 < now)
            && world.percent(70)
    };
    let mut order = world.choose(&[[0, 1, 2], [1, 0, 2]]);
    order.sort_by_cached_key(|instance| is_open(*instance));
    let target = |instance| Target {
        instance,
        is_last_resort: false,
    };
    order.map(target).into()
}

/// `silence`: the edge gives up a paused instance after this time.
async fn ask<T: Send + 'static>(
    shop: &Shop,
    instance: usize,
    (limit, silence): (Duration, Duration),
    asked_at_ms: i64,
    handler: &Handler<T>,
) -> Result<Response<T>, NoResponse> {
    let world = &shop.world;
    let (process, checkouts) = shop.instance(instance);
    if process.is_dead() || world.has(Kind::Unreachable(instance)) {
        return Err(NoResponse(Reached::Unsent));
    }
    let handler = handler.clone();
    let running = process.clone();
    // The instance goes on without its client.
    let mut work = tokio::spawn(async move {
        running.runs().await;
        let response = handler(checkouts, asked_at_ms).await;
        running.runs().await;
        response
    });
    let step = Duration::from_millis(250);
    let mut silent = Duration::ZERO;
    for _ in 0..limit.as_millis() / step.as_millis() {
        let done = timeout(step, &mut work).await;
        if process.is_dead() || world.has(Kind::Unreachable(instance)) || silent >= silence {
            break;
        }
        if let Ok(done) = done {
            let (status, body) = done.unwrap();
            let region = INSTANCES[instance];
            return Ok(Response {
                status,
                body,
                region,
            });
        }
        silent += step * u32::from(world.has(Kind::Paused(instance)));
    }
    world.note(format_args!("  no response from instance {instance}"));
    Err(NoResponse(Reached::Unknown))
}

/// Sends a request that is no checkout.
pub(crate) async fn request<T: Send + 'static>(
    shop: &Shop,
    repeat: Repeat,
    handler: Handler<T>,
) -> Result<Response<T>, Unanswered> {
    let asked_at_ms = shop.world.now_ms();
    let limits = (CART_TIMEOUT, CART_TIMEOUT);
    let ask = |target: Target<usize>| ask(shop, target.instance, limits, asked_at_ms, &handler);
    let answer = first_answer(targets(shop), repeat, ask, || true).await;
    answer.unwrap().map_err(|error| match error.reached() {
        Reached::Unknown => Unanswered::Unknown,
        _ => Unanswered::Unsent,
    })
}

pub(crate) async fn checkout<T: Send + 'static>(
    shop: Arc<Shop>,
    handler: Handler<T>,
) -> Result<Response<T>, Unanswered> {
    let asked_at_ms = shop.world.now_ms();
    let silence = Duration::from_millis(shop.world.random(1_000..3_000));
    let ask = |target: Target<usize>, attempt: checkout_retries::Attempt| {
        let limits = (attempt.timeout, silence);
        ask(&shop, target.instance, limits, asked_at_ms, &handler)
    };
    checkout_retries::send(|| targets(&shop), ask).await
}
