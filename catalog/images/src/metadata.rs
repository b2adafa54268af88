//! Reads the dimensions of a stored file, and the tone of a logo. They come from the file itself, so
//! every image has them.

use std::io::Cursor;

use catalog_api::{ImageMetadata, Tone};
use image::{ImageFormat, ImageReader, ImageResult, Pixel, RgbaImage};

/// Pixels beyond these limits have too little contrast with the dark or the light page.
const MAX_DARK_CHANNEL: u8 = 100;
const MIN_LIGHT_LUMA: u8 = 200;

/// The largest difference between the channels of a gray.
const MAX_GRAY_CHROMA: u8 = 32;

/// The lettering beside a colored symbol has more than this share of a logo.
const MIN_TONE_PERCENT: usize = 15;

/// Stray pixels and rounded corners have less than this share.
const NOISE_PERCENT: usize = 3;

pub(crate) fn read(file: &[u8]) -> ImageResult<ImageMetadata> {
    let reader = ImageReader::new(Cursor::new(file)).with_guessed_format()?;
    // Only logos and icons are stored as PNG, and they are small.
    if reader.format() == Some(ImageFormat::Png) {
        let image = reader.decode()?.into_rgba8();
        let (width, height) = image.dimensions();
        return Ok(ImageMetadata::new(width, height, tone(&image)));
    }
    let (width, height) = reader.into_dimensions()?;
    Ok(ImageMetadata::new(width, height, None))
}

fn tone(image: &RgbaImage) -> Option<Tone> {
    let mut visible: usize = 0;
    let mut dark: usize = 0;
    let mut light: usize = 0;
    let mut colored: usize = 0;
    for pixel in image.pixels().filter(|pixel| pixel[3] > u8::MAX / 2) {
        let [red, green, blue, _] = pixel.0;
        let chroma = red.max(green).max(blue) - red.min(green).min(blue);
        let luma = pixel.to_luma()[0];
        visible += 1;
        // Even pure blue is dark.
        dark += usize::from(red.max(green) <= MAX_DARK_CHANNEL);
        light += usize::from(luma >= MIN_LIGHT_LUMA);
        colored += usize::from(chroma > MAX_GRAY_CHROMA);
    }
    let all = image.pixels().count();
    let has_background = (all - visible) * 100 <= all * NOISE_PERCENT;
    if has_background || dark.max(light) * 100 <= visible * MIN_TONE_PERCENT {
        return None;
    }
    let is_gray = colored * 100 <= visible * NOISE_PERCENT;
    Some(match (dark >= light, is_gray) {
        (true, true) => Tone::Black,
        (true, false) => Tone::Dark,
        (false, true) => Tone::White,
        (false, false) => Tone::Light,
    })
}

#[cfg(test)]
mod tests {
    use image::Rgba;

    use super::*;

    const CLEAR: [u8; 4] = [0; 4];
    const BLACK: [u8; 4] = [0, 0, 0, 255];
    const WHITE: [u8; 4] = [255; 4];
    const NAVY: [u8; 4] = [10, 20, 90, 255];
    const ORANGE: [u8; 4] = [240, 120, 20, 255];

    #[test]
    fn only_a_logo_that_a_page_can_hide_has_a_tone() {
        for (stripes, expected) in [
            ([CLEAR, BLACK, BLACK], Some(Tone::Black)),
            ([CLEAR, WHITE, WHITE], Some(Tone::White)),
            ([CLEAR, NAVY, NAVY], Some(Tone::Dark)),
            ([CLEAR, ORANGE, BLACK], Some(Tone::Dark)),
            ([CLEAR, ORANGE, WHITE], Some(Tone::Light)),
            ([CLEAR, ORANGE, ORANGE], None),
            ([WHITE, BLACK, WHITE], None),
            ([CLEAR, CLEAR, CLEAR], None),
        ] {
            let logo = RgbaImage::from_fn(3, 2, |x, _| Rgba(stripes[x as usize]));
            assert_eq!(tone(&logo), expected, "{stripes:?}");
        }
    }
}
