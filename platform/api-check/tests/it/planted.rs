//! The check finds each kind of break in a small workspace, and accepts compatible changes.

use std::fs;

use crate::{listing::Listing, promise};

const RELEASED: &str = r#"
    use std::io::Result;

    macro_rules! states {
        ($($(#[$doc:meta])* $name:ident = $text:literal),+ $(,)?) => {
            pub enum State { $($(#[$doc])* $name),+ }
        };
    }
    states!(Open = "open", /** Shipped. */ Done = "done",);

    mod cups {
        #[derive(Clone, Debug)]
        pub struct Cup { pub size: u8 }

        impl Cup {
            pub const fn new(size: u8) -> Self { Self { size } }
        }

        impl Default for Cup {}
    }
    pub use cups::*;

    pub enum Drink { Tea { sugar: bool }, Water }

    pub trait Kettle { fn boil(&self); }

    pub async fn pour(cup: &cups::Cup) -> Result<()> {}
"#;

/// The promise of a workspace with one crate.
fn promise_of(name: &str, source: &str) -> Listing {
    let root = tempfile::tempdir().unwrap();
    let write = |file: &str, text: &str| fs::write(root.path().join(file), text).unwrap();
    fs::create_dir_all(root.path().join("one/src")).unwrap();
    write("Cargo.toml", "workspace.members = ['one']");
    write("one/Cargo.toml", &format!("package.name = '{name}'"));
    write("one/src/lib.rs", source);
    promise::of_workspace(root.path())
}

/// The paths whose promise ends if `old` becomes `new`.
fn broken(name: &str, old: &str, new: &str) -> String {
    assert!(RELEASED.contains(old), "{old}");
    let released = Listing::parse(&promise_of(name, RELEASED).to_string());
    let lost = released.without(&promise_of(name, &RELEASED.replace(old, new)));
    let names = lost.paths().map(|path| path.split_once("::").unwrap().1);
    names.collect::<Vec<_>>().join(" ")
}

#[test]
fn finds_changed_paths_and_signatures_in_each_crate() {
    for (old, new, item) in [
        ("pub use cups::*", "use cups::*", "Cup"),
        ("pub size: u8", "pub size: u16", "Cup"),
        ("pub size", "pub(crate) size", "Cup"),
        ("Clone, Debug", "Clone", "Cup"),
        ("impl Default for Cup {}", "", "Cup"),
        ("pub const fn new", "pub fn new", "Cup"),
        ("new(size: u8)", "new(size: u8, is_hot: bool)", "Cup"),
        ("Water }", "}", "Drink"),
        ("Water }", "Water(u8) }", "Drink"),
        ("Open = \"open\",", "", "State"),
        (
            "fn boil(&self);",
            "fn boil(&self); fn cool(&self);",
            "Kettle",
        ),
        ("fn boil(&self)", "fn boil(&mut self)", "Kettle"),
        ("pub async fn pour", "pub fn pour", "pour"),
        (
            "pub async fn pour",
            "#[cfg(test)] pub async fn pour",
            "pour",
        ),
        ("std::io::Result", "anyhow::Result", "pour"),
    ] {
        assert_eq!(broken("orders", old, new), item, "{old} -> {new}");
    }
}

#[test]
fn finds_broken_literals_and_matches_only_in_libraries() {
    for (old, new, item) in [
        ("pub size: u8", "pub size: u8, pub is_hot: bool", "Cup"),
        ("pub size: u8", "pub size: u8, is_hot: bool", "Cup"),
        ("pub struct Cup", "#[non_exhaustive] pub struct Cup", "Cup"),
        ("Water }", "Water, Milk }", "Drink"),
        ("sugar: bool", "sugar: bool, milk: bool", "Drink"),
        ("\"done\",", "\"done\", Lost = \"lost\"", "State"),
    ] {
        assert_eq!(broken("orders-api", old, new), item, "{old} -> {new}");
        assert_eq!(broken("orders", old, new), "", "{old} -> {new}");
    }
}

#[test]
fn accepts_moves_and_additions() {
    for (old, new) in [
        (
            "pub use cups::*",
            "pub fn more() {} pub use self::cups::Cup",
        ),
        ("pub use cups::*", "pub type Cup = cups::Cup"),
        ("cups", "mugs"),
        ("(cup: &cups::Cup)", "(mut mug: &crate::Cup,)"),
        ("-> Self {", "-> Cup {"),
        ("Clone, Debug", "Clone, Copy, Debug"),
        ("fn boil(&self);", "fn boil(&self); fn cool(&self) {}"),
        (
            "pub async fn pour",
            "pub use self::fill as pour; pub async fn fill",
        ),
    ] {
        assert_eq!(broken("orders-api", old, new), "", "{old} -> {new}");
    }
}

#[test]
fn a_new_library_type_must_be_able_to_grow() {
    let released = [promise_of("orders-api", RELEASED)];
    let more = "pub struct Pot { pub size: u8 } pub enum Lid { On } pub type Mug = Cup;
        #[non_exhaustive] pub struct Jug { pub size: u8 } pub struct Saucer(u8);";
    let today = promise_of("orders-api", &format!("{RELEASED}{more}"));
    let found = promise::new_exhaustive_types(&today, &released);
    let found: Vec<&str> = found.paths().collect();
    assert_eq!(found, ["orders_api::Lid", "orders_api::Pot"]);
}
