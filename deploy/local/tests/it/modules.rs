//! The modules of a folder import each other in one direction only. So a reader can begin with one
//! that needs no other.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::Path,
};

const REPOSITORY: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");

/// The names of its folders, and its own.
type Module = Vec<String>;

/// The source files of a crate.
#[derive(Default)]
struct Source {
    texts: BTreeMap<Module, String>,
    /// Where a name comes from that a module imports. Others can import it from there.
    origins: BTreeMap<(Module, String), Module>,
}

/// Returns the paths at the beginning of a text: `a::{b, c::D}` has `a::b` and `a::c::D`.
fn paths(text: &str) -> Vec<Vec<&str>> {
    let mut path = Vec::new();
    let mut groups = Vec::new();
    let mut found = Vec::new();
    for piece in text.split_inclusive(['{', ',', '}']) {
        let names = piece.trim_end_matches(['{', ',', '}']);
        let opens = piece.ends_with('{') && names.ends_with("::");
        let is_path = |letter: char| letter.is_alphanumeric() || "_: \n".contains(letter);
        let names = names.split(|letter| !is_path(letter)).next().unwrap();
        let before = path.len();
        path.extend(
            names
                .split("::")
                .filter_map(|name| name.split_whitespace().next()),
        );
        if opens {
            groups.push(path.len());
            continue;
        }
        if path.len() > before {
            found.push(path.clone());
        }
        if piece.ends_with('}') {
            groups.pop();
        }
        let Some(length) = groups.last() else { break };
        path.truncate(*length);
    }
    found
}

/// Returns the positions of a word that is not the end of another one.
fn positions(text: &str, word: &str) -> Vec<usize> {
    let begins =
        |at: &usize| !text[..*at].ends_with(|c: char| c.is_alphanumeric() || "_$:".contains(c));
    let all = text.match_indices(word).map(|(at, _)| at);
    all.filter(begins).collect()
}

impl Source {
    fn read(folder: &Path) -> Self {
        let mut source = Self::default();
        source.add(folder, &[]);
        let mut origins = BTreeMap::new();
        for (module, text) in &source.texts {
            for at in positions(text, "use ") {
                for path in paths(&text[at + "use ".len()..]) {
                    let name = (module.clone(), path[path.len() - 1].to_owned());
                    origins.extend(source.module_of(module, &path).map(|origin| (name, origin)));
                }
            }
        }
        source.origins = origins;
        source
    }

    fn add(&mut self, folder: &Path, parent: &[String]) {
        for entry in fs::read_dir(folder).unwrap() {
            let path = entry.unwrap().path();
            let name = path.file_stem().unwrap().to_str().unwrap().to_owned();
            if name == "tests" {
                continue;
            }
            let module = [parent, &[name]].concat();
            if path.is_dir() {
                self.add(&path, &module);
            } else if path.extension().is_some_and(|extension| extension == "rs") {
                let text = fs::read_to_string(&path).unwrap();
                let code = text.split("#[cfg(test)]").next().unwrap();
                let lines = code
                    .lines()
                    .filter(|line| !line.trim_start().starts_with("//"));
                let is_root = parent.is_empty() && module == ["lib"];
                let module = if is_root { Module::new() } else { module };
                self.texts
                    .insert(module, lines.collect::<Vec<_>>().join("\n"));
            }
        }
    }

    /// The module with the definition that a path in `from` names. `None` for another crate.
    fn module_of(&self, from: &Module, path: &[&str]) -> Option<Module> {
        let mut module = from.clone();
        let mut is_own = false;
        for name in path {
            match *name {
                "crate" => module.clear(),
                "self" => {}
                "super" => drop(module.pop()),
                name => {
                    let inner = [&module[..], &[name.to_owned()]].concat();
                    if !self.texts.contains_key(&inner) {
                        let origin = self.origins.get(&(module.clone(), name.to_owned()));
                        return is_own.then(|| origin.cloned().unwrap_or(module));
                    }
                    module = inner;
                }
            }
            is_own = true;
        }
        Some(module)
    }

    /// Each module with those beside it that it needs. A folder belongs to the module of its name.
    fn needs(&self) -> BTreeSet<(Module, Module)> {
        let mut needs = BTreeSet::new();
        for (from, text) in &self.texts {
            let own = ["crate::", "super::"].map(|start| positions(text, start));
            let paths = own.iter().flatten().flat_map(|at| paths(&text[*at..]));
            for to in paths.filter_map(|path| self.module_of(from, &path)) {
                let shared = from.iter().zip(&to).take_while(|(a, b)| a == b).count();
                if shared < from.len().min(to.len()) {
                    needs.insert((from[..=shared].to_vec(), to[..=shared].to_vec()));
                }
            }
        }
        needs
    }
}

/// Keeps only modules that need each other.
fn circles(mut needs: BTreeSet<(Module, Module)>) -> BTreeSet<(Module, Module)> {
    loop {
        let from: BTreeSet<Module> = needs.iter().map(|(from, _)| from.clone()).collect();
        let to: BTreeSet<Module> = needs.iter().map(|(_, to)| to.clone()).collect();
        let before = needs.len();
        needs.retain(|(user, used)| to.contains(user) && from.contains(used));
        if needs.len() == before {
            return needs;
        }
    }
}

fn crates(folder: &Path, found: &mut Vec<std::path::PathBuf>) {
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        let name = path.file_name().unwrap().to_str().unwrap();
        if path.is_dir() && name != "target" && name != "node_modules" && !name.starts_with('.') {
            crates(&path, found);
        } else if name == "Cargo.toml" && folder.join("src").is_dir() {
            found.push(folder.join("src"));
        }
    }
}

#[test]
fn modules_of_a_folder_need_each_other_in_one_direction() {
    let mut found = Vec::new();
    crates(Path::new(REPOSITORY), &mut found);
    assert!(found.len() > 20, "found only {} crates", found.len());
    let mut wrong = Vec::new();
    for source in found {
        for (from, to) in circles(Source::read(&source).needs()) {
            let from = from.join("/");
            let to = to.join("/");
            wrong.push(format!("{}: {from} needs {to}", source.display()));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// Clippy keeps clocks, randomness and I/O out of pure modules, but it cannot forbid `async`.
#[test]
fn pure_modules_never_wait() {
    let mut found = Vec::new();
    crates(Path::new(REPOSITORY), &mut found);
    let mut checked = 0;
    for folder in found {
        let texts = Source::read(&folder).texts;
        let is_marked = |module: &[String]| {
            let text = texts.get(module);
            text.is_some_and(|text| text.contains("deny(clippy::disallowed_methods"))
        };
        for (module, text) in &texts {
            if (0..=module.len()).any(|length| is_marked(&module[..length])) {
                assert!(!text.contains("async "), "{folder:?}: {module:?}");
                checked += 1;
            }
        }
    }
    assert!(checked > 50, "found only {checked} pure modules");
}

#[test]
fn a_circle_is_found() {
    let source = Source {
        texts: BTreeMap::from([
            (vec![], "mod a; mod b; mod c; pub use b::B;".to_owned()),
            (vec!["a".to_owned()], "use crate::{c, B};".to_owned()),
            (
                vec!["b".to_owned()],
                "use super::{a::{self, A}, c};".to_owned(),
            ),
            (vec!["c".to_owned()], String::new()),
        ]),
        ..Source::default()
    };
    let origin = ((vec![], "B".to_owned()), vec!["b".to_owned()]);
    let source = Source {
        origins: BTreeMap::from([origin]),
        ..source
    };
    assert_eq!(source.needs().len(), 4);
    assert_eq!(circles(source.needs()).len(), 2);
}
