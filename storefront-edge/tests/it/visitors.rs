//! `--origin` with the default profile: no visitor gets the page of another one, although the
//! origin does not send `Cache-Control: private`.

use std::{
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use axum::{
    Router,
    extract::Request,
    response::{IntoResponse, Response},
};
use futures_util::future::join_all;
use http::{StatusCode, header};
use test_support::{Client, until};
use tokio::runtime::Runtime;

use crate::{
    conformance::{
        answer::{Answer, closes, ok, plain, status},
        date::date,
        play::{Stage, exchange},
        step::{Seen, Step, get, head},
    },
    scripted::Edge,
};

const ALICE: [(&str, &str); 2] = [
    ("Cookie", "session=alice"),
    ("Authorization", "Bearer alice"),
];

/// Ways to ask for a stored response.
const WAYS: [(&str, &str); 4] = [
    ("Accept", "*/*"),
    ("Cache-Control", "max-stale"),
    ("Cache-Control", "only-if-cached, max-stale=600"),
    ("Cookie", "session=mallory"),
];

/// Pages behind a login, with the headers that applications send.
fn pages() -> Vec<Answer> {
    vec![
        plain().with("ETag", "\"a\""),
        plain().with("Last-Modified", date(-86_400)),
        ok("max-age=0").with("ETag", "\"a\""),
        ok("max-age=600"),
        ok("max-age=600, must-revalidate"),
        ok("max-age=600, stale-while-revalidate=600, stale-if-error=600"),
        plain().with("Expires", date(600)),
        ok("public, max-age=600").with("Set-Cookie", "session=alice"),
        ok("s-maxage=600, stale-if-error=600").with("Set-Cookie", "session=alice"),
    ]
}

async fn play(steps: impl IntoIterator<Item = Step>) {
    let stage = Stage::open_with(&[]).await;
    for step in steps {
        stage.step(step).await;
    }
}

fn as_alice(step: Step) -> Step {
    step.with(ALICE[0].0, ALICE[0].1)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_page_of_one_visitor_is_not_sent_to_another() {
    for page in pages() {
        for (name, value) in ALICE {
            let mut steps = vec![
                get()
                    .with(name, value)
                    .asks(page.clone().body("the page of alice")),
            ];
            steps.extend(WAYS.map(|(name, value)| {
                get()
                    .with(name, value)
                    .asks(ok("no-store").body("another page"))
            }));
            steps.push(get().fails_with(status(503)));
            steps.push(get().without_origin().fails_with(closes()));
            steps.push(
                get()
                    .with("Cache-Control", "max-stale")
                    .without_origin()
                    .fails_with(closes()),
            );
            play(steps).await;
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_part_of_one_visitors_page_is_not_sent_to_another() {
    let part = || {
        status(206)
            .with("Cache-Control", "max-age=600")
            .with("ETag", "\"a\"")
            .with("Content-Range", "bytes 0-4/9")
    };
    play([
        as_alice(get())
            .with("Range", "bytes=0-4")
            .asks(part().body("alice")),
        get().with("Range", "bytes=0-4").asks(part().body("other")),
    ])
    .await;
}

/// The origin may identify visitors without a cookie, for example by their address. So it must
/// validate each response without a lifetime.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_page_stored_for_its_validator_is_not_used_without_the_origin() {
    for page in [plain(), ok("max-age=0")].map(|page| page.with("ETag", "\"a\"")) {
        play([
            get().asks(page),
            get()
                .confirmed_by(status(304).with("ETag", "\"a\""))
                .origin_got("if-none-match", "\"a\""),
            get().fails_with(status(503)),
            get().without_origin().fails_with(closes()),
        ])
        .await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn fields_of_a_validation_for_one_visitor_are_not_sent_to_another() {
    // The response is already stale when it arrives, so the edge validates it for each request.
    let same = || status(304).with("ETag", "\"a\"").with("Age", "20");
    let of_alice = |answer: Answer| answer.with("X-Visitor", "alice");
    for page in ["max-age=10", "public, max-age=10"]
        .map(|said| ok(said).with("ETag", "\"a\"").with("Age", "20"))
    {
        play([
            get().asks(page),
            as_alice(get())
                .confirmed_by(of_alice(same()))
                .has("x-visitor", "alice"),
            get().confirmed_by(same()).lacks("x-visitor"),
            as_alice(head()).asks(of_alice(plain()).with("ETag", "\"a\"").body("answer 1")),
            get().confirmed_by(same()).lacks("x-visitor"),
        ])
        .await;
    }
}

/// An application that recognizes visitors by a cookie, and sends an `ETag` without
/// `Cache-Control`.
async fn account(request: Request) -> Response {
    let header = |name| {
        request
            .headers()
            .get(name)
            .map(|value| value.to_str().unwrap())
            .unwrap_or_default()
    };
    let visitor = header(header::COOKIE);
    let known = header(header::IF_NONE_MATCH);
    let etag = format!("\"{visitor}\"");
    let status = if known == etag {
        StatusCode::NOT_MODIFIED
    } else {
        StatusCode::OK
    };
    let body = if known == etag {
        String::new()
    } else {
        format!("the account of {visitor}")
    };
    (status, [(header::ETAG, etag)], body).into_response()
}

/// Starts the application in its own runtime, so that a test can stop it with all its connections.
fn start_application(port: u16) -> (u16, Runtime) {
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(1)
        .enable_all()
        .build()
        .unwrap();
    let listener = std::net::TcpListener::bind(("127.0.0.1", port)).unwrap();
    listener.set_nonblocking(true).unwrap();
    let port = listener.local_addr().unwrap().port();
    runtime.spawn(async move {
        let listener = tokio::net::TcpListener::from_std(listener).unwrap();
        axum::serve(listener, Router::new().fallback(account)).await
    });
    (port, runtime)
}

#[tokio::test(flavor = "multi_thread")]
async fn ten_visitors_get_only_their_own_pages_although_the_application_restarts() {
    let (port, mut application) = start_application(0);
    let edge = Edge::for_origin(&format!("http://127.0.0.1:{port}"), &[]).await;
    let pages = Arc::new(AtomicUsize::new(0));
    let errors = Arc::new(AtomicUsize::new(0));
    let mut visitors = tokio::task::JoinSet::new();
    for nth in 0..10 {
        let visitor = Client::clone(&edge).with_header("cookie", format!("session={nth}"));
        let pages = pages.clone();
        let errors = errors.clone();
        visitors.spawn(async move {
            for (name, value) in WAYS.iter().filter(|(name, _)| *name != "Cookie").cycle() {
                let response = visitor.get("/account").header(name, value).await;
                match response.status {
                    200 => {
                        assert_eq!(response.text, format!("the account of session={nth}"));
                        pages.fetch_add(1, Ordering::Relaxed);
                    }
                    status => {
                        assert!(matches!(status, 502..=504), "{status}");
                        errors.fetch_add(1, Ordering::Relaxed);
                    }
                }
            }
        });
    }
    let more = async |counter: &AtomicUsize| {
        let before = counter.load(Ordering::Relaxed);
        until("100 responses", async || {
            counter.load(Ordering::Relaxed) > before + 100
        })
        .await;
    };
    for _ in 0..3 {
        more(&pages).await;
        application.shutdown_background();
        more(&errors).await;
        application = start_application(port).1;
    }
    more(&pages).await;
    assert!(
        visitors.try_join_next().is_none(),
        "a visitor got a wrong response"
    );
    visitors.shutdown().await;
    application.shutdown_background();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn public_responses_and_those_to_anonymous_requests_are_reused() {
    play([
        as_alice(get())
            .at("/public")
            .asks(ok("public, max-age=600")),
        get().at("/public").cached(),
        as_alice(get()).at("/shared").asks(ok("s-maxage=600")),
        get().at("/shared").cached(),
        get().at("/plain").asks(ok("max-age=600")),
        as_alice(get()).at("/plain").cached(),
    ])
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn anonymous_visitors_share_a_request_although_another_visitor_got_an_own_page() {
    let stage = Stage::open_with(&[]).await;
    stage.step(as_alice(get()).asks(ok("max-age=600"))).await;
    stage.origin.will_say(vec![
        ok("max-age=600").after(Duration::from_millis(300));
        20
    ]);
    let request = format!("GET /t HTTP/1.1\r\nHost: {}\r\n\r\n", stage.address);
    join_all((0..20).map(|_| exchange(stage.address, request.as_bytes(), "GET"))).await;
    assert_eq!(stage.origin.received().len(), 2);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_visitor_cannot_change_a_page_that_others_get() {
    let is_empty = |seen: &Seen| {
        assert!(
            seen.received[0].content.bytes.is_empty(),
            "the origin got the body of a GET"
        )
    };
    play([
        get()
            .with("X-Forwarded-Host", "evil.example")
            .asks(ok("max-age=600"))
            .origin_lacks("x-forwarded-host"),
        get()
            .at("/scheme")
            .with("X-Forwarded-Scheme", "http")
            .asks(plain())
            .origin_lacks("x-forwarded-scheme"),
        get()
            .at("/method")
            .with("X-HTTP-Method-Override", "HEAD")
            .asks(plain())
            .origin_lacks("x-http-method-override"),
        get()
            .at("/body")
            .with("If-Match", "*")
            .content("title=evil")
            .asks(ok("max-age=600"))
            .check(is_empty),
        get()
            .at("/hop")
            .with("Connection", "X-Forwarded-Proto")
            .asks(plain())
            .origin_got("x-forwarded-proto", "http"),
        get()
            .at("/http")
            .with("X-Forwarded-Proto", "https")
            .asks(plain())
            .origin_got("x-forwarded-proto", "http")
            .lacks("strict-transport-security"),
    ])
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_origin_can_separate_its_responses_to_http_and_https() {
    let stage = Stage::open_with(&["--trusted-proxies", "127.0.0.1"]).await;
    let https = || get().with("X-Forwarded-Proto", "https");
    let redirect = status(301).with("Location", "https://shop.example/t");
    for step in [
        https().asks(ok("max-age=600").with("Vary", "X-Forwarded-Proto")),
        get().asks(redirect),
        https().cached(),
    ] {
        stage.step(step).await;
    }
}
