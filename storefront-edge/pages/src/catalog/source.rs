//! A response of the catalog from which the edge has rendered a page.

use std::{sync::Arc, time::Instant};

use bytes::Bytes;
use http_cache::StoredResponse;
use time::OffsetDateTime;

/// The catalog's response that a page shows.
#[derive(Clone, Debug)]
pub(crate) enum Source {
    /// Usable as long as it is fresh in the HTTP cache.
    Stored(Arc<StoredResponse>),
    /// The response from `received`, while the catalog is unavailable.
    Stale {
        body: Bytes,
        received: OffsetDateTime,
        until: Instant,
    },
    /// Stands in for a response whose stock is too old to show.
    WithoutStock { body: Bytes, until: Instant },
    /// Usable for one request only.
    Once(Bytes),
}

impl Source {
    pub(crate) fn body(&self) -> &Bytes {
        match self {
            Self::Stored(stored) => &stored.body,
            Self::Stale { body, .. } | Self::WithoutStock { body, .. } | Self::Once(body) => body,
        }
    }
}
