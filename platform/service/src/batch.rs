//! Runs a request and then its follow-ups. So a caller in another region gets the result of a form
//! and the data of the next page with one round trip.

use std::{sync::Arc, time::Duration};

use axum::{
    Json, Router,
    body::{Body, to_bytes},
    extract::State,
    routing::post,
};
use bytes::Bytes;
use futures_util::future::join_all;
use http::{HeaderMap, HeaderValue, Request, Response, header};
use serde::{Deserialize, Serialize};
use storefront_failover::Peers;
use storefront_types::{CallContext, Problem, ProblemType};
use tokio::time::timeout;
use tower::ServiceExt;

use crate::{Context, ProblemResponse, StrictJson, invalid_field, time_left, with_request_context};

/// `POST` a [`Batch`] here. The response is [`Replies`], whatever their statuses are.
pub const BATCH_PATH: &str = "/internal/v1/batch";

/// The account's page has six.
const MAX_FOLLOW_UPS: usize = 16;

/// Size limit of a batch, and of each response in it.
const MAX_BYTES: usize = 512 * 1024;

/// A slow follow-up must not hide that the first request has succeeded.
const FOLLOW_UP_LIMIT: Duration = Duration::from_millis(500);

/// A request with the headers of its batch.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Call {
    pub method: String,
    /// Path and query.
    pub target: String,
    /// JSON, or empty.
    pub body: String,
}

impl Call {
    pub fn get(target: impl Into<String>) -> Self {
        Self {
            method: "GET".to_owned(),
            target: target.into(),
            body: String::new(),
        }
    }

    pub fn post(target: &str, body: &impl Serialize) -> Self {
        Self {
            method: "POST".to_owned(),
            target: target.to_owned(),
            body: serde_json::to_string(body).unwrap_or_default(),
        }
    }

    fn request(&self, headers: &HeaderMap) -> http::Result<Request<Bytes>> {
        let request = Request::builder().method(&*self.method).uri(&self.target);
        let mut request = request.body(Bytes::from(self.body.clone()))?;
        request.headers_mut().clone_from(headers);
        Ok(request)
    }
}

#[derive(Debug, Serialize, Deserialize)]
pub struct Batch {
    pub first: Call,
    /// They run concurrently after `first`, also if it is refused.
    pub follow_ups: Vec<Call>,
    /// If the response to `first` has this header, its value is the bearer token of the follow-ups.
    pub token_header: String,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Reply {
    pub status: u16,
    pub headers: Vec<(String, String)>,
    pub body: String,
}

impl From<Response<Bytes>> for Reply {
    fn from(response: Response<Bytes>) -> Self {
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        let headers = response.headers().iter();
        let headers = headers.map(|(name, value)| (name.to_string(), text(value.as_bytes())));
        Self {
            status: response.status().as_u16(),
            headers: headers.collect(),
            body: text(response.body()),
        }
    }
}

#[derive(Debug, Serialize, Deserialize)]
pub struct Replies {
    pub first: Reply,
    /// `None` for one that is too slow or too large.
    pub follow_ups: Vec<Option<Reply>>,
}

struct Targets {
    own: Router,
    others: Vec<(&'static str, Peers)>,
}

/// Adds [`BATCH_PATH`]. `others` get the follow-ups whose targets have their prefix.
pub fn with_batches(routes: Router, others: Vec<(&'static str, Peers)>) -> Router {
    let own = with_request_context(routes.clone());
    let targets = Arc::new(Targets { own, others });
    routes.route(BATCH_PATH, post(run).with_state(targets))
}

impl Targets {
    async fn run_here(&self, request: Request<Bytes>) -> Option<Reply> {
        let Ok(response) = self.own.clone().oneshot(request.map(Body::from)).await;
        let (parts, body) = response.into_parts();
        let body = to_bytes(body, MAX_BYTES).await.ok()?;
        Some(Response::from_parts(parts, body).into())
    }

    async fn follow_up(&self, context: &CallContext, request: Request<Bytes>) -> Option<Reply> {
        let path = request.uri().path();
        let Some((_, peers)) = self.others.iter().find(|(of, _)| path.starts_with(of)) else {
            return self.run_here(request).await;
        };
        let response = peers.send(context, &request, false).await.ok()?;
        (response.body().len() <= MAX_BYTES).then(|| response.into())
    }
}

async fn run(
    State(targets): State<Arc<Targets>>,
    Context(context): Context,
    mut headers: HeaderMap,
    StrictJson(batch): StrictJson<Batch, MAX_BYTES>,
) -> Result<Json<Replies>, ProblemResponse> {
    for name in [
        header::CONTENT_LENGTH,
        header::ACCEPT_ENCODING,
        header::HOST,
    ] {
        headers.remove(name);
    }
    let first = batch.first.request(&headers);
    let first = first.map_err(|_| invalid_field("first", "send a valid method and target"))?;
    let first = targets.run_here(first).await.ok_or_else(|| {
        let detail = "the response is too large for a batch; look at the result before you repeat the request";
        Problem::new(ProblemType::UnknownOutcome).detail(detail)
    })?;
    let mut sent = first.headers.iter();
    if let Some((_, token)) = sent.find(|(name, _)| *name == batch.token_header)
        && let Ok(bearer) = HeaderValue::try_from(format!("Bearer {token}"))
    {
        headers.insert(header::AUTHORIZATION, bearer);
    }
    let limit = time_left().map_or(FOLLOW_UP_LIMIT, |left| FOLLOW_UP_LIMIT.min(left / 2));
    let requests = batch.follow_ups.iter().take(MAX_FOLLOW_UPS);
    let requests: Vec<_> = requests.map(|call| call.request(&headers)).collect();
    let follow_ups = requests.into_iter().map(|request| async {
        let reply = targets.follow_up(&context, request.ok()?);
        timeout(limit, reply).await.ok()?
    });
    let follow_ups = join_all(follow_ups).await;
    Ok(Json(Replies { first, follow_ups }))
}

#[cfg(test)]
mod tests {
    use axum::routing::get;
    use http::StatusCode;

    use super::*;

    async fn send(first: Call, follow_ups: Vec<Call>) -> Replies {
        let token = async |headers: HeaderMap| headers[header::AUTHORIZATION].as_bytes().to_vec();
        let routes = Router::new()
            .route("/sign-in", post(async || [("token", "new")]))
            .route("/refused", post(async || StatusCode::CONFLICT))
            .route("/token", get(token))
            .route("/slow", get(std::future::pending::<()>))
            .route("/large", get(async || "x".repeat(MAX_BYTES + 1)));
        let batch = Batch {
            first,
            follow_ups,
            token_header: "token".to_owned(),
        };
        let request = Request::post(BATCH_PATH)
            .header(header::CONTENT_TYPE, "application/json")
            .header(header::AUTHORIZATION, "Bearer old")
            .body(Body::from(serde_json::to_vec(&batch).unwrap()));
        let Ok(response) = with_batches(routes, Vec::new())
            .oneshot(request.unwrap())
            .await;
        serde_json::from_slice(&to_bytes(response.into_body(), MAX_BYTES).await.unwrap()).unwrap()
    }

    #[tokio::test]
    async fn follow_ups_use_the_session_that_the_first_request_leaves() {
        for (path, status, token) in [
            ("/sign-in", 200, "Bearer new"),
            ("/refused", 409, "Bearer old"),
        ] {
            let replies = send(Call::post(path, &()), vec![Call::get("/token")]).await;
            assert_eq!(replies.first.status, status);
            assert_eq!(replies.follow_ups[0].as_ref().unwrap().body, token);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_bad_follow_up_hides_no_other_response() {
        let follow_ups = ["/slow", "/large", "not a path", BATCH_PATH, "/token"].map(Call::get);
        let replies = send(Call::post("/sign-in", &()), follow_ups.into()).await;
        assert_eq!(replies.first.status, 200);
        let status = |reply: Option<Reply>| Some(reply?.status);
        let statuses = Vec::from_iter(replies.follow_ups.into_iter().map(status));
        assert_eq!(statuses, [None, None, None, Some(404), Some(200)]);
    }
}
