//! Refunds a payment at the provider.

use std::time::Duration;

use orders_api::RefundState;
use orders_payments::{PaymentError, Refund};

use crate::payment::settlement::{GivenBack, Settlement, SettlementError};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RefundDue {
    pub(crate) refund: Refund,
    /// The whole order was cancelled.
    pub(crate) is_whole: bool,
    /// The order counts as paid.
    pub(crate) is_paid: bool,
}

/// What became of a refund.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Outcome {
    Known(RefundState),
    /// The provider will not refund it, for this reason. Staff must.
    Refused(String),
    /// See [`GivenBack::AfterCapture`].
    AfterCapture,
    /// The provider takes no more requests for this time.
    RateLimited(Duration),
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
        if let Some(reason) = self.settlement.payments.missing_setting() {
            return Err(reason);
        }
        let given = match self.settlement.payments.are_taken() {
            true => match self.settlement.give_back(&due.refund).await {
                Err(
                    error @ (SettlementError::RefundRefused(_) | SettlementError::OtherProvider(_)),
                ) => {
                    return Ok(Outcome::Refused(error.to_string()));
                }
                Err(SettlementError::Payment(PaymentError::Busy(pause))) => {
                    return Ok(Outcome::RateLimited(pause));
                }
                given => given.map_err(|error| error.to_string())?,
            },
            false => GivenBack::Nothing,
        };
        Ok(Outcome::Known(match given {
            GivenBack::AfterCapture => return Ok(Outcome::AfterCapture),
            // The provider has taken nothing. An operator marked the order as paid, so an operator
            // gives the money back.
            GivenBack::Nothing | GivenBack::Voided if due.is_paid => RefundState::ByHand,
            GivenBack::Voided | GivenBack::Refunded | GivenBack::Offset => RefundState::Done,
            GivenBack::Pending => RefundState::Pending,
            GivenBack::Failed => RefundState::ByHand,
            GivenBack::Nothing => RefundState::NothingTaken,
        }))
    }
}
