//! Why a discount or a code lowers a price, or does not.

use crate::messages;

use serde::{Deserialize, Serialize};
use storefront_types::Message;
use utoipa::ToSchema;

/// Size limit of an id in bytes. A UUID has 36. The order's memo has room for the ids of the
/// largest quote.
const MAX_ID_BYTES: usize = 64;

/// An id of 1 to 64 letters, digits, '-', '_' and '.', because it is a part of URLs. Ids sort in
/// byte order.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, ToSchema)]
#[serde(into = "String")]
#[schema(value_type = String, min_length = 1, max_length = 64, pattern = "^[A-Za-z0-9_.-]+$")]
pub struct Id(String);

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}", self.message())]
pub struct InvalidId;

impl InvalidId {
    pub fn message(&self) -> Message {
        messages::invalid_setting_id(MAX_ID_BYTES)
    }
}

impl Id {
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl TryFrom<String> for Id {
    type Error = InvalidId;

    fn try_from(text: String) -> Result<Self, InvalidId> {
        let fits = (1..=MAX_ID_BYTES).contains(&text.len())
            && text
                .bytes()
                .all(|b| b.is_ascii_alphanumeric() || b"-_.".contains(&b));
        if fits { Ok(Self(text)) } else { Err(InvalidId) }
    }
}

impl<'de> Deserialize<'de> for Id {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Self::try_from(String::deserialize(deserializer)?)
            .map_err(|error| error.message().into_serde_error())
    }
}

impl From<Id> for String {
    fn from(id: Id) -> Self {
        id.0
    }
}

/// Why a discount or a code lowers the price of a cart, or does not. Match it without a default
/// branch, so that a new reason needs its words everywhere.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(tag = "kind", rename_all = "snake_case")]
#[schema(as = Reason)]
pub enum DiscountReason {
    Applied {
        saved: i64,
    },
    UsedUp,
    NotStarted,
    Ended,
    OtherMarket,
    OtherCurrency,
    FirstOrderOnly,
    CustomerLimit,
    /// The cart needs `missing` more units.
    QuantityTooLow {
        missing: i64,
    },
    /// The cart needs goods for `missing` more, at the prices of the product pages.
    SubtotalTooLow {
        missing: i64,
    },
    /// Alone it would save 0 on this cart.
    NothingToDiscount,
    /// The applied discounts in `with` exclude it. Alone it would save `would_save`.
    NotCombined {
        would_save: i64,
        with: Vec<Id>,
    },
    /// It could combine, but better discounts already cover its lines.
    AddsNothing {
        would_save: i64,
    },
    UnknownCode,
}

/// Why a discount or a code lowers the price or does not.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Explanation {
    #[serde(flatten)]
    pub subject: Subject,
    pub result: DiscountReason,
}

/// In the order of the list: discounts by id, then unknown codes.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Subject {
    Discount(Id),
    /// An entered code that no discount has.
    Code(String),
}
