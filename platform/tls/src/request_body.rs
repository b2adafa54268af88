//! The body of every request. With one type, hyper's client is compiled once.

use std::{
    error::Error,
    pin::Pin,
    task::{Context, Poll},
};

use bytes::Bytes;
use http_body_util::{BodyExt, Either, Full, combinators::UnsyncBoxBody};
use hyper::body::{Body, Frame, SizeHint};

type BoxError = Box<dyn Error + Send + Sync>;

/// Bytes in memory, which cost no further allocation, or a stream.
#[derive(Debug)]
pub struct RequestBody(Either<Full<Bytes>, UnsyncBoxBody<Bytes, BoxError>>);

impl RequestBody {
    pub fn empty() -> Self {
        Self::from(Bytes::new())
    }

    /// Sends the frames of `body` as they arrive. A known length stays known.
    pub fn streamed<B>(body: B) -> Self
    where
        B: Body<Data = Bytes> + Send + 'static,
        B::Error: Into<BoxError>,
    {
        Self(Either::Right(body.map_err(Into::into).boxed_unsync()))
    }
}

impl From<Bytes> for RequestBody {
    fn from(bytes: Bytes) -> Self {
        Self(Either::Left(Full::new(bytes)))
    }
}

impl Body for RequestBody {
    type Data = Bytes;
    type Error = BoxError;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, BoxError>>> {
        Pin::new(&mut self.0).poll_frame(context)
    }

    fn is_end_stream(&self) -> bool {
        self.0.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.0.size_hint()
    }
}
