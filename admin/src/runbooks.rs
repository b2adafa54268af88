//! Serves the runbooks of this release. They say nothing about the shop and are needed while sign-in
//! fails, so they need no session.

use axum::{extract::Path, response::Response};
use include_dir::{Dir, include_dir};
use minijinja::{Value, context};
use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd, html::push_html};
use storefront_service::ProblemResponse;
use storefront_types::ProblemType;

use crate::templates::render;

static RUNBOOKS: Dir<'_> = include_dir!("$CARGO_MANIFEST_DIR/../docs/runbooks");

/// It compares the commands of a checkout with those of the other platforms.
const INDEX: &str = "README.md";

pub(crate) async fn show(Path(name): Path<String>) -> Result<Response, ProblemResponse> {
    let file = RUNBOOKS.get_file(&name);
    let text = file.and_then(|file| file.contents_utf8());
    let text = text.ok_or(ProblemType::NotFound)?;
    let title = text.lines().next().unwrap_or_default();
    let title = title.trim_start_matches("# ");
    let body = match name.as_str() {
        INDEX => html(text),
        _ => html(&with_installed_commands(text)),
    };
    let body = Value::from_safe_string(body);
    Ok(render("runbook.html", context! { title, body }))
}

fn with_installed_commands(text: &str) -> String {
    text.replace("cargo deploy", "storefront")
        .replace("cargo chaos", "storefront chaos")
        .replace("cargo inventoryctl", "storefront inventoryctl")
}

/// The dashboard lacks the rest of the manual, so a link to it becomes the name of the page.
fn html(markdown: &str) -> String {
    let mut manual_page = None;
    let parser = Parser::new_ext(markdown, Options::ENABLE_TABLES).into_offset_iter();
    let events = parser.filter_map(|(mut event, source)| {
        match &mut event {
            Event::Start(Tag::Heading { id, .. }) => {
                let heading = markdown[source].trim_start_matches('#').trim();
                *id = Some(heading.to_lowercase().replace(' ', "-").into());
            }
            Event::Start(Tag::Link { dest_url, .. }) if dest_url.starts_with("../") => {
                manual_page = Some(dest_url.replacen("..", "docs", 1));
                return None;
            }
            Event::End(TagEnd::Link) if let Some(page) = manual_page.take() => {
                return Some(Event::Text(format!(" ({page})").into()));
            }
            _ => {}
        }
        Some(event)
    });
    let mut html = String::new();
    push_html(&mut html, events);
    html
}
