//! Linearizable reads with Raft's ReadIndex. All reads that wait share one round.
//!
//! A read needs a round that starts after the read's arrival, because an earlier round proves the
//! leadership only for an earlier time.

use std::{sync::Arc, time::Duration};

use tokio::{
    sync::{mpsc, oneshot},
    task::JoinSet,
    time::timeout,
};

use crate::raft::{RaftNode, ReadError};

/// Reads that may wait for the next round.
const QUEUE: usize = 16_384;

/// A slower round does not hold up the next one. Otherwise, a quorum on another continent would cost
/// each read a further round trip.
const OVERLAP_AFTER: Duration = Duration::from_millis(20);

/// Rounds that run at once.
const MAX_ROUNDS: usize = 16;

type Reply = oneshot::Sender<Result<(), ReadError>>;

#[derive(Clone)]
pub(crate) struct ReadIndexBatcher {
    queue: mpsc::Sender<Reply>,
}

impl ReadIndexBatcher {
    pub(crate) fn start(node: Arc<RaftNode>) -> Self {
        Self::proving(move || {
            let node = node.clone();
            async move { node.ensure_linearizable().await }
        })
    }

    fn proving<F>(prove: impl Fn() -> F + Send + 'static) -> Self
    where
        F: Future<Output = Result<(), ReadError>> + Send + 'static,
    {
        let (queue, reads) = mpsc::channel(QUEUE);
        tokio::spawn(run(prove, reads));
        Self { queue }
    }

    /// Returns when this node certainly leads, and has applied every command that completed before
    /// the call.
    pub(crate) async fn wait(&self) -> Result<(), ReadError> {
        let (reply, proved) = oneshot::channel();
        self.queue
            .try_send(reply)
            .map_err(|_| ReadError::QueueFull)?;
        proved.await.unwrap_or(Err(ReadError::NoQuorum))
    }
}

async fn run<F>(prove: impl Fn() -> F, mut queue: mpsc::Receiver<Reply>)
where
    F: Future<Output = Result<(), ReadError>> + Send + 'static,
{
    let mut slow_rounds = JoinSet::new();
    loop {
        let mut reads = Vec::new();
        if queue.recv_many(&mut reads, QUEUE).await == 0 {
            return;
        }
        metrics::histogram!("inventory_read_index_batch_size").record(reads.len() as f64);
        let proof = prove();
        let mut round = Box::pin(async move {
            let proved = proof.await;
            for read in reads {
                let _ = read.send(proved);
            }
        });
        if timeout(OVERLAP_AFTER, &mut round).await.is_err() {
            slow_rounds.spawn(round);
        }
        if slow_rounds.len() == MAX_ROUNDS {
            slow_rounds.join_next().await;
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::{Instant, sleep};

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_read_waits_for_a_round_of_its_own_and_for_no_earlier_one() {
        const ROUND_TRIP: Duration = Duration::from_millis(150);
        let batcher = ReadIndexBatcher::proving(|| async {
            sleep(ROUND_TRIP).await;
            Ok(())
        });
        let read = async |nth: u32| {
            sleep(Duration::from_millis(7) * nth).await;
            let began = Instant::now();
            batcher.wait().await.unwrap();
            began.elapsed()
        };
        for waited in futures_util::future::join_all((0..200).map(read)).await {
            let expected = ROUND_TRIP..=ROUND_TRIP + OVERLAP_AFTER;
            assert!(expected.contains(&waited), "{waited:?}");
        }
    }
}
