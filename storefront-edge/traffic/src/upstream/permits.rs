//! The places for requests at one instance. A request that finds none waits in a line, where the
//! clients take turns. So a client with a thousand requests delays another one by one request.

use std::{
    collections::VecDeque,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use tokio::{sync::Notify, time::timeout};

use crate::limits::concurrency::{Class, ConcurrencyLimit, Permit};

/// How long requests may wait, and how many of them.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Patience {
    pub(crate) longest: Duration,
    pub(crate) most_waiting: usize,
}

/// A request in the line.
#[derive(Clone, Debug)]
struct Waiting {
    /// Called when there may be a place.
    turn: Arc<Notify>,
}

impl Waiting {
    fn is(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.turn, &other.turn)
    }
}

/// The waiting requests of each client. The first client is next.
#[derive(Debug, Default)]
struct Line {
    clients: VecDeque<(u128, VecDeque<Waiting>)>,
    length: usize,
}

impl Line {
    /// Adds a request. A full line gives up the newest request of the client that has the most.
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

    /// Removes a request. Returns false if the line has given it up.
    fn leave(&mut self, client: u128, request: &Waiting) -> bool {
        let Some(nth) = self.clients.iter().position(|(known, _)| *known == client) else {
            return false;
        };
        let requests = &mut self.clients[nth].1;
        let Some(place) = requests.iter().position(|waiting| waiting.is(request)) else {
            return false;
        };
        requests.remove(place);
        self.length -= 1;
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
pub(super) struct Places {
    running: ConcurrencyLimit,
    /// One line for each class, because a class can have places that others cannot use.
    lines: Mutex<[Line; 3]>,
    patience: Patience,
}

/// A place of one request. Dropping it calls the next one.
pub(super) struct Place<'a> {
    places: &'a Places,
    permit: Option<Permit<'a>>,
}

impl Drop for Place<'_> {
    fn drop(&mut self) {
        drop(self.permit.take());
        self.places.call_next();
    }
}

/// A request that waits. Dropping it leaves the line.
struct InLine<'a> {
    places: &'a Places,
    class: Class,
    client: u128,
    request: Waiting,
}

impl Drop for InLine<'_> {
    fn drop(&mut self) {
        self.places.lines()[self.class as usize].leave(self.client, &self.request);
        // It may have been called just now.
        self.places.call_next();
    }
}

impl Places {
    pub(super) fn new(limit: usize, patience: Patience) -> Self {
        Self {
            running: ConcurrencyLimit::new(limit),
            lines: Mutex::default(),
            patience,
        }
    }

    fn lines(&self) -> MutexGuard<'_, [Line; 3]> {
        self.lines.lock().unwrap_or_else(PoisonError::into_inner)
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

    /// Calls the first request of each line. It stays there until it has a place.
    fn call_next(&self) {
        for next in self.lines().iter().filter_map(Line::next) {
            next.turn.notify_one();
        }
    }

    /// Returns a place, after a wait if all are taken. `None` if the line is full or too slow.
    /// `longest` replaces the usual patience.
    pub(super) async fn enter(
        &self,
        class: Class,
        client: u128,
        longest: Option<Duration>,
    ) -> Option<Place<'_>> {
        let place = |permit| Place {
            places: self,
            permit: Some(permit),
        };
        let request = Waiting {
            turn: Arc::default(),
        };
        {
            let line = &mut self.lines()[class as usize];
            if line.length == 0
                && let Some(permit) = self.running.enter(class)
            {
                return Some(place(permit));
            }
            if !line.join(client, &request, self.patience.most_waiting) {
                return None;
            }
        }
        let waiting = InLine {
            places: self,
            class,
            client,
            request,
        };
        // A place may have become free before the request was in the line.
        self.call_next();
        timeout(longest.unwrap_or(self.patience.longest), waiting.wait())
            .await
            .ok()
            .flatten()
            .map(place)
    }
}

impl<'a> InLine<'a> {
    async fn wait(&self) -> Option<Permit<'a>> {
        loop {
            self.request.turn.notified().await;
            let line = &mut self.places.lines()[self.class as usize];
            if !line.contains(self.client, &self.request) {
                return None;
            }
            let Some(permit) = self.places.running.enter(self.class) else {
                continue;
            };
            line.leave(self.client, &self.request);
            line.served(self.client);
            return Some(permit);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PATIENCE: Patience = Patience {
        longest: Duration::from_secs(5),
        most_waiting: 100,
    };

    const BUSY: u128 = 1;
    const OTHER: u128 = 2;

    /// Starts requests of one client. Each reports its client when it has a place, and keeps it for
    /// a moment.
    fn ask(
        places: &Arc<Places>,
        client: u128,
        times: usize,
        served: &Arc<Mutex<Vec<(u128, bool)>>>,
    ) -> Vec<tokio::task::JoinHandle<()>> {
        let ask = |_| {
            let places = places.clone();
            let served = served.clone();
            tokio::spawn(async move {
                let place = places.enter(Class::Browse, client, None).await;
                served.lock().unwrap().push((client, place.is_some()));
                tokio::time::sleep(Duration::from_millis(10)).await;
            })
        };
        (0..times).map(ask).collect()
    }

    #[tokio::test(start_paused = true)]
    async fn clients_take_turns_and_the_busiest_one_loses_its_places_in_a_full_line() {
        let places = Arc::new(Places::new(1, PATIENCE));
        let served = Arc::default();
        let mut asking = ask(&places, BUSY, 1_000, &served);
        tokio::time::sleep(Duration::from_millis(5)).await;
        asking.extend(ask(&places, OTHER, 10, &served));
        for request in asking {
            request.await.unwrap();
        }
        let served = served.lock().unwrap();
        let of = |client| served.iter().filter(move |(known, _)| *known == client);
        assert_eq!(of(OTHER).filter(|(_, has_place)| *has_place).count(), 10);
        assert!(of(BUSY).filter(|(_, has_place)| *has_place).count() >= 90);
        let with_place = served.iter().filter(|(_, has_place)| *has_place);
        let last = with_place
            .enumerate()
            .filter(|(_, (client, _))| *client == OTHER)
            .map(|(nth, _)| nth)
            .last();
        assert!(last.unwrap() <= 25, "the other client waited for {last:?}");
        assert_eq!(places.taken(), 0);
        assert!(places.lines().iter().all(|line| line.length == 0));
    }

    #[tokio::test(start_paused = true)]
    async fn a_request_gives_up_after_its_patience_and_blocks_nobody() {
        let places = Arc::new(Places::new(1, PATIENCE));
        let held = places.enter(Class::Browse, BUSY, None).await.unwrap();
        let began = tokio::time::Instant::now();
        assert!(places.enter(Class::Browse, OTHER, None).await.is_none());
        assert_eq!(began.elapsed(), PATIENCE.longest);
        drop(held);
        assert!(places.enter(Class::Browse, OTHER, None).await.is_some());
    }

    #[tokio::test(start_paused = true)]
    async fn a_higher_limit_admits_requests_that_wait() {
        let places = Arc::new(Places::new(1, PATIENCE));
        let held = places.enter(Class::Browse, BUSY, None).await.unwrap();
        let served = Arc::default();
        let asking = ask(&places, OTHER, 20, &served);
        tokio::time::sleep(Duration::from_millis(5)).await;
        assert!(served.lock().unwrap().is_empty());
        places.set_limit(100);
        for request in asking {
            request.await.unwrap();
        }
        assert!(
            served
                .lock()
                .unwrap()
                .iter()
                .all(|(_, has_place)| *has_place)
        );
        drop(held);
    }
}
