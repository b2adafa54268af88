//! The texts of a product for search engines. They stand beside `ProductFields`, which refuses
//! unknown fields.

use catalog_products::record::ProductRecord;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use storefront_service::parse_object;
use storefront_types::FieldError;
use texts::clean;
use utoipa::ToSchema;

const NAMES: [&str; 2] = ["seo_title", "seo_description"];

#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(default)]
pub(crate) struct Seo {
    /// The title of the page for search engines. By default, the product's title.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 500)]
    seo_title: Option<String>,
    /// The description for search engines. By default, title, price and the beginning of the
    /// description.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 1_000)]
    seo_description: Option<String>,
}

/// Some fields of a product, with those for search engines.
#[derive(Serialize)]
pub(crate) struct WithSeo<T> {
    #[serde(flatten)]
    fields: T,
    #[serde(flatten)]
    seo: Seo,
}

impl Seo {
    pub(crate) fn of(product: &ProductRecord) -> Self {
        Self {
            seo_title: product.seo_title.clone(),
            seo_description: product.seo_description.clone(),
        }
    }

    pub(crate) fn beside<T>(self, fields: T) -> WithSeo<T> {
        WithSeo { fields, seo: self }
    }

    /// Takes the texts out of a product's JSON. Also returns the wrong ones.
    pub(crate) fn take(document: &mut Value) -> (Self, Vec<FieldError>) {
        let take = |name: &str| document.as_object_mut()?.remove_entry(name);
        let own: Map<String, Value> = NAMES.into_iter().filter_map(take).collect();
        let (seo, wrong) = parse_object::<Self>(own.into());
        (seo.unwrap_or_default(), wrong)
    }

    /// An empty text is a missing one.
    pub(crate) fn add_to(self, product: ProductRecord) -> ProductRecord {
        let line = |text: Option<String>| Some(clean::line(&text?)).filter(|text| !text.is_empty());
        ProductRecord {
            seo_title: line(self.seo_title),
            seo_description: line(self.seo_description),
            ..product
        }
    }
}
