//! No part of a gift card is both refunded and spent.

use orders_records::gift_cards::id_of;
use serde_json::{Value, json};
use sqlx::Executor;
use test_support::ServiceProcess;

use super::{
    paid_and_left::{behind_proxy, page_of},
    paying::{LONG_MS, Shop, key, order_of, pay, problem},
    payments::choose,
    quotes::{buy, quote, with_code},
    running::{Operator, Shopper, TOKEN, answer, eventually, run_job},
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
    let buyer = Shopper::guest(&shop.running, &orders);
    buyer.fill(&[("CARD", 1)]).await;
    let bought = pay(&buyer, &key(), "pm_card_visa").await.unwrap();
    let order = order_of(&bought).to_owned();
    let code = eventually("the code", async || {
        let order = buyer.get(&format!("/v1/orders/{order}")).await;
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

    async fn refund(&self, operator: &Operator, key: &str, body: Value) -> u16 {
        let path = format!("{}/refund", self.order);
        operator.send(&path, Some(key), body).await.0
    }

    /// What the provider has paid back to the buyer.
    async fn refunded(&self, shop: &Shop, operator: &Operator) -> i64 {
        at_rest(operator, &self.order).await;
        let provider = &shop.provider;
        let payments = provider.payments(&shop.running, &self.order).await;
        let payment = payments[0]["id"].as_str().unwrap();
        let refunds = provider.list(&shop.running, "refunds", "payment_intent", payment);
        let amount = |refund: &Value| refund["amount"].as_i64().unwrap();
        refunds.await.iter().map(amount).sum()
    }

    /// Returns the balance that staff see.
    async fn set_blocked(&self, shop: &Shop, orders: &ServiceProcess, is_blocked: bool) -> Value {
        let url = format!("{}/admin/v1/gift-cards/{}", orders.url(), self.id);
        let patch = shop.running.http.patch(url).bearer_auth(&*TOKEN);
        let (status, card) = answer(patch.json(&json!({"is_blocked": is_blocked}))).await;
        assert_eq!(status, 200, "{card}");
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
    let operator = Operator::at(&shop.running, &orders);
    let (spender, price) = card.spender(&shop, &orders, 2).await;
    page_of(&buy(&spender, &price).await);
    let returned = json!({"lines": [{"sku": "CARD", "quantity": 1}], "goods": "restock"});
    for body in [the_card(), returned, amount(2_500)] {
        assert_eq!(card.refund(&operator, &key(), body).await, 409);
    }
    let nothing = json!({"sku": "LAMP", "quantity": 0});
    answer(spender.post("/v1/cart/update", &nothing)).await;
    assert_eq!(shop.running.stock(&card.sku).await.available(), 2_500);

    for _ in 0..2 {
        assert_eq!(card.refund(&operator, "once", the_card()).await, 200);
        assert_eq!(card.spendable(&shop).await, 0);
    }
    assert_eq!(card.refunded(&shop, &operator).await, 2_500);
    assert_eq!(card.set_blocked(&shop, &orders, false).await, 0);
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
    assert_eq!(answer(card.buyer.post(&path, &said)).await.0, 200);
    let operator = Operator::at(&shop.running, &orders);
    eventually("the refund", async || {
        (card.refunded(&shop, &operator).await == 2_500).then_some(())
    })
    .await;
    let late = buy(&spender, &price).await;
    assert_eq!(problem(&late), (409, "price-changed"), "{}", late.1);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_amount_refunds_what_is_left_of_a_partly_spent_card_and_no_more() {
    let (shop, orders, card) = open().await;
    let operator = Operator::at(&shop.running, &orders);
    let (spender, price) = card.spender(&shop, &orders, 1).await;
    order_of(&buy(&spender, &price).await);
    assert_eq!(card.refund(&operator, "more", amount(501)).await, 409);
    assert_eq!(card.spendable(&shop).await, 500);
    assert_eq!(card.refund(&operator, "first", amount(100)).await, 200);
    assert_eq!(card.spendable(&shop).await, 400);

    assert_eq!(card.set_blocked(&shop, &orders, true).await, 400);
    assert_eq!(card.refund(&operator, "more", amount(401)).await, 409);
    assert_eq!(card.refund(&operator, "second", amount(300)).await, 200);
    assert_eq!(card.set_blocked(&shop, &orders, false).await, 100);
    assert_eq!(card.spendable(&shop).await, 100);
    assert_eq!(card.refunded(&shop, &operator).await, 400);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_blocked_card_has_no_hold_and_no_stock_until_it_is_allowed_again() {
    let (shop, orders, card) = open().await;
    let operator = Operator::at(&shop.running, &orders);
    let (first, price) = card.spender(&shop, &orders, 1).await;
    let bought = buy(&first, &price).await;
    let (second, price) = card.spender(&shop, &orders, 1).await;
    let waiting = buy(&second, &price).await;
    assert_eq!(card.set_blocked(&shop, &orders, true).await, 500);
    assert_eq!(card.spendable(&shop).await, 0);
    choose(page_of(&waiting), "pm_card_visa").await;
    eventually("the end of the payment", async || {
        (shop.stage(price["cart_id"].as_str()?).await == "voided").then_some(())
    })
    .await;

    let id = order_of(&bought);
    let cancel = first.post(&format!("/v1/orders/{id}/cancel"), &json!({}));
    assert_eq!(answer(cancel).await.0, 200);
    at_rest(&operator, id).await;
    run_job(&orders, "gift-cards").await;
    assert_eq!(card.spendable(&shop).await, 0);
    assert_eq!(card.set_blocked(&shop, &orders, false).await, 2_500);
    assert_eq!(card.spendable(&shop).await, 2_500);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_crash_between_the_inventory_and_the_refund_loses_no_balance() {
    let (shop, mut orders, card) = open().await;
    orders.kill();
    let mut dying = shop.orders(Some("after-withhold")).await;
    let url = format!("{}/admin/v1/orders/{}/refund", dying.url(), card.order);
    let refund = shop.running.http.post(url).bearer_auth(&*TOKEN);
    let refund = refund.header("idempotency-key", "once").json(&the_card());
    assert!(refund.send().await.is_err());
    dying.crashed().await;
    assert_eq!(card.spendable(&shop).await, 0);

    let expire = "update gift_card set claimed_until = now()";
    shop.running.sql().await.execute(expire).await.unwrap();
    let orders = shop.orders(None).await;
    let operator = Operator::at(&shop.running, &orders);
    shop.running.until_for_sale(&card.sku).await;
    assert_eq!(card.spendable(&shop).await, 2_500);
    assert_eq!(card.refunded(&shop, &operator).await, 0);
    assert_eq!(card.refund(&operator, "once", the_card()).await, 200);
    assert_eq!(card.spendable(&shop).await, 0);
    assert_eq!(card.refunded(&shop, &operator).await, 2_500);
}
