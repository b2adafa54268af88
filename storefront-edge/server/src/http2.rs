//! One connection over HTTP/2. Its task answers requests from the cache, and starts another task
//! for each request that has to wait.

use std::{
    cell::RefCell,
    future::poll_fn,
    io::{self, IoSlice},
    net::SocketAddr,
    pin::{Pin, pin},
    rc::Rc,
    task::{Context, Poll, ready},
    time::Duration,
};

use axum::{BoxError, body::Body};
use bytes::Bytes;
use h2::{
    RecvStream, SendStream,
    server::{Builder, SendResponse},
};
use http::{Method, Request, Response, header};
use http_body::{Body as HttpBody, Frame, SizeHint};
use tokio::{
    io::{AsyncRead, AsyncWrite, ReadBuf},
    net::TcpStream,
    time::{Instant, timeout_at},
};
use tokio_rustls::server::TlsStream;

use crate::{
    Handler, MAX_HEAD_BYTES, Peer,
    connection::{ActiveRequest, Command, ConnectionState, Phase, Shared, unless_aborted},
    request::{answer, answer_now, date},
};

/// Simultaneous requests. Browsers send up to 100.
const MAX_STREAMS: u32 = 128;

/// Bytes of request bodies that the client may send before the server reads them. Forms and JSON
/// have at most 64 KiB.
const STREAM_WINDOW: u32 = 64 * 1024;
const CONNECTION_WINDOW: u32 = 256 * 1024;

/// Bytes of one response that wait to be sent, and of all frames that wait for the socket.
const MAX_WAITING_BYTES: usize = 64 * 1024;

/// Streams that the client resets before their response (CVE-2023-44487), or that the server resets
/// because of errors.
const MAX_RESET: usize = 32;

/// Each byte that the client reads of a response gives it this much more time, up to the stall
/// limit. So it needs a frame of 16 KiB a minute. This is little, because up to 128 responses share
/// a slow connection.
const TIME_PER_BYTE: Duration = Duration::from_millis(4);

fn settings() -> Builder {
    let mut builder = Builder::new();
    builder
        .max_concurrent_streams(MAX_STREAMS)
        .max_pending_accept_reset_streams(MAX_RESET)
        .max_local_error_reset_streams(Some(MAX_RESET))
        .initial_window_size(STREAM_WINDOW)
        .initial_connection_window_size(CONNECTION_WINDOW)
        .max_send_buffer_size(MAX_WAITING_BYTES)
        .max_header_list_size(u32::try_from(MAX_HEAD_BYTES).unwrap_or(u32::MAX));
    builder
}

/// Serves a connection to its end.
pub(crate) async fn serve<H: Handler>(
    shared: Rc<Shared<H>>,
    tls: Box<TlsStream<TcpStream>>,
    address: SocketAddr,
    state: Rc<ConnectionState>,
) {
    let transport = Transport(Rc::new(RefCell::new(Buffered {
        tls,
        state: state.clone(),
        output: Vec::new(),
        sent: 0,
        spare: shared.spare_output.clone(),
    })));
    let mut handshake = pin!(settings().handshake::<_, Bytes>(transport.clone()));
    let connection = poll_fn(|cx| {
        let connection = handshake.as_mut().poll(cx);
        transport.send(cx);
        connection
    });
    let Some(Ok(mut connection)) = unless_aborted(&state, connection).await else {
        return;
    };
    state.enter(Phase::Idle);
    let mut is_ending = false;
    poll_fn(|cx| {
        let command = state.take_command(cx);
        if command == Some(Command::Abort) {
            return Poll::Ready(());
        }
        // The client learns which requests the server will still answer.
        if !is_ending && (command == Some(Command::Close) || shared.is_draining()) {
            is_ending = true;
            connection.graceful_shutdown();
        }
        if command == Some(Command::Close) && state.phase() == Phase::Idle {
            state.enter(Phase::ClosingHttp2);
        }
        match connection.poll_accept(cx) {
            Poll::Ready(Some(Ok((request, response)))) => {
                let peer = Peer {
                    address,
                    is_https: true,
                    is_proxy: state.is_proxy,
                };
                respond(&shared, &state, peer, request, response, cx);
                // The next turn accepts the next request. Other connections of this thread go
                // first.
                cx.waker().wake_by_ref();
                Poll::Pending
            }
            Poll::Ready(Some(Err(error))) => {
                tracing::debug!(%error, "a connection ended early");
                Poll::Ready(())
            }
            Poll::Ready(None) => Poll::Ready(()),
            Poll::Pending => {
                transport.send(cx);
                Poll::Pending
            }
        }
    })
    .await;
}

fn respond<H: Handler>(
    shared: &Rc<Shared<H>>,
    state: &Rc<ConnectionState>,
    peer: Peer,
    request: Request<RecvStream>,
    response: SendResponse<Bytes>,
    cx: &mut Context<'_>,
) {
    let active = state.begin_request();
    let is_head = request.method() == Method::HEAD;
    let stall_limit = shared.stall_limit;
    if let Some(answer) = answer_now(&shared.handler, &request, peer) {
        let mut sending = Box::pin(send(active, stall_limit, response, answer, is_head));
        // This nearly always sends the whole response. Only a large one, or a client with a small
        // window, needs a task.
        if sending.as_mut().poll(cx).is_pending() {
            tokio::task::spawn_local(sending);
        }
        return;
    }
    let shared = shared.clone();
    tokio::task::spawn_local(async move {
        let response = RefCell::new(response);
        let answered = {
            let send_interim = |interim: Response<()>| {
                // Ignore errors: if the client has cancelled the request, the next poll notices.
                let _ = response.borrow_mut().send_informational(interim);
            };
            let mut answer = pin!(answer(
                &shared.handler,
                request.map(RequestBody::wrap),
                peer,
                send_interim
            ));
            // If the client cancels the request, this drops the handler's future.
            poll_fn(|cx| match answer.as_mut().poll(cx) {
                Poll::Ready(answer) => Poll::Ready(Some(answer)),
                Poll::Pending => response.borrow_mut().poll_reset(cx).map(|_| None),
            })
            .await
        };
        if let Some(answer) = answered {
            send(active, stall_limit, response.into_inner(), answer, is_head).await;
        }
    });
}

/// Sends a response as fast as the client's flow control window allows.
async fn send<B>(
    _active: ActiveRequest,
    stall_limit: Duration,
    mut response: SendResponse<Bytes>,
    answer: Response<B>,
    is_head: bool,
) where
    B: HttpBody<Data = Bytes, Error = BoxError> + Unpin,
{
    let (mut head, mut body) = answer.into_parts();
    // HTTP/2 does not allow these headers.
    for name in [
        header::CONNECTION,
        header::TRANSFER_ENCODING,
        header::UPGRADE,
    ] {
        head.headers.remove(name);
    }
    head.headers.entry(header::DATE).or_insert_with(date);
    let sending = async {
        if !body.is_end_stream()
            && let Some(length) = body.size_hint().exact()
        {
            head.headers
                .entry(header::CONTENT_LENGTH)
                .or_insert_with(|| length.into());
        }
        let has_no_body = is_head || body.is_end_stream();
        let mut stream = response.send_response(Response::from_parts(head, ()), has_no_body)?;
        while !has_no_body && !body.is_end_stream() {
            let frame = poll_fn(|cx| match Pin::new(&mut body).poll_frame(cx) {
                Poll::Pending => stream
                    .poll_reset(cx)
                    .map(|_| Some(Err("the client has cancelled the request".into()))),
                ready => ready,
            });
            match frame.await.transpose()?.map(Frame::into_data) {
                Some(Ok(data)) => {
                    send_data(stall_limit, &mut stream, data, body.is_end_stream()).await?
                }
                Some(Err(other)) => {
                    return Ok(stream.send_trailers(other.into_trailers().unwrap_or_default())?);
                }
                None => return Ok(stream.send_data(Bytes::new(), true)?),
            }
        }
        Ok::<_, BoxError>(())
    };
    // The client notices a response that is not complete, because dropping a stream resets it.
    if let Err(error) = sending.await {
        tracing::debug!(%error, "a response ended early");
    }
}

async fn send_data(
    stall_limit: Duration,
    stream: &mut SendStream<Bytes>,
    mut data: Bytes,
    is_last: bool,
) -> Result<(), BoxError> {
    let mut deadline = None;
    loop {
        stream.reserve_capacity(data.len());
        if stream.capacity() == 0 && !data.is_empty() {
            // Otherwise, a client could open its flow control window by a byte a minute, and keep
            // many responses in memory for hours.
            let until = deadline.unwrap_or_else(|| Instant::now() + stall_limit);
            let capacity = timeout_at(until, poll_fn(|cx| stream.poll_capacity(cx))).await;
            let capacity = capacity
                .map_err(|_| "the client reads too slowly")?
                .ok_or("the client has cancelled the request")??;
            let earned = TIME_PER_BYTE * u32::try_from(capacity).unwrap_or(u32::MAX);
            deadline = Some((until + earned).min(Instant::now() + stall_limit));
            continue;
        }
        let part = data.split_to(stream.capacity().min(data.len()));
        stream.send_data(part, is_last && data.is_empty())?;
        if data.is_empty() {
            return Ok(());
        }
    }
}

/// The body of a request.
struct RequestBody {
    stream: RecvStream,
}

impl RequestBody {
    fn wrap(stream: RecvStream) -> Body {
        Body::new(Self { stream })
    }
}

impl HttpBody for RequestBody {
    type Data = Bytes;
    type Error = h2::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, h2::Error>>> {
        let data = ready!(self.stream.poll_data(cx)).transpose()?;
        if let Some(data) = &data {
            // The client may send as many bytes again.
            self.stream.flow_control().release_capacity(data.len())?;
        }
        Poll::Ready(data.map(|data| Ok(Frame::data(data))))
    }

    fn is_end_stream(&self) -> bool {
        self.stream.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        if self.stream.is_end_stream() {
            SizeHint::with_exact(0)
        } else {
            SizeHint::default()
        }
    }
}

/// Collects frames until no further request has arrived, so that several responses need one system
/// call and few TLS records.
#[derive(Clone)]
struct Transport(Rc<RefCell<Buffered>>);

struct Buffered {
    tls: Box<TlsStream<TcpStream>>,
    state: Rc<ConnectionState>,
    output: Vec<u8>,
    /// Bytes of `output` that are already sent.
    sent: usize,
    /// The thread's buffer. A connection takes it when it begins to write, and returns it when
    /// everything is sent.
    spare: Rc<RefCell<Vec<u8>>>,
}

impl Transport {
    /// Sends as much as the socket takes. Ignores errors, because the next read returns them too.
    fn send(&self, cx: &mut Context<'_>) {
        let _ = self.0.borrow_mut().poll_send(cx);
    }
}

impl Buffered {
    fn poll_send(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        while self.sent < self.output.len() {
            let written = Pin::new(&mut self.tls).poll_write(cx, &self.output[self.sent..]);
            self.state.has_written(written.is_ready());
            self.sent += ready!(written)?;
        }
        if self.sent > 0 {
            self.output.clear();
            self.sent = 0;
            self.spare.replace(std::mem::take(&mut self.output));
        }
        let flushed = Pin::new(&mut self.tls).poll_flush(cx);
        self.state.has_written(flushed.is_ready());
        flushed
    }
}

impl AsyncRead for Transport {
    fn poll_read(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        into: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0.borrow_mut().tls).poll_read(cx, into)
    }
}

impl AsyncWrite for Transport {
    fn poll_write(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.poll_write_vectored(cx, &[IoSlice::new(bytes)])
    }

    fn poll_write_vectored(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        parts: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let buffered = &mut *self.0.borrow_mut();
        if buffered.output.len() >= MAX_WAITING_BYTES {
            ready!(buffered.poll_send(cx))?;
        }
        if buffered.output.is_empty() {
            buffered.output = buffered.spare.take();
        }
        parts
            .iter()
            .for_each(|part| buffered.output.extend_from_slice(part));
        Poll::Ready(Ok(parts.iter().map(|part| part.len()).sum()))
    }

    fn is_write_vectored(&self) -> bool {
        true
    }

    /// Does nothing, because [`serve`] decides when to send.
    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let buffered = &mut *self.0.borrow_mut();
        ready!(buffered.poll_send(cx))?;
        Pin::new(&mut buffered.tls).poll_shutdown(cx)
    }
}
