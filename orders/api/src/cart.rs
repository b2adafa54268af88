//! Carts.

use serde::{Deserialize, Serialize};
use storefront_types::{Currency, Money, OrderId, Quantity, Sku};
use utoipa::ToSchema;

use crate::{Deduction, MAX_CART_SELLERS, PartGoods};

/// Maximum number of lines in a cart.
pub const MAX_CART_LINES: usize = 50;

/// Maximum quantity of one line.
pub const MAX_LINE_QUANTITY: u32 = 10_000;

/// `POST /v1/cart/add`: adds units to the cart.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CartRequest {
    pub sku: Sku,
    #[schema(value_type = u32, minimum = 1, maximum = 10_000)]
    pub quantity: Quantity,
    /// The currency in which the shopper saw the price. The whole cart changes to it if all of its
    /// products have such a price.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub currency: Option<Currency>,
}

/// `POST /v1/cart/update`: sets the quantity; 0 removes the line.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CartUpdateRequest {
    pub sku: Sku,
    #[schema(maximum = 10_000)]
    pub quantity: u32,
}

/// `POST /v1/cart/remove`: removes the whole line. It accepts a `quantity`, as the other calls do,
/// and ignores it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CartRemoveRequest {
    pub sku: Sku,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub quantity: Option<u32>,
}

/// Why a cart stays as it is: the member `reason` of the problem.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(rename_all = "snake_case")]
pub enum CartRefusal {
    #[error("a cart has at most {MAX_CART_LINES} lines; buy these first, or remove one")]
    TooManyLines,
    #[error("a line has at most {MAX_LINE_QUANTITY} units")]
    TooManyUnits,
    #[error("this SKU is not in the cart")]
    NotInCart,
    #[error("its price is in another currency than the cart; buy the cart first")]
    OtherCurrency,
    #[error(
        "a cart has goods of at most {MAX_CART_SELLERS} sellers; buy these first, or remove one"
    )]
    TooManySellers,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CartLine {
    pub sku: Sku,
    pub title: String,
    pub quantity: u32,
    pub unit_price: Money,
    /// Shoppers agree before the purchase that they cannot withdraw from it, or only until they open
    /// the goods.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub no_withdrawal: bool,
    /// The shop also sells units that it does not have yet.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub allows_backorder: bool,
    /// Units that are not in stock, and ship later. It is set wherever `changes` names missing stock.
    #[serde(default, skip_serializing_if = "crate::quote::is_zero")]
    pub backordered: u32,
}

/// A change since the cart was last shown, or a problem that prevents the checkout.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(tag = "change", rename_all = "snake_case")]
pub enum CartChange {
    /// The line has the new price, at which the shopper can now buy.
    PriceChanged {
        sku: Sku,
        title: String,
        from: Money,
        to: Money,
    },
    /// The stock is too low for the line, so a checkout would fail. The number can be slightly out
    /// of date.
    FewerAvailable {
        sku: Sku,
        title: String,
        wanted: u32,
        available: u64,
    },
    /// The shop no longer sells this SKU. `lines` does not contain it, and checkouts fail until the
    /// shopper removes it.
    SoldNoMore { sku: Sku, quantity: u32 },
    /// The cart has no `total`, and checkouts fail. The shopper must buy the items of each currency
    /// separately.
    MixedCurrencies { currencies: Vec<Currency> },
}

/// `GET /v1/cart`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Cart {
    /// Identifies the cart in a checkout. An empty cart has no id.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub id: Option<OrderId>,
    pub lines: Vec<CartLine>,
    /// Who sells which lines. Absent if all goods are the shop's own.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub parts: Vec<PartGoods>,
    /// Discounts on the goods.
    #[serde(default)]
    #[schema(required = true)]
    pub discounts: Vec<Deduction>,
    /// The codes that the shopper entered.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub codes: Vec<String>,
    /// The ids of the gift cards that the shopper entered. A quote says how much they pay.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub gift_cards: Vec<String>,
    /// The goods after discounts, without shipping. `null` for an empty cart.
    pub total: Option<Money>,
    /// Omitted if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub changes: Vec<CartChange>,
}
