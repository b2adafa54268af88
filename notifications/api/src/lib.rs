//! The HTTP contract of `notifications`: messages that another service sends to a person.
//!
//! Messages about orders need no request, because `notifications` follows the events of `orders`.

mod channels;
mod client;
mod consent;
pub mod messages;

use serde::{Deserialize, Serialize};
use storefront_types::{Sku, enum_names};
use time::OffsetDateTime;
use utoipa::ToSchema;

pub use channels::Channels;
pub use client::{ClientError, NotificationsClient};
pub use consent::{ConsentChange, ConsentSource, MAX_CONSENTS};

/// The languages of messages. The first one is the default.
pub const LANGUAGES: [&str; 2] = ["en", "de"];

/// Paths, in the notation of the router.
pub mod paths {
    /// `POST` [`crate::CodeRequest`]. Internal.
    pub const CODES: &str = "/v1/codes";
    /// `POST` [`crate::NoticeRequest`]. Internal.
    pub const NOTICES: &str = "/v1/notices";
    /// `POST` [`crate::AlertRequest`]. Internal.
    pub const ALERTS: &str = "/v1/stock-alerts";
    /// `POST` [`crate::NewsletterRequest`]. Internal.
    pub const NEWSLETTER: &str = "/v1/newsletter";
    /// `POST` a list of [`crate::ConsentChange`]. Internal.
    pub const CONSENTS: &str = "/v1/consents";
    /// `POST` a list of e-mail addresses: those that get the newsletter. Internal.
    pub const SUBSCRIBED: &str = "/v1/subscribed";
    /// `POST` [`crate::Addresses`]: deletes what belongs to the addresses. Internal.
    pub const ERASURES: &str = "/v1/erasures";
    /// `POST` [`crate::Addresses`]: everything that belongs to the addresses. Internal.
    pub const CUSTOMER_DATA: &str = "/v1/customer-data";
    /// `GET`: [`crate::PushKey`].
    pub const PUSH_KEY: &str = "/v1/push-key";
    /// `GET` [`crate::Channels`].
    pub const CHANNELS: &str = "/v1/channels";
    /// The page behind the link "this was not me". Public.
    pub const STOP: &str = "/notifications/stop";
    /// The page behind the link that confirms an address for the newsletter. Public.
    pub const CONFIRM_NEWSLETTER: &str = "/notifications/newsletter";
}

/// Where a message goes.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Recipient {
    Email(String),
    /// E.164, e.g. `+4930123456`.
    PhoneNumber(String),
}

/// `POST /v1/codes`: sends a code for a sign-in. The service deletes the code after the delivery.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CodeRequest {
    pub to: Recipient,
    /// 4 to 12 ASCII letters and digits.
    #[schema(pattern = "^[A-Za-z0-9]{4,12}$")]
    pub code: String,
    /// A language tag such as `de` or `en-GB`. Without texts in this language, the message is in
    /// English.
    #[schema(max_length = 35)]
    pub language: String,
    /// The code is valid for this time, and is not delivered later.
    #[schema(minimum = 1, maximum = 1440)]
    pub minutes: u16,
}

/// Leaves out the code, because logs must not contain it.
impl std::fmt::Debug for CodeRequest {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self {
            to,
            language,
            minutes,
            ..
        } = self;
        f.debug_struct("CodeRequest")
            .field("to", to)
            .field("language", language)
            .field("minutes", minutes)
            .finish_non_exhaustive()
    }
}

/// `POST /v1/stock-alerts`: sends one message when the product is back in stock.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AlertRequest {
    pub to: Recipient,
    pub sku: Sku,
    #[schema(max_length = 35)]
    pub language: String,
}

/// `POST /v1/newsletter`: sends the link with which the owner of an e-mail address confirms it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewsletterRequest {
    pub to: Recipient,
    #[schema(max_length = 35)]
    pub language: String,
}

/// The `applicationServerKey` of the shop.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PushKey {
    /// 65 bytes as base64url.
    pub key: String,
}

/// E-mail addresses and phone numbers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Addresses {
    #[schema(max_items = 10)]
    pub items: Vec<Recipient>,
}

/// `POST /v1/notices`: sends a message about a change to the owner of an account.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NoticeRequest {
    pub to: Recipient,
    #[schema(max_length = 35)]
    pub language: String,
    pub kind: NoticeKind,
    pub details: NoticeDetails,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub enum NoticeKind {
    /// Someone signed in on a device that the account has not used before.
    NewDevice,
    /// `way` can now sign in to the account.
    WayAdded,
    /// `way` can no longer sign in to the account.
    WayRemoved,
}

enum_names!(
    NoticeKind,
    NewDevice = "new-device",
    WayAdded = "way-added",
    WayRemoved = "way-removed"
);

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NoticeDetails {
    /// A name that the shopper recognises, such as `Firefox on Linux`. At most 200 bytes.
    #[schema(max_length = 200)]
    pub device: String,
    #[serde(with = "time::serde::rfc3339")]
    #[schema(value_type = String, format = DateTime)]
    pub at: OffsetDateTime,
    /// An address or a provider that signs in, such as `Google`. At most 320 bytes. Only for
    /// notices about ways to sign in.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schema(max_length = 320)]
    pub way: String,
}

/// An address whose owner confirmed that they want the newsletter.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = SubscriberWithSource)]
pub struct Subscriber {
    pub address: String,
    pub language: String,
    #[serde(with = "time::serde::rfc3339")]
    #[schema(value_type = String, format = DateTime)]
    pub confirmed_at: OffsetDateTime,
    /// The link that ends the newsletter for this address. It belongs into each letter, and into its
    /// header `List-Unsubscribe` (RFC 8058).
    pub unsubscribe: Option<String>,
    #[serde(default)]
    pub source: ConsentSource,
}

/// `POST /admin/v1/templates/{name}/{language}/preview`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct EmailPreview {
    pub html: String,
}
