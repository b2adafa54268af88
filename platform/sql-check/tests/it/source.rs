//! The parsed source files of a service, without its tests.

use std::{
    fs,
    path::{Path, PathBuf},
};

use syn::{
    Attribute, Expr, Ident,
    visit::{self, Visit},
};

pub(crate) struct Source {
    pub(crate) path: PathBuf,
    pub(crate) text: String,
    pub(crate) syntax: syn::File,
    pub(crate) constants: Vec<(Ident, Expr)>,
}

impl Source {
    pub(crate) fn parse(path: PathBuf, text: String) -> Self {
        let mut syntax = syn::parse_file(&text).unwrap_or_else(|error| panic!("{path:?}: {error}"));
        syntax
            .items
            .retain(|item| !matches!(item, syn::Item::Mod(module) if is_test(&module.attrs)));
        let mut constants = Constants(Vec::new());
        constants.visit_file(&syntax);
        Self {
            path,
            text,
            syntax,
            constants: constants.0,
        }
    }
}

fn is_test(attributes: &[Attribute]) -> bool {
    attributes.iter().any(|attribute| {
        attribute.path().is_ident("cfg")
            && attribute
                .parse_args::<Ident>()
                .is_ok_and(|name| name == "test")
    })
}

struct Constants(Vec<(Ident, Expr)>);

impl Visit<'_> for Constants {
    fn visit_item_const(&mut self, item: &syn::ItemConst) {
        self.0.push((item.ident.clone(), (*item.expr).clone()));
        visit::visit_item_const(self, item);
    }
}

pub(crate) fn read(folder: &Path) -> Vec<Source> {
    let mut sources = Vec::new();
    for entry in fs::read_dir(folder).expect("a folder") {
        let path = entry.expect("a folder entry").path();
        if path.file_stem().is_some_and(|name| name == "tests") {
            continue;
        }
        if path.is_dir() {
            sources.extend(read(&path));
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            let text = fs::read_to_string(&path).expect("a source file");
            sources.push(Source::parse(path, text));
        }
    }
    sources
}
