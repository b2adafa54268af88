//! The shop's commission on a sub-order.

use serde::{Deserialize, Serialize};
use storefront_types::{Currency, Money, SellerId};
use utoipa::ToSchema;

/// The commission that the owner agreed with a seller.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SellerTerms {
    /// `None`: each seller without terms of its own.
    pub seller: Option<SellerId>,
    /// Parts per million of what the shopper pays for a part.
    pub ppm: u32,
    /// Comes on top for each sub-order in this currency.
    pub fee: Option<Money>,
    /// The tax on the commission, in parts per million.
    pub tax_ppm: u32,
}

/// The terms at the time of a quote. An order keeps them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Commission {
    /// Parts per million of what the shopper pays for the sub-order.
    pub ppm: u32,
    /// In minor units of the quote's currency.
    pub fee: i64,
    /// The tax on the commission, in parts per million.
    pub tax_ppm: u32,
}

impl SellerTerms {
    pub(crate) fn commission(&self, currency: Currency) -> Commission {
        let fee = self.fee.filter(|fee| fee.currency() == currency);
        Commission {
            ppm: self.ppm,
            fee: fee.map_or(0, Money::amount),
            tax_ppm: self.tax_ppm,
        }
    }
}
