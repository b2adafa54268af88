//! A shopper comes back from the payment page, and goes on with the same cart.

use reqwest::Method;
use serde_json::{Value, json};
use test_support::{Client, ServiceProcess, Shopper, until};

use super::{
    coupon_limits::write_winter,
    paying::{LONG_MS, NEVER_MS, Shop, books_balance, key, order_of, page_of, problem},
    payments::choose,
    quotes::{buy, quote, winter, with_code},
    requests::{add_setting, ask_quote, issue_card},
    running::{Running, as_owner, guest_with, new_account, new_guest},
    sign_in::join,
};

/// Only the shopper's return completes a purchase.
async fn open(lamps: u32) -> (Shop, ServiceProcess) {
    let mut shop = Shop::at_the_sandbox(lamps).await;
    shop.hold_ms = LONG_MS;
    shop.reconcile_after_ms = NEVER_MS;
    let orders = shop.orders(None).await;
    (shop, orders)
}

async fn is_open(page: &str) -> bool {
    Client::new(page).get("").await.status == 200
}

async fn send(shopper: &Shopper, key: &str, fields: &Value) -> (u16, Value) {
    shopper.checkout(fields.clone()).key(key).await.parts()
}

/// Returns the code of a card of 6.00.
async fn gift_card(running: &Running, orders: &ServiceProcess) -> String {
    let card = issue_card(&as_owner(orders), 600).new_key().await.json();
    running
        .until_for_sale(&format!(
            "{}{}",
            storefront_types::GIFT_CARD_PREFIX,
            card["id"].as_str().unwrap()
        ))
        .await;
    card["code"].as_str().unwrap().to_owned()
}

/// Deletes the coupon, and waits until prices lack it.
async fn end_winter(orders: &ServiceProcess) {
    let other = guest_with(orders, &[("LAMP", 1)]).await;
    with_code(&other, "WINTER10").await;
    write_winter(orders, Method::DELETE, &json!({})).await;
    until("the coupon to end", async || {
        other.get("/v1/cart").await.json()["total"]["amount"] == 2_000
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_order_is_the_last_confirmation_in_every_field() {
    // All units of the shop, so that no former hold may count against the next one.
    let (shop, orders) = open(5).await;
    let ada = shop.shopper(&orders, 5).await;
    let first = json!({
        "delivery_address": {"name": "Ada", "line1": "1 Old Street", "city": "Berlin", "postal_code": "10115", "country": "DE"},
        "contact": {"email": "old@example.org"},
        "billing": {"company": "Old Ltd", "vat_number": "DE111111111"},
    });
    let mut page = page_of(&send(&ada, "first", &first).await);
    let mut last = first.clone();
    let mut last_key = String::new();
    for (field, value) in [
        ("/delivery_address/name", "Ada King"),
        ("/delivery_address/line1", "9 New Road"),
        ("/delivery_address/country", "FR"),
        ("/contact/email", "new@example.org"),
        ("/billing/company", "New Ltd"),
    ] {
        *last.pointer_mut(field).unwrap() = json!(value);
        last_key = key();
        let next = page_of(&send(&ada, &last_key, &last).await);
        assert!(!is_open(&page).await, "the page before the new {field}");
        page = next;
    }
    let late_retry = send(&ada, "first", &first).await;
    assert_eq!(problem(&late_retry), (409, "checkout-given-up"));
    choose(&page, "pm_card_visa").await;
    let bought = send(&ada, &last_key, &last).await;
    assert_eq!(bought.1["billing"], last["billing"]);
    let id = order_of(&bought);
    shop.comes_to(id, "captured").await;
    assert_eq!(bought.1["delivery_address"], last["delivery_address"]);
    let stored = as_owner(&orders).read(&format!("orders/{id}")).await;
    assert_eq!(stored["contact"], last["contact"]);
    assert_eq!(books_balance(&shop.running, "LAMP", 5).await, [id]);
}

#[tokio::test(flavor = "multi_thread")]
async fn other_billing_details_at_the_same_quote_are_another_confirmation() {
    let (shop, orders) = open(1).await;
    let ada = shop.shopper(&orders, 1).await;
    let wanted = json!({"delivery_address": {"country": "DE"}});
    let seen = ask_quote(&ada, &wanted).await.json();
    let confirm = async |company: &str| {
        let fields = json!({"quote_id": seen["quote_id"], "billing": {"company": company}});
        ada.checkout(fields).await.parts()
    };
    let first = page_of(&confirm("Old Ltd").await);
    assert_eq!(page_of(&confirm("Old Ltd").await), first);
    let second = page_of(&confirm("New Ltd").await);
    assert!(!is_open(&first).await);
    choose(&second, "pm_card_visa").await;
    assert_eq!(confirm("New Ltd").await.1["billing"]["company"], "New Ltd");
}

#[tokio::test(flavor = "multi_thread")]
async fn what_a_cart_holds_is_available_to_it_and_to_no_other() {
    let (shop, orders) = open(1).await;
    let running = &shop.running;
    winter(&orders, 1).await;
    let effect = json!({"kind": "order", "off": {"ppm": 100_000}});
    let once = json!({"id": "once", "code": "ONCE", "effect": effect, "conditions": {"max_uses_per_customer": 1}});
    add_setting(&orders, "discounts", &once).await;
    let bob = shop.shopper(&orders, 1).await;
    for code in ["WINTER10", "ONCE", &gift_card(running, &orders).await] {
        let ada = new_account(&orders);
        ada.fill(&[("LAMP", 1)]).await;
        with_code(&ada, code).await;
        let cart = ada.cart().await;
        let price = quote(&ada, "DE").await;
        assert_ne!(price["to_pay"]["amount"], 2_000, "{code}");
        let page = page_of(&buy(&ada, &price).await);

        assert_eq!(ada.cart().await, cart, "{code}");
        let again = quote(&ada, "DE").await;
        assert_eq!(again["to_pay"], price["to_pay"], "{code}");
        assert_eq!(page_of(&buy(&ada, &again).await), page, "{code}");
        assert_eq!(bob.cart().await["changes"][0]["available"], 0);

        let coupon = format!("/v1/cart/coupons/{code}");
        ada.delete(&coupon).await.expect(200);
        assert_eq!(running.stock("LAMP").await.reserved(), 0, "{code}");
        assert!(!is_open(&page).await, "{code}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn removing_units_releases_them_and_closes_the_payment_page() {
    let (shop, orders) = open(2).await;
    let ada = shop.shopper(&orders, 2).await;
    for quantity in [1, 0] {
        let page = page_of(&ada.check_out().await);
        ada.post(
            "/v1/cart/update",
            json!({"sku": "LAMP", "quantity": quantity}),
        )
        .await;
        assert_eq!(shop.running.stock("LAMP").await.reserved(), 0);
        assert!(!is_open(&page).await);
    }
    ada.fill(&[("LAMP", 2)]).await;
    let bought = send(&ada, &key(), &json!({"payment_method": "pm_card_visa"})).await;
    assert_eq!(
        books_balance(&shop.running, "LAMP", 2).await,
        [order_of(&bought)]
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_retry_continues_the_stored_purchase_at_its_price() {
    let (shop, orders) = open(5).await;
    winter(&orders, 10).await;
    let mut paying = Vec::new();
    for name in ["key", "cart_id", "quote_id"] {
        let ada = shop.shopper(&orders, 1).await;
        with_code(&ada, "WINTER10").await;
        with_code(&ada, &gift_card(&shop.running, &orders).await).await;
        let fields = match name {
            "key" => json!({}),
            _ => json!({name: quote(&ada, "DE").await[name]}),
        };
        let request = move || match name {
            "key" => ada.checkout(fields.clone()).key("k"),
            _ => ada.checkout(fields.clone()),
        };
        let page = page_of(&request().await.parts());
        paying.push((request, page));
    }
    end_winter(&orders).await;
    for (request, page) in paying {
        assert_eq!(page_of(&request().await.parts()), page);
        choose(&page, "pm_card_visa").await;
        let bought = request().await.parts();
        let payments = shop.provider.payments(order_of(&bought)).await;
        assert_eq!(payments[0]["amount"], 1_200);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_checkout_without_a_quote_never_charges_more_than_the_cart_showed() {
    let (running, orders) = Running::with_stock().await;
    winter(&orders, 10).await;
    let card = gift_card(&running, &orders).await;
    let [with_coupon, with_card, spender] = [(); 3].map(|()| new_guest(&orders));
    for (shopper, code) in [
        (&with_coupon, "WINTER10"),
        (&with_card, &card),
        (&spender, &card),
    ] {
        shopper.fill(&[("LAMP", 1)]).await;
        with_code(shopper, code).await;
    }
    end_winter(&orders).await;
    assert_eq!(spender.check_out().await.0, 201);
    for shopper in [with_coupon, with_card] {
        // The shopper may never have got the first refusal.
        for _ in 0..2 {
            assert_eq!(problem(&shopper.check_out().await), (409, "price-changed"));
        }
        shopper.cart().await;
        assert_eq!(shopper.check_out().await.0, 201);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn after_a_sign_in_no_payment_page_makes_an_order_that_the_account_cannot_see() {
    let (shop, orders) = open(2).await;
    let fields = json!({"contact": {"email": "ada@example.org"}});
    for (address, stays_open) in [("ada@example.org", true), ("office@example.org", false)] {
        let guest = shop.shopper(&orders, 1).await;
        let account = new_account(&orders);
        let page = page_of(&send(&guest, "first", &fields).await);
        assert_eq!(join(&guest, &account, address).await, 204);
        assert_eq!(is_open(&page).await, stays_open);
        choose(
            &page_of(&send(&account, "next", &fields).await),
            "pm_card_visa",
        )
        .await;
        let bought = send(&account, "next", &fields).await;
        assert_eq!(
            account.read("/v1/orders").await["items"][0]["id"],
            order_of(&bought)
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_sign_in_on_another_device_brings_the_held_units_into_the_joined_cart() {
    let (shop, orders) = open(1).await;
    shop.running.receive("MUG", "eu-1", 1).await;
    let guest = new_guest(&orders);
    let account = new_account(&orders);
    account.fill(&[("LAMP", 1)]).await;
    let page = page_of(&account.check_out().await);
    guest.fill(&[("MUG", 1)]).await;
    assert_eq!(join(&guest, &account, "ada@example.org").await, 204);
    assert!(!is_open(&page).await);
    assert_eq!(account.cart().await["total"]["amount"], 2_500);
    let bought = send(&account, &key(), &json!({"payment_method": "pm_card_visa"})).await;
    assert_eq!(
        books_balance(&shop.running, "LAMP", 1).await,
        [order_of(&bought)]
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_retry_that_finds_its_order_takes_the_goods_out_of_the_cart() {
    let (shop, orders) = Shop::open(5, LONG_MS).await;
    let ada = shop.shopper(&orders, 2).await;
    let price = quote(&ada, "DE").await;
    choose(&page_of(&buy(&ada, &price).await), "pm_card_visa").await;
    shop.comes_to(price["cart_id"].as_str().unwrap(), "captured")
        .await;
    ada.post("/v1/cart/update", json!({"sku": "LAMP", "quantity": 1}))
        .await;
    assert_eq!(order_of(&buy(&ada, &price).await), price["cart_id"]);
    assert_eq!(problem(&ada.check_out().await).1, "empty-cart");
}
