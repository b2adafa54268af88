//! Session tokens: the edge issues, verifies and renews them, and `orders` gets nothing else.

use std::sync::LazyLock;

use axum::response::{IntoResponse, Response};
use http::{HeaderMap, StatusCode};
use orders_api::{NEW_SESSION_HEADER, SESSION_TOKEN_HEADER, paths};
use storefront_token::{Claims, Permission, Verifier, bearer, testing::TestKeys};
use time::{Duration, OffsetDateTime};

use crate::scripted::{Asked, Edge, Scripted, catalog, plain};

struct Keys {
    _folder: tempfile::TempDir,
    private: String,
    public: String,
    keys: TestKeys,
}

static KEYS: LazyLock<Keys> = LazyLock::new(|| {
    let folder = tempfile::tempdir().unwrap();
    let keys = TestKeys::new();
    keys.write(folder.path());
    let path = |name| folder.path().join(name).to_str().unwrap().to_owned();
    Keys {
        private: path("guest-keys"),
        public: path("token-keys"),
        _folder: folder,
        keys,
    }
});

/// The file with the public keys.
pub(crate) fn public_keys() -> &'static str {
    &KEYS.public
}

pub(crate) fn staff_token(permissions: &[Permission]) -> String {
    KEYS.keys.staff_token(permissions)
}

/// Flags of every edge that serves the shop.
pub(crate) fn flags() -> [&'static str; 4] {
    [
        "--guest-key-file",
        &KEYS.private,
        "--token-keys-file",
        &KEYS.public,
    ]
}

fn token_of_age(home: &str, age: Duration) -> String {
    let claims =
        Claims::new_guest(&home.parse().unwrap(), OffsetDateTime::now_utc() - age).unwrap();
    KEYS.keys.guest.sign(&claims)
}

/// A new guest who has the cart in this region.
pub(crate) fn token(home: &str) -> String {
    token_of_age(home, Duration::ZERO)
}

pub(crate) fn account_token(home: &str) -> String {
    let guest = claims(&token(home));
    let now = OffsetDateTime::now_utc();
    let claims = Claims::of_shopper(guest.sub, guest.sid, &guest.home, now);
    KEYS.keys.shopper.sign(&claims)
}

fn claims(token: &str) -> Claims {
    (*Verifier::open(KEYS.public.as_ref())
        .unwrap()
        .verify(token, OffsetDateTime::now_utc())
        .unwrap())
    .clone()
}

async fn shop() -> (Scripted, Edge) {
    let orders = Scripted::start(|_| async { plain(200, "{}") }).await;
    let edge = Edge::start(
        &catalog(|_: Asked| async { plain(404, "") }).await,
        &[&orders],
        &[],
        &[],
    )
    .await;
    (orders, edge)
}

async fn post(edge: &Edge, path: &str, headers: &[(&str, &str)]) -> (StatusCode, HeaderMap) {
    let mut request = edge.http.post(format!("{}{path}", edge.base)).body("{}");
    for (name, value) in headers {
        request = request.header(*name, *value);
    }
    let answer = request.send().await.unwrap();
    (answer.status(), answer.headers().clone())
}

fn text<'a>(headers: &'a HeaderMap, name: &str) -> &'a str {
    headers
        .get(name)
        .map_or("", |value| value.to_str().unwrap())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_first_line_starts_a_session_that_browsers_and_programs_can_keep() {
    let (orders, edge) = shop().await;
    let (_, headers) = post(
        &edge,
        paths::CART_ADD,
        &[("cookie", "theme=dark; session=eu_old")],
    )
    .await;
    let token = text(&headers, SESSION_TOKEN_HEADER);
    assert_eq!(claims(token).home.as_str(), "eu");
    let cookie = format!("session={token}; HttpOnly; SameSite=Lax; Path=/; Max-Age=2592000");
    assert_eq!(text(&headers, "set-cookie"), &*cookie);
    assert_eq!(text(&headers, "cache-control"), "private, no-store");
    let asked = orders.asked(paths::CART_ADD).remove(0);
    assert_eq!(bearer(&asked.headers), Some(token));
    assert_eq!(asked.header("cookie"), "");
    // The next request has a session, and gets no other one.
    for session in [
        ("cookie", format!("session={token}")),
        ("authorization", format!("Bearer {token}")),
    ] {
        let (_, headers) = post(&edge, paths::CART_ADD, &[(session.0, &session.1)]).await;
        assert!(
            !headers.contains_key("set-cookie") && !headers.contains_key(SESSION_TOKEN_HEADER),
            "{headers:?}"
        );
        assert_eq!(
            bearer(&orders.asked(paths::CART_ADD).pop().unwrap().headers),
            Some(token)
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_region_that_cannot_serve_starts_no_session() {
    let (orders, edge) = shop().await;
    orders.say(503, "{}");
    let (status, headers) = post(&edge, paths::CART_ADD, &[]).await;
    assert_eq!(status, 503);
    assert!(
        !headers.contains_key("set-cookie") && !headers.contains_key(SESSION_TOKEN_HEADER),
        "{headers:?}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn an_old_token_is_renewed_and_an_expired_one_is_not_forwarded() {
    let (orders, edge) = shop().await;
    let get = async |path: &str, token: &str| {
        edge.http
            .get(format!("{}{path}", edge.base))
            .bearer_auth(token)
            .send()
            .await
            .unwrap()
            .headers()
            .clone()
    };
    let old = token_of_age("eu", Duration::days(2));
    let headers = get(paths::CART, &old).await;
    let renewed = claims(text(&headers, SESSION_TOKEN_HEADER));
    assert_eq!(renewed.sub, claims(&old).sub);
    assert_eq!(renewed.sid, claims(&old).sid);
    assert!(
        !get("/v1/products/lamp", &old)
            .await
            .contains_key(SESSION_TOKEN_HEADER),
        "a cacheable response has a token"
    );
    let headers = get(paths::CART, &token_of_age("eu", Duration::days(31))).await;
    assert!(!headers.contains_key(SESSION_TOKEN_HEADER));
    assert_eq!(
        orders
            .asked(paths::CART)
            .pop()
            .unwrap()
            .header("authorization"),
        ""
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_registration_continues_with_the_token_that_orders_chooses() {
    let (orders, edge) = shop().await;
    // The session belongs to a shopper with another address.
    orders.answer(|asked: Asked| async move {
        let new = asked.header(NEW_SESSION_HEADER).to_owned();
        Response::into_response(([(SESSION_TOKEN_HEADER, new)], "{}").into_response())
    });
    let current = token("eu");
    let session = format!("Bearer {current}");
    let (_, headers) = post(
        &edge,
        paths::REGISTER,
        &[("authorization", &session), (NEW_SESSION_HEADER, "forged")],
    )
    .await;
    let new = text(&headers, SESSION_TOKEN_HEADER);
    assert_ne!(claims(new).sub, claims(&current).sub);
    assert!(text(&headers, "set-cookie").starts_with(&format!("session={new}; ")));
    assert_eq!(
        bearer(&orders.asked(paths::REGISTER)[0].headers),
        Some(&*current)
    );
    post(&edge, paths::CART_ADD, &[(NEW_SESSION_HEADER, "forged")]).await;
    assert_eq!(
        orders.asked(paths::CART_ADD)[0].header(NEW_SESSION_HEADER),
        ""
    );
}
