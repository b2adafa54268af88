//! The queue runner: works off items that wait in PostgreSQL for another party, such as a mail
//! server or the payment provider.
//!
//! It keeps a number of items in flight for each party, and claims more as slots become free. So the
//! party limits the rate, and a slow one delays no other. A claim is a lease: after a crash, the
//! items become due again.

mod slots;

use std::{
    fmt::Display,
    hash::Hash,
    pin::pin,
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use futures_util::{StreamExt, future::BoxFuture, stream::FuturesUnordered};
use tokio::{
    sync::{Notify, mpsc},
    time::{Instant, sleep, sleep_until, timeout},
};

use self::slots::Slots;
pub use self::slots::{Concurrency, FreeSlots, Load};
use super::job::{Job, note_work, skip_failed};

/// Outcomes are gathered for this time, and claims keep this distance. So the statements of a busy
/// queue do not grow with its rate.
const BATCH_WINDOW: Duration = Duration::from_millis(50);

/// Pause after an error of PostgreSQL.
const ERROR_PAUSE: Duration = Duration::from_secs(1);

/// Outcomes outlast a failover of PostgreSQL. Without its outcome, an item is repeated.
const STORE_ATTEMPTS: usize = 20;

/// "Run now" waits for the queue to be empty, but a busy one never is.
const LONGEST_PASS: Duration = Duration::from_secs(10);

/// An item with its party.
type Claim<Q> = (<Q as Queue>::Party, <Q as Queue>::Item);

/// What the runner needs of a queue.
pub trait Queue: Sync {
    /// Who does the work of an item. Each party has its own slots.
    type Party: Clone + Eq + Hash + Send + Sync;
    type Item: Send;
    type Outcome: Send + Sync;
    type Error: Display + Send;

    /// Interval between two looks for items that do not ring the bell: retries, and those of other
    /// instances.
    const POLL_INTERVAL: Duration;

    fn concurrency(&self, party: &Self::Party) -> Concurrency;

    /// Leases due items, at most the free slots of each party. It must leave out an item while an
    /// earlier one of its order is due or leased: only PostgreSQL knows that for all instances.
    fn claim(
        &self,
        free: &FreeSlots<Self::Party>,
    ) -> impl Future<Output = Result<Vec<Claim<Self>>, Self::Error>> + Send;

    /// Must be safe to repeat, and end within a bounded time.
    fn process(&self, item: Self::Item) -> impl Future<Output = (Self::Outcome, Load)> + Send;

    /// For queues whose [`Self::process`] does not store the outcome itself.
    fn store(
        &self,
        _outcomes: &[Self::Outcome],
    ) -> impl Future<Output = Result<(), Self::Error>> + Send {
        async { Ok(()) }
    }
}

struct Runner<'a, Q: Queue> {
    job: &'a Job,
    queue: &'a Q,
    slots: Mutex<Slots<Q::Party>>,
    slot_freed: Notify,
}

/// Never returns. `bell` tells of new items.
pub fn run_queue<'a, Q: Queue>(job: &'a Job, queue: &'a Q, bell: &'a Notify) -> BoxFuture<'a, ()> {
    let runner = Runner {
        job,
        queue,
        slots: Mutex::new(Slots::default()),
        slot_freed: Notify::new(),
    };
    // The slots bound both channels.
    let (claimed, to_process) = mpsc::unbounded_channel();
    let (processed, to_store) = mpsc::unbounded_channel();
    // All in one task, because a job marks its work with task-local values.
    Box::pin(async move {
        tokio::join!(
            runner.claim(bell, claimed),
            runner.process(to_process, processed),
            runner.store(to_store)
        );
    })
}

type Processed<Q> = ((<Q as Queue>::Party, Load), <Q as Queue>::Outcome);

impl<Q: Queue> Runner<'_, Q> {
    async fn claim(&self, bell: &Notify, claimed: mpsc::UnboundedSender<Claim<Q>>) {
        let mut pass_began = Instant::now();
        let mut _busy = None;
        loop {
            // An item that arrives during the claim rings too.
            let mut rung = pin!(bell.notified());
            rung.as_mut().enable();
            let began = Instant::now();
            let free = self.slots().free(began);
            let items = match self.queue.claim(&free).await {
                Ok(items) => items,
                Err(error) => {
                    _busy = None;
                    self.job.failed(error);
                    self.job.pause(ERROR_PAUSE).await;
                    pass_began = Instant::now();
                    continue;
                }
            };
            let has_claimed = !items.is_empty();
            for (party, item) in items {
                note_work();
                let concurrency = self.queue.concurrency(&party);
                self.slots().take(&party, concurrency, began);
                let _ = claimed.send((party, item));
            }
            // Slots that became free during the claim may have hidden items from it.
            let has_more = has_claimed || free.has_any_in_flight();
            _busy = has_more.then(|| self.job.busy());
            let is_pass_open =
                has_more && self.job.is_awaited() && pass_began.elapsed() < LONGEST_PASS;
            if !is_pass_open {
                self.job.succeeded();
            }
            // Waiting for the next poll instead would leave much of a party's rate limit unused.
            let rest_ends = self.slots().rest_ends(began);
            let woken = async {
                tokio::select! {
                    () = rung => {}
                    () = sleep_until(rest_ends.unwrap_or(began)), if rest_ends.is_some() => {}
                    () = self.slot_freed.notified() => {}
                }
            };
            // Far from the primary, the job's pause is long. It begins when no more items come.
            if is_pass_open || has_claimed && !self.job.is_awaited() {
                let _ = timeout(Q::POLL_INTERVAL, woken).await;
            } else {
                self.job.pause_until(Q::POLL_INTERVAL, woken).await;
            }
            sleep_until(began + BATCH_WINDOW).await;
            if !is_pass_open {
                pass_began = Instant::now();
            }
        }
    }

    async fn process(
        &self,
        mut claimed: mpsc::UnboundedReceiver<Claim<Q>>,
        processed: mpsc::UnboundedSender<Processed<Q>>,
    ) {
        let mut running = FuturesUnordered::new();
        loop {
            tokio::select! {
                Some((party, item)) = claimed.recv() => running.push(self.process_one(party, item)),
                Some(ended) = running.next() => drop(processed.send(ended)),
                else => return,
            }
        }
    }

    async fn process_one(&self, party: Q::Party, item: Q::Item) -> Processed<Q> {
        let (outcome, load) = self.queue.process(item).await;
        ((party, load), outcome)
    }

    async fn store(&self, mut processed: mpsc::UnboundedReceiver<Processed<Q>>) {
        while let Some(first) = processed.recv().await {
            sleep(BATCH_WINDOW).await;
            let others = std::iter::from_fn(|| processed.try_recv().ok());
            let (loads, outcomes): (Vec<_>, Vec<_>) = std::iter::once(first).chain(others).unzip();
            for _ in 0..STORE_ATTEMPTS {
                let stored = self.queue.store(&outcomes).await;
                if skip_failed("cannot store outcomes", stored).is_some() {
                    break;
                }
                sleep(ERROR_PAUSE).await;
            }
            for (party, load) in loads {
                self.slots().release(&party, load, Instant::now());
            }
            self.slot_freed.notify_one();
        }
    }

    fn slots(&self) -> MutexGuard<'_, Slots<Q::Party>> {
        self.slots.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use std::{
        collections::VecDeque,
        sync::atomic::{AtomicUsize, Ordering::Relaxed},
    };

    use super::*;

    const SLOTS: usize = 10;

    /// The party refuses this item, and takes none for a second.
    const RATE_LIMITED: u64 = 0;

    /// An item is the number of milliseconds that its party takes.
    #[derive(Default)]
    struct Fake {
        waiting: [Mutex<VecDeque<u64>>; 2],
        running: AtomicUsize,
        most_running: AtomicUsize,
        stored: AtomicUsize,
        statements: AtomicUsize,
        failing_stores: AtomicUsize,
    }

    impl Fake {
        fn add(&self, party: usize, items: impl IntoIterator<Item = u64>) {
            self.waiting[party].lock().unwrap().extend(items);
        }

        /// Returns the number of stored outcomes.
        async fn run_for(&self, ms: u64) -> usize {
            let job = Job::new("fake", "late");
            let bell = Notify::new();
            let _ = timeout(Duration::from_millis(ms), run_queue(&job, self, &bell)).await;
            self.stored.load(Relaxed)
        }
    }

    impl Queue for Fake {
        type Party = usize;
        type Item = u64;
        type Outcome = ();
        type Error = &'static str;

        const POLL_INTERVAL: Duration = Duration::from_secs(60);

        fn concurrency(&self, _: &usize) -> Concurrency {
            Concurrency::fixed(SLOTS)
        }

        async fn claim(&self, free: &FreeSlots<usize>) -> Result<Vec<(usize, u64)>, Self::Error> {
            self.statements.fetch_add(1, Relaxed);
            let mut items = Vec::new();
            for (party, waiting) in self.waiting.iter().enumerate() {
                let mut waiting = waiting.lock().unwrap();
                let count = waiting.len().min(free.of(self, &party).try_into().unwrap());
                items.extend(waiting.drain(..count).map(|ms| (party, ms)));
            }
            Ok(items)
        }

        async fn process(&self, ms: u64) -> ((), Load) {
            let running = self.running.fetch_add(1, Relaxed) + 1;
            self.most_running.fetch_max(running, Relaxed);
            sleep(Duration::from_millis(ms)).await;
            self.running.fetch_sub(1, Relaxed);
            match ms {
                RATE_LIMITED => ((), Load::RateLimited(Duration::from_secs(1))),
                _ => ((), Load::Coping),
            }
        }

        async fn store(&self, outcomes: &[()]) -> Result<(), Self::Error> {
            self.statements.fetch_add(1, Relaxed);
            let one_less = |left: usize| left.checked_sub(1);
            match self.failing_stores.try_update(Relaxed, Relaxed, one_less) {
                Ok(_) => return Err("a failover"),
                Err(_) => self.stored.fetch_add(outcomes.len(), Relaxed),
            };
            Ok(())
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_slow_item_holds_only_its_own_slot() {
        let queue = Fake::default();
        queue.add(0, [1_000_000].into_iter().chain([200; 1_000]));
        assert_eq!(queue.run_for(10_100).await, 40 * (SLOTS - 1));
        assert_eq!(queue.most_running.load(Relaxed), SLOTS);
        assert_eq!(queue.statements.load(Relaxed), 1 + 2 * 40);
    }

    #[tokio::test(start_paused = true)]
    async fn a_party_that_hangs_delays_no_other() {
        let queue = Fake::default();
        queue.add(0, [1_000_000; 1_000]);
        queue.add(1, [200; 1_000]);
        assert_eq!(queue.run_for(10_100).await, 40 * SLOTS);
    }

    #[tokio::test(start_paused = true)]
    async fn a_party_gets_items_again_when_its_rate_limit_ends() {
        for (ms, stored) in [(1_000, SLOTS), (1_500, 2 * SLOTS)] {
            let queue = Fake::default();
            queue.add(0, [RATE_LIMITED; SLOTS].into_iter().chain([200; SLOTS]));
            assert_eq!(queue.run_for(ms).await, stored);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn outcomes_outlast_a_failover() {
        let queue = Fake::default();
        queue.add(0, [200; 30]);
        queue.failing_stores.store(10, Relaxed);
        assert_eq!(queue.run_for(15_000).await, 30);
    }

    #[tokio::test(start_paused = true)]
    async fn run_now_returns_when_the_items_are_stored() {
        let queue = Fake::default();
        let job = Job::new("fake", "late");
        let bell = Notify::new();
        let asked = async {
            sleep(Duration::from_secs(1)).await;
            queue.add(0, [200; 35]);
            job.run_now().await;
        };
        tokio::select! {
            () = run_queue(&job, &queue, &bell) => {}
            () = asked => {}
        }
        assert_eq!(queue.stored.load(Relaxed), 35);
    }
}
