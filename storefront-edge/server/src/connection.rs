//! The common parts of connections over HTTP/1.1 and HTTP/2: their state, the TLS handshake, and
//! the end.

use std::{
    cell::{Cell, RefCell},
    future::poll_fn,
    rc::Rc,
    sync::Arc,
    task::{Context, Poll, Waker},
    time::Duration,
};

use hyper::server::conn::http1;
use tokio::{
    io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt},
    net::TcpStream,
    sync::Semaphore,
};
use tokio_rustls::{TlsAcceptor, rustls::ServerConfig, server::TlsStream};

/// Time since the start of the thread, in steps of 100 ms. One clock for all connections is cheaper
/// than a timer for each.
pub(crate) type Tick = u32;

pub(crate) const TICKS_PER_SECOND: Tick = 10;

/// Bytes to read from a client that is still sending after its last response. Closing the
/// connection with unread bytes would reset it, and the client could lose the response. This covers
/// a body of 1 MB, far more than the API accepts.
const MAX_UNREAD_BYTES: u64 = 2 * 1024 * 1024;

/// Resources that all connections of a thread use.
pub(crate) struct Shared<H> {
    pub(crate) handler: H,
    pub(crate) http1: http1::Builder,
    /// Buffers of the fast path: for requests, and for the head of a response.
    pub(crate) buffers: RefCell<(Box<[u8]>, Vec<u8>)>,
    /// A buffer for HTTP/2 frames.
    pub(crate) spare_output: Rc<RefCell<Vec<u8>>>,
    /// The server ends a response whose client reads nothing for this time.
    pub(crate) stall_limit: Duration,
    /// When the shutdown began.
    pub(crate) draining: Cell<Option<Tick>>,
}

impl<H> Shared<H> {
    pub(crate) fn is_draining(&self) -> bool {
        self.draining.get().is_some()
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Phase {
    Handshake,
    /// The client has sent nothing since the last response.
    Idle,
    ReadingHead,
    Responding,
    /// The last response is written, and the client has not closed the connection yet.
    Closing,
    ClosingHttp2,
}

/// An instruction to a connection that has reached a timeout.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Command {
    ReleaseBuffers,
    /// Send status 408, and close.
    TimeOut,
    /// Close after the running requests.
    Close,
    /// Close now.
    Abort,
}

/// The information that decides about a connection.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Snapshot {
    pub(crate) phase: Phase,
    /// The duration of the phase.
    pub(crate) age: Tick,
    /// The time since the client last read something, if data waits for it.
    pub(crate) stalled: Option<Tick>,
    pub(crate) stall_limit: Tick,
    pub(crate) has_buffers: bool,
    /// The time since the shutdown began.
    pub(crate) draining: Option<Tick>,
    pub(crate) is_crowded: bool,
}

/// Shared by a connection's tasks and the thread's clock.
pub(crate) struct ConnectionState {
    /// The other end is one of `--trusted-proxies`.
    pub(crate) is_proxy: bool,
    now: Rc<Cell<Tick>>,
    phase: Cell<Phase>,
    since: Cell<Tick>,
    /// Since when the socket takes no data.
    blocked: Cell<Option<Tick>>,
    /// Running requests. HTTP/2 allows several.
    requests: Cell<u32>,
    has_buffers: Cell<bool>,
    /// Heads of 1xx responses over HTTP/1.1 that the client has not received yet.
    pub(crate) interim: RefCell<Vec<u8>>,
    command: Cell<Option<Command>>,
    waker: RefCell<Option<Waker>>,
}

impl ConnectionState {
    pub(crate) fn new(now: Rc<Cell<Tick>>, phase: Phase, is_proxy: bool) -> Self {
        Self {
            is_proxy,
            phase: Cell::new(phase),
            since: Cell::new(now.get()),
            now,
            blocked: Cell::new(None),
            requests: Cell::new(0),
            has_buffers: Cell::new(false),
            interim: RefCell::default(),
            command: Cell::new(None),
            waker: RefCell::new(None),
        }
    }

    #[inline]
    pub(crate) fn phase(&self) -> Phase {
        self.phase.get()
    }

    #[inline]
    pub(crate) fn enter(&self, phase: Phase) {
        self.phase.set(phase);
        self.since.set(self.now.get());
    }

    /// Records that the client has sent bytes. On an idle connection, they begin the next request.
    #[inline]
    pub(crate) fn has_read(&self) {
        if self.phase.get() == Phase::Idle {
            self.enter(Phase::ReadingHead);
        }
    }

    /// Records whether the socket took data.
    #[inline]
    pub(crate) fn has_written(&self, is_written: bool) {
        match (is_written, self.blocked.get()) {
            (false, None) => self.blocked.set(Some(self.now.get())),
            (true, Some(_)) => self.blocked.set(None),
            _ => {}
        }
    }

    /// Begins a request. It ends when the returned value is dropped.
    #[inline]
    pub(crate) fn begin_request(self: &Rc<Self>) -> ActiveRequest {
        self.requests.set(self.requests.get() + 1);
        self.phase.set(Phase::Responding);
        ActiveRequest(self.clone())
    }

    pub(crate) fn set_buffers(&self, has_buffers: bool) {
        self.has_buffers.set(has_buffers);
    }

    /// Returns true for an idle connection that has released its buffers.
    pub(crate) fn is_parked(&self) -> bool {
        self.phase.get() == Phase::Idle && !self.has_buffers.get()
    }

    pub(crate) fn snapshot(
        &self,
        stall_limit: Tick,
        draining: Option<Tick>,
        is_crowded: bool,
    ) -> Snapshot {
        let now = self.now.get();
        Snapshot {
            phase: self.phase.get(),
            age: now - self.since.get(),
            stalled: self.blocked.get().map(|since| now - since),
            stall_limit,
            has_buffers: self.has_buffers.get() && self.blocked.get().is_none(),
            draining: draining.map(|since| now - since),
            is_crowded,
        }
    }

    pub(crate) fn send(&self, command: Command) {
        self.command.set(Some(command));
        self.wake();
    }

    /// Wakes the task of the connection.
    pub(crate) fn wake(&self) {
        if let Some(waker) = self.waker.borrow().as_ref() {
            waker.wake_by_ref();
        }
    }

    /// Returns the last command, and registers the calling task for the next one.
    #[inline]
    pub(crate) fn take_command(&self, cx: &Context<'_>) -> Option<Command> {
        let mut waker = self.waker.borrow_mut();
        if !waker
            .as_ref()
            .is_some_and(|known| known.will_wake(cx.waker()))
        {
            *waker = Some(cx.waker().clone());
        }
        self.command.take()
    }
}

/// A running request.
pub(crate) struct ActiveRequest(Rc<ConnectionState>);

impl Drop for ActiveRequest {
    #[inline]
    fn drop(&mut self) {
        let left = self.0.requests.get() - 1;
        self.0.requests.set(left);
        if left == 0 {
            self.0.enter(Phase::Idle);
        }
    }
}

/// Simultaneous handshakes on one thread. Each needs about 20 KiB, 80 MiB in all. They take at most
/// 5 s, so an attacker needs 800 slow connections a second to block others.
const MAX_HANDSHAKES: usize = 4096;

/// The supported protocols, the preferred one first.
pub const PROTOCOLS: [&[u8]; 2] = [b"h2", b"http/1.1"];

pub(crate) struct Tls {
    acceptor: TlsAcceptor,
    slots: Semaphore,
}

impl Tls {
    pub(crate) fn new(config: Arc<ServerConfig>) -> Self {
        Self {
            acceptor: config.into(),
            slots: Semaphore::new(MAX_HANDSHAKES),
        }
    }

    /// Returns `None` if the handshake fails or takes too long.
    pub(crate) async fn accept(
        &self,
        stream: TcpStream,
        state: &ConnectionState,
    ) -> Option<Box<TlsStream<TcpStream>>> {
        let handshake = unless_aborted(state, async {
            // A silent client needs no slot.
            let _ = poll_fn(|cx| stream.poll_read_ready(cx)).await;
            let _slot = self.slots.acquire().await.ok()?;
            Some(self.acceptor.accept(stream).into_fallible().await)
        });
        match handshake.await.flatten() {
            Some(Ok(stream)) => Some(Box::new(stream)),
            Some(Err((error, stream))) => {
                metrics::counter!("edge_handshakes_failed_total", "reason" => "failed")
                    .increment(1);
                tracing::debug!(%error, "a TLS handshake failed");
                close(stream, state).await;
                None
            }
            None => {
                metrics::counter!("edge_handshakes_failed_total", "reason" => "too_slow")
                    .increment(1);
                None
            }
        }
    }
}

/// Closes this side of a connection, and waits until the client has closed the other one.
pub(crate) async fn close(
    mut stream: impl AsyncRead + AsyncWrite + Unpin,
    state: &ConnectionState,
) {
    state.enter(Phase::Closing);
    let closing = Box::pin(async {
        stream.shutdown().await?;
        tokio::io::copy(
            &mut (&mut stream).take(MAX_UNREAD_BYTES),
            &mut tokio::io::sink(),
        )
        .await
    });
    // Ignore errors: the connection ends in any case.
    let _ = unless_aborted(state, closing).await;
}

/// Returns `None` if a timeout ends the connection first.
pub(crate) async fn unless_aborted<T>(
    state: &ConnectionState,
    work: impl Future<Output = T>,
) -> Option<T> {
    let mut work = std::pin::pin!(work);
    poll_fn(|cx| match state.take_command(cx) {
        Some(Command::Abort) => Poll::Ready(None),
        _ => work.as_mut().poll(cx).map(Some),
    })
    .await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bytes_begin_a_request_only_on_an_idle_connection() {
        let state = Rc::new(ConnectionState::new(Rc::default(), Phase::Idle, false));
        state.set_buffers(true);
        state.has_read();
        assert_eq!(state.phase(), Phase::ReadingHead);
        let one = state.begin_request();
        let other = state.begin_request();
        state.has_read();
        drop(one);
        assert_eq!(state.phase(), Phase::Responding);
        drop(other);
        assert!(state.phase() == Phase::Idle && state.snapshot(600, None, false).has_buffers);
    }

    #[test]
    fn a_client_stalls_while_its_socket_takes_no_data() {
        let now = Rc::new(Cell::new(0));
        let state = ConnectionState::new(now.clone(), Phase::Responding, false);
        let stalled = || state.snapshot(600, None, false).stalled;
        state.has_written(false);
        now.set(10);
        assert_eq!(stalled(), Some(10));
        state.has_written(true);
        assert_eq!(stalled(), None);
    }
}
