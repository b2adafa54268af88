//! The timeout of a request. It counts from the last piece of the request's body, because an
//! upload may take longer than the limit.

use std::{
    error::Error,
    pin::pin,
    sync::{Arc, Mutex, PoisonError},
    time::{Duration, Instant},
};

use axum::body::{Body, Bytes};
use http::Request;
use http_body::{Body as _, Frame};
use http_body_util::BodyExt;
use hyper_util::client::legacy::Error as ClientError;
use tokio::time::timeout_at;

/// Timeout of an upload, even if it makes steady progress.
const LONGEST_UPLOAD: Duration = Duration::from_secs(3_600);

/// Lowest average rate of an upload after the timeout. Otherwise, a client could take all permits
/// at an origin, and send one byte every 29 s.
const MIN_BYTES_PER_S: u64 = 1_024;

/// Records how much of a request's body was sent.
pub(super) struct Upload {
    began: Instant,
    sent: Arc<Mutex<Sent>>,
}

#[derive(Clone, Copy)]
struct Sent {
    bytes: u64,
    /// The time of the last piece. Without a body, this is the start of the request.
    last: Instant,
}

impl Upload {
    /// Starts the time, and watches the request's body.
    pub(super) fn watch(request: Request<Body>) -> (Self, Request<Body>) {
        let began = Instant::now();
        let upload = Self {
            began,
            sent: Arc::new(Mutex::new(Sent {
                bytes: 0,
                last: began,
            })),
        };
        if request.body().is_end_stream() {
            return (upload, request);
        }
        let watching = upload.sent.clone();
        let watch = move |piece: Frame<Bytes>| {
            let mut sent = watching.lock().unwrap_or_else(PoisonError::into_inner);
            sent.bytes += piece.data_ref().map_or(0, |data| data.len() as u64);
            sent.last = Instant::now();
            piece
        };
        (upload, request.map(|body| Body::new(body.map_frame(watch))))
    }

    /// Returns true if the client has not sent its whole body. A connection drops a body after its
    /// last piece.
    pub(super) fn is_running(&self) -> bool {
        Arc::strong_count(&self.sent) > 1
    }

    fn sent(&self) -> Sent {
        *self.sent.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn last(&self) -> Instant {
        self.sent().last
    }

    /// Waits for the response. Returns `None` if the server neither read a piece of the body nor
    /// responded for `limit`, or if the upload is too slow.
    pub(super) async fn within<T>(
        &self,
        limit: Duration,
        answer: impl Future<Output = T>,
    ) -> Option<T> {
        let mut answer = pin!(answer);
        let until = || {
            let Sent { bytes, last } = self.sent();
            let longest =
                (limit + Duration::from_secs(bytes / MIN_BYTES_PER_S)).min(LONGEST_UPLOAD);
            if self.is_running() {
                (last + limit).min(self.began + longest)
            } else {
                last + limit
            }
        };
        loop {
            let limited_by = until();
            match timeout_at(limited_by.into(), &mut answer).await {
                Ok(answered) => return Some(answered),
                Err(_) if until() == limited_by => return None,
                Err(_) => {}
            }
        }
    }
}

/// Returns true if the client's body ended with an error.
pub(super) fn has_failed(error: &ClientError) -> bool {
    error
        .source()
        .and_then(|source| source.downcast_ref())
        .is_some_and(hyper::Error::is_user)
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;

    use axum::Router;
    use futures_util::stream;
    use tokio::{net::TcpListener, time::sleep};

    use super::{
        super::{Protection, Target, Upstream},
        *,
    };

    /// Starts a server that responds with the length of each body. Returns its URL.
    async fn start() -> String {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}/", listener.local_addr().unwrap());
        let length = Router::new().fallback(|body: Bytes| async move { body.len().to_string() });
        tokio::spawn(async move { axum::serve(listener, length).await });
        url
    }

    fn only(address: &str) -> Target<'_> {
        Target {
            instance: address,
            is_last_resort: false,
        }
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn an_upload_may_take_longer_than_the_limit_unless_it_is_too_slow() {
        const LIMIT: Duration = Duration::from_secs(1);
        let url = start().await;
        let upload = async |piece: &'static [u8]| {
            let until = Instant::now() + 2 * LIMIT;
            let pieces = stream::unfold((), move |()| async move {
                sleep(LIMIT / 50).await;
                (Instant::now() < until).then_some((Ok::<_, Infallible>(piece), ()))
            });
            let request = Request::post(&url).body(Body::from_stream(pieces)).unwrap();
            Upstream::new(Protection::default())
                .send(only(&url), request, LIMIT)
                .await
        };
        let length = upload(&[b'x'; 1_024])
            .await
            .unwrap()
            .into_body()
            .collect()
            .await
            .unwrap()
            .to_bytes();
        assert!(String::from_utf8_lossy(&length).parse::<usize>().unwrap() > 0);
        assert!(
            upload(b"x").await.is_err(),
            "a client can keep a place at the origin with a few bytes"
        );
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn clients_that_do_not_send_their_bodies_do_not_open_the_circuit_breaker() {
        let url = start().await;
        let upstream = Upstream::new(Protection::default());
        let send = async |body, limit| {
            let request = Request::post(&url).body(body).unwrap();
            upstream.send(only(&url), request, limit).await
        };
        for _ in 0..5 {
            let cut = Body::from_stream(stream::iter([Ok("x"), Err("the client is gone")]));
            assert!(send(cut, Duration::from_secs(20)).await.is_err());
            let stuck = Body::from_stream(stream::pending::<Result<&str, Infallible>>());
            assert!(send(stuck, Duration::from_millis(10)).await.is_err());
        }
        send(Body::empty(), Duration::from_secs(20)).await.unwrap();
    }
}
