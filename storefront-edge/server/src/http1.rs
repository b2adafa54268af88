//! One connection over HTTP/1.1. The fast path serves simple requests, and hyper all others. An
//! idle connection holds no buffers.

use std::{convert::Infallible, future::poll_fn, net::SocketAddr, pin::Pin, rc::Rc, task::Poll};

use axum::body::Body;
use bytes::Bytes;
use futures_util::future::{Either, ready};
use http::{HeaderValue, Request, Response, StatusCode, header};
use http_body::{Body as HttpBody, Frame, SizeHint};
use http_body_util::BodyExt;
use hyper::{
    body::Incoming,
    server::conn::http1,
    service::{Service, service_fn},
};
use hyper_util::rt::TokioIo;
use tokio::io::AsyncWriteExt;

use crate::{
    Handler, Peer,
    connection::{ActiveRequest, Command, ConnectionState, Phase, Shared, close, unless_aborted},
    fast_path::{self, FastPath, Stream, Transport},
    request::{AnyBody, answer, answer_now, is_forwarded_https, problem},
};

/// The next step for a connection that hyper has served.
enum Next {
    /// Wait for the next request.
    Continue(Transport),
    /// Send the status, if there is one, and close.
    Close(Transport, Option<StatusCode>),
    Drop,
}

/// Serves a connection to its end.
pub(crate) async fn serve<H: Handler>(
    shared: &Rc<Shared<H>>,
    stream: Stream,
    address: SocketAddr,
    state: Rc<ConnectionState>,
) {
    let mut transport = Transport::new(stream, state.clone());
    loop {
        if !wait_for_request(&transport, &state).await {
            return close(transport, &state).await;
        }
        match fast_path::serve(shared, &mut transport, &state).await {
            FastPath::Done => continue,
            FastPath::Closed => return,
            FastPath::NotSimple => {}
        }
        match serve_with_hyper(shared, transport, address, &state).await {
            Next::Continue(returned) => transport = returned,
            Next::Close(mut transport, status) => {
                if let Some(status) = status {
                    state.enter(Phase::Closing);
                    metrics::counter!("edge_connections_refused_total", "status" => status.as_u16().to_string()).increment(1);
                    // Ignore errors: the client may have closed the connection.
                    let _ = unless_aborted(&state, Box::pin(refuse(&mut transport, status))).await;
                }
                return close(transport, &state).await;
            }
            Next::Drop => return,
        }
    }
}

/// Returns false if the connection should close. Bytes that have already arrived are served first.
async fn wait_for_request(transport: &Transport, state: &ConnectionState) -> bool {
    poll_fn(|cx| {
        let command = state.take_command(cx);
        if transport.poll_readable(cx).is_ready() {
            return Poll::Ready(true);
        }
        match command {
            Some(Command::Close | Command::Abort) => Poll::Ready(false),
            _ => Poll::Pending,
        }
    })
    .await
}

/// Serves requests until the connection closes or becomes idle.
async fn serve_with_hyper<H: Handler>(
    shared: &Rc<Shared<H>>,
    transport: Transport,
    address: SocketAddr,
    state: &Rc<ConnectionState>,
) -> Next {
    let service = {
        let shared = shared.clone();
        let state = state.clone();
        let is_tls = transport.is_tls();
        service_fn(move |request: Request<Incoming>| {
            let active = state.begin_request();
            let proto = request
                .headers()
                .get("x-forwarded-proto")
                .map(HeaderValue::as_bytes);
            let is_proxy = state.is_proxy;
            let peer = Peer {
                address,
                is_https: is_tls || is_proxy && is_forwarded_https(proto),
                is_proxy,
            };
            if let Some(response) = answer_now(&shared.handler, &request, peer) {
                return Either::Left(ready(Ok::<_, Infallible>(finish(
                    &shared, response, active,
                ))));
            }
            let shared = shared.clone();
            let state = state.clone();
            Either::Right(Box::pin(async move {
                let send_interim = |interim: Response<()>| {
                    write_interim(&interim, &mut state.interim.borrow_mut())
                };
                let response =
                    answer(&shared.handler, request.map(Body::new), peer, send_interim).await;
                // hyper would write the final response first.
                poll_fn(|_| {
                    if state.interim.borrow().is_empty() {
                        Poll::Ready(())
                    } else {
                        Poll::Pending
                    }
                })
                .await;
                Ok(finish(&shared, response, active))
            }))
        })
    };
    let connection = Box::new(
        shared
            .http1
            .serve_connection(TokioIo::new(transport), service),
    );
    state.set_buffers(true);
    let next = drive(connection, state).await;
    state.set_buffers(false);
    next
}

fn write_interim(interim: &Response<()>, into: &mut Vec<u8>) {
    into.extend_from_slice(format!("HTTP/1.1 {}\r\n", interim.status()).as_bytes());
    for (name, value) in interim.headers() {
        into.extend_from_slice(
            &[name.as_str().as_bytes(), b": ", value.as_bytes(), b"\r\n"].concat(),
        );
    }
    into.extend_from_slice(b"\r\n");
}

fn finish<H, B>(
    shared: &Shared<H>,
    mut response: Response<AnyBody<B>>,
    active: ActiveRequest,
) -> Response<ResponseBody<B>> {
    // After 413, the rest of the body is still on the connection. Without this header, the client
    // would send its next request there and lose it.
    if response.status() == StatusCode::PAYLOAD_TOO_LARGE || shared.is_draining() {
        response
            .headers_mut()
            .insert(header::CONNECTION, HeaderValue::from_static("close"));
    }
    response.map(|body| ResponseBody {
        body,
        _active: active,
    })
}

async fn drive<S, B>(
    mut connection: Box<http1::Connection<TokioIo<Transport>, S>>,
    state: &ConnectionState,
) -> Next
where
    S: Service<Request<Incoming>, Response = Response<B>, Error = Infallible, Future: Unpin>
        + Unpin,
    B: HttpBody<Error: Into<axum::BoxError>> + 'static,
{
    let end = poll_fn(|cx| {
        let command = state.take_command(cx);
        // Poll first, because new bytes cancel a command.
        if let Poll::Ready(end) = connection.poll_without_shutdown(cx) {
            return Poll::Ready(Ok(end));
        }
        match (command, state.phase()) {
            (Some(Command::Abort), _) => Poll::Ready(Err(Command::Abort)),
            (Some(Command::TimeOut), Phase::ReadingHead) => Poll::Ready(Err(Command::TimeOut)),
            (Some(command @ (Command::ReleaseBuffers | Command::Close)), Phase::Idle) => {
                // Ends an idle connection at once. If a request has just begun, the connection
                // closes after it.
                Pin::new(&mut *connection).graceful_shutdown();
                connection.poll_without_shutdown(cx).map(|_| Err(command))
            }
            _ => Poll::Pending,
        }
    })
    .await;
    if matches!(end, Err(Command::Abort)) {
        return Next::Drop;
    }
    let parts = connection.into_parts();
    let mut transport = parts.io.into_inner();
    match end {
        Err(Command::ReleaseBuffers) => {
            transport.put_back(&parts.read_buf);
            Next::Continue(transport)
        }
        Err(Command::TimeOut) => Next::Close(transport, Some(StatusCode::REQUEST_TIMEOUT)),
        Ok(Err(error)) => {
            tracing::debug!(%error, "a connection ended early");
            if transport.is_closed() {
                Next::Drop
            } else {
                Next::Close(transport, None)
            }
        }
        Ok(Ok(())) if transport.is_closed() => Next::Drop,
        _ => Next::Close(transport, None),
    }
}

/// Sends a response to a request whose head is incomplete. hyper cannot do this.
async fn refuse(transport: &mut Transport, status: StatusCode) -> std::io::Result<()> {
    let body = problem(status, "The head of the request took too long.")
        .into_body()
        .collect()
        .await;
    let body = body
        .map(http_body_util::Collected::to_bytes)
        .unwrap_or_default();
    let head = format!(
        "HTTP/1.1 {status}\r\ncontent-type: application/problem+json\r\ncontent-length: {}\r\nconnection: close\r\n\r\n",
        body.len()
    );
    transport
        .write_all(&[head.as_bytes(), &body].concat())
        .await
}

/// A response body. The request ends when hyper drops it.
struct ResponseBody<B> {
    body: AnyBody<B>,
    _active: ActiveRequest,
}

impl<B: HttpBody<Data = Bytes, Error: Into<axum::BoxError>> + Unpin> HttpBody for ResponseBody<B> {
    type Data = Bytes;
    type Error = axum::BoxError;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut std::task::Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Self::Error>>> {
        Pin::new(&mut self.body).poll_frame(cx)
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}
