//! Two instances of `accounts`, and what they need.

use std::{path::Path, process::Command};

use clap::Parser;
use mailbox::Message;
use reqwest::{Client, Method, RequestBuilder};
use serde_json::{Value, json};
use sqlx::{Connection, PgConnection, migrate::Migrator};
use storefront_service::Listeners;
pub(crate) use storefront_service::testing::eventually;
use storefront_token::{Claims, Kind, Permission, testing::TestKeys};
use test_support::{ServiceProcess, TestRedis, database_from_template};
use time::OffsetDateTime;
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

pub(crate) struct Running {
    pub(crate) http: Client,
    /// Instances in two regions.
    pub(crate) bases: [String; 2],
    database_url: String,
    mailbox: String,
    pub(crate) keys: TestKeys,
    _redis: TestRedis,
    /// The instances.
    _accounts: [ServiceProcess; 2],
    stop: CancellationToken,
    folder: tempfile::TempDir,
}

impl Drop for Running {
    fn drop(&mut self) {
        self.stop.cancel();
    }
}

/// The code of a message. Notices have none.
fn code_in(message: &Message) -> Option<String> {
    let is_code = |word: &&str| {
        matches!(word.len(), 6 | 12) && word.bytes().all(|byte| byte.is_ascii_digit())
    };
    let words = message.text.split(|c: char| !c.is_ascii_alphanumeric());
    words.into_iter().find(is_code).map(str::to_owned)
}

pub(crate) struct Browser<'a> {
    running: &'a Running,
    client: &'static str,
    token: String,
}

impl Browser<'_> {
    pub(crate) async fn post(&self, path: &str, body: &Value) -> (u16, Value) {
        let request = self
            .running
            .request(Method::POST, path, &self.token)
            .header("client", self.client)
            .json(body);
        let answer = request.send().await.unwrap();
        let status = answer.status().as_u16();
        (status, answer.json().await.unwrap_or_default())
    }
}

/// Starts an instance of `accounts`. Its files are in `folder`.
async fn start(folder: &Path, region: &str, database_url: &str, more: &[&str]) -> ServiceProcess {
    let mut command = Command::new(env!("CARGO_BIN_EXE_accounts"));
    command
        .args(["serve", "--region", region])
        .args(["--orders", "127.0.0.1:9"])
        .args(more)
        .env("CATALOG", "127.0.0.1:9")
        .env("DATABASE_URL", database_url);
    for (flag, name) in [
        ("--shopper-key-file", "shopper-keys"),
        ("--staff-key-file", "staff-keys"),
        ("--token-keys-file", "token-keys"),
    ] {
        command.arg(flag).arg(folder.join(name));
    }
    ServiceProcess::start(command, &folder.join("accounts.log")).await
}

impl Running {
    pub(crate) async fn start() -> Self {
        Self::start_with(&[]).await
    }

    /// Starts `accounts` with these arguments too.
    pub(crate) async fn start_with(flags: &[&str]) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let stop = CancellationToken::new();
        let redis = TestRedis::start(folder.path());
        let path = |name: &str| folder.path().join(name).to_str().unwrap().to_owned();
        let keys = TestKeys::new();
        keys.write(folder.path());

        let smtp = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let smtp_url = format!("smtp://{}", smtp.local_addr().unwrap());
        let listeners = Listeners::loopback().await.unwrap();
        let mailbox = format!("http://{}", listeners.http_addr().unwrap());
        tokio::spawn(mailbox::run(listeners, smtp, stop.clone()));

        let listeners = Listeners::loopback().await.unwrap();
        let notifications = listeners.http_addr().unwrap().to_string();
        let url = migrated(
            "notifications",
            sqlx::migrate!("../notifications/migrations"),
        )
        .await;
        let redis_url = redis.url();
        // No order is placed here.
        let line = [
            "notifications",
            "serve",
            "--region",
            "eu",
            "--orders",
            "127.0.0.1:9",
            "--smtp-url",
            &smtp_url,
        ];
        let more = ["--database-url", &url, "--redis-url", &redis_url];
        let sms = [
            "--sms-url",
            &mailbox,
            "--sms-account",
            "AC1",
            "--sms-from",
            "+4915100",
            "--sms-token-file",
            &path("guest-keys"),
        ];
        let notifications::Command::Serve(args) =
            notifications::Config::parse_from(line.into_iter().chain(more).chain(sms)).command;
        tokio::spawn(notifications::serve(*args, listeners, stop.clone()));

        let database_url = migrated("accounts", sqlx::migrate!()).await;
        let more = [&["--notifications", &notifications], flags].concat();
        let eu = start(folder.path(), "eu", &database_url, &more).await;
        let us = start(folder.path(), "us", &database_url, &more).await;
        let running = Self {
            http: Client::new(),
            bases: [eu.url(), us.url()],
            database_url,
            mailbox,
            keys,
            _redis: redis,
            _accounts: [eu, us],
            stop,
            folder,
        };
        let url = format!("http://{notifications}/v1/codes");
        let probe = json!({"to": {"email": "probe@example.org"}, "code": "0000", "language": "en", "minutes": 1});
        eventually("notifications", async || {
            running
                .http
                .post(&url)
                .json(&probe)
                .send()
                .await
                .ok()?
                .status()
                .is_success()
                .then_some(())
        })
        .await;
        running
    }

    /// Runs a command for operators. Returns its standard output and its standard error.
    pub(crate) fn tool(&self, arguments: &[&str]) -> (String, String) {
        let mut command = Command::new(env!("CARGO_BIN_EXE_accounts"));
        command
            .args(arguments)
            .env("DATABASE_URL", &self.database_url);
        let done = command.output().unwrap();
        assert!(done.status.success(), "{done:?}");
        (
            String::from_utf8(done.stdout).unwrap(),
            String::from_utf8(done.stderr).unwrap(),
        )
    }

    pub(crate) fn log(&self) -> String {
        std::fs::read_to_string(self.folder.path().join("accounts.log")).unwrap()
    }

    pub(crate) async fn sql(&self) -> PgConnection {
        PgConnection::connect(&self.database_url).await.unwrap()
    }

    pub(crate) fn guest_token(&self) -> String {
        self.keys
            .guest
            .sign(&Claims::new_guest(&"us".parse().unwrap(), OffsetDateTime::now_utc()).unwrap())
    }

    /// The token of another colleague than the one of `keys.staff_token`.
    pub(crate) fn staff_token(&self, id: u128, permissions: &[Permission]) -> String {
        let id = Uuid::from_u128(id);
        let region = "eu".parse().unwrap();
        let permissions = permissions.iter().copied().collect();
        self.keys.staff.sign(&Claims::of_staff(
            Kind::Staff,
            id,
            permissions,
            &region,
            OffsetDateTime::now_utc(),
        ))
    }

    pub(crate) fn request(&self, method: Method, path: &str, token: &str) -> RequestBuilder {
        self.http
            .request(method, format!("{}{path}", self.bases[0]))
            .bearer_auth(token)
    }

    /// Returns status and body. An empty body is `null`.
    pub(crate) async fn post(&self, path: &str, client: &str, body: &Value) -> (u16, Value) {
        let request = self
            .request(Method::POST, path, &self.guest_token())
            .header("client", client)
            .json(body);
        let answer = request.send().await.unwrap();
        (
            answer.status().as_u16(),
            answer.json().await.unwrap_or_default(),
        )
    }

    /// A browser with a session of its own.
    pub(crate) fn browser(&self, client: &'static str) -> Browser<'_> {
        Browser {
            running: self,
            client,
            token: self.guest_token(),
        }
    }

    /// The messages to an address, the newest first.
    pub(crate) async fn messages(&self, to: &str) -> Vec<Message> {
        let url = format!("{}/v1/messages", self.mailbox);
        let url = reqwest::Url::parse_with_params(&url, [("to", to)]).unwrap();
        let list = self.http.get(url).send().await.unwrap();
        let list: Value = list.json().await.unwrap();
        serde_json::from_value(list["items"].clone()).unwrap()
    }

    /// The newest code for an address, after `count` codes came. Messages that are under way at the
    /// same time arrive in any order, so wait for each code before you ask for the next one.
    pub(crate) async fn code(&self, to: &str, count: usize) -> String {
        eventually(&format!("code {count} for {to}"), async || {
            let messages = self.messages(to).await;
            let codes: Vec<_> = messages.iter().filter_map(code_in).collect();
            (codes.len() >= count)
                .then(|| codes.into_iter().next())
                .flatten()
        })
        .await
    }

    /// Signs in with a new code. `count` codes were sent before and with this one.
    pub(crate) async fn sign_in(&self, email: &str, count: usize) -> (Value, String) {
        assert_eq!(
            self.post("/v1/sign-in/start", "1", &json!({"email": email}))
                .await
                .0,
            202
        );
        let code = self.code(email, count).await;
        let (status, answer) = self
            .post(
                "/v1/sign-in/verify",
                "1",
                &json!({"email": email, "code": code}),
            )
            .await;
        assert_eq!(status, 200, "{answer}");
        (
            answer["user"].clone(),
            answer["session_token"].as_str().unwrap().to_owned(),
        )
    }
}

async fn migrated(service: &'static str, migrations: Migrator) -> String {
    database_from_template(service, async |url| {
        let mut sql = PgConnection::connect(url).await.unwrap();
        migrations.run(&mut sql).await.unwrap();
    })
    .await
}
