//! What the last release offered only for older programs, and today's programs drop on purpose.

use std::fs;

/// The broken promise as a test of the contract prints it, and its words in `CHANGELOG.md`.
const REMOVALS: &[(&str, &str)] = &[
    (
        "inventory-raft: POST /v1/replacements is gone",
        "/v1/replacements",
    ),
    (
        r#"inventory-raft: POST /v1/batch.commands[].command does not know "replace""#,
        "/v1/batch",
    ),
    (
        "inventory-raft: POST /v1/batch.commands[].old is gone",
        "/v1/batch",
    ),
    (
        "inventory-raft: POST /v1/batch.commands[].ttl_ms is gone",
        "/v1/batch",
    ),
];

pub(super) fn is_intended(broken: &str) -> bool {
    REMOVALS.iter().any(|(promise, _)| *promise == broken)
}

#[test]
fn the_changelog_names_each_removal() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../CHANGELOG.md");
    let changelog = fs::read_to_string(path).unwrap();
    let unreleased = changelog.split("\n## ").nth(1).unwrap();
    for (promise, words) in REMOVALS {
        assert!(
            unreleased.contains(words),
            "{promise}: give `{words}` an upgrade step in the first section of CHANGELOG.md"
        );
    }
}
