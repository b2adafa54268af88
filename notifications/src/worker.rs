//! The queue of messages, for the queue runner.

use std::{sync::Arc, time::Duration};

use storefront_service::jobs::{self, Concurrency, FreeSlots, Load};
use tokio::time::timeout;

use crate::{
    batch::{BATCH_SIZE, Batch},
    delivery::{Delivery, Failure},
    distance::Distance,
    queue::{Claimed, Ending, Party, count_delivery},
};

/// Any provider takes that many messages at once.
const FIRST_SLOTS: usize = 8;

/// For the SMS gateway and for the push services. Twilio accepts 100 concurrent requests of an
/// account.
const HTTP_SLOTS: usize = 32;

/// Pause before the first retry. It doubles with each retry, up to `LONGEST_PAUSE`.
const FIRST_PAUSE: Duration = Duration::from_secs(2);
const LONGEST_PAUSE: Duration = Duration::from_secs(3600);

/// A random part keeps messages that failed together from coming back together.
fn pause_after(attempts: i32) -> Duration {
    let doublings = u32::try_from(attempts.clamp(1, 16)).unwrap_or(1) - 1;
    (FIRST_PAUSE * 2_u32.pow(doublings))
        .min(LONGEST_PAUSE)
        .mul_f64(rand::random_range(0.5..1.0))
}

pub(crate) struct Messages<'a> {
    pub(crate) delivery: &'a Delivery,
    pub(crate) distance: &'a Distance,
    pub(crate) smtp_connections: usize,
}

impl<'a> jobs::Queue for Messages<'a> {
    type Party = Party;
    type Item = (Claimed, Arc<Batch<'a>>);
    type Outcome = (Claimed, Ending);
    type Error = sqlx::Error;

    const POLL_INTERVAL: Duration = Duration::from_secs(2);

    fn concurrency(&self, party: &Party) -> Concurrency {
        let for_codes = (self.smtp_connections / 4).clamp(1, FIRST_SLOTS);
        let most = match party {
            Party::Email => for_codes,
            Party::Contact => self.smtp_connections - for_codes,
            Party::Sms => FIRST_SLOTS,
            Party::ContactSms | Party::Push => HTTP_SLOTS,
        };
        Concurrency::adaptive(FIRST_SLOTS, most)
    }

    async fn claim(
        &self,
        free: &FreeSlots<Party>,
    ) -> Result<Vec<(Party, Self::Item)>, Self::Error> {
        let Delivery {
            queue,
            orders,
            business,
            lease,
            ..
        } = self.delivery;
        // A code wakes only the instance that has accepted it, so that one sends it, however far it is.
        let overdue = self.distance.head_start().unwrap_or_default();
        let claimed = queue.claim(|party| free.of(self, &party), overdue, *lease);
        let mut claimed = claimed.await?;
        let mut items = Vec::with_capacity(claimed.len());
        while !claimed.is_empty() {
            let messages = Vec::from_iter(claimed.drain(..claimed.len().min(BATCH_SIZE)));
            let batch = Arc::new(Batch::new(
                &queue.sql,
                orders,
                business,
                &messages,
                *lease / 4,
            ));
            let item = |message: Claimed| (message.party, (message, batch.clone()));
            items.extend(messages.into_iter().map(item));
        }
        Ok(items)
    }

    async fn process(&self, (message, batch): Self::Item) -> (Self::Outcome, Load) {
        // After its lease, another instance may send the message.
        let attempt = timeout(self.delivery.lease, self.delivery.attempt(&batch, &message));
        let late = |_| Err(Failure::Later("the attempt outlasted its lease".to_owned()));
        let (ending, load) = match attempt.await.unwrap_or_else(late) {
            Ok(outcome) => {
                count_delivery(message.kind.clone(), outcome);
                (Ending::Done(outcome), Load::Coping)
            }
            Err(Failure::IsSms(number)) => (Ending::IsSms(number), Load::Coping),
            Err(failure) => {
                count_delivery(message.kind.clone(), "later");
                tracing::info!(%failure, id = %message.id, attempts = message.attempts, "a message is delivered later");
                let retry = Ending::Retry {
                    pause: pause_after(message.attempts),
                    error: failure.to_string(),
                };
                match failure {
                    Failure::Provider(_) => (retry, Load::Overloaded),
                    _ => (retry, Load::Coping),
                }
            }
        };
        ((message, ending), load)
    }

    async fn store(&self, endings: &[Self::Outcome]) -> Result<(), Self::Error> {
        self.delivery.queue.finish(endings).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_grow_up_to_an_hour() {
        let seconds = |attempts| pause_after(attempts).as_secs_f64();
        assert!((1.0..2.0).contains(&seconds(1)) && (8.0..16.0).contains(&seconds(4)));
        assert!((1_800.0..3_600.0).contains(&seconds(i32::MAX)));
    }
}
