//! The test payment provider as a process beside `orders`.

use std::{collections::BTreeMap, path::Path, process::Command};

use reqwest::Url;
use serde_json::Value;
use test_support::ServiceProcess;

use super::{paying::SECRET, running::Running};

/// The file with the payments. A test that restarts the provider with another file loses them.
pub(crate) const BOOK: &str = "payments.jsonl";

/// Signs the webhooks about the accounts of sellers.
pub(crate) const CONNECT_SECRET: &str = "whsec_of_the_endpoint_for_sellers";

pub(crate) struct Sandbox {
    process: ServiceProcess,
    pub(crate) url: String,
    webhooks: Vec<String>,
    /// Further flags.
    pub(crate) more: &'static [&'static str],
    /// The file with the API key of `orders`.
    pub(crate) key: &'static str,
    folder: tempfile::TempDir,
}

fn command(folder: &Path, book: &str, webhooks: &[String], more: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_orders"));
    command
        .args(["payment-sandbox", "--file"])
        .arg(folder.join(book))
        .arg("--webhook-secret-file")
        .arg(folder.join("secret"))
        .args(more);
    if !webhooks.is_empty() {
        command.args(["--webhook", &webhooks.join(",")]);
    }
    command
}

impl Sandbox {
    /// `webhooks` has the URLs that receive them.
    pub(crate) async fn start(webhooks: &[String]) -> Self {
        Self::start_with(webhooks, &[]).await
    }

    pub(crate) async fn start_with(webhooks: &[String], more: &'static [&'static str]) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let secrets = format!("{SECRET}\n{CONNECT_SECRET}\n");
        for (name, content) in [
            ("secret", secrets.as_str()),
            ("key", "sk_test_of_the_tests\n"),
            ("wrong", "rk_live_wrong"),
        ] {
            std::fs::write(folder.path().join(name), content).unwrap();
        }
        let command = command(folder.path(), BOOK, webhooks, more);
        let process = ServiceProcess::start(command, &folder.path().join("log")).await;
        Self {
            url: process.url(),
            process,
            webhooks: webhooks.to_vec(),
            more,
            key: "key",
            folder,
        }
    }

    /// Restarts the provider with the payments of the file `book`.
    pub(crate) async fn restart(&mut self, book: &str) {
        self.process.kill();
        let command = command(self.folder.path(), book, &self.webhooks, self.more);
        let log = self.folder.path().join("log");
        self.process = ServiceProcess::start_at(self.process.http, command, &log).await;
    }

    /// Restarts the provider so that it sends its webhooks to `orders`.
    pub(crate) async fn tell(&mut self, orders: &ServiceProcess) {
        self.webhooks = vec![format!("{}/v1/payments/webhooks", orders.url())];
        self.restart(BOOK).await;
    }

    /// Returns the number of requests to each endpoint since the last start.
    pub(crate) async fn requests(&self, running: &Running) -> BTreeMap<String, u64> {
        let url = format!("{}/metrics", self.process.admin_url());
        let metrics = running.http.get(url).send().await.unwrap();
        let metrics = metrics.text().await.unwrap();
        let count = |line: &str| {
            let (_, rest) = line
                .strip_prefix("payment_sandbox_requests_total")?
                .split_once("endpoint=\"")?;
            let (endpoint, _) = rest.split_once('"')?;
            let (_, count) = line.rsplit_once(' ')?;
            Some((endpoint.to_owned(), count.parse().ok()?))
        };
        metrics.lines().filter_map(count).collect()
    }

    /// The flags that tell `orders` about the provider.
    pub(crate) fn flags(&self) -> Vec<String> {
        let file = |name: &str| self.folder.path().join(name).to_str().unwrap().to_owned();
        let key = file(self.key);
        let secret = file("secret");
        let flags = [
            "--payments",
            "stripe",
            "--payment-url",
            &self.url,
            "--payment-key-file",
            &key,
        ];
        flags
            .iter()
            .chain(&["--payment-webhook-secret-file", &secret])
            .map(|text| (*text).to_owned())
            .collect()
    }

    /// Refunds a part of a payment, as the merchant can do on the provider's own pages.
    pub(crate) async fn refund(&self, running: &Running, payment: &str, amount: i64) {
        let request = running
            .http
            .post(format!("{}/v1/refunds", self.url))
            .bearer_auth("sk_test_of_the_tests")
            .header("content-type", "application/x-www-form-urlencoded")
            .body(format!("payment_intent={payment}&amount={amount}"));
        let answer = request.send().await.unwrap();
        assert_eq!(answer.status(), 200);
    }

    /// Reads a list of the API.
    pub(crate) async fn list(
        &self,
        running: &Running,
        path: &str,
        filter: &str,
        value: &str,
    ) -> Vec<Value> {
        let url =
            Url::parse_with_params(&format!("{}/v1/{path}", self.url), [(filter, value)]).unwrap();
        let page: Value = running
            .http
            .get(url)
            .bearer_auth("sk_test_of_the_tests")
            .send()
            .await
            .unwrap()
            .json()
            .await
            .unwrap();
        page["data"].as_array().unwrap().clone()
    }

    /// The provider's payments of an order.
    pub(crate) async fn payments(&self, running: &Running, order: &str) -> Vec<Value> {
        self.list(
            running,
            "payment_intents/search",
            "query",
            &format!("metadata['order_id']:'{order}'"),
        )
        .await
    }

    /// The state of an order's payment, in the words of `orders`.
    pub(crate) async fn stage(&self, running: &Running, order: &str) -> String {
        let payments = self.payments(running, order).await;
        assert!(payments.len() < 2, "an order has one payment: {payments:?}");
        match payments
            .first()
            .map_or("none", |payment| payment["status"].as_str().unwrap())
        {
            "requires_capture" => "authorised",
            "succeeded" => "captured",
            "canceled" => "voided",
            "requires_payment_method" => "declined",
            other => other,
        }
        .to_owned()
    }
}
