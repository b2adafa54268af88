//! Autosaves the checkout form in a cookie.
//!
//! The page's script writes it with each letter (`assets/checkout.js`). Without the script, the edge
//! writes it when the browser sends the form. So the text is still there after a look at the cart,
//! after a sign-in, and after the end of a session.

use axum::response::Response;
use http::HeaderMap;
use serde::Serialize;
use storefront_edge_gateway::cookies;
use time::Duration;

use crate::{
    billing_form::BillingForm,
    forms::{self, CheckoutForm},
};

const COOKIE: &str = "typed";

/// Three hours: long enough to look for another product, or to wait for a code. Other people may
/// use the browser later. The script has the same time.
const MAX_AGE: Duration = Duration::hours(3);

/// The fields of the form that do not belong to one price.
#[derive(Serialize)]
struct SavedFields<'a> {
    contact: &'a str,
    name: &'a str,
    line1: &'a str,
    line2: &'a str,
    postal_code: &'a str,
    city: &'a str,
    region: &'a str,
    country: &'a str,
    #[serde(flatten)]
    billing: &'a BillingForm,
    shipping_method: &'a str,
    #[serde(skip_serializing_if = "str::is_empty")]
    seller_methods: &'a str,
    way_to_pay: &'a str,
    #[serde(skip_serializing_if = "str::is_empty")]
    save_address: &'a str,
    #[serde(skip_serializing_if = "str::is_empty")]
    wants_news: &'a str,
}

/// What the shopper typed earlier.
pub(crate) fn read(headers: &HeaderMap) -> Option<CheckoutForm> {
    let cookie = cookies::get(headers, COOKIE)?;
    let mut form: CheckoutForm = cookies::decode(cookie)?;
    form.choose_for_sellers(&cookies::decode(cookie).unwrap_or_default());
    form.leave_other_region();
    Some(form)
}

fn set(response: &mut Response, value: &str, max_age: Duration) {
    let cookie = cookies::build(COOKIE, value, max_age).http_only(false);
    cookies::set(response.headers_mut(), cookie);
}

/// Adds the cookie to the response to a form, unless the response ends it. A script keeps the text
/// itself, because the shopper goes on typing while it waits for the response.
pub(crate) fn keep(mut response: Response, headers: &HeaderMap, form: &CheckoutForm) -> Response {
    if forms::is_from_script(headers) || cookies::is_removed(response.headers(), COOKIE) {
        return response;
    }
    let typed = SavedFields {
        contact: &form.contact,
        name: &form.name,
        line1: &form.line1,
        line2: &form.line2,
        postal_code: &form.postal_code,
        city: &form.city,
        region: &form.region,
        country: &form.country,
        billing: &form.billing,
        shipping_method: &form.shipping_method,
        seller_methods: &form.seller_methods,
        way_to_pay: &form.way_to_pay,
        save_address: &form.save_address,
        wants_news: &form.wants_news,
    };
    if let Some(value) = cookies::encode(&typed) {
        set(&mut response, &value, MAX_AGE);
    }
    response
}

/// Ends the cookie after a purchase or a sign-out.
pub(crate) fn forget(mut response: Response) -> Response {
    set(&mut response, "", Duration::ZERO);
    response
}
