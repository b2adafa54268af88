//! Captures payments in the background: that of a checkout at once, and others from their queue in
//! PostgreSQL. Those wait there after the first parcel, a checkout far from the primary, or an outage.

use std::time::Duration;

use orders_db::{DatabaseError, within};
use orders_payments::PaymentError;
use storefront_service::jobs::{Concurrency, FreeSlots, Job, Load, Queue, run_queue, skip_failed};
use storefront_types::OrderId;
use tokio::sync::{Notify, Semaphore};

use super::{
    captures::Due,
    settlement::{Settlement, SettlementError},
};

/// At 400 ms a call, these are 250 captures a second: the peak of five million orders a day.
const SLOTS: usize = 128;

/// Captures that begin with their checkout. Further ones become due in the queue by themselves.
static DIRECT_CAPTURES: Semaphore = Semaphore::const_new(4 * SLOTS);

struct Captures<'a>(&'a Settlement);

impl Settlement {
    /// Begins the capture of an order that has just been recorded. Its shopper does not wait for it.
    pub fn capture_soon(&self, order: OrderId, reference: Option<String>, is_far: bool) {
        let Ok(permit) = DIRECT_CAPTURES.try_acquire() else {
            return;
        };
        let settlement = self.clone();
        tokio::spawn(async move {
            let enqueue = async || settlement.store.make_due(order).await.map_err(Into::into);
            // From another continent, a capture would lock the order for seconds.
            let done = match is_far {
                true => enqueue().await,
                false => match settlement.capture(order, reference.as_deref()).await {
                    Err(SettlementError::Payment(PaymentError::Busy(_))) => enqueue().await,
                    done => done.map(drop),
                },
            };
            drop(permit);
            if let Err(error) = done {
                tracing::info!(%error, %order, "a payment is not captured yet; the queue will do it");
            }
        });
    }

    /// Never ends.
    pub async fn run_captures(self, job: Job) {
        run_queue(&job, &Captures(&self), &Notify::new()).await;
    }
}

impl Captures<'_> {
    /// Waiting for the rate limit is no attempt.
    async fn requeue(&self, order: OrderId) -> Result<(), DatabaseError> {
        let requeue = sqlx::query(
            "update payment set attempts = attempts - 1, due_at = now()
             where order_id = $1 and state = 'authorised' and attempts > 0",
        );
        let requeued = within(requeue.bind(order.uuid()).execute(&self.0.store.sql));
        requeued.await.map(drop)
    }
}

impl Queue for Captures<'_> {
    type Party = ();
    type Item = Due;
    type Outcome = ();
    type Error = DatabaseError;

    const POLL_INTERVAL: Duration = Duration::from_secs(2);

    fn concurrency(&self, (): &()) -> Concurrency {
        Concurrency::fixed(SLOTS)
    }

    async fn claim(&self, free: &FreeSlots<()>) -> Result<Vec<((), Due)>, DatabaseError> {
        let provider = self.0.payments.name();
        let due = self.0.store.claim(provider, free.of(self, &())).await?;
        Ok(due.into_iter().map(|due| ((), due)).collect())
    }

    /// If PostgreSQL fails too, the next attempt begins when the lease ends.
    async fn process(&self, due: Due) -> ((), Load) {
        match self.0.capture(due.order, due.reference.as_deref()).await {
            Ok(_) => {}
            Err(SettlementError::Payment(PaymentError::Busy(pause))) => {
                skip_failed(due.order, self.requeue(due.order).await);
                return ((), Load::RateLimited(pause));
            }
            Err(error) => {
                tracing::info!(%error, order = %due.order, attempts = due.attempts, "a payment is not captured yet");
                skip_failed::<()>(due.order, Err(&error));
                let is_due_again = self.0.store.put_off(&due, &error.to_string()).await;
                if skip_failed(due.order, is_due_again) == Some(false) {
                    tracing::error!(order = %due.order, "a capture failed too often; see GET /admin/v1/payments");
                    metrics::counter!("orders_payments_failed_total", "reason" => "given_up")
                        .increment(1);
                }
            }
        }
        ((), Load::Coping)
    }
}
