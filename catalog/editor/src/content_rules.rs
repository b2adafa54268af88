//! Rules that the profile, the menus, the home page and collections share. Pure.

use catalog_api::{BlockPart, Texts, messages};
use catalog_products::rules::is_line;
use serde::{Serialize, de::DeserializeOwned};
use serde_json::{Value, json};
use storefront_service::parse_object;
use storefront_types::{FieldError, Message, Problem, ProblemType};
use texts::{clean, code};

/// It is a segment of a URL, and a part of an entry in the audit log.
const MAX_HANDLE: usize = 64;

const MAX_PARTS: usize = 6;

/// Characters of a plain text. Longer ones have a page of their own.
const MAX_PLAIN_TEXT: usize = 2_000;

/// Letters of the shortest placeholder. Shorter words in brackets are abbreviations, such as `[GDPR]`.
const MIN_PLACEHOLDER: usize = 5;

/// The pages whose templates have placeholders.
const LEGAL_PAGES: [&str; 6] = [
    "imprint",
    "privacy",
    "returns",
    "shipping",
    "terms",
    "withdrawal",
];

pub(crate) fn is_language(text: &str) -> bool {
    text.len() == 2 && text.bytes().all(|byte| byte.is_ascii_lowercase())
}

pub(crate) fn is_link(text: &str) -> bool {
    is_line(text)
        && (text.starts_with("https://") || text.starts_with('/') && !text.starts_with("//"))
}

pub(crate) fn is_handle(text: &str) -> bool {
    let is_allowed = |byte: u8| matches!(byte, b'0'..=b'9' | b'a'..=b'z' | b'-');
    (1..=MAX_HANDLE).contains(&text.len()) && text.bytes().all(is_allowed)
}

/// The handle of a new page or collection: `summer-sale` for `Summer sale`.
pub(crate) fn new_handle(typed: Option<&str>, title: &Texts) -> Result<String, Problem> {
    let text = typed.or(title.values().next().map(String::as_str));
    let short = text.and_then(code::short).unwrap_or_default();
    let words = short.split(['-', '_', '.']).filter(|word| !word.is_empty());
    let mut handle = words.collect::<Vec<_>>().join("-");
    if typed.is_none() {
        handle.truncate(MAX_HANDLE);
    }
    if !is_handle(&handle) {
        let reason = messages::invalid_content_handle(MAX_HANDLE);
        return Err(Problem::invalid_fields([FieldError::new("id", reason)]));
    }
    Ok(handle)
}

pub(crate) fn taken(handle: &str) -> Problem {
    let reason = messages::content_handle_taken(handle);
    let problem = Problem::new(ProblemType::AlreadyTaken).detail(reason.clone());
    problem.invalid_param("id", reason)
}

/// The first words in capitals and brackets, such as `[EMAIL ADDRESS]`.
fn placeholder(text: &str) -> Option<&str> {
    let bracketed = text.split('[').skip(1);
    let mut inner = bracketed.filter_map(|rest| Some(rest.split_once(']')?.0));
    inner.find(|words| {
        let capitals = words.chars().filter(|c| c.is_uppercase()).count();
        capitals >= MIN_PLACEHOLDER && !words.contains(char::is_lowercase)
    })
}

pub(crate) fn clean_line(texts: &mut Texts) {
    for text in texts.values_mut() {
        *text = clean::line(text);
    }
}

fn clean_paragraphs(texts: &mut Texts) {
    for text in texts.values_mut() {
        *text = clean::paragraphs(text);
    }
}

/// Collects every wrong field of a request.
#[derive(Debug, Default)]
pub(crate) struct Mistakes(pub(crate) Vec<FieldError>);

impl Mistakes {
    /// Also refuses unknown fields. `T` accepts them, because a later version can store more.
    pub(crate) fn parse<T: DeserializeOwned + Serialize>(sent: &Value) -> Result<T, Problem> {
        let (parsed, wrong) = parse_object::<T>(sent.clone());
        let mut mistakes = Self(wrong);
        let Some(parsed) = parsed.filter(|_| mistakes.0.is_empty()) else {
            return Err(Problem::invalid_fields(mistakes.0));
        };
        mistakes.find_unknown("", sent, &json!(parsed));
        mistakes.finish()?;
        Ok(parsed)
    }

    fn find_unknown(&mut self, path: &str, sent: &Value, kept: &Value) {
        for (nth, item) in sent.as_array().into_iter().flatten().enumerate() {
            self.find_unknown(&format!("{path}[{nth}]"), item, &kept[nth]);
        }
        for (name, value) in sent.as_object().into_iter().flatten() {
            let path = match path {
                "" => name.clone(),
                path => format!("{path}.{name}"),
            };
            match kept.get(name) {
                Some(kept) => self.find_unknown(&path, value, kept),
                None => self.require(false, &path, messages::unknown_field()),
            }
        }
    }

    pub(crate) fn finish(self) -> Result<(), Problem> {
        match self.0.is_empty() {
            true => Ok(()),
            false => Err(Problem::invalid_fields(self.0)),
        }
    }

    pub(crate) fn require(&mut self, is_valid: bool, name: &str, reason: Message) {
        if !is_valid {
            self.0.push(FieldError::new(name, reason));
        }
    }

    pub(crate) fn link(&mut self, name: &str, link: Option<&str>) {
        self.require(link.is_none_or(is_link), name, messages::invalid_link());
    }

    pub(crate) fn line(&mut self, name: &str, texts: &mut Texts) {
        clean_line(texts);
        let is_valid = texts
            .iter()
            .all(|(language, text)| is_language(language) && is_line(text));
        self.require(is_valid, name, messages::invalid_translated_line());
    }

    pub(crate) fn title(&mut self, name: &str, texts: &mut Texts) {
        self.require(!texts.is_empty(), name, messages::text_required());
        self.line(name, texts);
    }

    pub(crate) fn paragraphs(&mut self, name: &str, texts: &mut Texts) {
        clean_paragraphs(texts);
        let is_valid = texts.iter().all(|(language, text)| {
            is_language(language) && !text.is_empty() && clean::length(text) <= MAX_PLAIN_TEXT
        });
        self.require(is_valid, name, messages::invalid_translated_text());
    }

    /// `block` is the name of their block, such as `blocks[0]`.
    pub(crate) fn parts(&mut self, block: &str, parts: &mut [BlockPart], are_videos: bool) {
        self.require(
            parts.len() <= MAX_PARTS,
            &format!("{block}.parts"),
            messages::too_many_block_items(MAX_PARTS),
        );
        for (nth, part) in parts.iter_mut().enumerate() {
            let name = |field: &str| format!("{block}.parts[{nth}].{field}");
            self.line(&name("title"), &mut part.title);
            self.paragraphs(&name("text"), &mut part.text);
            self.link(&name("image"), part.image.as_deref());
            self.link(&name("link"), part.link.as_deref());
            self.require(
                part.link.is_none() || !part.title.is_empty(),
                &name("title"),
                messages::link_title_required(),
            );
            self.require(
                part.link.is_some() || !are_videos,
                &name("link"),
                messages::video_url_required(),
            );
        }
    }

    /// A text that is stored already is no reason to refuse another change.
    pub(crate) fn placeholders(&mut self, name: &str, page: &str, text: &Texts, stored: &Texts) {
        for (language, text) in text {
            let is_checked = LEGAL_PAGES.contains(&page) && stored.get(language) != Some(text);
            if let Some(words) = placeholder(text).filter(|_| is_checked) {
                let reason = messages::unfilled_placeholder(format!("[{}]", clean::line(words)));
                self.require(false, &format!("{name}.{language}"), reason);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use catalog_api::HomeBlock;

    use super::*;

    #[test]
    fn a_handle_follows_from_what_was_typed_or_from_the_title() {
        let long = "a".repeat(70);
        for (typed, title, expected) in [
            (None, "Gifts under $50.00!", Some("gifts-under-50-00")),
            (Some("/\u{dc}ber uns/"), "About", Some("uber-uns")),
            (None, long.as_str(), Some(&long[..64])),
            (Some(long.as_str()), "About", None),
            (None, "\u{590f}", None),
        ] {
            let title = Texts::from([("en".to_owned(), title.to_owned())]);
            assert_eq!(new_handle(typed, &title).ok().as_deref(), expected);
        }
    }

    #[test]
    fn only_capitals_in_brackets_are_a_placeholder() {
        for (text, expected) in [
            ("See [1], [GDPR] and [our Terms].", None),
            ("An open [BRACKET", None),
            ("[x] to [E-MAIL ADDRESS].", Some("E-MAIL ADDRESS")),
            ("Within [NUMBER] days", Some("NUMBER")),
        ] {
            assert_eq!(placeholder(text), expected, "{text}");
        }
    }

    #[test]
    fn a_request_cannot_have_unknown_fields() {
        let sent = json!({"kind": "banner", "title": {"en": "Hi"}, "colour": null});
        let refused = Mistakes::parse::<HomeBlock>(&sent).unwrap_err();
        assert_eq!(refused.invalid_params.len(), 1);
        assert_eq!(refused.invalid_params[0].name, "colour");
    }
}
