//! Lints Python, JavaScript and TypeScript.

use std::{ffi::OsStr, process::Command};

use test_support::tools::{from_npm, from_pypi, succeed};

const WORKSPACE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");

/// These scripts are not linted.
const OLDER: [&str; 12] = [
    "admin/assets/admin.js",
    "admin/assets/passkey.js",
    "deploy/docker/test.py",
    "deploy/helm/check.py",
    "deploy/observability/check.py",
    "storefront-edge/assets/checkout.js",
    "storefront-edge/assets/line.js",
    "storefront-edge/assets/passkey.js",
    "storefront-edge/assets/push.js",
    "storefront-edge/assets/shop.js",
    "storefront-edge/assets/stock.js",
    "storefront-edge/assets/worker.js",
];

fn in_workspace(program: impl AsRef<OsStr>) -> Command {
    let mut command = Command::new(program);
    command.current_dir(WORKSPACE);
    command
}

/// The newer scripts with such a name.
fn scripts(name: &str) -> Vec<String> {
    let mut find = in_workspace("find");
    find.args([".", "(", "-name", "target", "-o", "-name", ".?*"]);
    find.args(["-o", "-name", "node_modules", ")"]);
    find.args(["-prune", "-o", "-name", name, "-print"]);
    let found = String::from_utf8(find.output().unwrap().stdout).unwrap();
    let paths = found.lines().map(|path| path.trim_start_matches("./"));
    let newer = paths.filter(|path| !OLDER.contains(path));
    let newer: Vec<String> = newer.map(str::to_owned).collect();
    assert!(!newer.is_empty(), "no file is named {name}");
    newer
}

#[test]
fn python_passes_ruff_and_mypy() {
    let tools = from_pypi(&["ruff==0.17.8", "mypy==2.5.0"]);
    let scripts = scripts("*.py");
    let mut ruff = in_workspace(tools.path().join("bin/ruff"));
    ruff.args(["check", "--no-cache", "--extend-select", "ANN"]);
    succeed(ruff.args(&scripts));
    let mut mypy = in_workspace("python3");
    mypy.env("PYTHONPATH", tools.path());
    mypy.args(["-m", "mypy", "--strict", "--ignore-missing-imports"]);
    mypy.arg("--cache-dir").arg(tools.path().join("cache"));
    succeed(mypy.args(scripts.iter().filter(|path| !path.contains("/tests/"))));
}

#[test]
fn javascript_passes_biome() {
    let tools = from_npm("@biomejs/biome@2.6.11");
    let mut biome = in_workspace(tools.path().join("node_modules/.bin/biome"));
    succeed(
        biome
            .args(["lint", "--error-on-warnings"])
            .args(["*.js", "*.ts", "*.tsx"].into_iter().flat_map(scripts)),
    );
}
