//! A shopper's orders in the merchant's former shop. They belong to the addresses of the account.

use std::sync::Arc;

use accounts_api::{ImportedOrdersRequest, WayKind};
use axum::{body::Body, extract::State};
use http::HeaderMap;
use shopify::history::{HistoryRequest, LOOKUP_PATH};
use storefront_service::{Context, StrictJson};
use storefront_types::{Problem, ProblemType};

use crate::state::{Accounts, Answer};

/// Only the e-mail addresses that open the account count. A phone number may have had another owner,
/// and nobody has proved the address at a sign-in provider.
pub(crate) async fn list(
    State(accounts): State<Arc<Accounts>>,
    Context(context): Context,
    headers: HeaderMap,
    StrictJson(ImportedOrdersRequest { limit, cursor }): StrictJson<ImportedOrdersRequest>,
) -> Answer {
    let claims = accounts.shopper(&headers)?;
    let ways = accounts.ways(claims.sub).await?.items.into_iter();
    let emails = ways.filter(|way| way.kind == WayKind::Email);
    let request = HistoryRequest {
        contacts: emails.map(|way| way.name).collect(),
        limit,
        cursor,
    };
    let found = accounts.others.orders.post(&context, LOOKUP_PATH, &request);
    let found = found.await.map_err(|error| {
        tracing::warn!(%error, "the imported orders of a shopper cannot be read now");
        Problem::new(ProblemType::Unavailable)
            .detail("earlier orders are not available now; try again in a few seconds")
    })?;
    Ok(found.map(Body::from))
}
