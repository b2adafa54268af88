//! The query parameters of a search.

pub use catalog_products::sort::Sort;
use serde::Deserialize;
use storefront_types::ProductId;
use utoipa::IntoParams;

#[derive(Clone, Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub(crate) struct ProductsQuery {
    /// Words, a SKU or a barcode.
    pub(crate) q: Option<String>,
    /// The last word of `q` may be incomplete.
    pub(crate) typing: Option<bool>,
    /// Slugs of categories. Products below them count too.
    pub(crate) category: Vec<String>,
    pub(crate) brand: Vec<String>,
    /// Short names of sellers.
    pub(crate) seller: Vec<String>,
    /// Options as `NAME:VALUE`, such as `Color:Moss`.
    pub(crate) option: Vec<String>,
    /// Lowest price in minor units of the currency that the list shows.
    pub(crate) min_price: Option<i64>,
    /// Highest price in minor units of the currency that the list shows.
    pub(crate) max_price: Option<i64>,
    /// Lowest average of the reviews, in stars.
    #[param(minimum = 1, maximum = 5)]
    pub(crate) min_rating: Option<u8>,
    /// `true` leaves out sold-out products.
    pub(crate) available: Option<bool>,
    /// Only these products, in this order. Other filters do not apply.
    pub(crate) id: Vec<ProductId>,
    /// Language of the texts, such as `de`. Products without a translation keep their own texts.
    pub(crate) language: Option<String>,
    pub(crate) sort: Sort,
    /// 1 to 200.
    #[param(minimum = 1, maximum = 200)]
    pub(crate) limit: Option<u32>,
    /// `next_cursor` of the page before.
    pub(crate) cursor: Option<String>,
}
