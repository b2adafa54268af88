//! What an exchange would refund and cost.

use serde::{Deserialize, Serialize};
use storefront_types::{Money, Sku};
use utoipa::ToSchema;

use crate::RefundPreview;

/// `POST /admin/v1/orders/{id}/exchanges/preview`: the refund of the returned units, and what its store
/// credit pays.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ExchangePreview {
    pub refund: RefundPreview,
    pub lines: Vec<ReplacementItem>,
    /// The price of the replacement, with tax and shipping.
    pub total: Money,
    /// What the customer pays with a payment link.
    pub to_pay: Money,
}

impl ExchangePreview {
    pub fn new(refund: RefundPreview, lines: Vec<ReplacementItem>, total: Money) -> Self {
        let to_pay = total.amount() - refund.breakdown.to_store_credit;
        Self {
            refund,
            lines,
            total,
            to_pay: Money::new(to_pay.max(0), total.currency()),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ReplacementItem {
    pub sku: Sku,
    pub title: String,
    pub quantity: u32,
    /// All units, with tax.
    pub total: Money,
    /// The shop has too few units now, so the replacement would wait.
    pub is_sold_out: bool,
}

impl ReplacementItem {
    pub const fn new(sku: Sku, title: String, quantity: u32, total: Money) -> Self {
        Self {
            sku,
            title,
            quantity,
            total,
            is_sold_out: false,
        }
    }
}
