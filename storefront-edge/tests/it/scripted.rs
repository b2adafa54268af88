//! An edge in front of scripted services, which record their requests.

use std::{
    convert::Infallible,
    future::Future,
    ops::Deref,
    pin::Pin,
    sync::{Arc, Mutex},
    time::Duration,
};

use axum::{
    Json, Router,
    body::Body,
    extract::Request,
    response::{IntoResponse, Response},
    routing::get,
};
use clap::Parser;
use http::{HeaderMap, Method, StatusCode};
use storefront_edge::{Config, run};
use storefront_failover::{REPORT_PATH, Report};
use storefront_service::Listeners;
use test_support::{Client, Reply, eventually_within, until};
use tokio::{sync::broadcast, task::JoinHandle};
use tokio_stream::{Stream, StreamExt, wrappers::BroadcastStream};
use tokio_util::sync::CancellationToken;

use crate::sessions;

#[derive(Clone, Debug)]
pub(crate) struct Asked {
    /// Path and query.
    pub(crate) path: String,
    pub(crate) headers: HeaderMap,
}

impl Asked {
    pub(crate) fn header(&self, name: &str) -> &str {
        self.headers
            .get(name)
            .map_or("", |value| value.to_str().unwrap())
    }
}

type Answering = Pin<Box<dyn Future<Output = Response> + Send>>;
type Script = Arc<dyn Fn(Asked) -> Answering + Send + Sync>;

/// A service whose responses the test defines.
#[derive(Clone)]
pub(crate) struct Scripted {
    pub(crate) address: String,
    asked: Arc<Mutex<Vec<Asked>>>,
    script: Arc<Mutex<Script>>,
    /// `None`: probes get `404`.
    report: Arc<Mutex<Option<Report>>>,
    /// Probes wait while this is locked.
    pub(crate) probes: Arc<tokio::sync::Mutex<()>>,
}

impl Scripted {
    pub(crate) async fn start<F>(script: impl Fn(Asked) -> F + Send + Sync + 'static) -> Self
    where
        F: Future<Output = Response> + Send + 'static,
    {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let script: Script = Arc::new(move |asked| Box::pin(script(asked)));
        let service = Self {
            address,
            asked: Arc::default(),
            script: Arc::new(Mutex::new(script)),
            report: Arc::default(),
            probes: Arc::default(),
        };
        let report = service.report.clone();
        let probes = service.probes.clone();
        let report = move || async move {
            drop(probes.lock().await);
            let report = report.lock().unwrap().clone();
            report.map(Json).ok_or(StatusCode::NOT_FOUND)
        };
        let answering = service.clone();
        let routes = Router::new().route(REPORT_PATH, get(report));
        let routes = routes.fallback(move |request: Request| {
            let asked = Asked {
                path: request.uri().path_and_query().unwrap().to_string(),
                headers: request.headers().clone(),
            };
            answering.asked.lock().unwrap().push(asked.clone());
            let script = answering.script.lock().unwrap().clone();
            script(asked)
        });
        test_support::skip_contract_checks();
        tokio::spawn(async move { axum::serve(listener, routes).await });
        service
    }

    pub(crate) fn answer<F>(&self, script: impl Fn(Asked) -> F + Send + Sync + 'static)
    where
        F: Future<Output = Response> + Send + 'static,
    {
        *self.script.lock().unwrap() = Arc::new(move |asked| Box::pin(script(asked)));
    }

    /// Sets the response to the edge's probes.
    pub(crate) fn report(&self, report: Report) {
        *self.report.lock().unwrap() = Some(report);
    }

    /// Returns the same response to every request.
    pub(crate) fn say(&self, status: u16, body: &'static str) {
        self.answer(move |_| async move { plain(status, body) });
    }

    /// Returns the requests below a path.
    pub(crate) fn asked(&self, path: &str) -> Vec<Asked> {
        self.asked
            .lock()
            .unwrap()
            .iter()
            .filter(|asked| asked.path.starts_with(path))
            .cloned()
            .collect()
    }

    pub(crate) fn times(&self, path: &str) -> usize {
        self.asked(path).len()
    }
}

pub(crate) fn plain(status: u16, body: &'static str) -> Response {
    (StatusCode::from_u16(status).unwrap(), body).into_response()
}

/// The catalog's feed of changes: a reset, and then these lines.
fn feed_with(lines: impl Stream<Item = String> + Send + 'static) -> Response {
    let reset = "{\"type\":\"reset\",\"epoch\":\"e\",\"sequence\":0}\n".to_owned();
    let lines = tokio_stream::once(reset).chain(lines);
    Body::from_stream(lines.map(Ok::<_, Infallible>)).into_response()
}

/// A feed that stays open without any change.
pub(crate) fn feed() -> Response {
    feed_with(tokio_stream::pending())
}

/// A feed with the lines that the test sends from now on.
pub(crate) fn feed_of(changes: &broadcast::Sender<String>) -> Response {
    feed_with(BroadcastStream::new(changes.subscribe()).filter_map(Result::ok))
}

/// A catalog with a feed of changes. The script answers all other requests.
pub(crate) async fn catalog<F>(script: impl Fn(Asked) -> F + Send + Sync + 'static) -> Scripted
where
    F: Future<Output = Response> + Send + 'static,
{
    Scripted::start(move |asked| {
        let is_feed = asked.path.starts_with("/v1/changes");
        let answer = (!is_feed).then(|| script(asked));
        async move {
            if let Some(answer) = answer {
                answer.await
            } else {
                feed()
            }
        }
    })
    .await
}

/// Serves a mock until the test ends, and returns its `HOST:PORT`.
pub(crate) async fn serve(routes: Router) -> String {
    test_support::skip_contract_checks();
    test_support::serve_mock(routes).await
}

/// A running edge of region `eu`, and a client of it that keeps no cookies.
pub(crate) struct Edge {
    client: Client,
    pub(crate) admin: Client,
    pub(crate) stop: CancellationToken,
    pub(crate) ended: JoinHandle<anyhow::Result<()>>,
}

impl Deref for Edge {
    type Target = Client;

    fn deref(&self) -> &Client {
        &self.client
    }
}

impl Drop for Edge {
    fn drop(&mut self) {
        self.stop.cancel();
    }
}

impl Edge {
    /// `orders` and `inventory` are in the regions eu, us and ap.
    pub(crate) async fn start(
        catalog: &Scripted,
        orders: &[&Scripted],
        inventory: &[&Scripted],
        more: &[&str],
    ) -> Self {
        let list = |of: &[&Scripted]| {
            let named = ["eu", "us", "ap"]
                .iter()
                .zip(of)
                .map(|(region, at)| format!("{region}={}", at.address));
            let named: Vec<String> = named.collect();
            if named.is_empty() {
                "eu=127.0.0.1:9".to_owned()
            } else {
                named.join(",")
            }
        };
        let orders = list(orders);
        let inventory = list(inventory);
        let known = [
            "edge",
            "--region",
            "eu",
            "--catalog",
            &catalog.address,
            "--orders",
            &orders,
            "--inventory",
            &inventory,
        ];
        Self::running(Config::parse_from(
            known
                .iter()
                .chain(&["--inventory-plaintext"])
                .chain(&sessions::flags())
                .chain(more),
        ))
        .await
    }

    /// Starts an edge with only a catalog.
    pub(crate) async fn in_front_of(catalog: &str, more: &[&str]) -> Self {
        let nobody = "eu=127.0.0.1:9";
        let known = [
            "edge",
            "--region",
            "eu",
            "--catalog",
            catalog,
            "--orders",
            nobody,
            "--inventory",
            nobody,
        ];
        Self::running(Config::parse_from(
            known
                .iter()
                .chain(&["--inventory-plaintext"])
                .chain(&sessions::flags())
                .chain(more),
        ))
        .await
    }

    /// Starts a plain cache, without the shop.
    pub(crate) async fn for_origin(url: &str, more: &[&str]) -> Self {
        test_support::skip_contract_checks();
        let flags = [&["edge", "--origin", url], more].concat();
        Self::running(Config::parse_from(flags)).await
    }

    pub(crate) async fn running(config: Config) -> Self {
        let listeners = Listeners::loopback().await.unwrap();
        let stop = CancellationToken::new();
        let edge = Self {
            client: Client::new(listeners.http_addr().unwrap()),
            admin: Client::new(listeners.admin_addr().unwrap()),
            ended: tokio::spawn(run(config, listeners, stop.clone())),
            stop,
        };
        until_ready(&edge.admin).await;
        edge
    }

    /// The page after all redirects.
    pub(crate) async fn page(&self, path: &str) -> Reply {
        self.follow(self.get(path)).await
    }

    /// Sends a request in the background.
    pub(crate) fn asking(&self, path: &str) -> JoinHandle<Reply> {
        tokio::spawn(self.get(path).into_future())
    }

    /// Sends a checkout of a new guest.
    pub(crate) fn check_out(&self, key: &str) -> JoinHandle<Reply> {
        self.check_out_as(&sessions::token("eu"), key)
    }

    pub(crate) fn check_out_as(&self, session: &str, key: &str) -> JoinHandle<Reply> {
        self.check_out_with(session, key, "")
    }

    /// Sends a checkout with a ticket for the waiting room.
    pub(crate) fn check_out_with(
        &self,
        session: &str,
        key: &str,
        ticket: &str,
    ) -> JoinHandle<Reply> {
        let request = self.request(Method::POST, "/v1/orders/checkout").body("{}");
        let request = request.token(session).key(key);
        tokio::spawn(request.header("waiting-ticket", ticket).into_future())
    }

    /// Returns the sum of all lines of a metric that contain the label.
    pub(crate) async fn metric(&self, name: &str, label: &str) -> f64 {
        let text = self.admin.get("/metrics").await.text;
        let lines = text
            .lines()
            .filter(|line| line.starts_with(name) && line.contains(label));
        lines
            .filter_map(|line| line.rsplit(' ').next()?.parse::<f64>().ok())
            .sum()
    }
}

pub(crate) async fn until_ready(admin: &Client) {
    until("the edge is ready", async || {
        let ready = admin.get("/readyz").try_send().await;
        ready.is_ok_and(|ready| ready.status == 200)
    })
    .await;
}

/// Waits for an event that has to come before a TTL or a timeout of the edge would cause it anyway.
pub(crate) async fn soon(what: &str, mut holds: impl AsyncFnMut() -> bool) {
    const DEADLINE: Duration = Duration::from_secs(20);
    eventually_within(DEADLINE, what, async || holds().await.then_some(())).await;
}

pub(crate) fn is_hit(reply: &Reply) -> bool {
    reply.header("cache-status").contains("hit")
}

pub(crate) fn is_stale_after_error(reply: &Reply) -> bool {
    reply.header("cache-status").contains("stale-if-error")
}
