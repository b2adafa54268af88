//! Follows paths through imports and re-exports to their definitions.

use std::collections::{BTreeMap, BTreeSet};

use syn::{Item, UseTree, Visibility};

use crate::sources::{ModulePath, Modules};

/// A module and a function can share a name.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Namespace {
    Types,
    Values,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Target {
    Module(ModulePath),
    /// The position of an item in its module.
    Item(ModulePath, usize),
    /// An item of a dependency, a generic parameter, or a member of a type.
    Other(Vec<String>),
}

enum Binding {
    Definition(Namespace, Target),
    Import(Vec<String>),
}

/// The names in a module. Each has a flag that says whether it is `pub`.
#[derive(Default)]
struct Scope {
    names: BTreeMap<String, Vec<(bool, Binding)>>,
    globs: Vec<(bool, Vec<String>)>,
}

pub(crate) struct Names(BTreeMap<ModulePath, Scope>);

/// The lookups in progress. Imports can form cycles.
type Pending = Vec<(ModulePath, String, Namespace)>;

pub(crate) fn is_pub(visibility: &Visibility) -> bool {
    matches!(visibility, Visibility::Public(_))
}

/// The name of an item, and whether it is `pub`.
pub(crate) fn declaration(item: &Item) -> Option<(String, Namespace, bool)> {
    let (name, namespace, visibility) = match item {
        Item::Const(item) => (&item.ident, Namespace::Values, &item.vis),
        Item::Fn(item) => (&item.sig.ident, Namespace::Values, &item.vis),
        Item::Static(item) => (&item.ident, Namespace::Values, &item.vis),
        Item::Enum(item) => (&item.ident, Namespace::Types, &item.vis),
        Item::Mod(item) => (&item.ident, Namespace::Types, &item.vis),
        Item::Struct(item) => (&item.ident, Namespace::Types, &item.vis),
        Item::Trait(item) => (&item.ident, Namespace::Types, &item.vis),
        Item::Type(item) => (&item.ident, Namespace::Types, &item.vis),
        _ => return None,
    };
    Some((name.to_string(), namespace, is_pub(visibility)))
}

impl Scope {
    fn of(module: &ModulePath, items: &[Item]) -> Self {
        let mut scope = Self::default();
        for (position, item) in items.iter().enumerate() {
            if let Item::Use(import) = item {
                scope.import(is_pub(&import.vis), &[], &import.tree);
            } else if let Some((name, namespace, is_public)) = declaration(item) {
                let target = match item {
                    Item::Mod(_) => Target::Module(child(module, &name)),
                    _ => Target::Item(module.clone(), position),
                };
                let binding = Binding::Definition(namespace, target);
                let bindings = scope.names.entry(name).or_default();
                bindings.insert(0, (is_public, binding));
            }
        }
        scope
    }

    fn import(&mut self, is_public: bool, prefix: &[String], tree: &UseTree) {
        let (original, alias) = match tree {
            UseTree::Path(path) => {
                let prefix = child(prefix, &path.ident.to_string());
                return self.import(is_public, &prefix, &path.tree);
            }
            UseTree::Group(group) => {
                for tree in &group.items {
                    self.import(is_public, prefix, tree);
                }
                return;
            }
            UseTree::Glob(_) => return self.globs.push((is_public, prefix.to_vec())),
            UseTree::Name(name) => (&name.ident, None),
            UseTree::Rename(rename) => (&rename.ident, Some(rename.rename.to_string())),
        };
        let path = match original == "self" {
            true => prefix.to_vec(),
            false => child(prefix, &original.to_string()),
        };
        let name = alias.unwrap_or_else(|| path[path.len() - 1].clone());
        let bindings = self.names.entry(name).or_default();
        bindings.push((is_public, Binding::Import(path)));
    }
}

pub(crate) fn child(path: &[String], name: &str) -> Vec<String> {
    [path, &[name.to_owned()]].concat()
}

impl Names {
    pub(crate) fn of(modules: &Modules) -> Self {
        let scopes = modules
            .iter()
            .map(|(path, items)| (path.clone(), Scope::of(path, items)));
        Self(scopes.collect())
    }

    /// What the path of a type means in `module`.
    pub(crate) fn resolve_type(&self, module: &ModulePath, path: &[String]) -> Target {
        let found = self.resolve(module, path, Namespace::Types, &mut Pending::new());
        found.unwrap_or_else(|| Target::Other(path.to_vec()))
    }

    /// What other crates can import from `module`.
    pub(crate) fn exports(&self, module: &ModulePath) -> BTreeSet<(String, Target)> {
        let scope = &self.0[module];
        let mut found = BTreeSet::new();
        for (name, bindings) in &scope.names {
            for (_, binding) in bindings.iter().filter(|(is_public, _)| *is_public) {
                let follow = |namespace| self.follow(module, binding, namespace, &mut Vec::new());
                let targets = [Namespace::Types, Namespace::Values].into_iter();
                let mut targets: Vec<Target> = targets.filter_map(follow).collect();
                // A function of ours can have the name of a macro that its module imports.
                if targets
                    .iter()
                    .any(|target| matches!(target, Target::Item(..)))
                {
                    targets.retain(|target| !matches!(target, Target::Other(_)));
                }
                found.extend(targets.into_iter().map(|target| (name.clone(), target)));
            }
        }
        for (_, path) in scope.globs.iter().filter(|(is_public, _)| *is_public) {
            if let Target::Module(other) = self.resolve_type(module, path) {
                let mut all = self.exports(&other);
                all.retain(|(name, _)| !scope.names.contains_key(name));
                found.append(&mut all);
            }
        }
        found
    }

    fn follow(
        &self,
        module: &ModulePath,
        binding: &Binding,
        namespace: Namespace,
        pending: &mut Pending,
    ) -> Option<Target> {
        match binding {
            Binding::Definition(own, target) => (*own == namespace).then(|| target.clone()),
            Binding::Import(path) => self.resolve(module, path, namespace, pending),
        }
    }

    fn resolve(
        &self,
        module: &ModulePath,
        path: &[String],
        namespace: Namespace,
        pending: &mut Pending,
    ) -> Option<Target> {
        let (name, parents) = path.split_last()?;
        let parent = match parents {
            [] => Target::Module(module.clone()),
            _ => self.resolve(module, parents, Namespace::Types, pending)?,
        };
        let parent = match parent {
            Target::Module(parent) => parent,
            Target::Other(parent) => return Some(Target::Other(child(&parent, name))),
            Target::Item(..) => return Some(Target::Other(path.to_vec())),
        };
        match name.as_str() {
            "crate" => return Some(Target::Module(parent[..1].to_vec())),
            "self" => return Some(Target::Module(parent)),
            "super" => return Some(Target::Module(parent[..parent.len() - 1].to_vec())),
            _ => {}
        }
        let found = self.look_up(&parent, name, namespace, pending);
        if found.is_some() || !parents.is_empty() || namespace == Namespace::Values {
            return found;
        }
        Some(match self.0.contains_key(path) {
            true => Target::Module(path.to_vec()),
            false => Target::Other(path.to_vec()),
        })
    }

    fn look_up(
        &self,
        module: &ModulePath,
        name: &str,
        namespace: Namespace,
        pending: &mut Pending,
    ) -> Option<Target> {
        let key = (module.clone(), name.to_owned(), namespace);
        if pending.contains(&key) {
            return None;
        }
        pending.push(key);
        let scope = &self.0[module];
        let mut bindings = scope.names.get(name).into_iter().flatten();
        let found = bindings
            .find_map(|(_, binding)| self.follow(module, binding, namespace, pending))
            .or_else(|| {
                scope.globs.iter().find_map(|(_, path)| {
                    match self.resolve(module, path, Namespace::Types, pending)? {
                        Target::Module(other) => self.look_up(&other, name, namespace, pending),
                        _ => None,
                    }
                })
            });
        pending.pop();
        found
    }
}
