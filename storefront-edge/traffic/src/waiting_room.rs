//! The waiting room of checkouts. A limited number of them runs at once; the others wait in the
//! order in which their shoppers arrived.
//!
//! If the queue is full, a shopper gets a ticket: a signed arrival time. A repeated request with the
//! ticket waits where the shopper would be by now. Carts and pages do not wait here.

mod queue;
mod throughput;
mod ticket;

use std::{
    io,
    path::Path,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant, SystemTime},
};

use tokio::sync::oneshot;
use uuid::Uuid;

pub use queue::LONGEST_S;
pub(crate) use queue::WaitEstimate;
use queue::{Entered, Queue, Slot};
use ticket::TicketKey;

/// Longest wait on one connection. It is longer than the 12 s of the queue, because checkouts may
/// become slower during the wait.
const MAX_WAIT: Duration = Duration::from_secs(LONGEST_S + 3);

pub struct WaitingRoom {
    queue: Mutex<Queue<oneshot::Sender<Turn>>>,
    key: TicketKey,
    began: Instant,
    began_ms: u64,
}

/// Permission to run one checkout. Drop it at the end, so that the next one starts.
pub struct Turn {
    waiting_room: Arc<WaitingRoom>,
    began: Instant,
    /// The shopper's slot, for the case that the shop cannot take the checkout.
    arrived_ms: u64,
    was_refused: bool,
}

/// The shopper has to come back with this ticket.
#[derive(Debug)]
pub struct Deferred {
    pub estimate: WaitEstimate,
    pub ticket: String,
}

impl WaitingRoom {
    /// `at_once` checkouts run at the same time, and at most `most` wait.
    pub fn new(at_once: usize, most: usize, guest_key: &Path) -> io::Result<Arc<Self>> {
        let began_ms = SystemTime::now()
            .duration_since(SystemTime::UNIX_EPOCH)
            .unwrap_or_default()
            .as_millis();
        Ok(Arc::new(Self {
            queue: Mutex::new(Queue::new(at_once, most)),
            key: TicketKey::derive(guest_key)?,
            began: Instant::now(),
            began_ms: u64::try_from(began_ms).unwrap_or_default(),
        }))
    }

    fn lock(&self) -> MutexGuard<'_, Queue<oneshot::Sender<Turn>>> {
        self.queue.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Milliseconds since the Unix epoch. Never goes back while this process runs.
    fn now_ms(&self) -> u64 {
        self.began_ms + u64::try_from(self.began.elapsed().as_millis()).unwrap_or_default()
    }

    /// Waits for this shopper's turn.
    pub async fn wait(
        self: &Arc<Self>,
        session: Uuid,
        ticket: Option<&str>,
    ) -> Result<Turn, Deferred> {
        let now_ms = self.now_ms();
        let ticket = ticket.and_then(|ticket| self.key.check(ticket, session, now_ms));
        let (waiter, turn) = oneshot::channel();
        let entered = self.lock().enter(now_ms, session, ticket, waiter);
        let arrived_ms = match entered {
            Entered::Start => {
                let arrived_ms = ticket.unwrap_or(now_ms);
                return Ok(Turn::new(self.clone()).of(arrived_ms));
            }
            Entered::Full(arrived_ms) => arrived_ms,
            Entered::Wait(slot) => {
                // Also leaves if the client hangs up.
                let _waiting = Waiting::new(self, slot);
                if let Ok(Ok(turn)) = tokio::time::timeout(MAX_WAIT, turn).await {
                    return Ok(turn.of(slot.arrived_ms));
                }
                slot.arrived_ms
            }
        };
        Err(self.defer(session, arrived_ms))
    }

    fn defer(&self, session: Uuid, arrived_ms: u64) -> Deferred {
        metrics::counter!("edge_checkouts_sent_away_total").increment(1);
        Deferred {
            estimate: self.lock().estimate(self.now_ms(), arrived_ms),
            ticket: self.key.issue(session, arrived_ms),
        }
    }

    /// Sends all waiting shoppers to another edge, because this one stops.
    pub fn close(&self) {
        self.lock().close();
    }
}

impl Turn {
    fn new(waiting_room: Arc<WaitingRoom>) -> Self {
        Self {
            waiting_room,
            began: Instant::now(),
            arrived_ms: 0,
            was_refused: false,
        }
    }

    fn of(mut self, arrived_ms: u64) -> Self {
        self.arrived_ms = arrived_ms;
        self
    }

    /// The shop takes no further checkout for `pause_s`. The shopper keeps the slot, and comes back
    /// with a ticket.
    pub fn refused(mut self, session: Uuid, pause_s: u64) -> Deferred {
        self.was_refused = true;
        let mut deferred = self.waiting_room.defer(session, self.arrived_ms);
        let wait_s = &mut deferred.estimate.retry_after_s;
        *wait_s = pause_s.max(*wait_s);
        deferred
    }
}

impl Drop for Turn {
    fn drop(&mut self) {
        let now_ms = self.waiting_room.now_ms();
        let took_ms = u64::try_from(self.began.elapsed().as_millis()).unwrap_or(u64::MAX);
        let mut queue = self.waiting_room.lock();
        let next = if self.was_refused {
            queue.refuse(now_ms)
        } else {
            queue.finish(now_ms, took_ms)
        };
        drop(queue);
        for next in next {
            // If its client has just hung up, this drops the turn and so calls the one after it.
            let _ = next.send(Self::new(self.waiting_room.clone()));
        }
    }
}

/// A checkout that waits. Leaves the queue when it is dropped.
struct Waiting<'a> {
    waiting_room: &'a WaitingRoom,
    slot: Slot,
}

impl<'a> Waiting<'a> {
    fn new(waiting_room: &'a WaitingRoom, slot: Slot) -> Self {
        metrics::gauge!("edge_checkouts_waiting").increment(1.0);
        Self { waiting_room, slot }
    }
}

impl Drop for Waiting<'_> {
    fn drop(&mut self) {
        metrics::gauge!("edge_checkouts_waiting").decrement(1.0);
        self.waiting_room.lock().leave(self.slot);
    }
}
