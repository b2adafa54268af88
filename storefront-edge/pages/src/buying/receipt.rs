//! The cookies with which the page after a purchase says where the confirmation goes, and waits for
//! digital goods. So shoppers notice a wrong address. The order itself shows its contact only to staff.

use axum::response::Response;
use http::HeaderMap;
use storefront_edge_gateway::cookies;
use time::Duration;
use uuid::Uuid;

const COOKIE: &str = "receipt";

/// Ten minutes: the confirmation has arrived by then.
const MAX_AGE: Duration = Duration::minutes(10);

/// An order's own time is that before the payment page.
const BOUGHT_COOKIE: &str = "bought";

/// Digital goods follow their payment within seconds. If they take longer, they wait for the merchant.
pub(super) const JUST_BOUGHT: Duration = Duration::MINUTE;

pub(super) fn remember(mut response: Response, order: Uuid, contact: &str) -> Response {
    let bought = cookies::build(BOUGHT_COOKIE, order.to_string(), JUST_BOUGHT);
    cookies::set(response.headers_mut(), bought);
    if let Some(value) = cookies::encode(&(order, contact.trim())) {
        cookies::set(
            response.headers_mut(),
            cookies::build(COOKIE, value, MAX_AGE),
        );
    }
    response
}

/// The contact that this browser has just entered for an order.
pub(super) fn contact(headers: &HeaderMap, order: Uuid) -> Option<String> {
    let (known, contact): (Uuid, String) = cookies::decode(cookies::get(headers, COOKIE)?)?;
    (known == order).then_some(contact)
}

pub(super) fn is_just_bought(headers: &HeaderMap, order: Uuid) -> bool {
    cookies::get(headers, BOUGHT_COOKIE).is_some_and(|id| id.parse() == Ok(order))
}
