//! Converts images with an ICC profile to sRGB. Stored images have no profile, and browsers show
//! those as sRGB.

use image::{DynamicImage, ImageDecoder, ImageResult, RgbImage};
use moxcms::{ColorProfile, DataColorSpace, Layout, TransformOptions};
use zune_jpeg::{
    JpegDecoder,
    zune_core::{bytestream::ZCursor, colorspace::ColorSpace, options::DecoderOptions},
};

/// Pixels of one conversion, so that a large image needs no second copy.
const BATCH_SIZE: usize = 16 * 1024;

/// Decodes a file whose size was checked. Like browsers, it ignores a profile that it cannot use.
pub(crate) fn decode_as_srgb(
    mut decoder: impl ImageDecoder,
    file: &[u8],
) -> ImageResult<DynamicImage> {
    let profile = decoder.icc_profile().ok().flatten();
    let Some(profile) = profile.and_then(|bytes| ColorProfile::new_from_slice(&bytes).ok()) else {
        return DynamicImage::from_decoder(decoder);
    };
    if profile.color_space == DataColorSpace::Cmyk
        && let Some(image) = from_inks(file, &profile)
    {
        return Ok(image.into());
    }
    let image = DynamicImage::from_decoder(decoder)?;
    if profile.color_space != DataColorSpace::Rgb {
        return Ok(image);
    }
    if image.color().has_alpha() {
        let mut image = image.into_rgba8();
        convert(&mut image, &profile, Layout::Rgba, Layout::Rgba);
        return Ok(image.into());
    }
    let mut image = image.into_rgb8();
    convert(&mut image, &profile, Layout::Rgb, Layout::Rgb);
    Ok(image.into())
}

/// Converts pixels in place. `to` has at most as many channels as `from`.
fn convert(bytes: &mut [u8], profile: &ColorProfile, from: Layout, to: Layout) -> Option<()> {
    let srgb = ColorProfile::new_srgb();
    let transform = profile.create_transform_8bit(from, &srgb, to, TransformOptions::default());
    let transform = transform.ok()?;
    let pixels = bytes.len() / from.channels();
    for start in (0..pixels).step_by(BATCH_SIZE) {
        let end = pixels.min(start + BATCH_SIZE);
        let source = bytes[start * from.channels()..end * from.channels()].to_vec();
        let target = &mut bytes[start * to.channels()..end * to.channels()];
        transform.transform(&source, target).ok()?;
    }
    Some(())
}

/// Decodes a CMYK JPEG. The crate `image` converts it without its profile.
fn from_inks(file: &[u8], profile: &ColorProfile) -> Option<RgbImage> {
    let options = DecoderOptions::default().set_strict_mode(false);
    let mut decoder = JpegDecoder::new_with_options(ZCursor::new(file), options);
    decoder.decode_headers().ok()?;
    let (width, height) = decoder.dimensions()?;
    let stored = decoder.input_colorspace()?;
    let inks = match stored {
        // Photoshop inverts the inks, and all other programs follow it.
        ColorSpace::CMYK => |pixel: [u8; 4]| pixel.map(|channel| u8::MAX - channel),
        ColorSpace::YCCK => inks_of_ycck,
        _ => return None,
    };
    decoder.set_options(options.jpeg_set_out_colorspace(stored));
    let mut bytes = decoder.decode().ok()?;
    for pixel in bytes.as_chunks_mut::<4>().0 {
        *pixel = inks(*pixel);
    }
    // In moxcms, any four channels have the layout `Rgba`.
    convert(&mut bytes, profile, Layout::Rgba, Layout::Rgb)?;
    bytes.truncate(width * height * 3);
    RgbImage::from_raw(width.try_into().ok()?, height.try_into().ok()?, bytes)
}

/// YCCK has cyan, magenta and yellow where YCbCr has red, green and blue (ITU-T T.871, section 7).
fn inks_of_ycck([luma, blue, red, black]: [u8; 4]) -> [u8; 4] {
    let blue = i32::from(blue) - 128;
    let red = i32::from(red) - 128;
    let ink = |thousandths: i32| {
        let ink = (i32::from(luma) * 1_000 + thousandths + 500) / 1_000;
        u8::try_from(ink.max(0)).unwrap_or(u8::MAX)
    };
    [
        ink(1_402 * red),
        ink(-344 * blue - 714 * red),
        ink(1_772 * blue),
        u8::MAX - black,
    ]
}

#[cfg(test)]
mod tests {
    use std::io::Cursor;

    use image::{ExtendedColorType, ImageEncoder, ImageReader, codecs::png::PngEncoder};

    use super::*;

    fn assert_color(file: &[u8], expected: [u8; 4]) {
        let reader = ImageReader::new(Cursor::new(file)).with_guessed_format();
        let decoder = reader.unwrap().into_decoder().unwrap();
        let image = decode_as_srgb(decoder, file).unwrap().into_rgba8();
        for pixel in image.pixels() {
            let mut pairs = pixel.0.into_iter().zip(expected);
            let is_near = pairs.all(|(found, expected)| found.abs_diff(expected) <= 3);
            assert!(is_near, "{pixel:?} is not {expected:?}");
        }
    }

    /// It has more pixels than one batch.
    fn png(color: [u8; 4], profile: Vec<u8>) -> Vec<u8> {
        let mut file = Vec::new();
        let mut encoder = PngEncoder::new(&mut file);
        encoder.set_icc_profile(profile).unwrap();
        let pixels = color.repeat(130 * 130);
        encoder
            .write_image(&pixels, 130, 130, ExtendedColorType::Rgba8)
            .unwrap();
        file
    }

    #[test]
    fn adobe_rgb_becomes_srgb_and_keeps_its_transparency() {
        let profile = ColorProfile::new_adobe_rgb().encode().unwrap();
        assert_color(&png([171, 35, 45, 128], profile), [200, 30, 41, 128]);
    }

    #[test]
    fn a_damaged_profile_changes_nothing() {
        assert_color(&png([171, 35, 45, 255], vec![7; 200]), [171, 35, 45, 255]);
    }

    /// The files have a small profile of made-up inks. The color is the result of LittleCMS.
    #[test]
    fn inks_are_converted_by_their_profile() {
        assert_color(include_bytes!("../fixtures/cmyk.jpg"), [204, 76, 53, 255]);
        assert_color(include_bytes!("../fixtures/ycck.jpg"), [204, 76, 53, 255]);
    }
}
