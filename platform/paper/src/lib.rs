//! Sheets of paper with texts of all scripts, written as PDF.
//!
//! [`write`] breaks a text into lines, a [`Sheet`] has the places of texts and lines, and [`Paper`]
//! collects the sheets of a document. All lengths are in points, from the top left corner.

mod fonts;

use krilla::{
    Document,
    color::rgb,
    destination::XyzDestination,
    geom::{PathBuilder, Point, Rect, Size, Transform},
    image::Image as PdfImage,
    metadata::Metadata,
    num::NormalizedF32,
    outline::{Outline, OutlineNode},
    page::PageSettings,
    paint::Fill,
};

pub use fonts::{Block, Side, Style, write};

/// A4, which most of the world prints on.
pub const WIDTH: f32 = 595.28;
pub const HEIGHT: f32 = 841.89;

/// Width and height.
pub const A4: (f32, f32) = (WIDTH, HEIGHT);
pub const LETTER: (f32, f32) = (612.0, 792.0);

/// The thickness of a line.
const THIN: f32 = 0.5;

const BLACK: u8 = 0;
const GREY: u8 = 90;
const LIGHT_GREY: u8 = 200;

#[derive(Debug, thiserror::Error)]
#[error("the PDF cannot be written: {0}")]
pub struct PaperError(String);

impl From<&str> for PaperError {
    fn from(reason: &str) -> Self {
        Self(reason.to_owned())
    }
}

/// A raster image. Cheap to clone, and a document stores it once.
#[derive(Clone, Debug)]
pub struct Image(PdfImage);

impl Image {
    /// Reads a PNG or JPEG file.
    pub fn read(file: Vec<u8>) -> Option<Self> {
        let image = match file.starts_with(b"\x89PNG") {
            true => PdfImage::from_png(file.into(), true),
            false => PdfImage::from_jpeg(file.into(), true),
        };
        image.ok().map(Self)
    }

    /// The largest width and height with its proportions that fit into these.
    pub fn fit(&self, width: f32, height: f32) -> (f32, f32) {
        let (columns, rows) = self.0.size();
        let scale = (width / columns as f32).min(height / rows as f32);
        (columns as f32 * scale, rows as f32 * scale)
    }
}

/// One page.
#[derive(Debug, Default)]
pub struct Sheet {
    blocks: Vec<(Point, Block)>,
    bars: Vec<(Rect, [u8; 3])>,
    images: Vec<(Point, Size, Image)>,
}

impl Sheet {
    pub fn place(&mut self, block: Block, x: f32, y: f32) {
        self.blocks.push((Point::from_xy(x, y), block));
    }

    /// Draws a thin horizontal line.
    pub fn rule(&mut self, x: f32, y: f32, width: f32) {
        self.bar([LIGHT_GREY; 3], x, y, (width, THIN));
    }

    /// Fills a rectangle with a color of red, green and blue.
    pub fn bar(&mut self, color: [u8; 3], x: f32, y: f32, (width, height): (f32, f32)) {
        let area = Rect::from_xywh(x, y, width, height);
        self.bars.extend(area.map(|area| (area, color)));
    }

    pub fn image(&mut self, image: &Image, x: f32, y: f32, (width, height): (f32, f32)) {
        if let Some(size) = Size::from_wh(width, height) {
            let place = Point::from_xy(x, y);
            self.images.push((place, size, image.clone()));
        }
    }
}

/// A document of some sheets.
pub struct Paper {
    document: Document,
    sheets: usize,
    outline: Outline,
}

impl Paper {
    /// `language` is a tag such as `de-AT`.
    pub fn new(title: &str, language: &str) -> Self {
        let mut document = Document::new();
        let metadata = Metadata::new()
            .title(title.to_owned())
            .language(language.to_owned());
        document.set_metadata(metadata);
        Self {
            document,
            sheets: 0,
            outline: Outline::new(),
        }
    }

    /// Lists the next sheet under this name in the reader's table of contents.
    pub fn mark(&mut self, name: &str) {
        let top = XyzDestination::new(self.sheets, Point::from_xy(0.0, 0.0));
        self.outline
            .push_child(OutlineNode::new(name.to_owned(), top));
    }

    pub fn add(&mut self, sheet: Sheet) {
        self.add_of_size(sheet, A4);
    }

    pub fn add_of_size(&mut self, sheet: Sheet, (width, height): (f32, f32)) {
        let Some(size) = PageSettings::from_wh(width, height) else {
            return;
        };
        let mut page = self.document.start_page_with(size);
        let mut surface = page.surface();
        for (place, size, Image(image)) in sheet.images {
            surface.push_transform(&Transform::from_translate(place.x, place.y));
            surface.draw_image(image, size);
            surface.pop();
        }
        for (area, color) in sheet.bars {
            surface.set_fill(Some(fill(color)));
            let mut path = PathBuilder::new();
            path.push_rect(area);
            if let Some(path) = path.finish() {
                surface.draw_path(&path);
            }
        }
        for (place, block) in sheet.blocks {
            surface.set_fill(Some(fill([if block.is_faint { GREY } else { BLACK }; 3])));
            for run in block.runs {
                let start = Point::from_xy(place.x + run.x, place.y + run.baseline);
                surface.draw_glyphs(start, &run.glyphs, run.font, &run.text, block.size, false);
            }
        }
        surface.finish();
        page.finish();
        self.sheets += 1;
    }

    /// Returns the PDF.
    pub fn finish(mut self) -> Result<Vec<u8>, PaperError> {
        // A PDF without pages is broken.
        if self.sheets == 0 {
            self.add(Sheet::default());
        }
        self.document.set_outline(self.outline);
        self.document
            .finish()
            .map_err(|error| PaperError(format!("{error:?}")))
    }
}

fn fill([red, green, blue]: [u8; 3]) -> Fill {
    Fill {
        paint: rgb::Color::new(red, green, blue).into(),
        opacity: NormalizedF32::ONE,
        rule: krilla::paint::FillRule::default(),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "a failed expectation ends the test")]
mod tests {
    use super::*;

    #[test]
    fn each_script_has_its_letters() {
        for text in [
            "Gr\u{fc}\u{df}e, \u{141}\u{f3}d\u{17a}, Vi\u{1ec7}t",
            "\u{395}\u{3bb}\u{3bb}\u{3ac}\u{3b4}\u{3b1}",
            "\u{41c}\u{43e}\u{441}\u{43a}\u{432}\u{430}, \u{40b}\u{443}\u{43f}\u{440}\u{438}\u{458}\u{430}",
            "\u{645}\u{631}\u{62d}\u{628}\u{627}",
            "\u{5e9}\u{5dc}\u{5d5}\u{5dd}",
            "\u{928}\u{92e}\u{938}\u{94d}\u{924}\u{947}",
            "\u{e2a}\u{e27}\u{e31}\u{e2a}\u{e14}\u{e35}",
            "\u{6771}\u{4eac}\u{90fd}\u{3072}\u{3089}\u{304c}\u{306a}\u{30ab}\u{30bf}\u{30ab}\u{30ca}",
            "\u{c11c}\u{c6b8}\u{d2b9}\u{bcc4}\u{c2dc}",
            "\u{10d7}\u{10d1}\u{10d8}\u{10da}\u{10d8}\u{10e1}\u{10d8} \u{535}\u{580}\u{587}\u{561}\u{576}",
            "\u{12a0}\u{12f2}\u{1235} \u{12a0}\u{1260}\u{1263}",
            "\u{1019}\u{103c}\u{1014}\u{103a}\u{1019}\u{102c}",
            "20 \u{20ac} \u{2192} \u{2713}",
        ] {
            for is_bold in [false, true] {
                let style = Style {
                    is_bold,
                    ..Style::of_size(10.0)
                };
                let block = write(text, style, 400.0);
                let glyphs = block.runs.iter().flat_map(|run| &run.glyphs);
                // Glyph 0 is the empty box.
                let missing = glyphs.filter(|glyph| glyph.glyph_id.to_u32() == 0).count();
                assert_eq!(missing, 0, "{text}");
            }
        }
    }

    #[test]
    fn letters_that_are_written_to_the_left_stay_in_their_order() {
        let text = "\u{5e9}\u{5dc}\u{5d5}\u{5dd}";
        let block = write(text, Style::of_size(10.0), 400.0);
        let starts: Vec<usize> = block.runs[0]
            .glyphs
            .iter()
            .map(|glyph| glyph.text_range.start)
            .collect();
        assert_eq!(starts, [6, 4, 2, 0], "the last letter is at the left");
        assert!(
            block.runs[0]
                .glyphs
                .iter()
                .all(|glyph| glyph.x_advance > 0.0)
        );
    }

    #[test]
    fn long_texts_get_more_lines() {
        let style = Style::of_size(10.0);
        let one = write("Lamp", style, 200.0);
        let more = write(&"Lamp ".repeat(30), style, 200.0);
        let unbroken = write(&"W".repeat(120), style, 200.0);
        assert!(more.height() > 2.0 * one.height());
        assert!(unbroken.height() > 2.0 * one.height());
    }

    #[test]
    fn a_paper_is_a_pdf_with_its_sheets() {
        let mut paper = Paper::new("Invoices", "en");
        for name in ["INV-000001", "INV-000002"] {
            let mut sheet = Sheet::default();
            sheet.place(write(name, Style::of_size(10.0), 200.0), 50.0, 50.0);
            sheet.rule(50.0, 80.0, 100.0);
            paper.mark(name);
            paper.add(sheet);
        }
        let pdf = paper.finish().unwrap();
        assert!(pdf.starts_with(b"%PDF-"));
        let text = String::from_utf8_lossy(&pdf);
        assert!(text.contains("/Count 2"), "{text}");
    }
}
