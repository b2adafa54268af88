//! Today's programs keep the contract of the last release.
//!
//! `deploy/contract/` has a folder with the stored shop of each release, named after its commit. That
//! of the last release also records its interfaces. `docs/operate/upgrades.md` states the promises.

mod commands;
mod documents;
mod removals;
mod schemas;

use std::{
    fs,
    path::{Path, PathBuf},
};

use serde_json::Value;

/// The releases with their folders.
pub(crate) fn releases() -> Vec<PathBuf> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../contract");
    let mut found: Vec<PathBuf> = fs::read_dir(folder)
        .unwrap()
        .map(|entry| entry.unwrap().path())
        .filter(|path| path.is_dir())
        .collect();
    found.sort();
    assert!(!found.is_empty());
    found
}

/// The folder of the only release whose interfaces are recorded.
pub(crate) fn last_release() -> PathBuf {
    let mut recorded = releases();
    recorded.retain(|release| release.join("openapi").exists());
    assert_eq!(recorded.len(), 1, "keep one record: {recorded:?}");
    recorded.remove(0)
}

/// Fails with all `broken` promises, because a change often breaks several.
pub(crate) fn assert_kept(release: &Path, broken: &[String]) {
    let broken = broken.iter().map(String::as_str);
    let broken = Vec::from_iter(broken.filter(|promise| !removals::is_intended(promise)));
    assert!(
        broken.is_empty(),
        "programs written against {} stop working:\n{}",
        release.file_name().unwrap().display(),
        broken.join("\n")
    );
}

/// Lists what `now` lacks. Newer versions may have more. `is_kept` decides about single values, and
/// about lists of another length.
pub(crate) fn compare(
    place: &str,
    before: &Value,
    now: Option<&Value>,
    is_kept: &impl Fn(&str, &Value, Option<&Value>) -> bool,
    broken: &mut Vec<String>,
) {
    match (before, now) {
        (Value::Object(before), Some(Value::Object(now))) => {
            for (name, value) in before {
                let place = format!("{place}.{name}");
                compare(&place, value, now.get(name), is_kept, broken);
            }
        }
        (Value::Array(before), Some(Value::Array(now))) if before.len() == now.len() => {
            for (nth, (before, now)) in before.iter().zip(now).enumerate() {
                compare(
                    &format!("{place}[{nth}]"),
                    before,
                    Some(now),
                    is_kept,
                    broken,
                );
            }
        }
        _ if is_kept(place, before, now) => {}
        (_, None) => broken.push(format!("{place} is gone")),
        (_, Some(now)) => broken.push(format!("{place} was {before}, and is {now}")),
    }
}

#[test]
fn a_missing_member_is_found() {
    let before = serde_json::json!({"kept": [{"a": 1}], "gone": 2});
    let now = serde_json::json!({"kept": [{"a": 1, "new": 3}]});
    let mut broken = Vec::new();
    let is_same = |_: &str, before: &Value, now: Option<&Value>| Some(before) == now;
    compare("", &before, Some(&now), &is_same, &mut broken);
    assert_eq!(broken, [".gone is gone"]);
}
