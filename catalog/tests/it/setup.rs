//! Starts a server with its own database for each test.

use std::{
    ops::Deref,
    path::Path,
    process::{Command, Output},
    sync::{Arc, LazyLock},
};

use catalog::{ServeArgs, serve};
use catalog_products::{database, store::PRICE_RULES};
use clap::Parser;
use reqwest::Method;
use serde_json::{Value, json};
use sqlx::{Connection, Executor, PgConnection};
use storefront_service::Listeners;
use storefront_token::{Claims, Kind, Permission, testing::TestKeys};
use storefront_types::ShopperId;
use tempfile::TempDir;
use test_support::{Client, Request, Staff, database_from_template, tools::succeed, until};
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

    pub(crate) fn recommend(&self) {
        let mut command = Command::new(env!("CARGO_BIN_EXE_catalog"));
        succeed(command.args(["recommend", "--database-url", &self.url]));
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

/// As a [`Client`], it is a visitor without a token.
pub(crate) struct Server {
    visitor: Client,
    admin_port: Client,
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
        let visitor = Client::new(listeners.http_addr().unwrap());
        let admin_port = visitor.at(listeners.admin_addr().unwrap());
        let stop = CancellationToken::new();
        let running = Some(tokio::spawn(serve(args, listeners, stop.clone())));
        Self {
            visitor,
            admin_port,
            stop,
            running,
            data,
        }
    }

    pub(crate) async fn ready(&self) {
        until("the server to be ready", async || {
            let answer = self.admin_port.get("/readyz").try_send().await;
            answer.is_ok_and(|answer| answer.status == 200)
        })
        .await;
    }

    /// Runs one pass of a job, and returns its status.
    pub(crate) async fn run_job(&self, job: &str) -> Value {
        let path = format!("/jobs/{job}/run");
        let run = self.admin_port.request(Method::POST, &path);
        run.await.expect(200).json()
    }

    /// Stops the server and returns its folder.
    pub(crate) async fn stop(mut self) -> Arc<TempDir> {
        self.stop.cancel();
        self.running.take().unwrap().await.unwrap().unwrap();
        self.data.clone()
    }

    pub(crate) fn staff(&self, permissions: &[Permission]) -> Staff {
        Staff::new(&self.base, KEYS.staff_token(permissions))
    }

    /// A shopper with an account.
    pub(crate) fn shopper(&self, id: u128) -> Client {
        let id = Uuid::from_u128(id);
        let region = "eu".parse().unwrap();
        let claims = Claims::of_shopper(ShopperId::new(id), id, &region, OffsetDateTime::now_utc());
        self.with_token(KEYS.shopper.sign(&claims))
    }

    /// The quotes of those SKUs that have a price.
    pub(crate) async fn quotes(&self, skus: &[&str]) -> Value {
        let prices = self.post("/v1/prices", json!({"skus": skus})).await;
        prices.expect(200).json()["quotes"].take()
    }
}

impl Deref for Server {
    type Target = Client;

    fn deref(&self) -> &Client {
        &self.visitor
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

pub(crate) fn upload(client: &Client, path: &str, file: impl AsRef<[u8]>) -> Request {
    let request = client.request(Method::POST, path);
    request.body(file.as_ref().to_vec())
}

pub(crate) fn black_png(width: u32, height: u32) -> Vec<u8> {
    let mut png = std::io::Cursor::new(Vec::new());
    let image = image::DynamicImage::new_rgb8(width, height);
    image.write_to(&mut png, image::ImageFormat::Png).unwrap();
    png.into_inner()
}

impl Drop for Server {
    fn drop(&mut self) {
        self.stop.cancel();
    }
}
