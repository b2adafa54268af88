//! Two instances of `accounts`, and what they need.

use std::{path::Path, process::Command};

use clap::Parser;
use mailbox::Message;
use serde_json::{Value, json};
use sqlx::{Connection, PgConnection, migrate::Migrator};
use storefront_service::Listeners;
use storefront_token::{Claims, Kind, Permission, Verifier, testing::TestKeys};
use test_support::{
    Client, ServiceProcess, Staff, TestRedis, database_from_template, eventually, until,
};
use time::OffsetDateTime;
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

pub(crate) struct Running {
    pub(crate) eu: Client,
    pub(crate) us: Client,
    database_url: String,
    notifications_database_url: String,
    mailbox: Client,
    pub(crate) notifications: Client,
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
            notifications::Config::parse_from(line.into_iter().chain(more).chain(sms)).command
        else {
            unreachable!("the line begins with serve")
        };
        tokio::spawn(notifications::serve(*args, listeners, stop.clone()));

        let database_url = migrated("accounts", sqlx::migrate!()).await;
        let more = [&["--notifications", &notifications], flags].concat();
        let (eu, us) = tokio::join!(
            start(folder.path(), "eu", &database_url, &more),
            start(folder.path(), "us", &database_url, &more)
        );
        let running = Self {
            eu: Client::new(eu.http),
            us: Client::new(us.http),
            database_url,
            notifications_database_url: url,
            mailbox: Client::new(mailbox),
            notifications: Client::new(notifications),
            keys,
            _redis: redis,
            _accounts: [eu, us],
            stop,
            folder,
        };
        let notifications = &running.notifications;
        let probe = json!({"to": {"email": "probe@example.org"}, "code": "0000", "language": "en", "minutes": 1});
        until("notifications", async || {
            let sent = notifications.post("/v1/codes", &probe).try_send().await;
            sent.is_ok_and(|sent| sent.is_success())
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

    pub(crate) async fn sql_of_notifications(&self) -> PgConnection {
        PgConnection::connect(&self.notifications_database_url)
            .await
            .unwrap()
    }

    /// What other services read in a token.
    pub(crate) fn claims(&self, token: &str) -> Claims {
        let verifier = Verifier::open(&self.folder.path().join("token-keys")).unwrap();
        let claims = verifier.verify(token, OffsetDateTime::now_utc()).unwrap();
        Claims::clone(&claims)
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

    pub(crate) fn staff(&self, token: &str) -> Staff {
        Staff::new(&self.eu.base, token)
    }

    /// A browser with a session of its own, in the network `client`.
    pub(crate) fn guest(&self, client: &str) -> Client {
        self.eu
            .with_token(self.guest_token())
            .with_header("client", client)
    }

    /// Asks for a code as a new guest.
    pub(crate) async fn request_code(&self, client: &str, contact: &Value) -> (u16, Value) {
        let guest = self.guest(client);
        guest.post("/v1/sign-in/start", contact).await.parts()
    }

    /// Enters a code as a new guest.
    pub(crate) async fn verify(&self, client: &str, proof: &Value) -> (u16, Value) {
        let guest = self.guest(client);
        guest.post("/v1/sign-in/verify", proof).await.parts()
    }

    /// The messages to an address, the newest first.
    pub(crate) async fn messages(&self, to: &str) -> Vec<Message> {
        let url = self.mailbox.url("/v1/messages");
        let url = reqwest::Url::parse_with_params(&url, [("to", to)]).unwrap();
        let list = self.mailbox.read(url.as_str()).await;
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
    pub(crate) async fn sign_in(&self, email: &str, count: usize) -> (Value, Client) {
        let mut proof = json!({"email": email});
        assert_eq!(self.request_code("1", &proof).await.0, 202);
        proof["code"] = self.code(email, count).await.into();
        let (status, answer) = self.verify("1", &proof).await;
        assert_eq!(status, 200, "{answer}");
        let token = answer["session_token"].as_str().unwrap();
        (answer["user"].clone(), self.eu.with_token(token))
    }
}

async fn migrated(service: &'static str, migrations: Migrator) -> String {
    database_from_template(service, async |url| {
        let mut sql = PgConnection::connect(url).await.unwrap();
        migrations.run(&mut sql).await.unwrap();
    })
    .await
}
