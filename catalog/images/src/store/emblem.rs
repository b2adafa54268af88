//! Logos and icons. They are stored as PNG, so they keep their transparency.

use std::{io::Cursor, sync::Arc};

use bytes::Bytes;
use image::{
    DynamicImage, ImageDecoder, ImageError, ImageFormat, ImageReader, ImageResult, Limits,
    RgbaImage,
    error::{LimitError, LimitErrorKind},
    imageops::{self, FilterType},
};
use storefront_service::ProblemResponse;
use storefront_types::{Problem, ProblemType};

use super::{ImageStore, MAX_DECODED_BYTES, MAX_SIDE, reason};
use crate::{
    database::{ImageFile, Origin},
    names,
};

/// Largest logo, in pixels. Pages and invoices show it at a quarter of this height.
const LOGO_WIDTH: u32 = 800;
const LOGO_HEIGHT: u32 = 176;

/// Browsers want an icon of this size to install the shop.
const ICON_SIDE: u32 = 512;

#[derive(Clone, Copy, Debug)]
pub enum Emblem {
    Logo,
    /// Becomes a square, with transparent margins.
    Icon,
}

impl ImageStore {
    /// Stores a logo or an icon, and returns its path.
    pub async fn add_emblem(
        &self,
        upload: Bytes,
        emblem: Emblem,
    ) -> Result<String, ProblemResponse> {
        let permit = Arc::clone(&self.work)
            .acquire_owned()
            .await
            .map_err(|_| ProblemType::Unavailable)?;
        let png = tokio::task::spawn_blocking(move || {
            // The work goes on if the client hangs up, so it keeps its place.
            let _permit = permit;
            encode(decode(&upload)?, emblem)
        });
        let png = png.await.map_err(|_| ProblemType::Internal)?;
        let png =
            png.map_err(|error| Problem::new(ProblemType::InvalidRequest).detail(reason(&error)))?;
        let name = format!("{}.png", names::stem(blake3::hash(&png)));
        let src = format!("/images/{name}");
        let content = png.into();
        let files = vec![ImageFile { name, content }];
        self.save(files, Origin::Upload).await?;
        Ok(src)
    }
}

fn decode(upload: &[u8]) -> ImageResult<RgbaImage> {
    let mut limits = Limits::default();
    limits.max_image_width = Some(MAX_SIDE);
    limits.max_image_height = Some(MAX_SIDE);
    limits.max_alloc = Some(MAX_DECODED_BYTES);
    let mut reader = ImageReader::new(Cursor::new(upload)).with_guessed_format()?;
    reader.limits(limits);
    let mut decoder = reader.into_decoder()?;
    // A gray image needs four times its memory in color.
    let (width, height) = decoder.dimensions();
    let in_color = 4 * u64::from(width) * u64::from(height);
    if decoder.total_bytes().max(in_color) > MAX_DECODED_BYTES {
        let kind = LimitErrorKind::InsufficientMemory;
        return Err(ImageError::Limits(LimitError::from_kind(kind)));
    }
    let orientation = decoder.orientation()?;
    let mut image = crate::color::decode_as_srgb(decoder, upload)?;
    image.apply_orientation(orientation);
    Ok(image.into_rgba8())
}

fn encode(image: RgbaImage, emblem: Emblem) -> ImageResult<Vec<u8>> {
    let image = match emblem {
        Emblem::Logo if image.width() <= LOGO_WIDTH && image.height() <= LOGO_HEIGHT => image,
        Emblem::Logo => fit(image, LOGO_WIDTH, LOGO_HEIGHT),
        Emblem::Icon => {
            let image = fit(image, ICON_SIDE, ICON_SIDE);
            let margin = |side: u32| i64::from(ICON_SIDE.saturating_sub(side) / 2);
            let mut square = RgbaImage::new(ICON_SIDE, ICON_SIDE);
            let left = margin(image.width());
            let top = margin(image.height());
            imageops::replace(&mut square, &image, left, top);
            square
        }
    };
    let mut png = Vec::new();
    DynamicImage::from(image).write_to(&mut Cursor::new(&mut png), ImageFormat::Png)?;
    Ok(png)
}

/// Scales with premultiplied alpha. Otherwise the color of invisible pixels would frame the shapes.
fn fit(mut image: RgbaImage, width: u32, height: u32) -> RgbaImage {
    map_colors(&mut image, |color, alpha| color * alpha / 255);
    let scaled = DynamicImage::from(image).resize(width, height, FilterType::Triangle);
    let mut scaled = scaled.into_rgba8();
    map_colors(&mut scaled, |color, alpha| color * 255 / alpha.max(1));
    scaled
}

fn map_colors(image: &mut RgbaImage, map: impl Fn(u32, u32) -> u32) {
    for pixel in image.pixels_mut() {
        let alpha = u32::from(pixel[3]);
        for color in &mut pixel.0[..3] {
            *color = u8::try_from(map(u32::from(*color), alpha)).unwrap_or(u8::MAX);
        }
    }
}
