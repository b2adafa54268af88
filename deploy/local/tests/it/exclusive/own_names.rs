//! The merchant's names reach the shopper as typed, and an account keeps the address of an order.

use deploy_api::ProcessKind;
use serde_json::json;
use test_support::until;

use crate::{
    forms::{assert_has, checkout_with, quote_fields, target_of, with_session},
    mailbox::{message, new_email},
    running::{Running, lamps},
    sign_in::sign_in_as,
};

const METHOD: &str = "DHL Päckchen <XS>";
const METHOD_AS_HTML: &str = "DHL Päckchen &lt;XS&gt;";
const DISCOUNT: &str = "Frühling 20 %";
const EMAIL: &str = "names@example.com";

/// No other test sells to Estonia.
const TYPED: [(&str, &str); 8] = [
    ("contact", EMAIL),
    ("name", "Liis Tamm"),
    ("line1", "Pikk 7"),
    ("city", "Tallinn"),
    ("postal_code", "10123"),
    ("country", "EE"),
    ("shipping_method", "dhl-packchen-xs"),
    ("save_address", "true"),
];

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_shopper_reads_names_as_typed_enters_a_code_in_the_checkout_and_saves_the_address() {
    let running = Running::exclusive().await;
    running.sell(&lamps("names")).await;
    let discount = json!({"name": DISCOUNT, "code": "NAMES20", "effect": {"kind": "order", "off": {"ppm": 200_000}}});
    let method = json!({"name": METHOD, "currency": "USD", "zones": [{"country": "EE"}],
        "rates": [{"price": 490}], "days": {"from": 1, "to": 1}});
    for (path, setting) in [("discounts", discount), ("shipping", method)] {
        let created = running
            .staff(ProcessKind::Orders)
            .post(path, &setting)
            .await
            .expect(201)
            .json();
        assert_eq!(created["name"], setting["name"]);
    }
    let browser = with_session(&sign_in_as(&running, &new_email()).await);
    let lamp = [("sku", "CALM-names"), ("quantity", "1")];
    browser.form("/cart/add", lamp).await.expect(303);
    let page = checkout_with(&browser, &TYPED, METHOD_AS_HTML).await;
    assert_has(&page, &["Arrives in 1 business day<", "Buy now for $14.40"]);

    let with_code = [&TYPED[..], &[("code", "names20")]].concat();
    let page = browser.form("/checkout/update", &with_code).await.text;
    let is_saved = "name=\"save_address\" value=\"true\" checked";
    assert_has(&page, &[DISCOUNT, "Buy now for $12.50", "Pikk 7", is_saved]);
    assert_has(&browser.get("/cart").await.text, &[DISCOUNT]);
    let priced = quote_fields(&page);
    let form = [&TYPED[..], &priced].concat();
    let order = target_of(browser.form("/checkout", &form).await);
    assert_has(&browser.get(&order).await.text, &[METHOD_AS_HTML, DISCOUNT]);

    let mail = message(&running, EMAIL, "").await;
    assert_has(mail["text"].as_str().unwrap(), &[METHOD, DISCOUNT]);

    let pay = format!("{}/pay", order.trim_start_matches('/'));
    let staff = running.staff(ProcessKind::Orders);
    staff.command(&pay, json!({})).await;
    let invoice = format!("/admin/v1{order}/documents/invoice");
    let invoice = staff.pages.get(&invoice).await.text;
    assert_has(&invoice, &["Shipping (DHL Päckchen &#60;XS&#62;)"]);

    // This browser has no cookie with what was typed.
    browser.form("/cart/add", lamp).await.expect(303);
    until("the saved address in the next checkout", async || {
        let page = browser.get("/checkout").await.text;
        page.contains("value=\"Pikk 7\"")
    })
    .await;
}
