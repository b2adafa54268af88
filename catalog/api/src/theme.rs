//! The settings of the storefront's theme.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::shop::Texts;

/// The look of the storefront, and the home page's texts for search engines.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
pub struct ThemeSettings {
    pub image_ratio: ImageRatio,
    pub color_scheme: ColorScheme,
    /// The title of the home page, by language. By default, the shop's name and headline.
    #[schema(value_type = std::collections::BTreeMap<String, String>)]
    pub seo_title: Texts,
    /// The description of the home page, by language. By default, the shop's description.
    #[schema(value_type = std::collections::BTreeMap<String, String>)]
    pub seo_description: Texts,
}

/// The shape of the frame around product images: 1:1, 3:4 or 4:3. Images are never cropped.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum ImageRatio {
    #[default]
    Square,
    Portrait,
    Landscape,
}

/// `automatic` follows the shopper's device.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum ColorScheme {
    #[default]
    Automatic,
    Light,
    Dark,
}
