//! What shoppers read if the cart does not take a product, and where an order is.

use serde_json::json;

use super::buying::Browser;

#[tokio::test(flavor = "multi_thread")]
async fn the_cart_says_why_it_did_not_take_a_product() {
    let browser = Browser::start(&[]).await;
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
        browser.will_say(
            400,
            "invalid-request",
            &json!({"reason": reason, "invalid_params": wrong}),
        );
        for form in ["/cart/add", "/cart/update"] {
            let page = browser.post(form, "sku=LAMP-S&quantity=1").await;
            assert_eq!(page.status().as_u16(), 400);
            let page = page.text().await.unwrap();
            assert!(page.contains(words), "{reason}: {page}");
            assert!(page.contains("Check out"), "{page}");
        }
    }
    browser.will_say(404, "unknown-sku", &json!({}));
    let page = browser.post("/cart/add", "sku=OLD&quantity=1").await;
    assert!(page.text().await.unwrap().contains("no longer sell OLD"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_change_without_an_answer_shows_the_cart_and_says_so() {
    let browser = Browser::start(&[]).await;
    browser.will_say(503, "unavailable", &json!({}));
    let page = browser
        .post("/cart/add", "sku=LAMP-S&quantity=1&side=1")
        .await;
    assert_eq!(page.status().as_u16(), 503);
    let page = page.text().await.unwrap();
    assert!(page.contains("data-side-cart"), "{page}");
    assert!(page.contains("did not confirm your change"), "{page}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_address_of_a_form_leads_back_to_its_page() {
    let browser = Browser::start(&[]).await;
    for (form, page) in [
        ("/cart/codes", "/cart"),
        ("/de/checkout/update", "/de/checkout"),
        ("/sign-in/code", "/sign-in"),
    ] {
        let answer = browser.get(form, "").await;
        assert_eq!(answer.headers()["location"], page);
    }
    assert_eq!(browser.asked(), 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn no_form_of_the_cart_is_beyond_understanding() {
    let browser = Browser::start(&[]).await;
    for (form, words) in [
        ("quantity=1", "choose your options on the product page"),
        ("sku=LAMP-S&quantity=", "a quantity from 1"),
        ("sku=LAMP-S&quantity=-1", "a quantity from 1"),
        ("sku=LAMP-S&quantity=99999999999", "a quantity from 1"),
    ] {
        let page = browser.post("/cart/add", form).await.text().await.unwrap();
        assert!(page.contains(words), "{form}: {page}");
        assert!(!page.contains("out of date or incomplete"), "{form}");
    }
    assert_eq!(browser.asked(), 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_small_cart_has_the_sum_and_no_whole_page() {
    let browser = Browser::start(&[]).await;
    browser.will_answer(json!({"lines": [], "discounts": [], "total": null}));
    let added = browser
        .post("/cart/add", "sku=LAMP-S&quantity=1&currency=USD&side=1")
        .await;
    assert!(
        added.headers()["set-cookie"]
            .to_str()
            .unwrap()
            .starts_with("items=1;")
    );
    let cart = added.text().await.unwrap();
    assert!(
        cart.contains("data-side-cart") && cart.contains("$40.00"),
        "{cart}"
    );
    assert!(!cart.contains("<html"), "{cart}");
}

#[tokio::test(flavor = "multi_thread")]
async fn everybody_finds_an_order_by_its_number_and_where_it_goes() {
    let browser = Browser::start(&[]).await;
    let unknown = browser.get("/orders", "").await;
    assert_eq!(unknown.headers()["location"].to_str().unwrap(), "/track");
    let page = browser.get("/track", "").await.text().await.unwrap();
    assert!(page.contains("or the city"), "{page}");
    browser.will_say(404, "not-found", &json!({}));
    let form = "number=7K2M9-4XQ0D&postal_code=Central";
    let wrong = browser.post("/track", form).await;
    assert_eq!(wrong.status().as_u16(), 404);
    let page = wrong.text().await.unwrap();
    assert!(
        page.contains("Please check both") && page.contains("value=\"Central\""),
        "{page}"
    );
    let parcel = json!({"number": 1, "carrier": "Post", "tracking": "T-77", "lines": [], "shipped_at": "2026-01-02T00:00:00Z"});
    let tracked = json!({"number": "7K2M9-4XQ0D", "status": "shipped", "parcels": [parcel]});
    browser.will_answer(json!({"id": super::buying::CART, "tracked": tracked}));
    let page = browser.post("/track", form).await.text().await.unwrap();
    assert_eq!(
        browser.last(),
        json!({"number": "7K2M9-4XQ0D", "postal_code": "Central"})
    );
    assert!(page.contains("T-77") && page.contains("Shipped"), "{page}");
}
