//! A platform that speaks the Universal Commerce Protocol.

use std::{env, fs::OpenOptions, io::Write};

use reqwest::Method;
use serde_json::{Value, json};
use test_support::{Client, Request};

#[derive(Clone)]
pub(super) struct Platform {
    pub(super) edge: String,
    pub(super) profile: String,
    pub(super) key: Option<String>,
}

/// Keeps an answer for `validate.py`, which has the official schemas.
fn record(path: &str, answer: &Value) {
    if let Some(file) = env::var_os("UCP_ANSWERS") {
        let mut file = OpenOptions::new()
            .create(true)
            .append(true)
            .open(file)
            .unwrap();
        let line = format!("{}\n", json!({"path": path, "answer": answer}));
        file.write_all(line.as_bytes()).unwrap();
    }
}

pub(super) async fn send(request: Request) -> (u16, Value) {
    let reply = request.await;
    let answer = reply.parse();
    if reply.is_success() {
        record(reply.url.path(), &answer);
    }
    (reply.status, answer)
}

impl Platform {
    pub(super) fn without_key(&self) -> Self {
        Self {
            key: None,
            ..self.clone()
        }
    }

    fn at(&self, method: Method, path: &str) -> Request {
        let request = Client::new(&self.edge).request(method, path);
        match &self.key {
            Some(key) => request.header("x-api-key", key),
            None => request,
        }
    }

    pub(super) fn request(&self, method: Method, path: &str) -> Request {
        let request = self.at(method, &format!("/ucp/v1{path}"));
        request.header("ucp-agent", format!("profile=\"{}\"", self.profile))
    }

    pub(super) async fn get(&self, path: &str) -> (u16, Value) {
        send(self.request(Method::GET, path)).await
    }

    pub(super) async fn post(&self, path: &str, body: &Value) -> (u16, Value) {
        send(self.request(Method::POST, path).json(body)).await
    }

    pub(super) async fn put(&self, path: &str, body: &Value) -> (u16, Value) {
        send(self.request(Method::PUT, path).json(body)).await
    }

    /// Returns the whole response of JSON-RPC.
    pub(super) async fn rpc(&self, method: &str, params: &Value) -> (u16, Value) {
        let message = json!({"jsonrpc": "2.0", "id": 7, "method": method, "params": params});
        send(self.at(Method::POST, "/ucp/mcp").json(&message)).await
    }

    pub(super) async fn tool(&self, name: &str, mut arguments: Value) -> Value {
        arguments["meta"] = json!({"ucp-agent": {"profile": self.profile}, "idempotency-key": uuid::Uuid::new_v4()});
        let call = json!({"name": name, "arguments": arguments});
        let (status, answer) = self.rpc("tools/call", &call).await;
        assert_eq!(status, 200, "{answer}");
        answer["result"]["structuredContent"].clone()
    }
}

pub(super) fn line_items(lines: &[(&str, u32)]) -> Value {
    let line = |(sku, units): &(&str, u32)| json!({"item": {"id": sku}, "quantity": units});
    lines.iter().map(line).collect()
}

pub(super) fn text(value: &Value) -> &str {
    value
        .as_str()
        .unwrap_or_else(|| panic!("{value} is no text"))
}

/// The codes of the messages.
pub(super) fn codes(answer: &Value) -> Vec<&str> {
    let messages = answer["messages"].as_array().into_iter().flatten();
    messages.map(|message| text(&message["code"])).collect()
}

/// Each type with its amount. Checks that the others add up to the total.
pub(super) fn totals(answer: &Value) -> Vec<(&str, i64)> {
    let entries = answer["totals"].as_array();
    let entries = entries
        .unwrap_or_else(|| panic!("no totals: {answer}"))
        .iter();
    let entries = entries.map(|entry| (text(&entry["type"]), entry["amount"].as_i64().unwrap()));
    let totals: Vec<_> = entries.collect();
    let (total, parts) = totals.split_last().unwrap();
    let sum: i64 = parts.iter().map(|(_, amount)| amount).sum();
    assert_eq!(*total, ("total", sum), "{answer}");
    totals
}
