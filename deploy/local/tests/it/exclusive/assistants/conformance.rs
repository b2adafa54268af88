//! `spck-conformance`, an independent suite for the Universal Commerce Protocol.

use std::{fs, process::Command};

use deploy_api::{
    ProcessKind,
    assistant::{PROFILE, PROFILES_FILE, profile},
};
use serde_json::{Value, json};
use test_support::{tools::from_pypi, until};

use super::{market::Market, platform::Platform};
use crate::running::text;

/// The suite names this profile. The edge has it from its file, and does not fetch it.
const SUITE: &str = "https://spck.dev/agent";

/// With fewer, the suite has skipped what it ran before.
const FEWEST_PASSED: u64 = 85;

/// The example of RFC 7515, appendix A.3.
fn key() -> Value {
    json!({
        "kid": "example", "kty": "EC", "crv": "P-256",
        "x": "f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU",
        "y": "x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0",
        "d": "jpsQnnGQmL-YBIffH1136cspYG6-0iY7X1fCE9-E9LI",
    })
}

/// The address of a profile at the edge's own port. An edge never fetches a private address.
fn address(edge: &str, name: &str) -> String {
    format!("https://{edge}/{name}")
}

fn profiles(edge: &str) -> Value {
    let mut signing = profile();
    signing["signing_keys"] =
        json!([key(), {"kid": "rsa", "kty": "RSA", "n": "AQAB", "e": "AQAB"}]);
    json!({
        PROFILE: profile(),
        SUITE: profile(),
        address(edge, "signing"): signing,
        address(edge, "old"): {"ucp": {"version": "2026-01-11"}},
        address(edge, "other"): {"ucp": {"version": "2026-04-08", "capabilities": {}}},
        address(edge, "malformed"): [],
    })
}

fn config(edge: &str) -> Value {
    json!({
        "product_id": "VASE",
        "out_of_stock_id": "GARDENIA",
        "currency": "USD",
        "cart": {"second_product_id": "TULIP-red-s"},
        "catalog": {"variant_id": "VASE", "configurable_product_id": "ucp-tulips", "max_batch": 50},
        "discount": {
            "valid_code": "TULIP10", "second_valid_code": "TULIP20", "invalid_code": "NO-SUCH-CODE",
            "case_insensitive": true, "rejected_messages": true,
        },
        "negotiation": {
            "validates_profile_url": true,
            "unsupported_version_profile_url": address(edge, "old"),
            "incompatible_caps_profile_url": address(edge, "other"),
            "malformed_profile_url": address(edge, "malformed"),
            "unreachable_profile_url": address(edge, "unlisted"),
        },
        "signature": {
            "request_private_jwk": key(),
            "platform_profile_url": address(edge, "signing"),
            "unsupported_alg_kid": "rsa",
        },
    })
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn spck_conformance_finds_no_deviation() {
    let suite = tokio::task::spawn_blocking(|| from_pypi(&["spck-conformance==0.4.0"]));
    let market = Market::open("suite").await;
    let running = &market.running;
    let edge = &market.first_edge;
    // Most of its checks send neither a signature nor a key.
    Market::set(running, &json!({"checkouts_without_proof": true})).await;
    let file = running.data(PROFILES_FILE);
    fs::write(file, profiles(edge).to_string()).unwrap();
    let mut processes = running.topology().processes.into_iter();
    let process = processes.find(|one| one.kind == ProcessKind::Edge && one.http == *edge);
    let name = process.unwrap().name;
    running.kill(&name).await;
    running.start_process(&name).await;
    // This proves that the edge has read the file.
    let listed = Platform {
        edge: edge.clone(),
        profile: address(edge, "signing"),
        key: None,
    };
    until("the edge to know the suite", async || {
        let (_, found) = listed
            .post("/catalog/product", &json!({"id": "GARDENIA"}))
            .await;
        found["product"]["variants"][0]["availability"]["available"] == false
    })
    .await;

    let suite = suite.await.unwrap();
    let config_file = suite.path().join("merchant.json");
    fs::write(&config_file, config(edge).to_string()).unwrap();
    let mut python = Command::new("python3");
    python.args(["-B", "-m", "spck_conformance.cli", "--json", "--server"]);
    python.arg(format!("http://{}", edge.replace("127.0.0.1", "localhost")));
    python.arg("--config").arg(config_file);
    let output = python.env("PYTHONPATH", suite.path()).output().unwrap();
    let report: Value =
        serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{}", text(&output)));
    let checks = report["checks"].as_array().unwrap().iter();
    let deviations: Vec<&Value> = checks
        .filter(|check| check["status"] == "deviation")
        .collect();
    assert!(deviations.is_empty(), "{:#}", json!(deviations));
    let summary = &report["checks_summary"];
    println!("{summary}");
    assert!(
        summary["clean"].as_u64() >= Some(FEWEST_PASSED),
        "{summary}"
    );
}
