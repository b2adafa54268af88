//! The blocks of the home page that show only the merchant's texts and images, in the language of the page. Pure.

#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

use catalog_api::{BlockPart, HomeBlock, HomeBlockKind, Texts};
use serde::Serialize;

/// Endings of files that browsers play themselves.
const VIDEO_FILES: [&str; 4] = [".mp4", ".webm", ".ogv", ".mov"];

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct ShownBlock<'a> {
    kind: HomeBlockKind,
    /// No other block of the page has it.
    number: usize,
    title: &'a str,
    text: &'a str,
    parts: Vec<ShownPart<'a>>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct ShownPart<'a> {
    title: &'a str,
    text: &'a str,
    image: Option<&'a str>,
    link: Option<&'a str>,
    /// The website with the video, unless the link leads to a file.
    site: Option<&'a str>,
}

/// The host of a page with a video, such as `vimeo.com`. `None` for a file.
fn site_of_video(link: &str) -> Option<&str> {
    let path = link.split(['?', '#']).next().unwrap_or_default();
    let path = path.to_ascii_lowercase();
    if VIDEO_FILES.iter().any(|ending| path.ends_with(ending)) {
        return None;
    }
    let host = link.strip_prefix("https://")?.split(['/', '?', '#']).next();
    host.map(|host| host.trim_start_matches("www."))
}

/// `text` returns a text in the language of the page, and `exists` whether a link leads somewhere.
/// `None` if the block would be empty.
pub(super) fn shown<'a>(
    block: &'a HomeBlock,
    number: usize,
    text: impl Fn(&'a Texts) -> &'a str,
    exists: impl Fn(&str) -> bool,
) -> Option<ShownBlock<'a>> {
    let is_video = block.kind == HomeBlockKind::Video;
    let part = |part: &'a BlockPart| {
        let link = part.link.as_deref().filter(|link| is_video || exists(link));
        ShownPart {
            title: text(&part.title),
            text: text(&part.text),
            image: part.image.as_deref(),
            link,
            site: link.filter(|_| is_video).and_then(site_of_video),
        }
    };
    let shown = ShownBlock {
        kind: block.kind,
        number,
        title: text(&block.title),
        text: text(&block.text),
        parts: block.parts.iter().map(part).collect(),
    };
    let is_empty = shown.parts.is_empty() && shown.title.is_empty() && shown.text.is_empty();
    (!is_empty || block.kind == HomeBlockKind::Newsletter).then_some(shown)
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    fn german(texts: &Texts) -> &str {
        texts.get("de").map_or("", String::as_str)
    }

    #[test]
    fn a_block_has_the_language_of_the_page() {
        let care = json!({"title": {"en": "Care", "de": "Pflege"}, "link": "/pages/care"});
        let blocks = json!([{"kind": "columns", "parts": [care]}, {"kind": "collage"}, {"kind": "newsletter"}]);
        let blocks: Vec<HomeBlock> = from_value(blocks).unwrap();
        let show = |nth: usize, exists: bool| shown(&blocks[nth], nth, german, |_| exists);
        let columns = show(0, true).unwrap();
        assert_eq!(columns.parts[0].title, "Pflege");
        assert_eq!(columns.parts[0].link, Some("/pages/care"));
        assert_eq!(show(0, false).unwrap().parts[0].link, None);
        assert_eq!(show(1, true), None);
        assert!(show(2, true).is_some());
    }

    #[test]
    fn a_video_is_a_file_or_on_another_website() {
        for (link, site) in [
            ("/films/oak.mp4", None),
            ("https://cdn.example/oak.WEBM?v=2", None),
            ("/films/oak", None),
            ("https://www.youtube.com/watch?v=a.mp4", Some("youtube.com")),
            ("https://vimeo.com/1", Some("vimeo.com")),
        ] {
            assert_eq!(site_of_video(link), site, "{link}");
        }
    }
}
