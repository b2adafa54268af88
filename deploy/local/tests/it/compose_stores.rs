//! The scripts with which `compose.yaml` guards its volumes, with folders in the place of those.

use std::{
    fs,
    path::Path,
    process::{Command, Output},
};

use super::running::text;

const COMPOSE: &str = include_str!("../../../compose.yaml");

fn run(service: &str, volumes: &Path) -> Output {
    let (_, rest) = COMPOSE.split_once(&format!("\n  {service}:\n")).unwrap();
    let (_, rest) = rest.split_once("- |\n").unwrap();
    let script = rest.split("\n\n").next().unwrap();
    // The paths become relative.
    let script = script.replace("$$", "$").replace(" /", " ./");
    let mut shell = Command::new("sh");
    shell.args(["-ec", &script]).current_dir(volumes);
    shell.output().unwrap()
}

#[test]
fn only_a_new_shop_starts_with_an_empty_volume() {
    let folder = tempfile::tempdir().unwrap();
    let volumes = folder.path();
    let stores = [
        ("inventory", "data/identity.json"),
        ("postgres", "postgres/PG_VERSION"),
    ];
    for name in ["data", "postgres", "stores"] {
        fs::create_dir(volumes.join(name)).unwrap();
    }
    for (_, file) in stores {
        assert!(run("check-stores", volumes).status.success(), "{file}");
        fs::write(volumes.join(file), "").unwrap();
    }
    assert!(run("record-stores", volumes).status.success());
    for (volume, file) in stores {
        assert!(run("check-stores", volumes).status.success());
        fs::remove_file(volumes.join(file)).unwrap();
        let refused = text(&run("check-stores", volumes));
        assert!(
            refused.starts_with(&format!("Some(1) The volume {volume} ")),
            "{refused}"
        );
        fs::write(volumes.join(file), "").unwrap();
    }
}
