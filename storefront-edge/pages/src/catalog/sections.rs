//! Divides a product's description at its headings, so that the page can fold the parts. Pure.

#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

use serde::Serialize;

/// Elements without an end tag, as far as descriptions have them.
const VOID: [&str; 5] = ["br", "col", "hr", "img", "wbr"];

const HEADINGS: [&str; 5] = ["h2", "h3", "h4", "h5", "h6"];

#[derive(Debug, Default, PartialEq, Eq, Serialize)]
pub(super) struct Section {
    /// HTML within the heading. Empty before the first one.
    pub(super) title: String,
    /// HTML.
    pub(super) text: String,
}

/// Returns the length of a tag, whose attributes may contain `>`.
fn tag_length(html: &str) -> usize {
    let mut is_quoted = false;
    let end = html.find(|c: char| {
        is_quoted ^= c == '"';
        c == '>' && !is_quoted
    });
    end.map_or(html.len(), |end| end + 1)
}

/// `html` is sanitised, so each element ends where it should. Headings within other elements stay
/// there.
pub(super) fn divide(html: &str) -> Vec<Section> {
    let mut sections = vec![Section::default()];
    let mut depth = 0_usize;
    let mut is_title = false;
    let mut rest = html;
    while !rest.is_empty() {
        let is_tag = rest.starts_with('<');
        let length = match is_tag {
            true => tag_length(rest),
            false => rest.find('<').unwrap_or(rest.len()),
        };
        let (part, after) = rest.split_at(length);
        rest = after;
        let name = part.trim_start_matches(['<', '/']);
        let name = name
            .split(|c: char| !c.is_ascii_alphanumeric())
            .next()
            .unwrap_or_default();
        let is_end = is_tag && part.starts_with("</");
        depth -= usize::from(is_end && depth > 0);
        let is_heading = is_tag && depth == 0 && HEADINGS.contains(&name);
        if is_heading {
            is_title = !is_end;
            if is_title {
                sections.push(Section::default());
            }
        } else if let Some(section) = sections.last_mut() {
            let place = match is_title {
                true => &mut section.title,
                false => &mut section.text,
            };
            place.push_str(part);
        }
        depth += usize::from(is_tag && !is_end && !VOID.contains(&name));
    }
    sections.retain(|section| !section.title.is_empty() || !section.text.trim().is_empty());
    sections
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parts(html: &str) -> Vec<(String, String)> {
        let sections = divide(html).into_iter();
        sections
            .map(|section| (section.title, section.text))
            .collect()
    }

    fn pair(title: &str, text: &str) -> (String, String) {
        (title.to_owned(), text.to_owned())
    }

    #[test]
    fn headings_divide_a_description() {
        let html = "<p>Warm.<br>Dry.</p>\n<h3>Cloth &amp; <i>care</i></h3><p>Wool</p><img alt=\"a > b\"><h2>Size</h2><ul><li>S</li></ul>";
        assert_eq!(
            parts(html),
            [
                pair("", "<p>Warm.<br>Dry.</p>\n"),
                pair("Cloth &amp; <i>care</i>", "<p>Wool</p><img alt=\"a > b\">"),
                pair("Size", "<ul><li>S</li></ul>"),
            ]
        );
    }

    #[test]
    fn a_heading_within_another_element_stays_there() {
        for html in [
            "<div><h3>Cloth</h3><p>Wool</p></div>",
            "Plain text",
            "<p>5 &lt; 6</p>",
        ] {
            assert_eq!(parts(html), [pair("", html)]);
        }
        assert!(parts("").is_empty());
    }
}
