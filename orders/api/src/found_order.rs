//! Guests find their order without its link.

use serde::{Deserialize, Serialize};
use storefront_types::OrderId;
use utoipa::ToSchema;

use crate::{Contact, TrackedOrder};

/// `POST /v1/orders/find`: what a guest knows about an order without its link.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct FindOrderRequest {
    /// Such as `7K2M9-4XQ0D`.
    #[schema(max_length = 100)]
    pub number: String,
    /// The contact of the order. The parcel shows the number and the postcode, so only the contact
    /// opens the whole order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub contact: Option<Contact>,
    /// The postcode of the delivery address, or its city in a country without postcodes.
    #[schema(max_length = 100)]
    pub postal_code: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FoundOrder {
    pub id: OrderId,
    /// The token of the order's link. Only if the request has the contact of the order. It does not show
    /// digital goods.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub token: Option<String>,
    /// The status and the parcels, and with the contact the whole order. Without it, an order of several sellers has no tracking numbers.
    pub tracked: TrackedOrder,
}
