//! A form that the shop cannot save comes back with its text, and says why.

use axum::{Json, response::IntoResponse};
use http::StatusCode;
use serde_json::{Value, json};
use storefront_types::{Problem, ProblemType};
use test_support::Client;

use super::scripted::{Edge, Scripted, catalog};

/// An edge whose services refuse everything with one status.
async fn refusing(status: u16) -> Edge {
    let problem = json!({"type": "about:blank", "title": "", "status": status});
    refusing_with(status, problem).await
}

async fn refusing_with(status: u16, problem: Value) -> Edge {
    let refuse = move |_| {
        let answer = (StatusCode::from_u16(status).unwrap(), Json(problem.clone()));
        async move { answer.into_response() }
    };
    let catalog = catalog(refuse.clone()).await;
    let others = Scripted::start(refuse).await;

    let flags = [
        "--accounts",
        &others.address,
        "--notifications",
        &others.address,
    ];
    Edge::start(&catalog, &[], &[], &flags).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_form_keeps_its_text_after_a_sign_out_a_limit_and_an_outage() {
    let forms = [
        ("/products/lamp/review", "stars=4&author=Ann&text=precious"),
        ("/account/addresses", "country=NO&name=Ann&line1=precious"),
        ("/newsletter", "email=precious%40example.org"),
        (
            "/stock-alerts",
            "sku=LAMP&handle=lamp&email=precious%40example.org",
        ),
    ];
    for (status, reason) in [
        (401, "you are no longer signed in"),
        (429, "you sent many forms"),
        (503, "part of our shop is not responding"),
    ] {
        let edge = refusing(status).await;
        for (path, form) in forms {
            let answer = edge.encoded_form(path, form).await;
            assert_eq!(answer.status, status, "{path}");
            assert!(answer.text.contains(reason), "{path}, {status}: {answer}");
            assert!(
                answer.text.contains("precious"),
                "{path}, {status}: {answer}"
            );
            assert!(
                !answer.text.contains("aria-invalid"),
                "{path}, {status}: {answer}"
            );
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_vote_for_the_own_review_leads_back_to_the_reviews() {
    let edge = refusing(404).await;
    let path = "/reviews/01910000-0000-7000-8000-000000000001/helpful";
    let answer = edge.encoded_form(path, "handle=lamp").await;
    assert_eq!(answer.location(), "/products/lamp/reviews#not-counted");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_full_list_says_so_instead_of_thanking() {
    let problem = Problem::new(ProblemType::Forbidden);
    let edge = refusing_with(403, json!(problem)).await;
    let form = "sku=LAMP&handle=lamp&email=ann%40example.org";
    let page = edge.encoded_form("/stock-alerts", form).await;
    page.has("already has alerts for 100 products");
    assert!(!page.text.contains("We will notify"), "{page}");

    let wishes: Vec<String> = (1..=50).map(|nth| format!("{nth:032}")).collect();
    let cookie = format!("wishes={}", wishes.join("."));
    let browser = Client::new(&edge.base).with_header("cookie", cookie);
    let wish = [("product", "01910000-0000-7000-8000-000000000051")];
    let answer = browser.follow(browser.form("/wish-list", wish)).await;
    assert_eq!(answer.url.query(), Some("full=1"));
}

/// The service takes five seconds.
mod nightly {
    use std::time::Duration;

    use crate::scripted::{Edge, Scripted, catalog, plain};

    #[tokio::test(flavor = "multi_thread")]
    async fn a_sign_in_far_from_postgresql_has_enough_time() {
        let catalog = catalog(|_| async { plain(404, "") }).await;
        let accounts = Scripted::start(|_| async {
            tokio::time::sleep(Duration::from_secs(5)).await;
            plain(200, "{}")
        })
        .await;
        let edge = Edge::start(&catalog, &[], &[], &["--accounts", &accounts.address]).await;
        let form = "contact=ann%40example.org&code=123456";
        let answer = edge.encoded_form("/sign-in/code", form).await;
        assert_eq!(answer.status, 303);
    }
}
