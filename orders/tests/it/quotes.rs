//! Quotes, coupons and gift cards: the shopper pays the price that the shop showed.

use serde_json::{Value, json};
use sqlx::Executor;
use test_support::ServiceProcess;

use super::running::{Running, Shopper, TOKEN, answer, eventually, run_job};

const GERMANY: &str = "DE";

async fn start() -> (Running, ServiceProcess) {
    let running = Running::start().await;
    running.receive("LAMP", "eu-1", 100).await;
    let orders = running.orders(None, &[]).await;
    (running, orders)
}

pub(crate) async fn staff(
    running: &Running,
    orders: &ServiceProcess,
    path: &str,
    body: &Value,
) -> Value {
    let request = running
        .http
        .post(format!("{}/admin/v1/{path}", orders.url()))
        .bearer_auth(&*TOKEN)
        .json(body);
    let (status, created) = answer(request).await;
    assert_eq!(status, 201, "{created}");
    created
}

/// Ten percent off the order, `uses` times.
pub(crate) async fn winter(running: &Running, orders: &ServiceProcess, uses: u32) {
    let discount = json!({"id": "winter", "code": "WINTER10", "max_redemptions": uses, "effect": {"kind": "order", "off": {"ppm": 100_000}}});
    staff(running, orders, "discounts", &discount).await;
    run_job(orders, "settings").await;
    run_job(orders, "coupons").await;
}

pub(crate) async fn with_code(shopper: &Shopper, code: &str) -> Value {
    eventually("the code to work", async || {
        let (status, cart) = answer(shopper.post("/v1/cart/coupons", &json!({"code": code}))).await;
        (status == 200).then_some(cart)
    })
    .await
}

pub(crate) async fn quote(shopper: &Shopper, country: &str) -> Value {
    let (status, quote) = answer(shopper.post(
        "/v1/checkout/quote",
        &json!({"delivery_address": {"country": country}}),
    ))
    .await;
    assert_eq!(status, 200, "{quote}");
    quote
}

pub(crate) async fn buy(shopper: &Shopper, quote: &Value) -> (u16, Value) {
    answer(shopper.checkout(json!({"quote_id": quote["quote_id"], "cart_id": quote["cart_id"]})))
        .await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_coupon_works_as_often_as_the_merchant_allows() {
    let (running, orders) = start().await;
    winter(&running, &orders, 1).await;
    let shoppers = [(); 2].map(|()| Shopper::guest(&running, &orders));
    let mut quotes = Vec::new();
    for shopper in &shoppers {
        shopper.fill(&[("LAMP", 1)]).await;
        let (status, unknown) =
            answer(shopper.post("/v1/cart/coupons", &json!({"code": "SUMMER"}))).await;
        assert_eq!(status, 409);
        assert_eq!(unknown["reason"]["kind"], json!("unknown_code"));
        let cart = with_code(shopper, " winter 10").await;
        assert_eq!(cart["total"]["amount"], json!(1_800));
        assert_eq!(cart["discounts"][0]["amount"]["amount"], json!(200));
        quotes.push(quote(shopper, GERMANY).await);
    }
    let (status, order) = buy(&shoppers[0], &quotes[0]).await;
    assert_eq!(status, 201);
    assert_eq!(order["total"]["amount"], json!(1_800));
    assert_eq!(order["discounts"][0]["id"], json!("winter"));
    assert_eq!(order["tax"]["amount"], 287, "19 % are included");

    // The second shopper saw a price with the same last coupon.
    let (status, problem) = buy(&shoppers[1], &quotes[1]).await;
    assert_eq!(status, 409, "{problem}");
    assert_eq!(
        problem["quote"]["total"]["amount"],
        json!(2_000),
        "{problem}"
    );
    let (status, order) = buy(&shoppers[1], &problem["quote"]).await;
    assert_eq!(status, 201);
    assert_eq!(order["total"]["amount"], json!(2_000));
    assert_eq!(running.stock("coupon:winter").await.on_hand(), 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_repeated_checkout_finds_the_order_that_took_the_last_coupon() {
    let (running, mut orders) = start().await;
    winter(&running, &orders, 1).await;
    let shopper = Shopper::guest(&running, &orders);
    shopper.fill(&[("LAMP", 1)]).await;
    with_code(&shopper, "WINTER10").await;
    let quote = quote(&shopper, GERMANY).await;
    orders.kill();
    let mut dying = running
        .orders(Some("after-purchase"), &["--reconcile-after-ms", "3600000"])
        .await;
    let at_dying = Shopper {
        base: dying.url(),
        ..shopper.clone()
    };
    let named = json!({"quote_id": quote["quote_id"]});
    assert!(at_dying.checkout(named).send().await.is_err());
    dying.crashed().await;
    // The quote is no longer valid, and a new one has no coupon left.
    let orders = running
        .orders(
            None,
            &["--reconcile-after-ms", "3600000", "--price-valid-s", "0"],
        )
        .await;
    let shopper = Shopper {
        base: orders.url(),
        ..shopper
    };
    let (status, order) = buy(&shopper, &quote).await;
    assert!(
        [201, 202].contains(&status) && order["total"]["amount"] == 1_800,
        "{status} {order}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn the_quote_is_the_price() {
    let (running, orders) = start().await;
    let shopper = Shopper::guest(&running, &orders);
    shopper.fill(&[("LAMP", 1)]).await;
    let express = json!({"id": "express", "currency": quote(&shopper, GERMANY).await["total"]["currency"], "rates": [{"price": 495}]});
    staff(&running, &orders, "shipping", &express).await;
    run_job(&orders, "settings").await;
    let chosen = eventually("the new shipping method", async || {
        let choice =
            json!({"delivery_address": {"country": GERMANY}, "shipping_method": "express"});
        let (status, quote) = answer(shopper.post("/v1/checkout/quote", &choice)).await;
        (status == 200).then_some(quote)
    })
    .await;
    assert_eq!(chosen["total"]["amount"], json!(2_495));
    assert_eq!(chosen["shipping"]["amount"], json!(495));
    let (status, problem) = answer(shopper.checkout(json!({"quote_id": "0123"}))).await;
    assert_eq!(status, 409, "an unknown quote buys nothing: {problem}");
    assert_eq!(
        problem["quote"]["total"]["amount"],
        json!(2_495),
        "an unknown quote buys nothing: {problem}"
    );
    let (status, order) = buy(&shopper, &chosen).await;
    assert_eq!(status, 201);
    assert_eq!(order["total"]["amount"], json!(2_495));
    assert_eq!(order["shipping_method"], json!("express"));
}

#[tokio::test(flavor = "multi_thread")]
async fn each_spelling_of_a_state_has_its_tax() {
    let (running, orders) = start().await;
    let tax =
        json!({"id": "ca", "country": "US", "region": "california", "rates": {"standard": 72_500}});
    let stored = staff(&running, &orders, "taxes", &tax).await;
    assert_eq!(stored["region"], "CA");
    let shopper = Shopper::guest(&running, &orders);
    shopper.fill(&[("LAMP", 1)]).await;
    let at = async |region: &str| {
        let place = json!({"delivery_address": {"country": "US", "region": region}});
        answer(shopper.post("/v1/checkout/quote", &place)).await
    };
    run_job(&orders, "settings").await;
    let taxed = eventually("the new tax", async || {
        let (_, quote) = at("CA").await;
        (quote["tax"]["amount"] != 0).then_some(quote)
    })
    .await;
    for spelling in ["ca", "CA ", "California", "Calif.", "US-CA"] {
        let (status, quote) = at(spelling).await;
        assert_eq!(status, 200, "{spelling}");
        assert_eq!(quote["quote_id"], taxed["quote_id"], "{spelling}");
    }
    let (status, question) = at("Califronia").await;
    assert_eq!(status, 400);
    assert!(question.to_string().contains("Did you mean California?"));
    let address = json!({"name": "\u{202a}Ada\u{202c}", "line1": "1 Main St", "city": "Fresno", "region": "Calif.", "postal_code": "93650", "country": "US"});
    let contact = json!({"phone_number": "(734) 555-0134"});
    let order =
        json!({"quote_id": taxed["quote_id"], "delivery_address": address, "contact": contact});
    let (status, order) = answer(shopper.checkout(order)).await;
    assert_eq!(status, 201, "{order}");
    assert_eq!(order["delivery_address"]["region"], "CA");
    assert_eq!(order["delivery_address"]["name"], "Ada");
}

#[tokio::test(flavor = "multi_thread")]
async fn staff_correct_a_state_if_the_price_stays_the_same() {
    let (running, orders) = start().await;
    let shopper = Shopper::guest(&running, &orders);
    shopper.fill(&[("LAMP", 1)]).await;
    let quoted = async |region: &str| {
        let place = json!({"delivery_address": {"country": "US", "region": region}});
        answer(shopper.post("/v1/checkout/quote", &place)).await.1
    };
    let quote = quoted("CA").await;
    let address = json!({"name": "Ada", "line1": "1 Main St", "city": "Fresno", "region": "CA", "postal_code": "93650", "country": "US"});
    let contact = json!({"email": "ada@example.org"});
    let order = json!({"quote_id": quote["quote_id"], "cart_id": quote["cart_id"], "delivery_address": address, "contact": contact});
    let (status, order) = answer(shopper.checkout(order)).await;
    assert_eq!(status, 201, "{order}");
    // The first released version stored regions as they were typed.
    let typed = r#"update shop_order set delivery_address = jsonb_set(delivery_address, '{region}', '"Califronia"')"#;
    running.sql().await.execute(typed).await.unwrap();

    let path = format!(
        "{}/admin/v1/orders/{}",
        orders.url(),
        order["id"].as_str().unwrap()
    );
    let correct = async |region: &str| {
        let seen = running.http.get(&path).bearer_auth(&*TOKEN);
        let (_, seen) = answer(seen).await;
        let request = running.http.patch(&path).bearer_auth(&*TOKEN);
        let request = request.header("if-match", format!("\"{}\"", seen["version"]));
        answer(request.json(&json!({"delivery_address": {"region": region}}))).await
    };
    let (status, corrected) = correct("California").await;
    assert_eq!(status, 200, "{corrected}");
    assert_eq!(corrected["order"]["delivery_address"]["region"], "CA");

    let tax = json!({"id": "nv", "country": "US", "region": "NV", "rates": {"standard": 68_500}});
    staff(&running, &orders, "taxes", &tax).await;
    run_job(&orders, "settings").await;
    eventually("the new tax", async || {
        (quoted("NV").await["tax"]["amount"] != 0).then_some(())
    })
    .await;
    let (status, refused) = correct("Nevada").await;
    assert_eq!(status, 400, "{refused}");
    let param = &refused["invalid_params"][0];
    assert_eq!(param["name"], "delivery_address.region", "{refused}");
    assert!(
        param["reason"]
            .as_str()
            .unwrap()
            .contains("taxes or shipping")
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn two_orders_never_spend_the_same_money_of_a_gift_card() {
    let (running, orders) = start().await;
    let shoppers = [(); 2].map(|()| Shopper::guest(&running, &orders));
    for shopper in &shoppers {
        shopper.fill(&[("LAMP", 1)]).await;
    }
    let currency = quote(&shoppers[0], GERMANY).await["total"]["currency"].clone();
    let issue = async |amount: i64| {
        let request = running
            .http
            .post(format!("{}/admin/v1/gift-cards", orders.url()))
            .bearer_auth(&*TOKEN);
        let request = request.header("idempotency-key", "card-1");
        answer(request.json(&json!({"balance": {"amount": amount, "currency": currency}}))).await
    };
    let (status, card) = issue(2_500).await;
    assert_eq!(status, 201, "a repeated request issued a second card");
    assert_eq!(
        issue(2_500).await,
        (201, card.clone()),
        "a repeated request issued a second card"
    );
    assert_eq!(issue(900).await.0, 422);
    let mut quotes = Vec::new();
    for shopper in &shoppers {
        with_code(shopper, card["code"].as_str().unwrap()).await;
        let quote = eventually("the balance", async || {
            Some(quote(shopper, GERMANY).await).filter(|quote| quote["to_pay"]["amount"] == 0)
        });
        quotes.push(quote.await);
    }
    assert_eq!(buy(&shoppers[0], &quotes[0]).await.0, 201);
    let (status, problem) = buy(&shoppers[1], &quotes[1]).await;
    assert_eq!(status, 409, "{problem}");
    assert_eq!(
        problem["quote"]["to_pay"]["amount"],
        json!(1_500),
        "{problem}"
    );
    let (status, order) = buy(&shoppers[1], &problem["quote"]).await;
    assert_eq!(status, 201);
    assert_eq!(order["total"]["amount"], json!(2_000));
    assert_eq!(order["gift_cards"][0]["amount"]["amount"], json!(500));
    let path = format!(
        "{}/admin/v1/gift-cards/{}",
        orders.url(),
        card["id"].as_str().unwrap()
    );
    let (status, balance) = answer(running.http.get(&path).bearer_auth(&*TOKEN)).await;
    assert_eq!(status, 200);
    assert_eq!(balance["balance"]["amount"], json!(0));
    assert_eq!(balance["uses"][0]["id"], order["id"]);

    let blocked = answer(
        running
            .http
            .patch(&path)
            .bearer_auth(&*TOKEN)
            .json(&json!({"is_blocked": true})),
    )
    .await;
    assert_eq!(blocked.0, 200);
    assert_eq!(blocked.1["is_blocked"], json!(true));
    let path = format!(
        "{}/admin/v1/audit?object=giftcard:{}",
        orders.url(),
        card["id"].as_str().unwrap()
    );
    let (_, log) = answer(running.http.get(&path).bearer_auth(&*TOKEN)).await;
    assert_eq!(log["items"][0]["action"], json!("change"), "{log}");
    assert_eq!(log["items"][1]["action"], json!("create"), "{log}");
    shoppers[0].fill(&[("LAMP", 1)]).await;
    assert_eq!(
        answer(shoppers[0].post("/v1/cart/coupons", &json!({"code": card["code"]})))
            .await
            .0,
        409
    );
}
