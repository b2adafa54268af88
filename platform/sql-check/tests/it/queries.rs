//! Finds the calls of sqlx, and follows their SQL and binds through local variables.

use std::{
    collections::{BTreeMap, HashMap},
    path::PathBuf,
};

use proc_macro2::LineColumn;
use syn::{
    Expr, FnArg, GenericArgument, Pat, PathArguments, Type, UseTree,
    spanned::Spanned,
    visit::{self, Visit},
};

use crate::{
    source::Source,
    text::{Scope, Texts, arguments, asserted_safe, segments, union},
};

/// Methods that run a query, or that run their argument on a connection.
const RUNS: [&str; 5] = [
    "execute",
    "fetch",
    "fetch_all",
    "fetch_one",
    "fetch_optional",
];

pub(crate) struct Query {
    pub(crate) location: String,
    pub(crate) texts: Texts,
    pub(crate) is_declared_dynamic: bool,
    /// The number of binds at each visible place that runs the query.
    pub(crate) binds: Vec<usize>,
    /// The size of the tuple that a row becomes, if it is visible.
    pub(crate) tuple_fields: Option<usize>,
}

/// A query with the methods that were called on it so far.
#[derive(Clone, Copy)]
struct Chain {
    start: LineColumn,
    binds: usize,
}

struct Local {
    name: String,
    texts: Texts,
    chain: Option<Chain>,
}

/// The file and the arguments of each call, by the function's name and number of arguments.
type Calls = HashMap<(String, usize), Vec<(PathBuf, Vec<Texts>)>>;

struct Finder<'a> {
    service: &'a [Source],
    file: &'a Source,
    locals: Vec<Local>,
    statement_line: usize,
    calls: &'a mut Calls,
    /// The calls of the previous pass, which give the parameters of functions their values.
    known_calls: &'a Calls,
    queries: BTreeMap<LineColumn, Query>,
}

pub(crate) fn find(service: &[Source]) -> Vec<Query> {
    let pass = |known_calls: &Calls| {
        let mut calls = Calls::new();
        let mut queries = Vec::new();
        for file in service {
            let mut finder = Finder {
                service,
                file,
                locals: Vec::new(),
                statement_line: 0,
                calls: &mut calls,
                known_calls,
                queries: BTreeMap::new(),
            };
            finder.visit_file(&file.syntax);
            queries.extend(finder.queries.into_values());
        }
        (calls, queries)
    };
    // Each pass follows SQL through one more function call.
    let (calls, _) = pass(&Calls::new());
    let (calls, _) = pass(&calls);
    pass(&calls).1
}

fn takes_sql(function: &str) -> bool {
    function.starts_with("query") || function == "raw_sql"
}

fn is_query(function: &Expr) -> bool {
    matches!(&segments(function)[..], [module, name] if module == "sqlx" && takes_sql(name))
}

fn imports_query(tree: &UseTree) -> bool {
    match tree {
        UseTree::Name(name) => takes_sql(&name.ident.to_string()),
        UseTree::Rename(name) => takes_sql(&name.ident.to_string()),
        UseTree::Group(group) => group.items.iter().any(imports_query),
        UseTree::Glob(_) => true,
        UseTree::Path(_) => false,
    }
}

fn last_type_argument(path: &syn::Path) -> Option<&Type> {
    let PathArguments::AngleBracketed(list) = &path.segments.last()?.arguments else {
        return None;
    };
    match list.args.last()? {
        GenericArgument::Type(inner) => Some(inner),
        _ => None,
    }
}

/// The size of a tuple, also inside a `Vec` or an `Option`.
fn tuple_fields(row: &Type) -> Option<usize> {
    match row {
        Type::Tuple(tuple) => Some(tuple.elems.len()),
        Type::Path(outer) => {
            let name = &outer.path.segments.last()?.ident;
            tuple_fields(
                last_type_argument(&outer.path).filter(|_| name == "Vec" || name == "Option")?,
            )
        }
        _ => None,
    }
}

impl Finder<'_> {
    fn local(&self, name: &str) -> Option<&Local> {
        self.locals.iter().rfind(|local| local.name == name)
    }

    fn evaluate(&self, expr: &Expr) -> Texts {
        let local = &|name: &str| Some(self.local(name)?.texts.clone());
        Scope {
            service: self.service,
            file: self.file,
            local,
        }
        .evaluate(expr)
    }

    fn chain(&self, expr: &Expr) -> Option<Chain> {
        match expr {
            Expr::Call(call) if is_query(&call.func) => Some(Chain {
                start: call.span().start(),
                binds: 0,
            }),
            // The timeout around the queries of `orders`.
            Expr::Call(call) if segments(&call.func) == ["within"] => {
                self.chain(call.args.first()?)
            }
            Expr::Path(_) => self.local(segments(expr).first()?)?.chain,
            Expr::Await(inner) => self.chain(&inner.base),
            Expr::Try(inner) => self.chain(&inner.expr),
            Expr::MethodCall(call) => {
                let mut chain = self.chain(&call.receiver)?;
                chain.binds += usize::from(call.method == "bind");
                let mut known = RUNS.iter().chain(&["bind", "persistent", "map_err"]);
                known.any(|name| call.method == name).then_some(chain)
            }
            _ => None,
        }
    }

    fn query(&mut self, chain: Chain) -> &mut Query {
        self.queries
            .get_mut(&chain.start)
            .expect("a chain begins with a visited query")
    }

    fn add(&mut self, at: &impl Spanned, texts: Texts, tuple_fields: Option<usize>) {
        let start = at.span().start();
        let above: Vec<_> = self
            .file
            .text
            .lines()
            .take(self.statement_line.saturating_sub(1))
            .map(str::trim)
            .collect();
        let mut comments = above.iter().rev().take_while(|line| line.starts_with("//"));
        let query = Query {
            location: format!("{}:{}", self.file.path.display(), start.line),
            texts,
            is_declared_dynamic: comments.any(|line| line.starts_with("// Dynamic SQL: ")),
            binds: Vec::new(),
            tuple_fields,
        };
        self.queries.insert(start, query);
    }

    /// Only a plain, immutable variable has a known value.
    fn declare(&mut self, pattern: &Pat, texts: Texts, chain: Option<Chain>) {
        match pattern {
            Pat::Type(typed) => self.declare(&typed.pat, texts, chain),
            Pat::Ident(variable) if variable.mutability.is_none() => {
                let name = variable.ident.to_string();
                self.locals.push(Local { name, texts, chain });
            }
            _ => self.visit_pat(pattern),
        }
    }

    fn scoped(&mut self, visit: impl FnOnce(&mut Self)) {
        let outer = self.locals.len();
        visit(self);
        self.locals.truncate(outer);
    }

    fn note_call<'e>(&mut self, name: String, arguments: impl IntoIterator<Item = &'e Expr>) {
        let values: Vec<_> = arguments
            .into_iter()
            .map(|argument| self.evaluate(argument))
            .collect();
        self.calls
            .entry((name, values.len()))
            .or_default()
            .push((self.file.path.clone(), values));
    }

    fn function(
        &mut self,
        visibility: &syn::Visibility,
        signature: &syn::Signature,
        body: &syn::Block,
    ) {
        let key = (signature.ident.to_string(), signature.inputs.len());
        let module = self.file.path.with_extension("");
        let is_private = matches!(visibility, syn::Visibility::Inherited);
        self.scoped(|this| {
            for (nth, input) in signature.inputs.iter().enumerate() {
                let FnArg::Typed(input) = input else { continue };
                let calls = this.known_calls.get(&key).into_iter().flatten();
                let calls = calls.filter(|(caller, _)| {
                    !is_private || caller.with_extension("").starts_with(&module)
                });
                let texts = union(calls.map(|(_, values)| values[nth].clone()));
                this.declare(&input.pat, texts, None);
            }
            this.visit_block(body);
        });
    }
}

impl Visit<'_> for Finder<'_> {
    fn visit_item_fn(&mut self, item: &syn::ItemFn) {
        self.function(&item.vis, &item.sig, &item.block);
    }

    fn visit_impl_item_fn(&mut self, item: &syn::ImplItemFn) {
        self.function(&item.vis, &item.sig, &item.block);
    }

    fn visit_block(&mut self, block: &syn::Block) {
        let outer_line = self.statement_line;
        self.scoped(|this| {
            for statement in &block.stmts {
                this.statement_line = statement.span().start().line;
                this.visit_stmt(statement);
            }
        });
        self.statement_line = outer_line;
    }

    fn visit_expr_closure(&mut self, closure: &syn::ExprClosure) {
        self.scoped(|this| visit::visit_expr_closure(this, closure));
    }

    fn visit_expr_for_loop(&mut self, each: &syn::ExprForLoop) {
        self.visit_expr(&each.expr);
        self.scoped(|this| {
            this.declare(&each.pat, this.evaluate(&each.expr), None);
            this.visit_block(&each.body);
        });
    }

    fn visit_expr_let(&mut self, condition: &syn::ExprLet) {
        self.visit_expr(&condition.expr);
        self.visit_pat(&condition.pat);
    }

    fn visit_pat_ident(&mut self, variable: &syn::PatIdent) {
        self.locals.push(Local {
            name: variable.ident.to_string(),
            texts: None,
            chain: None,
        });
    }

    fn visit_local(&mut self, local: &syn::Local) {
        let Some(init) = &local.init else {
            return self.visit_pat(&local.pat);
        };
        self.visit_local_init(init);
        let chain = self.chain(&init.expr);
        if let (Some(chain), Pat::Type(typed)) = (chain, &local.pat) {
            let query = self.query(chain);
            query.tuple_fields = query.tuple_fields.or(tuple_fields(&typed.ty));
        }
        self.declare(&local.pat, self.evaluate(&init.expr), chain);
    }

    fn visit_expr_call(&mut self, call: &syn::ExprCall) {
        visit::visit_expr_call(self, call);
        let Expr::Path(function) = &*call.func else {
            return;
        };
        if is_query(&call.func) {
            let fields = last_type_argument(&function.path).and_then(tuple_fields);
            self.add(call, self.evaluate(&call.args[0]), fields);
        } else if let Some(name) = segments(&call.func).pop() {
            self.note_call(name, &call.args);
        }
    }

    /// Any mention of a query function counts as unknown SQL, until its call replaces the entry.
    fn visit_expr(&mut self, expr: &Expr) {
        if is_query(expr) || segments(expr).iter().any(|name| name == "QueryBuilder") {
            self.add(expr, None, None);
        }
        visit::visit_expr(self, expr);
    }

    fn visit_expr_method_call(&mut self, call: &syn::ExprMethodCall) {
        visit::visit_expr_method_call(self, call);
        self.note_call(
            call.method.to_string(),
            [&*call.receiver].into_iter().chain(&call.args),
        );
        if call.args.len() != 1 || !RUNS.iter().any(|name| call.method == name) {
            return;
        }
        let argument = &call.args[0];
        let texts = self.evaluate(argument);
        if let Some(chain) = self.chain(&call.receiver) {
            self.query(chain).binds.push(chain.binds);
        } else if texts.is_some() || asserted_safe(argument).is_some() {
            self.add(argument, texts, None);
        }
    }

    /// The compiler checks sqlx's own macros.
    fn visit_macro(&mut self, call: &syn::Macro) {
        if let Some(arguments) = arguments(call) {
            return arguments
                .iter()
                .for_each(|argument| self.visit_expr(argument));
        }
        let body = call.tokens.to_string();
        if ["sqlx :: query", "raw_sql", "QueryBuilder"]
            .iter()
            .any(|name| body.contains(name))
        {
            self.add(call, None, None);
        }
    }

    /// An import would hide the calls, which are found by their `sqlx::` prefix.
    fn visit_use_path(&mut self, path: &syn::UsePath) {
        if path.ident == "sqlx" && imports_query(&path.tree) {
            self.add(path, None, None);
        }
    }
}
