//! Programs and tests share one build.

use std::{collections::BTreeSet, process::Command};

use test_support::tools::succeed;

/// Each crate that these kinds of dependencies reach, with its features.
fn crates(kinds: &str) -> BTreeSet<String> {
    let lines = succeed(
        Command::new(env!("CARGO"))
            .args(["tree", "--offline"])
            .args(["--prefix", "none", "--format", "{p} {f}", "--edges", kinds])
            .current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../..")),
    );
    let lines = lines.lines().map(|line| line.trim_end_matches(" (*)"));
    lines.map(str::to_owned).collect()
}

#[test]
fn tests_change_no_feature_of_a_program() {
    let of_programs = crates("normal,build");
    let of_tests = crates("normal,build,dev");
    assert!(of_programs.iter().any(|line| line.starts_with("tokio ")));
    let changed: Vec<_> = of_programs.difference(&of_tests).collect();
    assert!(
        changed.is_empty(),
        "tests add features to {changed:?}, so all programs compile twice. Add the dependency \
         that does it to platform/test-features"
    );
}
