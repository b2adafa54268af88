//! A product with all that its own page needs.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use storefront_types::Sku;
use utoipa::ToSchema;

use crate::Product;

/// `GET /v1/products/{id or handle}`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ProductDetails {
    #[serde(flatten)]
    pub product: Product,
    #[serde(flatten)]
    pub page: PageDetails,
}

impl ProductDetails {
    pub fn new(product: Product, page: PageDetails) -> Self {
        Self { product, page }
    }
}

/// What only the page of a product needs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PageDetails {
    /// The title for search engines. Missing in a language with a title of its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seo_title: Option<String>,
    /// The description for search engines. Missing in a language with a description of its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seo_description: Option<String>,
    /// The shipping weight in grams of each variant that has one, by SKU.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schema(value_type = BTreeMap<String, u32>)]
    pub weights_g: BTreeMap<Sku, u32>,
    /// The barcode of each variant whose barcode is a valid GTIN, by SKU.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schema(value_type = BTreeMap<String, String>)]
    pub gtins: BTreeMap<Sku, String>,
}
