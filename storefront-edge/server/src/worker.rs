//! A server thread. It accepts connections, up to a limit for each client, and distributes them
//! evenly over all threads.

mod shutdown;
mod timeouts;

use std::{
    cell::{Cell, RefCell},
    collections::{HashMap, hash_map},
    net::{IpAddr, SocketAddr, TcpListener as StdListener, TcpStream as StdStream},
    rc::Rc,
    sync::{
        Arc, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicUsize, Ordering},
    },
    time::{Duration, Instant},
};

use hyper::server::conn::http1::Builder as Http1;
use slab::Slab;
use storefront_service::client_address::{self, Network};
use tokio::{
    net::{TcpListener, TcpStream},
    runtime::{Builder, LocalOptions},
    sync::{Notify, mpsc},
};
use tokio_util::{either::Either, sync::CancellationToken, task::TaskTracker};

use crate::{
    Handler, MAX_HEAD_BYTES, Settings,
    connection::{ConnectionState, Phase, Shared, TICKS_PER_SECOND, Tick, Tls},
    fast_path::READ_BYTES,
    http1, http2,
};

/// Pause after a failed accept, for example if the process has no free file descriptors.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);

pub(crate) struct Thread {
    pub(crate) number: usize,
    pub(crate) listener: StdListener,
    pub(crate) balancer: Balancer,
    /// Connections from other threads.
    pub(crate) received: mpsc::Receiver<Accepted>,
    /// Maximum number of connections.
    pub(crate) limit: usize,
    pub(crate) settings: Settings,
    pub(crate) shutdown: CancellationToken,
    /// Stops the thread without waiting for requests.
    pub(crate) abort: CancellationToken,
}

struct Worker<H> {
    shared: Rc<Shared<H>>,
    tls: Option<Tls>,
    now: Rc<Cell<Tick>>,
    connections: RefCell<Slab<Rc<ConnectionState>>>,
    stall_limit: Tick,
    clients: Arc<Clients>,
    balancer: Balancer,
    work: TaskTracker,
    limit: usize,
    label: String,
    /// Notifies the listener that a connection has closed.
    closed: Notify,
}

/// Serves on the calling thread.
pub(crate) fn run<H: Handler>(thread: Thread, make: impl FnOnce() -> H) -> anyhow::Result<()> {
    let runtime = Builder::new_current_thread()
        .enable_all()
        .build_local(LocalOptions::default())?;
    let served = runtime.block_on(async {
        let worker = Rc::new(Worker::new(make(), &thread));
        let incoming = Incoming {
            listener: TcpListener::from_std(thread.listener)?,
            received: thread.received,
        };
        tokio::select! {
            () = worker.serve_until(incoming, &thread.shutdown) => {}
            () = worker.enforce_timeouts() => {}
            () = thread.abort.cancelled() => {}
        }
        Ok(())
    });
    // Do not wait for blocking calls of libraries.
    runtime.shutdown_background();
    served
}

impl<H> Worker<H> {
    fn new(handler: H, thread: &Thread) -> Self {
        let settings = &thread.settings;
        let mut http1 = Http1::new();
        // Without a timer, hyper has no timeouts. `enforce_time_limits` has them instead.
        http1.max_header_size(MAX_HEAD_BYTES);
        let shared = Shared {
            handler,
            http1,
            buffers: RefCell::new((vec![0; READ_BYTES].into(), Vec::new())),
            spare_output: Rc::default(),
            stall_limit: settings.stall_limit,
            draining: Cell::new(None),
        };
        let stall_limit = settings.stall_limit.as_millis() * u128::from(TICKS_PER_SECOND) / 1_000;
        Self {
            shared: Rc::new(shared),
            tls: settings.tls.clone().map(Tls::new),
            now: Rc::default(),
            connections: RefCell::default(),
            stall_limit: u32::try_from(stall_limit).unwrap_or(u32::MAX),
            clients: settings.clients.clone(),
            balancer: thread.balancer.clone(),
            work: settings.work.clone(),
            limit: thread.limit,
            label: format!("{}-{}", settings.name, thread.number),
            closed: Notify::new(),
        }
    }

    fn count(&self) -> usize {
        self.connections.borrow().len()
    }
}

impl<H: Handler> Worker<H> {
    /// Never returns.
    async fn accept(self: &Rc<Self>, incoming: &mut Incoming) {
        loop {
            while self.count() >= self.limit {
                // Clients wait in the kernel's queue. The timeout for idle connections is short
                // now.
                self.closed.notified().await;
            }
            match incoming.next().await {
                Ok((stream, address, is_new)) => {
                    // A thread that shuts down may not accept it any more.
                    let is_settled = !is_new || self.shared.is_draining();
                    let stream = if is_settled {
                        Some(stream)
                    } else {
                        self.balancer.pass_on(stream, address)
                    };
                    if let Some(stream) = stream {
                        self.begin(stream, address);
                    }
                }
                Err(error) => {
                    tracing::warn!(%error, "cannot accept a connection");
                    tokio::time::sleep(ACCEPT_PAUSE).await;
                }
            }
        }
    }

    fn begin(self: &Rc<Self>, stream: TcpStream, address: SocketAddr) {
        let Some(counted) = self.clients.count(address.ip()) else {
            metrics::counter!("edge_connections_refused_total", "status" => "too_many")
                .increment(1);
            // The thread that accepted the connection may have counted it here.
            return self.balancer.publish(self.count());
        };
        let phase = if self.tls.is_some() {
            Phase::Handshake
        } else {
            Phase::Idle
        };
        let state = Rc::new(ConnectionState::new(
            self.now.clone(),
            phase,
            counted.is_proxy,
        ));
        let key = self.connections.borrow_mut().insert(state.clone());
        let entry = Entry {
            key,
            worker: self.clone(),
            _counted: counted,
        };
        self.balancer.publish(self.count());
        tokio::task::spawn_local(async move {
            serve(&entry.worker, stream, address, state).await;
            drop(entry);
        });
    }
}

/// Serves a connection to its end.
async fn serve<H: Handler>(
    worker: &Worker<H>,
    stream: TcpStream,
    address: SocketAddr,
    state: Rc<ConnectionState>,
) {
    let shared = &worker.shared;
    let Some(tls) = &worker.tls else {
        return http1::serve(shared, Either::Left(stream), address, state).await;
    };
    // Large futures are in boxes, so that an idle connection needs little memory.
    let Some(stream) = Box::pin(tls.accept(stream, &state)).await else {
        return;
    };
    match stream.get_ref().1.alpn_protocol() {
        Some(b"h2") => Box::pin(http2::serve(shared.clone(), stream, address, state)).await,
        _ => {
            state.enter(Phase::Idle);
            http1::serve(shared, Either::Right(stream), address, state).await;
        }
    }
}

/// New connections, and those from other threads.
struct Incoming {
    listener: TcpListener,
    received: mpsc::Receiver<Accepted>,
}

impl Incoming {
    /// Also returns whether the connection is new.
    async fn next(&mut self) -> std::io::Result<(TcpStream, SocketAddr, bool)> {
        tokio::select! {
            biased;
            Some((stream, address)) = self.received.recv() => Ok((TcpStream::from_std(stream)?, address, false)),
            accepted = self.listener.accept() => accepted.map(|(stream, address)| (stream, address, true)),
        }
    }
}

/// Removes a connection from its thread on drop.
struct Entry<H> {
    key: usize,
    worker: Rc<Worker<H>>,
    _counted: CountedClient,
}

impl<H> Drop for Entry<H> {
    fn drop(&mut self) {
        self.worker.connections.borrow_mut().remove(self.key);
        self.worker.balancer.publish(self.worker.count());
        self.worker.closed.notify_one();
    }
}

/// Connections on their way to one thread. If the queue is full, connections stay where they are.
const MAX_QUEUED: usize = 256;

/// A connection that another thread has accepted.
pub(crate) type Accepted = (StdStream, SocketAddr);

#[derive(Debug)]
struct Member {
    connections: AtomicUsize,
    queue: mpsc::Sender<Accepted>,
}

/// Distributes connections evenly over the threads. The kernel chooses a thread by the client's
/// address: of 64 connections, one thread may get 40 and the other 24.
#[derive(Clone, Debug)]
pub(crate) struct Balancer {
    members: Arc<[Member]>,
    own: usize,
    /// Threads that still have connections.
    active: Arc<AtomicUsize>,
    all_done: CancellationToken,
}

impl Balancer {
    /// Returns a balancer for each thread, and the queue of connections that it gets from the
    /// others.
    pub(crate) fn for_threads(threads: usize) -> Vec<(Self, mpsc::Receiver<Accepted>)> {
        let (senders, receivers): (Vec<_>, Vec<_>) =
            (0..threads).map(|_| mpsc::channel(MAX_QUEUED)).unzip();
        let members: Arc<[Member]> = senders
            .into_iter()
            .map(|queue| Member {
                connections: AtomicUsize::new(0),
                queue,
            })
            .collect();
        let active = Arc::new(AtomicUsize::new(threads));
        let all_done = CancellationToken::new();
        let balancer = |own| Self {
            members: members.clone(),
            own,
            active: active.clone(),
            all_done: all_done.clone(),
        };
        (0..threads).map(balancer).zip(receivers).collect()
    }

    /// Waits until no thread has a connection. A request of another thread may use a connection to
    /// a service that belongs to this thread's runtime.
    async fn wait_for_others(&self) {
        if self.active.fetch_sub(1, Ordering::AcqRel) == 1 {
            self.all_done.cancel();
        }
        self.all_done.cancelled().await;
    }

    /// Publishes the number of this thread's connections.
    fn publish(&self, connections: usize) {
        self.members[self.own]
            .connections
            .store(connections, Ordering::Relaxed);
    }

    /// Moves a new connection to the thread with the fewest. Returns the connection if it should
    /// stay here.
    fn pass_on(&self, stream: TcpStream, address: SocketAddr) -> Option<TcpStream> {
        let connections = |member: &Member| member.connections.load(Ordering::Relaxed);
        let Some(least) = self.members.iter().min_by_key(|member| connections(member)) else {
            return Some(stream);
        };
        if !has_too_many(connections(&self.members[self.own]), connections(least)) {
            return Some(stream);
        }
        let Ok(slot) = least.queue.try_reserve() else {
            return Some(stream);
        };
        // Count it now, so that other threads do not choose the same one.
        least.connections.fetch_add(1, Ordering::Relaxed);
        match stream.into_std() {
            Ok(stream) => slot.send((stream, address)),
            Err(error) => tracing::debug!(%error, "cannot move a connection to another thread"),
        }
        None
    }
}

/// Moving a connection takes some microseconds, so a difference of less than 1/64 is acceptable.
fn has_too_many(own: usize, least: usize) -> bool {
    own > least + least / 64
}

/// A front end renews its exemption with each request that is not a cache hit.
const EXEMPTION: Duration = Duration::from_secs(10 * 60);

/// A serverless front end has many addresses, but few connections from each.
const MAX_EXEMPT: usize = 1_024;

/// Counts the open connections or the uploads of each client, so that one client cannot take all of
/// them. Shared by all threads.
#[derive(Debug)]
pub struct Clients {
    /// They have no limit, because each of them serves many clients.
    proxies: Vec<Network>,
    max: usize,
    /// Connections or uploads by client: an IPv4 address or an IPv6 /56.
    open: Mutex<HashMap<u128, usize>>,
    /// When each client last got its exemption.
    exempted: Mutex<HashMap<u128, Instant>>,
}

impl Clients {
    pub fn new(proxies: Vec<Network>, max: usize) -> Arc<Self> {
        Arc::new(Self {
            proxies,
            max,
            open: Mutex::default(),
            exempted: Mutex::default(),
        })
    }

    /// Lifts the limit for some minutes, for a client that has proved to serve many shoppers. A new
    /// connection has sent no request yet, so only its address can tell.
    pub fn exempt(&self, address: IpAddr) {
        let mut exempted = self.exempted();
        if exempted.len() >= MAX_EXEMPT
            && let Some((&oldest, _)) = exempted.iter().min_by_key(|(_, at)| **at)
        {
            exempted.remove(&oldest);
        }
        exempted.insert(client_address::number(address), Instant::now());
    }

    fn is_exempt(&self, client: u128) -> bool {
        let at = self.exempted().get(&client).copied();
        at.is_some_and(|at| at.elapsed() < EXEMPTION)
    }

    fn exempted(&self) -> MutexGuard<'_, HashMap<u128, Instant>> {
        self.exempted.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn open(&self) -> MutexGuard<'_, HashMap<u128, usize>> {
        self.open.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Counts a connection or an upload until the returned value is dropped. Returns `None` if the
    /// client has too many.
    pub fn count(self: &Arc<Self>, address: IpAddr) -> Option<CountedClient> {
        self.count_up_to(address, self.max)
    }

    /// The same with another limit.
    pub fn count_up_to(self: &Arc<Self>, address: IpAddr, max: usize) -> Option<CountedClient> {
        let is_proxy = client_address::is_trusted(address, &self.proxies);
        let client = client_address::number(address);
        let mut open = self.open();
        let count = open.get(&client).copied().unwrap_or_default();
        if count >= max && !is_proxy && !self.is_exempt(client) {
            return None;
        }
        open.insert(client, count + 1);
        Some(CountedClient {
            clients: self.clone(),
            client,
            is_proxy,
        })
    }
}

pub struct CountedClient {
    clients: Arc<Clients>,
    client: u128,
    is_proxy: bool,
}

impl Drop for CountedClient {
    fn drop(&mut self) {
        if let hash_map::Entry::Occupied(mut count) = self.clients.open().entry(self.client) {
            *count.get_mut() -= 1;
            if *count.get() == 0 {
                count.remove();
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn balances_few_connections_exactly_and_many_roughly() {
        assert!(
            !has_too_many(0, 0)
                && has_too_many(1, 0)
                && has_too_many(33, 32)
                && !has_too_many(32, 32)
        );
        assert!(!has_too_many(50_500, 50_000) && has_too_many(51_000, 50_000));
    }

    #[test]
    fn an_exempt_client_has_no_limit_and_is_no_proxy() {
        let clients = Clients::new(Vec::new(), 0);
        let address = |number: u32| IpAddr::from(number.to_be_bytes());
        clients.exempt(address(1));
        assert!(clients.count(address(1)).is_some_and(|one| !one.is_proxy));
        assert!(clients.count(address(2)).is_none());
        (2..2_000).for_each(|number| clients.exempt(address(number)));
        assert_eq!(clients.exempted().len(), MAX_EXEMPT);
    }

    #[test]
    fn each_client_has_its_own_limit_and_trusted_proxies_have_none() {
        let clients = Clients::new(vec!["10.0.0.0/8".parse().unwrap()], 2);
        let connect = |address: &str| clients.count(address.parse().unwrap());
        let first = connect("2001:db8::1");
        let _second = connect("2001:db8::2");
        assert!(
            first.is_some() && connect("2001:db8::3").is_none(),
            "all addresses of a /56 are one client"
        );
        assert!(connect("2001:db8:0:100::1").is_some_and(|other| !other.is_proxy));
        drop(first);
        assert!(connect("2001:db8::3").is_some());
        let many: Vec<_> = (0..5).map(|_| connect("::ffff:10.0.0.1")).collect();
        assert!(
            many.iter()
                .all(|one| one.as_ref().is_some_and(|one| one.is_proxy))
        );
        drop(many);
        assert_eq!(
            clients.open().len(),
            1,
            "a client without connections takes memory"
        );
    }
}
