//! A month of the shop for its tax adviser, and the sales of a period.

use serde::{Deserialize, Serialize};
use storefront_types::{Money, Sku};
use utoipa::ToSchema;

/// `GET /admin/v1/accounting`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AccountingMonth {
    /// Such as `2026-12`.
    pub month: String,
    /// The month begins and ends on the clocks of this zone.
    pub time_zone: String,
    /// One for each currency.
    pub sums: Vec<AccountingSum>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AccountingSum {
    pub invoices: u64,
    pub credit_notes: u64,
    /// With tax, minus refunds.
    pub total: Money,
    /// Minus the tax of refunds.
    pub tax: Money,
    pub refunds: Money,
}

/// One row of `GET /admin/v1/sales/products`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SoldProduct {
    pub sku: Sku,
    pub title: String,
    /// Minus refunded units.
    pub units: i64,
    /// With tax, minus refunds.
    pub total: Money,
    /// The total of the time that the request compares.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub before: Option<Money>,
}

/// One row of `GET /admin/v1/sales/countries`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SoldToCountry {
    /// Such as `DE`. Empty if the invoices do not say it.
    pub country: String,
    pub orders: u64,
    pub refunds: Money,
    /// With tax, minus refunds.
    pub total: Money,
    /// The total of the time that the request compares.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub before: Option<Money>,
}

/// Most invoices and credit notes in one PDF, which take about 100 MB of memory. A larger month is
/// printed day by day.
pub const MAX_PRINTED_DOCUMENTS: u64 = 5_000;
