//! Divides a cart into what each seller delivers, and adds the quotes of these sub-orders.

use std::collections::{BTreeMap, BTreeSet};

use orders_api::{DiscountReason, Id};
use storefront_types::SellerId;

use crate::{
    cart::{Cart, Method, ShippingRate},
    discount::Discount,
    quote::{Deduction, Explanation, Part, Quote, Shipping, Subject, Tax},
    shipping,
};

/// Stands for the delivery of a sub-order before the shopper has said where it goes.
const NOT_KNOWN_YET: &str = "not-known-yet";

/// Returns a cart for the shop's own goods, and one for those of each seller. They have no gift cards
/// and no way to pay, because the shopper pays once for all.
pub(crate) fn divide(cart: &Cart) -> Vec<Cart> {
    let owners: BTreeSet<Option<SellerId>> =
        cart.lines.iter().map(|line| line.sku.seller()).collect();
    let mut parts: Vec<Cart> = Vec::new();
    for owner in &owners {
        let lines = cart.lines.iter().filter(|line| line.sku.seller() == *owner);
        // The first sub-order also says why the codes of absent sellers save nothing.
        let is_asked = |discount: &&Discount| {
            let is_absent = discount.code.is_some() && !owners.contains(&discount.seller);
            discount.seller == *owner || (is_absent && parts.is_empty())
        };
        let mut sub_order = Cart {
            lines: lines.cloned().collect(),
            shipping_methods: methods(cart, owner.as_ref()),
            shipping_method: None,
            discounts: cart.discounts.iter().filter(is_asked).cloned().collect(),
            gift_cards: Vec::new(),
            payment: None,
            ..cart.clone()
        };
        let is_first_parcel = sub_order.needs_shipping() && !parts.iter().any(Cart::needs_shipping);
        let named = owner.as_ref().and_then(|id| cart.seller_methods.get(id));
        let unnamed = cart.shipping_method.as_ref().filter(|_| is_first_parcel);
        sub_order.shipping_method = named.or(unnamed).cloned();
        if cart.is_estimate && !shipping::is_deliverable(&sub_order) {
            sub_order.shipping_methods.extend(not_known_yet());
        }
        parts.push(sub_order);
    }
    parts
}

/// A seller without methods of its own uses those of the shop. Nobody picks up such an order,
/// because its goods are at several places.
fn methods(cart: &Cart, owner: Option<&SellerId>) -> Vec<Method> {
    let of = |owner: Option<&SellerId>| -> Vec<Method> {
        let methods = cart.shipping_methods.iter();
        methods
            .filter(|method| method.seller.as_ref() == owner && method.pick_up.is_none())
            .cloned()
            .collect()
    };
    let own = of(owner);
    if own.is_empty() { of(None) } else { own }
}

fn not_known_yet() -> Option<Method> {
    Some(Method {
        locations: Vec::new(),
        id: Id::try_from(NOT_KNOWN_YET.to_owned()).ok()?,
        name: None,
        seller: None,
        currency: None,
        zones: Vec::new(),
        rates: vec![ShippingRate {
            price: 0,
            up_to_g: None,
            from_subtotal: 0,
        }],
        days: None,
        pick_up: None,
    })
}

/// Returns the sellers who have no method that delivers their sub-order of the cart.
pub fn sellers_without_delivery(cart: &Cart) -> Vec<SellerId> {
    let parts = divide(cart);
    let stuck = parts
        .iter()
        .filter(|sub_order| !shipping::is_deliverable(sub_order));
    stuck.filter_map(Cart::seller).collect()
}

/// Adds the quotes of the sub-orders. The shopper still has to pay all of the result. Its shipping method
/// and its offers are those of the first sub-order with a parcel.
pub(crate) fn add(cart: &Cart, parts: &[(Cart, Quote)]) -> Option<Quote> {
    let with_parcel = parts
        .iter()
        .find(|(sub_order, _)| sub_order.needs_shipping());
    let (_, first) = with_parcel.or(parts.first())?;
    let quotes = || parts.iter().map(|(_, quote)| quote);
    let sum = |amount: fn(&Quote) -> i64| quotes().map(amount).sum::<i64>();
    let mut lines: Vec<_> = quotes().flat_map(|quote| quote.lines.clone()).collect();
    lines.sort_unstable_by(|a, b| a.sku.cmp(&b.sku));
    Some(Quote {
        currency: cart.market.currency,
        lines,
        shipping: Shipping {
            method: first.shipping.method.clone(),
            price: sum(|quote| quote.shipping.price),
            discount: sum(|quote| quote.shipping.discount),
            amount: sum(|quote| quote.shipping.amount),
            tax: sum(|quote| quote.shipping.tax),
            total: sum(|quote| quote.shipping.total),
            pick_up: None,
        },
        shipping_methods: first.shipping_methods.clone(),
        ways_to_pay: Vec::new(),
        pay_later: None,
        subtotal: sum(|quote| quote.subtotal),
        discount: sum(|quote| quote.discount),
        taxes: add_taxes(quotes().flat_map(|quote| &quote.taxes), [].iter()),
        tax: sum(|quote| quote.tax),
        total: sum(|quote| quote.total),
        gift_cards: Vec::new(),
        to_pay: sum(|quote| quote.total),
        explain: explain(parts),
        parts: parts
            .iter()
            .map(|(sub_order, quote)| summary(sub_order, quote))
            .collect(),
    })
}

/// Adds some rows of taxes and subtracts others, rate by rate.
pub(crate) fn add_taxes<'a>(
    plus: impl Iterator<Item = &'a Tax>,
    minus: impl Iterator<Item = &'a Tax>,
) -> Vec<Tax> {
    let mut rates: BTreeMap<u32, (i64, i64)> = BTreeMap::new();
    let plus = plus.map(|row| (row, 1));
    for (row, sign) in plus.chain(minus.map(|row| (row, -1))) {
        let (base, tax) = rates.entry(row.ppm).or_default();
        *base += sign * row.base;
        *tax += sign * row.tax;
    }
    let rows = rates.into_iter().filter(|(_, (base, _))| *base > 0);
    rows.map(|(ppm, (base, tax))| Tax { ppm, base, tax })
        .collect()
}

/// A code is unknown only if no sub-order knows it.
fn explain(parts: &[(Cart, Quote)]) -> Vec<Explanation> {
    let is_true = |why: &&Explanation| {
        let mut quotes = parts.iter();
        matches!(why.subject, Subject::Discount(_))
            || quotes.all(|(_, quote)| quote.explain.contains(why))
    };
    let all = parts.iter().flat_map(|(_, quote)| &quote.explain);
    let mut explain: Vec<Explanation> = all.filter(is_true).cloned().collect();
    explain.sort_unstable_by(|a, b| a.subject.cmp(&b.subject));
    explain.dedup();
    explain
}

fn summary(sub_order: &Cart, quote: &Quote) -> Part {
    let seller = sub_order.seller();
    let commission = |seller| {
        sub_order
            .commissions
            .get(seller)
            .copied()
            .unwrap_or_default()
    };
    let mut offers = quote.shipping_methods.iter();
    let chosen = offers.find(|offer| offer.id == quote.shipping.method);
    let applied = |why: &Explanation| match (&why.subject, &why.result) {
        (Subject::Discount(id), DiscountReason::Applied { saved }) => Some(Deduction {
            id: id.clone(),
            amount: *saved,
        }),
        _ => None,
    };
    Part {
        commission: seller.as_ref().map(commission),
        seller,
        shipping: quote.shipping.clone(),
        days: chosen.and_then(|offer| offer.days),
        shipping_methods: quote.shipping_methods.clone(),
        discounts: quote.explain.iter().filter_map(applied).collect(),
        taxes: quote.taxes.clone(),
        total: quote.total,
    }
}

impl Quote {
    /// The shipping method of each seller.
    pub fn seller_methods(&self) -> BTreeMap<SellerId, Id> {
        let chosen =
            |sub_order: &Part| Some((sub_order.seller.clone()?, sub_order.shipping.method.clone()));
        self.parts.iter().filter_map(chosen).collect()
    }

    /// The sub-order of a seller, or that of the shop, as if it were a whole order that no gift card pays.
    /// The fee of the way to pay belongs to the shop, also if the shop delivers nothing.
    pub fn of_part(&self, seller: Option<&SellerId>) -> Option<Self> {
        if self.parts.is_empty() {
            return seller.is_none().then(|| self.clone());
        }
        let is_meant = |sub_order: &&Part| sub_order.seller.as_ref() == seller;
        let sub_order = self.parts.iter().find(is_meant);
        let pay_later = self.pay_later.clone().map(|mut later| {
            if seller.is_some() {
                later.fee = 0;
                later.tax = 0;
                later.total = 0;
            }
            later
        });
        let fee = pay_later.as_ref().map_or(0, |later| later.total);
        if sub_order.is_none() && fee == 0 {
            return None;
        }
        let lines = self.lines.iter();
        let lines = lines.filter(|line| line.sku.seller().as_ref() == seller);
        let lines: Vec<_> = lines.cloned().collect();
        let others = self.parts.iter().filter(|sub_order| !is_meant(sub_order));
        let taxes = match sub_order {
            Some(sub_order) if seller.is_some() => sub_order.taxes.clone(),
            _ => add_taxes(self.taxes.iter(), others.flat_map(|other| &other.taxes)),
        };
        let discounts = || sub_order.iter().flat_map(|sub_order| &sub_order.discounts);
        let applied = |discount: &Deduction| Explanation {
            subject: Subject::Discount(discount.id.clone()),
            result: DiscountReason::Applied {
                saved: discount.amount,
            },
        };
        let nothing = || Shipping {
            price: 0,
            discount: 0,
            amount: 0,
            tax: 0,
            total: 0,
            ..self.shipping.clone()
        };
        let total = sub_order.map_or(0, |sub_order| sub_order.total) + fee;
        Some(Self {
            currency: self.currency,
            subtotal: lines.iter().map(|line| line.subtotal).sum(),
            lines,
            shipping: sub_order.map_or_else(nothing, |sub_order| sub_order.shipping.clone()),
            shipping_methods: Vec::new(),
            ways_to_pay: Vec::new(),
            pay_later,
            discount: discounts().map(|discount| discount.amount).sum(),
            tax: taxes.iter().map(|row| row.tax).sum(),
            taxes,
            total,
            gift_cards: Vec::new(),
            to_pay: total,
            explain: discounts().map(applied).collect(),
            parts: sub_order.into_iter().cloned().collect(),
        })
    }
}
