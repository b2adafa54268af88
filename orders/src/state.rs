//! The state behind the routes, and the answers that they share.

use std::sync::Arc;

use axum::response::Response;
use catalog_api::CatalogClient;
use http::HeaderMap;
use inventory_api::{ClientError, InventoryClient};
use orders_api::CLIENT_HEADER;
use storefront_service::{ProblemResponse, Staff};
use storefront_types::{Problem, ProblemType, SellerId};

use crate::{
    accounting::Sales,
    assistants::AssistantStore,
    business::BusinessStore,
    checkout::Checkouts,
    database::{Connections, DatabaseError},
    digital::Digital,
    document::Documents,
    incoming::{Deliveries, Receipts},
    ledger::Ledger,
    order::{LifeStore, OrderLinks, OrderStore},
    payment::PaymentStore,
    recovery::PaymentRecovery,
    session::Sessions,
    settings::SettingStore,
    stock_history::StockHistory,
};

/// A response, or the problem that refuses the request.
pub(crate) type Answer = Result<Response, ProblemResponse>;

/// The state of the routes for shoppers and other services.
pub(crate) struct Shop {
    pub(crate) sessions: Sessions,
    pub(crate) checkouts: Checkouts,
    pub(crate) payments: PaymentRecovery,
    pub(crate) desk: Desk,
    pub(crate) links: OrderLinks,
    /// Has the merchant's own pages.
    pub(crate) catalog: CatalogClient,
}

/// The services behind the routes of operators. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Desk {
    pub(crate) life: LifeStore,
    pub(crate) orders: OrderStore,
    pub(crate) inventory: InventoryClient,
    pub(crate) payments: PaymentStore,
    pub(crate) settings: SettingStore,
    pub(crate) documents: Documents,
    pub(crate) sales: Sales,
    pub(crate) ledger: Ledger,
    pub(crate) business: BusinessStore,
    pub(crate) assistants: AssistantStore,
    pub(crate) links: OrderLinks,
    pub(crate) digital: Digital,
    /// Has the gift cards.
    pub(crate) sql: Connections,
    pub(crate) checkouts: Checkouts,
    pub(crate) stock: StockHistory,
    pub(crate) incoming: Deliveries,
    pub(crate) receipts: Receipts,
}

/// Longest pseudonym of a network. SHA-256 in hexadecimal has 64 bytes.
const MAX_NETWORK_BYTES: usize = 64;

/// The pseudonym of the shopper's network address. Only edges can reach this service, so it is
/// theirs.
pub(crate) fn client(headers: &HeaderMap) -> Option<Arc<str>> {
    let name = headers.get(CLIENT_HEADER)?.to_str().ok()?;
    let is_valid = !name.is_empty() && name.len() <= MAX_NETWORK_BYTES;
    is_valid.then(|| name.into())
}

/// The seller who sent the request that this task handles. `None` for the shop's staff.
pub(crate) fn calling_seller() -> Option<SellerId> {
    Staff::current()?.scope().seller().cloned()
}

pub(crate) fn unavailable(detail: &str) -> ProblemResponse {
    Problem::new(ProblemType::Unavailable).detail(detail).into()
}

/// The response to staff while PostgreSQL does not answer.
#[expect(
    clippy::needless_pass_by_value,
    reason = "map_err passes the error by value"
)]
pub(crate) fn database_unavailable(error: DatabaseError) -> ProblemResponse {
    tracing::warn!(%error, "PostgreSQL does not answer a request of staff");
    unavailable("PostgreSQL does not answer; try again")
}

/// The response to staff if the inventory does not answer, or refuses.
pub(crate) fn inventory_refused(error: ClientError) -> ProblemResponse {
    match error {
        ClientError::Refused(problem) => (*problem).into(),
        error => {
            tracing::warn!(%error, "the inventory does not answer staff");
            unavailable("the inventory does not answer now; repeat the same request")
        }
    }
}

pub(crate) fn no_such_order() -> ProblemResponse {
    let detail = "there is no such order, or it is in the archive of old orders. Archived orders cannot change";
    Problem::new(ProblemType::NotFound).detail(detail).into()
}
