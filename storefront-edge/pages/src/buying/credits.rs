//! The refunds of an order, row by row. Pure.

#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

use orders_api::{Order, RefundBreakdown, RefundItem, RefundRow, ReturnWindow, StoreCredit};
use serde::{Deserialize, Serialize};
use storefront_types::{Money, Sku};

/// An answer of `orders` about one order.
#[derive(Deserialize)]
pub(super) struct WithRefunds<T> {
    #[serde(flatten)]
    pub(super) answer: T,
    #[serde(flatten)]
    pub(super) after_sale: AfterSale,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct AfterSale {
    pub(super) refund_breakdowns: Vec<DecidedRefund>,
    pub(super) store_credit: Vec<StoreCredit>,
    pub(super) return_window: Option<ReturnWindow>,
}

#[derive(Deserialize)]
pub(super) struct DecidedRefund {
    at: String,
    breakdown: RefundBreakdown,
}

#[derive(Serialize)]
pub(super) struct Credit {
    at: String,
    items: Vec<Item>,
    total: Money,
    tax: Money,
    retained: Vec<Item>,
}

#[derive(Serialize)]
struct Item {
    kind: RefundItem,
    sku: Option<Sku>,
    /// As at the purchase. Only for a line.
    title: Option<String>,
    quantity: u32,
    amount: Money,
}

/// Shipping and fee have a row for each tax rate and seller, which shoppers see as one.
fn retained(breakdown: &RefundBreakdown) -> Vec<RefundRow> {
    let mut rows: Vec<RefundRow> = Vec::new();
    for row in breakdown.rows.iter().filter(|row| row.retained != 0) {
        match rows.last_mut() {
            Some(last) if last.item == row.item && last.sku == row.sku => {
                last.retained += row.retained;
            }
            _ => rows.push(row.clone()),
        }
    }
    rows
}

pub(super) fn credits(order: &Order, refunds: &[DecidedRefund]) -> Vec<Credit> {
    let money = |amount: i64| Money::new(amount, order.cost.total.currency());
    let item = |row: &RefundRow, amount: i64| {
        let mut lines = order.lines.iter();
        let line = lines.find(|line| row.sku.as_ref() == Some(&line.sku));
        Item {
            kind: row.item,
            sku: row.sku.clone(),
            title: line.map(|line| line.title.clone()),
            quantity: row.quantity,
            amount: money(amount),
        }
    };
    let credit = |refund: &DecidedRefund| {
        let given = refund.breakdown.items();
        let kept = retained(&refund.breakdown);
        Credit {
            at: refund.at.clone(),
            items: given.iter().map(|(row, _)| item(row, row.amount)).collect(),
            total: money(refund.breakdown.total()),
            tax: money(refund.breakdown.tax()),
            retained: kept.iter().map(|row| item(row, row.retained)).collect(),
        }
    };
    refunds.iter().map(credit).collect()
}
