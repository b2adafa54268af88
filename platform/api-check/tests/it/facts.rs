//! Lists the public API of a workspace from its sources.

use std::{collections::BTreeMap, path::Path};

use quote::quote;
use syn::{
    Attribute, Fields, ImplItem, Item, ItemEnum, ItemImpl, ItemTrait, Signature, Token, TraitItem,
    punctuated::Punctuated,
};

use crate::{
    listing::Listing,
    names::{Names, Target, child, declaration, is_pub},
    signatures::Printer,
    sources::{self, ModulePath, Modules, is_cfg_test},
};

/// Begins a fact that lists all fields of a struct or all variants of an enum. Literals and matches
/// rely on it.
pub(crate) const EXHAUSTIVE: &str = "exhaustive ";

struct Workspace {
    modules: Modules,
    names: Names,
    /// The facts of `impl` blocks, by the item that they belong to.
    implemented: BTreeMap<(ModulePath, usize), Vec<String>>,
}

pub(crate) fn of_workspace(root: &Path) -> Listing {
    let modules = sources::read(root);
    let mut workspace = Workspace {
        names: Names::of(&modules),
        modules,
        implemented: BTreeMap::new(),
    };
    let mut listing = Listing::default();
    let mut implemented = BTreeMap::<_, Vec<String>>::new();
    for (module, items) in &workspace.modules {
        for item in items {
            match item {
                Item::Impl(block) => {
                    if let Some((owner, facts)) = workspace.of_impl(module, block) {
                        implemented.entry(owner).or_default().extend(facts);
                    }
                }
                Item::Macro(definition) if has(&definition.attrs, "macro_export") => {
                    let name = definition.ident.as_ref().unwrap();
                    listing.add(&format!("{}::{name}", module[0]), "macro".to_owned());
                }
                _ => {}
            }
        }
    }
    workspace.implemented = implemented;
    for root in workspace.modules.keys().filter(|path| path.len() == 1) {
        workspace.list(root, root, &mut listing);
    }
    listing
}

fn has(attributes: &[Attribute], name: &str) -> bool {
    attributes.iter().any(|found| found.path().is_ident(name))
}

fn set(mut names: Vec<String>) -> String {
    names.sort();
    format!("{{{}}}", names.join(", "))
}

impl Workspace {
    fn printer<'a>(&'a self, module: &'a ModulePath, owner: &'a str) -> Printer<'a> {
        Printer {
            modules: &self.modules,
            names: &self.names,
            module,
            owner,
        }
    }

    /// Lists `module`, which callers know as `public_path`.
    fn list(&self, public_path: &[String], module: &ModulePath, listing: &mut Listing) {
        for (name, target) in self.names.exports(module) {
            let path = child(public_path, &name);
            let facts = match target {
                Target::Module(inner) => {
                    self.list(&path, &inner, listing);
                    vec!["mod".to_owned()]
                }
                Target::Item(module, position) => self.of_item(&module, position),
                Target::Other(original) => vec![format!("use {}", original.join("::"))],
            };
            for fact in facts {
                listing.add(&path.join("::"), fact);
            }
        }
    }

    fn of_item(&self, module: &ModulePath, position: usize) -> Vec<String> {
        let item = &self.modules[module][position];
        let (name, ..) = declaration(item).unwrap();
        let printer = self.printer(module, &name);
        let mut facts = match item {
            Item::Const(item) => vec![format!("const: {}", printer.print(&item.ty))],
            Item::Static(item) => vec![format!("static: {}", printer.print(&item.ty))],
            // The path has its name, which a re-export can change.
            Item::Fn(item) => of_function(printer, "_", &item.sig),
            Item::Type(item) => {
                let target = printer.print(&item.ty);
                let named = printer.items_in(&item.ty);
                // The alias of a type that was renamed or moved offers all that the type does.
                if let [(module, position)] = &named[..]
                    && target.chars().all(char::is_alphanumeric)
                {
                    return self.of_item(module, *position);
                }
                vec![format!(
                    "type{} = {target}",
                    printer.generics(&item.generics)
                )]
            }
            Item::Struct(item) => {
                let mut facts = derived(&item.attrs);
                facts.push(format!("struct{}", printer.generics(&item.generics)));
                facts.extend(of_fields(printer, None, &item.attrs, &item.fields));
                facts
            }
            Item::Enum(item) => of_enum(printer, item),
            Item::Trait(item) => of_trait(printer, item),
            _ => unreachable!("only these have a declaration"),
        };
        let implemented = self.implemented.get(&(module.clone(), position));
        facts.extend(implemented.into_iter().flatten().cloned());
        facts
    }

    /// Returns nothing for a block that other crates cannot use.
    fn of_impl(
        &self,
        module: &ModulePath,
        block: &ItemImpl,
    ) -> Option<((ModulePath, usize), Vec<String>)> {
        let self_type = &block.self_ty;
        let implemented = block.trait_.as_ref().map(|(_, path, _)| path);
        let outside = self.printer(module, "");
        let named = outside.items_in(&quote!(#self_type, #implemented));
        let declared = named
            .iter()
            .filter_map(|(module, position)| declaration(&self.modules[module][*position]));
        let declared: Vec<_> = declared.collect();
        if !declared.iter().all(|(_, _, is_public)| *is_public) {
            return None;
        }
        let owner = named.first()?.clone();
        let self_type = outside.print(self_type);
        let printer = self.printer(module, &self_type);
        let Some(implemented) = implemented else {
            let members = block.items.iter().flat_map(|item| of_member(printer, item));
            return Some((owner, members.collect()));
        };
        // A derive names a trait without its module and its lifetime.
        let name = printer.print(implemented).replace("<'de>", "");
        let name = name.trim_start_matches("error::");
        let is_own = self_type.split('<').next() == Some(declared[0].0.as_str());
        let fact = match is_own {
            true => format!("impl {name}"),
            false => format!("impl {name} for {self_type}"),
        };
        Some((owner, vec![fact]))
    }
}

fn derived(attributes: &[Attribute]) -> Vec<String> {
    let mut traits = Vec::new();
    for derive in attributes.iter().filter(|at| at.path().is_ident("derive")) {
        let paths = derive.parse_args_with(Punctuated::<syn::Path, Token![,]>::parse_terminated);
        for path in paths.unwrap() {
            let name = &path.segments.last().unwrap().ident;
            traits.push(format!("impl {name}"));
            if name == "Error" {
                traits.push("impl Display".to_owned());
            }
        }
    }
    traits
}

fn of_function(printer: Printer<'_>, name: &str, signature: &Signature) -> Vec<String> {
    let plain = printer.function(name, signature);
    let constant = (signature.constness).map(|_| format!("const fn {name}"));
    [plain].into_iter().chain(constant).collect()
}

fn of_member(printer: Printer<'_>, member: &ImplItem) -> Vec<String> {
    match member {
        ImplItem::Fn(method) if is_pub(&method.vis) && !is_cfg_test(&method.attrs) => {
            of_function(printer, &method.sig.ident.to_string(), &method.sig)
        }
        ImplItem::Const(item) if is_pub(&item.vis) && !is_cfg_test(&item.attrs) => {
            vec![format!("const {}: {}", item.ident, printer.print(&item.ty))]
        }
        _ => Vec::new(),
    }
}

/// The fields of a struct, or of this variant.
fn of_fields(
    printer: Printer<'_>,
    variant: Option<&str>,
    attributes: &[Attribute],
    fields: &Fields,
) -> Vec<String> {
    let prefix = variant.unwrap_or_default();
    let mut facts = Vec::new();
    let mut names = Vec::new();
    for (position, field) in fields.iter().enumerate() {
        if variant.is_some() || is_pub(&field.vis) {
            let name = field.ident.as_ref();
            let name = name.map_or_else(|| position.to_string(), ToString::to_string);
            facts.push(format!("{prefix}.{name}: {}", printer.print(&field.ty)));
            names.push(name);
        }
    }
    if names.len() == fields.len() && !has(attributes, "non_exhaustive") {
        facts.push(match (variant, fields) {
            (Some(_), Fields::Unit) => format!("{prefix} has no fields"),
            _ => format!("{EXHAUSTIVE}{prefix}{}", set(names)),
        });
    }
    facts
}

fn of_enum(printer: Printer<'_>, item: &ItemEnum) -> Vec<String> {
    let mut facts = derived(&item.attrs);
    facts.push(format!("enum{}", printer.generics(&item.generics)));
    let mut names = Vec::new();
    for variant in &item.variants {
        let name = variant.ident.to_string();
        let prefix = format!("::{name}");
        let fields = of_fields(printer, Some(&prefix), &variant.attrs, &variant.fields);
        facts.extend(if fields.is_empty() {
            vec![prefix]
        } else {
            fields
        });
        names.push(name);
    }
    if !has(&item.attrs, "non_exhaustive") {
        facts.push(format!("{EXHAUSTIVE}{}", set(names)));
    }
    facts
}

fn of_trait(printer: Printer<'_>, item: &ItemTrait) -> Vec<String> {
    let generics = printer.generics(&item.generics);
    let mut facts = vec![format!(
        "trait{generics}: {}",
        printer.print(&item.supertraits)
    )];
    let mut required = Vec::new();
    for member in &item.items {
        let (name, fact, has_default) = match member {
            TraitItem::Fn(method) => {
                let fact = printer.function(&method.sig.ident.to_string(), &method.sig);
                (&method.sig.ident, fact, method.default.is_some())
            }
            TraitItem::Const(item) => {
                let fact = format!("const {}: {}", item.ident, printer.print(&item.ty));
                (&item.ident, fact, item.default.is_some())
            }
            TraitItem::Type(item) => {
                let fact = format!("type {}: {}", item.ident, printer.print(&item.bounds));
                (&item.ident, fact, false)
            }
            _ => continue,
        };
        facts.push(fact);
        required.extend((!has_default).then(|| name.to_string()));
    }
    facts.push(format!("requires {}", set(required)));
    facts
        .iter()
        .map(|fact| fact.trim_end_matches(": ").to_owned())
        .collect()
}
