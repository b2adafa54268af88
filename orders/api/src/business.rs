//! The business behind the shop.

use serde::{Deserialize, Serialize};
use storefront_types::Country;
use texts::country::Profile;
use utoipa::ToSchema;

/// What invoices say about the seller, and the time on the shop's clocks.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Business {
    /// The name in the commercial register.
    #[schema(max_length = 200)]
    pub name: String,
    /// Street, postcode, city and country, each in a line.
    #[schema(max_length = 1_000)]
    pub address: String,
    /// Such as `DE123456789`.
    #[schema(max_length = 100)]
    pub tax_number: String,
    /// An e-mail address or a phone number, each in a line.
    #[schema(max_length = 500)]
    pub contact: String,
    /// A name of the IANA database, such as `Europe/Berlin`. Without it, the shop has the time of
    /// its country. Without a country, it has that of its default market, or UTC if there are several.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub time_zone: Option<String>,
    /// Where the business is established. It decides formats, units and the wording of documents.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub country: Option<Country>,
    /// Public. Customers write to it.
    #[schema(max_length = 254)]
    pub email: String,
    /// Public, as staff wrote it.
    #[schema(max_length = 40)]
    pub phone: String,
}

/// `GET /admin/v1/business`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StoredBusiness {
    pub name: String,
    pub address: String,
    pub tax_number: String,
    pub contact: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub time_zone: Option<String>,
    /// Where the business is established. It decides formats, units and the wording of documents.
    pub country: Option<Country>,
    /// Public. Customers write to it.
    #[serde(default)]
    #[schema(max_length = 254)]
    pub email: String,
    /// Public, as staff wrote it.
    #[serde(default)]
    #[schema(max_length = 40)]
    pub phone: String,
    /// The zone that counts: `time_zone`, or the one that follows from the country.
    pub zone: String,
    /// The URL of the storefront, without a slash at the end.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shop_url: Option<String>,
    /// The `ETag`. It is 0 until staff save the business for the first time.
    pub version: i64,
}

/// `GET /internal/v1/business`: what pages and messages say about the business. A text that staff
/// have not entered is empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PublicBusiness {
    pub name: String,
    /// In lines.
    pub address: String,
    pub tax_number: String,
    pub country: Option<Country>,
    pub email: String,
    pub phone: String,
}

impl PublicBusiness {
    /// `None` for a shop that has not named its country.
    pub fn profile(&self) -> Option<&'static Profile> {
        self.country.map(Profile::of)
    }
}
