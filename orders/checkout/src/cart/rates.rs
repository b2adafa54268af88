//! The responses of the quote hook that a cart keeps, so that its checkout needs no call. Pure.

#![cfg_attr(not(test), deny(clippy::disallowed_methods, clippy::disallowed_types))]

use orders_api::RatesSource;
use orders_pricing::Rates;
use serde::{Deserialize, Serialize};

/// A shopper may compare some addresses, or have several tabs.
const MAX_STORED: usize = 3;

/// Times are in seconds since the Unix epoch.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct StoredRates {
    /// The hash of the request.
    pub(crate) request: String,
    /// `None`: the hook failed, and the shop's tables apply.
    pub(crate) rates: Option<Rates>,
    pub(crate) fetched_at: i64,
    /// The last quote with these rates. A checkout can use them as long as that is valid.
    pub(crate) quoted_at: Option<i64>,
}

/// The rates that a quote was calculated with.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct QuotedRates {
    /// The hash of the request.
    pub(crate) request: String,
    source: RatesSource,
}

impl StoredRates {
    pub(crate) fn quoted(&self) -> QuotedRates {
        QuotedRates {
            request: self.request.clone(),
            source: match self.rates {
                Some(_) => RatesSource::Hook,
                None => RatesSource::Fallback,
            },
        }
    }
}

impl QuotedRates {
    pub(crate) fn source_of(rates: Option<&Self>) -> RatesSource {
        rates.map_or(RatesSource::Shop, |rates| rates.source)
    }
}

/// Keeps the later response to each request, and drops those that were used longest ago.
pub(super) fn keep(stored: &mut Vec<StoredRates>, new: &StoredRates) {
    let is_same = |known: &StoredRates| known.request == new.request;
    if stored
        .iter()
        .any(|known| is_same(known) && known.fetched_at > new.fetched_at)
    {
        return;
    }
    stored.retain(|known| !is_same(known));
    if stored.len() >= MAX_STORED {
        stored.remove(0);
    }
    stored.push(new.clone());
}
