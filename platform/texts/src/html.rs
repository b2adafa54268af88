//! Extracts the words of sanitised HTML. It builds no tree and no layout, so neither nesting nor
//! the spans of a table add to the cost.

use std::cell::RefCell;

use html5ever::tokenizer::{
    BufferQueue, Tag, TagKind, Token, TokenSink, TokenSinkResult, Tokenizer, TokenizerOpts,
};

/// Elements that can stand within a word. All others separate words.
const INLINE: &str = "a abbr acronym b bdi bdo cite code data del dfn em i ins kbd mark q s samp \
    small span strike strong sub sup time tt u var wbr";

const SUPERSCRIPTS: [char; 10] = ['⁰', '¹', '²', '³', '⁴', '⁵', '⁶', '⁷', '⁸', '⁹'];

/// Strikes out the character before it.
const STROKE: char = '\u{336}';

/// The text of HTML on one line.
pub fn plain(html: &str) -> String {
    let input = BufferQueue::default();
    input.push_back(html.into());
    let tokenizer = Tokenizer::new(Sink::default(), TokenizerOpts::default());
    // Only the sink could pause it.
    let _ = tokenizer.feed(&input);
    tokenizer.end();
    let text = tokenizer.sink.0.into_inner().text;
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// The beginning of [`plain`], with at most `max_chars` characters. It ends after a word if it can.
pub fn excerpt(html: &str, max_chars: usize) -> String {
    let text = plain(html);
    if text.chars().nth(max_chars).is_none() {
        return text;
    }
    let mut start: String = text.chars().take(max_chars).collect();
    // Some scripts have no spaces.
    match start.rfind(' ').filter(|at| *at > start.len() / 2) {
        Some(at) => start.truncate(at),
        None => {
            start.pop();
        }
    }
    start + "…"
}

/// Keeps the formatting that changes the meaning: 10³ is not 103, and a struck price is void.
#[derive(Default)]
struct Words {
    text: String,
    is_raised: bool,
    is_struck: bool,
}

impl Words {
    fn tag(&mut self, tag: &Tag) {
        let is_start = tag.kind == TagKind::StartTag;
        match &*tag.name {
            "sup" => self.is_raised = is_start,
            "s" | "del" | "strike" => self.is_struck = is_start,
            name if INLINE.split(' ').any(|inline| inline == name) => {}
            _ => self.text.push(' '),
        }
        if let Some(alt) = tag.attrs.iter().find(|found| &*found.name.local == "alt") {
            self.text.extend([&alt.value, " "]);
        }
    }

    fn characters(&mut self, text: &str) {
        for c in text.chars() {
            let raised = c.to_digit(10).filter(|_| self.is_raised);
            self.text
                .push(raised.map_or(c, |digit| SUPERSCRIPTS[digit as usize]));
            if self.is_struck && !c.is_whitespace() {
                self.text.push(STROKE);
            }
        }
    }
}

#[derive(Default)]
struct Sink(RefCell<Words>);

impl TokenSink for Sink {
    type Handle = ();

    fn process_token(&self, token: Token, _: u64) -> TokenSinkResult<()> {
        match token {
            Token::TagToken(tag) => self.0.borrow_mut().tag(&tag),
            Token::CharacterTokens(text) => self.0.borrow_mut().characters(&text),
            _ => {}
        }
        TokenSinkResult::Continue
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_excerpt_ends_after_a_word() {
        for (html, text) in [
            ("<p>Soft.</p><p>Warm</p>", "Soft. Warm"),
            ("<p>Soft and warm</p>", "Soft and…"),
            ("柔らかくて暖かい毛布です", "柔らかくて暖かい毛…"),
        ] {
            assert_eq!(excerpt(html, 10), text);
        }
    }

    #[test]
    fn only_the_words_remain() {
        for (html, text) in [
            ("", ""),
            (
                "<p>Salt &amp; <b>p</b>epper, &lt; 5&nbsp;cm</p>",
                "Salt & pepper, < 5 cm",
            ),
            (
                "<ul><li>one</li><li>two<br>three</li></ul>",
                "one two three",
            ),
            ("10<sup>3</sup> for <s>9</s> 8", "10³ for 9\u{336} 8"),
            ("<img alt=\"A > B\">C", "A > B C"),
        ] {
            assert_eq!(plain(html), text);
        }
    }
}
