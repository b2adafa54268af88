//! The command that decides a checkout. docs/develop/carts.md has its rules.

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use storefront_types::{LocationId, ReservationId, Sku};
use utoipa::ToSchema;
use uuid::Uuid;

use crate::{Consistency, InAdvanceRequest, LineRequest, Memo, OutcomeLine, ReservationState};

/// Holds that one cart can have, one after the other. The id after them closes the cart.
pub const MAX_CART_HOLDS: usize = 8;

/// A shopper's key has one name, and a second one after a sign-in.
pub const MAX_CHECKOUT_NAMES: usize = 2;

/// Nobody sells this SKU. A closed cart has the outcome of a reservation of one unit of it.
pub const CLOSED_SKU: &str = "(closed)";

/// The id that a cart uses after `id`. It keeps the time in the first 48 bits.
pub fn successor(id: ReservationId) -> ReservationId {
    let mut bytes = *id.as_bytes();
    let hash = Sha256::digest(bytes);
    bytes[6..].copy_from_slice(&hash[..10]);
    ReservationId::new(Uuid::new_v8(bytes))
}

/// The ids under which a cart can be held, sold or closed, in the order of their use.
pub fn cart_ids(cart: ReservationId) -> impl Iterator<Item = ReservationId> {
    std::iter::successors(Some(cart), |id| Some(successor(*id))).take(MAX_CART_HOLDS + 1)
}

/// Two hashes of what a shopper has confirmed. The inventory only compares them.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema,
)]
#[serde(deny_unknown_fields)]
#[schema(as = CheckoutTerms)]
#[non_exhaustive]
pub struct Terms {
    /// Addresses, contact and payment method.
    pub details: [u8; 6],
    /// Lines and price.
    pub goods: [u8; 6],
}

impl Terms {
    pub fn new(details: [u8; 6], goods: [u8; 6]) -> Self {
        Self { details, goods }
    }
}

/// What the caller's copy of the cart proposes. The inventory does it only for a new confirmation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
#[non_exhaustive]
pub enum CheckoutIntent {
    /// Replaces the cart's open hold.
    Buy {
        lines: Vec<LineRequest>,
        /// Makes a hold. Default: a sale.
        ttl_ms: Option<u64>,
        memo: Option<Memo>,
        /// Locations in order of preference.
        #[serde(default)]
        preferred: Vec<LocationId>,
        /// The same commit runs these first.
        #[serde(default)]
        allowances: Vec<InAdvanceRequest>,
    },
    /// Keeps all earlier attempts of these names from buying. An open hold stays.
    Refuse,
    /// Keeps everybody from buying the cart for 48 hours.
    Close {
        /// The caller's usual time of a hold. It is part of the stored outcome of a closed id.
        ttl_ms: u64,
        /// Returns an open hold, instead of ending it.
        #[serde(default)]
        keeps_hold: bool,
    },
}

/// One attempt at a checkout.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Checkout {
    pub cart: ReservationId,
    /// Up to two hashes that all attempts at the request share.
    #[serde(default)]
    pub names: Vec<Uuid>,
    /// The names stand for an idempotency key, and so keep their result.
    #[serde(default)]
    pub has_key: bool,
    /// When the request arrived, in milliseconds since the Unix epoch.
    #[serde(default)]
    pub asked_at_ms: u64,
    #[serde(default)]
    pub terms: Terms,
    /// An open hold that the inventory has returned, and that the caller cannot continue.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub over: Option<ReservationId>,
    pub intent: CheckoutIntent,
}

impl Checkout {
    /// Has no names and no terms.
    pub fn new(cart: ReservationId, intent: CheckoutIntent) -> Self {
        Self {
            cart,
            names: Vec::new(),
            has_key: false,
            asked_at_ms: 0,
            terms: Terms::default(),
            over: None,
            intent,
        }
    }
}

/// `POST /v1/checkouts`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct CheckoutBatch {
    /// 1 to 1,024 attempts. The inventory runs them in order, and each has its own outcome.
    pub checkouts: Vec<Checkout>,
}

/// `POST /v1/checkout-lookup`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct CheckoutLookup {
    pub cart: ReservationId,
    /// Up to two names of an idempotency key.
    #[serde(default)]
    pub names: Vec<Uuid>,
    /// A `local` read is refused if the node lags by more than 2 s.
    #[serde(default)]
    pub consistency: Consistency,
}

impl CheckoutLookup {
    pub fn new(cart: ReservationId, names: Vec<Uuid>, consistency: Consistency) -> Self {
        Self {
            cart,
            names,
            consistency,
        }
    }
}

/// A hold or a sale that an earlier command has made.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct CartReservation {
    pub id: ReservationId,
    pub state: ReservationState,
    #[schema(value_type = Vec<(String, u64)>)]
    pub units: Vec<(Sku, u64)>,
    /// Until it is acknowledged, released or expired.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub memo: Option<Memo>,
    /// Missing if another command than a checkout has made it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub terms: Option<Terms>,
}

impl CartReservation {
    pub fn new(id: ReservationId, state: ReservationState, units: Vec<(Sku, u64)>) -> Self {
        Self {
            id,
            state,
            units,
            memo: None,
            terms: None,
        }
    }

    pub fn is_sold(&self) -> bool {
        matches!(
            self.state,
            ReservationState::Confirmed | ReservationState::Acknowledged
        )
    }

    pub fn is_held(&self) -> bool {
        self.state == ReservationState::Reserved
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum CheckoutDecision {
    /// This command has held or sold the lines under this id.
    Made(ReservationId),
    /// The key's reservation, or else the cart's sale or hold. Compare its terms.
    Found(CartReservation),
    /// The key's reservation is older than 48 hours.
    Forgotten(ReservationId),
    /// Too few units. Final for the key; a repeat gets the first five lines.
    Short(Vec<OutcomeLine>),
    /// The cart can never be bought. It may go on under the successor of this id.
    Closed(ReservationId),
    /// A later confirmation of the cart has come first. Final for the key.
    GivenUp,
    /// Nothing was bought, and the same key can still buy.
    Nothing,
    /// A later attempt may have been refused, or the inventory is full. Repeat the request.
    Stale,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct CheckoutOutcome {
    pub decision: CheckoutDecision,
    /// The terms with which the key got this result, if an earlier command has decided it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key_terms: Option<Terms>,
    /// The hold that this command has ended. Void its payment.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ended: Option<ReservationId>,
}

impl From<CheckoutDecision> for CheckoutOutcome {
    fn from(decision: CheckoutDecision) -> Self {
        Self {
            decision,
            key_terms: None,
            ended: None,
        }
    }
}
