//! The dimensions of uploaded images, for the template filters `srcset` and `metadata`.

use std::time::{Duration, Instant};

use catalog_api::{IMAGE_SIZES, ImageMetadata};
use quick_cache::sync::Cache;

const FOLDER: &str = "/images/";

/// About 10 MB. A forgotten image costs one request.
const CAPACITY: usize = 50_000;

/// Lookups for one page. The longest list has fewer images.
const MAX_LOOKUPS: usize = 128;

/// Pause after a failed lookup.
const RETRY: Duration = Duration::from_secs(30);

#[derive(Clone, Copy)]
enum Entry {
    /// The content of a file never changes.
    Known(ImageMetadata),
    Failed(Instant),
}

/// By file name.
pub(crate) struct Images(Cache<String, Entry>);

/// `abc` for `abc-1600.jpg`.
fn stem(name: &str) -> Option<&str> {
    let [.., largest] = IMAGE_SIZES;
    name.strip_suffix(&format!("-{largest}.jpg"))
}

/// The width of the file whose longest side is at most `size`.
fn width_at(image: ImageMetadata, size: u32) -> u32 {
    let longest = u64::from(image.width.max(image.height).max(size));
    let width = (u64::from(image.width) * u64::from(size) + longest / 2) / longest;
    u32::try_from(width).unwrap_or(size).max(1)
}

impl Images {
    pub(super) fn new() -> Self {
        Self(Cache::new(CAPACITY))
    }

    pub(super) fn metadata(&self, src: &str) -> Option<ImageMetadata> {
        match self.0.get(src.strip_prefix(FOLDER)?)? {
            Entry::Known(metadata) => Some(metadata),
            Entry::Failed(_) => None,
        }
    }

    /// The URLs of an image in all widths. Empty for an image from elsewhere. Without metadata, the
    /// longest side stands for the width, which is sharp in a square frame.
    pub(super) fn srcset(&self, src: &str) -> String {
        let Some(stem) = src.strip_prefix(FOLDER).and_then(stem) else {
            return String::new();
        };
        let metadata = self.metadata(src);
        let width = |size| metadata.map_or(size, |image| width_at(image, size));
        let mut files = IMAGE_SIZES.map(|size| (size, width(size))).to_vec();
        files.dedup_by_key(|(_, width)| *width);
        let files: Vec<String> = files
            .iter()
            .map(|(size, width)| format!("{FOLDER}{stem}-{size}.jpg {width}w"))
            .collect();
        files.join(", ")
    }

    /// The names of the uploaded images of a page that are due for a lookup.
    pub(crate) fn unknown_in(&self, page: &str, now: Instant) -> Vec<String> {
        let mut names: Vec<String> = Vec::new();
        for rest in page.split("src=\"/images/").skip(1) {
            let name = rest.split('"').next().unwrap_or_default();
            let is_uploaded = stem(name).is_some() || name.ends_with(".png");
            let is_due = || match self.0.get(name) {
                None => true,
                Some(Entry::Failed(at)) => now >= at + RETRY,
                Some(Entry::Known(_)) => false,
            };
            let has_room = names.len() < MAX_LOOKUPS;
            if has_room && is_uploaded && is_due() && !names.iter().any(|known| known == name) {
                names.push(name.to_owned());
            }
        }
        names
    }

    pub(crate) fn put(&self, name: String, found: Option<ImageMetadata>, now: Instant) {
        self.0
            .insert(name, found.map_or(Entry::Failed(now), Entry::Known));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SRC: &str = "/images/a-1600.jpg";

    #[test]
    fn each_file_has_its_true_width_once() {
        for (width, height, expected) in [
            (
                1600,
                533,
                "a-320.jpg 320w, a-800.jpg 800w, a-1600.jpg 1600w",
            ),
            (533, 1600, "a-320.jpg 107w, a-800.jpg 267w, a-1600.jpg 533w"),
            (500, 400, "a-320.jpg 320w, a-800.jpg 500w"),
            (90, 60, "a-320.jpg 90w"),
            (1, 1600, "a-320.jpg 1w"),
        ] {
            let images = Images::new();
            let metadata = ImageMetadata::new(width, height, None);
            images.put("a-1600.jpg".to_owned(), Some(metadata), Instant::now());
            assert_eq!(images.srcset(SRC).replace(FOLDER, ""), expected);
        }
        assert_eq!(Images::new().srcset("https://a.example/a-1600.jpg"), "");
    }

    #[test]
    fn a_failed_lookup_is_repeated_after_a_pause() {
        let images = Images::new();
        let page = format!(r#"<img src="{SRC}"><img src="{SRC}"><img src="/images/mug-moss.svg">"#);
        let now = Instant::now();
        assert_eq!(images.unknown_in(&page, now), ["a-1600.jpg"]);
        images.put("a-1600.jpg".to_owned(), None, now);
        assert!(images.unknown_in(&page, now).is_empty());
        assert!(images.srcset(SRC).contains("a-800.jpg 800w"));
        assert_eq!(images.unknown_in(&page, now + RETRY), ["a-1600.jpg"]);
    }
}
