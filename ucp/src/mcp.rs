//! The Model Context Protocol: the same operations as tools, in JSON-RPC over single HTTP requests.

mod tools;

use http::StatusCode;
use serde_json::{Value, json};

use crate::{
    call::{Agent, Call, Operation, Reply},
    failure::Failure,
};

/// The newest first. They differ in nothing that the shop uses.
const VERSIONS: [&str; 3] = ["2025-11-25", "2025-06-18", "2025-03-26"];

const PARSE_ERROR: i32 = -32700;
const INVALID_REQUEST: i32 = -32600;
const UNKNOWN_METHOD: i32 = -32601;
const INVALID_PARAMS: i32 = -32602;
const INTERNAL_ERROR: i32 = -32603;
const PROTOCOL_ERROR: i32 = -32000;
const DISCOVERY_FAILED: i32 = -32001;

/// What the edge does with a message.
#[derive(Debug)]
pub enum Step {
    /// It needs no response.
    Accept,
    Respond(Reply),
    /// Run the call, and respond with [`outcome`] and this id.
    Run(Value, Result<Call, Failure>),
}

fn result(id: &Value, result: &Value) -> Reply {
    Reply::ok(json!({"jsonrpc": "2.0", "id": id, "result": result}))
}

fn error(id: &Value, status: StatusCode, error: &Value) -> Reply {
    let body = json!({"jsonrpc": "2.0", "id": id, "error": error});
    Reply { status, body }
}

fn refusal(id: &Value, status: StatusCode, code: i32, message: &str) -> Step {
    Step::Respond(error(
        id,
        status,
        &json!({"code": code, "message": message}),
    ))
}

fn call(params: &Value, header: Option<&[u8]>) -> Result<Call, Failure> {
    let invalid = |why: &str| Failure::InvalidRequest(why.to_owned());
    let mut known = Operation::ALL.into_iter();
    let operation = known.find(|operation| params["name"] == operation.tool());
    let operation = operation.ok_or_else(|| invalid("name: use a tool of tools/list"))?;
    let arguments = &params["arguments"];
    let meta = &arguments["meta"];
    let agent = match meta["ucp-agent"]["profile"].as_str() {
        Some(profile) => Agent::new(profile)?,
        None if header.is_some() => Agent::parse(header)?,
        None => {
            return Err(Failure::InvalidProfileUrl(
                "Name the platform's profile in meta[\"ucp-agent\"].profile.",
            ));
        }
    };
    let id = match arguments["id"].as_str() {
        None if tools::needs_id(operation) => return Err(invalid("id: send it as a string")),
        id => id.unwrap_or_default().to_owned(),
    };
    let key = meta["idempotency-key"].as_str();
    if key.is_none() && tools::needs_key(operation) {
        return Err(invalid("meta[\"idempotency-key\"]: send a new UUID"));
    }
    let body = tools::payload(operation).map(|name| arguments[name].clone());
    Ok(Call {
        operation,
        agent,
        id,
        idempotency_key: key.map(str::to_owned),
        body: body.unwrap_or_default(),
    })
}

/// Reads a message. `header` is `UCP-Agent`, and `shop` the name of the shop.
pub fn read(body: &[u8], header: Option<&[u8]>, shop: &str) -> Step {
    let bad = StatusCode::BAD_REQUEST;
    let Ok(message) = serde_json::from_slice::<Value>(body) else {
        return refusal(&Value::Null, bad, PARSE_ERROR, "Send JSON.");
    };
    let id = &message["id"];
    let Some(method) = message["method"]
        .as_str()
        .filter(|_| message["jsonrpc"] == "2.0")
    else {
        return refusal(
            id,
            bad,
            INVALID_REQUEST,
            "Send one request of JSON-RPC 2.0.",
        );
    };
    if id.is_null() {
        return Step::Accept;
    }
    let params = &message["params"];
    let answer = match method {
        "initialize" => {
            let mut versions = VERSIONS.into_iter();
            let version = versions.find(|version| params["protocolVersion"] == *version);
            json!({
                "protocolVersion": version.unwrap_or(VERSIONS[0]),
                "capabilities": {"tools": {}},
                "serverInfo": {"name": shop, "version": env!("CARGO_PKG_VERSION")},
            })
        }
        "ping" => json!({}),
        "tools/list" => json!({"tools": Operation::ALL.map(tools::described)}),
        "tools/call" => return Step::Run(id.clone(), call(params, header)),
        _ => {
            let advice = "Use initialize, ping, tools/list or tools/call.";
            return refusal(id, StatusCode::OK, UNKNOWN_METHOD, advice);
        }
    };
    Step::Respond(result(id, &answer))
}

/// The response to a call. The buyer can go on at `home`.
pub fn outcome(id: &Value, outcome: &Result<Reply, Failure>, home: &str) -> Reply {
    let failure = match outcome {
        Ok(Reply { body, .. }) => {
            let text = json!({"type": "text", "text": body.to_string()});
            return result(id, &json!({"structuredContent": body, "content": [text]}));
        }
        Err(failure) => failure,
    };
    let (_, status) = failure.kind();
    let (code, status) = match failure {
        // Clients show a model the error only if the transport has worked.
        Failure::InvalidRequest(_) | Failure::TooLarge(_) => (INVALID_PARAMS, StatusCode::OK),
        Failure::InvalidProfileUrl(_)
        | Failure::ProfileUnreachable(_)
        | Failure::ProfileMalformed(_)
        | Failure::VersionUnsupported(_) => (DISCOVERY_FAILED, status),
        Failure::DigestMismatch | Failure::AlgorithmUnsupported => (INVALID_REQUEST, status),
        _ if status == StatusCode::INTERNAL_SERVER_ERROR => (INTERNAL_ERROR, status),
        _ => (PROTOCOL_ERROR, status),
    };
    let mut data = failure.body(home);
    if let Some(seconds) = failure.retry_after_s() {
        data["retry_after"] = json!(seconds);
    }
    let message = failure.to_string();
    error(
        id,
        status,
        &json!({"code": code, "message": message, "data": data}),
    )
}
