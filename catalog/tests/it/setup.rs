//! Starts a server with its own database for each test.

use std::{
    path::Path,
    process::{Command, Output},
    sync::{Arc, LazyLock},
};

use catalog::{ServeArgs, serve};
use catalog_products::{database, store::PRICE_RULES};
use clap::Parser;
use serde_json::Value;
use sqlx::{Connection, Executor, PgConnection};
use storefront_service::Listeners;
pub(crate) use storefront_service::testing::eventually;
use storefront_token::{Claims, Kind, Permission, testing::TestKeys};
use storefront_types::ShopperId;
use tempfile::TempDir;
use test_support::database_from_template;
use time::OffsetDateTime;
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

/// An export with the oddities that real ones have.
pub(crate) fn fixture() -> &'static Path {
    Path::new(concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/tests/fixtures/oddities.csv"
    ))
}

pub(crate) struct Database {
    pub(crate) url: String,
}

impl Database {
    pub(crate) async fn create() -> Self {
        let url = database_from_template("catalog", async |url| {
            let pool = database::pool(url).unwrap();
            database::migrate(&pool).await.unwrap();
        })
        .await;
        // A search index recognises its database by this id.
        let mut sql = PgConnection::connect(&url).await.unwrap();
        let own_id = "update change_counter set database = default";
        sql.execute(own_id).await.unwrap();
        Self { url }
    }

    pub(crate) fn import(&self, file: &Path, more: &[&str]) -> Output {
        let mut command = Command::new(env!("CARGO_BIN_EXE_catalog"));
        command
            .arg("import")
            .arg(file)
            .args(["--database-url", &self.url, "--output", "json"])
            .args(more);
        command.output().unwrap()
    }

    /// Stores what a catalog would copy from `orders`.
    pub(crate) async fn set_price_rules(&self, rules: Value) {
        let upsert = "insert into search_setting (name, content) values ($1, $2)
             on conflict (name) do update set content = $2";
        let mut sql = PgConnection::connect(&self.url).await.unwrap();
        let upsert = sqlx::query(upsert).bind(PRICE_RULES).bind(rules);
        upsert.execute(&mut sql).await.unwrap();
    }

    /// Replaces the settings of the shop. Returns what the command tells.
    pub(crate) fn set_shop(&self, file: &Path) -> String {
        let mut command = Command::new(env!("CARGO_BIN_EXE_catalog"));
        command.arg("set-shop").arg(file);
        command.args(["--database-url", &self.url]);
        let output = command.output().unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stderr).unwrap()
    }
}

pub(crate) fn report(output: &Output) -> serde_json::Value {
    serde_json::from_slice(&output.stdout)
        .unwrap_or_else(|_| panic!("{}", String::from_utf8_lossy(&output.stderr)))
}

pub(crate) static KEYS: LazyLock<TestKeys> = LazyLock::new(TestKeys::new);

pub(crate) struct Server {
    pub(crate) base: String,
    /// URL of the admin port.
    admin: String,
    pub(crate) http: reqwest::Client,
    stop: CancellationToken,
    running: Option<tokio::task::JoinHandle<anyhow::Result<()>>>,
    /// Folder of the search index.
    pub(crate) data: Arc<TempDir>,
}

impl Server {
    pub(crate) async fn start(database: &Database) -> Self {
        let server = Self::start_in(Arc::new(tempfile::tempdir().unwrap()), &database.url).await;
        server.ready().await;
        server
    }

    /// Starts a server on the folder of another one that stopped.
    pub(crate) async fn start_in(data: Arc<TempDir>, database_url: &str) -> Self {
        Self::start_with(data, database_url, &[]).await
    }

    pub(crate) async fn start_with(data: Arc<TempDir>, database_url: &str, more: &[&str]) -> Self {
        #[derive(Parser)]
        struct Line {
            #[command(flatten)]
            args: ServeArgs,
        }
        KEYS.write(data.path());
        let list = data.path().join("token-keys");
        let list = list.to_str().unwrap();
        let folder = data.path().to_str().unwrap();
        let line = [
            "catalog",
            "--database-url",
            database_url,
            "--token-keys-file",
            list,
            "--data-dir",
            folder,
        ];
        let args = Line::parse_from(line.iter().chain(more)).args;
        let listeners = Listeners::loopback().await.unwrap();
        let base = format!("http://{}", listeners.http_addr().unwrap());
        let admin = format!("http://{}", listeners.admin_addr().unwrap());
        let stop = CancellationToken::new();
        let running = Some(tokio::spawn(serve(args, listeners, stop.clone())));
        Self {
            base,
            admin,
            http: reqwest::Client::new(),
            stop,
            running,
            data,
        }
    }

    pub(crate) async fn ready(&self) {
        let ready = format!("{}/readyz", self.admin);
        eventually("the server to be ready", async || {
            self.http
                .get(&ready)
                .send()
                .await
                .ok()
                .filter(|answer| answer.status() == 200)
                .map(|_| ())
        })
        .await;
    }

    /// Stops the server and returns its folder.
    pub(crate) async fn stop(mut self) -> Arc<TempDir> {
        self.stop.cancel();
        self.running.take().unwrap().await.unwrap().unwrap();
        self.data.clone()
    }

    pub(crate) async fn get(&self, path: &str) -> reqwest::Response {
        self.http
            .get(format!("{}{path}", self.base))
            .send()
            .await
            .unwrap()
    }

    /// Sends a request with a token. Returns the status and the JSON of the response.
    pub(crate) async fn send(
        &self,
        token: &str,
        method: reqwest::Method,
        path: &str,
        body: Option<Value>,
    ) -> (u16, Value) {
        let mut request = self
            .http
            .request(method, format!("{}{path}", self.base))
            .bearer_auth(token);
        if let Some(body) = body {
            request = request.json(&body);
        }
        let response = request.send().await.unwrap();
        (
            response.status().as_u16(),
            response.json().await.unwrap_or_default(),
        )
    }

    pub(crate) async fn json(&self, path: &str) -> serde_json::Value {
        self.get(path).await.json().await.unwrap()
    }
}

/// The token of another colleague with all permissions.
pub(crate) fn colleague_token(id: u128) -> String {
    let permissions = Permission::ALL.iter().copied().collect();
    let region = "eu".parse().unwrap();
    let now = OffsetDateTime::now_utc();
    let claims = Claims::of_staff(Kind::Staff, Uuid::from_u128(id), permissions, &region, now);
    KEYS.staff.sign(&claims)
}

/// The token of a shopper with an account.
pub(crate) fn shopper_token(id: u128) -> String {
    let account = ShopperId::new(Uuid::from_u128(id));
    let region = "eu".parse().unwrap();
    KEYS.shopper.sign(&Claims::of_shopper(
        account,
        Uuid::from_u128(id),
        &region,
        OffsetDateTime::now_utc(),
    ))
}

impl Drop for Server {
    fn drop(&mut self) {
        self.stop.cancel();
    }
}
