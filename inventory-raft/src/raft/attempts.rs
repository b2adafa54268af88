//! Gives the outcomes of a request to a client that waits for them at this node, while the request itself
//! has gone to the leader.

use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    sync::{Mutex, MutexGuard, PoisonError},
};

use tokio::sync::oneshot;
use uuid::Uuid;

use crate::ledger::{Attempt, Command, Outcome};

/// Clients that may wait. Each `orders` has some dozen requests in flight.
const MAX_WAITING: usize = 4_096;

/// A client that comes after its entry is refused at once, and so keeps no connection busy. Fewer
/// attempts than this pass in the time that a request may be late.
const MAX_PASSED: usize = 4_096;

/// Each outcome of a request, with the id of its command.
pub(crate) type Decided = Vec<(Uuid, Outcome)>;

#[derive(Default)]
struct Known {
    waiting: BTreeMap<Uuid, oneshot::Sender<Decided>>,
    /// Applied attempts for which nobody waited.
    passed: BTreeSet<Uuid>,
    /// The same, oldest first.
    order: VecDeque<Uuid>,
}

#[derive(Default)]
pub(crate) struct Attempts(Mutex<Known>);

/// Removes a client that no longer waits.
struct Waiting<'a>(&'a Attempts, Uuid);

impl Drop for Waiting<'_> {
    fn drop(&mut self) {
        self.0.known().waiting.remove(&self.1);
    }
}

impl Attempts {
    fn known(&self) -> MutexGuard<'_, Known> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Waits until this node applies the attempt, which may never happen. `None` if it has done so
    /// already, or if another client waits for it, or too many wait.
    pub(crate) async fn decided(&self, id: Uuid) -> Option<Decided> {
        let (reply, decided) = oneshot::channel();
        {
            let mut known = self.known();
            let is_taken = known.passed.contains(&id) || known.waiting.contains_key(&id);
            if is_taken || known.waiting.len() == MAX_WAITING {
                return None;
            }
            known.waiting.insert(id, reply);
        }
        let _waiting = Waiting(self, id);
        decided.await.ok()
    }

    pub(super) fn applied(&self, attempt: &Attempt, commands: &[Command], outcomes: &[Outcome]) {
        let mut known = self.known();
        let Some(reply) = known.waiting.remove(&attempt.id) else {
            if known.order.len() == MAX_PASSED
                && let Some(oldest) = known.order.pop_front()
            {
                known.passed.remove(&oldest);
            }
            known.order.push_back(attempt.id);
            known.passed.insert(attempt.id);
            return;
        };
        drop(known);
        let ids = commands.iter().map(|one| one.id().unwrap_or_default());
        let range = &attempt.commands;
        let own = ids.zip(outcomes).take(range.end).skip(range.start);
        // The client may have disconnected.
        let _ = reply.send(own.map(|(id, outcome)| (id, outcome.clone())).collect());
    }
}

#[cfg(test)]
mod tests {
    use std::pin::pin;

    use futures_util::FutureExt;
    use storefront_types::ReservationId;

    use super::*;
    use crate::ledger::{Inventory, LogTime};

    fn apply(attempts: &Attempts, id: u128) {
        let confirm = |id| Command::Confirm {
            id: ReservationId::new(Uuid::from_u128(id)),
        };
        let commands = [7, 8, 9].map(confirm);
        let outcomes = Inventory::default().apply_entry(LogTime(1), &commands);
        let attempt = Attempt {
            id: Uuid::from_u128(id),
            commands: 1..2,
        };
        attempts.applied(&attempt, &commands, &outcomes);
    }

    #[test]
    fn a_client_gets_only_its_own_outcomes_and_a_late_one_does_not_wait() {
        let attempts = Attempts::default();
        let ask = |id| attempts.decided(Uuid::from_u128(id));
        let mut first = pin!(ask(1));
        assert_eq!(first.as_mut().now_or_never(), None);
        assert_eq!(ask(1).now_or_never(), Some(None), "another client waits");
        apply(&attempts, 2);
        assert_eq!(ask(2).now_or_never(), Some(None));
        assert_eq!(first.as_mut().now_or_never(), None);
        apply(&attempts, 1);
        let decided = first.now_or_never().flatten().unwrap();
        let ids = Vec::from_iter(decided.iter().map(|(id, _)| id.as_u128()));
        assert_eq!(ids, [8]);
    }

    #[test]
    fn waiting_clients_and_passed_attempts_are_bounded() {
        let attempts = Attempts::default();
        let ask = |id| Box::pin(attempts.decided(Uuid::from_u128(id)));
        let mut waiting = Vec::from_iter((1..=MAX_WAITING as u128).map(ask));
        assert!(waiting.iter_mut().all(|one| one.now_or_never().is_none()));
        assert_eq!(ask(0).now_or_never(), Some(None));
        drop(waiting);
        assert!(attempts.known().waiting.is_empty());
        (0..=MAX_PASSED as u128).for_each(|id| apply(&attempts, id));
        assert_eq!(attempts.known().passed.len(), MAX_PASSED);
    }
}
