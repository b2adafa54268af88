//! The short name of another company that sells in the shop.

use std::{fmt, str::FromStr};

use smol_str::SmolStr;
use utoipa::ToSchema;

use crate::{Message, messages, text::serde_as_text};

/// The SKUs of a seller begin with this, the short name and a colon: `seller:oilmill:CUP-1`.
pub const SELLER_PREFIX: &str = "seller:";

/// The name is part of each SKU of the seller, and leaves 90 of its 128 bytes.
const MAX_BYTES: usize = 30;

/// The short name of a seller, such as `oilmill`. It never changes.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, ToSchema)]
#[schema(value_type = String, min_length = 2, max_length = 30, pattern = "^[a-z0-9][a-z0-9-]+$")]
pub struct SellerId(SmolStr);

serde_as_text!(SellerId);

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}", self.message())]
pub struct InvalidSellerId;

impl InvalidSellerId {
    pub fn message(&self) -> Message {
        messages::invalid_seller_id(MAX_BYTES)
    }
}

impl SellerId {
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// The beginning of all SKUs of this seller, such as `seller:oilmill:`.
    pub fn sku_prefix(&self) -> String {
        format!("{SELLER_PREFIX}{self}:")
    }

    /// Divides `seller:oilmill:CUP-1` into the seller and `CUP-1`.
    pub fn split_sku(sku: &str) -> Option<(Self, &str)> {
        let (seller, rest) = sku.strip_prefix(SELLER_PREFIX)?.split_once(':')?;
        Some((seller.parse().ok()?, rest))
    }
}

impl FromStr for SellerId {
    type Err = InvalidSellerId;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let is_allowed = |b: u8| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'-';
        let fits = (2..=MAX_BYTES).contains(&text.len());
        if fits && !text.starts_with('-') && text.bytes().all(is_allowed) {
            Ok(Self(text.into()))
        } else {
            Err(InvalidSellerId)
        }
    }
}

impl fmt::Display for SellerId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}
