//! The checkout keeps what a shopper types.

use std::{
    sync::{Arc, Mutex},
    time::Duration,
};

use axum::{
    Json, Router,
    routing::{get, post},
};
use http::{HeaderMap, StatusCode, header};
use orders_api::paths;
use serde_json::{Value, json};
use test_support::{Page, Reply};

use super::{
    buying::{CART, Guest, NEXT_CART, quote},
    scripted::{Asked, Edge, catalog, plain, serve},
    sessions::token,
};

const FORM: &str =
    "contact=ann%40b.example&name=Ann&line1=Street+1&city=Oslo&postal_code=1&country=NO";

/// A postcode with a price of its own.
const TAX_FREE: &str = "9170";

/// The cookie that a response sets, as the browser sends it back.
fn typed(response: &Reply) -> Option<String> {
    let cookies = response.headers.get_all(header::SET_COOKIE).iter();
    let mut cookies = cookies.filter_map(|cookie| cookie.to_str().ok()?.split(';').next());
    cookies
        .find(|cookie| cookie.starts_with("typed="))
        .map(str::to_owned)
}

#[tokio::test(flavor = "multi_thread")]
async fn without_a_script_the_form_returns_after_a_look_at_another_page() {
    let guest = Guest::start(&[]).await;
    for (next, leads_to) in [
        ("cart", "/cart"),
        ("sign-in", "/sign-in?next=/checkout"),
        // Nobody can lead the shopper to another site.
        ("//a.example", "/sign-in?next=/checkout"),
    ] {
        let form = format!("{FORM}&next={next}");
        let left = guest.encoded_form("/checkout/update", &form).await;
        assert_eq!(left.status, 303);
        assert_eq!(left.location(), leads_to);
        let cookie = typed(&left).unwrap();
        for page in ["/checkout", "/de/checkout"] {
            let page = guest.get_with_cookie(page, &cookie).await.text;
            for text in ["ann@b.example", "Ann", "Street 1", "Oslo"] {
                assert!(
                    page.contains(&format!("value=\"{text}\"")),
                    "{text}: {page}"
                );
            }
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_form_returns_after_a_refused_checkout_and_not_after_a_purchase() {
    let guest = Guest::start(&[]).await;
    let form = format!("cart_id={CART}&{FORM}");
    let line = json!({"sku": "LAMP-S", "requested": 2, "available": 0});
    guest.will_say(409, "insufficient-stock", &json!({"lines": [line]}));
    let refused = guest.encoded_form("/checkout", &form).await;
    let cookie = typed(&refused).unwrap();
    refused.has("/cart/update");
    let page = guest.get_with_cookie("/checkout", &cookie).await;
    page.has("value=\"Street 1\"");
    let order = json!({"id": CART, "number": "1", "status": "placed", "lines": [], "total": {"amount": 1, "currency": "USD"},
        "placed_at": "2026-01-01T00:00:00Z", "discounts": [], "shipping": {"amount": 0, "currency": "USD"}, "shipping_method": "standard",
        "tax": {"amount": 0, "currency": "USD"}, "tax_included": true,
        "delivery_address": {"name": "Ann", "line1": "Street 1", "city": "Oslo", "postal_code": "1", "country": "NO"}});
    guest.will_answer(order);
    let bought = guest.encoded_form("/checkout", &form).await.expect(303);
    assert_eq!(typed(&bought).as_deref(), Some("typed="));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_next_person_at_the_device_sees_no_address() {
    let guest = Guest::start(&[]).await;
    let signed_out = guest.encoded_form("/sign-out", "").await.expect(303);
    assert_eq!(typed(&signed_out).as_deref(), Some("typed="));
    let cookies = signed_out.headers.get_all(header::SET_COOKIE).iter();
    let mut cookies = cookies.filter_map(|cookie| cookie.to_str().ok());
    assert!(cookies.any(|cookie| cookie.starts_with("session=;")));
}

/// Returns whether a request has a session.
fn is_known(headers: &HeaderMap) -> bool {
    headers.contains_key(header::AUTHORIZATION)
}

/// An edge whose `orders` sells one lamp, and the checkouts that `orders` got.
async fn shop() -> (Edge, Arc<Mutex<Vec<Value>>>) {
    let bought: Arc<Mutex<Vec<Value>>> = Arc::default();
    let price = json!({"amount": 4_200, "currency": "USD"});
    let line = json!({"sku": "LAMP-S", "title": "Lamp", "quantity": 1, "unit_price": price});
    let cart = json!({"id": NEXT_CART, "lines": [line], "discounts": [], "total": price});
    let answered = bought.clone();
    let routes = Router::new()
        .route(
            paths::CART,
            get(async move |headers: HeaderMap| match is_known(&headers) {
                true => Json(cart),
                false => Json(json!({"lines": [], "discounts": []})),
            }),
        )
        .route(
            paths::QUOTE,
            post(async |Json(asked): Json<Value>| {
                // The shopper types several fields in this time.
                tokio::time::sleep(Duration::from_secs(1)).await;
                let country = asked["delivery_address"]["country"].as_str().unwrap();
                let mut quote = quote(NEXT_CART, country, "standard");
                if asked["delivery_address"]["postal_code"] == TAX_FREE {
                    quote["quote_id"] = json!("tax-free");
                }
                Json(quote)
            }),
        )
        .route(
            paths::CHECKOUT,
            post(async move |headers: HeaderMap, Json(asked): Json<Value>| {
                let (status, kind) = match is_known(&headers) {
                    true => (StatusCode::PAYMENT_REQUIRED, "payment-declined"),
                    false => (StatusCode::UNAUTHORIZED, "unauthenticated"),
                };
                if is_known(&headers) {
                    answered.lock().unwrap().push(asked);
                }
                let kind = format!("https://storefront.example/problems/{kind}");
                let problem = json!({"type": kind, "title": "x", "status": status.as_u16()});
                (status, Json(problem))
            }),
        );
    let orders = format!("eu={}", serve(routes).await);
    let catalog = catalog(|_: Asked| async { plain(404, "") }).await;
    let edge = Edge::start(&catalog, &[], &[], &["--orders", &orders]).await;
    (edge, bought)
}

/// A checkout page in a browser with a line of 50 kB/s and a delay of 400 ms.
fn open(edge: &Edge) -> Page {
    let mut page = Page::open();
    page.send("Network.enable", json!({}));
    page.send(
        "Network.emulateNetworkConditions",
        json!({"offline": false, "latency": 400, "downloadThroughput": 50_000, "uploadThroughput": 50_000}),
    );
    let session = json!({"name": "session", "value": token("eu"), "url": edge.base});
    page.send("Network.setCookie", session);
    visit(&mut page, edge, "/checkout");
    page
}

fn visit(page: &mut Page, edge: &Edge, path: &str) {
    page.visit(&format!("{}{path}", edge.base));
    page.wait_for_path(path);
}

fn choose(page: &mut Page, name: &str, value: &str) {
    page.run(&format!(
        "(() => {{ const list = document.querySelector('[name={name}]'); list.focus(); list.value = {value:?};
            for (const event of ['input', 'change']) list.dispatchEvent(new Event(event, {{bubbles: true}})) }})()"
    ));
}

/// Types like a person: one letter after the other, into the field that has the focus.
fn write(page: &mut Page, text: &str) {
    for letter in text.chars() {
        page.send("Input.insertText", json!({"text": letter}));
        std::thread::sleep(Duration::from_millis(40));
    }
}

fn fill(page: &mut Page, name: &str, text: &str) {
    page.run(&format!("document.querySelector('[name={name}]').focus()"));
    write(page, text);
}

fn value(page: &mut Page, name: &str) -> Value {
    page.run(&format!("document.querySelector('[name={name}]').value"))
}

const ADDRESS: [(&str, &str); 5] = [
    ("contact", "ann@example.org"),
    ("name", "نورة بنت سعيد"),
    ("line1", "Karl Johans gate 1, oppgang B"),
    ("city", "Oslo"),
    ("postal_code", "0154"),
];

#[tokio::test(flavor = "multi_thread")]
async fn no_letter_is_lost_on_a_slow_line() {
    let (edge, bought) = shop().await;
    tokio::task::block_in_place(|| {
        let mut page = open(&edge);
        choose(&mut page, "country", "US");
        page.wait(
            "the list of states",
            "document.querySelector('[name=region]').matches('select')",
        );
        choose(&mut page, "region", "CA");
        // The shopper does not wait for the fields of the new country.
        choose(&mut page, "country", "NO");
        for (name, text) in ADDRESS {
            fill(&mut page, name, text);
        }
        page.wait(
            "the order of Norwegian fields",
            "document.querySelector('#address').innerHTML.indexOf('postal_code') < document.querySelector('#address').innerHTML.indexOf('\"city\"')",
        );
        assert_eq!(page.run("document.activeElement.name"), "postal_code");
        for (name, text) in ADDRESS {
            assert_eq!(value(&mut page, name), text, "{name}");
        }
        // Back in the first country, the state is there, too.
        choose(&mut page, "country", "US");
        page.wait(
            "the state",
            "document.querySelector('[name=region]').value == 'CA'",
        );
        choose(&mut page, "country", "NO");
        page.wait(
            "the price in Norway",
            "document.querySelector('[name=quote_id]').value == 'NO-standard'",
        );

        page.run("document.querySelector('#billing summary').click()");
        fill(&mut page, "billing_company", "Ann AS");
        choose(&mut page, "billing_country", "SE");

        // A look at the cart, and another language.
        visit(&mut page, &edge, "/cart");
        visit(&mut page, &edge, "/de/checkout");
        for (name, text) in ADDRESS {
            assert_eq!(value(&mut page, name), text, "{name}");
        }
        page.run("document.querySelector('#sum .button').click()");
        page.wait_for(".note[role=alert]");
        let sent = bought.lock().unwrap().pop().unwrap();
        assert_eq!(sent["contact"]["email"], ADDRESS[0].1);
        assert_eq!(sent["billing"]["company"], "Ann AS");
        assert_eq!(sent["billing"]["address"]["country"], "SE");
        for (name, text) in &ADDRESS[1..] {
            assert_eq!(sent["delivery_address"][name], *text, "{name}");
        }

        // Another tab signs out. The next try explains it, and keeps the form.
        let sign_out = json!({"name": "session", "url": edge.base});
        page.send("Network.deleteCookies", sign_out);
        page.run("document.querySelector('#sum .button').click()");
        page.wait_loaded("document.body.innerText.includes('Ihre Eingaben sind noch da')");
        for (name, text) in ADDRESS {
            assert_eq!(value(&mut page, name), text, "{name}");
        }
        assert!(bought.lock().unwrap().is_empty());
    });
}

#[tokio::test(flavor = "multi_thread")]
async fn a_postcode_is_needed_only_where_the_country_has_some() {
    let (edge, _) = shop().await;
    tokio::task::block_in_place(|| {
        let mut page = open(&edge);
        let is_required = "document.querySelector('[name=postal_code]').required";
        choose(&mut page, "country", "NO");
        page.wait("the postcode", is_required);
        choose(&mut page, "country", "HK");
        assert_eq!(page.run(is_required), false, "nobody knows it yet");
        page.wait(
            "the price",
            "document.querySelector('[name=quote_id]').value == 'HK-standard'",
        );
        assert_eq!(page.run(is_required), false);
    });
}

#[tokio::test(flavor = "multi_thread")]
async fn the_note_about_wrong_fields_ends_with_their_correction() {
    let (edge, _) = shop().await;
    tokio::task::block_in_place(|| {
        let mut page = open(&edge);
        // Unlike a click, this sends the empty contact.
        page.run("document.querySelector('#checkout').submit()");
        let messages = "document.querySelectorAll('.note[role=alert], #wrong-contact').length";
        page.wait_loaded(&format!("{messages} == 2"));
        fill(&mut page, "contact", "ann@example.org");
        assert_eq!(page.run(messages), 0);
    });
}

#[tokio::test(flavor = "multi_thread")]
async fn the_price_follows_a_postcode_that_is_typed_last() {
    let (edge, _) = shop().await;
    tokio::task::block_in_place(|| {
        let mut page = open(&edge);
        let has_price = |id| format!("document.querySelector('[name=quote_id]').value == '{id}'");
        choose(&mut page, "country", "NO");
        page.wait("the price in Norway", &has_price("NO-standard"));
        fill(&mut page, "code", "HALF");
        fill(&mut page, "postal_code", TAX_FREE);
        page.wait("the price of the postcode", &has_price("tax-free"));
        assert_eq!(page.run("document.activeElement.name"), "postal_code");
        assert_eq!(value(&mut page, "code"), "HALF");
    });
}
