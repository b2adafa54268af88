//! What pages must know about an uploaded image. Its URL tells none of it.

use serde::{Deserialize, Serialize};

/// Longest side of the stored sizes of a JPEG, in pixels: for lists, pages, and the enlarged view.
/// Smaller images are not enlarged. The SQL function `delete_image` has the sizes too.
pub const IMAGE_SIZES: [u32; 3] = [320, 800, 1600];

/// `GET /internal/v1/images/{name}`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImageMetadata {
    pub width: u32,
    pub height: u32,
    /// Only for a transparent image that some backgrounds would hide.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tone: Option<Tone>,
}

impl ImageMetadata {
    pub fn new(width: u32, height: u32, tone: Option<Tone>) -> Self {
        Self {
            width,
            height,
            tone,
        }
    }
}

/// `Black` and `White` images have only grays, so a page may invert them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Tone {
    Black,
    White,
    Dark,
    Light,
}
