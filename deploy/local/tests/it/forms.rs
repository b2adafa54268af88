//! The forms of the shop's pages, without JavaScript.

use test_support::{Client, Reply, Request, Shopper, field, until};

pub(crate) const TYPED: [(&str, &str); 6] = [
    ("contact", "ada@example.com"),
    ("name", "Ada Moreno"),
    ("line1", "1 Main St"),
    ("city", "Berlin"),
    ("postal_code", "10115"),
    ("country", "DE"),
];

#[track_caller]
pub(crate) fn assert_has(page: &str, parts: &[&str]) {
    for part in parts {
        assert!(page.contains(part), "no {part:?}: {page}");
    }
}

pub(crate) const PRICED: [&str; 5] = ["cart_id", "quote_id", "quoted_method", "quoted_way", "seen"];

/// The hidden fields of a checkout without a choice of payment methods.
pub(crate) fn quote_fields(page: &str) -> [(&str, &str); 4] {
    ["cart_id", "quote_id", "quoted_method", "seen"].map(|name| (name, field(page, name)))
}

/// A browser with no cookie but the session, so its pages show only what the shop has stored.
pub(crate) fn with_session(shopper: &Shopper) -> Client {
    Client::new(&shopper.base).with_header("cookie", format!("session={}", shopper.token))
}

pub(crate) fn add_to_cart(browser: &Client, sku: &str, quantity: &str) -> Request {
    browser.form("/cart/add", [("sku", sku), ("quantity", quantity)])
}

/// Waits until a new setting shows as `text` in the checkout, and returns the page after that one. A
/// page comes from several reads, and its earlier ones may have lacked the setting.
pub(crate) async fn checkout_with(browser: &Client, typed: &[(&str, &str)], text: &str) -> String {
    let page = async || browser.form("/checkout/update", typed).await.text;
    until(&format!("{text:?} in the checkout"), async || {
        page().await.contains(text)
    })
    .await;
    page().await
}

/// Expects that a form was accepted, and returns where it leads.
#[track_caller]
pub(crate) fn target_of(reply: Reply) -> String {
    reply.expect(303).location().to_owned()
}
