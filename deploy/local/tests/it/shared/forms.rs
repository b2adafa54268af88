//! A shopper buys with the forms of the pages, without JavaScript.

use deploy_api::ProcessKind;
use serde_json::json;
use test_support::{Client, Reply, eventually};

use crate::{
    forms::{TYPED, add_to_cart, quote_fields, target_of, with_session},
    running::{Running, lamps},
    shop::{Api, BETWEEN_GUESSES},
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_shopper_enters_a_code_and_buys_at_the_total_that_the_page_shows() {
    let running = Running::shared().await;
    running.sell(&lamps("forms")).await;
    let api = Api::new(&running);
    let discount = json!({"id": "FORMS10", "code": "FORMS10", "effect": {"kind": "order", "off": {"ppm": 100_000}}, "currency": "USD",
        "conditions": {"min_subtotal": 1_900}});
    let staff = running.staff(ProcessKind::Orders);
    staff.post("discounts", discount).await.expect(201);

    let shopper = api.register().await;
    let browser = with_session(&shopper);
    add_to_cart(&browser, "CALM-forms", "1").await;
    let refused = eventually("every instance to know the code", async || {
        tokio::time::sleep(BETWEEN_GUESSES).await;
        let Reply {
            status, text: page, ..
        } = browser.form("/cart/codes", [("code", "forms10")]).await;
        (status == 409 && !page.contains("could not find this code")).then_some(page)
    });
    let refused = refused.await;
    assert!(
        refused.contains("Spend $9.50 more") && refused.contains("value=\"forms10\""),
        "{refused}"
    );
    add_to_cart(&browser, "CALM-forms", "1").await;
    assert_eq!(
        browser
            .form("/cart/codes", [("code", "forms10")])
            .await
            .location(),
        "/cart"
    );

    let page = browser.form("/checkout/update", TYPED).await.text;
    assert!(
        page.contains("−$1.90")
            && page.contains("Buy now for $17.10")
            && page.contains("Ada Moreno"),
        "{page}"
    );
    let priced = quote_fields(&page);
    let form = [&TYPED[..], &priced, &[("shipping_method", priced[2].1)]].concat();
    let order = target_of(browser.form("/checkout", &form).await);
    assert!(order.starts_with("/orders/"), "{order}");
    let again = browser
        .form(
            "/cart/again",
            [("order", order.trim_start_matches("/orders/"))],
        )
        .await;
    assert!(
        again.location() == "/cart"
            && browser
                .get("/cart")
                .await
                .text
                .contains("<output>2</output>"),
        "{again:?}"
    );
    let order = browser.get(&order).await.text;
    assert!(
        order.contains("FORMS10")
            && order.contains("$17.10")
            && order.contains("Thank you, Ada Moreno"),
        "{order}"
    );
}

/// The product costs $9.50, or 8.00 €.
const IN_TWO_CURRENCIES: &str = "Handle,Title,Variant SKU,Variant Inventory Qty,Variant Price,Variant Prices In Other Currencies\n\
    euro-lamp,Euro Lamp,EURO,30,9.50,EUR 8.00\n";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_guest_pays_in_euros_and_cancels_with_the_link_from_the_mail() {
    let running = Running::shared().await;
    running.sell(IN_TWO_CURRENCIES).await;
    let api = Api::new(&running);
    let shopper = api.register().await;
    let browser = with_session(&shopper);
    browser
        .form(
            "/cart/add",
            [("sku", "EURO"), ("quantity", "2"), ("currency", "EUR")],
        )
        .await;
    browser.get("/de/cart").await.has("16,00\u{a0}€");
    let cart = browser.read("/v1/cart").await;
    let order = shopper
        .checkout(json!({"cart_id": cart["id"]}))
        .await
        .json();
    assert_eq!(
        order["total"],
        json!({"amount": 1_600, "currency": "EUR"}),
        "{order}"
    );

    let link = order["link"].as_str().unwrap();
    let token = link.split_once("?token=").unwrap().1;
    let stranger = Client::browser(&shopper.base);
    let path = format!("/orders/{}", order["id"].as_str().unwrap());
    let form = |postal_code| [("token", token), ("postal_code", postal_code)];
    let status = stranger
        .form(&format!("{path}/cancel"), form("99999"))
        .await
        .status;
    assert_eq!(status, 403, "a stranger with the link canceled the order");
    let target = target_of(
        stranger
            .form(&format!("{path}/cancel"), form("10115"))
            .await,
    );
    assert_eq!(target, format!("{path}/track"));
    let page = stranger.get(&target).await.text;
    assert!(
        page.contains("This order was canceled") && page.contains("Ada"),
        "{page}"
    );
}
