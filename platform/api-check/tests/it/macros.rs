//! Expands the workspace's own `macro_rules!` where they declare items, such as ids and commands.

use proc_macro2::{TokenStream, TokenTree};
use syn::{Item, ItemMacro};

use crate::{
    macro_rule,
    sources::{ModulePath, Modules},
};

pub(crate) struct Macros(Vec<(ModulePath, ItemMacro)>);

impl Macros {
    pub(crate) fn of(modules: &Modules) -> Self {
        let mut found = Vec::new();
        for (path, items) in modules {
            for item in items {
                if let Item::Macro(definition) = item
                    && definition.ident.is_some()
                {
                    found.push((path.clone(), definition.clone()));
                }
            }
        }
        Self(found)
    }

    pub(crate) fn expand(&self, module: &ModulePath, items: Vec<Item>) -> Vec<Item> {
        let expand = |item: Item| match &item {
            Item::Macro(call) if call.ident.is_none() => {
                self.expand(module, self.apply(module, call))
            }
            _ => vec![item],
        };
        items.into_iter().flat_map(expand).collect()
    }

    /// Returns nothing for the macro of a dependency.
    fn apply(&self, module: &ModulePath, call: &ItemMacro) -> Vec<Item> {
        let name = &call.mac.path.segments.last().unwrap().ident;
        let shared_prefix =
            |other: &ModulePath| module.iter().zip(other).take_while(|(a, b)| a == b).count();
        let nearest = (self.0.iter())
            .filter(|(_, definition)| definition.ident.as_ref() == Some(name))
            .max_by_key(|(path, _)| shared_prefix(path));
        let Some((home, definition)) = nearest else {
            return Vec::new();
        };
        let groups = definition.mac.tokens.clone().into_iter();
        let groups: Vec<TokenStream> = groups
            .filter_map(|token| match token {
                TokenTree::Group(group) => Some(group.stream()),
                _ => None,
            })
            .collect();
        let expanded = groups.chunks(2).find_map(|rule| {
            let input = call.mac.tokens.clone();
            macro_rule::apply(rule[0].clone(), rule[1].clone(), input, &home[0])
        });
        let file = expanded.and_then(|tokens| syn::parse2::<syn::File>(tokens).ok());
        let file = file.unwrap_or_else(|| panic!("cannot expand {name}! in {}", module.join("::")));
        file.items
    }
}
