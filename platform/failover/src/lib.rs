//! Sends a request to one instance after the other until one answers. It decides whether a request
//! may be repeated, for the edge and for all services whose instances are equal.
//!
//! Probes feed a circuit breaker for each instance, and fetch its [`Report`]. The reports also give
//! the shop's [`problems`](fn@problems).
//!
//! The nodes of the inventory are not equal: only the leader takes commands, and during an election
//! none does. So its client waits for the next leader instead (`inventory-raft/api`).

mod breaker;
mod health;
mod overview;
mod peers;
mod probe;
mod problem;
mod problems;
mod report;

use std::sync::Arc;

use http::{Method, Response, StatusCode};

pub use breaker::{BreakerSettings, Outcome, State};
pub use health::{Attempt, Health};
pub use overview::{Expiry, Overview, RegionOverview, is_drained};
pub use peers::{PeerError, Peers};
pub use probe::{PROBE_OFTEN, PROBE_RARELY, Primary, probe_instance};
pub use problem::ShopProblem;
pub use problems::problems;
pub use report::{DatabaseReport, Distances, REPORT_PATH, Report, Standby, primary_region};

/// What an instance may have done before another one gets the same request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Repeat {
    /// Nothing. For changes.
    IfUnsent,
    /// Anything, if there is no answer. For requests that have an effect only once.
    IfUnanswered,
    /// Anything, also if it has answered with a server error. For reads.
    UntilSuccess,
}

impl Repeat {
    /// For a request without an idempotency key.
    pub fn of(method: &Method) -> Self {
        if method.is_safe() {
            Self::UntilSuccess
        } else {
            Self::IfUnsent
        }
    }
}

/// An instance, and how to treat it. `I` identifies it to the caller.
#[derive(Clone, Copy, Debug)]
pub struct Target<I> {
    pub instance: I,
    /// All instances look bad, so try this one in spite of its circuit breaker.
    pub is_last_resort: bool,
}

impl<I: Copy> Target<I> {
    /// Returns the instances in the order in which they get a request: the preferred ones first,
    /// and those that failed recently last.
    pub fn in_order(
        instances: impl IntoIterator<Item = I>,
        health: impl Fn(I) -> Arc<Health>,
    ) -> Vec<Self> {
        let mut order: Vec<I> = instances.into_iter().collect();
        let is_last_resort = order.iter().all(|instance| health(*instance).looks_bad());
        order.sort_by_cached_key(|instance| health(*instance).is_open());
        let target = |instance| Self {
            instance,
            is_last_resort,
        };
        order.into_iter().map(target).collect()
    }
}

pub trait HasStatus {
    fn status(&self) -> StatusCode;
}

impl<B> HasStatus for Response<B> {
    fn status(&self) -> StatusCode {
        self.status()
    }
}

/// How far a request came that got no answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reached {
    /// Nothing was sent, because the instance failed recently.
    Skipped,
    /// Nothing was sent, because the instance has too many requests. The others would only get the
    /// overload, too.
    Overloaded,
    /// The request did not arrive.
    Unsent,
    /// The instance may have executed the request.
    Unknown,
}

pub trait Failure: std::fmt::Display {
    fn reached(&self) -> Reached;
}

/// The result that says most about what has happened wins: an error of the service, then an
/// unknown outcome, then a request that nobody got.
fn weight<T, E: Failure>(result: &Result<T, E>) -> u8 {
    match result {
        Ok(_) => 2,
        Err(error) if error.reached() == Reached::Unknown => 1,
        Err(_) => 0,
    }
}

/// Calls `ask` for each instance until there is an answer. Before a request that was sent goes to
/// another instance, `may_repeat` can refuse that. Returns `None` if there is no instance.
pub async fn first_answer<I, T, E, F>(
    targets: Vec<Target<I>>,
    repeat: Repeat,
    mut ask: impl FnMut(Target<I>) -> F,
    may_repeat: impl Fn() -> bool,
) -> Option<Result<T, E>>
where
    T: HasStatus,
    E: Failure,
    F: Future<Output = Result<T, E>>,
{
    let mut failed = None;
    let mut attempts = targets.into_iter().peekable();
    while let Some(target) = attempts.next() {
        let result = ask(target).await;
        let was_sent = match &result {
            Ok(_) if repeat != Repeat::UntilSuccess => return Some(result),
            Ok(answer) if !answer.status().is_server_error() => return Some(result),
            Ok(_) => true,
            Err(error) => match error.reached() {
                Reached::Skipped => false,
                Reached::Overloaded => return Some(result),
                Reached::Unknown if repeat == Repeat::IfUnsent => return Some(result),
                Reached::Unsent | Reached::Unknown => true,
            },
        };
        if let Err(error) = &result {
            tracing::debug!(%error, "an instance gave no answer");
        }
        if failed
            .as_ref()
            .is_none_or(|failed| weight(&result) > weight(failed))
        {
            failed = Some(result);
        }
        // A request that is safe to repeat, and worth it, needs no budget.
        let is_free = !was_sent || repeat == Repeat::IfUnanswered;
        if attempts.peek().is_some() && !is_free && !may_repeat() {
            break;
        }
    }
    failed
}
