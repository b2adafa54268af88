//! What an invoice or a credit note says, as PostgreSQL keeps it after the order is gone. Pure.
//!
//! Amounts are in minor units. Article 226 of Directive 2006/112/EC lists what an invoice needs.

use std::collections::BTreeMap;

use catalog_api::Supply;
use orders_api::{NO_SHIPPING, RefundItem, RefundRow};
use orders_pricing::refund;
use orders_records::{Credit, OrderAggregate, OrderState, share};
use serde::{Deserialize, Serialize};
use storefront_types::{Currency, SellerId, Sku};
use time::OffsetDateTime;

use super::{particulars::Particulars, style::Style};

/// A million parts are the whole.
const WHOLE: i64 = 1_000_000;

/// Fields are only added, and each new one has a default.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Content {
    /// The language of the purchase, such as `de`.
    pub(crate) language: String,
    /// The seller's zone, such as `Europe/Berlin`. The dates are those of its clocks.
    pub(crate) time_zone: String,
    pub(crate) seller: Seller,
    pub(crate) currency: Currency,
    #[serde(with = "time::serde::rfc3339")]
    pub(crate) ordered_at: OffsetDateTime,
    /// `None` if a parcel left before the money arrived.
    #[serde(
        default,
        with = "time::serde::rfc3339::option",
        skip_serializing_if = "Option::is_none"
    )]
    pub(crate) paid_at: Option<OffsetDateTime>,
    #[serde(
        default,
        with = "time::serde::rfc3339::option",
        skip_serializing_if = "Option::is_none"
    )]
    pub(crate) shipped_at: Option<OffsetDateTime>,
    pub(crate) rows: Vec<Row>,
    pub(crate) taxes: Vec<Taxed>,
    /// With tax.
    pub(crate) total: i64,
    /// Gift cards paid this part of the total.
    #[serde(default)]
    pub(crate) by_gift_card: i64,
    /// The price of sold or refunded gift cards. They are no sales until they pay for something
    /// (Directive 2006/112/EC, Article 30b).
    #[serde(default)]
    pub(crate) for_gift_cards: i64,
    /// The country in which the buyer picks up the goods, and pays their tax.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) picked_up_in: Option<String>,
    /// How the buyer is to pay, in the merchant's words, if the money did not arrive yet.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub(crate) terms: String,
    /// The document is that of another company that sells in the shop.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) on_behalf: Option<OnBehalf>,
    /// The shop invoices its commission for the month that begins at `ordered_at`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) commission: Option<CommissionOf>,
    /// The buyer's address has the layout of its country. Older documents keep the default layout,
    /// because an issued document never changes.
    #[serde(default)]
    pub(crate) has_country_layout: bool,
    #[serde(default)]
    pub(crate) particulars: Particulars,
}

/// Article 220 of the directive lets a third party issue a seller's invoice.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct OnBehalf {
    pub(crate) of: SellerId,
    /// The name of the shop's business.
    pub(crate) by: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct CommissionOf {
    pub(crate) seller: SellerId,
    pub(crate) tax_number: String,
    /// The seller owes the tax in the own country (Article 196).
    pub(crate) is_reverse_charge: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Seller {
    pub(crate) name: String,
    /// In lines.
    pub(crate) address: String,
    /// Such as `DE`. Empty in older documents.
    pub(crate) country: String,
    pub(crate) tax_number: String,
    /// In lines.
    pub(crate) contact: String,
    /// The URL of the shop's logo, and its color. Documents of sellers have neither.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) logo: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) color: Option<String>,
    /// `None` in older documents, and in a shop that has not named its country.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) style: Option<Style>,
}

impl Seller {
    /// The text of the column `seller`.
    pub(super) fn in_lines(&self) -> String {
        format!("{}\n{}", self.name, self.address)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Row {
    #[serde(flatten)]
    pub(crate) what: What,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) quantity: Option<u32>,
    /// The list price of one unit without tax, in hundredths of a minor unit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) unit_price: Option<i64>,
    /// Without tax.
    #[serde(default)]
    pub(crate) discount: i64,
    /// Without tax, after the discount.
    pub(crate) net: i64,
    pub(crate) tax: i64,
    /// Parts per million. `None` if the row has amounts with several rates.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) ppm: Option<u32>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "what", rename_all = "snake_case")]
pub(crate) enum What {
    Goods {
        sku: Sku,
        title: String,
    },
    Shipping {
        /// The name of the method.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        name: Option<String>,
    },
    /// For the payment method.
    Fee,
    /// Amounts that the merchant gave back, if no row of goods has them.
    Reduction,
    /// An earlier credit note has this part.
    CreditedBefore,
    /// What the shop keeps of a seller's sales.
    Commission,
}

/// Amounts with one tax rate.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Taxed {
    /// Parts per million.
    pub(crate) ppm: u32,
    pub(crate) net: i64,
    pub(crate) tax: i64,
}

/// What a document takes from the shop when it is issued.
#[derive(Clone, Debug)]
pub(super) struct Issuer {
    pub(super) language: String,
    pub(super) time_zone: String,
    pub(super) seller: Seller,
    /// The title of each line in the language.
    pub(super) titles: Vec<String>,
    /// The time of the payment, the first parcel or the refund.
    pub(super) taxed_at: OffsetDateTime,
    pub(super) on_behalf: Option<OnBehalf>,
    pub(super) timing: Timing,
}

/// What happened to the whole order before its invoice. The invoices of all sub-orders are due together.
#[derive(Clone, Copy, Debug)]
pub(super) struct Timing {
    /// The money arrived before the first parcel left.
    is_paid_first: bool,
    /// The last version of the order that cancelled units before the invoice.
    cancelled_until: i32,
}

/// Digital goods leave with the payment, and say nothing about the other goods.
fn first_parcel(order: &OrderAggregate) -> Option<OffsetDateTime> {
    let mut parcels = order.state.parcels.iter();
    let first = parcels.find(|parcel| parcel.carrier != NO_SHIPPING);
    first.map(|parcel| parcel.shipped_at)
}

impl Timing {
    pub(super) fn of(order: &OrderAggregate, taxed_at: OffsetDateTime) -> Self {
        let mut credits = order.credits.iter();
        let earlier = credits.rfind(|credit| credit.is_before_invoice());
        Self {
            is_paid_first: first_parcel(order).is_none_or(|shipped_at| taxed_at < shipped_at),
            cancelled_until: earlier.map_or(0, |credit| credit.version),
        }
    }
}

impl Content {
    pub(super) fn tax(&self) -> i64 {
        self.taxes.iter().map(|taxed| taxed.tax).sum()
    }

    /// The amounts for each tax rate, the lowest first, without sold gift cards.
    pub(crate) fn sales(&self) -> impl Iterator<Item = Taxed> {
        let untaxed = self.taxes.iter().find(|taxed| taxed.ppm == 0);
        let mut untaxed = untaxed.copied().unwrap_or_default();
        untaxed.net -= self.for_gift_cards;
        let taxed = self.taxes.iter().filter(|taxed| taxed.ppm > 0);
        std::iter::once(untaxed).chain(taxed.copied())
    }

    /// Without tax.
    pub(crate) fn shipping(&self) -> i64 {
        let rows = self.rows.iter();
        let shipping = rows.filter(|row| matches!(row.what, What::Shipping { .. }));
        shipping.map(|row| row.net).sum()
    }

    fn new(order: &OrderAggregate, issuer: &Issuer, rows: Vec<Row>, taxes: Vec<Taxed>) -> Self {
        let quote = &order.priced.quote;
        let is_card = |row: &&Row| {
            let What::Goods { sku, .. } = &row.what else {
                return false;
            };
            let mut lines = quote.lines.iter();
            lines.any(|line| line.sku == *sku && line.supply == Supply::GiftCard)
        };
        let pick_up = quote.shipping.pick_up.as_ref();
        Self {
            language: issuer.language.clone(),
            time_zone: issuer.time_zone.clone(),
            has_country_layout: true,
            particulars: Particulars::default(),
            seller: issuer.seller.clone(),
            currency: quote.currency,
            ordered_at: order.placed_at,
            paid_at: issuer.timing.is_paid_first.then_some(issuer.taxed_at),
            shipped_at: first_parcel(order),
            total: taxes.iter().map(|taxed| taxed.net + taxed.tax).sum(),
            by_gift_card: 0,
            for_gift_cards: rows.iter().filter(is_card).map(|row| row.net).sum(),
            picked_up_in: pick_up.map(|place| place.address.country.clone()),
            terms: String::new(),
            on_behalf: issuer.on_behalf.clone(),
            commission: None,
            rows,
            taxes: taxes
                .into_iter()
                .filter(|taxed| taxed.net != 0 || taxed.tax != 0)
                .collect(),
        }
    }

    /// The invoice of an order, without the units that were cancelled before it.
    pub(super) fn invoice(order: &OrderAggregate, issuer: &Issuer) -> Self {
        let priced = &order.priced;
        let quote = &priced.quote;
        let without_tax = |amount: i64, ppm: u32| match priced.tax_included {
            true => share(amount, WHOLE, WHOLE + i64::from(ppm)),
            false => amount,
        };
        let placed = OrderState::placed(priced);
        let mut credits = order.credits.iter();
        let earlier = credits.rfind(|credit| credit.version <= issuer.timing.cancelled_until);
        let state = earlier.map_or(&placed, |credit| &credit.after);
        let mut rows = Vec::new();
        for ((line, title), units) in quote.lines.iter().zip(&issuer.titles).zip(&state.lines) {
            let quantity = line.quantity - units.refunded;
            if quantity == 0 {
                continue;
            }
            let left = |amount: i64| {
                amount - refund(amount, line.quantity, 0, units.refunded).unwrap_or(0)
            };
            let tax = left(line.tax);
            let net = left(line.total) - tax;
            let is_reduced = line.amount < line.subtotal;
            // Without a discount, the units then add up to the net amount exactly.
            let unit_price = match is_reduced {
                true => without_tax(line.unit_price * 100, line.tax_ppm),
                false => share(net, 100, quantity.into()),
            };
            let discount = match is_reduced {
                true => without_tax(left(line.subtotal), line.tax_ppm) - net,
                false => 0,
            };
            rows.push(Row {
                what: What::Goods {
                    sku: line.sku.clone(),
                    title: title.clone(),
                },
                quantity: Some(quantity),
                unit_price: Some(unit_price),
                discount,
                net,
                tax,
                ppm: Some(line.tax_ppm),
            });
        }
        let only_rate = match &quote.taxes[..] {
            [only] => Some(only.ppm),
            _ => None,
        };
        let service = |what, total: i64, tax: i64| Row {
            what,
            quantity: None,
            unit_price: None,
            discount: 0,
            net: total - tax,
            tax,
            ppm: only_rate,
        };
        let shipping = &quote.shipping;
        // All goods of a sub-order can be cancelled before the invoice.
        if shipping.price > 0 && !state.is_shipping_refunded() {
            let name = priced.only_method_name();
            rows.push(service(
                What::Shipping { name },
                shipping.total,
                shipping.tax,
            ));
        }
        let charges = || state.charges.iter();
        let has_fee =
            charges().any(|charge| charge.item == RefundItem::Fee && charge.left.amount > 0);
        if let Some(later) = quote.pay_later.as_ref().filter(|_| has_fee) {
            rows.push(service(What::Fee, later.total, later.tax));
        }
        let taxes =
            by_rate(charges().map(|charge| (charge.ppm, charge.left.amount, charge.left.tax)));
        let (total, tax) = beyond(&rows, &taxes);
        if total != 0 {
            rows.push(service(What::Reduction, total, tax));
        }
        let sold_cards = charges().filter(|charge| charge.is_gift_card);
        let new = Self::new(order, issuer, rows, taxes);
        let unpaid = quote.pay_later.as_ref().filter(|_| new.paid_at.is_none());
        Self {
            // The rows of the taxes leave out what costs nothing.
            total: quote.total - state.refunded,
            // Gift cards get their money back first.
            by_gift_card: (quote.total - quote.to_pay - state.refunded).max(0),
            for_gift_cards: sold_cards
                .map(|charge| charge.left.amount - charge.left.tax)
                .sum(),
            terms: unpaid.map(|later| later.text.clone()).unwrap_or_default(),
            ..new
        }
    }

    /// The credit note of one refund. It has the amounts as they were decided.
    pub(super) fn credit_note(order: &OrderAggregate, credit: &Credit, issuer: &Issuer) -> Self {
        let lines = || order.priced.quote.lines.iter().zip(&issuer.titles);
        let row = |(row, ppm): (RefundRow, Option<u32>)| {
            let line = lines().find(|(line, _)| row.sku.as_ref() == Some(&line.sku));
            let what = match line {
                _ if row.amount < 0 => What::CreditedBefore,
                Some((line, title)) => What::Goods {
                    sku: line.sku.clone(),
                    title: title.clone(),
                },
                None if row.item == RefundItem::Fee => What::Fee,
                None => What::Shipping {
                    name: order.priced.only_method_name(),
                },
            };
            Row {
                what,
                quantity: Some(row.quantity).filter(|units| *units > 0),
                unit_price: None,
                discount: 0,
                net: row.amount - row.tax,
                tax: row.tax,
                ppm,
            }
        };
        let refund = credit.breakdown();
        let rows = refund.items().into_iter().map(row).collect();
        let taxes = by_rate(
            refund
                .rows
                .iter()
                .map(|row| (row.tax_ppm, row.amount, row.tax)),
        );
        Self::new(order, issuer, rows, taxes)
    }
}

/// Adds up rates, amounts with tax, and their taxes.
fn by_rate(parts: impl Iterator<Item = (u32, i64, i64)>) -> Vec<Taxed> {
    let mut rates: BTreeMap<u32, Taxed> = BTreeMap::new();
    for (ppm, amount, tax) in parts {
        let sum = rates.entry(ppm).or_default();
        sum.ppm = ppm;
        sum.net += amount - tax;
        sum.tax += tax;
    }
    rates.into_values().collect()
}

/// The total and the tax that `taxes` have beyond the rows.
fn beyond(rows: &[Row], taxes: &[Taxed]) -> (i64, i64) {
    let net = taxes.iter().map(|taxed| taxed.net).sum::<i64>()
        - rows.iter().map(|row| row.net).sum::<i64>();
    let tax = taxes.iter().map(|taxed| taxed.tax).sum::<i64>()
        - rows.iter().map(|row| row.tax).sum::<i64>();
    (net + tax, tax)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn net_prices_add_up() {
        // Two lamps for 20.00 with 19 %: 33.61 without tax.
        assert_eq!(share(3_361, 100, 2), 168_050);
        assert_eq!(share(2_000 * 100, WHOLE, WHOLE + 190_000), 168_067);
    }
}
