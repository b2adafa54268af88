//! The logo, the colors and the sender's business of an e-mail.

use catalog_api::{
    Branding,
    color::{self, Palette},
};
use orders_api::PublicBusiness;
use serde::Serialize;

#[derive(Clone, Debug, Default, Serialize)]
pub(crate) struct Look {
    logo: Option<String>,
    colors: Palette,
    pub(crate) business: PublicBusiness,
}

impl Look {
    /// `origin` precedes the path of an uploaded logo.
    pub(crate) fn new(brand: &Branding, origin: &str) -> Self {
        let url = |logo: &str| match logo.starts_with('/') {
            true => format!("{origin}{logo}"),
            false => logo.to_owned(),
        };
        let color = brand.color.as_deref().and_then(color::parse);
        Self {
            logo: brand.logo.as_deref().map(url),
            colors: color.map(Palette::of).unwrap_or_default(),
            business: PublicBusiness::default(),
        }
    }
}
