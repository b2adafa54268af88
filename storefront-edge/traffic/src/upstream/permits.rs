//! Concurrency permits for one upstream instance, with fair queueing: clients are served round-
//! robin, so one with a thousand requests delays another by one request.

use std::{
    collections::VecDeque,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use tokio::{sync::Notify, time::timeout};

use crate::limits::concurrency::{Class, ConcurrencyLimit, Permit};

/// How long requests may wait, and how many of them.
#[derive(Clone, Copy, Debug)]
pub(crate) struct QueueLimits {
    pub(crate) longest: Duration,
    /// From a timeout until the queue is empty again. A standing queue would make every request as
    /// late as it may be, and serve no more of them.
    pub(crate) longest_in_overload: Duration,
    pub(crate) most_waiting: usize,
}

/// A request in the queue.
#[derive(Clone, Debug)]
struct Waiting {
    /// Called when there may be a permit.
    turn: Arc<Notify>,
}

impl Waiting {
    fn is(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.turn, &other.turn)
    }
}

/// The waiting requests of each client. The first client is next.
#[derive(Debug, Default)]
struct FairQueue {
    clients: VecDeque<(u128, VecDeque<Waiting>)>,
    length: usize,
    is_overloaded: bool,
}

impl FairQueue {
    /// Adds a request. A full queue gives up the newest request of the client that has the most.
    /// Returns false if this is the new request itself.
    fn join(&mut self, client: u128, request: &Waiting, most: usize) -> bool {
        let own = self.clients.iter().position(|(known, _)| *known == client);
        if self.length >= most {
            let own_length = own.map_or(0, |nth| self.clients[nth].1.len());
            let longest = self
                .clients
                .iter_mut()
                .max_by_key(|(_, requests)| requests.len())
                .filter(|(_, requests)| requests.len() > own_length + 1);
            let Some(given_up) = longest.and_then(|(_, requests)| requests.pop_back()) else {
                return false;
            };
            given_up.turn.notify_one();
            self.length -= 1;
        }
        match own {
            Some(nth) => self.clients[nth].1.push_back(request.clone()),
            None => self
                .clients
                .push_back((client, VecDeque::from([request.clone()]))),
        }
        self.length += 1;
        true
    }

    fn next(&self) -> Option<&Waiting> {
        self.clients.front()?.1.front()
    }

    /// Removes a request. Returns false if the queue has given it up.
    fn leave(&mut self, client: u128, request: &Waiting) -> bool {
        let Some(nth) = self.clients.iter().position(|(known, _)| *known == client) else {
            return false;
        };
        let requests = &mut self.clients[nth].1;
        let Some(index) = requests.iter().position(|waiting| waiting.is(request)) else {
            return false;
        };
        requests.remove(index);
        self.length -= 1;
        self.is_overloaded &= self.length > 0;
        if requests.is_empty() {
            self.clients.remove(nth);
        }
        true
    }

    fn contains(&self, client: u128, request: &Waiting) -> bool {
        self.clients
            .iter()
            .find(|(known, _)| *known == client)
            .is_some_and(|(_, requests)| requests.iter().any(|waiting| waiting.is(request)))
    }

    /// The client had its turn, and is now the last one.
    fn served(&mut self, client: u128) {
        if self
            .clients
            .front()
            .is_some_and(|(first, _)| *first == client)
        {
            self.clients.rotate_left(1);
        }
    }
}

#[derive(Debug)]
pub(super) struct Permits {
    running: ConcurrencyLimit,
    /// One queue for each class, because a class can have permits that others cannot use.
    queues: Mutex<[FairQueue; 3]>,
    queue_limits: QueueLimits,
}

/// A permit of one request. Dropping it calls the next one.
pub(super) struct FairPermit<'a> {
    permits: &'a Permits,
    permit: Option<Permit<'a>>,
}

impl Drop for FairPermit<'_> {
    fn drop(&mut self) {
        drop(self.permit.take());
        self.permits.call_next();
    }
}

/// A request that waits. Dropping it leaves the queue.
struct Queued<'a> {
    permits: &'a Permits,
    class: Class,
    client: u128,
    request: Waiting,
}

impl Drop for Queued<'_> {
    fn drop(&mut self) {
        self.permits.queues()[self.class as usize].leave(self.client, &self.request);
        // It may have been called just now.
        self.permits.call_next();
    }
}

impl Permits {
    pub(super) fn new(limit: usize, queue_limits: QueueLimits) -> Self {
        Self {
            running: ConcurrencyLimit::new(limit),
            queues: Mutex::default(),
            queue_limits,
        }
    }

    fn queues(&self) -> MutexGuard<'_, [FairQueue; 3]> {
        self.queues.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn limit(&self) -> usize {
        self.running.limit()
    }

    pub(super) fn set_limit(&self, limit: usize) {
        self.running.set_limit(limit);
        self.call_next();
    }

    /// The number of running requests.
    pub(super) fn taken(&self) -> usize {
        self.running.counts().iter().sum()
    }

    /// Calls the first request of each queue. It stays there until it has a permit.
    fn call_next(&self) {
        for next in self.queues().iter().filter_map(FairQueue::next) {
            next.turn.notify_one();
        }
    }

    /// Returns a permit, after a wait if all are taken. `None` if the queue is full or too slow.
    /// `longest` replaces the usual timeout.
    pub(super) async fn enter(
        &self,
        class: Class,
        client: u128,
        longest: Option<Duration>,
    ) -> Option<FairPermit<'_>> {
        let fair = |permit| FairPermit {
            permits: self,
            permit: Some(permit),
        };
        let request = Waiting {
            turn: Arc::default(),
        };
        let usual = {
            let queue = &mut self.queues()[class as usize];
            if queue.length == 0
                && let Some(permit) = self.running.enter(class)
            {
                return Some(fair(permit));
            }
            if !queue.join(client, &request, self.queue_limits.most_waiting) {
                return None;
            }
            match queue.is_overloaded {
                true => self.queue_limits.longest_in_overload,
                false => self.queue_limits.longest,
            }
        };
        let waiting = Queued {
            permits: self,
            class,
            client,
            request,
        };
        // A permit may have become free before the request was in the queue.
        self.call_next();
        let waited = timeout(longest.unwrap_or(usual), waiting.wait()).await;
        if waited.is_err() {
            let queue = &mut self.queues()[class as usize];
            queue.is_overloaded = queue.length > 0;
        }
        waited.ok().flatten().map(fair)
    }
}

impl<'a> Queued<'a> {
    async fn wait(&self) -> Option<Permit<'a>> {
        loop {
            self.request.turn.notified().await;
            let queue = &mut self.permits.queues()[self.class as usize];
            if !queue.contains(self.client, &self.request) {
                return None;
            }
            let Some(permit) = self.permits.running.enter(self.class) else {
                continue;
            };
            queue.leave(self.client, &self.request);
            queue.served(self.client);
            return Some(permit);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIMITS: QueueLimits = QueueLimits {
        longest: Duration::from_secs(5),
        longest_in_overload: Duration::from_secs(1),
        most_waiting: 100,
    };

    const BUSY: u128 = 1;
    const OTHER: u128 = 2;

    /// Starts requests of one client. Each reports its client when it has a permit, and keeps it for
    /// a moment.
    fn ask(
        permits: &Arc<Permits>,
        client: u128,
        times: usize,
        served: &Arc<Mutex<Vec<(u128, bool)>>>,
    ) -> Vec<tokio::task::JoinHandle<()>> {
        let ask = |_| {
            let permits = permits.clone();
            let served = served.clone();
            tokio::spawn(async move {
                let permit = permits.enter(Class::Browse, client, None).await;
                served.lock().unwrap().push((client, permit.is_some()));
                tokio::time::sleep(Duration::from_millis(10)).await;
            })
        };
        (0..times).map(ask).collect()
    }

    #[tokio::test(start_paused = true)]
    async fn clients_take_turns_and_the_busiest_one_loses_its_permits_in_a_full_queue() {
        let permits = Arc::new(Permits::new(1, LIMITS));
        let served = Arc::default();
        let mut asking = ask(&permits, BUSY, 1_000, &served);
        tokio::time::sleep(Duration::from_millis(5)).await;
        asking.extend(ask(&permits, OTHER, 10, &served));
        for request in asking {
            request.await.unwrap();
        }
        let served = served.lock().unwrap();
        let of = |client| served.iter().filter(move |(known, _)| *known == client);
        assert_eq!(of(OTHER).filter(|(_, has_permit)| *has_permit).count(), 10);
        assert!(of(BUSY).filter(|(_, has_permit)| *has_permit).count() >= 90);
        let with_permit = served.iter().filter(|(_, has_permit)| *has_permit);
        let last = with_permit
            .enumerate()
            .filter(|(_, (client, _))| *client == OTHER)
            .map(|(nth, _)| nth)
            .last();
        assert!(last.unwrap() <= 25, "the other client waited for {last:?}");
        assert_eq!(permits.taken(), 0);
        assert!(permits.queues().iter().all(|queue| queue.length == 0));
    }

    #[tokio::test(start_paused = true)]
    async fn a_request_gives_up_after_its_timeout_and_blocks_nobody() {
        let permits = Arc::new(Permits::new(1, LIMITS));
        let held = permits.enter(Class::Browse, BUSY, None).await.unwrap();
        let began = tokio::time::Instant::now();
        assert!(permits.enter(Class::Browse, OTHER, None).await.is_none());
        assert_eq!(began.elapsed(), LIMITS.longest);
        drop(held);
        assert!(permits.enter(Class::Browse, OTHER, None).await.is_some());
    }

    #[tokio::test(start_paused = true)]
    async fn a_lasting_overload_shortens_the_wait_until_the_queue_is_empty() {
        let permits = Arc::new(Permits::new(1, LIMITS));
        // Returns the waits of the requests that are served.
        let offer = async |count: u128, pause_ms| {
            let mut requests = tokio::task::JoinSet::new();
            for client in 0..count {
                let permits = permits.clone();
                requests.spawn(async move {
                    let began = tokio::time::Instant::now();
                    let _permit = permits.enter(Class::Browse, client, None).await?;
                    let waited = began.elapsed();
                    tokio::time::sleep(Duration::from_millis(200)).await;
                    Some(waited)
                });
                tokio::time::sleep(Duration::from_millis(pause_ms)).await;
            }
            Vec::from_iter(requests.join_all().await.into_iter().flatten())
        };
        let waits = offer(600, 100).await;
        assert!(waits.len() >= 300, "{waits:?}");
        let is_short = |wait: &Duration| *wait <= LIMITS.longest_in_overload;
        assert!(waits[100..].iter().all(is_short), "{waits:?}");
        assert_eq!(offer(20, 0).await.len(), 20, "a burst");
    }

    #[tokio::test(start_paused = true)]
    async fn a_higher_limit_admits_requests_that_wait() {
        let permits = Arc::new(Permits::new(1, LIMITS));
        let held = permits.enter(Class::Browse, BUSY, None).await.unwrap();
        let served = Arc::default();
        let asking = ask(&permits, OTHER, 20, &served);
        tokio::time::sleep(Duration::from_millis(5)).await;
        assert!(served.lock().unwrap().is_empty());
        permits.set_limit(100);
        for request in asking {
            request.await.unwrap();
        }
        assert!(
            served
                .lock()
                .unwrap()
                .iter()
                .all(|(_, has_permit)| *has_permit)
        );
        drop(held);
    }
}
