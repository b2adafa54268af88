//! Refunds a payment at the provider.

use orders_api::RefundState;
use orders_payments::Refund;
use storefront_types::Money;

use crate::payment::settlement::{GivenBack, Settlement};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RefundDue {
    pub(crate) refund: Refund,
    /// The whole order was cancelled.
    pub(crate) is_whole: bool,
    /// The order counts as paid.
    pub(crate) is_paid: bool,
}

/// What became of a refund.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Outcome {
    Known(RefundState),
    /// Nothing went back, because the payment has only this much left.
    TooMuch {
        left: Money,
    },
}

#[derive(Clone)]
pub(crate) struct Refunds {
    pub(crate) settlement: Settlement,
}

impl Refunds {
    /// Voids or refunds a payment. Safe to repeat. `Pending`: the provider has the refund, and
    /// returns the money later. After an error, whose text is for operators, the recovery tries
    /// again.
    pub(crate) async fn void_or_refund(&self, due: &RefundDue) -> Result<Outcome, String> {
        let is_nothing = !due.is_whole && due.refund.amount.amount() == 0;
        if is_nothing {
            return Ok(Outcome::Known(RefundState::NothingTaken));
        }
        let given = match self.settlement.payments.are_taken() {
            true => {
                let given = self.settlement.give_back(&due.refund).await;
                given.map_err(|error| error.to_string())?
            }
            false => GivenBack::Nothing,
        };
        Ok(Outcome::Known(match given {
            GivenBack::TooMuch { left } => return Ok(Outcome::TooMuch { left }),
            // The provider has taken nothing. An operator marked the order as paid, so an operator
            // gives the money back.
            GivenBack::Nothing | GivenBack::Voided if due.is_paid => RefundState::ByHand,
            GivenBack::Voided | GivenBack::Refunded => RefundState::Done,
            GivenBack::Pending => RefundState::Pending,
            GivenBack::Failed => RefundState::ByHand,
            GivenBack::Nothing => RefundState::NothingTaken,
        }))
    }
}
