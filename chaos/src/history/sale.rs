//! What shoppers confirmed, and all their other requests.

use std::fmt;

use guarantees::{Units, cart::Edit, confirmed::Terms, shelf::Shelf};
use serde::{Deserialize, Serialize};

/// The answer to a checkout, as the shopper understands it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Heard {
    Order,
    SoldOut,
    Declined,
    /// Nothing was bought, because the cart or its price is not the confirmed one.
    Changed,
    /// The shopper must pay at the provider, and then repeat the request.
    PaymentPage,
    /// No answer, or one that asks for a retry.
    Unknown,
}

/// What a shopper agreed to with a checkout, and the answer to this attempt.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Confirmed {
    pub session: u32,
    pub terms: Terms,
    pub cart_id: Option<String>,
    pub quote_id: Option<String>,
    /// A form has no `Idempotency-Key`, so only the history knows the key of this checkout.
    pub by_form: bool,
    pub heard: Heard,
    /// The type of the problem document.
    pub problem: Option<String>,
}

/// A change of one line of a cart.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Change {
    pub sku: String,
    pub edit: Edit,
}

/// A request of a shopper or of staff that is no checkout.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Request {
    /// `None` for staff.
    pub shopper: Option<u64>,
    /// Counts how often the shopper began again with an empty cart.
    pub session: u32,
    /// The region whose Redis has the cart. Empty if unknown.
    pub cart_region: String,
    /// Such as `add`, `quote` or `ship`.
    pub what: String,
    pub call: u64,
    /// When the response came, or the client gave up.
    pub ret: u64,
    /// `None`: no response.
    pub status: Option<u16>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub change: Option<Change>,
    /// The lines of the cart in the response.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shown: Option<Units>,
    /// The locations of a SKU after staff have counted its shelf.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub shelves: Vec<Shelf>,
}

impl fmt::Display for Request {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.shopper {
            Some(shopper) => write!(to, "shopper {shopper} {}", self.what)?,
            None => write!(to, "staff {}", self.what)?,
        }
        if let Some(Change { sku, edit }) = &self.change {
            write!(to, " {edit:?} {sku}")?;
        }
        match self.status {
            Some(status) => write!(to, ": status {status}")?,
            None => write!(to, ": no response")?,
        }
        if let Some(shown) = &self.shown {
            write!(to, ", shows {shown:?}")?;
        }
        let ms = |ns: u64| ns / 1_000_000;
        write!(to, " [{}..{} ms]", ms(self.call), ms(self.ret))
    }
}
