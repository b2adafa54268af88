//! The cookie with which the page after a purchase says where the confirmation goes. So shoppers
//! notice a wrong address. The order itself shows its contact only to staff.

use axum::response::Response;
use http::{HeaderMap, HeaderValue, header};
use storefront_edge_gateway::cookies;
use uuid::Uuid;

const COOKIE: &str = "receipt";

/// Ten minutes: the confirmation has arrived by then.
const MAX_AGE_S: u32 = 10 * 60;

pub(super) fn remember(mut response: Response, order: Uuid, contact: &str) -> Response {
    let cookie = cookies::encode(&(order, contact.trim())).and_then(|value| {
        let attributes = format!("Path=/; HttpOnly; SameSite=Lax; Max-Age={MAX_AGE_S}");
        HeaderValue::try_from(format!("{COOKIE}={value}; {attributes}")).ok()
    });
    let cookie = cookie.map(|cookie| (header::SET_COOKIE, cookie));
    response.headers_mut().extend(cookie);
    response
}

/// The contact that this browser has just entered for an order.
pub(super) fn contact(headers: &HeaderMap, order: Uuid) -> Option<String> {
    let (known, contact): (Uuid, String) = cookies::decode(cookies::get(headers, COOKIE)?)?;
    (known == order).then_some(contact)
}
