//! Shoppers end their sessions, and no forged token opens one.

use reqwest::Method;
use storefront_token::Claims;
use time::{Duration, OffsetDateTime};
use uuid::Uuid;

use super::running::Running;

/// Asks the instance of another region.
async fn renew(running: &Running, token: &str) -> u16 {
    let path = "/internal/v1/sessions/renew";
    let request = running.us.request(Method::POST, path);
    request.token(token).await.status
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
