//! A checkout page has the lines of the quote that its form names: after an error, and with a
//! merchant's theme.

use std::sync::{Arc, Mutex};

use axum::{
    Json, Router,
    extract::State,
    http::StatusCode,
    routing::{get, post},
};
use orders_api::paths;
use serde_json::{Value, json};
use test_support::{Client, Page, Reply, field};

use crate::{
    buying::{CART, quote},
    scripted::{Asked, Edge, catalog, plain, serve},
    sessions::token,
};

const TYPED: &str =
    "contact=a%40b.example&name=Ann&line1=Street+1&city=Oslo&postal_code=1&country=NO";

/// The only SKU in the cart. `None`: `orders` cannot read the cart.
type InCart = Arc<Mutex<Option<&'static str>>>;

/// A shop whose checkouts have no known outcome.
struct Shop {
    edge: Edge,
    sku: InCart,
}

fn priced(sku: &InCart, method: &str) -> Result<Json<Value>, StatusCode> {
    let sku = sku
        .lock()
        .unwrap()
        .ok_or(StatusCode::INTERNAL_SERVER_ERROR)?;
    let mut quote = quote(CART, "NO", method);
    quote["quote_id"] = json!(format!("{sku}-{method}"));
    quote["lines"][0]["sku"] = json!(sku);
    quote["lines"][0]["title"] = json!(sku);
    Ok(Json(quote))
}

async fn cart(State(sku): State<InCart>) -> Result<Json<Value>, StatusCode> {
    let quote = priced(&sku, "standard")?;
    Ok(Json(
        json!({"id": CART, "lines": quote["lines"], "total": quote["total"]}),
    ))
}

async fn price(
    State(sku): State<InCart>,
    Json(asked): Json<Value>,
) -> Result<Json<Value>, StatusCode> {
    priced(
        &sku,
        asked["shipping_method"].as_str().unwrap_or("standard"),
    )
}

impl Shop {
    async fn start(more: &[&str]) -> Self {
        let sku = Arc::new(Mutex::new(Some("RED")));
        let routes = Router::new()
            .route(paths::CART, get(cart))
            .route(paths::QUOTE, post(price))
            .route(paths::CHECKOUT, post(StatusCode::INTERNAL_SERVER_ERROR))
            .with_state(sku.clone());
        let orders = format!("eu={}", serve(routes).await);
        let catalog = catalog(|_: Asked| async { plain(404, "") }).await;
        let flags = [&["--orders", &orders], more].concat();
        let edge = Edge::start(&catalog, &[], &[], &flags).await;
        Self { edge, sku }
    }

    fn cart_has(&self, sku: Option<&'static str>) {
        *self.sku.lock().unwrap() = sku;
    }

    /// `dest` is `empty` for a script. Returns the page after redirects.
    async fn submit(&self, path: &str, form: &str, dest: &str) -> Reply {
        let guest = Client::new(&self.edge.base)
            .with_header("sec-fetch-dest", dest)
            .with_header("cookie", format!("session={}", token("eu")));
        guest.follow(guest.encoded_form(path, form)).await
    }

    /// The form of a page with a price.
    async fn form(&self) -> String {
        let page = self
            .submit("/checkout/update", TYPED, "document")
            .await
            .text;
        let fields = ["cart_id", "quote_id", "quoted_method", "seen"];
        let fields = fields.map(|name| format!("{name}={}", field(&page, name)));
        format!("{TYPED}&shipping_method=standard&{}", fields.join("&"))
    }

    /// The checkout with a price, in Chromium.
    fn open(&self) -> Page {
        let mut page = Page::open();
        let session = json!({"name": "session", "value": token("eu"), "url": self.edge.base});
        page.send("Network.setCookie", session);
        page.visit(&format!("{}/checkout", self.edge.base));
        page.wait_for("[name=country]");
        page.run(
            "{ const list = document.querySelector('[name=country]'); list.value = 'NO';
               for (const event of ['input', 'change']) list.dispatchEvent(new Event(event, {bubbles: true})) }",
        );
        wait_for_quote(&mut page, "RED-standard");
        page
    }
}

fn wait_for_quote(page: &mut Page, id: &str) {
    let has_quote = format!(
        "document.readyState == 'complete' && document.querySelector('[name=quote_id]')?.value == '{id}'"
    );
    page.wait(id, &has_quote);
}

fn text(page: &mut Page) -> String {
    let text = page.run("document.querySelector('main').textContent");
    text.as_str().unwrap().to_owned()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_page_that_keeps_its_quote_keeps_its_lines() {
    let shop = Shop::start(&[]).await;
    let form = shop.form().await;
    for sku in [Some("RED"), Some("BLUE"), None] {
        shop.cart_has(sku);
        let page = shop.submit("/checkout", &form, "document").await.text;
        assert_eq!(field(&page, "quote_id"), "RED-standard");
        assert!(page.contains("<p>RED</p>"), "{sku:?}: {page}");
        assert!(!page.contains("BLUE"), "{page}");
        assert!(page.contains("Buy now for $43.00"), "{page}");
    }
    // A form with only the price in `seen` does not say what its lines were.
    shop.cart_has(Some("BLUE"));
    let bare = form.split('~').next().unwrap();
    let page = shop.submit("/checkout", bare, "document").await;
    assert!(!page.text.contains("BLUE"), "{page}");
    page.has("Buy now for $43.00");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_page_without_a_price_buys_nothing() {
    let shop = Shop::start(&[]).await;
    let form = format!("{TYPED}&cart_id={CART}&quote_id=&seen=");
    let page = shop.submit("/checkout", &form, "document").await.text;
    assert!(!page.contains("We do not know yet"), "{page}");
    assert_eq!(field(&page, "quote_id"), "RED-standard");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_update_gets_no_quote_for_other_lines() {
    let shop = Shop::start(&[]).await;
    let form = shop.form().await;
    let leads_to = async |form| {
        let page = shop.submit("/checkout/update", form, "empty").await;
        page.url.as_str().replace(&shop.edge.base, "")
    };
    assert_eq!(leads_to(&form).await, "/checkout/update");
    shop.cart_has(Some("BLUE"));
    assert_eq!(leads_to(&form).await, "/checkout?changed");
    let bare = form.split('~').next().unwrap();
    assert_eq!(leads_to(bare).await, "/checkout");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_script_compares_the_lines_where_the_edge_does_not() {
    let shop = Shop::start(&[]).await;
    tokio::task::block_in_place(|| {
        let mut page = shop.open();
        // The edge then answers with a page, as it does over plain HTTP.
        page.run("{ const send = fetch; window.fetch = (url, request) => (request.body.delete('cart_id'), send(url, request)) }");
        shop.cart_has(Some("BLUE"));
        page.run("document.querySelector('[value=express]').click()");
        wait_for_quote(&mut page, "BLUE-express");
        let text = text(&mut page);
        assert!(!text.contains("RED"), "{text}");
    });
}

#[tokio::test(flavor = "multi_thread")]
async fn a_total_in_a_place_of_the_merchants_own_follows_the_quote() {
    let theme = tempfile::tempdir().unwrap();
    let total = "<p>{% if to_pay %}Only {{ to_pay|money }}{% endif %}</p><h1";
    let own = include_str!("../../theme/checkout.html").replace("<h1", total);
    std::fs::write(theme.path().join("checkout.html"), own).unwrap();
    let shop = Shop::start(&["--theme", &theme.path().to_string_lossy()]).await;
    tokio::task::block_in_place(|| {
        let mut page = shop.open();
        page.run("document.querySelector('[value=express]').click()");
        wait_for_quote(&mut page, "RED-express");
        let text = text(&mut page);
        assert!(text.contains("Only $50.95"), "{text}");
    });
}
