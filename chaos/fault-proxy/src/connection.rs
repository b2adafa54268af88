//! Accepts the connections of a link, and forwards them in both directions.

use std::{
    io,
    net::SocketAddr,
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

use deploy_api::links::Condition;
use socket2::{Domain, Protocol, SockRef, Socket, Type};
use tokio::{
    io::{Interest, Ready},
    net::{TcpListener, TcpStream},
    sync::watch,
    time::{Instant, sleep_until, timeout},
    try_join,
};

use crate::{
    link::{Direction, LinkState},
    pump::{Broken, Pump},
};

const BACKLOG: i32 = 1_024;

/// Pause after a failed `accept`, for example because the process has no free file descriptors.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);

/// Connect timeout. The target runs on the same machine.
const CONNECT_LIMIT: Duration = Duration::from_secs(5);

fn socket(address: SocketAddr) -> io::Result<Socket> {
    let socket = Socket::new(
        Domain::for_address(address),
        Type::STREAM.nonblocking(),
        Some(Protocol::TCP),
    )?;
    socket.set_reuse_address(true)?;
    socket.set_reuse_port(true)?;
    socket.bind(&address.into())?;
    Ok(socket)
}

/// The port of a link. While the link refuses connections, `_reserved` stays bound without
/// listening. So the kernel refuses connections, and no other process can take the port.
pub(crate) struct LinkListener {
    _reserved: Socket,
    address: SocketAddr,
    listener: Option<TcpListener>,
}

impl LinkListener {
    pub(crate) fn open(address: SocketAddr) -> io::Result<Self> {
        let reserved = socket(address)?;
        let address = reserved.local_addr()?.as_socket().unwrap_or(address);
        let mut port = Self {
            _reserved: reserved,
            address,
            listener: None,
        };
        port.listen(true)?;
        Ok(port)
    }

    pub(crate) fn address(&self) -> SocketAddr {
        self.address
    }

    fn listen(&mut self, wanted: bool) -> io::Result<()> {
        if !wanted {
            self.listener = None;
        } else if self.listener.is_none() {
            let socket = socket(self.address)?;
            socket.listen(BACKLOG)?;
            self.listener = Some(TcpListener::from_std(socket.into())?);
        }
        Ok(())
    }
}

/// Accepts connections until the proxy stops.
pub(crate) async fn accept(mut port: LinkListener, link: Arc<LinkState>) {
    let mut condition = link.condition.subscribe();
    loop {
        let refuses = condition.borrow_and_update().refuse;
        if let Err(error) = port.listen(!refuses) {
            tracing::error!(link = link.spec.name, %error, "cannot listen for connections of the link");
            tokio::time::sleep(ACCEPT_PAUSE).await;
            continue;
        }
        let Some(listener) = &port.listener else {
            if condition.changed().await.is_err() {
                return;
            }
            continue;
        };
        tokio::select! {
            biased;
            changed = condition.changed() => if changed.is_err() { return },
            () = accept_one(listener, &link) => {}
        }
    }
}

async fn accept_one(listener: &TcpListener, link: &Arc<LinkState>) {
    let Ok(place) = link.places.acquire().await else {
        return;
    };
    match listener.accept().await {
        Ok((caller, _)) => {
            place.forget();
            link.accepted.fetch_add(1, Ordering::Relaxed);
            link.open.fetch_add(1, Ordering::Relaxed);
            let link = link.clone();
            tokio::spawn(async move {
                carry(caller, link.clone()).await;
                link.open.fetch_sub(1, Ordering::Relaxed);
                link.places.add_permits(1);
            });
        }
        Err(error) => {
            tracing::warn!(link = link.spec.name, %error, "cannot accept a connection");
            tokio::time::sleep(ACCEPT_PAUSE).await;
        }
    }
}

/// Forwards an accepted connection until it ends. If it ends early, both sides receive a reset.
async fn carry(mut caller: TcpStream, link: Arc<LinkState>) {
    let condition = link.condition.subscribe();
    let ended = match open(&caller, &link, condition.clone()).await {
        Ok(mut target) => {
            let ended = both_ways(&mut caller, &mut target, &link, condition).await;
            if ended.is_err() {
                abort(&target);
            }
            ended
        }
        Err(broken) => Err(broken),
    };
    if let Err(broken) = ended {
        if matches!(broken, Broken::Reset) {
            link.count_reset();
        }
        abort(&caller);
    }
}

/// With a linger time of zero, closing the socket resets the connection.
fn abort(stream: &TcpStream) {
    let _ = SockRef::from(stream).set_linger(Some(Duration::ZERO));
}

/// Connects to the target after one simulated round trip, as soon as the link lets connections
/// through.
///
/// The kernel accepts callers that a real black hole would leave in their TCP handshake. Those that
/// give up must not reach the target, or a heal would bring it all attempts of the fault at once.
async fn open(
    caller: &TcpStream,
    link: &LinkState,
    mut condition: watch::Receiver<Condition>,
) -> Result<TcpStream, Broken> {
    let accepted = Instant::now();
    let mut was_held = false;
    loop {
        let now = *condition.borrow_and_update();
        if now.reset {
            return Err(Broken::Reset);
        }
        was_held |= !now.connects();
        let done = accepted + now.round_trip();
        if now.connects() && done <= Instant::now() {
            break;
        }
        tokio::select! {
            changed = condition.changed() => changed.map_err(|_| Broken::Closed)?,
            () = sleep_until(done), if now.connects() => {}
        }
    }
    if was_held && has_closed(caller).await {
        return Err(Broken::Closed);
    }
    caller.set_nodelay(true)?;
    let late = |_| Broken::from(io::Error::from(io::ErrorKind::TimedOut));
    let target = timeout(CONNECT_LIMIT, TcpStream::connect(link.spec.target))
        .await
        .map_err(late)??;
    target.set_nodelay(true)?;
    Ok(target)
}

/// Also sees a close behind unread bytes.
async fn has_closed(caller: &TcpStream) -> bool {
    let ready = timeout(Duration::ZERO, caller.ready(Interest::READABLE)).await;
    ready.is_ok_and(|ready| ready.is_ok_and(Ready::is_read_closed))
}

async fn both_ways(
    caller: &mut TcpStream,
    target: &mut TcpStream,
    link: &LinkState,
    condition: watch::Receiver<Condition>,
) -> Result<(), Broken> {
    let (from_caller, to_caller) = caller.split();
    let (from_target, to_target) = target.split();
    let forward =
        Pump::new(from_caller, to_target, link, Direction::Forward).run(condition.clone());
    let backward = Pump::new(from_target, to_caller, link, Direction::Backward).run(condition);
    try_join!(forward, backward).map(drop)
}
