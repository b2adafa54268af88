//! A merchant who reads and types German.

use serde_json::{Value, json};
use test_support::Client;

use super::shop::Shop;

async fn shop(answers: &[(&str, u16, Value)]) -> Shop {
    let mut shop = Shop::start(answers).await;
    shop.set_header("accept-language", "de-DE,de;q=0.9,en;q=0.8");
    shop.set_header("sec-fetch-dest", "document");
    shop
}

fn lamp() -> Value {
    let price = json!({"amount": 120_495, "currency": "EUR"});
    json!({"id": "7", "state": "draft", "handle": "lampe", "title": "Lampe <b>", "tax_category": "standard",
        "variants": {"L": {"position": 0, "price": price, "prices": {}}}})
}

const PRICE: &str = "variants/L/price:price.EUR";

#[tokio::test]
async fn pages_follow_the_browser() {
    let total = json!({"amount": 120_495, "currency": "EUR"});
    let order = json!({"id": "1", "number": "N-1", "status": "paid", "name": "Ada", "units": 2,
        "title": "<i>Lampe", "total": total, "placed_at": "2026-12-21T10:00:00Z"});
    let tasks = json!({"to_ship": 1, "returns": 1_001, "failed_payments": 0});
    let shop = shop(&[
        ("GET orders", 200, json!({"items": [order]})),
        ("GET tasks", 200, tasks),
        ("GET products/7", 200, lamp()),
    ])
    .await;
    for (path, expected) in [
        ("/", "1 Bestellung zu versenden"),
        ("/", "1.000+ Retouren warten auf Ihre Entscheidung"),
        ("/orders", "2 Artikel, &lt;i&gt;Lampe"),
        ("/orders", "1.204,95\u{a0}€"),
        ("/orders", "21.12.2026, 10:00"),
        ("/orders/new", "Bestellung aufnehmen"),
        ("/products/7", "Lampe &lt;b&gt;, Preis in EUR"),
        ("/products/new", "Entwurf anlegen"),
        ("/stock", "Lagerort"),
        ("/discounts/new", "Testwarenkorb"),
        ("/customers", "Gäste"),
        ("/content/pages", "Widerrufsbelehrung"),
        ("/settings/markets/new", "Nachnahme"),
        ("/settings/webhooks/new", "Paket versendet"),
        ("/settings/staff", "Kundendienst"),
        ("/sign-in", "Mit Passkey anmelden"),
    ] {
        let html = shop.open(path).await.text;
        assert!(html.contains("<html lang=\"de\">"), "{path}");
        assert!(html.contains(expected), "{path}: {html}");
        assert!(!html.contains("{$"), "{path}: {html}");
    }
    let script = shop.open("/assets/texts.js").await;
    script.has("\"script-bold\":\"Fett\"");
}

#[tokio::test]
async fn the_switch_overrides_the_browser_and_stays_on_the_page() {
    let mut shop = shop(&[]).await;
    let english = [("language", "en")];
    let switched = shop.submit("/products?q=oak", "/language", &english).await;
    assert_eq!(switched.location(), "/products?q=oak");
    let (cookie, rest) = switched.header("set-cookie").split_once(';').unwrap();
    assert!(rest.contains("Max-Age=34560000"), "{rest}");
    shop.set_header("cookie", &format!("{cookie}; staff=s"));
    let html = shop.open("/products").await;
    html.has("<html lang=\"en\">");
    html.has("Add product");

    let elsewhere = [("language", "de"), ("next", "//shop.example")];
    let switched = shop.submit("/products", "/language", &elsewhere).await;
    assert_eq!(switched.location(), "/");
}

#[tokio::test]
async fn amounts_are_read_as_germans_write_them() {
    let shop = shop(&[("GET products/7", 200, lamp())]).await;
    let form = "/do/products/7";
    let price =
        || shop.got("PATCH products/7").unwrap()["variants"]["L"]["price"]["amount"].clone();
    let page = shop.open("/products/7").await;
    page.has("value=\"1204,95\"");
    shop.submit_on(&page, form, &[]).await;
    assert_eq!(price(), 120_495);
    shop.submit_on(&page, form, &[(PRICE, "1.000")]).await;
    assert_eq!(price(), 100_000);

    let asked = shop.submit_on(&page, form, &[(PRICE, "1,250")]).await;
    assert_eq!(asked.status, 400);
    let question = "Preis von L: „1,250“ kann 1250 oder 1,25 bedeuten";
    asked.has(question);
    shop.submit_on(&asked, form, &[(PRICE, "1,25")]).await;
    assert_eq!(price(), 125);
}

#[tokio::test]
async fn refusals_of_services_are_german_if_their_kind_is_known() {
    let problem = json!({"status": 400, "title": "The request is not valid", "invalid_params": [
        {"name": "title", "reason": "use 1 to 500 characters on one line",
            "code": "invalid_line", "params": {"max": 500}},
        {"name": "tags", "reason": "invalid type: null, expected a sequence", "code": "required"},
        {"name": "vendor", "reason": "a newer catalog has another rule", "code": "newer_rule"},
    ]});
    let shop = shop(&[
        ("GET products/7", 200, lamp()),
        ("PATCH products/7", 400, problem),
    ])
    .await;
    let refused = shop.submit("/products/7", "/do/products/7", &[]).await;
    for expected in [
        "Bitte prüfen Sie Ihre Eingaben",
        "Titel: verwenden Sie 1 bis 500 Zeichen in einer Zeile.",
        "Tags: füllen Sie dieses Feld aus.",
        "Hersteller: a newer catalog has another rule.",
    ] {
        refused.has(expected);
    }
}

#[tokio::test]
async fn a_browser_gets_a_page_where_a_program_gets_json() {
    let problem = json!({"status": 403, "title": "A permission is missing", "permission": "sales",
        "detail": "this needs the permission `sales`; ask the shop's owner for it"});
    let mut shop = shop(&[("GET orders/1/documents/invoice", 403, problem)]).await;
    let invoice = "/admin/v1/orders/1/documents/invoice";
    for (path, status, expected) in [
        (
            invoice,
            403,
            "Dafür brauchen Sie die Berechtigung „Umsatz“.",
        ),
        ("/bestellungen", 404, "Der Link ist falsch"),
        ("/invitation", 400, "Das hat nicht geklappt"),
    ] {
        let page = shop.see(path).await;
        assert_eq!(page.status, status);
        page.has(expected);
    }
    shop.browser = Client::new(&shop.browser.base).with_header("cookie", "staff=s");
    let problem = shop.see(invoice).await.json();
    assert_eq!(problem["title"], "A permission is missing");
}

#[tokio::test]
async fn the_problems_of_a_batch_are_german_if_they_have_a_code() {
    let message = orders_api::messages::sku_not_sold("LAMP");
    let item =
        |problem: &str| json!({"id": "1", "number": "N-1", "is_done": true, "problem": problem});
    let batch = json!({"id": "b", "action": "ship", "created_at": "2026-12-21T10:00:00Z", "orders": 2, "done": 2,
        "refused": 2, "stopped": 0, "stoppable": 0, "starts_in_s": 0,
        "items": [item(&message.text), item("an older refusal")], "messages": [message]});
    let shop = shop(&[("GET order-batches/b", 200, batch)]).await;
    let page = shop.open("/orders/batches/b").await;
    for expected in ["dieser Shop verkauft LAMP nicht", "an older refusal"] {
        page.has(expected);
    }
}
