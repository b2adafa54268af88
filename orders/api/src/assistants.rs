//! What the merchant allows the assistants that shop for people.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// `PATCH /admin/v1/assistants` takes a JSON merge patch (RFC 7396) of these fields.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
pub struct Assistants {
    /// Whether the shop speaks the Universal Commerce Protocol.
    pub is_on: bool,
    /// Whether platforms that have neither signing keys nor an API key get checkouts. They always
    /// get the catalog and carts.
    pub checkouts_without_proof: bool,
    /// Assistants see no product with one of these tags.
    #[schema(max_items = 50)]
    pub hidden_tags: Vec<String>,
    /// Whether the feed for Google Merchant Center has an address.
    pub has_feed: bool,
    /// The secret part of the feed's address. The shop chooses it.
    #[schema(read_only)]
    pub feed_key: String,
    /// At most 50, by their names. A name becomes the tag of the platform's orders.
    pub platforms: BTreeMap<String, AssistantPlatform>,
}

/// A platform that the merchant knows.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
pub struct AssistantPlatform {
    /// The `https://` address of its profile. Empty for a platform that only sends links.
    #[schema(max_length = 500)]
    pub profile: String,
    /// The SHA-256 of its API key in hexadecimal. Empty if it has none.
    #[schema(pattern = "^([0-9a-f]{64})?$")]
    pub key_hash: String,
}

/// `GET /admin/v1/assistants`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StoredAssistants {
    #[serde(flatten)]
    pub settings: Assistants,
    /// Where Google Merchant Center reads the feed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub feed_url: Option<String>,
    /// The `ETag`. 0 until staff save the settings for the first time.
    pub version: i64,
}

/// A new API key of a platform. The shop shows it only once.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PlatformKey {
    pub platform: String,
    pub secret: String,
}
