//! The result of a quote. All amounts are in minor units of its currency.

use catalog_api::Supply;
use orders_api::{DeliveryDays, DiscountReason, Id, PaymentMethod, PickUpPlace};
use serde::{Deserialize, Serialize};
use storefront_types::{Currency, SellerId, Sku};
use utoipa::ToSchema;

use crate::commission::Commission;

pub use orders_api::{Explanation, Subject};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Quote {
    pub currency: Currency,
    /// By SKU.
    pub lines: Vec<QuoteLine>,
    pub shipping: Shipping,
    /// Every method that delivers this cart, the cheapest first. Then the places where the shopper can
    /// pick it up.
    pub shipping_methods: Vec<Offer>,
    /// Missing if the market has no ways to pay of its own.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub ways_to_pay: Vec<WayOffer>,
    /// Missing if the shopper pays with the payment provider.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pay_later: Option<PayLater>,
    /// The goods at list prices.
    pub subtotal: i64,
    /// Includes the shipping discount.
    pub discount: i64,
    pub taxes: Vec<Tax>,
    pub tax: i64,
    /// Includes tax. Gift cards pay a part of it.
    pub total: i64,
    /// The payment of each card, in the order of payment.
    pub gift_cards: Vec<Deduction>,
    pub to_pay: i64,
    pub explain: Vec<Explanation>,
    /// Missing if all goods are the shop's own. The shop's sub-order comes first. Their totals and the fee
    /// of the way to pay add up to `total`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub parts: Vec<Part>,
}

/// What one seller, or the shop itself, delivers. Its lines are those whose SKUs name this seller.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = QuotePart)]
pub struct Part {
    /// Missing for the shop.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seller: Option<SellerId>,
    pub shipping: Shipping,
    /// The promised time of delivery.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub days: Option<DeliveryDays>,
    /// Every method that delivers this sub-order. Missing in a stored order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub shipping_methods: Vec<Offer>,
    /// The saving of each applied discount.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub discounts: Vec<Deduction>,
    pub taxes: Vec<Tax>,
    /// Goods and delivery, with tax.
    pub total: i64,
    /// Missing for the shop.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub commission: Option<Commission>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct QuoteLine {
    pub sku: Sku,
    pub quantity: u32,
    pub unit_price: i64,
    /// At the list price.
    pub subtotal: i64,
    /// Product discounts first, then order discounts, each by id. Empty in a stored order.
    pub discounts: Vec<Deduction>,
    /// After discounts.
    pub amount: i64,
    /// Parts per million.
    pub tax_ppm: u32,
    pub tax: i64,
    /// The price with tax.
    pub total: i64,
    /// Missing for counted goods.
    #[serde(default, skip_serializing_if = "Supply::is_counted")]
    pub supply: Supply,
}

/// The share of a price that one discount or gift card covers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = QuoteDeduction)]
pub struct Deduction {
    pub id: Id,
    pub amount: i64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Shipping {
    pub method: Id,
    pub price: i64,
    pub discount: i64,
    /// After the discount.
    pub amount: i64,
    pub tax: i64,
    /// With tax.
    pub total: i64,
    /// Where the shopper picks up the goods.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pick_up: Option<PickUpPlace>,
}

/// A way to pay and its fee.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WayOffer {
    pub way: PaymentMethod,
    pub fee: i64,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub text: String,
}

/// A payment without the payment provider, at the merchant's terms at that time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PayLater {
    pub way: PaymentMethod,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub text: String,
    /// See [`super::Terms::days`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub days: Option<u16>,
    pub fee: i64,
    pub tax: i64,
    /// The fee with tax.
    pub total: i64,
}

/// A shipping method and its price for this cart.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Offer {
    pub id: Id,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    pub price: i64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub days: Option<DeliveryDays>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pick_up: Option<PickUpPlace>,
}

/// The tax of all lines and shipping with one rate.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Tax {
    /// Parts per million.
    pub ppm: u32,
    /// The amount that is taxed, after discounts.
    pub base: i64,
    pub tax: i64,
}

impl Quote {
    /// What the order costs beside its goods, with tax: the delivery, and the fee of the way to pay.
    pub fn services(&self) -> i64 {
        self.shipping.total + self.pay_later.as_ref().map_or(0, |later| later.total)
    }

    /// Returns the part that an order stores. Refunds use its amounts, because a later quote could
    /// differ.
    ///
    /// `explain` still has the saving of each applied discount. The discounts of single lines are
    /// left out, because fifty discounts on fifty lines take more than the inventory accepts as an
    /// order's memo.
    #[must_use]
    pub fn into_stored(mut self) -> Self {
        self.shipping_methods.clear();
        self.ways_to_pay.clear();
        self.parts
            .iter_mut()
            .for_each(|sub_order| sub_order.shipping_methods.clear());
        self.lines
            .iter_mut()
            .for_each(|line| line.discounts.clear());
        self.explain
            .retain(|explanation| matches!(explanation.result, DiscountReason::Applied { .. }));
        self
    }
}
