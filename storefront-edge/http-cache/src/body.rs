//! The bodies of responses, and the buffers in which they arrive from the origin.

use std::{
    pin::Pin,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    task::{Context, Poll},
};

use axum::body::Body;
use bytes::Bytes;
use http_body::{Body as HttpBody, Frame, SizeHint};

/// The body of a response from the cache or from the origin.
#[derive(Debug)]
pub enum ResponseBody {
    Complete(Bytes),
    Streamed(Body),
}

impl ResponseBody {
    pub fn empty() -> Self {
        Self::Complete(Bytes::new())
    }
}

impl HttpBody for ResponseBody {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        match &mut *self {
            Self::Complete(bytes) if bytes.is_empty() => Poll::Ready(None),
            Self::Complete(bytes) => Poll::Ready(Some(Ok(Frame::data(std::mem::take(bytes))))),
            Self::Streamed(body) => Pin::new(body).poll_frame(context),
        }
    }

    fn is_end_stream(&self) -> bool {
        match self {
            Self::Complete(bytes) => bytes.is_empty(),
            Self::Streamed(body) => body.is_end_stream(),
        }
    }

    fn size_hint(&self) -> SizeHint {
        match self {
            Self::Complete(bytes) => SizeHint::with_exact(bytes.len() as u64),
            Self::Streamed(body) => body.size_hint(),
        }
    }
}

impl From<ResponseBody> for Body {
    fn from(body: ResponseBody) -> Self {
        match body {
            ResponseBody::Complete(bytes) => Self::from(bytes),
            ResponseBody::Streamed(body) => body,
        }
    }
}

/// All buffers together may use a quarter of the cache's size, in addition to the cache. This is
/// enough for four bodies of the largest size.
const SHARE: u64 = 4;

/// The memory limit that all buffers share, because their number has no limit.
#[derive(Debug)]
pub(crate) struct BufferLimit {
    used: AtomicU64,
    max: u64,
}

impl BufferLimit {
    pub(crate) fn new(cache_bytes: u64) -> Arc<Self> {
        Arc::new(Self {
            used: AtomicU64::new(0),
            max: cache_bytes / SHARE,
        })
    }

    fn reserve(&self, bytes: u64) -> bool {
        let add = |used: u64| used.checked_add(bytes).filter(|sum| *sum <= self.max);
        self.used
            .try_update(Ordering::Relaxed, Ordering::Relaxed, add)
            .is_ok()
    }

    fn release(&self, bytes: u64) {
        self.used.fetch_sub(bytes, Ordering::Relaxed);
    }

    pub(crate) fn used(&self) -> u64 {
        self.used.load(Ordering::Relaxed)
    }
}

/// One body that is not complete yet. Dropping it releases its memory.
#[derive(Debug)]
pub(crate) struct Buffer {
    body: Vec<u8>,
    max: u64,
    limit: Arc<BufferLimit>,
}

impl Buffer {
    pub(crate) fn new(limit: &Arc<BufferLimit>, max: u64) -> Self {
        Self {
            body: Vec::new(),
            max,
            limit: limit.clone(),
        }
    }

    pub(crate) fn len(&self) -> u64 {
        self.body.len() as u64
    }

    /// Returns false, and adds nothing, if the piece exceeds the limit of this body or of all
    /// buffers.
    #[must_use]
    pub(crate) fn push(&mut self, piece: &[u8]) -> bool {
        let bytes = piece.len() as u64;
        if self.len() + bytes > self.max {
            return false;
        }
        if !self.limit.reserve(bytes) {
            metrics::counter!("edge_fills_not_kept_total").increment(1);
            return false;
        }
        self.body.extend_from_slice(piece);
        true
    }

    pub(crate) fn into_bytes(mut self) -> Bytes {
        // The boxed slice releases the part of the buffer that is not used.
        let body = Bytes::from(std::mem::take(&mut self.body).into_boxed_slice());
        self.limit.release(body.len() as u64);
        body
    }
}

impl Drop for Buffer {
    fn drop(&mut self) {
        self.limit.release(self.len());
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn buffers_respect_the_limit_and_release_all_memory(
            steps in prop::collection::vec((0_usize..6, 0_usize..200, any::<bool>()), 1..80),
        ) {
            let limit = BufferLimit::new(1_000 * SHARE);
            let mut buffers: Vec<Buffer> = (0..6).map(|_| Buffer::new(&limit, 300)).collect();
            for (nth, bytes, ends) in steps {
                let before = buffers[nth].len();
                let sum = limit.used();
                let added = buffers[nth].push(&vec![b'x'; bytes]);
                prop_assert_eq!(added, before + bytes as u64 <= 300 && sum + bytes as u64 <= 1_000);
                prop_assert_eq!(limit.used(), buffers.iter().map(Buffer::len).sum::<u64>());
                if ends {
                    let ended = std::mem::replace(&mut buffers[nth], Buffer::new(&limit, 300));
                    let len = ended.len();
                    if bytes % 2 == 0 { drop(ended) } else { prop_assert_eq!(ended.into_bytes().len() as u64, len) }
                }
            }
            drop(buffers);
            prop_assert_eq!(limit.used(), 0);
        }
    }
}
