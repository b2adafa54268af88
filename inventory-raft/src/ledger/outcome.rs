//! The outcome of a command.

use inventory_api::{Allocation, CheckoutDecision, CheckoutOutcome, OutcomeCode};
use serde::{Deserialize, Serialize};
use storefront_types::Sku;

use super::{command::LogTime, few::Few};

/// One SKU of an outcome.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OutcomeLine {
    pub sku: Sku,
    /// The version of the SKU after the command, or 0 for an unknown SKU.
    pub version: u64,
    pub allocations: Few<Allocation>,
    /// Requested and available units, if there were too few. In a box, because the ledger stores
    /// millions of outcomes, and few have this.
    pub shortage: Option<Box<(u64, u64)>>,
}

impl From<&OutcomeLine> for inventory_api::OutcomeLine {
    fn from(line: &OutcomeLine) -> Self {
        Self {
            sku: line.sku.clone(),
            version: line.version,
            allocations: line.allocations.to_vec(),
            requested: line.shortage.as_ref().map(|shortage| shortage.0),
            available: line.shortage.as_ref().map(|shortage| shortage.1),
        }
    }
}

impl From<&inventory_api::OutcomeLine> for OutcomeLine {
    fn from(line: &inventory_api::OutcomeLine) -> Self {
        Self {
            sku: line.sku.clone(),
            version: line.version,
            allocations: line.allocations.iter().cloned().collect(),
            shortage: line.requested.zip(line.available).map(Box::new),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Outcome {
    pub code: OutcomeCode,
    pub lines: Few<OutcomeLine>,
    pub expires_at: Option<LogTime>,
    /// This is the stored outcome of an earlier command with the same id.
    pub replayed: bool,
    /// The outcome of a [`super::Command::Checkout`], whose `code` only says whether units were short.
    #[serde(skip)]
    pub checkout: Option<Box<CheckoutOutcome>>,
}

impl From<CheckoutOutcome> for Outcome {
    fn from(checkout: CheckoutOutcome) -> Self {
        let code = match checkout.decision {
            CheckoutDecision::Short(_) => OutcomeCode::InsufficientStock,
            _ => OutcomeCode::Ok,
        };
        Self {
            checkout: Some(Box::new(checkout)),
            ..Self::of(code)
        }
    }
}

impl Outcome {
    pub(crate) fn of(code: OutcomeCode) -> Self {
        Self {
            code,
            lines: Few::new(),
            expires_at: None,
            replayed: false,
            checkout: None,
        }
    }

    pub(crate) fn with_lines(code: OutcomeCode, lines: Few<OutcomeLine>) -> Self {
        Self {
            lines,
            ..Self::of(code)
        }
    }

    pub(crate) fn replay(self) -> Self {
        Self {
            replayed: true,
            ..self
        }
    }
}
