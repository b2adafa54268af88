//! The merchant's blocks on the home page, in the language of the page. Pure.

#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

use catalog_api::{Block, BlockKind, BlockPart, Texts};
use serde::Serialize;

/// Endings of files that browsers play themselves.
const VIDEO_FILES: [&str; 4] = [".mp4", ".webm", ".ogv", ".mov"];

#[derive(Debug, PartialEq, Eq, Serialize)]
pub(super) struct ShownBlock<'a> {
    kind: BlockKind,
    title: &'a str,
    text: &'a str,
    parts: Vec<ShownPart<'a>>,
}

#[derive(Debug, PartialEq, Eq, Serialize)]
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

/// `text` returns a text in the language of the page. Blocks that would be empty are left out.
pub(super) fn shown<'a>(
    blocks: &'a [Block],
    text: impl Fn(&'a Texts) -> &'a str,
) -> Vec<ShownBlock<'a>> {
    let part = |part: &'a BlockPart, kind: BlockKind| {
        let link = part.link.as_deref();
        ShownPart {
            title: text(&part.title),
            text: text(&part.text),
            image: part.image.as_deref(),
            link,
            site: link
                .filter(|_| kind == BlockKind::Video)
                .and_then(site_of_video),
        }
    };
    let blocks = blocks.iter().map(|block| ShownBlock {
        kind: block.kind,
        title: text(&block.title),
        text: text(&block.text),
        parts: block.parts.iter().map(|of| part(of, block.kind)).collect(),
    });
    let has_content = |block: &ShownBlock<'_>| {
        let texts = [block.title, block.text];
        block.kind == BlockKind::Newsletter
            || !block.parts.is_empty()
            || texts.iter().any(|text| !text.is_empty())
    };
    blocks.filter(has_content).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn blocks(json: serde_json::Value) -> Vec<Block> {
        serde_json::from_value(json).unwrap()
    }

    fn german(texts: &Texts) -> &str {
        texts.get("de").map_or("", String::as_str)
    }

    #[test]
    fn a_block_has_the_language_of_the_page() {
        let blocks = blocks(serde_json::json!([
            {"kind": "columns", "parts": [{"title": {"en": "Care", "de": "Pflege"}, "link": "/pages/care"}]},
            {"kind": "collage"},
            {"kind": "newsletter"},
        ]));
        let shown = shown(&blocks, german);
        assert_eq!(shown.len(), 2);
        assert_eq!(shown[0].parts[0].title, "Pflege");
        assert_eq!(shown[0].parts[0].link, Some("/pages/care"));
        assert_eq!(shown[1].kind, BlockKind::Newsletter);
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
