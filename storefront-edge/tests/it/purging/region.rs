//! A region for tests: a Redis that can fail, and edges in front of a scripted origin.

use std::{
    ops::Deref,
    path::{Path, PathBuf},
    process::Command,
    sync::atomic::{AtomicU64, AtomicUsize, Ordering},
    time::Duration,
};

use axum::response::IntoResponse;
use http::Method;
use serde_json::{Value, json};
use storefront_token::Permission;
use test_support::{Client, Reply, eventually_within, until};
use tokio::time::timeout;

use crate::{
    scripted::{Asked, Edge, Scripted, is_hit},
    sessions,
};

/// The `Host` of all requests.
const HOST: &str = "shop.example";

const KEYS_FLAG: &str = "--token-keys-file";

/// The time that a purge may take to reach another edge.
const PURGE_DEADLINE: Duration = Duration::from_secs(5);

/// After this time, a test assumes that the edge has skipped its write to Redis.
pub(crate) const WRITE_TIMEOUT: Duration = Duration::from_secs(1);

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
        until("the edge follows purges", async || {
            !self.is_up() || following() == edges
        })
        .await;
    }

    /// Makes an edge write its response to Redis. It writes none if Redis was slow before the
    /// request to the origin, so this repeats the request.
    pub(crate) async fn store(&self, edge: &Cache, path: &str) {
        until(&format!("{path} is in Redis"), async || {
            edge.warm(path).await;
            let written = until("the write", async || self.keys_of(path) > 0);
            if timeout(WRITE_TIMEOUT, written).await.is_ok() {
                return true;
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

pub(crate) fn is_from_redis(reply: &Reply) -> bool {
    is_hit(reply) && reply.header("cache-status").contains("; detail=l2")
}

/// An edge with `--origin`.
pub(crate) struct Cache {
    edge: Edge,
    client: Client,
}

impl Deref for Cache {
    type Target = Client;

    fn deref(&self) -> &Client {
        &self.client
    }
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
        let edge = Edge::for_origin(&format!("http://{}", origin.address), more).await;
        let client = Client::new(&edge.base).with_header("host", HOST);
        Self { edge, client }
    }

    /// Waits until the response for a path shows the effect of a purge.
    pub(crate) async fn until_purged(&self, path: &str, is_purged: impl Fn(&Reply) -> bool) {
        let purged = async || Some(self.get(path).await).filter(&is_purged);
        eventually_within(PURGE_DEADLINE, "the purge", purged).await;
    }

    /// Waits until the edge has a fresh response.
    pub(crate) async fn warm(&self, path: &str) {
        until(&format!("{path} is cached"), async || {
            is_hit(&self.get(path).await)
        })
        .await;
    }

    pub(crate) async fn purge(&self, purge: &Value) -> (u16, Value) {
        self.purge_as(&bearer(&[Permission::Purge]), purge.to_string())
            .await
    }

    pub(crate) async fn purge_as(&self, authorization: &str, body: String) -> (u16, Value) {
        let request = self.edge.admin.request(Method::POST, "/admin/v1/purge");
        let request = request
            .header("content-type", "application/json")
            .header("authorization", authorization);
        request.body(body).await.parts()
    }

    /// The sum over all edges of this process.
    pub(crate) async fn metric(&self, name: &str) -> f64 {
        self.edge.metric(name, "").await
    }
}
