//! Estimates the cost of attributes. The tokenizer compares each one with all earlier ones of its
//! tag, and a dry run sees nothing before the tag ends. Pure.

/// The states of the HTML tokenizer within a tag.
#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    TagName,
    BeforeName,
    Name,
    AfterName,
    BeforeValue,
    Unquoted,
    Quoted(u8),
}

impl State {
    /// `None` at the end of the tag.
    fn next(self, byte: u8) -> Option<Self> {
        let is_space = byte.is_ascii_whitespace();
        Some(match (self, byte) {
            (Self::Quoted(quote), _) if byte == quote => Self::BeforeName,
            (Self::Quoted(_), _) => self,
            (_, b'>') => return None,
            (Self::BeforeValue, _) if is_space => self,
            (Self::Name | Self::AfterName, _) if is_space => Self::AfterName,
            _ if is_space => Self::BeforeName,
            (Self::BeforeValue, b'"' | b'\'') => Self::Quoted(byte),
            (Self::BeforeValue | Self::Unquoted, _) => Self::Unquoted,
            (_, b'/') => Self::BeforeName,
            (Self::TagName, _) => self,
            (Self::Name | Self::AfterName, b'=') => Self::BeforeValue,
            (Self::BeforeName | Self::Name | Self::AfterName, _) => Self::Name,
        })
    }
}

/// An upper bound. Only the parser knows whether a `<` stands in a comment or a script, so this
/// follows every possible tag.
pub(super) fn comparisons(html: &str) -> usize {
    let bytes = &html.as_bytes()[html.find('<').unwrap_or(html.len())..];
    let mut total = 0_usize;
    // For each state, the most attributes of any tag in it.
    let mut tags: Vec<(State, usize)> = Vec::new();
    let mut next = Vec::new();
    for (at, &byte) in bytes.iter().enumerate() {
        if byte.is_ascii_alphabetic() && matches!(bytes[..at], [.., b'<'] | [.., b'<', b'/']) {
            next.push((State::TagName, 0));
        }
        while let Some((before, mut count)) = tags.pop() {
            let Some(state) = before.next(byte) else {
                continue;
            };
            if state == State::Name && before != State::Name {
                total = total.saturating_add(count);
                count += 1;
            }
            match next.iter_mut().find(|(known, _)| *known == state) {
                Some((_, most)) => *most = count.max(*most),
                None => next.push((state, count)),
            }
        }
        std::mem::swap(&mut tags, &mut next);
    }
    total
}
