//! The fast path for simple requests over plaintext HTTP/1.1: one read into a buffer that all
//! connections of a thread share, and one write. hyper gets the bytes of all other requests
//! unchanged, through [`Transport`].

use std::{
    io::{self, IoSlice},
    pin::Pin,
    rc::Rc,
    task::{Context, Poll, ready},
};

use bytes::{Buf, Bytes, buf::Chain};
use tokio::{
    io::{AsyncRead, AsyncWrite, AsyncWriteExt, ReadBuf},
    net::TcpStream,
};
use tokio_rustls::server::TlsStream;
use tokio_util::either::Either;

use crate::{
    Handler,
    connection::{ConnectionState, Phase, Shared, unless_aborted},
    request::{HSTS, is_forwarded_https, is_host},
};

/// Size of the read buffer. 40 requests of browsers fit.
pub(crate) const READ_BYTES: usize = 32 * 1024;

/// Limit of headers in a simple request.
const MAX_HEADERS: usize = 32;

/// Requests with these headers may need something else than the whole response over a persistent
/// connection.
const NOT_SIMPLE: [&str; 16] = [
    "cache-control",
    "pragma",
    "range",
    "if-range",
    "if-match",
    "if-none-match",
    "if-modified-since",
    "if-unmodified-since",
    "content-length",
    "transfer-encoding",
    "connection",
    "expect",
    "upgrade",
    "te",
    "trailer",
    "max-forwards",
];

/// A `GET` or `HEAD` request without a body, conditions, ranges or cache directives.
pub struct SimpleRequest<'a> {
    pub is_head: bool,
    /// Contains only valid characters.
    pub host: &'a str,
    /// Path and query.
    pub target: &'a str,
    headers: &'a [httparse::Header<'a>],
}

impl<'a> SimpleRequest<'a> {
    /// The value of a header, unless it is missing or repeated.
    #[inline]
    pub fn header(&self, name: &str) -> Option<&'a [u8]> {
        let mut values = self
            .headers
            .iter()
            .filter(|header| header.name.eq_ignore_ascii_case(name))
            .map(|header| header.value);
        values.next().filter(|_| values.next().is_none())
    }

    /// All text values of a header.
    pub fn texts(&self, name: &str) -> impl Iterator<Item = &'a str> {
        let values = self
            .headers
            .iter()
            .filter(move |header| header.name.eq_ignore_ascii_case(name))
            .map(|header| header.value);
        values.filter_map(|value| std::str::from_utf8(value).ok())
    }
}

/// Parses the first request in `bytes`. If it is simple and complete, returns what `with` returns,
/// and the length of the request.
fn parse<T>(bytes: &[u8], with: impl FnOnce(&SimpleRequest<'_>) -> T) -> Option<(T, usize)> {
    let mut headers = [httparse::EMPTY_HEADER; MAX_HEADERS];
    let mut request = httparse::Request::new(&mut headers);
    let Ok(httparse::Status::Complete(length)) = request.parse(bytes) else {
        return None;
    };
    let is_head = match request.method? {
        "GET" => false,
        "HEAD" => true,
        _ => return None,
    };
    let target = request.path?;
    let is_simple = |header: &httparse::Header<'_>| {
        let keeps = || {
            header.name.eq_ignore_ascii_case("connection")
                && header.value.eq_ignore_ascii_case(b"keep-alive")
        };
        !NOT_SIMPLE
            .iter()
            .any(|name| header.name.eq_ignore_ascii_case(name))
            || keeps()
    };
    if request.version != Some(1)
        || !target.starts_with('/')
        || !request.headers.iter().all(is_simple)
    {
        return None;
    }
    let request = SimpleRequest {
        is_head,
        host: "",
        target,
        headers: request.headers,
    };
    let host = request
        .header("host")
        .filter(|host| is_host(host))
        .and_then(|host| std::str::from_utf8(host).ok())?;
    Some((with(&SimpleRequest { host, ..request }), length))
}

pub(crate) enum FastPath {
    /// All requests are answered.
    Done,
    /// hyper must read the next request.
    NotSimple,
    /// The client has closed the connection.
    Closed,
}

enum Step {
    End(FastPath),
    /// The rest of a response that the client has not read yet. The body shares its memory with the
    /// cache, so thousands of slow readers need no copies.
    Write(Chain<Bytes, Bytes>),
}

/// Answers all simple requests that have arrived, if their responses are in the cache.
pub(crate) async fn serve<H: Handler>(
    shared: &Shared<H>,
    transport: &mut Transport,
    state: &Rc<ConnectionState>,
) -> FastPath {
    if shared.is_draining() || transport.is_tls() || transport.has_unread() {
        return FastPath::NotSimple;
    }
    match std::future::poll_fn(|cx| Poll::Ready(step(shared, transport, state, cx))).await {
        Step::End(end) => end,
        Step::Write(mut rest) => {
            let _active = state.begin_request();
            match unless_aborted(state, transport.write_all_buf(&mut rest)).await {
                Some(Ok(())) => FastPath::Done,
                _ => FastPath::Closed,
            }
        }
    }
}

/// Reads once, and answers all requests in the buffer.
fn step<H: Handler>(
    shared: &Shared<H>,
    transport: &mut Transport,
    state: &ConnectionState,
    cx: &mut Context<'_>,
) -> Step {
    let mut buffers = shared.buffers.borrow_mut();
    let (input, head) = &mut *buffers;
    let mut read = ReadBuf::new(input);
    match transport.poll_peek(cx, &mut read) {
        Poll::Pending => return Step::End(FastPath::Done),
        Poll::Ready(Ok(())) if !read.filled().is_empty() => {}
        Poll::Ready(_) => return Step::End(FastPath::Closed),
    }
    let mut rest = read.filled();
    while !rest.is_empty() {
        head.clear();
        let answered = parse(rest, |request| {
            let body = shared.handler.write_cached(request, head)?;
            if state.is_proxy && is_forwarded_https(request.header("x-forwarded-proto")) {
                [b"strict-transport-security: ", HSTS.as_bytes(), b"\r\n"]
                    .iter()
                    .for_each(|part| head.extend_from_slice(part));
            }
            head.extend_from_slice(b"\r\n");
            Some(body)
        });
        let Some((Some(body), length)) = answered else {
            transport.put_back(rest);
            return Step::End(FastPath::NotSimple);
        };
        rest = &rest[length..];
        let written = match Pin::new(&mut *transport)
            .poll_write_vectored(cx, &[IoSlice::new(head), IoSlice::new(&body)])
        {
            Poll::Ready(Ok(written)) => written,
            Poll::Ready(Err(_)) => return Step::End(FastPath::Closed),
            Poll::Pending => 0,
        };
        state.enter(Phase::Idle);
        if written < head.len() + body.len() {
            transport.put_back(rest);
            let head_left = Bytes::copy_from_slice(head.get(written..).unwrap_or_default());
            return Step::Write(head_left.chain(body.slice(written.saturating_sub(head.len())..)));
        }
    }
    Step::End(FastPath::Done)
}

/// Plaintext or TLS.
pub(crate) type Stream = Either<TcpStream, Box<TlsStream<TcpStream>>>;

/// The byte stream under HTTP/1.1. It can take back bytes that a reader did not use, and records
/// the activity of the client.
pub(crate) struct Transport {
    stream: Stream,
    state: Rc<ConnectionState>,
    /// Bytes that were read and not used.
    unread: Bytes,
    /// True if the last read found nothing.
    is_drained: bool,
    is_closed: bool,
}

impl Transport {
    pub(crate) fn new(stream: Stream, state: Rc<ConnectionState>) -> Self {
        Self {
            stream,
            state,
            unread: Bytes::new(),
            is_drained: false,
            is_closed: false,
        }
    }

    /// Takes back bytes that were read and not used. Copies them, because even a small part of
    /// hyper's buffer would keep all of it in memory.
    pub(crate) fn put_back(&mut self, bytes: &[u8]) {
        self.unread = Bytes::copy_from_slice(bytes);
    }

    #[inline]
    pub(crate) fn has_unread(&self) -> bool {
        !self.unread.is_empty()
    }

    #[inline]
    pub(crate) fn is_tls(&self) -> bool {
        matches!(self.stream, Either::Right(_))
    }

    /// Returns true if the client has closed its side.
    pub(crate) fn is_closed(&self) -> bool {
        self.is_closed
    }

    /// Reads without recording activity. If the fast path cannot use the bytes, it puts them back,
    /// and the next read records them.
    pub(crate) fn poll_peek(
        &mut self,
        cx: &mut Context<'_>,
        into: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let read = Pin::new(&mut self.stream).poll_read(cx, into);
        self.is_closed |= matches!(read, Poll::Ready(Ok(()))) && into.filled().is_empty();
        read
    }

    /// Waits for bytes or the end of the stream, without a buffer.
    #[inline]
    pub(crate) fn poll_readable(&self, cx: &mut Context<'_>) -> Poll<()> {
        let tcp = match &self.stream {
            _ if self.has_unread() => return Poll::Ready(()),
            // The socket does not show bytes that are already decrypted.
            Either::Right(_) if !self.is_drained => return Poll::Ready(()),
            Either::Right(tls) => tls.get_ref().0,
            Either::Left(tcp) => tcp,
        };
        // The next read returns the error, if there is one.
        tcp.poll_read_ready(cx).map(|_| ())
    }
}

impl AsyncRead for Transport {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        into: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let before = into.filled().len();
        if self.has_unread() {
            let taken = self.unread.len().min(into.remaining());
            into.put_slice(&self.unread[..taken]);
            self.unread.advance(taken);
        } else {
            let read = Pin::new(&mut self.stream).poll_read(cx, into);
            self.is_drained = read.is_pending();
            ready!(read)?;
        }
        match into.filled().len() == before {
            true => self.is_closed = true,
            false => self.state.has_read(),
        }
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for Transport {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let written = Pin::new(&mut self.stream).poll_write(cx, bytes);
        self.state.has_written(written.is_ready());
        written
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        parts: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let written = Pin::new(&mut self.stream).poll_write_vectored(cx, parts);
        self.state.has_written(written.is_ready());
        written
    }

    fn is_write_vectored(&self) -> bool {
        true
    }

    /// Also writes the 1xx responses, which hyper cannot send. hyper calls this in each turn, after
    /// it has written all of its own bytes.
    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let state = self.state.clone();
        let mut interim = state.interim.borrow_mut();
        while !interim.is_empty() {
            let written = ready!(self.as_mut().poll_write(cx, &interim))?;
            *interim = interim.split_off(written);
            // The final response may wait for this, in the same task.
            cx.waker().wake_by_ref();
        }
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(bytes: &str) -> Option<(String, usize)> {
        parse(bytes.as_bytes(), |request| {
            format!("{} {} {}", request.is_head, request.host, request.target)
        })
    }

    #[test]
    fn only_simple_and_complete_requests_take_the_fast_path() {
        let simple =
            "GET /a?b HTTP/1.1\r\nHost: shop\r\nAccept: */*\r\nConnection: Keep-Alive\r\n\r\n";
        assert_eq!(
            read(&format!("{simple}GET /next")),
            Some(("false shop /a?b".to_owned(), simple.len()))
        );
        assert!(
            read("HEAD / HTTP/1.1\r\nhost: shop\r\n\r\n")
                .is_some_and(|(text, _)| text == "true shop /")
        );
        for other in [
            "GET / HTTP/1.1\r\nHost: shop\r\n",
            "GET / HTTP/1.0\r\nHost: shop\r\n\r\n",
            "POST / HTTP/1.1\r\nHost: shop\r\n\r\n",
            "GET http://shop/ HTTP/1.1\r\nHost: shop\r\n\r\n",
            "GET / HTTP/1.1\r\n\r\n",
            "GET / HTTP/1.1\r\nHost: a\r\nHost: b\r\n\r\n",
            "GET / HTTP/1.1\r\nHost: a b\r\n\r\n",
            "GET / HTTP/1.1\r\nHost : a\r\n\r\n",
            "GET / HTTP/1.1\r\nHost: a\r\n b\r\n\r\n",
        ] {
            assert_eq!(read(other), None, "{other:?}");
        }
        for header in NOT_SIMPLE {
            let with = format!(
                "GET / HTTP/1.1\r\nHost: shop\r\n{}: close\r\n\r\n",
                header.to_uppercase()
            );
            assert_eq!(read(&with), None, "{header}");
        }
    }
}
