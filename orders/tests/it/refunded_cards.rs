//! No part of a gift card is both refunded and spent.

use orders_records::gift_cards::id_of;
use serde_json::{Value, json};
use test_support::{ServiceProcess, Shopper, Staff, eventually, until};

use super::{
    paid_and_left::behind_proxy,
    paying::{LONG_MS, Shop, key, order_of, page_of, pay, problem},
    payments::choose,
    quotes::{buy, quote, with_code},
    refunds::given_back,
    requests::{act, ask_for},
    running::{as_owner, guest_with},
    transitions::at_rest,
};

/// An order of one card of 25.00. A lamp costs 20.00.
struct Sold {
    buyer: Shopper,
    order: String,
    code: String,
    id: String,
    sku: String,
}

async fn open() -> (Shop, ServiceProcess, Sold) {
    let (shop, orders) = Shop::open(100, LONG_MS).await;
    shop.running.sell("CARD", "gift_card", 2_500, None).await;
    let buyer = guest_with(&orders, &[("CARD", 1)]).await;
    let bought = pay(&buyer, &key(), "pm_card_visa").await.unwrap();
    let order = order_of(&bought).to_owned();
    let code = eventually("the code", async || {
        let order = buyer.get(&format!("/v1/orders/{order}")).await.json();
        Some(order["digital"][0]["codes"][0].as_str()?.to_owned())
    })
    .await;
    let id = id_of(&code).as_str().to_owned();
    let sku = format!("giftcard:{id}");
    shop.running.until_for_sale(&sku).await;
    let sold = Sold {
        buyer,
        order,
        code,
        id,
        sku,
    };
    (shop, orders, sold)
}

impl Sold {
    /// Returns a shopper whose cart has lamps and the card, and its quote.
    async fn spender(&self, shop: &Shop, orders: &ServiceProcess, lamps: u32) -> (Shopper, Value) {
        let shopper = shop.shopper(orders, lamps).await;
        with_code(&shopper, &self.code).await;
        let price = eventually("the card to pay", async || {
            let price = quote(&shopper, "DE").await;
            (price["to_pay"] != price["total"]).then_some(price)
        })
        .await;
        (shopper, price)
    }

    async fn refund(&self, staff: &Staff, key: &str, body: Value) -> u16 {
        let refund = act(staff, &self.order, "refund", body);
        refund.key(key).await.parts().0
    }

    /// What the provider has paid back to the buyer.
    async fn refunded(&self, shop: &Shop, staff: &Staff) -> i64 {
        at_rest(staff, &self.order).await;
        given_back(&shop.provider, &self.order).await.iter().sum()
    }

    /// Returns the balance that staff see.
    async fn set_blocked(&self, orders: &ServiceProcess, is_blocked: bool) -> Value {
        let path = format!("gift-cards/{}", self.id);
        let patch = as_owner(orders).patch(&path, json!({"is_blocked": is_blocked}));
        let card = patch.await.expect(200).json();
        card["balance"]["amount"].clone()
    }

    /// What any region can still spend, with what shoppers hold.
    async fn spendable(&self, shop: &Shop) -> u64 {
        shop.running.stock(&self.sku).await.on_hand()
    }
}

fn the_card() -> Value {
    json!({"lines": [{"sku": "CARD", "quantity": 1}]})
}

fn amount(amount: i64) -> Value {
    json!({"amount": {"amount": amount, "currency": "USD"}})
}

#[tokio::test(flavor = "multi_thread")]
async fn a_card_on_the_payment_page_is_refunded_only_after_its_hold_has_ended() {
    let (shop, orders, card) = open().await;
    let staff = as_owner(&orders);
    let (spender, price) = card.spender(&shop, &orders, 2).await;
    page_of(&buy(&spender, &price).await);
    let returned = json!({"lines": [{"sku": "CARD", "quantity": 1}], "goods": "restock"});
    for body in [the_card(), returned, amount(2_500)] {
        assert_eq!(card.refund(&staff, &key(), body).await, 409);
    }
    let nothing = json!({"sku": "LAMP", "quantity": 0});
    spender.post("/v1/cart/update", &nothing).await;
    assert_eq!(shop.running.stock(&card.sku).await.available(), 2_500);

    for _ in 0..2 {
        assert_eq!(card.refund(&staff, "once", the_card()).await, 200);
        assert_eq!(card.spendable(&shop).await, 0);
    }
    assert_eq!(card.refunded(&shop, &staff).await, 2_500);
    assert_eq!(card.set_blocked(&orders, false).await, 0);
    assert_eq!(card.spendable(&shop).await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_region_without_postgresql_cannot_spend_a_withdrawn_card() {
    let (mut shop, orders, card) = open().await;
    let (far, proxy) = behind_proxy(&mut shop).await;
    let (spender, price) = card.spender(&shop, &far, 1).await;
    proxy.drop_packets();
    let said = json!({"lines": the_card()["lines"], "name": "Ada", "contact": {"email": "ada@example.org"}});
    let path = format!("/v1/orders/{}/withdrawals", card.order);
    card.buyer.post(&path, &said).await.expect(200);
    let staff = as_owner(&orders);
    until("the refund", async || {
        card.refunded(&shop, &staff).await == 2_500
    })
    .await;
    let late = buy(&spender, &price).await;
    assert_eq!(problem(&late), (409, "price-changed"), "{}", late.1);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_amount_refunds_what_is_left_of_a_partly_spent_card_and_no_more() {
    let (shop, orders, card) = open().await;
    let staff = as_owner(&orders);
    let (spender, price) = card.spender(&shop, &orders, 1).await;
    order_of(&buy(&spender, &price).await);
    assert_eq!(card.refund(&staff, "more", amount(501)).await, 409);
    assert_eq!(card.spendable(&shop).await, 500);
    assert_eq!(card.refund(&staff, "first", amount(100)).await, 200);
    assert_eq!(card.spendable(&shop).await, 400);

    assert_eq!(card.set_blocked(&orders, true).await, 400);
    assert_eq!(card.refund(&staff, "more", amount(401)).await, 409);
    assert_eq!(card.refund(&staff, "second", amount(300)).await, 200);
    assert_eq!(card.set_blocked(&orders, false).await, 100);
    assert_eq!(card.spendable(&shop).await, 100);
    assert_eq!(card.refunded(&shop, &staff).await, 400);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_blocked_card_has_no_hold_and_no_stock_until_it_is_allowed_again() {
    let (shop, orders, card) = open().await;
    let staff = as_owner(&orders);
    let (first, price) = card.spender(&shop, &orders, 1).await;
    let bought = buy(&first, &price).await;
    let (second, price) = card.spender(&shop, &orders, 1).await;
    let waiting = buy(&second, &price).await;
    assert_eq!(card.set_blocked(&orders, true).await, 500);
    assert_eq!(card.spendable(&shop).await, 0);
    choose(&page_of(&waiting), "pm_card_visa").await;
    shop.until_voided(price["cart_id"].as_str().unwrap()).await;

    let id = order_of(&bought);
    let cancel = ask_for(&first, id, "cancel", json!({}));
    cancel.await.expect(200);
    at_rest(&staff, id).await;
    orders.run_job("gift-cards").await;
    assert_eq!(card.spendable(&shop).await, 0);
    assert_eq!(card.set_blocked(&orders, false).await, 2_500);
    assert_eq!(card.spendable(&shop).await, 2_500);
}

/// Crashes `orders` while it refunds a lamp onto the card. Returns the id of that order.
async fn crash_in_refund(shop: &Shop, bought: &(u16, Value), point: &str) -> String {
    let order = order_of(bought).to_owned();
    let mut dying = shop.orders(Some(point)).await;
    // Without a restock of the lamp, only the refund reaches the fault point.
    let cancel = act(
        &as_owner(&dying),
        &order,
        "cancel",
        json!({"restock": false}),
    );
    // The crash may come before or after the response.
    let _ = cancel.try_send().await;
    dying.crashed().await;
    order
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refund_onto_a_blocked_card_is_never_spendable() {
    let (shop, mut orders, card) = open().await;
    let (spender, price) = card.spender(&shop, &orders, 1).await;
    let bought = buy(&spender, &price).await;
    assert_eq!(card.set_blocked(&orders, true).await, 500);
    orders.kill();
    crash_in_refund(&shop, &bought, "after-receipt").await;
    assert_eq!(shop.running.stock(&card.sku).await.totals.received, 4_500);
    assert_eq!(card.spendable(&shop).await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_money_of_a_blocked_card_becomes_no_store_credit() {
    let (shop, orders, card) = open().await;
    let (spender, price) = card.spender(&shop, &orders, 1).await;
    let bought = buy(&spender, &price).await;
    let order = order_of(&bought);
    orders.settle().await;
    let staff = as_owner(&orders);
    let ship = format!("orders/{order}/ship");
    staff.command(&ship, json!({"carrier": "UPS"})).await;
    let lamp = json!({"lines": [{"sku": "LAMP", "quantity": 1}], "as_store_credit": true});
    let credit = || act(&staff, order, "refund", &lamp).new_key();

    card.set_blocked(&orders, true).await;
    let refused = credit().await;
    refused.expect(409).has("no_credit_from_blocked_card");
    let shown = act(&staff, order, "refund/preview", &lamp).await;
    shown.expect(409).has("no_credit_from_blocked_card");
    card.set_blocked(&orders, false).await;
    credit().await.expect(200);
    let issued = "gift_card where credit_order is not null";
    assert_eq!(shop.running.count(issued).await, 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_block_withholds_a_refund_that_is_on_its_way() {
    let (shop, mut orders, card) = open().await;
    let (spender, price) = card.spender(&shop, &orders, 1).await;
    let bought = buy(&spender, &price).await;
    orders.kill();
    let order = crash_in_refund(&shop, &bought, "after-plan").await;

    let orders = shop.orders(None).await;
    assert_eq!(card.set_blocked(&orders, true).await, 2_500);
    assert_eq!(card.spendable(&shop).await, 0);
    assert_eq!(card.set_blocked(&orders, false).await, 2_500);
    let end_leases = "update order_effect set next_attempt_at = now() where done_at is null";
    shop.running.execute(end_leases).await;
    at_rest(&as_owner(&orders), &order).await;
    assert_eq!(card.spendable(&shop).await, 2_500);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_crash_between_the_inventory_and_the_refund_loses_no_balance() {
    let (shop, mut orders, card) = open().await;
    orders.kill();
    let mut dying = shop.orders(Some("after-withhold")).await;
    let refund = act(&as_owner(&dying), &card.order, "refund", the_card()).key("once");
    assert!(refund.try_send().await.is_err());
    dying.crashed().await;
    assert_eq!(card.spendable(&shop).await, 0);

    let expire = "update gift_card set claimed_until = now()";
    shop.running.execute(expire).await;
    let orders = shop.orders(None).await;
    let staff = as_owner(&orders);
    shop.running.until_for_sale(&card.sku).await;
    assert_eq!(card.spendable(&shop).await, 2_500);
    assert_eq!(card.refunded(&shop, &staff).await, 0);
    assert_eq!(card.refund(&staff, "once", the_card()).await, 200);
    assert_eq!(card.spendable(&shop).await, 0);
    assert_eq!(card.refunded(&shop, &staff).await, 2_500);
}
