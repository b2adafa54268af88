//! Checks which modules may import each other.

use std::{fs, path::Path};

fn sources(folder: &Path, found: &mut Vec<(String, String)>) {
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        match path.is_dir() {
            true => sources(&path, found),
            false => found.push((
                path.display().to_string(),
                fs::read_to_string(&path).unwrap(),
            )),
        }
    }
}

fn module(name: &str) -> Vec<(String, String)> {
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
    let root = source.join(format!("{name}.rs"));
    let mut found = vec![(
        root.display().to_string(),
        fs::read_to_string(&root).unwrap(),
    )];
    sources(&source.join(name), &mut found);
    found
}

#[test]
fn each_module_imports_only_those_below_it() {
    let modules = ["ledger", "storage", "raft", "server"];
    for (at, name) in modules.into_iter().enumerate() {
        for (path, text) in module(name) {
            for above in &modules[at + 1..] {
                // A group can begin with the module, or have it behind a space.
                let in_group = ["{", " "]
                    .iter()
                    .any(|before| text.contains(&format!("{before}{above}::")));
                let imports = text.contains(&format!("crate::{above}")) || in_group;
                assert!(
                    !imports,
                    "{path} imports `{above}`, which is above `{name}`"
                );
            }
            let may_use_openraft = ["storage", "raft"].contains(&name);
            assert!(
                may_use_openraft || !text.contains("openraft::"),
                "{path} uses openraft"
            );
        }
    }
}
