//! Shoppers end their sessions, and no forged token opens one.

use reqwest::Method;
use serde_json::json;
use storefront_token::{Claims, testing::TestKeys};
use test_support::Reply;
use time::{Duration, OffsetDateTime};
use uuid::Uuid;

use super::running::Running;

/// Asks the instance of another region.
async fn renewal(running: &Running, token: &str) -> Reply {
    let path = "/internal/v1/sessions/renew";
    let request = running.us.request(Method::POST, path);
    request.token(token).await
}

async fn renew(running: &Running, token: &str) -> u16 {
    renewal(running, token).await.status
}

fn session_token(reply: Reply) -> String {
    let answer = reply.expect(200).json();
    answer["session_token"].as_str().unwrap().to_owned()
}

/// Signs in from a browser that has this token. Returns the new one.
async fn sign_in_with(running: &Running, token: &str, email: &str) -> String {
    let browser = running.eu.with_token(token).with_header("client", "1");
    let mut proof = json!({"email": email});
    browser.post("/v1/sign-in/start", &proof).await.expect(202);
    proof["code"] = running.code(email, 1).await.into();
    session_token(browser.post("/v1/sign-in/verify", &proof).await)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_session_names_its_verified_guest_for_48_hours() {
    let running = Running::start().await;
    let guest_token = running.guest_token();
    let guest = running.claims(&guest_token);
    let token = sign_in_with(&running, &guest_token, "ada@example.org").await;
    let ada = running.claims(&token);
    let now = OffsetDateTime::now_utc();
    assert_eq!(ada.recent_guest(now), Some(guest.sub));
    let renewed = running.claims(&session_token(renewal(&running, &token).await));
    assert_eq!(renewed.recent_guest(now), Some(guest.sub));

    for (hours, is_kept) in [(47, true), (49, false)] {
        let then = now - Duration::hours(hours);
        let old = Claims::of_shopper(ada.sub, ada.sid, &ada.home, then).with_guest(guest.sub, then);
        let expired = running.keys.shopper.sign(&old);
        let renewed = running.claims(&session_token(renewal(&running, &expired).await));
        assert_eq!(renewed.guest, old.guest.filter(|_| is_kept), "{hours}");
    }

    let forged = TestKeys::new().guest.sign(&guest);
    for (sent, email) in [(&forged, "bob@example.org"), (&token, "eve@example.org")] {
        let signed_in = sign_in_with(&running, sent, email).await;
        assert_eq!(running.claims(&signed_in).guest, None, "{email}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shopper_sees_and_ends_sessions() {
    let running = Running::start().await;
    let (_, first) = running.sign_in("ada@example.org", 1).await;
    let (_, second) = running.sign_in("ada@example.org", 2).await;
    let (_, stranger) = running.sign_in("bob@example.org", 1).await;
    let sessions = &second.read("/v1/sessions").await["items"];
    let other = sessions
        .as_array()
        .unwrap()
        .iter()
        .find(|session| session["is_current"] == false)
        .unwrap();
    assert_eq!(sessions.as_array().unwrap().len(), 2);
    let path = format!("/v1/sessions/{}", other["id"].as_str().unwrap());
    stranger.delete(&path).await.expect(404);
    assert_eq!(renew(&running, &first.token).await, 200);
    second.delete(&path).await.expect(204);
    assert_eq!(renew(&running, &first.token).await, 401);
    let ended = running.eu.read("/internal/v1/ended-sessions?after=0").await;
    assert_eq!(
        ended["items"][0]["session_id"], other["id"],
        "edges refuse the token"
    );

    let signed_out = second.request(Method::POST, "/v1/sign-out").await;
    signed_out.expect(204);
    assert_eq!(renew(&running, &second.token).await, 401);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_expired_token_continues_its_session_and_a_forged_one_opens_nothing() {
    let running = Running::start().await;
    let (user, ada) = running.sign_in("ada@example.org", 1).await;
    let current = ada.read("/v1/sessions").await["items"][0]["id"]
        .as_str()
        .unwrap()
        .parse::<Uuid>()
        .unwrap();
    let id = user["id"].as_str().unwrap().parse().unwrap();
    let home = "us".parse().unwrap();
    let old = Claims::of_shopper(
        id,
        current,
        &home,
        OffsetDateTime::now_utc() - Duration::days(10),
    );
    let expired = running.keys.shopper.sign(&old);
    let profile = |token: &str| running.eu.get("/v1/me").token(token);
    profile(&expired).await.expect(401);
    assert_eq!(renew(&running, &expired).await, 200);
    // The key of the edges signs only for guests.
    let forged = running.keys.guest.sign(&Claims::of_shopper(
        id,
        current,
        &home,
        OffsetDateTime::now_utc(),
    ));
    let fixed = running.keys.shopper.sign(&Claims::of_shopper(
        id,
        Uuid::new_v4(),
        &home,
        OffsetDateTime::now_utc(),
    ));
    for token in [forged.as_str(), &running.guest_token(), "", "a.b.c"] {
        assert_eq!(profile(token).await.status, 401, "{token}");
        assert_eq!(renew(&running, token).await, 401, "{token}");
    }
    assert_eq!(
        renew(&running, &fixed).await,
        401,
        "the session was never begun"
    );
}
