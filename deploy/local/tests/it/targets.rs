//! Manifests turn off the test targets that are empty, because each takes seconds to build. Cargo
//! would silently skip a test in such a target.

use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
};

use pulldown_cmark::{CodeBlockKind, Event, Parser, Tag};
use serde::Deserialize;
use test_support::tools::succeed;

#[derive(Deserialize)]
struct Workspace {
    packages: Vec<Package>,
}

#[derive(Deserialize)]
struct Package {
    name: String,
    targets: Vec<Target>,
}

#[derive(Deserialize)]
struct Target {
    kind: Vec<String>,
    src_path: PathBuf,
    test: bool,
    doctest: bool,
}

/// The text of a file, and those of the modules that it declares in `folder`.
fn sources(file: &Path, folder: &Path) -> Vec<String> {
    let text = fs::read_to_string(file).unwrap();
    let declarations = text.lines().filter_map(|line| line.strip_suffix(';'));
    let modules = declarations.filter_map(|line| Some(folder.join(line.split_once("mod ")?.1)));
    let mut found = Vec::new();
    for module in modules {
        let file = module.with_extension("rs");
        if file.exists() {
            found.extend(sources(&file, &module));
        }
    }
    found.push(text);
    found
}

fn has_unit_test(source: &str) -> bool {
    let mut lines = source.lines().map(str::trim_start);
    lines.any(|line| line == "#[test]" || line.starts_with("#[tokio::test"))
}

fn has_doctest(source: &str) -> bool {
    let comments = source.lines().map(str::trim_start).map(|line| {
        let comment = line.strip_prefix("///").or(line.strip_prefix("//!"));
        comment.map_or("", |text| text.strip_prefix(' ').unwrap_or(text))
    });
    Parser::new(&Vec::from_iter(comments).join("\n")).any(|event| match event {
        Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(language))) => matches!(
            language.split(',').next(),
            Some("" | "rust" | "no_run" | "should_panic" | "compile_fail")
        ),
        Event::Start(Tag::CodeBlock(CodeBlockKind::Indented)) => true,
        _ => false,
    })
}

#[test]
fn no_target_has_a_test_that_cargo_skips() {
    let metadata = succeed(
        Command::new(env!("CARGO"))
            .args(["metadata", "--offline", "--no-deps", "--format-version=1"])
            .current_dir(env!("CARGO_MANIFEST_DIR")),
    );
    let workspace: Workspace = serde_json::from_str(&metadata).unwrap();
    let mut skipped = Vec::new();
    let mut files = 0;
    for Package { name, targets } in workspace.packages {
        for target in targets {
            let kind = &target.kind[0];
            let sources = sources(&target.src_path, target.src_path.parent().unwrap());
            files += sources.len();
            if !target.test && sources.iter().any(|source| has_unit_test(source)) {
                skipped.push(format!("{name}: remove `test = false` from its {kind}"));
            }
            if kind == "lib" && !target.doctest && sources.iter().any(|source| has_doctest(source))
            {
                skipped.push(format!("{name}: remove `doctest = false`"));
            }
        }
    }
    assert!(files > 1_000, "found only {files} files");
    assert!(skipped.is_empty(), "{}", skipped.join("\n"));
}

#[test]
fn tests_and_doctests_are_found() {
    assert!(has_unit_test(
        "mod tests {\n    #[test]\n    fn one() {}\n}"
    ));
    assert!(!has_unit_test("/// No #[test]\nfn one() {}"));
    assert!(has_doctest("/// ```\n/// one();\n/// ```\nfn one() {}"));
    assert!(has_doctest("//! ```no_run\n//! one();\n//! ```"));
    assert!(!has_doctest("//! ```text\n//! one -> two\n//! ```"));
}
