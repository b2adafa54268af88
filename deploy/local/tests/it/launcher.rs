//! Shops that `cargo deploy` starts.

use std::process::{Command, Output};

use deploy_api::Topology;

pub(crate) fn run(name: &str, arguments: &[&str]) -> Output {
    Command::new(env!("CARGO_BIN_EXE_deploy"))
        .args(arguments)
        .args(["--name", name])
        // A shell keeps this after it has sourced the `env` of another shop.
        .env("INVENTORY_PLAINTEXT", "true")
        .output()
        .unwrap()
}

pub(crate) fn status(name: &str) -> Option<Topology> {
    serde_json::from_slice(&run(name, &["status", "--output", "json"]).stdout).ok()
}

/// Stops the topology and deletes its data, even if the test fails.
pub(crate) struct Named(pub(crate) String);

impl Drop for Named {
    fn drop(&mut self) {
        run(&self.0, &["down"]);
        let dir = deploy::TopologyDir::of(&self.0).unwrap();
        let _ = std::fs::remove_dir_all(dir.topology_file().parent().unwrap());
    }
}
