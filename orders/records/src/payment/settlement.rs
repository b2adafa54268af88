//! Captures and refunds the payments of recorded orders.

use orders_api::messages;
use orders_db::DatabaseError;
use orders_payments::{Captured, PaymentError, PaymentState, Payments, Refund, Refunded, Voided};
use storefront_types::{Money, OrderId};

use super::store::{Known, PaymentStore, Recorded};
use crate::StateStore;

/// Cheap to clone.
#[derive(Clone)]
pub struct Settlement {
    pub payments: Payments,
    pub store: PaymentStore,
    pub states: StateStore,
}

/// The result of a capture.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Taken {
    Captured,
    /// The order was cancelled, or the payment belongs to another sale under its id. So the payment
    /// was voided.
    Voided,
    /// The provider can never capture this payment. Operators see it in the list of failed
    /// payments.
    Never,
}

/// The result of a refund.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GivenBack {
    /// The shopper paid nothing.
    Nothing,
    /// The payment was voided before its capture.
    Voided,
    Refunded,
    /// The provider returns the money later, or fails to.
    Pending,
    /// The provider could not return the money. Staff must pay it back in another way.
    Failed,
    /// Nothing went back, because the payment has only this much left.
    TooMuch {
        left: Money,
    },
}

/// Try again later.
#[derive(Debug, thiserror::Error)]
pub enum SettlementError {
    #[error(transparent)]
    Database(#[from] DatabaseError),
    #[error(transparent)]
    Payment(#[from] PaymentError),
    #[error("PostgreSQL does not have the order")]
    NotRecorded,
    #[error(
        "the shopper paid through {0}, but the shop now uses another provider; refund the payment at {0}"
    )]
    OtherProvider(String),
}

impl Settlement {
    /// Voids the payment of a cancelled order, or refunds a part of it after the capture. Safe to
    /// repeat, because the refund has an id.
    pub async fn give_back(&self, refund: &Refund) -> Result<GivenBack, SettlementError> {
        let order = refund.order;
        let Some(known) = self.store.find(order).await? else {
            return Ok(GivenBack::Nothing);
        };
        if known.is_voided {
            return Ok(GivenBack::Voided);
        }
        if known.provider != self.payments.name() {
            return Err(SettlementError::OtherProvider(known.provider));
        }
        let reference = known.reference.as_deref();
        // The provider refunds only captured payments.
        if !known.is_captured {
            match self.capture(order, reference).await? {
                Taken::Captured => {}
                Taken::Voided => return Ok(GivenBack::Voided),
                Taken::Never => return Ok(GivenBack::Nothing),
            }
        }
        // Staff refunded everything before the cancellation.
        if refund.amount.amount() == 0 {
            return Ok(GivenBack::Refunded);
        }
        Ok(match self.payments.refund(reference, refund).await? {
            Refunded::Done => GivenBack::Refunded,
            Refunded::Pending => GivenBack::Pending,
            Refunded::Failed => GivenBack::Failed,
            Refunded::TooMuch { left } => GivenBack::TooMuch { left },
        })
    }

    /// Looks at a payment that still waits for its capture, and notes if the provider has cancelled
    /// it. The goods of such an order must not leave.
    pub async fn check(&self, order: OrderId) -> Result<(), SettlementError> {
        let Some(known) = self.store.find(order).await? else {
            return Ok(());
        };
        if known.is_captured || known.is_voided || known.provider != self.payments.name() {
            return Ok(());
        }
        let reference = known.reference.as_deref();
        let found = self.payments.find(order, reference).await?;
        if found.is_some_and(|found| found.state == PaymentState::Voided) {
            self.never(order, reference).await?;
        }
        Ok(())
    }

    /// Captures the payment of a recorded order, or voids it if the order was cancelled. Safe to
    /// repeat.
    pub async fn capture(
        &self,
        order: OrderId,
        reference: Option<&str>,
    ) -> Result<Taken, SettlementError> {
        match self
            .store
            .order(order, reference)
            .await?
            .ok_or(SettlementError::NotRecorded)?
        {
            Recorded::OtherPayment => Ok(self.void_other(order, reference).await?),
            Recorded::Cancelled => self.void(order, reference).await,
            Recorded::Stands => match self.payments.capture(order, reference).await? {
                Captured::Done { reference } => self.taken(order, Some(&reference)).await,
                Captured::Never => self.never(order, reference).await,
            },
        }
    }

    /// Takes the money that the shopper has authorised, if the shop has not done so. Returns `false`
    /// if there is none to take.
    pub async fn capture_authorised(&self, order: OrderId) -> Result<bool, SettlementError> {
        let known = self.store.find(order).await?;
        let is_open = |known: &Known| known.is_authorised && known.provider == self.payments.name();
        let Some(known) = known.filter(is_open) else {
            return Ok(false);
        };
        match self.capture(order, known.reference.as_deref()).await {
            // Without this, a later attempt could still take the money.
            Err(SettlementError::Payment(PaymentError::Refused(why))) => {
                self.store.failed(order, &why).await?;
                Ok(false)
            }
            taken => Ok(taken? == Taken::Captured),
        }
    }

    /// Voids a payment that is not the order's own.
    pub async fn void_other(
        &self,
        order: OrderId,
        reference: Option<&str>,
    ) -> Result<Taken, PaymentError> {
        Ok(match self.payments.void(order, reference).await? {
            Voided::Done => Taken::Voided,
            // Only an order's own payment is ever captured, so PostgreSQL lacks the reference of
            // this one.
            Voided::AlreadyCaptured => Taken::Captured,
        })
    }

    async fn void(
        &self,
        order: OrderId,
        reference: Option<&str>,
    ) -> Result<Taken, SettlementError> {
        match self.payments.void(order, reference).await? {
            Voided::Done => {
                self.store.voided(order).await?;
                Ok(Taken::Voided)
            }
            Voided::AlreadyCaptured => self.taken(order, reference).await,
        }
    }

    async fn taken(
        &self,
        order: OrderId,
        reference: Option<&str>,
    ) -> Result<Taken, SettlementError> {
        // Change the order first, because the recovery ignores captured payments.
        self.states.paid(order, reference).await?;
        self.store.captured(order, reference).await?;
        Ok(Taken::Captured)
    }

    /// The provider voided the payment, either by itself or because the order was cancelled at the
    /// same time.
    async fn never(
        &self,
        order: OrderId,
        reference: Option<&str>,
    ) -> Result<Taken, SettlementError> {
        if self.store.order(order, reference).await? == Some(Recorded::Cancelled) {
            return self.void(order, reference).await;
        }
        if self
            .store
            .failed(order, &messages::payment_voided().text)
            .await?
        {
            tracing::error!(%order, "the payment of a recorded order can never be captured; see GET /admin/v1/payments?state=failed");
            metrics::counter!("orders_payments_failed_total", "reason" => "never").increment(1);
        }
        Ok(Taken::Never)
    }
}
