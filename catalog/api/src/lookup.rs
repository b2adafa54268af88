//! The lists in which staff look up variants, categories and tags.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use storefront_types::{Money, ProductId, Sku};
use utoipa::ToSchema;

use crate::{Image, ProductState, Supply, Texts};

/// A variant of `GET /admin/v1/products/variants`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ListedVariant {
    pub sku: Sku,
    /// Its option values, such as `S / Moss`. Empty if the product has no options.
    pub variant: String,
    pub product_id: ProductId,
    /// The title of the product.
    pub title: String,
    pub state: ProductState,
    /// The picture of the variant, or the cover of the product.
    pub image: Option<Image>,
    pub price: Option<Money>,
    pub supply: Supply,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AdminCategory {
    pub id: String,
    /// Its name in addresses, discounts and boosts.
    pub slug: String,
    pub path: String,
    /// The name that shoppers see, by language. By default, it is the last one of the path.
    #[schema(value_type = BTreeMap<String, String>)]
    pub names: Texts,
    /// Lower positions come first.
    pub position: i32,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Tags {
    pub items: Vec<String>,
}

/// The answer for each text.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Names {
    pub skus: BTreeMap<String, Named>,
    pub tags: BTreeMap<String, Named>,
    pub categories: BTreeMap<String, Named>,
}

/// What a text stands for.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Named {
    /// The SKU, the tag, or the `slug` of the category. `null` if none has this name.
    pub name: Option<String>,
    /// Names that are like it, the best one first.
    pub like: Vec<String>,
}
