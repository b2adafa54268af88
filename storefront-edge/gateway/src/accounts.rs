//! Calls to `accounts`, and the sessions that ended before their tokens expire.

use std::{
    collections::HashMap,
    sync::{Arc, PoisonError, RwLock},
    time::{Duration, Instant},
};

use accounts_api::{EndedSessions, REGION_HEADER, SHOP_PORT_HEADER, paths};
use bytes::Bytes;
use http::{HeaderMap, HeaderValue, Method, StatusCode, header};
use orders_api::SESSION_TOKEN_HEADER;
use quick_cache::sync::Cache;
use storefront_edge_traffic::{
    attempt_limiter::AttemptLimiter,
    service::Service,
    upstream::{Answer, Upstream},
};
use storefront_service::{
    background_context,
    jobs::{Job, Progress},
};
use storefront_token::Claims;
use storefront_types::{CallContext, Problem, Region};
use uuid::Uuid;

/// Longest wait for a new token. The shopper's request waits too, and the old token is still valid
/// for most of the time.
const RENEWAL_TIMEOUT: Duration = Duration::from_secs(1);

/// New tokens that wait for the next request of their sessions. They take about 5 MB.
const RENEWALS: usize = 10_000;

/// A sign-out works at every edge after this time.
const FOLLOW_INTERVAL: Duration = Duration::from_secs(2);

/// Tokens of shoppers are valid for a day.
const KEEP: Duration = Duration::from_secs(25 * 60 * 60);

/// Attempts to end a session while `accounts` is down, 10 s apart.
const SIGN_OUT_ATTEMPTS: u32 = 60;

#[derive(Default)]
struct Ended {
    last: i64,
    sessions: HashMap<Uuid, Instant>,
}

/// The result of a request for a new token.
#[derive(Clone)]
pub(crate) enum Renewal {
    Token(String),
    Ended,
    /// `accounts` has not answered.
    Later,
}

pub struct Accounts {
    service: Service,
    /// The region of this edge.
    region: Option<HeaderValue>,
    attempt_limiter: Arc<AttemptLimiter>,
    ended: RwLock<Ended>,
    /// By the session and the issue time of the old token.
    renewals: Cache<(Uuid, i64), Renewal>,
}

fn with_token(token: &str) -> HeaderMap {
    let value = HeaderValue::try_from(format!("Bearer {token}"));
    value
        .map(|value| HeaderMap::from_iter([(header::AUTHORIZATION, value)]))
        .unwrap_or_default()
}

impl Accounts {
    pub fn new(
        upstream: Upstream,
        addresses: Vec<String>,
        attempt_limiter: Arc<AttemptLimiter>,
    ) -> Self {
        let advice = "Accounts are not available now. You can buy without one, or try again in a few seconds.";
        Self {
            service: Service::new(upstream, addresses, advice),
            region: None,
            attempt_limiter,
            ended: RwLock::default(),
            renewals: Cache::new(RENEWALS),
        }
    }

    /// Prefers the instances at `beside_database`. New accounts still get their carts in `region`.
    pub fn seen_from(self, region: &Region, beside_database: &[String]) -> Self {
        Self {
            service: self.service.with_database_at(beside_database),
            region: HeaderValue::from_str(region.as_str()).ok(),
            ..self
        }
    }

    pub async fn ask(
        &self,
        context: &CallContext,
        target: (Method, &str),
        headers: &HeaderMap,
        body: Bytes,
    ) -> Result<Answer, Problem> {
        let asked = (&target.0.clone(), target.1);
        let mut sent = headers.clone();
        if let Some(region) = &self.region {
            sent.insert(REGION_HEADER, region.clone());
        }
        match self.service.shop_port() {
            Some(port) => sent.insert(SHOP_PORT_HEADER, port.into()),
            None => sent.remove(SHOP_PORT_HEADER),
        };
        let answer = self.service.ask(context, target, &sent, body);
        self.attempt_limiter.limit(asked, headers, answer).await
    }

    /// For a token that is still valid. Its request does not wait for another region, and a later one
    /// gets the result.
    pub(crate) async fn renew_early(self: &Arc<Self>, claims: &Claims, token: &str) -> Renewal {
        let key = (claims.sid, claims.iat);
        if let Some(renewal) = self.renewals.get(&key) {
            return renewal;
        }
        if !self.service.is_remote(paths::RENEW) {
            return self.renew(token).await;
        }
        self.renewals.insert(key, Renewal::Later);
        let accounts = self.clone();
        let token = token.to_owned();
        tokio::spawn(async move {
            match accounts.renew(&token).await {
                Renewal::Later => drop(accounts.renewals.remove(&key)),
                renewal => accounts.renewals.insert(key, renewal),
            }
        });
        Renewal::Later
    }

    pub(crate) async fn renew(&self, token: &str) -> Renewal {
        let context = background_context();
        let headers = with_token(token);
        let answer = self
            .service
            .ask_within(
                RENEWAL_TIMEOUT,
                &context,
                (Method::POST, paths::RENEW),
                &headers,
                Bytes::new(),
            )
            .await;
        match answer {
            Ok(answer) if answer.status == StatusCode::UNAUTHORIZED => Renewal::Ended,
            Ok(answer) => match answer
                .headers
                .get(SESSION_TOKEN_HEADER)
                .and_then(|token| token.to_str().ok())
            {
                Some(token) => Renewal::Token(token.to_owned()),
                None => Renewal::Later,
            },
            Err(_) => Renewal::Later,
        }
    }

    pub(crate) fn has_ended(&self, session: Uuid) -> bool {
        self.ended
            .read()
            .unwrap_or_else(PoisonError::into_inner)
            .sessions
            .contains_key(&session)
    }

    /// Ends a session at this edge at once, and at the others when `accounts` answers.
    pub(crate) async fn sign_out(&self, session: Uuid, token: &str) {
        self.ended
            .write()
            .unwrap_or_else(PoisonError::into_inner)
            .sessions
            .insert(session, Instant::now());
        for _ in 0..SIGN_OUT_ATTEMPTS {
            let context = background_context();
            let headers = with_token(token);
            if self
                .ask(
                    &context,
                    (Method::POST, paths::SIGN_OUT),
                    &headers,
                    Bytes::new(),
                )
                .await
                .is_ok_and(|a| !a.status.is_server_error())
            {
                return;
            }
            tokio::time::sleep(5 * FOLLOW_INTERVAL).await;
        }
        tracing::warn!(
            "a sign-out did not reach `accounts`; the token remains valid at other edges until it expires"
        );
    }

    /// Follows the list of ended sessions. Never ends.
    pub async fn follow(&self, job: Job) {
        let pass = || async {
            let is_complete = self
                .read_ended()
                .await
                .ok_or("no instance of `accounts` lists the ended sessions");
            is_complete.map(|is_complete| Progress::more_if(!is_complete))
        };
        job.every(FOLLOW_INTERVAL, pass).await;
    }

    /// Returns whether the list had no new entry. `None` if `accounts` does not answer.
    async fn read_ended(&self) -> Option<bool> {
        let last = self
            .ended
            .read()
            .unwrap_or_else(PoisonError::into_inner)
            .last;
        let context = background_context();
        let path = format!("{}?after={last}", paths::ENDED_SESSIONS);
        let answer = self
            .ask(
                &context,
                (Method::GET, &path),
                &HeaderMap::new(),
                Bytes::new(),
            )
            .await
            .ok()?;
        let new: EndedSessions = serde_json::from_slice(&answer.body).ok()?;
        let mut ended = self.ended.write().unwrap_or_else(PoisonError::into_inner);
        ended.sessions.retain(|_, since| since.elapsed() < KEEP);
        ended.last = new.items.last().map_or(last, |entry| entry.number);
        ended.sessions.extend(
            new.items
                .iter()
                .map(|entry| (entry.session_id, Instant::now())),
        );
        Some(new.items.is_empty())
    }
}
