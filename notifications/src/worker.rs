//! Claims messages in batches, delivers them, and stores the outcomes.

use std::time::Duration;

use futures_util::{StreamExt, future::join_all, stream::FuturesUnordered};
use storefront_service::jobs::{Job, note_work};
use tokio::{
    sync::mpsc,
    time::{Instant, timeout_at},
};

use crate::{
    batch::Batch,
    delivery::Delivery,
    distance::Distance,
    queue::{Claimed, Ending, Lane, count_delivery},
};

/// Each lane has its own workers, so a code never waits behind the messages of a sale. A worker for
/// orders takes a batch, and the others take one message, because a person waits for it.
const WORKERS: [(Lane, u32); 6] = [
    (Lane::Direct, 1),
    (Lane::Direct, 1),
    (Lane::Direct, 1),
    (Lane::Direct, 1),
    (Lane::Orders, BATCH_SIZE),
    (Lane::Orders, BATCH_SIZE),
];

/// `orders` reads that many orders in a fraction of its time limit.
const BATCH_SIZE: u32 = 32;

/// Messages of a batch that are sent at the same time. With 100 ms for each, a process delivers 7
/// million a day.
const MAX_CONCURRENCY: u32 = 4;

/// Far from the primary, a message takes seconds. So none waits under a lease for its turn.
const FAR_BATCH: u32 = MAX_CONCURRENCY;

/// Outcomes are gathered for this time. After a crash, their messages are sent again.
const BATCH_WINDOW: Duration = Duration::from_millis(100);

/// Interval at which an idle worker looks for messages whose retry is due. New messages wake it.
const POLL_INTERVAL: Duration = Duration::from_secs(2);

/// Pause after an error of PostgreSQL.
const DATABASE_PAUSE: Duration = Duration::from_secs(1);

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

/// Never returns.
pub(crate) async fn run_workers(delivery: &Delivery, distance: &Distance, job: Job) {
    join_all(WORKERS.map(|(lane, batch)| work(delivery, distance, lane, batch, &job))).await;
}

async fn work(delivery: &Delivery, distance: &Distance, lane: Lane, batch: u32, job: &Job) {
    loop {
        let mut woken = std::pin::pin!(delivery.queue.bell.notified());
        // A message that arrives after the next query wakes this worker too.
        woken.as_mut().enable();
        // A code wakes only the instance that has accepted it, so that one sends it.
        let (batch, overdue) = match distance.head_start().filter(|_| lane == Lane::Orders) {
            Some(head_start) => (FAR_BATCH, head_start),
            None => (batch, Duration::ZERO),
        };
        let busy = job.busy();
        let claim = delivery.queue.claim(lane, batch, overdue, delivery.lease);
        match job.note(claim.await) {
            Some(messages) if messages.is_empty() => {
                drop(busy);
                job.pause_until(POLL_INTERVAL, woken).await;
            }
            Some(messages) => {
                note_work();
                deliver_all(delivery, messages).await;
            }
            None => {
                drop(busy);
                job.pause(DATABASE_PAUSE).await;
            }
        }
    }
}

async fn deliver_all(delivery: &Delivery, messages: Vec<Claimed>) {
    // A message that began later could outlast its lease, and another worker would send it too.
    let last_start = Instant::now() + delivery.lease / 3;
    let sql = &delivery.queue.sql;
    let batch = Batch::prepare(sql, &delivery.orders, &messages, delivery.lease / 4).await;
    let (ended, endings) = mpsc::channel(messages.len());
    let batch = &batch;
    // The block drops the sender at its end, which ends `store`.
    let send = async move {
        let mut running = FuturesUnordered::new();
        for message in messages {
            if running.len() == MAX_CONCURRENCY as usize {
                running.next().await;
            }
            let ended = ended.clone();
            running.push(async move {
                let ending = if Instant::now() < last_start {
                    deliver(delivery, batch, &message).await
                } else {
                    Ending::NotTried
                };
                let _ = ended.send((message, ending)).await;
            });
        }
        while running.next().await.is_some() {}
    };
    tokio::join!(send, store(delivery, endings));
}

async fn deliver(delivery: &Delivery, batch: &Batch<'_>, message: &Claimed) -> Ending {
    let outcome = delivery.attempt(batch, message).await;
    let name = outcome.as_ref().map_or("later", |outcome| *outcome);
    count_delivery(message.kind.clone(), name);
    match outcome {
        Ok(outcome) => Ending::Done(outcome),
        Err(failure) => {
            tracing::info!(%failure, id = %message.id, attempts = message.attempts, "a message is delivered later");
            Ending::Retry {
                pause: pause_after(message.attempts),
                error: failure.to_string(),
            }
        }
    }
}

async fn store(delivery: &Delivery, mut endings: mpsc::Receiver<(Claimed, Ending)>) {
    while let Some(first) = endings.recv().await {
        let mut gathered = vec![first];
        let until = Instant::now() + BATCH_WINDOW;
        while let Ok(Some(next)) = timeout_at(until, endings.recv()).await {
            gathered.push(next);
        }
        if let Err(error) = delivery.queue.finish(&gathered).await {
            // The messages become due again when the lease ends.
            tracing::warn!(%error, messages = gathered.len(), "cannot store the outcome of a delivery");
        }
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
