//! Collects concurrent commands in one log entry, and returns the outcome of each command to its
//! caller.
//!
//! If no entry is in flight, the batcher proposes the next one at once. Otherwise commands wait, so
//! entries grow with the load. The next entry does not wait for the previous one if it is full, or
//! if the previous one takes long because it travels to other regions.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use inventory_api::OutcomeCode;
use tokio::{
    sync::{OwnedSemaphorePermit, Semaphore, mpsc, oneshot},
    task::JoinSet,
    time::Instant,
};
use uuid::Uuid;

use crate::{
    ledger::{Attempt, Command, Outcome},
    raft::{RaftNode, SubmitError},
    storage::limits::{FULL_ENTRY_BYTES, MAX_SUBMISSION_BYTES, MAX_WAITING_BYTES},
};

/// Commands of one entry.
const MAX_ENTRY_COMMANDS: usize = 1_024;

/// Entries in flight. With one entry per [`SPACING`], they cover a round trip of 160 ms.
const MAX_IN_FLIGHT: usize = 32;

/// Pause between two entries that are not full, while others are in flight. Many small entries are
/// slower than few large ones: with 256 callers on one machine, one entry at a time gave 51,000
/// purchases/s, and four at a time 46,000/s. The pause is a tenth of a round trip between
/// continents.
const SPACING: Duration = Duration::from_millis(5);

/// Requests that may wait. At 40,000/s this is 0.4 s of work. [`MAX_WAITING_BYTES`] limits their
/// memory.
const QUEUE: usize = 16_384;

type Submitted = Result<Vec<Outcome>, SubmitError>;

/// The commands of one request.
struct Submission {
    commands: Vec<Command>,
    attempt: Option<Uuid>,
    /// One permit for each byte of the commands in the log, until the batcher proposes them.
    bytes: OwnedSemaphorePermit,
    reply: oneshot::Sender<Submitted>,
}

#[derive(Clone)]
pub(crate) struct Batcher {
    node: Arc<RaftNode>,
    queue: mpsc::Sender<Submission>,
    /// Bytes of commands that may still join the queue.
    free_bytes: Arc<Semaphore>,
}

impl Batcher {
    /// Requests that wait for an entry.
    pub(crate) fn depth(&self) -> usize {
        QUEUE - self.queue.capacity()
    }

    /// Starts the task that makes entries. It ends when the last handle is dropped.
    pub(crate) fn start(node: Arc<RaftNode>) -> Self {
        let (queue, submissions) = mpsc::channel(QUEUE);
        tokio::spawn(collect(node.clone(), submissions));
        Self {
            node,
            queue,
            free_bytes: Arc::new(Semaphore::new(MAX_WAITING_BYTES)),
        }
    }

    /// Adds commands to one log entry. Returns one outcome for each, in the same order. Refuses
    /// commands that a member does not know yet.
    pub(crate) async fn submit(&self, commands: Vec<Command>) -> Submitted {
        self.submit_attempt(commands, None).await
    }

    /// With an id, every node gives the outcomes to a client that waits for them.
    pub(crate) async fn submit_attempt(
        &self,
        commands: Vec<Command>,
        attempt: Option<Uuid>,
    ) -> Submitted {
        let needed = commands
            .iter()
            .map(Command::since)
            .max()
            .unwrap_or_default();
        let bytes = postcard::serialized_size(&commands).unwrap_or(usize::MAX);
        if bytes > MAX_SUBMISSION_BYTES {
            return Err(SubmitError::TooLarge(bytes));
        }
        // Before other commands share the entry, because a refusal applies to the whole entry.
        self.node.check_known(needed)?;
        let bytes = self
            .free_bytes
            .clone()
            .try_acquire_many_owned(u32::try_from(bytes).unwrap_or(u32::MAX));
        let bytes = bytes.map_err(|_| SubmitError::QueueFull)?;
        let (reply, outcome) = oneshot::channel();
        self.queue
            .try_send(Submission {
                commands,
                attempt,
                bytes,
                reply,
            })
            .map_err(|_| SubmitError::QueueFull)?;
        outcome
            .await
            .unwrap_or_else(|_| Err(SubmitError::OutcomeUnknown("this node stops".to_owned())))
    }
}

/// The next entry.
#[derive(Default)]
struct Gathered {
    submissions: Vec<Submission>,
    commands: usize,
    bytes: usize,
}

impl Gathered {
    fn add(&mut self, submission: Submission) {
        self.commands += submission.commands.len();
        self.bytes += submission.bytes.num_permits();
        self.submissions.push(submission);
    }

    /// The batcher proposes a full entry before it adds another request. It never splits a request.
    fn is_full(&self) -> bool {
        self.commands >= MAX_ENTRY_COMMANDS || self.bytes >= FULL_ENTRY_BYTES
    }
}

async fn collect(node: Arc<RaftNode>, mut queue: mpsc::Receiver<Submission>) {
    let mut gathered = Gathered::default();
    let mut in_flight = JoinSet::new();
    let mut last = Instant::now();
    loop {
        while !gathered.is_full() {
            let Ok(next) = queue.try_recv() else { break };
            gathered.add(next);
        }
        while in_flight.try_join_next().is_some() {}
        let may_begin = in_flight.is_empty()
            || in_flight.len() < MAX_IN_FLIGHT && (gathered.is_full() || last.elapsed() >= SPACING);
        if may_begin && !gathered.submissions.is_empty() {
            let node = node.clone();
            let batch = std::mem::take(&mut gathered).submissions;
            in_flight.spawn(async move { propose(&node, batch).await });
            last = Instant::now();
            continue;
        }
        let may_begin_later = !gathered.submissions.is_empty() && in_flight.len() < MAX_IN_FLIGHT;
        tokio::select! {
            next = queue.recv(), if !gathered.is_full() => match next {
                Some(submission) => gathered.add(submission),
                // The node stops. The callers of the collected commands get an unknown outcome.
                None => return,
            },
            _ = in_flight.join_next(), if !in_flight.is_empty() => {}
            () = tokio::time::sleep_until(last + SPACING), if may_begin_later => {}
        }
    }
}

/// Counts outcomes. An entry has few different ones.
fn count(outcomes: &[Outcome]) {
    let mut counts: BTreeMap<OutcomeCode, u64> = BTreeMap::new();
    for outcome in outcomes {
        *counts.entry(outcome.code).or_default() += 1;
    }
    for (code, count) in counts {
        metrics::counter!("inventory_outcomes_total", "outcome" => code.to_string())
            .increment(count);
    }
}

async fn propose(node: &RaftNode, batch: Vec<Submission>) {
    let mut commands = Vec::with_capacity(batch.iter().map(|one| one.commands.len()).sum());
    let mut attempts = Vec::new();
    let mut replies = Vec::with_capacity(batch.len());
    for submission in batch {
        let first = commands.len();
        commands.extend(submission.commands);
        let own = first..commands.len();
        replies.push((own.len(), submission.reply));
        attempts.extend(submission.attempt.map(|id| Attempt { id, commands: own }));
    }
    metrics::histogram!("inventory_entry_commands").record(commands.len() as f64);
    metrics::gauge!("inventory_proposals_pending").increment(1.0);
    let proposed = node.submit(&commands, &attempts).await;
    let proposed = proposed.map(|(_, outcomes)| outcomes);
    metrics::gauge!("inventory_proposals_pending").decrement(1.0);
    let outcome = match &proposed {
        Ok(_) => "committed",
        Err(SubmitError::OutcomeUnknown(reason)) => {
            tracing::warn!(reason, "the outcome of an entry is unknown");
            "unknown"
        }
        Err(_) => "not_leader",
    };
    metrics::counter!("inventory_proposals_total", "outcome" => outcome).increment(1);
    if let Ok(outcomes) = &proposed {
        count(outcomes);
    }
    let mut outcomes = proposed.map(Vec::into_iter);
    for (size, reply) in replies {
        let answer = match &mut outcomes {
            Ok(outcomes) => Ok(outcomes.by_ref().take(size).collect()),
            Err(error) => Err(error.clone()),
        };
        // If the caller has disconnected, it repeats the command with the same id.
        let _ = reply.send(answer);
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use futures_util::FutureExt;
    use storefront_types::ReservationId;

    use super::*;

    #[tokio::test]
    async fn waiting_commands_have_a_limit_in_bytes() {
        let folder = tempfile::tempdir().unwrap();
        let batcher = Batcher::start(RaftNode::alone(folder.path()).await);
        let id = ReservationId::new(Uuid::nil());
        let memo = Bytes::from(vec![0; MAX_SUBMISSION_BYTES / 2]);
        let purchase = || Command::Purchase {
            id,
            lines: Vec::new(),
            memo: Some(memo.clone()),
        };
        // The batcher's task does not run between these requests, so all of them wait.
        let refused = std::iter::repeat_with(|| batcher.submit(vec![purchase()]).now_or_never())
            .flatten()
            .next();
        assert_eq!(refused, Some(Err(SubmitError::QueueFull)));
        assert_eq!(
            batcher.depth(),
            2 * MAX_WAITING_BYTES / MAX_SUBMISSION_BYTES - 1
        );
    }
}
