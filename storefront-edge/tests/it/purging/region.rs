//! A region for tests: a Redis that can fail, and edges in front of a scripted origin.

use std::{
    path::{Path, PathBuf},
    process::Command,
    sync::atomic::{AtomicU64, AtomicUsize, Ordering},
    time::{Duration, Instant},
};

use axum::response::IntoResponse;
use clap::Parser;
use serde_json::{Value, json};
use storefront_edge::Config;
use storefront_token::Permission;

use crate::{
    scripted::{Asked, Edge, Scripted},
    sessions,
};

/// The `Host` of all requests.
const HOST: &str = "shop.example";

const KEYS_FLAG: &str = "--token-keys-file";

/// The `Authorization` of a staff member with these permissions.
pub(crate) fn bearer(permissions: &[Permission]) -> String {
    format!("Bearer {}", sessions::staff_token(permissions))
}

/// An origin whose responses are all different. `/a` has the tag `tag-a`.
pub(crate) async fn origin() -> Scripted {
    let nth = AtomicU64::new(0);
    Scripted::start(move |asked: Asked| {
        let nth = nth.fetch_add(1, Ordering::SeqCst);
        let tag = format!("tag-{}", asked.path.trim_start_matches('/'));
        let headers = [
            (
                "cache-control",
                "max-age=600, stale-if-error=600".to_owned(),
            ),
            ("surrogate-key", tag),
            ("etag", format!("\"{nth}\"")),
        ];
        std::future::ready((headers, format!("answer {nth}")).into_response())
    })
    .await
}

pub(crate) struct RegionRedis {
    pub(crate) region: &'static str,
    folder: PathBuf,
    server: local_servers::Redis,
    edges: AtomicUsize,
}

impl RegionRedis {
    pub(crate) fn start(folder: &tempfile::TempDir, region: &'static str) -> Self {
        local_servers::ensure_installed(|text| eprintln!("{text}")).unwrap();
        let folder = folder.path().join(format!("redis-{region}"));
        let server = run_redis(&folder, local_servers::free_port().unwrap());
        Self {
            region,
            folder,
            server,
            edges: AtomicUsize::new(0),
        }
    }

    pub(crate) fn url(&self) -> String {
        self.server.url()
    }

    /// Waits until one more edge follows the purges.
    async fn joined(&self) {
        let edges = 1 + self.edges.fetch_add(1, Ordering::SeqCst);
        let following = || self.cli(&["CLIENT", "LIST"]).matches("cmd=xread").count();
        eventually_in("the edge follows purges", 20, async || {
            !self.is_up() || following() == edges
        })
        .await;
    }

    /// Makes an edge write its response to Redis. It writes none if Redis was slow before the
    /// request to the origin, so this repeats the request.
    pub(crate) async fn store(&self, edge: &Cache, path: &str) {
        eventually_in(&format!("{path} is in Redis"), 30, async || {
            edge.warm(path).await;
            let began = Instant::now();
            while began.elapsed() < Duration::from_secs(1) {
                if self.keys_of(path) > 0 {
                    return true;
                }
                tokio::time::sleep(Duration::from_millis(10)).await;
            }
            edge.purge(&json!({"urls": [format!("http://{HOST}{path}")]}))
                .await;
            false
        })
        .await;
    }

    /// Number of cached responses for this path, from any origin.
    pub(crate) fn keys_of(&self, path: &str) -> usize {
        self.cli(&["KEYS", &format!("edge:v3:*:response:{HOST}|{path}")])
            .split_whitespace()
            .count()
    }

    fn is_up(&self) -> bool {
        self.cli(&["PING"]).contains("PONG")
    }

    pub(crate) fn kill(&mut self) {
        self.server.child.kill().unwrap();
        self.server.child.wait().unwrap();
    }

    /// Starts the server again at the same port, with the data of its log.
    pub(crate) fn restart(&mut self) {
        self.server = run_redis(&self.folder, self.server.port);
    }

    pub(crate) fn cli(&self, words: &[&str]) -> String {
        let output = Command::new("redis-cli")
            .args(["-p", &self.server.port.to_string()])
            .args(words)
            .output()
            .unwrap();
        String::from_utf8(output.stdout).unwrap()
    }
}

impl Drop for RegionRedis {
    fn drop(&mut self) {
        // The test may have killed it.
        let _ = self.server.child.kill();
        let _ = self.server.child.wait();
    }
}

fn run_redis(folder: &Path, port: u16) -> local_servers::Redis {
    local_servers::Redis::start(folder, port, &folder.with_extension("log")).unwrap()
}

pub(crate) struct Got {
    pub(crate) code: u16,
    /// `Cache-Status`
    pub(crate) status: String,
    pub(crate) body: String,
}

impl Got {
    pub(crate) fn is_from_redis(&self) -> bool {
        self.status.contains("; hit") && self.status.contains("; detail=l2")
    }

    pub(crate) fn is_hit(&self) -> bool {
        self.status.contains("; hit")
    }
}

/// An edge with `--origin`.
pub(crate) struct Cache {
    edge: Edge,
}

impl Cache {
    /// Starts an edge in a region, with the Redis of each region.
    pub(crate) async fn start(origin: &Scripted, region: &str, all: &[&RegionRedis]) -> Self {
        let list: Vec<String> = all
            .iter()
            .map(|redis| format!("{}={}", redis.region, redis.url()))
            .collect();
        match all.iter().find(|redis| redis.region == region) {
            Some(own) => Self::start_in(origin, own, &list.join(",")).await,
            None => {
                Self::start_with(
                    origin,
                    &[KEYS_FLAG, sessions::public_keys(), "--region", region],
                )
                .await
            }
        }
    }

    async fn start_in(origin: &Scripted, own: &RegionRedis, all: &str) -> Self {
        let url = own.url();
        let more = [
            KEYS_FLAG,
            sessions::public_keys(),
            "--region",
            own.region,
            "--purge-redis",
            all,
            "--redis",
            &url,
        ];
        let edge = Self::start_with(origin, &more).await;
        own.joined().await;
        edge
    }

    pub(crate) async fn start_with(origin: &Scripted, more: &[&str]) -> Self {
        let origin = format!("http://{}", origin.address);
        Self {
            edge: Edge::running(Config::parse_from(
                ["edge", "--origin", &origin].iter().chain(more),
            ))
            .await,
        }
    }

    pub(crate) async fn get(&self, path: &str) -> Got {
        self.sent(self.edge.http.get(format!("{}{path}", self.edge.base)))
            .await
    }

    /// Sends a GET with a cookie.
    pub(crate) async fn get_as(&self, cookie: &str, path: &str) -> Got {
        self.sent(
            self.edge
                .http
                .get(format!("{}{path}", self.edge.base))
                .header("cookie", cookie),
        )
        .await
    }

    async fn sent(&self, request: reqwest::RequestBuilder) -> Got {
        let answer = request.header("host", HOST).send().await.unwrap();
        let status = answer
            .headers()
            .get("cache-status")
            .map(|value| value.to_str().unwrap().to_owned())
            .unwrap_or_default();
        // The edge stores only complete responses.
        Got {
            code: answer.status().as_u16(),
            status,
            body: answer.text().await.unwrap(),
        }
    }

    pub(crate) async fn post(&self, path: &str) -> u16 {
        let answer = self
            .edge
            .http
            .post(format!("{}{path}", self.edge.base))
            .header("host", HOST)
            .send()
            .await
            .unwrap();
        answer.status().as_u16()
    }

    /// Waits until the edge has a fresh response.
    pub(crate) async fn warm(&self, path: &str) {
        eventually_in(&format!("{path} is cached"), 10, async || {
            self.get(path).await.is_hit()
        })
        .await;
    }

    pub(crate) async fn purge(&self, purge: &Value) -> (u16, Value) {
        self.purge_as(&bearer(&[Permission::Purge]), purge.to_string())
            .await
    }

    pub(crate) async fn purge_as(&self, authorization: &str, body: String) -> (u16, Value) {
        let request = self
            .edge
            .http
            .post(format!("{}/admin/v1/purge", self.edge.admin))
            .header("content-type", "application/json");
        let answer = request
            .header("authorization", authorization)
            .body(body)
            .send()
            .await
            .unwrap();
        (
            answer.status().as_u16(),
            serde_json::from_str(&answer.text().await.unwrap()).unwrap(),
        )
    }

    /// The sum over all edges of this process.
    pub(crate) async fn metric(&self, name: &str) -> f64 {
        self.edge.metric(name, "").await
    }
}

pub(crate) async fn eventually_in(what: &str, seconds: u64, mut ask: impl AsyncFnMut() -> bool) {
    let began = Instant::now();
    while !ask().await {
        assert!(
            began.elapsed() < Duration::from_secs(seconds),
            "timeout: {what}"
        );
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
}
