//! Discounts, shipping and tax on the pages of the cart and the checkout.

use serde_json::json;

use super::buying::{CART, Guest, NEXT_CART, quote};

const TYPED: &str = "contact=a%40b.example&name=Ann&line1=Street+1&city=Oslo&postal_code=0150";

/// Asserts that a page has all these parts.
fn has(page: &str, parts: &[&str]) {
    for part in parts {
        assert!(page.contains(part), "no {part}: {page}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_total_follows_the_address_and_the_shopper_buys_at_that_price() {
    let guest = Guest::start(&[]).await;
    // The edge cannot know the price before the shopper chooses a country.
    let page = guest.get("/checkout").await.text;
    has(&page, &["Calculate total", "Estimated total", "$40.00"]);
    assert!(!page.contains("Buy now"), "{page}");

    let updated = guest
        .encoded_form("/checkout/update", &format!("{TYPED}&country=NO"))
        .await;
    assert!(
        updated
            .header("content-security-policy")
            .contains("script-src 'self'")
    );
    let page = updated.text;
    has(
        &page,
        &[
            "value=\"Street 1\"",
            "value=\"a@b.example\"",
            "value=\"NO\" selected",
            "name=\"quote_id\" value=\"NO-standard\"",
        ],
    );
    // Goods, discount, delivery, tax, total, gift card, and what is left to pay.
    has(
        &page,
        &[
            "$42.00",
            "−$2.00",
            "$5.00",
            "$12.95",
            "$8.00",
            "$53.00",
            "−$10.00",
            "Buy now for $43.00",
        ],
    );
    assert_eq!(guest.asked(), 0, "an update bought something");

    guest.will_say(409, "already-ordered", &json!({}));
    let form = format!(
        "cart_id={NEXT_CART}&{TYPED}&country=NO&quote_id=NO-standard&shipping_method=standard&quoted_method=standard"
    );
    guest.encoded_form("/checkout", &form).await;
    assert_eq!(guest.last()["quote_id"], "NO-standard");
}

#[tokio::test(flavor = "multi_thread")]
async fn nobody_buys_at_a_price_that_the_page_did_not_show() {
    let guest = Guest::start(&[]).await;
    let form = format!(
        "cart_id={CART}&{TYPED}&country=NO&quote_id=NO-standard&quoted_method=standard&seen=USD.4200.200.500.800.1000.4300"
    );
    // The shopper chose another method and did not update the total.
    let page = guest
        .encoded_form("/checkout", &format!("{form}&shipping_method=express"))
        .await;
    assert_eq!(page.status, 409);
    assert_eq!(guest.asked(), 0);
    let page = page.text;
    has(
        &page,
        &[
            "The price has changed",
            "Shipping now costs $12.95, not $5.00",
            "Buy now for $50.95",
            "value=\"Street 1\"",
        ],
    );

    guest.will_say(
        409,
        "price-changed",
        &json!({"quote": quote(CART, "SE", "standard")}),
    );
    let page = guest
        .encoded_form("/checkout", &format!("{form}&shipping_method=standard"))
        .await
        .text;
    has(
        &page,
        &[
            "The tax is now $0.00, not $8.00",
            "The total to pay is now $35.00, not $43.00",
            "value=\"SE-standard\"",
        ],
    );
    has(&page, &["value=\"Street 1\"", "value=\"0150\""]);
    assert!(!page.contains("Shipping now costs"), "{page}");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_address_without_delivery_keeps_the_form() {
    let guest = Guest::start(&[]).await;
    let page = guest
        .encoded_form(
            "/checkout/update",
            &format!("{TYPED}&country=AQ&shipping_method=express"),
        )
        .await;
    let page = page.text;
    has(
        &page,
        &[
            "We cannot ship your cart to this address",
            "value=\"Street 1\"",
            "Calculate total",
        ],
    );
    assert!(!page.contains("Buy now for"), "{page}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refused_code_stays_in_its_field_with_the_reason() {
    let guest = Guest::start(&[]).await;
    for (reason, words) in [
        (
            json!({"kind": "subtotal_too_low", "missing": 1200}),
            "Spend $12.00 more to use this code",
        ),
        (
            json!({"kind": "quantity_too_low", "missing": 1}),
            "Add one more product",
        ),
        (
            json!({"kind": "customer_limit"}),
            "only for customers with an account",
        ),
        (
            json!({"kind": "unknown_code"}),
            "We could not find this code",
        ),
        (
            json!({"kind": "not_combined", "would_save": 1, "with": ["x"]}),
            "cannot be combined",
        ),
        (
            json!({"kind": "a_later_version"}),
            "does not lower the price",
        ),
    ] {
        guest.will_say(409, "coupon-refused", &json!({"reason": reason}));
        let refused = guest.encoded_form("/cart/codes", "code=+Summer+").await;
        assert_eq!(refused.status, 409);
        assert_eq!(guest.last(), json!({"code": "Summer"}));
        has(
            &refused.text,
            &[
                words,
                "value=\"Summer\"",
                "aria-invalid=\"true\"",
                ">Lamp</b>",
                "Check out",
            ],
        );
    }
    guest.will_say(503, "unavailable", &json!({}));
    has(
        &guest.encoded_form("/cart/codes", "code=SUMMER").await.text,
        &["could not check this code", "value=\"SUMMER\""],
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn the_cart_shows_its_discounts_and_removes_a_code() {
    let guest = Guest::start(&[]).await;
    let page = guest.get("/cart").await.text;
    has(
        &page,
        &[
            "$42.00",
            "WINTER10",
            "−$2.00",
            "$40.00",
            "name=\"remove\" value=\"winter-code\"",
        ],
    );
    guest.will_answer(json!({"lines": [], "discounts": [], "total": null}));
    let accepted = guest.encoded_form("/cart/codes", "code=SUMMER").await;
    assert_eq!(accepted.status, 303);
    assert_eq!(accepted.location(), "/cart");
    let removed = guest.encoded_form("/cart/codes", "remove=a%2Fb+c").await;
    assert_eq!(removed.status, 303);
    assert_eq!(guest.last(), json!({"removed": "a/b c"}));
    let page = guest
        .encoded_form(
            "/checkout/update",
            &format!("{TYPED}&country=NO&remove=0191"),
        )
        .await;
    assert_eq!(page.status, 200);
    assert_eq!(guest.last(), json!({"removed": "0191"}));
}
