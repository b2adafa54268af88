//! Commands, flags and variables: each script that starts a program of the last release still works.
//!
//! `UPDATE_CONTRACT=COMMIT` writes the file of a release. Use it only with the release's binaries.

use std::{
    collections::{BTreeMap, BTreeSet},
    env, fs,
    process::Command,
};

use serde_json::{Value, json};

use super::{assert_kept, last_release};
use crate::running::program;

/// Programs with their own command lines. `deploy bench` is `deploy-bench`.
const PROGRAMS: [&str; 13] = [
    "accounts",
    "admin",
    "catalog",
    "chaos",
    "check-ready",
    "deploy",
    "deploy-bench",
    "fault-proxy",
    "inventory-raft",
    "inventoryctl",
    "notifications",
    "orders",
    "storefront-edge",
];

/// The words of the usage line that are always necessary: flags, and the names of arguments.
fn required(usage: &str) -> BTreeSet<String> {
    let mut required = BTreeSet::new();
    let mut depth = 0;
    let mut follows_flag = false;
    for word in usage.split_whitespace() {
        let was_outside = depth == 0;
        depth += word.matches('[').count();
        depth -= word.matches(']').count();
        if !was_outside || depth > 0 || word.starts_with('[') {
            continue;
        }
        let is_flag = word.starts_with("--");
        let is_argument = word.starts_with('<') && word != "<COMMAND>" && !follows_flag;
        if is_flag || is_argument {
            required.insert(word.trim_end_matches("...").to_owned());
        }
        follows_flag = is_flag;
    }
    required
}

/// The text between `start` and the next `]`.
fn note<'a>(text: &'a str, start: &str) -> Option<&'a str> {
    let (_, rest) = text.split_once(start)?;
    rest.split(']').next()
}

fn flags(help: &str) -> BTreeMap<String, Value> {
    let (_, options) = help.split_once("\nOptions:\n").unwrap_or_default();
    // An option begins with its short or long name. Its text is indented further.
    let mut blocks: Vec<String> = Vec::new();
    for line in options.lines() {
        let indent = line.len() - line.trim_start().len();
        if indent <= 6 && line.trim_start().starts_with('-') {
            blocks.push(String::new());
        }
        if let Some(block) = blocks.last_mut() {
            block.push_str(line);
            block.push('\n');
        }
    }
    let mut flags = BTreeMap::new();
    for block in blocks {
        let head = block.lines().next().unwrap_or_default();
        let Some(name) = head.split([' ', ',']).find(|word| word.starts_with("--")) else {
            continue;
        };
        let short = note(&block, "[possible values: ").map(|values| {
            values
                .split(", ")
                .map(str::to_owned)
                .collect::<Vec<String>>()
        });
        let long = || {
            let (_, list) = block.split_once("Possible values:\n")?;
            let names = list
                .lines()
                .filter_map(|line| line.trim_start().strip_prefix("- "));
            Some(
                names
                    .map(|line| line.split(':').next().unwrap_or(line).to_owned())
                    .collect(),
            )
        };
        let variable = note(&block, "[env: ").map(|text| text.split('=').next().unwrap_or(text));
        let flag = json!({
            "takes_value": head.contains('<') || head.contains("[<"),
            "variable": variable,
            "values": short.or_else(long).unwrap_or_default(),
        });
        flags.insert(name.to_owned(), flag);
    }
    flags
}

/// Reads the help of a command and of those below it.
fn describe(path: &[&str], found: &mut BTreeMap<String, Value>) {
    let mut command: Command = program(path[0]);
    let output = command.args(&path[1..]).arg("--help").output().unwrap();
    let help = String::from_utf8(output.stdout).unwrap();
    let usage = help
        .lines()
        .find_map(|line| line.strip_prefix("Usage: "))
        .unwrap_or_default();
    let words = usage.split_once(' ').unwrap_or_default().1;
    found.insert(
        path.join(" "),
        json!({"required": required(words), "flags": flags(&help)}),
    );
    let (_, commands) = help.split_once("\nCommands:\n").unwrap_or_default();
    for line in commands.lines().take_while(|line| !line.is_empty()) {
        let Some(name) = line
            .strip_prefix("  ")
            .and_then(|rest| rest.split(' ').next())
        else {
            continue;
        };
        if !name.is_empty() && name != "help" && (path[0], name) != ("deploy", "bench") {
            describe(&[path, &[name]].concat(), found);
        }
    }
}

/// Lists the promises of `old` that `new` breaks.
fn broken(old: &BTreeMap<String, Value>, new: &BTreeMap<String, Value>) -> Vec<String> {
    let mut broken = Vec::new();
    let names = |value: &Value| -> BTreeSet<String> {
        serde_json::from_value(value.clone()).unwrap_or_default()
    };
    for (command, before) in old {
        let Some(now) = new.get(command) else {
            broken.push(format!("{command} is gone"));
            continue;
        };
        for name in names(&now["required"]).difference(&names(&before["required"])) {
            broken.push(format!("{command} needs {name}"));
        }
        for (flag, before) in before["flags"].as_object().unwrap() {
            let now = &now["flags"][flag];
            if now.is_null() {
                broken.push(format!("{command} has no {flag}"));
                continue;
            }
            for key in ["variable", "takes_value"] {
                if !before[key].is_null() && before[key] != now[key] {
                    broken.push(format!(
                        "{command} {flag}: {key} was {}, and is {}",
                        before[key], now[key]
                    ));
                }
            }
            let values = names(&now["values"]);
            for value in names(&before["values"]).difference(&values) {
                broken.push(format!("{command} {flag} does not accept {value}"));
            }
        }
    }
    broken
}

fn today() -> BTreeMap<String, Value> {
    let mut found = BTreeMap::new();
    for name in PROGRAMS {
        describe(&[name], &mut found);
    }
    found
}

#[test]
fn each_released_command_line_still_works() {
    let today = today();
    let release = last_release();
    let file = release.join("commands.json");
    let name = release.file_name().unwrap();
    if env::var_os("UPDATE_CONTRACT").is_some_and(|update| update == name) {
        let text = serde_json::to_string_pretty(&today).unwrap() + "\n";
        fs::write(&file, text).unwrap();
    }
    let old: BTreeMap<String, Value> = serde_json::from_slice(&fs::read(&file).unwrap()).unwrap();
    assert!(old.len() > 50, "{} commands", old.len());
    assert_kept(&release, &broken(&old, &today));
}

#[test]
fn finds_lost_commands_flags_and_values() {
    let help = "Serve\n\nUsage: cup serve [OPTIONS] --region <REGION> <FILE>\n\nOptions:\n      \
        --region <REGION>\n          Region\n          \n          [env: REGION=]\n\n      \
        --fill <FILL>\n          [possible values: tea, milk]\n\n  -h, --help\n          Print help\n";
    let described = |help: &str| {
        let usage = help.lines().nth(2).unwrap();
        let serve = json!({"required": required(usage), "flags": flags(help)});
        BTreeMap::from([("cup serve".to_owned(), serve)])
    };
    let old = described(help);
    assert_eq!(broken(&old, &old), Vec::<String>::new());
    assert_eq!(broken(&old, &BTreeMap::new()), ["cup serve is gone"]);
    for (from, to, expected) in [
        ("--fill", "--full", "cup serve has no --fill"),
        (
            "env: REGION",
            "env: PLACE",
            "cup serve --region: variable was \"REGION\", and is \"PLACE\"",
        ),
        ("tea, ", "", "cup serve --fill does not accept tea"),
        ("<FILE>", "<FILE> --fill <FILL>", "cup serve needs --fill"),
    ] {
        assert_eq!(
            broken(&old, &described(&help.replace(from, to))),
            [expected]
        );
    }
}
