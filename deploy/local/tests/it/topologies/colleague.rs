//! A signed-in colleague with a role of the shop, who uses the dashboard and its API.

use deploy_api::ProcessKind;
use reqwest::{Client, Method, RequestBuilder, redirect::Policy};
use serde_json::Value;
use uuid::Uuid;

use super::ways_to_pay::sql;
use crate::running::Running;

pub(super) struct Colleague {
    http: Client,
    base: String,
    cookie: String,
}

/// The status and the text of a response.
pub(super) async fn sent(request: RequestBuilder) -> (u16, String) {
    let answer = request.send().await.unwrap();
    let status = answer.status().as_u16();
    (status, answer.text().await.unwrap().replace("&#x2f;", "/"))
}

impl Colleague {
    pub(super) fn hire(running: &Running, role: &str) -> Self {
        let id = Uuid::new_v4();
        let hire = format!(
            "insert into staff (id, name, email, role) values ('{id}', '{role}', '{id}@example.org', '{role}');
             insert into staff_session (hash, staff_id) values (sha256('{id}'), '{id}')"
        );
        sql(running, "accounts", &hire);
        let admin = &running.topology().http_of(ProcessKind::Admin)[0];
        Self {
            http: Client::builder().redirect(Policy::none()).build().unwrap(),
            base: format!("http://{admin}"),
            cookie: format!("staff={id}"),
        }
    }

    pub(super) fn request(&self, method: Method, path: &str) -> RequestBuilder {
        let request = self.http.request(method, format!("{}{path}", self.base));
        request
            .header("cookie", &self.cookie)
            .header("idempotency-key", Uuid::new_v4().to_string())
    }

    pub(super) async fn get(&self, path: &str) -> (u16, String) {
        sent(self.request(Method::GET, path)).await
    }

    /// `path` is below `/admin/v1`.
    pub(super) async fn read(&self, path: &str) -> Value {
        let (status, text) = self.get(&format!("/admin/v1/{path}")).await;
        assert_eq!(status, 200, "{path}: {text}");
        serde_json::from_str(&text).unwrap()
    }

    /// `path` is below `/admin/v1`.
    pub(super) async fn post(&self, path: &str, body: &Value) -> (u16, String) {
        let request = self.request(Method::POST, &format!("/admin/v1/{path}"));
        sent(request.json(body)).await
    }

    /// Sends a command that has to succeed.
    pub(super) async fn command(&self, path: &str, body: &Value) -> Value {
        let (status, text) = self.post(path, body).await;
        assert!(status < 300, "{path}: {status} {text}");
        serde_json::from_str(&text).unwrap_or_default()
    }
}
