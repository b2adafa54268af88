//! The sums of a line and of a whole cart. All other entries add up to `total`.

use orders_api::{Cost, NO_SHIPPING};
use serde_json::{Value, json};
use storefront_types::Sku;

use crate::voice::{Phrase, Voice};

/// A line with its price. Amounts are in minor units.
#[derive(Clone, Debug)]
pub(crate) struct Row {
    pub(crate) sku: Sku,
    pub(crate) title: String,
    pub(crate) quantity: u32,
    pub(crate) unit_price: i64,
    /// What discounts on products take off.
    pub(crate) saved: i64,
}

impl Row {
    fn subtotal(&self) -> i64 {
        self.unit_price * i64::from(self.quantity)
    }

    pub(crate) fn totals(&self) -> Vec<Value> {
        let entry = |kind: &str, amount: i64| json!({"type": kind, "amount": amount});
        let mut totals = vec![entry("subtotal", self.subtotal())];
        if self.saved > 0 {
            totals.push(entry("items_discount", -self.saved));
        }
        totals.push(entry("total", self.subtotal() - self.saved));
        totals
    }
}

fn entry(kind: &str, phrase: Phrase<'_>, amount: i64, voice: &dyn Voice) -> Value {
    json!({"type": kind, "display_text": voice.say(phrase), "amount": amount})
}

fn saved(rows: &[Row]) -> i64 {
    rows.iter().map(|row| row.saved).sum()
}

fn subtotal(rows: &[Row]) -> i64 {
    rows.iter().map(Row::subtotal).sum()
}

fn of_rows(rows: &[Row], voice: &dyn Voice) -> Vec<Value> {
    let mut totals = vec![entry("subtotal", Phrase::Subtotal, subtotal(rows), voice)];
    let saved = saved(rows);
    if saved > 0 {
        totals.push(entry(
            "items_discount",
            Phrase::Discount(None),
            -saved,
            voice,
        ));
    }
    totals
}

/// An estimate without shipping and tax. `on_order` is what discounts take off the sum of the rows.
pub(crate) fn of_goods(rows: &[Row], on_order: i64, voice: &dyn Voice) -> Vec<Value> {
    let mut totals = of_rows(rows, voice);
    if on_order > 0 {
        totals.push(entry("discount", Phrase::Discount(None), -on_order, voice));
    }
    let total = subtotal(rows) - saved(rows) - on_order;
    totals.push(entry("total", Phrase::Estimate, total, voice));
    totals
}

/// The total is exact only if the address is known.
pub(crate) fn of_cost(rows: &[Row], cost: &Cost, is_exact: bool, voice: &dyn Voice) -> Vec<Value> {
    let mut totals = of_rows(rows, voice);
    let mut add = |kind: &str, phrase: Phrase<'_>, amount: i64| {
        totals.push(entry(kind, phrase, amount, voice));
    };
    let saved = saved(rows);
    if cost.shipping_method != NO_SHIPPING {
        add("fulfillment", Phrase::Delivery, cost.shipping.amount());
    }
    let discounts = cost.discounts.iter();
    let discounts: i64 = discounts.map(|discount| discount.amount.amount()).sum();
    if discounts > saved {
        add("discount", Phrase::Discount(None), saved - discounts);
    }
    if let Some(fee) = &cost.fee {
        add("fee", Phrase::Fee(fee.way), fee.amount.amount());
    }
    let tax = Some(cost.tax).filter(|tax| tax.amount() > 0);
    if let Some(tax) = tax.filter(|_| !cost.tax_included) {
        add("tax", Phrase::Tax, tax.amount());
    }
    let phrase = match is_exact {
        true => Phrase::Total(tax.filter(|_| cost.tax_included)),
        false => Phrase::Estimate,
    };
    add("total", phrase, cost.total.amount());
    totals
}
