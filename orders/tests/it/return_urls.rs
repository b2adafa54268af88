//! The payment provider sends a shopper back to the front end where the checkout began.

use serde_json::{Value, json};
use test_support::{Client, ServiceProcess, Shopper, until};

use super::{
    paying::{LONG_MS, NEVER_MS, Shop, key, order_of, problem},
    payments::choose,
    requests::ask_quote,
};

const THANKS: &str = "https://www.shop.example/thanks?from=a%20b";
const BASKET: &str = "https://www.shop.example/basket";

/// Only the shopper's return completes a purchase.
async fn open() -> (Shop, ServiceProcess) {
    let mut shop = Shop::at_the_sandbox(10).await;
    shop.hold_ms = LONG_MS;
    shop.reconcile_after_ms = NEVER_MS;
    let listed = json!({"front_end_origins": ["https://www.shop.example"]});
    let saved = shop.running.merchant.patch("shop", listed).if_match(0);
    saved.await.expect(200);
    let catalog = Client::new(&shop.running.catalog);
    until("the origin", async || {
        let settings = catalog.get(catalog_api::paths::FRONT_END).await;
        settings.text.contains("www.shop.example")
    })
    .await;
    let orders = shop.orders(None).await;
    (shop, orders)
}

async fn cart_of(shopper: &Shopper) -> String {
    shopper.cart().await["id"].as_str().unwrap().to_owned()
}

/// Adds the id of a new quote.
async fn quoted(shopper: &Shopper, mut fields: Value) -> Value {
    let wanted = json!({"delivery_address": {"country": "DE"}});
    let quote = ask_quote(shopper, wanted).await.expect(200).json();
    fields["quote_id"] = quote["quote_id"].clone();
    fields
}

async fn page_for(shopper: &Shopper, key: &str, fields: &Value) -> String {
    let answer = shopper.checkout(fields.clone()).key(key).await.expect(402);
    let url = &answer.json()["next_action"]["url"];
    url.as_str().unwrap().to_owned()
}

#[tokio::test(flavor = "multi_thread")]
async fn the_payment_page_leads_to_the_urls_of_the_first_request_at_any_instance() {
    let (shop, orders) = open().await;
    let ada = shop.shopper(&orders, 1).await;
    let cart = cart_of(&ada).await;
    let key = key();
    let fields = quoted(&ada, json!({"return_url": THANKS, "cancel_url": BASKET})).await;
    let page = page_for(&ada, &key, &fields).await;
    let shown = Client::new(&page).get("").await;
    shown.has(&format!("href=\"{BASKET}?cart={cart}\""));

    let other = shop.orders(None).await;
    let there = ada.at(other.http);
    let without = json!({"quote_id": fields["quote_id"]});
    let changed = json!({"quote_id": fields["quote_id"], "return_url": BASKET});
    for repeat in [fields.clone(), without, changed] {
        assert_eq!(page_for(&there, &key, &repeat).await, page, "{repeat}");
    }
    let bank = choose(&page, "pm_card_threeDSecure2Required").await;
    assert_eq!(
        choose(&bank, "confirm").await,
        format!("{THANKS}&cart={cart}")
    );
    for _ in 0..2 {
        let bought = ada.checkout(fields.clone()).key(&key).await.parts();
        assert_eq!(order_of(&bought), cart);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_bank_leads_back_with_the_carts_id_also_after_a_declined_card() {
    let (shop, orders) = open().await;
    let ada = shop.shopper(&orders, 1).await;
    let cart = cart_of(&ada).await;
    let with = |card: &str| quoted(&ada, json!({"payment_method": card, "return_url": THANKS}));
    let declined = ada.checkout(with("pm_card_chargeDeclinedInsufficientFunds").await);
    let declined = declined.new_key().await.parts();
    assert_eq!(problem(&declined), (402, "payment-declined"));
    let key = key();
    let fields = with("pm_card_threeDSecure2Required").await;
    let bank = page_for(&ada, &key, &fields).await;
    assert_eq!(
        choose(&bank, "confirm").await,
        format!("{THANKS}&cart={cart}")
    );
    // The merchant may have removed the origin since, but the shopper has paid.
    let mut unlisted = fields;
    unlisted["return_url"] = "https://former.example/thanks".into();
    for _ in 0..2 {
        ada.checkout(unlisted.clone()).key(&key).await.expect(201);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn another_origin_is_refused_before_anything_is_reserved() {
    let (shop, orders) = open().await;
    let ada = shop.shopper(&orders, 1).await;
    let key = key();
    let terms = quoted(&ada, json!({})).await;
    let with = |field: &str, url: &str| json!({"quote_id": terms["quote_id"], field: url});
    let long = format!("{BASKET}/{}", "a".repeat(2_000));
    for url in [
        "",
        "/thanks",
        "https://other.example/",
        "http://www.shop.example/",
        "https://www.shop.example:8443/",
        "https://www.shop.example.org/",
        "https://www.shop.example@other.example/",
        "https://other.example\\@www.shop.example/",
        "blob:https://www.shop.example/7",
        &long,
    ] {
        for field in ["return_url", "cancel_url"] {
            let refused = ada.checkout(with(field, url)).key(&key).await;
            let refused = refused.expect(400).json();
            assert_eq!(refused["invalid_params"][0]["name"], field, "{url}");
        }
    }
    assert_eq!(shop.running.stock("LAMP").await.reserved(), 0);
    // The shop's own origin needs no entry, and the refusals have not used up the key.
    let page = page_for(&ada, &key, &with("return_url", "http://localhost/mine")).await;
    let shown = Client::new(&page).get("").await;
    shown.has("href=\"http://localhost/mine?cart=");
}
