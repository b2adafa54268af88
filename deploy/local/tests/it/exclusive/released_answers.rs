//! What the commands of the last release printed for programs, today's commands print too: JSON,
//! columns and exit codes.
//!
//! `UPDATE_CONTRACT=COMMIT` writes the file of a release. Use it only with the release's binaries.

use std::{collections::BTreeMap, env, fs, process::Command};

use serde_json::{Map, Value, json};

use crate::{
    contract::{assert_kept, compare, last_release},
    running::{Running, lamps, program},
};

/// The names and types in a JSON document, without its content. An array has the shape of all its
/// elements together.
fn shape(value: &Value) -> Value {
    match value {
        Value::Object(members) => members
            .iter()
            .map(|(name, value)| (name.clone(), shape(value)))
            .collect::<Map<_, _>>()
            .into(),
        Value::Array(elements) => {
            let joined = elements.iter().map(shape).reduce(join);
            json!(joined.into_iter().collect::<Vec<_>>())
        }
        Value::String(_) => "text".into(),
        Value::Number(_) => "number".into(),
        Value::Bool(_) => "bool".into(),
        Value::Null => Value::Null,
    }
}

fn join(first: Value, second: Value) -> Value {
    match (first, second) {
        (Value::Object(mut first), Value::Object(second)) => {
            for (name, value) in second {
                let known = first.remove(&name).unwrap_or_default();
                first.insert(name, join(known, value));
            }
            first.into()
        }
        (Value::Null, second) => second,
        (first, _) => first,
    }
}

/// A value that was or is absent has no type, and an empty list has no elements with one.
fn has_same_type(_: &str, before: &Value, now: Option<&Value>) -> bool {
    now.is_some_and(|now| {
        let are_lists = before.is_array() && now.is_array();
        before.is_null() || now.is_null() || are_lists || before == now
    })
}

/// The exit code of a command, and the shape of its JSON. Texts for people may change.
fn answer(command: &mut Command) -> Value {
    let output = command.output().unwrap();
    let document = serde_json::from_slice::<Value>(&output.stdout).unwrap_or_default();
    json!({"exit_code": output.status.code(), "prints": shape(&document)})
}

/// The exit code of an export, and its columns.
fn columns(command: &mut Command) -> Value {
    let output = command.output().unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    let names = text.lines().next().unwrap_or_default().split(',');
    let columns: Map<_, _> = names
        .map(|name| (name.to_owned(), "column".into()))
        .collect();
    json!({"exit_code": output.status.code(), "prints": columns})
}

#[tokio::test]
async fn commands_print_what_they_printed_in_the_last_release() {
    let running = Running::exclusive().await;
    running.sell(&lamps("printed")).await;
    let topology = running.topology();
    let inventory = topology
        .http_of(deploy_api::ProcessKind::Inventory)
        .join(",");
    let database = topology.databases["catalog"].as_str();
    let mut today = BTreeMap::new();
    let in_json = ["--output", "json"];
    for line in [
        "status",
        "members list",
        "alarms",
        "hash",
        "reservations",
        "stock CALM-printed",
        "ledger CALM-printed",
        "ledger NO-SUCH-SKU",
        "stock --no-such-flag",
    ] {
        let mut command = program("inventoryctl");
        let tls = topology.inventory_tls.as_ref().unwrap();
        command
            .args(line.split(' '))
            .args(in_json)
            .env("INVENTORY_ENDPOINTS", &inventory)
            .env("INVENTORY_TLS_CA", &tls.ca)
            .env("INVENTORY_TLS_CERT", &tls.cert)
            .env("INVENTORY_TLS_KEY", &tls.key);
        today.insert(format!("inventoryctl {line}"), answer(&mut command));
    }
    for line in ["status", "audit", "heal", "run no-such-drill"] {
        let arguments: Vec<&str> = line.split(' ').collect();
        let mut command = running.chaos(&arguments);
        if line != "heal" {
            command.args(in_json);
        }
        today.insert(format!("chaos {line}"), answer(&mut command));
    }
    let mut export = program("catalog");
    export.args(["export", "--format", "shopify", "--database-url", database]);
    today.insert("catalog export".to_owned(), columns(&mut export));
    let release = last_release();
    let file = release.join("answers.json");
    let name = release.file_name().unwrap();
    if env::var_os("UPDATE_CONTRACT").is_some_and(|update| update == name) {
        fs::write(&file, serde_json::to_string_pretty(&today).unwrap() + "\n").unwrap();
    }
    let old: BTreeMap<String, Value> = serde_json::from_slice(&fs::read(&file).unwrap()).unwrap();
    let mut broken = Vec::new();
    for (command, before) in &old {
        compare(
            command,
            before,
            today.get(command),
            &has_same_type,
            &mut broken,
        );
        if before["exit_code"] != today[command]["exit_code"] {
            let codes = (&before["exit_code"], &today[command]["exit_code"]);
            broken.push(format!(
                "{command} ended with {}, and ends with {}",
                codes.0, codes.1
            ));
        }
    }
    assert_kept(&release, &broken);
}
