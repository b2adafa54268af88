//! The checkout form: what it sends, and the page for each outcome.

use std::{
    ops::Deref,
    sync::{Arc, Mutex},
};

use axum::{
    Json, Router,
    extract::Path,
    http::{HeaderMap, StatusCode},
    routing::{delete, get, post},
};
use serde_json::{Value, json};
use test_support::{Client, Reply, Request, field, until};

use super::{
    scripted::serve,
    sessions::{account_token, token},
    shop::Shop,
};

pub(crate) const CART: &str = "8a0c6a39-0d5e-8c5e-9d5e-3f9a5b1c2d3e";
pub(crate) const NEXT_CART: &str = "8a0c6a39-0d5e-8c5e-9d5e-000000000002";
const SOLD_CART: &str = "8a0c6a39-0d5e-8c5e-9d5e-000000000003";
const ADDRESS: &str = "&name=Ann&line1=Street+1&city=Oslo&postal_code=1&country=NO";

/// The status of a response that never comes.
const NEVER: u16 = 0;

/// An `orders` whose next response to a checkout or a code the test sets.
#[derive(Clone, Default)]
pub(crate) struct Orders {
    response: Arc<Mutex<(u16, Value)>>,
    asked: Arc<Mutex<Vec<Value>>>,
    /// The `Idempotency-Key` of the last checkout.
    key: Arc<Mutex<Option<String>>>,
    /// `null` until the test sets them.
    options: Arc<Mutex<Value>>,
}

/// A visitor of a shop with a scripted `orders`. It sends no other cookie than its session.
pub(crate) struct Guest {
    shop: Shop,
    orders: Orders,
    client: Client,
    session: String,
}

impl Deref for Guest {
    type Target = Client;

    fn deref(&self) -> &Client {
        &self.client
    }
}

fn dollars(amount: i64) -> Value {
    json!({"amount": amount, "currency": "USD"})
}

/// Prices a lamp of $42.00 with a discount of $2.00. Only `NO` has a tax. In `FI`, nobody can withdraw
/// from the purchase. The shop does not deliver to `AQ`.
pub(crate) fn quote(cart: &str, country: &str, method: &str) -> Value {
    let shipping = if method == "express" { 1_295 } else { 500 };
    let tax = if country == "NO" { 800 } else { 0 };
    let total = 4_000 + shipping + tax;
    json!({
        "quote_id": format!("{country}-{method}"), "cart_id": cart, "valid_until": "2030-01-01T00:00:00Z",
        "lines": [{"sku": "LAMP-S", "title": "Lamp", "quantity": 1, "unit_price": dollars(4_200), "amount": dollars(4_000),
            "no_withdrawal": country == "FI"}],
        "shipping_methods": [{"id": "standard", "price": dollars(500)}, {"id": "express", "price": dollars(1_295)}],
        "discounts": [{"id": "WINTER10", "amount": dollars(200)}], "shipping": dollars(shipping), "shipping_method": method,
        "tax": dollars(tax), "tax_included": false, "total": dollars(total), "to_pay": dollars(total - 1_000),
        "gift_cards": [{"id": "0191000000007000800000000000000a", "amount": dollars(1_000)}],
    })
}

/// Two codes save nothing in `IS`.
async fn ask_price(Json(request): Json<Value>) -> (StatusCode, Json<Value>) {
    let country = request["delivery_address"]["country"].as_str().unwrap();
    if country == "AQ" {
        let wrong = json!([{"name": "delivery_address", "reason": "x"}]);
        let kind = "https://storefront.example/problems/invalid-request";
        return (
            StatusCode::BAD_REQUEST,
            Json(json!({"type": kind, "title": "x", "status": 400, "invalid_params": wrong})),
        );
    }
    let method = request["shipping_method"].as_str().unwrap_or("standard");
    let mut quote = quote(NEXT_CART, country, method);
    if country == "IS" {
        quote["unused_codes"] = json!([
            {"code": "<SHIP>", "reason": {"kind": "nothing_to_discount"}, "is_for_shipping": true},
            {"code": "BIG", "reason": {"kind": "subtotal_too_low", "missing": 1_200}},
        ]);
    }
    (StatusCode::OK, Json(quote))
}

/// Accounts have not claimed the checkout of [`CART`].
async fn checkout_state(Path(cart): Path<String>) -> (StatusCode, Json<Value>) {
    let pending = json!({"state": "pending", "order_id": cart});
    let unknown = json!({"type": "about:blank", "title": "x", "status": 404});
    let placed = json!({"state": "placed", "order_id": CART, "order": order()});
    match cart.as_str() {
        NEXT_CART => (StatusCode::OK, Json(pending)),
        SOLD_CART => (StatusCode::OK, Json(placed)),
        _ => (StatusCode::NOT_FOUND, Json(unknown)),
    }
}

/// An order whose shopper stayed on the payment page for a long time.
async fn undelivered_download() -> Json<Value> {
    let mut order = order();
    order["shipping_method"] = orders_api::NO_SHIPPING.into();
    order["lines"] =
        json!([{"sku": "SONG", "title": "Song", "quantity": 1, "unit_price": dollars(4_200)}]);
    Json(order)
}

impl Guest {
    pub(crate) async fn start(more: &[&str]) -> Self {
        let orders = Orders::default();
        let line =
            json!({"sku": "LAMP-S", "title": "Lamp", "quantity": 1, "unit_price": dollars(4_200)});
        let discount = json!({"id": "WINTER10", "amount": dollars(200)});
        let cart = json!({"id": NEXT_CART, "lines": [line], "discounts": [discount], "codes": ["winter-code"], "total": dollars(4_000)});
        let asked = orders.clone();
        let answer = move |Json(body): Json<Value>| {
            let asked = asked.clone();
            async move {
                asked.asked.lock().unwrap().push(body);
                let (status, response) = asked.response.lock().unwrap().clone();
                if status == NEVER {
                    std::future::pending::<()>().await;
                }
                (StatusCode::from_u16(status).unwrap(), Json(response))
            }
        };
        let remove = answer.clone();
        let last_key = orders.key.clone();
        let buy = answer.clone();
        let check_out = move |headers: HeaderMap, body: Json<Value>| {
            let key = headers.get("idempotency-key");
            *last_key.lock().unwrap() = key.map(|key| key.to_str().unwrap().to_owned());
            buy(body)
        };
        let options = orders.options.clone();
        let offer = move || std::future::ready(Json(options.lock().unwrap().clone()));
        let routes = Router::new()
            .route(
                orders_api::paths::CART,
                get(move || async move { Json(cart) }),
            )
            .route(orders_api::paths::QUOTE, post(ask_price))
            .route(orders_api::paths::CHECKOUT_OPTIONS, post(offer))
            .route(orders_api::paths::CART_ADD, post(answer.clone()))
            .route(orders_api::paths::CART_UPDATE, post(answer.clone()))
            .route(
                orders_api::paths::ORDERS,
                get(|| async {
                    (
                        StatusCode::UNAUTHORIZED,
                        Json(json!({"type": "about:blank", "title": "x", "status": 401})),
                    )
                }),
            )
            .route(orders_api::paths::FIND_ORDER, post(answer.clone()))
            .route(orders_api::paths::COUPONS, post(answer))
            .route(
                orders_api::paths::COUPON,
                delete(move |Path(code): Path<String>| remove(Json(json!({"removed": code})))),
            )
            .route("/v1/orders/{id}", get(undelivered_download))
            .route(orders_api::paths::CHECKOUT_STATE, get(checkout_state))
            .route(orders_api::paths::CHECKOUT, post(check_out));
        let address = format!("eu={}", serve(routes).await);
        let shop = Shop::start("eu=127.0.0.1:9", &[&["--orders", &address], more].concat()).await;
        let session = format!("session={}", token("eu"));
        let client = Client::new(&shop.base).with_header("cookie", &session);
        Self {
            shop,
            orders,
            client,
            session,
        }
    }

    pub(crate) fn will_say(&self, status: u16, kind: &str, members: &Value) {
        let mut problem = json!({"type": format!("https://storefront.example/problems/{kind}"), "title": "x", "status": status});
        problem
            .as_object_mut()
            .unwrap()
            .extend(members.as_object().unwrap().clone());
        *self.orders.response.lock().unwrap() = (status, problem);
    }

    pub(crate) fn will_offer(&self, options: Value) {
        *self.orders.options.lock().unwrap() = options;
    }

    fn will_sell(&self) {
        *self.orders.response.lock().unwrap() = (201, order());
    }

    pub(crate) fn will_answer(&self, response: Value) {
        *self.orders.response.lock().unwrap() = (200, response);
    }

    pub(crate) fn get_with_cookie(&self, path: &str, cookie: &str) -> Request {
        let cookies = format!("{}; {cookie}", self.session);
        self.get(path).header("cookie", cookies)
    }

    fn sign_in(&mut self) {
        self.session = format!("session={}", account_token("eu"));
        self.client = self.client.clone().with_header("cookie", &self.session);
    }

    fn buy(&self, form: &str) -> Request {
        self.encoded_form("/checkout", &format!("cart_id={CART}{form}"))
    }

    /// Takes the key of the last checkout.
    fn key(&self) -> Option<String> {
        self.orders.key.lock().unwrap().take()
    }

    /// Number of checkouts and codes that `orders` received.
    pub(crate) fn asked(&self) -> usize {
        self.orders.asked.lock().unwrap().len()
    }

    pub(crate) fn last(&self) -> Value {
        self.orders.asked.lock().unwrap().last().cloned().unwrap()
    }
}

pub(crate) fn order() -> Value {
    json!({"id": CART, "number": "1", "status": "placed", "lines": [], "total": dollars(4_200), "placed_at": "2026-01-01T00:00:00Z",
        "discounts": [], "shipping": dollars(0), "shipping_method": "standard", "tax": dollars(0), "tax_included": true,
        "delivery_address": {"name": "Ann", "line1": "Street 1", "city": "Oslo", "postal_code": "1", "country": "NO"}})
}

#[tokio::test(flavor = "multi_thread")]
async fn the_form_names_its_cart_and_asks_for_a_contact_but_never_for_a_card() {
    let guest = Guest::start(&[]).await;
    let page = guest.get("/checkout").await;
    page.has(&format!("name=\"cart_id\" value=\"{NEXT_CART}\""));
    page.has("name=\"contact\"");
    assert!(!page.text.contains("payment_method"), "{page}");
    let refused = guest.buy(&format!("{ADDRESS}&contact=+")).await.expect(400);
    refused.has("id=\"wrong-contact\"");
    guest.will_sell();
    for (contact, sent) in [
        ("ann%40example.org", json!({"email": "ann@example.org"})),
        ("%2B4912", json!({"phone_number": "+4912"})),
    ] {
        let bought = guest.buy(&format!("{ADDRESS}&contact={contact}")).await;
        assert_eq!(bought.status, 303);
        assert_eq!(bought.location(), format!("/orders/{CART}"));
        assert_eq!(guest.last()["cart_id"], json!(CART));
        assert_eq!(guest.last()["contact"], sent);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_checkout_without_an_order_keeps_the_form() {
    let guest = Guest::start(&[]).await;
    let members = json!({"quote": quote(CART, "NO", "standard")});
    // After a final refusal, the page names the live cart. Otherwise, the same cart has to be
    // bought or refused first.
    for (status, kind, words, cart) in [
        (
            503,
            "unavailable",
            "This attempt did not place an order",
            CART,
        ),
        (
            504,
            "unknown-outcome",
            "We do not know yet whether your order was placed",
            CART,
        ),
        (409, "price-changed", "The price has changed", CART),
        (
            402,
            "payment-declined",
            "Your payment was declined",
            NEXT_CART,
        ),
    ] {
        guest.will_say(status, kind, &members);
        let answer = guest.buy(&format!("{ADDRESS}&contact=a%40b.example")).await;
        assert_eq!(answer.status, status, "{kind}");
        assert_eq!(
            answer.headers.contains_key("retry-after"),
            status == 503,
            "{kind}"
        );
        assert!(
            answer.text.contains(words)
                && answer.text.contains("value=\"Street 1\"")
                && answer.text.contains("Buy now"),
            "{kind}: {answer}"
        );
        assert!(
            answer
                .text
                .contains(&format!("name=\"cart_id\" value=\"{cart}\"")),
            "{kind}: {answer}"
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_cart_says_which_goods_need_a_consent() {
    let guest = Guest::start(&[]).await;
    for (country, is_asked) in [("NO", false), ("FI", true)] {
        let quote = quote(CART, country, "standard");
        guest.will_say(409, "price-changed", &json!({"quote": quote}));
        let answer = guest.buy(&format!("{ADDRESS}&contact=a%40b.example")).await;
        let asks = answer.text.contains("name=\"no_withdrawal\"");
        assert_eq!(asks, is_asked, "{country}: {answer}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_amount_that_no_card_can_pay_is_named() {
    let guest = Guest::start(&[]).await;
    for (reason, words) in [
        ("amount_too_small", "too small for a card payment"),
        ("amount_too_large", "too large for one card payment"),
        ("insufficient_funds", "Your payment was declined"),
    ] {
        guest.will_say(402, "payment-declined", &json!({"reason": reason}));
        let answer = guest.buy(&format!("{ADDRESS}&contact=a%40b.example")).await;
        assert!(answer.text.contains(words), "{reason}: {answer}");
    }
}

/// What the form of a checkout page or of the waiting room sends.
fn form_of(page: &Reply) -> String {
    let priced = ["cart_id", "quote_id", "quoted_method", "seen"];
    let priced = priced.map(|name| format!("{name}={}", field(&page.text, name)));
    let priced = priced.join("&");
    format!("{priced}{ADDRESS}&contact=a%40b.example&shipping_method=standard")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_form_keeps_its_key_until_it_is_refused() {
    let guest = Guest::start(&[]).await;
    let send = async |form: &str| guest.encoded_form("/checkout", form).await;
    let form = form_of(&guest.encoded_form("/checkout/update", "country=NO").await);
    guest.will_say(500, "internal", &json!({}));
    let unknown = send(&form).await;
    let key = guest.key();
    assert!(key.is_some());

    let action = json!({"next_action": {"type": "redirect", "url": "https://pay.example/1"}});
    guest.will_say(402, "payment-action-required", &action);
    let payment = send(&form_of(&unknown)).await;
    assert_eq!(guest.key(), key);
    send(&form.replace("Street+1", "Street+2")).await;
    assert_ne!(guest.key(), key);
    let cookie = payment.header("set-cookie").split(';').next().unwrap();
    guest.get_with_cookie("/checkout/return", cookie).await;
    assert_eq!(guest.key(), key);

    for (status, kind) in [
        (402, "payment-declined"),
        (409, "checkout-given-up"),
        (422, "idempotency-key-reused"),
    ] {
        guest.will_say(status, kind, &json!({}));
        let refused = send(&form).await.expect(status);
        assert_eq!(guest.key(), key, "{kind}");
        let request = guest.last();
        send(&form_of(&refused)).await;
        assert_eq!(guest.last(), request, "{kind}");
        assert_ne!(guest.key(), key, "{kind}");
    }

    // A form without `seen` has no nonce.
    let asked = guest.asked();
    guest.buy(&format!("{ADDRESS}&contact=a%40b.example")).await;
    assert_eq!(guest.asked(), asked + 1);
    assert_eq!(guest.key(), None);

    guest.will_say(429, "too-many-requests", &json!({}));
    let waiting = send(&form).await;
    waiting.has("data-retry-after");
    assert_eq!(form_of(&waiting), form);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_change_after_the_purchase_leads_to_the_order_and_is_too_late() {
    let guest = Guest::start(&[]).await;
    let named = json!({"order_id": CART});
    for (cart, status, kind, members) in [
        (CART, 409, "checkout-given-up", &named),
        (CART, 422, "idempotency-key-reused", &named),
        // The key's own payment had ended before another form bought the cart.
        (SOLD_CART, 409, "checkout-given-up", &json!({})),
    ] {
        guest.will_say(status, kind, members);
        let form = format!("cart_id={cart}{ADDRESS}&contact=a%40b.example");
        let answer = guest.encoded_form("/checkout", &form).await.expect(303);
        assert_eq!(answer.location(), format!("/orders/{CART}?too-late"));
        let mut cookies = answer.headers.get_all("set-cookie").iter();
        assert!(
            cookies.any(|cookie| cookie.as_bytes().starts_with(b"items=1;")),
            "the live cart has a lamp: {answer:?}"
        );
        let page = guest.get(answer.location()).await.expect(200);
        page.has("any change came too late");
    }
    let page = guest.get(&format!("/orders/{CART}")).await.expect(200);
    assert!(!page.text.contains("too late"), "{page}");
}

#[tokio::test(flavor = "multi_thread")]
async fn after_a_sign_in_the_return_repeats_only_a_checkout_of_the_account() {
    for (cart, is_claimed) in [(CART, false), (NEXT_CART, true)] {
        let mut guest = Guest::start(&[]).await;
        let action = json!({"next_action": {"type": "redirect", "url": "https://pay.example/c/1"}});
        guest.will_say(402, "payment-declined", &action);
        let form = format!("cart_id={cart}{ADDRESS}&contact=a%40b.example");
        let answer = guest.encoded_form("/checkout", &form).await;
        let cookie = answer.header("set-cookie");
        let cookie = cookie.split(';').next().unwrap();

        guest.sign_in();
        guest.will_sell();
        let back = guest.get_with_cookie("/checkout/return", cookie).await;
        assert_eq!(guest.asked(), 1 + usize::from(is_claimed));
        assert_eq!((300..400).contains(&back.status), is_claimed);
        assert_eq!(
            back.text.contains("began before you signed in"),
            !is_claimed
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_page_of_digital_goods_reloads_for_a_minute_after_the_purchase() {
    let guest = Guest::start(&[]).await;
    guest.will_sell();
    let form = format!("{ADDRESS}&contact=a%40b.example");
    let answer = guest.buy(&form).await;
    let cookies = answer.headers.get_all("set-cookie").iter();
    let mut cookies = cookies.map(|cookie| cookie.to_str().unwrap());
    let bought = cookies
        .find(|cookie| cookie.starts_with("bought="))
        .unwrap();
    assert!(
        bought.split("; ").any(|part| part == "Max-Age=60"),
        "{bought}"
    );
    for (cookie, reloads) in [(bought.split(';').next().unwrap(), true), ("", false)] {
        let page = guest.get_with_cookie(answer.location(), cookie).await;
        assert_eq!(page.status, 200);
        assert_eq!(page.headers.contains_key("refresh"), reloads);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shopper_pays_at_the_provider_and_comes_back_to_the_order() {
    const PROVIDER: &str = "https://pay.example/c/1?a=b&c=d";
    let guest = Guest::start(&[]).await;
    guest.will_say(
        402,
        "payment-declined",
        &json!({"next_action": {"type": "redirect", "url": PROVIDER}}),
    );
    let answer = guest.buy(&format!("{ADDRESS}&contact=a%40b.example")).await;
    let cookie = answer.header("set-cookie").to_owned();
    assert!(
        cookie.contains("; HttpOnly; SameSite=Lax; Path=/checkout;"),
        "{cookie}"
    );
    let cookie = cookie.split(';').next().unwrap();
    let leads = |page: &str| {
        (
            page.contains("http-equiv=\"refresh\""),
            page.contains("pay.example"),
        )
    };
    assert_eq!(leads(&answer.text), (true, true));
    let first = guest.last();
    // Not paid yet: a page that leads back to the provider by itself would never let the shopper
    // go.
    assert_eq!(
        leads(&guest.get_with_cookie("/checkout/return", cookie).await.text),
        (false, true)
    );
    guest.will_sell();
    let paid = guest.get_with_cookie("/checkout/return", cookie).await;
    assert_eq!(paid.status, 303);
    assert_eq!(paid.location(), format!("/orders/{CART}"));
    assert_eq!(guest.last(), first, "another checkout was sent");
    assert_eq!(guest.get("/checkout/return").await.location(), "/checkout");
    let stranger = Client::new(&guest.base);
    let elsewhere = stranger.get(&format!("/checkout/return?cart={CART}")).await;
    elsewhere.expect(200).has("If you have paid");
}

#[tokio::test(flavor = "multi_thread")]
async fn billing_details_reach_the_checkout_also_after_the_payment_page() {
    let guest = Guest::start(&[]).await;
    let plain = format!("{ADDRESS}&contact=a%40b.example&billing_company=+&billing_country=");
    guest.will_sell();
    guest.buy(&plain).await;
    assert_eq!(guest.last().get("billing"), None);

    let form = format!(
        "{ADDRESS}&contact=a%40b.example&billing_company=A+%26+Co&billing_vat_number=NO1234\
        &billing_line1=Tower+5&billing_postal_code=5003&billing_city=Bergen"
    );
    let wrong = json!([{"name": "billing.address.city", "reason": "x"}, {"name": "billing.vat_number", "reason": "x"}]);
    guest.will_say(400, "invalid-request", &json!({"invalid_params": wrong}));
    let page = guest.buy(&form).await;
    for part in [
        "id=\"billing\" open",
        "value=\"A &amp; Co\"",
        "id=\"wrong-billing_city\"",
        "Please enter 4 to 20 letters and digits",
    ] {
        page.has(part);
    }
    assert!(!page.text.contains("id=\"wrong-city\""), "{page}");

    let action = json!({"next_action": {"type": "redirect", "url": "https://pay.example/1"}});
    guest.will_say(402, "payment-declined", &action);
    let answer = guest.buy(&form).await;
    let cookie = answer.header("set-cookie");
    guest.will_sell();
    let paid = guest
        .get_with_cookie("/checkout/return", cookie.split(';').next().unwrap())
        .await;
    assert_eq!(paid.status, 303);
    let sent = guest.last();
    let to = &sent["delivery_address"];
    let address = json!({"name": to["name"], "line1": "Tower 5", "postal_code": "5003", "city": "Bergen", "country": to["country"]});
    assert_eq!(
        sent["billing"],
        json!({"company": "A & Co", "vat_number": "NO1234", "address": address})
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shopper_without_a_slot_sees_the_position_and_keeps_the_form() {
    // One checkout runs, and the line has no places.
    let guest = Guest::start(&["--max-checkouts", "1", "--max-requests", "3"]).await;
    *guest.orders.response.lock().unwrap() = (NEVER, json!({}));
    let other = guest.shop.post("/v1/orders/checkout", json!({}));
    let other = tokio::spawn(other.token(token("eu")).try_send());
    until("the first checkout", async || guest.asked() > 0).await;
    let answer = guest.buy(&format!("{ADDRESS}&contact=a%40b.example")).await;
    assert_eq!(answer.status, 429);
    assert_eq!(answer.header("retry-after"), "1");
    assert!(
        answer
            .header("content-security-policy")
            .contains("script-src 'self'")
    );
    answer.has("You are number 1 in line");
    answer.has("data-retry-after=\"1\"");
    answer.has("name=\"line1\" value=\"Street 1\"");
    answer.has(&format!("value=\"{CART}\""));
    let ticket = field(&answer.text, "ticket");
    assert!(ticket.len() > 64, "{ticket}");
    other.abort();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shop_without_double_opt_in_says_that_some_buyers_get_the_link() {
    let guest = Guest::start(&[]).await;
    let business = json!({"name": "Oak", "address": "1 Main St", "country": "US"});
    let rules = json!({"currencies": {}, "business": business});
    let catalog = &guest.shop.catalog;
    let path = orders_api::paths::PRICE_RULES;
    catalog.documents.lock().unwrap().insert(path, rules);
    catalog.purge(1, "shop");
    until("the hint at the newsletter's box", async || {
        let page = guest.get("/checkout").await.text;
        page.contains("In some countries, I first get a link to confirm.")
    })
    .await;
}
