//! Reads the modules of each library of a workspace, with the workspace's macros expanded.

use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
};

use syn::{Attribute, Expr, Item, ItemMod, Lit, Meta};

use crate::macros::Macros;

/// The name of a crate, and those of the modules below it.
pub(crate) type ModulePath = Vec<String>;

pub(crate) type Modules = BTreeMap<ModulePath, Vec<Item>>;

pub(crate) fn read(workspace: &Path) -> Modules {
    let mut modules = Modules::new();
    for member in manifest(workspace)["workspace"]["members"]
        .as_array()
        .unwrap()
    {
        let folder = workspace.join(member.as_str().unwrap());
        let root = folder.join("src/lib.rs");
        if root.exists() {
            let manifest = manifest(&folder);
            let name = manifest.get("lib").and_then(|lib| lib.get("name"));
            let name = name.unwrap_or(&manifest["package"]["name"]);
            let name = name.as_str().unwrap().replace('-', "_");
            let source = folder.join("src");
            add(&mut modules, vec![name], &source, parse(&root));
        }
    }
    let macros = Macros::of(&modules);
    for (path, items) in std::mem::take(&mut modules) {
        let items = macros.expand(&path, items);
        add_inline(&mut modules, path, items);
    }
    modules
}

fn manifest(folder: &Path) -> toml::Table {
    let text = fs::read_to_string(folder.join("Cargo.toml")).unwrap();
    text.parse().unwrap()
}

fn parse(file: &Path) -> Vec<Item> {
    let text = fs::read_to_string(file);
    let text = text.unwrap_or_else(|error| panic!("{}: {error}", file.display()));
    let parsed = syn::parse_file(&text);
    let parsed = parsed.unwrap_or_else(|error| panic!("{}: {error}", file.display()));
    parsed.items
}

/// `folder` has the files of the module's children.
fn add(modules: &mut Modules, path: ModulePath, folder: &Path, mut items: Vec<Item>) {
    items.retain(|item| !is_only_for_tests(item));
    for item in &mut items {
        let Item::Mod(child) = item else { continue };
        let name = child.ident.to_string();
        let content = match child.content.take() {
            Some((_, content)) => content,
            None => parse(&file_of(child, folder)),
        };
        let inner = folder.join(&name);
        add(modules, [&path[..], &[name]].concat(), &inner, content);
    }
    modules.insert(path, items);
}

/// Also adds the modules that macros have declared.
fn add_inline(modules: &mut Modules, path: ModulePath, mut items: Vec<Item>) {
    for item in &mut items {
        if let Item::Mod(child) = item
            && let Some((_, content)) = child.content.take()
        {
            let inner = [&path[..], &[child.ident.to_string()]].concat();
            add_inline(modules, inner, content);
        }
    }
    modules.insert(path, items);
}

fn file_of(module: &ItemMod, folder: &Path) -> PathBuf {
    let named = module
        .attrs
        .iter()
        .find_map(|attribute| match &attribute.meta {
            Meta::NameValue(pair) if pair.path.is_ident("path") => match &pair.value {
                Expr::Lit(syn::ExprLit {
                    lit: Lit::Str(path),
                    ..
                }) => Some(path.value()),
                _ => None,
            },
            _ => None,
        });
    folder.join(named.unwrap_or_else(|| format!("{}.rs", module.ident)))
}

pub(crate) fn is_cfg_test(attributes: &[Attribute]) -> bool {
    attributes.iter().any(|attribute| match &attribute.meta {
        Meta::List(list) => list.path.is_ident("cfg") && list.tokens.to_string() == "test",
        _ => false,
    })
}

fn is_only_for_tests(item: &Item) -> bool {
    is_cfg_test(match item {
        Item::Const(item) => &item.attrs,
        Item::Enum(item) => &item.attrs,
        Item::Fn(item) => &item.attrs,
        Item::Impl(item) => &item.attrs,
        Item::Macro(item) => &item.attrs,
        Item::Mod(item) => &item.attrs,
        Item::Static(item) => &item.attrs,
        Item::Struct(item) => &item.attrs,
        Item::Trait(item) => &item.attrs,
        Item::Type(item) => &item.attrs,
        Item::Use(item) => &item.attrs,
        _ => return false,
    })
}
