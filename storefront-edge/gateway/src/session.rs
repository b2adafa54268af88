//! Sessions of shoppers. The edge verifies the token of a request, and issues the tokens of guests.
//!
//! `orders` gets the token only as `Authorization: Bearer`, whether it came that way or as a
//! cookie.

use std::{path::Path, pin::pin, sync::Arc};

use anyhow::Context;
use axum::{
    extract::{Request, State},
    middleware::Next,
    response::{IntoResponse, Response},
};
use http::{HeaderMap, HeaderValue, Method, StatusCode, header};
use orders_api::{NEW_SESSION_HEADER, SESSION_COOKIE, SESSION_TOKEN_HEADER, paths};
use storefront_edge_traffic::upstream::prefetch::{self, Call, Prefetched};
use storefront_service::ProblemResponse;
use storefront_token::{Claims, Kind, SigningKeys, Verifier, bearer};
use storefront_types::{Problem, ProblemType, Region, ShopperId};
use time::{Duration, OffsetDateTime};
use uuid::Uuid;

use crate::{
    accounts::{Accounts, Renewal},
    cookies,
};

/// Browsers keep the cookie for 30 days, as long as a guest's token is valid.
const COOKIE_MAX_AGE: Duration = Duration::days(30);

/// Requests that start a session if there is none. Codes for the sign-in belong to the browser that
/// asked for them, so that a stranger cannot use up the attempts of others.
const STARTS: [&str; 8] = [
    paths::CART_ADD,
    "/cart/add",
    "/cart/again",
    "/cart/fill",
    "/cart/pay",
    paths::REGISTER,
    accounts_api::paths::SIGN_IN_START,
    "/sign-in",
];

fn token_of(headers: &HeaderMap) -> Option<&str> {
    bearer(headers).or_else(|| cookies::get(headers, SESSION_COOKIE))
}

pub struct Sessions {
    key: SigningKeys,
    verifier: Verifier,
    /// New guests have their cart in the region of this edge.
    home: Region,
    accounts: Arc<Accounts>,
}

impl Sessions {
    pub fn open(
        key: &Path,
        public_keys: &Path,
        home: Region,
        accounts: Arc<Accounts>,
    ) -> anyhow::Result<Self> {
        let sessions = Self {
            key: SigningKeys::open(key)?,
            verifier: Verifier::open(public_keys)?,
            home,
            accounts,
        };
        let token = sessions
            .new_guest(OffsetDateTime::now_utc())
            .context("cannot sign a token")?;
        sessions
            .verifier
            .verify(&token, OffsetDateTime::now_utc())
            .with_context(|| {
                format!(
                    "{} does not contain the public key of {}; add it to the list",
                    public_keys.display(),
                    key.display()
                )
            })?;
        Ok(sessions)
    }

    /// The session of any request, also of one that has not passed [`with_session`].
    pub(crate) fn sent(&self, headers: &HeaderMap) -> Option<Uuid> {
        let claims = self
            .verifier
            .verify_signature(token_of(headers)?, OffsetDateTime::now_utc());
        Some(claims.ok()?.sid)
    }

    /// Returns whether a request without a session gets one.
    pub(crate) fn starts(method: &Method, path: &str) -> bool {
        *method == Method::POST && STARTS.contains(&path)
    }

    /// A secret that only the edges know.
    pub fn secret(&self) -> &[u8; 32] {
        self.key.secret()
    }

    fn new_guest(&self, now: OffsetDateTime) -> Option<String> {
        let claims = Claims::new_guest(&self.home, now);
        let claims = claims.inspect_err(
            |error| tracing::error!(%error, "no new session: the system has no randomness"),
        );
        Some(self.key.sign(&claims.ok()?))
    }

    /// A token for the guest that keeps the cart of an assistant. No client ever gets it.
    pub(crate) fn token_of_guest(&self, guest: Uuid, home: &Region) -> Option<String> {
        let claims = Claims {
            sub: ShopperId::new(guest),
            sid: guest,
            ..Claims::new_guest(home, OffsetDateTime::now_utc()).ok()?
        };
        Some(self.key.sign(&claims))
    }

    /// The session of a request that passed [`with_session`].
    pub fn of(&self, headers: &HeaderMap) -> Option<Arc<Claims>> {
        self.verifier
            .verify(bearer(headers)?, OffsetDateTime::now_utc())
            .ok()
    }

    /// Also true without a session.
    pub fn is_guest(&self, headers: &HeaderMap) -> bool {
        let claims = self.of(headers);
        claims.is_none_or(|claims| claims.kind != Kind::Shopper)
    }

    /// The session that a response of a service begins.
    pub(crate) fn begun_by(&self, response: &HeaderMap) -> Option<Uuid> {
        let token = response.get(SESSION_TOKEN_HEADER)?.to_str().ok()?;
        let claims = self.verifier.verify(token, OffsetDateTime::now_utc());
        Some(claims.ok()?.sid)
    }

    /// Puts a valid token into the request, or none. Returns the token if the client does not have
    /// it yet.
    async fn prepare(
        &self,
        method: &Method,
        path: &str,
        headers: &mut HeaderMap,
    ) -> Option<String> {
        let now = OffsetDateTime::now_utc();
        let sent = token_of(headers).map(str::to_owned);
        let (mut token, mut new) = match sent {
            Some(sent) => self.current(sent, now).await,
            None => (None, None),
        };
        if token.is_none() && Self::starts(method, path) {
            new = self.new_guest(now);
            token.clone_from(&new);
        }
        set(
            headers,
            header::AUTHORIZATION.as_str(),
            token.map(|token| format!("Bearer {token}")),
        );
        let registers = *method == Method::POST && path == paths::REGISTER;
        set(
            headers,
            NEW_SESSION_HEADER,
            if registers { self.new_guest(now) } else { None },
        );
        new
    }

    /// The token with which a session continues, if it does, and again if it is a new one.
    async fn current(&self, sent: String, now: OffsetDateTime) -> (Option<String>, Option<String>) {
        let Ok(claims) = self.verifier.verify_signature(&sent, now) else {
            return (None, None);
        };
        if self.accounts.has_ended(claims.sid) {
            return (None, None);
        }
        let is_valid = claims.exp > now.unix_timestamp();
        let new = if claims.needs_exchange(now) {
            let renewal = match is_valid {
                true => self.accounts.renew_early(&claims, &sent).await,
                false => self.accounts.renew(&sent).await,
            };
            match renewal {
                Renewal::Token(token) => Some(token),
                Renewal::Ended => return (None, None),
                Renewal::Later => None,
            }
        } else {
            claims
                .renewed(now)
                .filter(|_| is_valid)
                .map(|claims| self.key.sign(&claims))
        };
        (new.clone().or(is_valid.then_some(sent)), new)
    }
}

/// Sets a header, or removes it.
fn set(headers: &mut HeaderMap, name: &'static str, value: Option<String>) {
    headers.remove(name);
    if let Some(Ok(value)) = value.map(HeaderValue::try_from) {
        headers.insert(name, value);
    }
}

/// True if another site's page sent this request with the shopper's cookie.
fn from_other_site(method: &Method, headers: &HeaderMap) -> bool {
    let is_foreign = headers
        .get("sec-fetch-site")
        .is_some_and(|site| site == "cross-site" || site == "same-site");
    is_foreign
        && !method.is_safe()
        && bearer(headers).is_none()
        && cookies::get(headers, SESSION_COOKIE).is_some()
}

/// Removes the session cookie.
pub fn without_session(mut response: Response) -> Response {
    let removal = cookies::build(SESSION_COOKIE, "", Duration::ZERO);
    cookies::set(response.headers_mut(), removal);
    response
}

/// What the page at a path reads. The renewal of an expired token prefetches it.
pub type PageCalls = fn(&str) -> Vec<Call>;

/// Runs in front of all routes whose responses are for one shopper.
pub async fn with_session(
    State((sessions, page_calls)): State<(Arc<Sessions>, PageCalls)>,
    mut request: Request,
    next: Next,
) -> Response {
    if from_other_site(request.method(), request.headers()) {
        let detail = "a page of another site sent this request with the shopper's cookie";
        return ProblemResponse(Problem::new(ProblemType::Forbidden).detail(detail))
            .into_response();
    }
    let method = request.method().clone();
    let path = request.uri().path().to_owned();
    let prepared = async {
        if method == Method::GET {
            prefetch::after_next_call(page_calls(&path));
        }
        sessions
            .prepare(&method, &path, request.headers_mut())
            .await
    };
    let (new, prefetched) = prefetch::scope(Prefetched::default(), pin!(prepared)).await;
    if !prefetched.is_empty() {
        request.extensions_mut().insert(prefetched);
    }
    let mut response = next.run(request).await;
    // A session belongs to one region. Without it, the client can start one in a region that works.
    let new = new.filter(|_| response.status() != StatusCode::SERVICE_UNAVAILABLE);
    let headers = response.headers_mut();
    if cookies::is_removed(headers, SESSION_COOKIE) {
        return response;
    }
    // After a registration, `orders` names the token of the new account.
    let from_orders = headers
        .get(SESSION_TOKEN_HEADER)
        .and_then(|token| token.to_str().ok())
        .map(str::to_owned);
    if let Some(token) = from_orders.or(new) {
        cookies::set(
            headers,
            cookies::build(SESSION_COOKIE, &token, COOKIE_MAX_AGE),
        );
        set(headers, SESSION_TOKEN_HEADER, Some(token));
        headers.insert(
            header::CACHE_CONTROL,
            HeaderValue::from_static("private, no-store"),
        );
    }
    response
}

#[cfg(test)]
mod tests {
    use clap::{Arg, Args, Command, FromArgMatches};
    use http::HeaderName;
    use storefront_edge_traffic::{
        attempt_limiter::AttemptLimiter,
        limits::ProtectArgs,
        upstream::{Protection, Upstream},
    };

    use super::*;

    const DAY: time::Duration = time::Duration::DAY;

    fn headers(pairs: &[(&'static str, &str)]) -> HeaderMap {
        let pair = |(name, value): &(&'static str, &str)| {
            (HeaderName::from_static(name), value.parse().unwrap())
        };
        pairs.iter().map(pair).collect()
    }

    fn sessions() -> Sessions {
        let folder = tempfile::tempdir().unwrap();
        storefront_token::testing::TestKeys::new().write(folder.path());
        let private = folder.path().join("guest-keys");
        let public = folder.path().join("token-keys");
        let verifier = Verifier::open(&public).unwrap();
        let flags = ProtectArgs::augment_args(Command::new("edge").arg(Arg::new("origin")));
        let limits = ProtectArgs::from_arg_matches(&flags.get_matches_from(["edge"])).unwrap();
        let attempt_limiter = AttemptLimiter::new(&limits, 3, verifier).unwrap();
        let upstream = Upstream::new(Protection::default());
        let accounts = Accounts::new(upstream, Vec::new(), Arc::new(attempt_limiter));
        Sessions::open(&private, &public, "eu".parse().unwrap(), Arc::new(accounts)).unwrap()
    }

    #[tokio::test]
    async fn a_valid_token_is_forwarded_and_an_old_one_is_renewed() {
        let sessions = sessions();
        let now = OffsetDateTime::now_utc();
        let token = |age| {
            sessions
                .key
                .sign(&Claims::new_guest(&"us".parse().unwrap(), now - age).unwrap())
        };
        for (age, is_renewed) in [(DAY / 2, false), (2 * DAY, true)] {
            let token = token(age);
            for (name, value) in [
                ("cookie", format!("theme=dark; session={token}")),
                ("authorization", format!("bearer {token}")),
            ] {
                let mut headers = headers(&[(name, &value)]);
                let new = sessions
                    .prepare(&Method::GET, paths::CART, &mut headers)
                    .await;
                assert_eq!(new.is_some(), is_renewed, "{age}");
                assert_eq!(bearer(&headers), Some(new.as_deref().unwrap_or(&token)));
                assert_eq!(
                    sessions.of(&headers).unwrap().home.as_str(),
                    "us",
                    "the cart stays in its region"
                );
            }
        }
    }

    #[tokio::test]
    async fn only_requests_that_need_a_session_start_one() {
        let sessions = sessions();
        let expired = sessions.key.sign(
            &Claims::new_guest(&"us".parse().unwrap(), OffsetDateTime::now_utc() - 31 * DAY)
                .unwrap(),
        );
        for sent in ["", "eu_x", &expired] {
            let begin = async |method: &Method, path| {
                let mut headers = headers(&[
                    ("authorization", &format!("Bearer {sent}")),
                    (NEW_SESSION_HEADER, "forged"),
                ]);
                let new = sessions.prepare(method, path, &mut headers).await;
                assert_eq!(new.as_deref(), bearer(&headers));
                (
                    new.is_some(),
                    headers
                        .get(NEW_SESSION_HEADER)
                        .map(|token| token != "forged"),
                )
            };
            assert_eq!(begin(&Method::POST, paths::CART_ADD).await, (true, None));
            assert_eq!(
                begin(&Method::POST, paths::REGISTER).await,
                (true, Some(true))
            );
            assert_eq!(begin(&Method::GET, paths::REGISTER).await, (false, None));
            assert_eq!(begin(&Method::POST, paths::CHECKOUT).await, (false, None));
        }
    }

    #[test]
    fn other_sites_cannot_use_the_shoppers_cookie() {
        let cookie = ("cookie", "session=eu_x");
        let cross = ("sec-fetch-site", "cross-site");
        assert!(from_other_site(&Method::POST, &headers(&[cookie, cross])));
        assert!(!from_other_site(&Method::GET, &headers(&[cookie, cross])));
        assert!(!from_other_site(
            &Method::POST,
            &headers(&[cookie, ("sec-fetch-site", "same-origin")])
        ));
        assert!(
            !from_other_site(&Method::POST, &headers(&[cookie])),
            "a program with a cookie jar"
        );
        assert!(!from_other_site(
            &Method::POST,
            &headers(&[cookie, cross, ("authorization", "Bearer eu_x")])
        ));
    }
}
