//! A quote with everything that a purchase at its price needs.

use std::collections::{BTreeMap, BTreeSet};

use orders_api::{
    Billing, Cost, Deduction, DiscountReason, Id, OrderPart, PartGoods, PaymentFee, PaymentMethod,
    PickUp,
};
use serde::{Deserialize, Serialize};
use storefront_types::{
    COUPON_PREFIX, GIFT_CARD_PREFIX, LocationId, Money, SellerId, ShopperId, Sku,
};
use time::OffsetDateTime;

use crate::{
    names::Names,
    quote::{Part, Quote, Subject},
};

/// Carts keep it for some minutes, and orders forever.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Priced {
    /// From [`Quote::into_stored`].
    pub quote: Quote,
    /// `false` means that the tax comes on top of the prices.
    pub tax_included: bool,
    /// One unit for each use of a limited discount, and minor units of gift cards. The purchase
    /// takes them out of the inventory with the goods.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub redeemed: Vec<(Sku, u32)>,
    /// The seller of each SKU that the shop does not sell itself.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub sellers: BTreeMap<Sku, String>,
    /// Goods whose purchase the shopper cannot withdraw from.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub no_withdrawal: BTreeSet<Sku>,
    /// Units that were not in stock at the time of the quote.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub backordered: BTreeMap<Sku, u32>,
    /// The language in which the shopper bought, such as `de`. Absent in older carts and orders.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub language: Option<String>,
    /// The shop's time zone, if the shopper pays later. The time to pay ends with a day in it. Older
    /// orders lack it, and keep the minute that their shoppers were told.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub time_zone: Option<String>,
    /// Whom the invoice names. Only orders have it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub billing: Option<Billing>,
    /// The platform that sent the shopper. It is the first tag of the order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub via: Option<String>,
    /// As they were at the time of the quote. Absent in older carts and orders.
    #[serde(default, skip_serializing_if = "Names::is_empty")]
    pub names: Names,
}

/// The inventory counts the remaining uses of a limited discount as stock of this SKU.
pub fn coupon_sku(discount: &Id) -> Option<Sku> {
    Sku::parse(&format!("{COUPON_PREFIX}{}", discount.as_str())).ok()
}

/// The inventory counts how often a customer uses a discount with this SKU. Without a discount, it
/// counts the first order.
pub fn customer_sku(discount: Option<&Id>, customer: ShopperId) -> Option<Sku> {
    let discount = discount.map_or("", Id::as_str);
    Sku::parse(&format!("{COUPON_PREFIX}{discount}:{customer}")).ok()
}

/// The discount of a [`customer_sku`]. Empty for the first order.
pub fn discount_of_customer_sku(sku: &Sku) -> Option<&str> {
    let (discount, _) = sku.as_str().strip_prefix(COUPON_PREFIX)?.split_once(':')?;
    Some(discount)
}

/// The inventory counts the balance of a gift card as stock of this SKU, in minor units.
pub fn gift_card_sku(card: &Id) -> Option<Sku> {
    Sku::parse(&format!("{GIFT_CARD_PREFIX}{}", card.as_str())).ok()
}

/// Coupons and gift cards have no warehouse. The inventory keeps their stock at this location.
pub fn virtual_location() -> Option<LocationId> {
    "virtual".parse().ok()
}

pub fn is_coupon(sku: &Sku) -> bool {
    sku.as_str().starts_with(COUPON_PREFIX)
}

/// The gift card whose balance is the stock of this SKU.
pub fn gift_card_of(sku: &Sku) -> Option<&str> {
    sku.as_str().strip_prefix(GIFT_CARD_PREFIX)
}

/// Returns whether a SKU is a coupon or gift card instead of goods.
pub fn is_redemption(sku: &Sku) -> bool {
    sku.is_redemption()
}

impl Priced {
    /// Returns whether this is the price of a test order.
    pub fn is_test(&self) -> bool {
        self.quote.lines.iter().all(|line| line.sku.is_test())
    }

    pub fn backordered_units(&self, sku: &Sku) -> u32 {
        self.backordered.get(sku).copied().unwrap_or_default()
    }

    fn money(&self, amount: i64) -> Money {
        Money::new(amount, self.quote.currency)
    }

    pub fn total(&self) -> Money {
        self.money(self.quote.total)
    }

    /// Returns whether the shopper gets some goods without a parcel.
    pub fn has_digital_goods(&self) -> bool {
        self.quote.lines.iter().any(|line| line.supply.is_digital())
    }

    /// The share of the total that gift cards do not pay.
    pub fn to_pay(&self) -> Money {
        self.money(self.quote.to_pay)
    }

    /// Where the shopper picks up the goods, and since when they wait there.
    pub fn pick_up(&self, ready_at: Option<OffsetDateTime>) -> Option<PickUp> {
        let place = self.quote.shipping.pick_up.clone()?;
        Some(PickUp { place, ready_at })
    }

    /// How the shopper pays, or would pay if the order cost anything.
    pub fn way_to_pay(&self) -> PaymentMethod {
        self.quote
            .pay_later
            .as_ref()
            .map_or(PaymentMethod::Online, |later| later.way)
    }

    /// The goods after their discounts, without shipping. A cart shows this sum.
    pub fn goods(&self) -> Money {
        self.money(self.quote.lines.iter().map(|line| line.amount).sum())
    }

    /// The sub-order of a seller, or that of the shop. See [`Quote::of_part`].
    pub fn of_part(&self, seller: Option<&SellerId>) -> Option<Self> {
        let mut sub_order = Self {
            quote: self.quote.of_part(seller)?,
            redeemed: Vec::new(),
            ..self.clone()
        };
        let is_own = |sku: &Sku| sku.seller().as_ref() == seller;
        sub_order.sellers.retain(|sku, _| is_own(sku));
        sub_order.no_withdrawal.retain(is_own);
        Some(sub_order)
    }

    /// The name of the shipping method, unless the price is for several parcels.
    pub fn only_method_name(&self) -> Option<String> {
        let name = self.names.of_method(&self.quote.shipping.method);
        name.filter(|_| self.quote.parts.len() <= 1)
    }

    /// The sub-orders as the API shows them.
    fn parts(&self) -> Vec<OrderPart> {
        let lines = self.quote.lines.iter();
        let goods = PartGoods::of(lines.map(|line| (&line.sku, self.sellers.get(&line.sku))));
        let shown = |(goods, sub_order): (PartGoods, &Part)| OrderPart {
            goods,
            shipping: self.money(sub_order.shipping.price),
            shipping_method: sub_order.shipping.method.as_str().to_owned(),
            shipping_method_name: self.names.of_method(&sub_order.shipping.method),
            days: sub_order.days,
            total: self.money(sub_order.total),
            shipping_methods: Vec::new(),
            status: None,
            due_at: None,
            return_address: String::new(),
        };
        goods
            .into_iter()
            .zip(&self.quote.parts)
            .map(shown)
            .collect()
    }

    pub fn cost(&self) -> Cost {
        let quote = &self.quote;
        let applied = quote.explain.iter().filter_map(|explanation| {
            match (&explanation.subject, &explanation.result) {
                (Subject::Discount(id), DiscountReason::Applied { saved }) => Some((id, *saved)),
                _ => None,
            }
        });
        let deduction = |id: &Id, name, amount| Deduction {
            id: id.as_str().to_owned(),
            name,
            amount: self.money(amount),
        };
        Cost {
            discounts: applied
                .map(|(id, saved)| deduction(id, self.names.of_discount(id), saved))
                .collect(),
            shipping: self.money(quote.shipping.price),
            shipping_method: quote.shipping.method.as_str().to_owned(),
            shipping_method_name: self.names.of_method(&quote.shipping.method),
            fee: quote
                .pay_later
                .as_ref()
                .filter(|later| later.fee > 0)
                .map(|later| PaymentFee {
                    way: later.way,
                    amount: self.money(later.fee),
                    tax: self.money(later.tax),
                }),
            tax: self.money(quote.tax),
            tax_included: self.tax_included,
            total: self.total(),
            gift_cards: quote
                .gift_cards
                .iter()
                .map(|card| deduction(&card.id, None, card.amount))
                .collect(),
            parts: self.parts(),
        }
    }
}
