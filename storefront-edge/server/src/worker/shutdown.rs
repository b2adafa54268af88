//! Ends a server thread without losing requests.

use std::{rc::Rc, time::Duration};

use futures_util::FutureExt;
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;

use super::{ACCEPT_PAUSE, Incoming, Worker};
use crate::Handler;

/// Failures after which the thread stops accepting the last connections. This takes a second, and
/// other connections may free file descriptors.
const MAX_FAILURES: u32 = 20;

/// For TCP handshakes that began before the shutdown.
const LAST_ACCEPT: Duration = Duration::from_millis(250);

impl<H: Handler> Worker<H> {
    /// Accepts connections until `shutdown`, and then waits until all of them have ended.
    pub(super) async fn serve_until(
        self: &Rc<Self>,
        mut incoming: Incoming,
        shutdown: &CancellationToken,
    ) {
        tokio::select! {
            () = self.accept(&mut incoming) => {}
            () = shutdown.cancelled() => {}
        }
        self.shared.draining.set(Some(self.now.get()));
        self.connections
            .borrow()
            .iter()
            .for_each(|(_, state)| state.wake());
        if let Err(error) = refuse_new_connections(&incoming.listener) {
            tracing::warn!(%error, "clients that connect during this shutdown may have to repeat their requests");
        }
        tokio::select! {
            () = self.accept(&mut incoming) => {}
            () = tokio::time::sleep(LAST_ACCEPT) => {}
        }
        // Empty the queue without returning to the runtime: closing the listener resets the
        // connections in it.
        let next = async || tokio::task::coop::unconstrained(incoming.next()).now_or_never();
        accept_rest(next, |(stream, address, _)| self.begin(stream, address)).await;
        drop(incoming);
        while self.count() > 0 {
            self.closed.notified().await;
        }
        self.balancer.wait_for_others().await;
        // No connection is left that could begin more work.
        self.work.close();
        self.work.wait().await;
    }
}

/// Accepts all connections in the queue. An error does not stop this, because others may follow.
async fn accept_rest<T>(
    mut next: impl AsyncFnMut() -> Option<std::io::Result<T>>,
    mut begin: impl FnMut(T),
) {
    let mut failures = 0;
    while failures < MAX_FAILURES
        && let Some(accepted) = next().await
    {
        match accepted {
            Ok(accepted) => begin(accepted),
            Err(error) => {
                failures += 1;
                tracing::warn!(%error, "cannot accept a connection");
                tokio::time::sleep(ACCEPT_PAUSE).await;
            }
        }
    }
}

/// Drops further SYN packets, so that the queue of the listener becomes empty. Closing a listener
/// resets the connections in its queue, and their clients would lose requests. Clients repeat a SYN
/// after a second, and then reach the next process on this port.
#[cfg(target_os = "linux")]
fn refuse_new_connections(listener: &TcpListener) -> std::io::Result<()> {
    use socket2::SockFilter;
    const LOAD_BYTE: u16 = 0x30;
    const JUMP_IF_SET: u16 = 0x45;
    const RETURN: u16 = 0x06;
    // The packet begins with the TCP header. Its 14th byte has the flags (RFC 9293 section 3.1).
    const FLAGS_AT: u32 = 13;
    const SYN: u32 = 0x02;
    let program = [
        SockFilter::new(LOAD_BYTE, 0, 0, FLAGS_AT),
        SockFilter::new(JUMP_IF_SET, 0, 1, SYN),
        SockFilter::new(RETURN, 0, 0, 0),
        SockFilter::new(RETURN, 0, 0, u32::MAX),
    ];
    socket2::SockRef::from(listener).attach_filter(&program)
}

/// Other systems may reset connections that arrive just before the listener closes.
#[cfg(not(target_os = "linux"))]
fn refuse_new_connections(_: &TcpListener) -> std::io::Result<()> {
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::io::{Error, ErrorKind};

    use storefront_service::shared_listener;
    use tokio::{net::TcpStream, sync::mpsc};

    use super::*;

    #[tokio::test]
    async fn a_failed_accept_does_not_affect_the_others() {
        let broken = || Some(Err(Error::from(ErrorKind::ConnectionAborted)));
        let mut queue = vec![
            Some(Ok(1)),
            broken(),
            Some(Ok(2)),
            broken(),
            broken(),
            Some(Ok(3)),
            None,
            Some(Ok(4)),
        ]
        .into_iter();
        let mut accepted = Vec::new();
        accept_rest(
            async || queue.next().flatten(),
            |number| accepted.push(number),
        )
        .await;
        assert_eq!(accepted, [1, 2, 3]);
        // Permanent errors end the loop.
        accept_rest(async || broken(), |number| accepted.push(number)).await;
    }

    #[tokio::test]
    async fn accepts_the_whole_queue() {
        const WAITING: usize = 300;
        let listener = shared_listener(([127, 0, 0, 1], 0).into()).unwrap();
        let address = listener.local_addr().unwrap();
        let (_sender, received) = mpsc::channel(1);
        let mut incoming = Incoming { listener, received };
        let mut clients = Vec::new();
        for _ in 0..WAITING {
            clients.push(TcpStream::connect(address).await.unwrap());
        }
        incoming.listener.accept().await.unwrap();
        let mut accepted = 1;
        accept_rest(
            async || tokio::task::coop::unconstrained(incoming.next()).now_or_never(),
            |_| accepted += 1,
        )
        .await;
        assert_eq!(accepted, WAITING);
    }

    #[cfg(target_os = "linux")]
    #[tokio::test]
    async fn connections_to_a_closing_listener_reach_the_next_one() {
        use tokio::io::{AsyncReadExt, AsyncWriteExt};
        let old = shared_listener(([127, 0, 0, 1], 0).into()).unwrap();
        let address = old.local_addr().unwrap();
        let mut before = TcpStream::connect(address).await.unwrap();
        refuse_new_connections(&old).unwrap();
        let during = tokio::spawn(TcpStream::connect(address));
        // The client has sent a SYN without an answer. The earlier connection is still in the
        // queue.
        tokio::task::yield_now().await;
        let (mut accepted, _) = old.accept().await.unwrap();
        drop(old);
        let next = shared_listener(address).unwrap();
        accepted.write_all(b"old").await.unwrap();
        drop(accepted);
        let mut received = String::new();
        before.read_to_string(&mut received).await.unwrap();
        assert_eq!(received, "old");
        let during = during.await.unwrap().unwrap();
        let (_, from) = next.accept().await.unwrap();
        assert_eq!(from, during.local_addr().unwrap());
    }
}
