//! Escapes text for XML. One forbidden character makes a parser reject the whole document.

/// XML 1.0 forbids U+FFFE, U+FFFF and most control characters, even as character references.
fn is_allowed(c: char) -> bool {
    matches!(c, '\n' | '\t') || !c.is_control() && !matches!(c, '\u{fffe}' | '\u{ffff}')
}

/// Escapes the content of an element, and drops forbidden characters.
pub fn text(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for c in text.chars().filter(|c| is_allowed(*c)) {
        match c {
            '&' => escaped.push_str("&amp;"),
            '<' => escaped.push_str("&lt;"),
            '>' => escaped.push_str("&gt;"),
            _ => escaped.push(c),
        }
    }
    escaped
}

/// Like [`text`], and also safe in an attribute between double quotes.
pub fn escape(value: &str) -> String {
    text(value).replace('"', "&quot;")
}
