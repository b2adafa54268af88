//! Converts a description or a page from Markdown to HTML. Pure.

use minijinja::HtmlEscape;
use pulldown_cmark::{CowStr, Event, HeadingLevel, Parser, Tag, TagEnd};

/// The catalog accepts no longer request, and Markdown can grow 26-fold as HTML.
pub(crate) const MAX_BYTES: usize = 1024 * 1024;

/// Returns whether a text has tags, unlike `<ada@shop.example>`. The catalog removes the dangerous ones.
fn is_html(text: &str) -> bool {
    text.split('<').skip(1).any(|rest| {
        let after_name = rest.trim_start_matches(|c: char| c.is_ascii_alphanumeric());
        let is_start_tag = rest.starts_with(|c: char| c.is_ascii_alphabetic())
            && after_name.starts_with(|c: char| c.is_whitespace() || matches!(c, '/' | '>'));
        is_start_tag || rest.starts_with(['/', '!'])
    })
}

/// The title of the page is its first heading.
fn level(level: HeadingLevel) -> HeadingLevel {
    level.max(HeadingLevel::H2)
}

/// Shoppers can follow these links.
fn is_link(address: &str) -> bool {
    let starts = ["https://", "http://", "mailto:", "tel:", "/"];
    starts.iter().any(|start| address.starts_with(start))
}

fn opened(tag: &Tag<'_>) -> String {
    match tag {
        Tag::Paragraph | Tag::CodeBlock(_) => "<p>".to_owned(),
        Tag::Heading { level: given, .. } => format!("<{}>", level(*given)),
        Tag::BlockQuote(_) => "<blockquote>".to_owned(),
        Tag::List(Some(_)) => "<ol>".to_owned(),
        Tag::List(None) => "<ul>".to_owned(),
        Tag::Item => "<li>".to_owned(),
        Tag::Emphasis => "<em>".to_owned(),
        Tag::Strong => "<strong>".to_owned(),
        Tag::Link { dest_url, .. } if is_link(dest_url) => {
            format!("<a href=\"{}\">", HtmlEscape(dest_url))
        }
        Tag::Link { .. } => "<a>".to_owned(),
        _ => String::new(),
    }
}

fn closed(tag: TagEnd) -> String {
    match tag {
        TagEnd::Paragraph | TagEnd::CodeBlock => "</p>\n".to_owned(),
        TagEnd::Heading(given) => format!("</{}>\n", level(given)),
        TagEnd::BlockQuote(_) => "</blockquote>\n".to_owned(),
        TagEnd::List(true) => "</ol>\n".to_owned(),
        TagEnd::List(false) => "</ul>\n".to_owned(),
        TagEnd::Item => "</li>\n".to_owned(),
        TagEnd::Emphasis => "</em>".to_owned(),
        TagEnd::Strong => "</strong>".to_owned(),
        TagEnd::Link => "</a>".to_owned(),
        _ => String::new(),
    }
}

fn escaped(text: &CowStr<'_>) -> String {
    HtmlEscape(text).to_string()
}

/// Keeps HTML, and a text of one line, as they are. Otherwise, empty lines separate paragraphs, `##`
/// begins a heading, and `-` an item of a list.
pub(crate) fn html(text: &str) -> String {
    let has_marks = text.starts_with(['#', '-', '*', '>']) || text.contains("](");
    if is_html(text) || !text.contains('\n') && !has_marks {
        return text.to_owned();
    }
    let text = text.replace("\r\n", "\n");
    let written = Parser::new(&text).map(|event| match event {
        Event::Start(tag) => opened(&tag),
        Event::End(tag) => closed(tag),
        Event::Text(text) | Event::Code(text) => escaped(&text),
        // Whoever begins a new line wants one.
        Event::SoftBreak | Event::HardBreak => "<br>\n".to_owned(),
        Event::Html(text) | Event::InlineHtml(text) => escaped(&text),
        Event::Rule => "<hr>\n".to_owned(),
        _ => String::new(),
    });
    written.collect::<String>().trim_end().to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn texts_get_paragraphs_headings_lists_and_links() {
        let typed = "Two lamps & a <3.\nSecond line.\n\n# Care\n- Dust it\n- See [our tips](https://example.com/?a=1&b=2)\n\n1. On";
        let html = html(typed);
        for part in [
            "<p>Two lamps &amp; a &lt;3.<br>\nSecond line.</p>",
            "<h2>Care</h2>",
            "<ul><li>Dust it</li>",
            "href=\"https:",
            ">our tips</a>",
            "<ol><li>On</li>",
        ] {
            assert!(html.contains(part), "{part}: {html}");
        }
    }

    #[test]
    fn html_and_short_texts_stay_as_they_are() {
        for text in [
            "",
            "A lamp &amp; its shade",
            "<p>A</p>\n\n<table><tr><td>B</td></tr></table>",
            "one\n<br/>two",
        ] {
            assert_eq!(html(text), text);
        }
    }

    #[test]
    fn an_email_address_in_angle_brackets_is_no_tag() {
        let html = html("Write to <ada@shop.example>.\n\nThank you.");
        assert!(html.ends_with("<p>Thank you.</p>"), "{html}");
        assert!(html.contains("ada@shop.example"), "{html}");
    }

    #[test]
    fn only_addresses_become_links() {
        let link = html("See [our tips](/pages/tips).");
        assert!(link.contains(">our tips</a>"), "{link}");
        let script = html("A\n\n[b](javascript:alert(1))");
        assert!(!script.contains("javascript"), "{script}");
    }
}
