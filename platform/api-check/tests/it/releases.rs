//! Compares the workspace with `deploy/contract/COMMIT/rust-api.txt`.
//!
//! `UPDATE_CONTRACT=COMMIT` writes that file from the commit's sources. It leaves out what the file
//! of another release has already.

use std::{
    env, fs,
    path::{Path, PathBuf},
    process::{Command, Stdio},
};

use crate::{listing::Listing, promise};

const WORKSPACE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");

/// Names each item of a release that a later release has changed.
const NOTES: &str = "docs/operate/rust-upgrades.md";

/// Both were followed by a release that had no such check. No program fits them and that one.
const BROKEN_RELEASES: [&str; 2] = ["820097d2", "dbca8713"];

fn contracts() -> PathBuf {
    Path::new(WORKSPACE).join("deploy/contract")
}

fn commits() -> Vec<String> {
    let entries = fs::read_dir(contracts()).unwrap().map(Result::unwrap);
    let folders = entries.filter(|entry| entry.path().is_dir());
    let names = folders.map(|folder| folder.file_name().into_string().unwrap());
    names.collect()
}

fn file_of(commit: &str) -> PathBuf {
    contracts().join(commit).join("rust-api.txt")
}

fn record(commit: &str) {
    let sources = tempfile::tempdir().unwrap();
    let mut git = Command::new("git")
        .args(["-C", WORKSPACE, "archive", commit, "*.rs", "*Cargo.toml"])
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let mut tar = Command::new("tar");
    tar.args(["-x", "-C"]).arg(sources.path());
    let unpacked = tar.stdin(git.stdout.take().unwrap()).status().unwrap();
    assert!(git.wait().unwrap().success());
    assert!(unpacked.success());
    let mut listing = promise::of_workspace(sources.path());
    for other in commits().iter().filter(|other| *other != commit) {
        let known = fs::read_to_string(file_of(other)).unwrap_or_default();
        listing = listing.without(&Listing::parse(&known));
    }
    fs::write(file_of(commit), listing.to_string()).unwrap();
}

/// A row of the notes has the module in its first cell, and the item in its second.
fn is_in_notes(notes: &str, commit: &str, path: &str) -> bool {
    let heading = format!("From `{commit}`");
    let (module, name) = path.rsplit_once("::").unwrap();
    let sections = notes.split("\n## ");
    let sections = sections.filter(|section| section.starts_with(&heading));
    sections.flat_map(str::lines).any(|row| {
        let cells: Vec<&str> = row.split('|').map(str::trim).collect();
        matches!(cells[..], [_, first, second, ..]
            if first == format!("`{module}`") && second.contains(&format!("`{name}`")))
    })
}

#[test]
fn each_released_item_still_compiles_and_new_library_types_can_grow() {
    if let Ok(commit) = env::var("UPDATE_CONTRACT") {
        record(&commit);
    }
    let today = promise::of_workspace(Path::new(WORKSPACE));
    let notes = fs::read_to_string(Path::new(WORKSPACE).join(NOTES)).unwrap();
    let mut released = Vec::new();
    let mut report = String::new();
    for commit in commits() {
        let promised = Listing::parse(&fs::read_to_string(file_of(&commit)).unwrap());
        assert!(!promised.is_empty(), "{commit} promises nothing");
        let is_known = |path: &str| {
            BROKEN_RELEASES.contains(&commit.as_str()) && is_in_notes(&notes, &commit, path)
        };
        let lost = promised.without(&today).filter(|path, _| !is_known(path));
        if !lost.is_empty() {
            report += &format!("Programs written against {commit} rely on:\n{lost}\n");
        }
        released.push(promised);
    }
    let exhaustive = promise::new_exhaustive_types(&today, &released);
    if !exhaustive.is_empty() {
        report += &format!("These new types need #[non_exhaustive]:\n{exhaustive}\n");
    }
    assert!(
        report.is_empty(),
        "{report}docs/develop/compatibility.md shows how to extend a library."
    );
}
