//! The shop's brand: the name, color and images that pages, e-mails, invoices and passkeys share.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::{
    shop::{ShopProfile, UNNAMED},
    theme::ThemeSettings,
};

/// The images of the brand besides the logo. They are a setting of their own.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct BrandImages {
    /// URL of the icon in browser tabs and on home screens.
    #[serde(default)]
    pub icon: Option<String>,
    /// URL of the image beside the headline of the home page.
    #[serde(default)]
    pub banner: Option<String>,
}

/// `GET /internal/v1/brand`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Branding {
    /// Empty until the shop has a name.
    pub name: String,
    pub color: Option<String>,
    pub logo: Option<String>,
    pub images: BrandImages,
    pub theme: ThemeSettings,
}

impl Branding {
    pub fn new(profile: &ShopProfile, images: BrandImages, theme: ThemeSettings) -> Self {
        Self {
            name: match profile.name.as_str() {
                UNNAMED => String::new(),
                name => name.to_owned(),
            },
            color: profile.color.clone(),
            logo: profile.logo.clone(),
            images,
            theme,
        }
    }
}
