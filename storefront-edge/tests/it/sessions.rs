//! Session tokens: the edge issues, verifies and renews them, and `orders` gets nothing else.

use std::sync::LazyLock;

use axum::response::{IntoResponse, Response};
use http::Method;
use orders_api::{NEW_SESSION_HEADER, SESSION_TOKEN_HEADER, paths};
use storefront_token::{Claims, Permission, Verifier, bearer, testing::TestKeys};
use test_support::Request;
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

fn add_line(edge: &Edge) -> Request {
    edge.request(Method::POST, paths::CART_ADD).body("{}")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_first_line_starts_a_session_that_browsers_and_programs_can_keep() {
    let (orders, edge) = shop().await;
    let reply = add_line(&edge)
        .header("cookie", "theme=dark; session=eu_old")
        .await;
    let token = reply.header(SESSION_TOKEN_HEADER);
    assert_eq!(claims(token).home.as_str(), "eu");
    let cookie = format!("session={token}; HttpOnly; SameSite=Lax; Path=/; Max-Age=2592000");
    assert_eq!(reply.header("set-cookie"), &*cookie);
    assert_eq!(reply.header("cache-control"), "private, no-store");
    let asked = orders.asked(paths::CART_ADD).remove(0);
    assert_eq!(bearer(&asked.headers), Some(token));
    assert_eq!(asked.header("cookie"), "");
    // The next request has a session, and gets no other one.
    for session in [
        ("cookie", format!("session={token}")),
        ("authorization", format!("Bearer {token}")),
    ] {
        let reply = add_line(&edge).header(session.0, &session.1).await;
        assert!(
            !reply.headers.contains_key("set-cookie")
                && !reply.headers.contains_key(SESSION_TOKEN_HEADER),
            "{:?}",
            reply.headers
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
    let reply = add_line(&edge).await.expect(503);
    assert!(
        !reply.headers.contains_key("set-cookie")
            && !reply.headers.contains_key(SESSION_TOKEN_HEADER),
        "{:?}",
        reply.headers
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn an_old_token_is_renewed_and_an_expired_one_is_not_forwarded() {
    let (orders, edge) = shop().await;
    let old = token_of_age("eu", Duration::days(2));
    let reply = edge.get(paths::CART).token(&old).await;
    let renewed = claims(reply.header(SESSION_TOKEN_HEADER));
    assert_eq!(renewed.sub, claims(&old).sub);
    assert_eq!(renewed.sid, claims(&old).sid);
    assert!(
        !edge
            .get("/v1/products/lamp")
            .token(&old)
            .await
            .headers
            .contains_key(SESSION_TOKEN_HEADER),
        "a cacheable response has a token"
    );
    let reply = edge
        .get(paths::CART)
        .token(token_of_age("eu", Duration::days(31)))
        .await;
    assert!(!reply.headers.contains_key(SESSION_TOKEN_HEADER));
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
    let reply = edge
        .request(Method::POST, paths::REGISTER)
        .body("{}")
        .token(&current)
        .header(NEW_SESSION_HEADER, "forged")
        .await;
    let new = reply.header(SESSION_TOKEN_HEADER);
    assert_ne!(claims(new).sub, claims(&current).sub);
    assert!(
        reply
            .header("set-cookie")
            .starts_with(&format!("session={new}; "))
    );
    assert_eq!(
        bearer(&orders.asked(paths::REGISTER)[0].headers),
        Some(&*current)
    );
    add_line(&edge).header(NEW_SESSION_HEADER, "forged").await;
    assert_eq!(
        orders.asked(paths::CART_ADD)[0].header(NEW_SESSION_HEADER),
        ""
    );
}
