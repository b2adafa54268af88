//! The totals in the response of `POST /admin/v1/quotes`, for clients without the pricing engine.

use serde::{Deserialize, Deserializer};
use storefront_types::Currency;

use crate::Explanation;

#[derive(Clone, Debug, Deserialize)]
pub struct QuotePreview {
    /// With the saved discounts.
    pub saved: QuoteTotals,
    /// With the draft discount of the request, too.
    pub draft: Option<QuoteTotals>,
}

/// Amounts are in minor units.
#[derive(Clone, Debug, Deserialize)]
pub struct QuoteTotals {
    pub currency: Currency,
    pub subtotal: i64,
    pub discount: i64,
    pub shipping: QuotedShipping,
    pub total: i64,
    pub to_pay: i64,
    /// Omits the reasons that only a newer `orders` knows.
    #[serde(deserialize_with = "known_reasons")]
    pub explain: Vec<Explanation>,
}

#[derive(Clone, Copy, Debug, Deserialize)]
pub struct QuotedShipping {
    pub price: i64,
}

fn known_reasons<'de, D: Deserializer<'de>>(from: D) -> Result<Vec<Explanation>, D::Error> {
    let reasons = Vec::<serde_json::Value>::deserialize(from)?;
    Ok(reasons.iter().flat_map(Explanation::deserialize).collect())
}
