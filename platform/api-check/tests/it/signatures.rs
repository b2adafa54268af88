//! Prints types and signatures so that imports, moves and parameter names make no difference.

use std::iter::Peekable;

use proc_macro2::{Delimiter, TokenStream, TokenTree, token_stream::IntoIter};
use quote::{ToTokens, quote};
use syn::{FnArg, Generics, Signature};

use crate::{
    names::{Names, Target, declaration},
    sources::{ModulePath, Modules},
};

/// Many modules have a type with such a name, so the module is a part of it.
const AMBIGUOUS: [&str; 2] = ["Result", "Error"];

/// The place where a signature is written.
#[derive(Clone, Copy)]
pub(crate) struct Printer<'a> {
    pub(crate) modules: &'a Modules,
    pub(crate) names: &'a Names,
    pub(crate) module: &'a ModulePath,
    /// What `Self` stands for.
    pub(crate) owner: &'a str,
}

/// Takes the rest of the path that begins with `first`.
fn path_from(first: String, tokens: &mut Peekable<IntoIter>) -> Vec<String> {
    let is_colon = |token: &Option<TokenTree>| matches!(token, Some(TokenTree::Punct(sign)) if sign.as_char() == ':');
    let mut path = vec![first];
    loop {
        let mut ahead = tokens.clone();
        let continues = is_colon(&ahead.next()) && is_colon(&ahead.next());
        match ahead.next() {
            Some(TokenTree::Ident(name)) if continues => path.push(name.to_string()),
            _ => return path,
        }
        *tokens = ahead;
    }
}

impl Printer<'_> {
    pub(crate) fn print(self, syntax: &impl ToTokens) -> String {
        let text = self.tokens(syntax.to_token_stream(), &mut Vec::new());
        text.replace(", >", ">").replace(", )", ")")
    }

    /// The workspace's items that a piece of syntax names.
    pub(crate) fn items_in(self, syntax: &impl ToTokens) -> Vec<(ModulePath, usize)> {
        let mut items = Vec::new();
        self.tokens(syntax.to_token_stream(), &mut items);
        items
    }

    pub(crate) fn generics(self, generics: &Generics) -> String {
        let bounds = &generics.where_clause;
        let text = self.print(&quote!(#generics #bounds));
        text.trim_end_matches(", ").to_owned()
    }

    pub(crate) fn function(self, name: &str, signature: &Signature) -> String {
        let inputs = signature.inputs.iter().map(|input| match input {
            FnArg::Receiver(receiver) => {
                let kind = Self {
                    owner: "Self",
                    ..self
                }
                .print(&receiver.ty);
                kind.replace("Self", "self")
            }
            FnArg::Typed(parameter) => self.print(&parameter.ty),
        });
        let inputs: Vec<String> = inputs.collect();
        format!(
            "{}fn {name}{}({}){}",
            signature.asyncness.map_or("", |_| "async "),
            self.generics(&signature.generics),
            inputs.join(", "),
            self.print(&signature.output),
        )
    }

    fn tokens(self, tokens: TokenStream, items: &mut Vec<(ModulePath, usize)>) -> String {
        let mut text = String::new();
        let mut tokens = tokens.into_iter().peekable();
        while let Some(token) = tokens.next() {
            let next = match token {
                TokenTree::Group(group) => {
                    let inner = self.tokens(group.stream(), items);
                    match group.delimiter() {
                        Delimiter::Parenthesis => format!("({inner})"),
                        Delimiter::Bracket => format!("[{inner}]"),
                        Delimiter::Brace => format!("{{{inner}}}"),
                        Delimiter::None => inner,
                    }
                }
                TokenTree::Ident(name) if text.ends_with('\'') => name.to_string(),
                TokenTree::Ident(name) => {
                    self.path(&path_from(name.to_string(), &mut tokens), items)
                }
                TokenTree::Punct(sign) if sign.as_char() == ',' => ", ".to_owned(),
                other => other.to_string(),
            };
            if text.ends_with(char::is_alphanumeric) && next.starts_with(char::is_alphanumeric) {
                text.push(' ');
            }
            text.push_str(&next);
        }
        text
    }

    fn path(self, path: &[String], items: &mut Vec<(ModulePath, usize)>) -> String {
        if path[0] == "Self" {
            return [&[self.owner.to_owned()], &path[1..]].concat().join("::");
        }
        match self.names.resolve_type(self.module, path) {
            Target::Item(module, position) => {
                let (name, ..) = declaration(&self.modules[&module][position]).unwrap();
                items.push((module, position));
                name
            }
            Target::Module(_) => path.join("::"),
            Target::Other(path) => match &path[..] {
                [.., module, name] if AMBIGUOUS.contains(&name.as_str()) => {
                    format!("{module}::{name}")
                }
                _ => path[path.len() - 1].clone(),
            },
        }
    }
}
