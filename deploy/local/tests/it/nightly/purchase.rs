//! Purchases in Chromium: with the keyboard only, and on a phone without JavaScript. axe-core
//! checks each page.

use deploy_api::ProcessKind;
use serde_json::{Value, json};
use test_support::Page;

use crate::{
    accessibility::check,
    running::{Running, lamps},
};

const TYPED: [(&str, &str); 5] = [
    ("contact", "ada@example.com"),
    ("name", "Ada Moreno"),
    ("line1", "1 Main St"),
    ("postal_code", "10115"),
    ("city", "Berlin"),
];

/// Presses Tab until the focus is on an element.
fn tab_to(page: &mut Page, selector: &str) {
    for _ in 0..150 {
        if page.run(&format!("document.activeElement.matches({selector:?})")) == true {
            let ring = page.run("getComputedStyle(document.activeElement).outlineStyle != 'none' || document.activeElement.matches('select,input')");
            assert_eq!(ring, true, "{selector} has no focus ring");
            return;
        }
        page.press("Tab", 9);
    }
    panic!(
        "Tab does not lead to {selector} on {}",
        page.run("location.href")
    );
}

fn insert(page: &mut Page, text: &str) {
    page.send("Input.insertText", json!({"text": text}));
}

async fn start(sku: &str) -> (Running, String, Page) {
    let running = Running::exclusive().await;
    running.sell(&lamps(sku)).await;
    let shop = running.on_localhost(ProcessKind::Edge);
    (running, shop, Page::open())
}

fn is_bought(page: &mut Page) {
    page.wait(
        "the order",
        "location.pathname.includes('/orders/') && !!document.querySelector('h1')",
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_shopper_buys_with_the_keyboard_and_every_page_is_accessible() {
    let (_running, shop, mut page) = start("keyboard").await;
    for path in [
        "/",
        "/products",
        "/products?q=nothing-at-all",
        "/de",
        "/de/cart",
        "/sign-in",
        "/wish-list",
        "/nothing",
    ] {
        page.visit(&format!("{shop}{path}"));
        page.wait_loaded(&format!("location.pathname + location.search == {path:?}"));
        check(&mut page);
    }
    page.visit(&format!("{shop}/products/calm-keyboard"));
    page.wait("the product", "!!document.querySelector('.buy button')");
    check(&mut page);
    tab_to(&mut page, ".buy button");
    page.press("Enter", 13);
    page.wait(
        "the cart at the side",
        "!!document.querySelector('dialog[open]')",
    );
    check(&mut page);
    page.visit(&format!("{shop}/cart"));
    page.wait_for_path("/cart");
    assert_eq!(
        page.run("document.querySelector('.count').innerText.trim().split(/\\s/)[0]"),
        "1"
    );
    check(&mut page);
    tab_to(&mut page, "main a[href='/checkout']");
    page.press("Enter", 13);
    page.wait_for_path("/checkout");
    check(&mut page);
    tab_to(&mut page, "[name=contact]");
    insert(&mut page, TYPED[0].1);
    tab_to(&mut page, "[name=country]");
    for letter in "Germany".chars() {
        let event = json!({"type": "char", "text": letter.to_string(), "key": letter.to_string()});
        page.send("Input.dispatchKeyEvent", event);
    }
    page.wait(
        "Germany",
        "document.querySelector('[name=country]').value == 'DE'",
    );
    page.wait(
        "the form of German addresses",
        "/Postal[^]*City/.test(document.querySelector('#address').innerText)",
    );
    for (name, text) in &TYPED[1..] {
        tab_to(&mut page, &format!("[name={name}]"));
        insert(&mut page, text);
    }
    tab_to(&mut page, "#sum .button");
    page.press("Enter", 13);
    is_bought(&mut page);
    check(&mut page);
}

/// Taps the middle of an element, as a finger does.
fn tap(page: &mut Page, selector: &str) {
    let place = page.run(&format!(
        "(() => {{ const element = document.querySelector({selector:?}); element.scrollIntoView({{block: 'center'}});
            const {{x, y, width, height}} = element.getBoundingClientRect();
            return {{x: x + width / 2, y: y + height / 2, width, height}} }})()"
    ));
    let size = |name: &str| {
        place[name]
            .as_f64()
            .unwrap_or_else(|| panic!("no {selector}"))
    };
    assert!(
        size("height") >= 24.0,
        "{selector} is too small for a finger"
    );
    let point: Value = json!([{"x": size("x"), "y": size("y")}]);
    page.send(
        "Input.dispatchTouchEvent",
        json!({"type": "touchStart", "touchPoints": point}),
    );
    page.send(
        "Input.dispatchTouchEvent",
        json!({"type": "touchEnd", "touchPoints": []}),
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_shopper_buys_on_a_phone_without_javascript() {
    let (_running, shop, mut page) = start("phone").await;
    let phone = json!({"width": 390, "height": 800, "deviceScaleFactor": 2, "mobile": true});
    page.send("Emulation.setDeviceMetricsOverride", phone);
    page.send(
        "Emulation.setTouchEmulationEnabled",
        json!({"enabled": true}),
    );
    page.send(
        "Emulation.setScriptExecutionDisabled",
        json!({"value": true}),
    );
    page.visit(&format!("{shop}/de/products/calm-phone"));
    page.wait("the product", "!!document.querySelector('.buy button')");
    assert_eq!(
        page.run("document.documentElement.scrollWidth <= 390"),
        true,
        "the page is wider than the phone"
    );
    tap(&mut page, ".buy button");
    page.wait_for_path("/de/cart");
    tap(&mut page, "main a[href='/de/checkout']");
    page.wait_for_path("/de/checkout");
    for (name, text) in TYPED {
        tap(&mut page, &format!("[name={name}]"));
        insert(&mut page, text);
    }
    // Chromium has no list of countries to tap on in this mode.
    page.run("document.querySelector('[name=country]').value = 'DE'");
    tap(&mut page, "[formaction$='#delivery']");
    page.wait(
        "the price in Germany",
        "document.querySelector('#sum').innerText.includes('MwSt')",
    );
    tap(&mut page, "#sum .button");
    is_bought(&mut page);
    assert!(
        page.run("document.querySelector('h1').innerText")
            .as_str()
            .unwrap()
            .starts_with("Danke")
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn offline_the_shop_shows_known_pages_and_explains_missing_ones() {
    let (running, shop, mut page) = start("offline").await;
    page.visit(&format!("{shop}/de"));
    page.wait(
        "the worker",
        "navigator.serviceWorker.ready.then(() => !!navigator.serviceWorker.controller)",
    );
    page.visit(&format!("{shop}/de/products/calm-offline"));
    page.wait("the product", "!!document.querySelector('.buy button')");
    page.wait(
        "the page for later",
        "caches.match('/de/offline').then((page) => !!page)",
    );
    // The browser's own switch for a lost connection does not reach the worker.
    let edge = running
        .topology()
        .processes
        .into_iter()
        .find(|process| process.kind == ProcessKind::Edge)
        .unwrap()
        .name;
    running.kill(&edge).await;
    page.visit(&format!("{shop}/de/cart"));
    page.wait(
        "the explanation",
        "document.body.innerText.includes('Keine Verbindung')",
    );
    assert_eq!(
        page.run("getComputedStyle(document.querySelector('.skip')).position"),
        "absolute",
        "the page has no style"
    );
    page.visit(&format!("{shop}/de/products/calm-offline"));
    page.wait(
        "the known page",
        "document.querySelector('h1')?.innerText == 'Calm Lamp'",
    );
    running.start_process(&edge).await;
}
