//! The state of this feature's routes and jobs.

use http::HeaderMap;
use orders_api::ASKED_AT_HEADER;
use orders_db::Connections;
use orders_records::{OrderLinks, OrderStore};
use orders_settings::BusinessStore;
use storefront_token::Claims;
use storefront_types::CallContext;

use crate::{checkout::Checkouts, return_urls::ReturnOrigins, session::Sessions};

/// Cheap to clone.
#[derive(Clone)]
pub struct App {
    pub sql: Connections,
    pub sessions: Sessions,
    pub checkouts: Checkouts,
    pub orders: OrderStore,
    pub links: OrderLinks,
    pub return_origins: ReturnOrigins,
    pub business: BusinessStore,
}

impl App {
    /// For a request that an edge has forwarded for a shopper.
    pub(crate) fn checkouts_for(
        &self,
        context: CallContext,
        claims: &Claims,
        headers: &HeaderMap,
    ) -> Checkouts {
        let checkouts = self.checkouts.with_context(context);
        checkouts.for_shopper(claims, asked_at_ms(headers))
    }
}

/// When the edge got the request.
pub(crate) fn asked_at_ms(headers: &HeaderMap) -> Option<i64> {
    headers.get(ASKED_AT_HEADER)?.to_str().ok()?.parse().ok()
}
