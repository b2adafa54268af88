//! A guest has signed in. `orders` prepares the move of the guest's cart and orders here, beside the
//! primary, which saves the guest's region its own round trips to PostgreSQL.

use std::time::Duration;

use http::{HeaderMap, HeaderValue, Request, header};
use orders_api::{JoinRequest, PREPARED_JOIN_HEADER, paths};
use storefront_token::bearer;
use storefront_types::CallContext;
use tokio::time::timeout;

use crate::state::Accounts;

/// The guest's region would not trust an older result.
const TIMEOUT: Duration = Duration::from_millis(1_500);

impl Accounts {
    /// Returns a value for [`PREPARED_JOIN_HEADER`]. Without one, the guest's region does all the work.
    pub(super) async fn prepare_join(
        &self,
        context: &CallContext,
        headers: &HeaderMap,
        session_token: &str,
        address: &str,
    ) -> Option<HeaderValue> {
        // Only an edge that asks for the result keeps it from the browser.
        headers.get(PREPARED_JOIN_HEADER)?;
        let join = JoinRequest {
            guest_token: bearer(headers)?.to_owned(),
            address: address.to_owned(),
        };
        let request = Request::post(paths::PREPARE_JOIN)
            .header(header::AUTHORIZATION, format!("Bearer {session_token}"))
            .header(header::CONTENT_TYPE, "application/json")
            .body(serde_json::to_vec(&join).ok()?.into())
            .ok()?;
        let sent = self.others.orders.send(context, &request, false);
        let mut response = timeout(TIMEOUT, sent).await.ok()?.ok()?;
        response.headers_mut().remove(PREPARED_JOIN_HEADER)
    }
}
