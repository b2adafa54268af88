//! Deadlines: a request states how long its caller waits, and the service responds by that time. A
//! read stops then, and a write continues (`writes.rs`).
//!
//! The header carries a duration and not a time of day, so clocks need not agree. Network latency
//! is not subtracted.

use std::{future::Future, time::Duration};

use axum::response::{IntoResponse, Response};
use futures_util::future::Either;
use http::{HeaderMap, Method};
use storefront_types::{Problem, ProblemType, messages};
use tokio::time::{Instant, timeout_at};

use crate::ProblemResponse;

/// Header with the remaining waiting time of the caller in milliseconds.
pub const DEADLINE_HEADER: &str = "x-deadline-ms";

/// A larger value counts as no deadline, because no request takes an hour.
const MAX_DEADLINE: Duration = Duration::from_secs(3_600);

tokio::task_local! {
    static DEADLINE: Instant;
}

/// Returns how long the caller of the current request still waits, or `None` if the request has no
/// deadline.
pub fn time_left() -> Option<Duration> {
    current().map(|at| at.saturating_duration_since(Instant::now()))
}

pub(crate) fn current() -> Option<Instant> {
    DEADLINE.try_with(|at| *at).ok()
}

/// Runs work with a deadline, or without one.
pub(crate) fn within<F: Future>(
    deadline: Option<Instant>,
    work: F,
) -> impl Future<Output = F::Output> {
    match deadline {
        Some(at) => Either::Left(DEADLINE.scope(at, work)),
        None => Either::Right(work),
    }
}

pub(crate) fn deadline_of(headers: &HeaderMap) -> Option<Duration> {
    let left = Duration::from_millis(headers.get(DEADLINE_HEADER)?.to_str().ok()?.parse().ok()?);
    (left <= MAX_DEADLINE).then_some(left)
}

/// Returns the response if it is ready before the deadline, else a problem document.
pub(crate) async fn respond_in_time(
    left: Option<Duration>,
    method: Method,
    work: impl Future<Output = Response>,
) -> Response {
    let Some(left) = left else { return work.await };
    if left.is_zero() {
        // The caller has already stopped waiting, so skip the work.
        metrics::counter!("http_requests_late_total", "when" => "before").increment(1);
        let detail = messages::expired_on_arrival();
        return ProblemResponse(Problem::new(ProblemType::Unavailable).detail(detail))
            .into_response();
    }
    let at = Instant::now() + left;
    timeout_at(at, within(Some(at), work))
        .await
        .unwrap_or_else(|_| {
            metrics::counter!("http_requests_late_total", "when" => "within").increment(1);
            let problem = if method.is_safe() {
                Problem::new(ProblemType::UpstreamTimeout)
                    .detail("the response was not ready before the caller's deadline")
            } else {
                Problem::new(ProblemType::UnknownOutcome).detail(messages::deadline_exceeded())
            };
            ProblemResponse(problem).into_response()
        })
}

#[cfg(test)]
mod tests {
    use http::{HeaderValue, StatusCode};

    use super::*;
    use crate::in_current_context;

    fn asked_for(left: &'static str) -> Option<Duration> {
        let mut headers = HeaderMap::new();
        headers.insert(DEADLINE_HEADER, HeaderValue::from_static(left));
        deadline_of(&headers)
    }

    async fn never() -> Response {
        std::future::pending().await
    }

    #[tokio::test]
    async fn work_stops_at_the_callers_deadline() {
        let status = async |left, method| {
            respond_in_time(asked_for(left), method, never())
                .await
                .status()
        };
        let began = Instant::now();
        assert_eq!(
            status("20", Method::POST).await,
            StatusCode::GATEWAY_TIMEOUT
        );
        assert!(began.elapsed() >= Duration::from_millis(20));
        assert_eq!(
            status("0", Method::POST).await,
            StatusCode::SERVICE_UNAVAILABLE
        );
        let answer = respond_in_time(asked_for("5"), Method::GET, never()).await;
        assert_eq!(answer.status(), StatusCode::GATEWAY_TIMEOUT);
        for nonsense in ["-1", "soon", "99999999999999999999", "3600001"] {
            let quick = async { StatusCode::OK.into_response() };
            assert_eq!(
                respond_in_time(asked_for(nonsense), Method::GET, quick)
                    .await
                    .status(),
                StatusCode::OK
            );
        }
    }

    #[tokio::test]
    async fn spawned_tasks_inherit_the_deadline() {
        let work = async {
            let spawned = tokio::spawn(in_current_context(async { time_left() }))
                .await
                .unwrap();
            assert!(
                spawned >= time_left()
                    && spawned.is_some_and(|left| left <= Duration::from_secs(60))
            );
            StatusCode::OK.into_response()
        };
        assert_eq!(
            respond_in_time(asked_for("60000"), Method::POST, work)
                .await
                .status(),
            StatusCode::OK
        );
        assert_eq!(time_left(), None);
    }
}
