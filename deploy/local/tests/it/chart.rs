//! The Helm chart in `deploy/helm`.

use std::{fs, path::Path, process::Command};

use super::running::{program, text};

const CHART: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../helm");

/// Parts of `_environment.tpl`, each with a program that reads its variables.
const SETTINGS: [(&str, &str, &[&str]); 11] = [
    ("edge", "storefront-edge", &["--help"]),
    ("orders", "orders", &["serve", "--help"]),
    ("catalog", "catalog", &["serve", "--help"]),
    ("accounts", "accounts", &["serve", "--help"]),
    ("notifications", "notifications", &["serve", "--help"]),
    ("admin", "admin", &["--help"]),
    ("mailbox", "mailbox", &["--help"]),
    ("inventory-raft", "inventory-raft", &["--help"]),
    ("inventoryctl", "inventoryctl", &["--help"]),
    ("inventory-tls", "inventoryctl", &["--help"]),
    ("service-tls", "storefront-edge", &["--help"]),
];

#[test]
fn the_chart_sets_what_the_programs_read() {
    let template = fs::read_to_string(Path::new(CHART).join("templates/_environment.tpl")).unwrap();
    for (part, name, arguments) in SETTINGS {
        let (_, part) = template
            .split_once(&format!("define \"environment.{part}\""))
            .unwrap();
        let part = part.split("{{- define").next().unwrap();
        let help = text(&program(name).args(arguments).output().unwrap());
        let variables = part
            .lines()
            .filter_map(|line| line.split_once(": "))
            .map(|(variable, _)| variable);
        for variable in variables.filter(|variable| {
            variable
                .bytes()
                .all(|byte| byte.is_ascii_uppercase() || byte == b'_')
        }) {
            let is_known = ["=", "]"]
                .iter()
                .any(|end| help.contains(&format!("[env: {variable}{end}")));
            assert!(is_known, "{name} does not read {variable}");
        }
        // The usage names the flags that must be there. The pod's command sets NODE_ID.
        let usage = help.lines().find(|line| line.contains("Usage: ")).unwrap();
        for flag in usage
            .split(" --")
            .skip(1)
            .filter_map(|flag| flag.split(' ').next())
            .filter(|flag| *flag != "node-id")
        {
            let variable = flag.to_uppercase().replace('-', "_");
            assert!(
                part.contains(&format!("\n{variable}: ")),
                "{name} needs {variable}"
            );
        }
    }
}

#[test]
fn the_chart_and_its_images_have_the_version_of_the_programs() {
    for (file, prefix) in [
        ("Chart.yaml", "\nversion: "),
        ("Chart.yaml", "\nappVersion: "),
        ("values.yaml", "storefront-drill:"),
        ("restore.yaml", "storefront:"),
        ("../docker/drill.Dockerfile", "storefront-drill:"),
        ("../docker/drill.Dockerfile", "storefront:"),
        ("../../docs/operate/kubernetes.md", "storefront:"),
    ] {
        let text = fs::read_to_string(Path::new(CHART).join(file)).unwrap();
        assert!(text.contains(prefix), "{file} has no {prefix:?}");
        for rest in text.split(prefix).skip(1) {
            let version = rest.split_whitespace().next().unwrap();
            assert_eq!(version, env!("CARGO_PKG_VERSION"), "{file}");
        }
    }
}

mod nightly {
    use test_support::tools::succeed;

    use super::{CHART, Command};

    /// Runs at night, because it downloads 100 MB of tools. The workflow `ci.yml` does the same for
    /// each change.
    #[test]
    fn kubernetes_accepts_each_variant_of_the_chart() {
        let tools = concat!(env!("CARGO_TARGET_TMPDIR"), "/chart-tools");
        let line = format!(
            "python3 -m venv {tools} && {tools}/bin/pip install -qr requirements.txt && {tools}/bin/python3 check.py"
        );
        succeed(Command::new("sh").args(["-c", &line]).current_dir(CHART));
    }
}

/// Another release of Debian sorts texts differently, and images from PostgreSQL 18 on have another
/// folder for the data.
#[test]
fn compose_names_the_system_and_the_folder_of_postgresql() {
    let compose = fs::read_to_string(Path::new(CHART).join("../compose.yaml")).unwrap();
    let (_, image) = compose.split_once("library/postgres:").unwrap();
    let tag = image.split('}').next().unwrap();
    assert!(tag.contains('-'), "{tag} names no release of Debian");
    let (_, rest) = compose.split_once("PGDATA: ").unwrap();
    let folder = rest.split([',', '}']).next().unwrap();
    assert!(
        compose.contains(&format!(":{folder}")),
        "{folder} is no volume"
    );
}
