//! The price of a cart with discounts, shipping and tax.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use storefront_types::{Country, Money, OrderId, SellerId, Sku};
use time::OffsetDateTime;
use utoipa::ToSchema;

use crate::{
    ConsumerRules, DiscountReason, OrderPart, PaymentFee, PaymentMethod, PaymentOffer,
    ShippingOffer,
};

/// The part of the price that a discount takes off or a gift card pays.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Deduction {
    /// The id of the discount or gift card.
    pub id: String,
    /// The name of a discount, if the merchant gave it one. An order keeps that of its purchase.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    pub amount: Money,
}

/// The price of an order or a quote. `total` is the goods at list prices plus `shipping` and `fee`,
/// minus `discounts`, plus `tax` if the prices do not include it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Cost {
    /// Includes a discount on shipping.
    pub discounts: Vec<Deduction>,
    /// Before its discount.
    pub shipping: Money,
    pub shipping_method: String,
    /// Absent if the merchant gave the method no name. An order keeps that of its purchase.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shipping_method_name: Option<String>,
    /// Absent if the way to pay costs nothing.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fee: Option<PaymentFee>,
    pub tax: Money,
    /// `false` means that the tax comes on top of the prices.
    pub tax_included: bool,
    pub total: Money,
    /// Gift cards pay a part of `total`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub gift_cards: Vec<Deduction>,
    /// Absent if all goods are the shop's own. Otherwise, `shipping` is the sum of all parts, and
    /// `shipping_method` is that of the first one with a parcel.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub parts: Vec<OrderPart>,
}

/// Where a quote delivers to. `country`, `region` and `postal_code` decide about tax and shipping.
/// The other fields of an address are allowed. Only a quote hook reads them, so a shop with one needs
/// the same address in the quote and in the checkout.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Destination {
    pub country: Country,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub region: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub line1: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub line2: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub city: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub postal_code: Option<String>,
}

/// `POST /v1/checkout/quote`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct QuoteRequest {
    pub delivery_address: Destination,
    /// One of `shipping_methods` of an earlier quote. By default, the cheapest one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shipping_method: Option<String>,
    /// For each seller, one of the `shipping_methods` of its part. By default, the cheapest one.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub seller_methods: BTreeMap<SellerId, String>,
    /// One of `ways_to_pay` of an earlier quote. By default, the payment provider, or the first way
    /// if the shop has none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub way_to_pay: Option<PaymentMethod>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct QuotedLine {
    pub sku: Sku,
    pub title: String,
    pub quantity: u32,
    /// The list price.
    pub unit_price: Money,
    /// The price of all units after discounts.
    pub amount: Money,
    /// Shoppers agree before the purchase that they cannot withdraw from it, or only until they open
    /// the goods.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub no_withdrawal: bool,
    /// Units that are not in stock, and ship later.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub backordered: u32,
}

pub(crate) fn is_zero(units: &u32) -> bool {
    *units == 0
}

/// The shipping method of an order with nothing but digital goods.
pub const NO_SHIPPING: &str = "electronic";

/// `GET /v1/delivery`: what the shop says about delivery before a cart exists.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = DeliveryWithReturns)]
pub struct Delivery {
    #[schema(value_type = String, min_length = 2, max_length = 2)]
    pub country: Country,
    /// The cheapest first. Heavy goods can cost more.
    pub methods: Vec<DeliveryMethod>,
    /// Where shoppers can pick up their orders.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub places: Vec<DeliveryMethod>,
    pub consumer_rules: ConsumerRules,
    /// The days after the delivery in which shoppers can request a return. Absent without a limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub return_days: Option<u16>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DeliveryMethod {
    #[serde(flatten)]
    pub offer: ShippingOffer,
    /// From this subtotal, the method is free.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub free_from: Option<Money>,
}

/// The price of a cart. The shop sells at this price until `valid_until`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CheckoutQuote {
    /// Send it with the checkout.
    pub quote_id: String,
    pub cart_id: OrderId,
    pub lines: Vec<QuotedLine>,
    /// The cheapest first, and then the places where the shopper can pick up the goods.
    pub shipping_methods: Vec<ShippingOffer>,
    /// Absent in a shop that takes payments only with its provider, or none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub ways_to_pay: Vec<PaymentOffer>,
    /// The way to pay that the price is for. Absent if `ways_to_pay` is absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub way_to_pay: Option<PaymentMethod>,
    #[serde(flatten)]
    pub cost: Cost,
    /// `total` minus gift cards.
    pub to_pay: Money,
    #[serde(with = "time::serde::rfc3339")]
    #[schema(value_type = String, format = DateTime)]
    pub valid_until: OffsetDateTime,
}

/// The response of `POST /v1/checkout/quote`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct QuoteResponse {
    #[serde(flatten)]
    pub quote: CheckoutQuote,
    /// The discount codes of the priced cart.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub codes: Option<Vec<String>>,
    /// The other `ways_to_pay` with which this cart costs the same.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub same_price: Vec<PaymentQuote>,
    /// Those of `codes` that do not lower this price. They stay in the cart.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unused_codes: Vec<UnusedCode>,
    #[serde(default)]
    pub rates_source: RatesSource,
}

/// Where the tax and shipping rates of a price come from: the quote `hook`, the shop's tables as a
/// `fallback` because the hook failed, or those of a `shop` without a hook.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum RatesSource {
    Hook,
    Fallback,
    #[default]
    Shop,
}

impl RatesSource {
    pub fn is_shop(&self) -> bool {
        *self == Self::Shop
    }
}

/// A code in the cart that saves nothing with this address and shipping method.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct UnusedCode {
    pub code: String,
    pub reason: DiscountReason,
    /// It is a code for free shipping.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_for_shipping: bool,
}

impl UnusedCode {
    pub fn new(code: String, reason: DiscountReason, is_for_shipping: bool) -> Self {
        Self {
            code,
            reason,
            is_for_shipping,
        }
    }
}

impl From<CheckoutQuote> for QuoteResponse {
    fn from(quote: CheckoutQuote) -> Self {
        Self {
            quote,
            codes: None,
            same_price: Vec::new(),
            unused_codes: Vec::new(),
            rates_source: RatesSource::Shop,
        }
    }
}

/// A quote with another way to pay. A checkout sends both fields. It gets `409` if the price has
/// changed, because only the quote that was asked for locks its price.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PaymentQuote {
    pub way_to_pay: PaymentMethod,
    pub quote_id: String,
}

impl PaymentQuote {
    pub fn new(way_to_pay: PaymentMethod, quote_id: String) -> Self {
        Self {
            way_to_pay,
            quote_id,
        }
    }
}

/// `POST /v1/cart/coupons`: the code of a discount or gift card.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CouponRequest {
    /// At most 64 characters. Upper and lower case are the same.
    #[schema(
        max_length = 64,
        pattern = r"^[^\x00-\x1f\x7f-\x9f]*[^\s\x00-\x1f\x7f-\x9f][^\x00-\x1f\x7f-\x9f]*$"
    )]
    pub code: String,
}
