//! Tests that an edge answers bad input with a clear problem document, and that no stock remains
//! reserved.

mod refused;

use std::fmt::Write;

use reqwest::Method;
use serde_json::{Value, json};
use storefront_types::ProblemType as P;
use test_support::{Request, Shopper, address};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use uuid::Uuid;

use self::refused::{Row, invalid, row};
use crate::{
    running::{Running, lamps},
    shop::Api,
    stores::stores_agree,
};

/// Has more products than a cart may have lines.
fn catalog() -> String {
    let mut csv = lamps("bad");
    for n in 0..60 {
        writeln!(
            csv,
            "many-{n},Many {n},Home > Lighting,Title,Default Title,MANY-{n},5,1.00"
        )
        .unwrap();
    }
    csv
}

/// Builds the bad requests of one shopper, for all edges.
struct Sender<'a> {
    api: &'a Api,
    shopper: Shopper,
}

impl Sender<'_> {
    /// A checkout with any body, under a new key.
    fn raw(&self, body: impl Into<reqwest::Body>) -> Request {
        let request = self
            .shopper
            .at(&self.api.edges[1])
            .request(Method::POST, "/v1/orders/checkout")
            .body(body);
        request.header("content-type", "application/json").new_key()
    }

    fn to(&self, address: &Value) -> Request {
        self.raw(json!({"delivery_address": address}).to_string())
    }

    /// A checkout with another value in one field of the address.
    fn with(&self, field: &str, value: Value) -> Request {
        let mut address = address("Berlin");
        address[field] = value;
        self.to(&address)
    }

    fn cart(&self, action: &str, body: impl Into<reqwest::Body>) -> Request {
        let request = self
            .shopper
            .request(Method::POST, &format!("/v1/cart/{action}"));
        request
            .header("content-type", "application/json")
            .body(body)
    }

    fn get(&self, path: &str) -> Request {
        self.shopper.at(&self.api.edges[2]).get(path)
    }
}

fn addresses(ada: &Sender<'_>) -> Vec<Row> {
    let mut without = address("Berlin");
    without.as_object_mut().unwrap().remove("city");
    let mut atlantis = address("Fresno");
    atlantis["country"] = json!("US");
    atlantis["region"] = json!("Atlantis");
    vec![
        invalid("no address", ada.raw("{}"), "delivery_address"),
        invalid(
            "an address that is null",
            ada.to(&Value::Null),
            "delivery_address",
        ),
        invalid(
            "an address that is a text",
            ada.to(&json!("Berlin")),
            "delivery_address",
        ),
        invalid(
            "an address without its city",
            ada.to(&without),
            "delivery_address.city",
        ),
        invalid(
            "an empty name",
            ada.with("name", json!("")),
            "delivery_address.name",
        ),
        invalid(
            "a name of blanks",
            ada.with("name", json!("  ")),
            "delivery_address.name",
        ),
        invalid(
            "a street of 10 kB",
            ada.with("line1", json!("x".repeat(10_000))),
            "delivery_address.line1",
        ),
        invalid(
            "a second line of 10 kB",
            ada.with("line2", json!("x".repeat(10_000))),
            "delivery_address.line2",
        ),
        invalid(
            "a name of invisible marks",
            ada.with("name", json!("\u{200b}\u{202e}\0")),
            "delivery_address.name",
        ),
        invalid(
            "a state that does not exist",
            ada.to(&atlantis),
            "delivery_address.region",
        ),
        invalid(
            "an unknown country",
            ada.with("country", json!("XX")),
            "delivery_address.country",
        ),
        invalid(
            "a country of three letters",
            ada.with("country", json!("DEU")),
            "delivery_address.country",
        ),
        invalid(
            "two countries",
            ada.with("country", json!("DE FR")),
            "delivery_address.country",
        ),
        invalid(
            "a postal code that is a number",
            ada.with("postal_code", json!(10_115)),
            "delivery_address.postal_code",
        ),
        invalid(
            "an unknown field of an address",
            ada.with("planet", json!("Mars")),
            "delivery_address.planet",
        ),
    ]
}

fn bodies(ada: &Sender<'_>) -> Vec<Row> {
    let body = |more: &str| format!(r#"{{"delivery_address": {}{more}}}"#, address("Berlin"));
    let plain = |kind: &str| {
        let request = ada
            .shopper
            .request(Method::POST, "/v1/orders/checkout")
            .body(body(""));
        let request = request.new_key();
        if kind.is_empty() {
            request
        } else {
            request.header("content-type", kind)
        }
    };
    let lines = |n: usize| {
        format!(
            r#", "lines": [{}]"#,
            vec![r#"{"sku":"CALM-bad","quantity":1}"#; n].join(",")
        )
    };
    let twice = format!(r#", "delivery_address": {}"#, address("Oslo"));
    vec![
        invalid("nothing", ada.raw(""), "body"),
        invalid("no JSON", ada.raw("delivery_address=Berlin"), "body"),
        invalid(
            "half a body",
            ada.raw(r#"{"delivery_address":"#),
            "delivery_address",
        ),
        invalid("an array", ada.raw("[]"), "body"),
        invalid("a number", ada.raw("1"), "body"),
        invalid("two bodies", ada.raw(body("") + "{}"), "body"),
        invalid("arrays in arrays", ada.raw("[".repeat(30_000)), "body"),
        invalid(
            "objects in objects",
            ada.raw(r#"{"delivery_address":"#.repeat(2_000)),
            "delivery_address.delivery_address",
        ),
        invalid(
            "text that is not UTF-8",
            ada.raw(b"{\"delivery_address\": \"\xff\"}".to_vec()),
            "delivery_address",
        ),
        invalid(
            "one member twice",
            ada.raw(body(&twice)),
            "delivery_address",
        ),
        invalid(
            "a currency from the client",
            ada.raw(body(r#", "currency": "XXX""#)),
            "currency",
        ),
        invalid(
            "a total from the client",
            ada.raw(body(r#", "total": {"amount": 1, "currency": "USD"}"#)),
            "total",
        ),
        invalid("lines from the client", ada.raw(body(&lines(1))), "lines"),
        invalid(
            "a payment method that is a number",
            ada.raw(body(r#", "payment_method": 1"#)),
            "payment_method",
        ),
        row(
            "10,000 lines",
            ada.raw(body(&lines(10_000))),
            P::BodyTooLarge,
        ),
        row(
            "a body of 1 MB",
            ada.raw("x".repeat(1 << 20)),
            P::BodyTooLarge,
        ),
        row(
            "a form",
            plain("application/x-www-form-urlencoded"),
            P::UnsupportedMediaType,
        ),
        row("plain text", plain("text/plain"), P::UnsupportedMediaType),
        row("no type", plain(""), P::UnsupportedMediaType),
    ]
}

fn keys(ada: &Sender<'_>) -> Vec<Row> {
    const KEY: &str = "idempotency-key";
    let no_key = || ada.shopper.checkout(json!({}));
    let under = |key: &[u8]| no_key().with(|request| request.header(KEY, key));
    let bad: [(&str, &[u8]); 7] = [
        ("an empty key", b""),
        ("an empty key in quotes", b"\"\""),
        ("a key with a blank", b"a b"),
        ("a key with a tab", b"a\tb"),
        ("a key with a slash", b"../v1/orders"),
        ("a key of 145 bytes", &[b'k'; 145]),
        ("a key of other letters", "schl\u{fc}ssel".as_bytes()),
    ];
    let mut rows: Vec<Row> = bad
        .into_iter()
        .map(|(what, key)| row(what, under(key), P::InvalidIdempotencyKey))
        .collect();
    rows.push(row("no key", no_key(), P::MissingIdempotencyKey));
    rows.push(row(
        "two keys",
        under(b"one").with(|request| request.header(KEY, "two")),
        P::InvalidIdempotencyKey,
    ));
    rows.push(row(
        "a line break in a path",
        ada.get("/v1/orders/checkout/a%0d%0ax-evil:%201"),
        P::InvalidIdempotencyKey,
    ));
    rows.push(row(
        "an unused key",
        ada.get("/v1/orders/checkout/nothing"),
        P::NotFound,
    ));
    rows
}

fn quantities(ada: &Sender<'_>) -> Vec<Row> {
    let add = |quantity: &str| {
        ada.cart(
            "add",
            format!(r#"{{"sku": "CALM-bad", "quantity": {quantity}}}"#),
        )
    };
    let update = |quantity: &str| {
        ada.cart(
            "update",
            format!(r#"{{"sku": "CALM-bad", "quantity": {quantity}}}"#),
        )
    };
    let wrong = [
        "0",
        "-1",
        "1.5",
        "1e-3",
        "\"1\"",
        "null",
        "true",
        "[1]",
        "4294967296",
        "9223372036854775808",
        "1e400",
        "10001",
    ];
    let mut rows: Vec<Row> = wrong
        .iter()
        .map(|quantity| invalid("a quantity to add", add(quantity), "quantity"))
        .collect();
    let wrong = [
        "-1",
        "1.5",
        "\"1\"",
        "null",
        "4294967296",
        "-9223372036854775809",
        "10001",
    ];
    rows.extend(
        wrong
            .iter()
            .map(|quantity| invalid("a quantity to set", update(quantity), "quantity")),
    );
    // The cart has 9,999 units. The sum exceeds the limit of a line, although both numbers are
    // within it.
    rows.push(invalid(
        "a sum above the limit",
        ada.cart("add", r#"{"sku": "MANY-0", "quantity": 9999}"#),
        "quantity",
    ));
    let sku = |sku: &str| ada.cart("add", json!({"sku": sku, "quantity": 1}).to_string());
    for (what, name) in [
        ("no SKU", ""),
        ("a SKU of 129 bytes", &*"s".repeat(129)),
        ("a path", "../x"),
        ("a line break", "a\r\nb"),
    ] {
        rows.push(invalid(what, sku(name), "sku"));
    }
    rows.extend([
        Row {
            param: Some("sku"),
            ..row("an unknown SKU", sku("NOTHING-1"), P::UnknownSku)
        },
        invalid(
            "a SKU that is a number",
            ada.cart("add", r#"{"sku": 1, "quantity": 1}"#),
            "sku",
        ),
        invalid(
            "a SKU twice",
            ada.cart(
                "add",
                r#"{"sku": "CALM-bad", "sku": "SALE-bad", "quantity": 1}"#,
            ),
            "sku",
        ),
        invalid(
            "a price from the client",
            ada.cart(
                "add",
                r#"{"sku": "CALM-bad", "quantity": 1, "unit_price": 1}"#,
            ),
            "unit_price",
        ),
        invalid(
            "a currency that does not exist",
            ada.cart(
                "add",
                r#"{"sku": "CALM-bad", "quantity": 1, "currency": "euro"}"#,
            ),
            "currency",
        ),
        invalid(
            "a changed product that is not in the cart",
            ada.cart("update", r#"{"sku": "SALE-bad", "quantity": 1}"#),
            "sku",
        ),
        invalid(
            "a removed product that is not in the cart",
            ada.cart("remove", r#"{"sku": "SALE-bad"}"#),
            "sku",
        ),
        invalid(
            "one line too many in the cart",
            ada.cart("add", r#"{"sku": "MANY-55", "quantity": 1}"#),
            "sku",
        ),
    ]);
    rows
}

fn others(ada: &Sender<'_>, bobs_order: &str) -> Vec<Row> {
    let bobs = format!("/v1/orders/{bobs_order}");
    let method = ada.shopper.delete("/v1/cart");
    vec![
        row("another shopper's order", ada.get(&bobs), P::NotFound),
        row(
            "an unknown order",
            ada.get(&format!("/v1/orders/{}", Uuid::new_v4())),
            P::NotFound,
        ),
        invalid(
            "an invalid order id",
            ada.get("/v1/orders/1%27or%271"),
            "id",
        ),
        invalid("an empty page", ada.get("/v1/orders?limit=0"), "limit"),
        invalid(
            "a page of a million",
            ada.get("/v1/orders?limit=1000000"),
            "limit",
        ),
        invalid("a page of words", ada.get("/v1/orders?limit=ten"), "limit"),
        invalid(
            "an invalid cursor",
            ada.get("/v1/orders?cursor=%27"),
            "cursor",
        ),
        invalid(
            "an unknown parameter",
            ada.get("/v1/orders?shopper=1"),
            "shopper",
        ),
        row(
            "a forged session",
            ada.api.at(0).get("/v1/orders").token("eu_forged"),
            P::Unauthenticated,
        ),
        row(
            "no session",
            ada.api.at(0).get("/v1/orders"),
            P::Unauthenticated,
        ),
        row("an unsupported method", method, P::MethodNotAllowed),
    ]
}

/// Requests that no client library sends.
async fn raw_heads(api: &Api, token: &str) {
    let body = json!({"delivery_address": address("Berlin")}).to_string();
    let length = body.len();
    for key in ["a\rb", "a\u{0}b", "a\n b", "a\u{7f}"] {
        let mut stream = tokio::net::TcpStream::connect(&api.edges[0]).await.unwrap();
        let head = format!(
            "POST /v1/orders/checkout HTTP/1.1\r\nhost: shop\r\nauthorization: Bearer {token}\r\ncontent-type: application/json\r\n\
             content-length: {length}\r\nconnection: close\r\nidempotency-key: {key}\r\n\r\n{body}"
        );
        stream.write_all(head.as_bytes()).await.unwrap();
        let mut answer = Vec::new();
        stream.read_to_end(&mut answer).await.unwrap();
        let answer = String::from_utf8_lossy(&answer);
        assert!(answer.starts_with("HTTP/1.1 400 "), "{key:?}: {answer}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn bad_input_is_explained_and_reserves_no_stock() {
    let running = Running::shared().await;
    running.sell(&catalog()).await;
    let api = Api::new(&running);
    let ada = Sender {
        api: &api,
        shopper: api.register().await,
    };
    let bob = api.register().await;
    bob.add("CALM-bad", 1).await.expect(200);
    let order = bob
        .checkout(json!({"delivery_address": address("Oslo")}))
        .new_key()
        .await
        .json();
    for n in 0..49 {
        ada.shopper.add(&format!("MANY-{n}"), 1).await.expect(200);
    }
    ada.shopper.add("CALM-bad", 1).await.expect(200);
    ada.cart("update", r#"{"sku": "MANY-0", "quantity": 9999}"#)
        .await
        .expect(200);
    let before = ada.shopper.cart().await["lines"].clone();
    refused::all(&running, quantities(&ada)).await;
    refused::all(&running, others(&ada, order["id"].as_str().unwrap())).await;
    refused::all(&running, addresses(&ada)).await;
    refused::all(&running, bodies(&ada)).await;
    refused::all(&running, keys(&ada)).await;
    raw_heads(&api, &ada.shopper.token).await;
    stores_agree(&running).await;
    // The requests have not changed the cart, and have created no order.
    assert_eq!(ada.shopper.cart().await["lines"], before);
    let history = ada.shopper.get("/v1/orders").await.json();
    assert_eq!(history["items"], json!([]));
}
