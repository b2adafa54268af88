//! Limits the requests to each endpoint and to the account, as Stripe does. <https://docs.stripe.com/rate-limits>

use std::{
    collections::HashMap,
    sync::{Arc, Mutex, PoisonError},
};

use axum::{
    Json,
    extract::{MatchedPath, Request, State},
    middleware::Next,
    response::{IntoResponse, Response},
};
use http::StatusCode;
use serde_json::json;

use super::store::now;

/// Stripe allows fewer searches than other requests.
const SEARCHES: u32 = 20;

/// An account gets 100 requests a second, and an endpoint 25.
const ACCOUNT_FACTOR: u32 = 4;
const ACCOUNT: &str = "account";

/// The requests to an endpoint in the current second.
#[derive(Clone, Copy, Default)]
struct Count {
    second: i64,
    requests: u32,
}

#[derive(Clone)]
pub(super) struct Limit {
    /// `None`: as many as the clients want.
    per_second: Option<u32>,
    counts: Arc<Mutex<HashMap<String, Count>>>,
}

impl Limit {
    pub(super) fn new(per_second: Option<u32>) -> Self {
        Self {
            per_second,
            counts: Arc::default(),
        }
    }

    fn is_over(&self, endpoint: String) -> bool {
        let Some(mut most) = self.per_second else {
            return false;
        };
        if endpoint.ends_with("/search") {
            most = most.min(SEARCHES);
        } else if endpoint == ACCOUNT {
            most = most.saturating_mul(ACCOUNT_FACTOR);
        }
        let second = now();
        let mut counts = self.counts.lock().unwrap_or_else(PoisonError::into_inner);
        let count = counts.entry(endpoint).or_default();
        if count.second != second {
            *count = Count {
                second,
                requests: 0,
            };
        }
        count.requests += 1;
        count.requests > most
    }
}

pub(super) async fn check(State(limit): State<Limit>, request: Request, next: Next) -> Response {
    let path = request.extensions().get::<MatchedPath>();
    let endpoint = format!(
        "{} {}",
        request.method(),
        path.map_or("", MatchedPath::as_str)
    );
    metrics::counter!("payment_sandbox_requests_total", "endpoint" => endpoint.clone())
        .increment(1);
    let reason = if limit.is_over(endpoint) {
        "endpoint-rate"
    } else if limit.is_over(ACCOUNT.to_owned()) {
        "global-rate"
    } else {
        return next.run(request).await;
    };
    let message = "Request rate limit exceeded. Send fewer requests, and repeat this one later.";
    let error = json!({"type": "invalid_request_error", "code": "rate_limit", "message": message});
    let headers = [("retry-after", "1"), ("stripe-rate-limited-reason", reason)];
    (
        StatusCode::TOO_MANY_REQUESTS,
        headers,
        Json(json!({"error": error})),
    )
        .into_response()
}
