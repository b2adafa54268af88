//! Executes a request with an `Idempotency-Key` once, and repeats its response.
//!
//! Responses can have secrets and personal data. PostgreSQL has only a hash of the key, and the
//! response encrypted under another one.

use std::{
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

use axum::{
    body::{Body, Bytes},
    extract::Request,
    middleware::Next,
    response::Response,
};
use http::HeaderMap;
use http_body_util::{BodyExt, Limited};
use hyper::body::Frame;
use serde::{Deserialize, Serialize};
use storefront_token::{Kind, Verifier, bearer};
use storefront_types::{Message, Problem, ProblemType};
use time::OffsetDateTime;
use tokio::time::{Instant, sleep};
use uuid::Uuid;

use super::{
    body::buffered,
    claims::{Claim, Taken},
    messages,
};
use crate::{
    Cipher, ProblemResponse, Staff,
    batch::Reply,
    database::{Attempt, Pool, error_response},
};

/// Longest wait for the response of a running attempt. The dashboard waits 15 s for a service.
const MAX_WAIT: Duration = Duration::from_secs(10);

const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Above the largest upload, a file of 1 GiB. A repeated body is hashed, and not kept.
const MAX_REPEATED_BYTES: usize = 2_000 * 1024 * 1024;

/// The hash of an optional `Idempotency-Key`. Any text is a key, because a client may send its own
/// kind with all requests.
pub fn key_hash(headers: &HeaderMap) -> Option<String> {
    let key = headers
        .get("idempotency-key")
        .filter(|key| !key.is_empty())?;
    Some(blake3::hash(key.as_bytes()).to_string())
}

#[derive(Clone)]
pub(super) struct Replays {
    pub(super) pool: Pool,
    pub(super) verifier: Verifier,
    pub(super) secret: [u8; 32],
}

impl Replays {
    /// `None` if nobody is signed in, which the handler refuses.
    fn caller(&self, request: &Request) -> Option<String> {
        if let Some(staff) = request.extensions().get::<Staff>() {
            let scope = staff.scope();
            let seller = scope.as_argument().unwrap_or_default();
            return Some(format!("{staff}:{seller}"));
        }
        let token = bearer(request.headers())?;
        let claims = self.verifier.verify(token, OffsetDateTime::now_utc());
        let claims = claims.ok().filter(|claims| claims.kind == Kind::Shopper)?;
        Some(format!("shopper:{}", claims.sub.uuid()))
    }

    pub(super) async fn run(
        &self,
        has_body: bool,
        is_resumable: bool,
        request: Request,
        next: Next,
    ) -> Result<Response, ProblemResponse> {
        let Some(key) = key_hash(request.headers()) else {
            return Ok(next.run(request).await);
        };
        let Some(caller) = self.caller(&request) else {
            return Ok(next.run(request).await);
        };
        let name = format!("{caller} {} {key}", request.uri().path());
        let cipher = Cipher::new(&self.secret, &name);
        let attempt = Attempt {
            request: blake3::derive_key("storefront idempotent request", name.as_bytes()),
            id: Uuid::new_v4(),
        };
        let (request, fingerprint) = Fingerprint::watch(request, has_body);
        let mut claim = Claim::new(self.pool.clone(), attempt);
        let began = Instant::now();
        loop {
            match claim.take().await.map_err(|error| outage(&error))? {
                Taken::Now => break,
                Taken::Running if began.elapsed() < MAX_WAIT => sleep(POLL_INTERVAL).await,
                Taken::Running => {
                    let problem = Problem::new(ProblemType::UnknownOutcome);
                    return Err(problem.detail(messages::still_running()).into());
                }
                Taken::Interrupted => return Err(reused(messages::response_lost())),
                Taken::Finished(sealed) => {
                    // This fails after a change of the service's secret.
                    let first = cipher.open(sealed);
                    let first = first.and_then(|text| serde_json::from_slice::<First>(&text).ok());
                    let first = first.ok_or_else(|| reused(messages::response_lost()))?;
                    return first.replay(request, &fingerprint).await;
                }
            }
        }

        let handler = next.run(request);
        // Outside the attempt, no commit is noted, so a retry after a failure runs the handler again.
        let response = if is_resumable {
            handler.await
        } else {
            attempt.run(handler).await
        };
        if response.status().is_client_error() {
            if let Err(error) = claim.forget().await {
                tracing::warn!(%error, "cannot free the idempotency key of a refused request");
            }
            return Ok(response);
        }
        if !response.status().is_success() {
            return Ok(response);
        }
        let response = buffered(response).await?;
        let first = First {
            fingerprint: fingerprint.value(),
            response: response.clone().into(),
        };
        let text = serde_json::to_vec(&first).ok();
        let sealed = text
            .and_then(|text| cipher.seal(text))
            .ok_or(ProblemType::Internal)?;
        if let Err(error) = claim.finish(sealed).await {
            tracing::warn!(%error, "cannot store a response for its idempotency key");
        }
        Ok(response.map(Body::from))
    }
}

fn outage(error: &sqlx::Error) -> ProblemResponse {
    let detail = storefront_types::messages::database_unavailable();
    error_response(error, Problem::new(ProblemType::Unavailable).detail(detail))
}

fn reused(detail: Message) -> ProblemResponse {
    let problem = Problem::new(ProblemType::IdempotencyKeyReused);
    problem.detail(detail).into()
}

/// The hash of a request's query and body. It grows while the body is read, so an upload needs no
/// memory.
struct Fingerprint(Arc<Mutex<blake3::Hasher>>);

impl Fingerprint {
    fn watch(request: Request, has_body: bool) -> (Request, Self) {
        let mut hasher = blake3::Hasher::new();
        let query = request.uri().query().unwrap_or_default();
        hasher.update(query.as_bytes()).update(b"\n");
        let hasher = Arc::new(Mutex::new(hasher));
        let fingerprint = Self(Arc::clone(&hasher));
        // Such a handler reads no body, whatever the client sends.
        if !has_body {
            return (request, fingerprint);
        }
        let hash = move |frame: Frame<Bytes>| {
            if let Some(data) = frame.data_ref() {
                let mut hasher = hasher.lock().unwrap_or_else(PoisonError::into_inner);
                hasher.update(data);
            }
            frame
        };
        let request = request.map(|body| Body::new(body.map_frame(hash)));
        (request, fingerprint)
    }

    fn value(&self) -> String {
        let hasher = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        hasher.finalize().to_string()
    }
}

/// The request that has used a key.
#[derive(Serialize, Deserialize)]
struct First {
    fingerprint: String,
    response: Reply,
}

impl First {
    async fn replay(
        self,
        request: Request,
        fingerprint: &Fingerprint,
    ) -> Result<Response, ProblemResponse> {
        let mut body = Body::new(Limited::new(request.into_body(), MAX_REPEATED_BYTES));
        while let Some(frame) = body.frame().await {
            frame.map_err(|_| {
                Problem::new(ProblemType::InvalidRequest)
                    .detail("the connection ended before the end of the body")
            })?;
        }
        if fingerprint.value() != self.fingerprint {
            return Err(reused(messages::key_reused()));
        }
        let mut response = http::Response::builder().status(self.response.status);
        for (name, value) in self.response.headers {
            response = response.header(name, value);
        }
        let response = response.body(Body::from(self.response.body));
        Ok(response.map_err(|_| ProblemType::Internal)?)
    }
}
