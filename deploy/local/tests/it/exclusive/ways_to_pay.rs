//! Shoppers pay without a payment provider, and staff record the money in the dashboard.

use test_support::{Client, field};

use crate::{
    forms::{PRICED, add_to_cart, checkout_with, target_of, with_session},
    mailbox::{message, new_email},
    portugal::{ADDRESS, offer},
    running::{Running, lamps},
    shop::Api,
    staff::Dashboard,
    stores::{sql, stores_agree},
};

async fn open(tag: &str) -> (Running, Api) {
    let running = Running::exclusive().await;
    running.sell(&lamps(tag)).await;
    offer(&running).await;
    let api = Api::new(&running);
    (running, api)
}

struct Bought {
    browser: Client,
    /// The path of the order's page.
    order: String,
    page: String,
    contact: String,
}

/// Buys a lamp with the forms of the pages.
async fn buy(api: &Api, tag: &str, way: &str, method: &str) -> Bought {
    let browser = with_session(&api.register().await);
    let sku = format!("CALM-{tag}");
    add_to_cart(&browser, &sku, "1").await;
    let contact = new_email();
    let typed = [&ADDRESS[..], &[("contact", &contact)]].concat();
    let page = checkout_with(&browser, &typed, "value=\"lisbon\"").await;
    assert!(!page.contains("value=\"online\""), "{page}");
    // First the place, because it decides how the shopper can pay.
    let place = [("shipping_method", method), ("way_to_pay", "")];
    let page = browser
        .form("/checkout/update", [&typed[..], &place].concat())
        .await
        .text;
    assert!(page.contains(&format!("value=\"{way}\"")), "{page}");
    let chosen = [("shipping_method", method), ("way_to_pay", way)];
    let typed = [&typed[..], &chosen].concat();
    let page = browser.form("/checkout/update", &typed).await.text;
    let priced = PRICED.map(|name| (name, field(&page, name)));
    let order = target_of(
        browser
            .form("/checkout", [&typed[..], &priced].concat())
            .await,
    );
    let page = browser.get(&order).await.text;
    Bought {
        browser,
        order,
        page,
        contact,
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn shoppers_buy_in_each_way_without_javascript() {
    let (running, api) = open("ways").await;
    for (way, method, price, told) in [
        ("bank_transfer", "standard", "$9.50", "IBAN PT50 0002 0123"),
        ("invoice", "standard", "$9.50", "Within 14 days"),
        ("cash_on_delivery", "standard", "$11.96", "to the carrier"),
        ("at_pick_up", "lisbon", "$9.50", "Cash or card"),
    ] {
        let bought = buy(&api, "ways", way, method).await;
        let page = &bought.page;
        assert!(page.contains("Payment instructions"), "{way}: {page}");
        assert!(page.contains(price), "{way}: {page}");
        assert!(page.contains(told), "{way}: {page}");
        let is_picked_up = page.contains("Rua do Carmo 2");
        assert_eq!(is_picked_up, way == "at_pick_up", "{way}: {page}");
        let mail = message(&running, &bought.contact, "We received your order").await;
        let mail = mail["text"].as_str().unwrap();
        assert!(mail.contains(told), "{way}: {mail}");
        assert!(mail.contains(price), "{way}: {mail}");
    }
    stores_agree(&running).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_shopper_sees_a_fee_before_it_counts() {
    let (running, api) = open("fee").await;
    let browser = with_session(&api.register().await);
    add_to_cart(&browser, "CALM-fee", "1").await;
    let typed = [&ADDRESS[..], &[("contact", "ada@example.org")]].concat();
    let page = checkout_with(&browser, &typed, "value=\"invoice\"").await;
    let buy = async |page: &str, way: &str| {
        let seen = PRICED.map(|name| (name, field(page, name)));
        let chosen = [("shipping_method", "standard"), ("way_to_pay", way)];
        let form: Vec<_> = typed.iter().copied().chain(seen).chain(chosen).collect();
        browser.form("/checkout", &form).await
    };
    // Without a script, the page still has the price of the first way.
    let page = buy(&page, "cash_on_delivery").await.expect(409).text;
    assert!(page.contains("is now $2.46, not $0.00"), "{page}");
    assert!(page.contains("Buy now for $11.96"), "{page}");
    let page = buy(&page, "invoice").await.expect(409).text;
    assert!(page.contains("Buy now for $9.50"), "{page}");
    // A way that costs the same needs no second look.
    let order = target_of(buy(&page, "bank_transfer").await);
    let page = browser.get(&order).await.text;
    assert!(page.contains("IBAN PT50 0002 0123"), "{page}");
    stores_agree(&running).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn staff_record_too_little_too_much_and_late_money() {
    let (running, api) = open("money").await;
    let dashboard = Dashboard::open(&running).await;
    let amount = "amount:price.USD";
    let bought = buy(&api, "money", "bank_transfer", "standard").await;
    let order = &bought.order;
    let list = dashboard.page("/payments").await;
    assert!(list.contains(&format!("{order}#money")), "{list}");
    let some = [(amount, "9.00"), ("reference", "bank 1")];
    let page = dashboard.submit(order, "pay", &some).await;
    assert!(page.contains("Balance due: $0.50"), "{page}");
    assert!(page.contains("Ask the customer for the rest"), "{page}");
    let page = bought.browser.get(order).await.text;
    assert!(page.contains("Please transfer $0.50"), "{page}");
    let much = [(amount, "1.00"), ("reference", "bank 2")];
    let page = dashboard.submit(order, "pay", &much).await;
    assert!(page.contains("Refund owed: $0.50"), "{page}");
    let back = [(amount, "0.50"), ("reference", "bank 3")];
    let page = dashboard.submit(order, "pay-back", &back).await;
    assert!(page.contains("Payment received"), "{page}");

    // The time limit passes, and the money comes afterwards.
    let bought = buy(&api, "money", "bank_transfer", "standard").await;
    let order = &bought.order;
    let id = order.trim_start_matches("/orders/");
    let expire = format!(
        "update awaited_payment set cancel_at = now(), until = now() where order_id = '{id}'"
    );
    sql(&running, "orders", &expire);
    let told = message(&running, &bought.contact, "was canceled").await;
    let told = told["text"].as_str().unwrap();
    assert!(
        told.contains("We did not receive payment in time"),
        "{told}"
    );
    let late = [(amount, "9.50"), ("reference", "bank 4")];
    let page = dashboard.submit(order, "pay", &late).await;
    assert!(page.contains("Refund owed: $9.50"), "{page}");
    assert!(page.contains("The order was canceled"), "{page}");
    let page = bought.browser.get(order).await.text;
    assert!(page.contains("We are refunding $9.50"), "{page}");
    stores_agree(&running).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn staff_say_that_an_order_is_ready_and_hand_it_over() {
    let (running, api) = open("pick-up").await;
    let dashboard = Dashboard::open(&running).await;
    let bought = buy(&api, "pick-up", "at_pick_up", "lisbon").await;
    let order = &bought.order;
    let page = dashboard.submit(order, "ready", &[]).await;
    assert!(page.contains("The customer was notified on"), "{page}");
    let told = message(&running, &bought.contact, "is ready").await;
    let told = told["text"].as_str().unwrap();
    assert!(told.contains("Rua do Carmo 2"), "{told}");
    assert!(told.contains("Mon to Fri 9:00 to 18:00"), "{told}");
    let page = bought.browser.get(order).await.text;
    assert!(page.contains("has been ready since"), "{page}");
    let money = [("amount:price.USD", "9.50"), ("reference", "")];
    dashboard.submit(order, "pay", &money).await;
    let page = dashboard.submit(order, "hand-over", &[]).await;
    assert!(page.contains("marked the order as picked up"), "{page}");
    stores_agree(&running).await;
}
