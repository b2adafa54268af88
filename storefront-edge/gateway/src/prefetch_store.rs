//! Keeps prefetched answers in the region's Redis until the browser follows the redirect of its form.
//! Only the next request of that browser and session gets them. That page shows the state right after
//! the form, without what other devices have changed in the seconds since.

use std::{pin::pin, sync::Arc, time::Duration};

use axum::{
    extract::{Request, State},
    middleware::Next,
    response::Response,
};
use http::{Method, StatusCode};
use redis::{AsyncCommands, RedisResult, aio::ConnectionManager};
use storefront_edge_traffic::upstream::prefetch::{self, Prefetched};
use storefront_service::connect_redis;
use uuid::Uuid;

use crate::{cookies, session::Sessions};

/// Has the id of the answers.
const COOKIE: &str = "prefetched";

/// Less than the request that it saves.
const TIMEOUT: Duration = Duration::from_millis(100);

const KEPT_S: u8 = 5;

/// The account's page needs about 10 KiB.
const MAX_BYTES: usize = 256 * 1024;

/// Marks a response after which a script opens the next page.
#[derive(Clone, Copy)]
pub struct LeadsToPage;

pub struct PrefetchStore {
    redis: Option<ConnectionManager>,
    sessions: Arc<Sessions>,
}

fn key(id: Uuid, session: Option<Uuid>) -> String {
    format!("prefetched:{id}:{}", session.unwrap_or_default())
}

impl PrefetchStore {
    pub fn new(redis_url: Option<&str>, sessions: Arc<Sessions>) -> RedisResult<Self> {
        let redis = redis_url.map(|url| connect_redis(url, TIMEOUT));
        let redis = redis.transpose()?;
        Ok(Self { redis, sessions })
    }

    async fn keep(&self, session: Option<Uuid>, answers: &Prefetched) -> Option<Uuid> {
        let mut redis = self.redis.clone()?;
        let json = serde_json::to_vec(answers).ok();
        let json = json.filter(|json| json.len() <= MAX_BYTES)?;
        let id = Uuid::new_v4();
        let kept = redis.set_ex::<_, _, ()>(key(id, session), json, KEPT_S.into());
        let log = |error: &_| tracing::debug!(%error, "a page will read its data itself");
        kept.await.inspect_err(log).ok().map(|()| id)
    }

    async fn take(&self, id: Uuid, session: Option<Uuid>) -> Option<Prefetched> {
        let json: Option<Vec<u8>> = self.redis.clone()?.get_del(key(id, session)).await.ok()?;
        serde_json::from_slice(&json?).ok()
    }
}

/// Runs behind the middleware for sessions.
pub async fn with_prefetched(
    State(store): State<Arc<PrefetchStore>>,
    mut request: Request,
    next: Next,
) -> Response {
    let sent = cookies::get(request.headers(), COOKIE).and_then(|id| id.parse().ok());
    let session = store.sessions.of(request.headers()).map(|of| of.sid);
    let is_page = request.method() == Method::GET && !request.uri().path().starts_with("/v1/");
    let ready = match sent.filter(|_| is_page) {
        Some(id) => store.take(id, session).await.unwrap_or_default(),
        None => request.extensions_mut().remove().unwrap_or_default(),
    };
    let (mut response, left) = prefetch::scope(ready, pin!(next.run(request))).await;
    let leads_on = response.status() == StatusCode::SEE_OTHER
        || response.extensions().get::<LeadsToPage>().is_some();
    let kept = match leads_on && !left.is_empty() {
        true => {
            let session = store.sessions.begun_by(response.headers()).or(session);
            store.keep(session, &left).await
        }
        false => None,
    };
    let cookie = match (kept, sent) {
        (Some(id), _) => cookies::build(
            COOKIE,
            id.to_string(),
            time::Duration::seconds(KEPT_S.into()),
        ),
        (None, Some(_)) => cookies::build(COOKIE, "", time::Duration::ZERO),
        (None, None) => return response,
    };
    cookies::set(response.headers_mut(), cookie);
    response
}
