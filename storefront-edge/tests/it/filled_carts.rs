//! What shoppers read if the cart does not take a product, and where an order is.

use serde_json::json;

use super::buying::Guest;

#[tokio::test(flavor = "multi_thread")]
async fn the_cart_says_why_it_did_not_take_a_product() {
    let guest = Guest::start(&[]).await;
    let cases = [
        ("other_currency", "no price in the currency of your cart"),
        ("too_many_lines", "50 different products"),
        ("too_many_units", "a quantity from 1 to 10,000"),
        ("not_in_cart", "no longer in your cart"),
        ("of_a_later_version", "buy what is in your cart first"),
    ];
    for (reason, words) in cases {
        let field = match reason {
            "too_many_units" => "quantity",
            _ => "sku",
        };
        let wrong = json!([{"name": field, "reason": "x"}]);
        guest.will_say(
            400,
            "invalid-request",
            &json!({"reason": reason, "invalid_params": wrong}),
        );
        for form in ["/cart/add", "/cart/update"] {
            let page = guest.encoded_form(form, "sku=LAMP-S&quantity=1").await;
            assert_eq!(page.status, 400);
            assert!(page.text.contains(words), "{reason}: {page}");
            page.has("Check out");
        }
    }
    guest.will_say(404, "unknown-sku", &json!({}));
    let page = guest.encoded_form("/cart/add", "sku=OLD&quantity=1").await;
    page.has("no longer sell OLD");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_change_without_an_answer_shows_the_cart_and_says_so() {
    let guest = Guest::start(&[]).await;
    guest.will_say(503, "unavailable", &json!({}));
    let page = guest
        .encoded_form("/cart/add", "sku=LAMP-S&quantity=1&side=1")
        .await;
    assert_eq!(page.status, 503);
    page.has("data-side-cart");
    page.has("did not confirm your change");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_address_of_a_form_leads_back_to_its_page() {
    let guest = Guest::start(&[]).await;
    for (form, page) in [
        ("/cart/codes", "/cart"),
        ("/de/checkout/update", "/de/checkout"),
        ("/sign-in/code", "/sign-in"),
    ] {
        let answer = guest.get(form).await;
        assert_eq!(answer.location(), page);
    }
    assert_eq!(guest.asked(), 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn no_form_of_the_cart_is_beyond_understanding() {
    let guest = Guest::start(&[]).await;
    for (form, words) in [
        ("quantity=1", "choose your options on the product page"),
        ("sku=LAMP-S&quantity=", "a quantity from 1"),
        ("sku=LAMP-S&quantity=-1", "a quantity from 1"),
        ("sku=LAMP-S&quantity=99999999999", "a quantity from 1"),
    ] {
        let page = guest.encoded_form("/cart/add", form).await.text;
        assert!(page.contains(words), "{form}: {page}");
        assert!(!page.contains("out of date or incomplete"), "{form}");
    }
    assert_eq!(guest.asked(), 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_small_cart_has_the_sum_and_no_whole_page() {
    let guest = Guest::start(&[]).await;
    guest.will_answer(json!({"lines": [], "discounts": [], "total": null}));
    let added = guest
        .encoded_form("/cart/add", "sku=LAMP-S&quantity=1&currency=USD&side=1")
        .await;
    assert!(added.header("set-cookie").starts_with("items=1;"));
    added.has("data-side-cart");
    added.has("$40.00");
    assert!(!added.text.contains("<html"), "{added}");
}

#[tokio::test(flavor = "multi_thread")]
async fn everybody_finds_an_order_by_its_number_and_where_it_goes() {
    let guest = Guest::start(&[]).await;
    let unknown = guest.get("/orders").await;
    assert_eq!(unknown.location(), "/track");
    let page = guest.get("/track").await;
    page.has("or the city");
    guest.will_say(404, "not-found", &json!({}));
    let form = "number=7K2M9-4XQ0D&postal_code=Central";
    let wrong = guest.encoded_form("/track", form).await.expect(404);
    wrong.has("Please check both");
    wrong.has("value=\"Central\"");
    let parcel = json!({"number": 1, "carrier": "Post", "tracking": "T-77", "lines": [], "shipped_at": "2026-01-02T00:00:00Z"});
    let tracked = json!({"number": "7K2M9-4XQ0D", "status": "shipped", "parcels": [parcel]});
    guest.will_answer(json!({"id": super::buying::CART, "tracked": tracked}));
    let page = guest.encoded_form("/track", form).await;
    assert_eq!(
        guest.last(),
        json!({"number": "7K2M9-4XQ0D", "postal_code": "Central"})
    );
    page.has("T-77");
    page.has("Shipped");
}
