//! A document as a page to print.

use askama::Template;

use super::shown::Shown;

#[derive(Template)]
#[template(path = "document.html")]
struct Page<'a> {
    first: &'a Shown,
    all: &'a [Shown],
}

/// The documents of one order, each on sheets of its own.
pub(super) fn page(all: &[Shown]) -> askama::Result<String> {
    match all.first() {
        Some(first) => Page { first, all }.render(),
        None => Ok(String::new()),
    }
}
