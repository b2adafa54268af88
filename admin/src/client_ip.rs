//! Passes the client's IP address to `accounts`, for the sign-in log.

use std::sync::Arc;

use accounts_api::ADDRESS_HEADER;
use axum::{
    extract::{Request, State},
    middleware::Next,
    response::Response,
};
use http::HeaderValue;
use storefront_service::{
    RemoteAddress,
    client_address::{self, Network},
};

/// Replaces the header that a client may have sent itself.
pub(crate) async fn set_header(
    State(proxies): State<Arc<[Network]>>,
    mut request: Request,
    next: Next,
) -> Response {
    let remote = request.extensions().get::<RemoteAddress>().copied();
    let address = remote.map(|RemoteAddress(remote)| {
        client_address::client(remote.ip(), request.headers(), &proxies).to_string()
    });
    let headers = request.headers_mut();
    headers.remove(ADDRESS_HEADER);
    if let Some(Ok(address)) = address.map(HeaderValue::try_from) {
        headers.insert(ADDRESS_HEADER, address);
    }
    next.run(request).await
}
