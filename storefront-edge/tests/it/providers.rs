//! Sign-in with an account at another company.

use crate::scripted::{Edge, Scripted, catalog, plain};

const STATE: &str = "0b1f3c52-7c1d-4c57-9f3d-0d3b7a0f6c11";

#[tokio::test(flavor = "multi_thread")]
async fn only_the_browser_that_began_a_sign_in_can_finish_it() {
    let accounts = Scripted::start(|asked| async move {
        match asked.path.as_str() {
            "/v1/sign-in/oidc/club" => {
                plain(200, r#"{"url": "https://club.example/auth", "state": "0b1f3c52-7c1d-4c57-9f3d-0d3b7a0f6c11"}"#)
            }
            _ => plain(202, r#"{"email": "ada@example.org", "identity": "0b1f3c52-7c1d-4c57-9f3d-0d3b7a0f6c12"}"#),
        }
    })
    .await;
    let catalog = catalog(|_| async { plain(404, "") }).await;
    let edge = Edge::start(&catalog, &[], &[], &["--accounts", &accounts.address]).await;
    let begun = edge.get("/sign-in/with/club").await.expect(303);
    assert_eq!(begun.location(), "https://club.example/auth");
    let cookie = begun
        .header("set-cookie")
        .split(';')
        .next()
        .unwrap()
        .to_owned();

    let back = format!("/sign-in/with/club/return?state={STATE}&code=c&iss=x");
    let lasts = begun.header("set-cookie");
    assert!(
        lasts.ends_with("Max-Age=900"),
        "as long as `accounts` waits: {lasts}"
    );
    let stranger = edge.get(&back).await.expect(403);
    stranger.has("start the sign-in again");
    assert_eq!(
        accounts.times("/v1/sign-in/oidc/club/finish"),
        0,
        "an attacker's sign-in was finished in another browser"
    );
    let page = edge.get(&back).header("cookie", cookie).await;
    page.has("ada@example.org");
    page.has("0b1f3c52-7c1d-4c57-9f3d-0d3b7a0f6c12");

    // No address leads to another site.
    for path in [
        "/sign-in/with/%2F%2Fevil.example",
        "/sign-in/with/club?next=https://evil.example",
        "/sign-in?next=//evil.example",
    ] {
        let answer = edge.get(path).await;
        assert!(!answer.location().contains("evil"), "{path}");
    }
}
