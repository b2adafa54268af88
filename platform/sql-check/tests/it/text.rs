//! Evaluates a Rust expression to all the strings that it can be.

use syn::{Block, Expr, Lit, Macro, Stmt, Token, punctuated::Punctuated};

use crate::source::Source;

/// The possible values of a string. `None` if they are only known at run time.
pub(crate) type Texts = Option<Vec<String>>;

pub(crate) struct Scope<'a> {
    pub(crate) service: &'a [Source],
    pub(crate) file: &'a Source,
    /// Looks up a local variable.
    pub(crate) local: &'a dyn Fn(&str) -> Option<Texts>,
}

pub(crate) fn union(all: impl IntoIterator<Item = Texts>) -> Texts {
    let all = all.into_iter().collect::<Option<Vec<_>>>()?.concat();
    (!all.is_empty()).then_some(all)
}

pub(crate) fn segments(expr: &Expr) -> Vec<String> {
    let Expr::Path(path) = expr else {
        return Vec::new();
    };
    path.path
        .segments
        .iter()
        .map(|segment| segment.ident.to_string())
        .collect()
}

pub(crate) fn arguments(call: &Macro) -> Option<Vec<Expr>> {
    let parsed = call.parse_body_with(Punctuated::<Expr, Token![,]>::parse_terminated);
    Some(parsed.ok()?.into_iter().collect())
}

/// The argument of `AssertSqlSafe(…)`.
pub(crate) fn asserted_safe(expr: &Expr) -> Option<&Expr> {
    let Expr::Call(call) = expr else { return None };
    (segments(&call.func).last()? == "AssertSqlSafe").then(|| &call.args[0])
}

fn diverges(expr: &Expr) -> bool {
    match expr {
        Expr::Return(_) | Expr::Continue(_) => true,
        Expr::Macro(call) => call
            .mac
            .path
            .segments
            .iter()
            .any(|name| name.ident == "bail"),
        _ => false,
    }
}

fn combine(left: &[String], right: &[String], join: impl Fn(&str, &str) -> String) -> Vec<String> {
    left.iter()
        .flat_map(|left| right.iter().map(|right| join(left, right)))
        .collect()
}

impl Scope<'_> {
    /// An array stands for its elements, as a loop sees them.
    pub(crate) fn evaluate(&self, expr: &Expr) -> Texts {
        match expr {
            Expr::Lit(literal) => match &literal.lit {
                Lit::Str(text) => Some(vec![text.value()]),
                Lit::Int(number) => Some(vec![number.base10_digits().to_owned()]),
                _ => None,
            },
            Expr::Path(_) => self.lookup(&segments(expr)),
            Expr::Reference(reference) => self.evaluate(&reference.expr),
            Expr::Block(block) => self.block(&block.block),
            Expr::If(choice) => union([
                self.block(&choice.then_branch),
                self.evaluate(&choice.else_branch.as_ref()?.1),
            ]),
            Expr::Match(choice) => {
                let arms = choice.arms.iter().filter(|arm| !diverges(&arm.body));
                union(arms.map(|arm| self.evaluate(&arm.body)))
            }
            Expr::MethodCall(call) if call.method == "into_iter" || call.method == "chain" => {
                let lists = call.args.iter().chain([&*call.receiver]);
                union(lists.map(|list| self.evaluate(list)))
            }
            Expr::Array(array) => union(array.elems.iter().map(|element| self.evaluate(element))),
            Expr::Macro(call) if call.mac.path.is_ident("format") => self.format(&call.mac),
            Expr::Macro(call) if call.mac.path.is_ident("concat") => self.concat(&call.mac),
            _ => self.evaluate(asserted_safe(expr)?),
        }
    }

    fn block(&self, block: &Block) -> Texts {
        match &block.stmts[..] {
            [Stmt::Expr(value, None)] => self.evaluate(value),
            _ => None,
        }
    }

    /// A variable, a constant of the named module, or the service's only constant of that name.
    fn lookup(&self, path: &[String]) -> Texts {
        let (name, modules) = path.split_last()?;
        if let Some(texts) = (self.local)(name) {
            return texts;
        }
        let is_named = |file: &Source| match modules.last() {
            Some(module) => file.path.ends_with(format!("{module}.rs")),
            None => file.path == self.file.path,
        };
        let mut found = Vec::new();
        for file in self.service {
            let constants = file.constants.iter().filter(|(known, _)| known == name);
            found.extend(constants.map(|(_, value)| (file, value)));
        }
        if found.len() > 1 {
            found.retain(|(file, _)| is_named(file));
        }
        let [(file, value)] = found[..] else {
            return None;
        };
        // `const A = other::A` would find itself.
        if segments(value).last() == Some(name) {
            return None;
        }
        Scope {
            service: self.service,
            file,
            local: &|_| None,
        }
        .evaluate(value)
    }

    fn concat(&self, call: &Macro) -> Texts {
        let mut texts = vec![String::new()];
        for argument in arguments(call)? {
            texts = combine(&texts, &self.evaluate(&argument)?, |a, b| [a, b].concat());
        }
        Some(texts)
    }

    fn format(&self, call: &Macro) -> Texts {
        // Stands for a brace that opens no placeholder. SQL cannot contain it.
        const BRACE: &str = "\0";
        let arguments = arguments(call)?;
        let mut arguments = arguments.iter();
        let template = self.evaluate(arguments.next()?)?.pop()?;
        let mut texts = vec![template.replace("{{", BRACE).replace("}}", "}")];
        while let Some((_, rest)) = texts[0].split_once('{') {
            let name = rest.split_once('}')?.0;
            let (values, count) = match name {
                "" => (self.evaluate(arguments.next()?)?, 1),
                _ => (self.lookup(&[name.to_owned()])?, usize::MAX),
            };
            texts = combine(&texts, &values, |text, value| {
                text.replacen(&format!("{{{name}}}"), &value.replace('{', BRACE), count)
            });
        }
        let texts = texts.iter().map(|text| text.replace(BRACE, "{"));
        arguments.next().is_none().then(|| texts.collect())
    }
}
