//! Merges the images of a product. Pure.

use catalog_api::{Image, messages};
use catalog_products::{rules, rules::MAX_ITEMS};

use super::{Loss, Merger};

impl Merger<'_> {
    /// The images of the file replace those of the product.
    pub(super) fn images(&mut self) {
        let mut images: Vec<Image> = Vec::new();
        let mut has_all = true;
        for (at, image) in &self.listing.images {
            let row = &self.listing.rows[*at];
            if images.len() == MAX_ITEMS {
                let text = messages::images_skipped(MAX_ITEMS);
                self.merged.remarks.push(row.remark(text));
                break;
            }
            let copied = self.copied(image);
            if images.iter().any(|known| known.src == copied.src) {
                continue;
            }
            match rules::repair_image(copied) {
                Some(image) => images.push(image),
                None => {
                    has_all = false;
                    let text = messages::image_url_skipped(&image.src);
                    self.merged.remarks.push(row.remark(text));
                }
            }
        }
        if images.is_empty() {
            return;
        }
        let before = std::mem::take(&mut self.merged.record.images);
        for image in &mut images {
            let known = before.iter().find(|known| known.src == image.src);
            image.alt = image.alt.take().or_else(|| known?.alt.clone());
        }
        for image in before {
            if images.iter().any(|known| known.src == image.src) {
                continue;
            }
            if has_all {
                self.lose(0, None, Loss::Picture);
            } else {
                images.push(image);
            }
        }
        images.truncate(MAX_ITEMS);
        self.merged.record.images = images;
    }

    /// The shop's copy of an image, if there is one.
    pub(super) fn copied(&self, image: &Image) -> Image {
        Image {
            src: self.copies.get(&image.src).unwrap_or(&image.src).clone(),
            alt: image.alt.clone(),
        }
    }
}
