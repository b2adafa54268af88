//! One rule of a `macro_rules!`: matches the input of a call, and fills in the body.

use std::collections::BTreeMap;

use proc_macro2::{Delimiter, Group, TokenStream, TokenTree};
use quote::ToTokens;
use syn::parse::{ParseStream, Parser, discouraged::Speculative};

/// A part of a matcher or of a body.
enum Part {
    Token(TokenTree),
    Group(Delimiter, Vec<Part>),
    /// Its name, and in a matcher its kind.
    Variable(String, String),
    /// Its content and its separator.
    Repetition(Vec<Part>, Option<TokenTree>),
}

#[derive(Clone, Default)]
struct Captures {
    variables: BTreeMap<String, TokenStream>,
    /// The rounds of each repetition.
    repetitions: Vec<Vec<Captures>>,
}

/// Returns nothing unless `input` matches. `home` is the name of the macro's crate.
pub(crate) fn apply(
    matcher: TokenStream,
    body: TokenStream,
    input: TokenStream,
    home: &str,
) -> Option<TokenStream> {
    let mut captures = capture_all(&parts(matcher, true), input).ok()?;
    let home = home.parse().unwrap();
    captures.variables.insert("crate".to_owned(), home);
    Some(fill(&parts(body, false), &captures))
}

fn parts(tokens: TokenStream, is_matcher: bool) -> Vec<Part> {
    let is_operator = |token: &TokenTree| ["*", "+", "?"].contains(&token.to_string().as_str());
    let mut tokens = tokens.into_iter();
    let mut found = Vec::new();
    while let Some(token) = tokens.next() {
        found.push(match token {
            TokenTree::Group(group) => {
                Part::Group(group.delimiter(), parts(group.stream(), is_matcher))
            }
            TokenTree::Punct(sign) if sign.as_char() == '$' => match tokens.next().unwrap() {
                TokenTree::Group(group) => {
                    let separator = tokens.next().filter(|token| !is_operator(token));
                    if separator.is_some() {
                        tokens.next();
                    }
                    Part::Repetition(parts(group.stream(), is_matcher), separator)
                }
                name => {
                    let kind = is_matcher.then(|| tokens.nth(1).unwrap().to_string());
                    Part::Variable(name.to_string(), kind.unwrap_or_default())
                }
            },
            token => Part::Token(token),
        });
    }
    found
}

fn capture_all(matcher: &[Part], input: TokenStream) -> syn::Result<Captures> {
    (|input: ParseStream<'_>| capture(matcher, input)).parse2(input)
}

fn skip(expected: &TokenTree, input: ParseStream<'_>) -> syn::Result<()> {
    match input.parse::<TokenTree>()?.to_string() == expected.to_string() {
        true => Ok(()),
        false => Err(input.error("another token")),
    }
}

fn capture(matcher: &[Part], input: ParseStream<'_>) -> syn::Result<Captures> {
    let mut captures = Captures::default();
    for part in matcher {
        match part {
            Part::Token(expected) => skip(expected, input)?,
            Part::Group(_, inner) => {
                let inner = capture_all(inner, input.parse::<Group>()?.stream())?;
                captures.variables.extend(inner.variables);
                captures.repetitions.extend(inner.repetitions);
            }
            Part::Variable(name, kind) => {
                let tokens = match kind.as_str() {
                    "expr" => input.parse::<syn::Expr>()?.into_token_stream(),
                    "ident" => input.parse::<syn::Ident>()?.into_token_stream(),
                    "literal" => input.parse::<syn::Lit>()?.into_token_stream(),
                    "meta" => input.parse::<syn::Meta>()?.into_token_stream(),
                    "path" => input.parse::<syn::Path>()?.into_token_stream(),
                    "tt" => input.parse::<TokenTree>()?.into_token_stream(),
                    "ty" => input.parse::<syn::Type>()?.into_token_stream(),
                    "vis" => input.parse::<syn::Visibility>()?.into_token_stream(),
                    other => panic!("add the fragment `{other}` to {}", file!()),
                };
                captures.variables.insert(name.clone(), tokens);
            }
            Part::Repetition(inner, separator) => {
                let mut rounds = Vec::new();
                while !input.is_empty() {
                    let ahead = input.fork();
                    let separator = separator.as_ref().filter(|_| !rounds.is_empty());
                    let skipped = separator.map_or(Ok(()), |separator| skip(separator, &ahead));
                    let Ok(round) = skipped.and_then(|()| capture(inner, &ahead)) else {
                        break;
                    };
                    rounds.push(round);
                    input.advance_to(&ahead);
                }
                captures.repetitions.push(rounds);
            }
        }
    }
    Ok(captures)
}

impl Captures {
    /// True if `body` uses a variable of these captures.
    fn feeds(&self, body: &[Part]) -> bool {
        body.iter().any(|part| match part {
            Part::Token(_) => false,
            Part::Group(_, inner) | Part::Repetition(inner, _) => self.feeds(inner),
            Part::Variable(name, _) => self.variables.contains_key(name),
        })
    }
}

fn fill(body: &[Part], captures: &Captures) -> TokenStream {
    let mut tokens = TokenStream::new();
    for part in body {
        match part {
            Part::Token(token) => token.to_tokens(&mut tokens),
            Part::Group(delimiter, inner) => {
                Group::new(*delimiter, fill(inner, captures)).to_tokens(&mut tokens);
            }
            Part::Variable(name, _) => captures.variables[name].to_tokens(&mut tokens),
            Part::Repetition(inner, separator) => {
                let mut repetitions = captures.repetitions.iter();
                let rounds = repetitions.find(|all| all.iter().any(|round| round.feeds(inner)));
                for (position, round) in rounds.into_iter().flatten().enumerate() {
                    if position > 0 {
                        separator.to_tokens(&mut tokens);
                    }
                    let mut round = round.clone();
                    round.variables.extend(captures.variables.clone());
                    tokens.extend(fill(inner, &round));
                }
            }
        }
    }
    tokens
}
