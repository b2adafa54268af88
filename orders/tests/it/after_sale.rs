//! Refunds, returns and links, as shoppers and staff see them.

use reqwest::Method;
use serde_json::{Value, json};
use test_support::ServiceProcess;

use super::{
    paying::{Shop, key, order_of, pay, problem},
    refunds::given_back,
    running::{Operator, Running, Shopper, TOKEN, answer, eventually},
    schemas::validate,
    transitions::at_rest,
};

/// Sends a request of staff. Returns the status and the response.
async fn staff(
    running: &Running,
    orders: &ServiceProcess,
    method: Method,
    path: &str,
    body: Value,
) -> (u16, Value) {
    let request = running
        .http
        .request(method.clone(), format!("{}/admin/v1/{path}", orders.url()))
        .bearer_auth(&*TOKEN);
    answer(if method == Method::GET {
        request
    } else {
        request.json(&body)
    })
    .await
}

/// In a shop with shipping for 4.95, buys three lamps with a coupon for 10 % and a gift card with
/// 20.00. Returns the order's id and the card's SKU.
async fn buy_with_codes(
    running: &Running,
    orders: &ServiceProcess,
    shopper: &Shopper,
) -> (String, String) {
    let version = staff(running, orders, Method::GET, "shipping/standard", json!({}))
        .await
        .1["version"]
        .clone();
    let patch = running
        .http
        .patch(format!("{}/admin/v1/shipping/standard", orders.url()))
        .bearer_auth(&*TOKEN);
    let patch = patch
        .header("if-match", format!("\"{version}\""))
        .json(&json!({"currency": "USD", "rates": [{"price": 495}]}));
    assert_eq!(answer(patch).await.0, 200);
    let coupon = json!({"id": "winter", "code": "WINTER", "max_redemptions": 5, "effect": {"kind": "order", "off": {"ppm": 100_000}}});
    assert_eq!(
        staff(running, orders, Method::POST, "discounts", coupon)
            .await
            .0,
        201
    );
    let request = running
        .http
        .post(format!("{}/admin/v1/gift-cards", orders.url()))
        .bearer_auth(&*TOKEN);
    let request = request
        .header("idempotency-key", key())
        .json(&json!({"balance": {"amount": 2_000, "currency": "USD"}}));
    let (_, card) = answer(request).await;
    shopper.fill(&[("LAMP", 3)]).await;
    for code in ["WINTER", card["code"].as_str().unwrap()] {
        eventually("the code to work", async || {
            (answer(shopper.post("/v1/cart/coupons", &json!({"code": code})))
                .await
                .0
                == 200)
                .then_some(())
        })
        .await;
    }
    let quote = eventually("the new price", async || {
        let address = json!({"delivery_address": {"country": "DE"}});
        let (_, quote) = answer(shopper.post("/v1/checkout/quote", &address)).await;
        (quote["total"]["amount"] == 5_895 && quote["to_pay"]["amount"] == 3_895)
            .then(|| quote["quote_id"].clone())
    })
    .await;
    let checkout = shopper.checkout(json!({"quote_id": quote, "payment_method": "pm_card_visa"}));
    let bought = answer(checkout.header("idempotency-key", key())).await;
    (
        order_of(&bought).to_owned(),
        format!("giftcard:{}", card["id"].as_str().unwrap()),
    )
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refund_goes_to_the_gift_card_first_and_adds_up_to_the_price() {
    let shop = Shop::at_the_sandbox(10).await;
    let running = &shop.running;
    let orders = shop.orders(None).await;
    let shopper = Shopper::guest(running, &orders);
    let operator = Operator::at(running, &orders);
    let (id, card) = &buy_with_codes(running, &orders, &shopper).await;
    assert_eq!(running.stock(card).await.on_hand(), 0);
    assert_eq!(running.stock("coupon:winter").await.on_hand(), 4);
    shop.comes_to(id, "captured").await;

    operator
        .send(&format!("{id}/allocate"), None, json!({}))
        .await;
    operator
        .send(&format!("{id}/ship"), Some("p"), json!({"carrier": "DHL"}))
        .await;
    // A lamp cost 18.00: the card gets all of the first, and the rest of its 20.00 with the second.
    for (nth, balance, payment) in [
        (1, 1_800, vec![]),
        (2, 2_000, vec![1_600]),
        (3, 2_000, vec![1_600, 2_295]),
    ] {
        let lamp = json!({"lines": [{"sku": "LAMP", "quantity": 1, "restock": true}]});
        assert_eq!(
            operator
                .send(&format!("{id}/return"), Some(&format!("r-{nth}")), lamp)
                .await
                .0,
            200
        );
        at_rest(&operator, id).await;
        assert_eq!(running.stock(card).await.on_hand(), balance);
        assert_eq!(given_back(running, &shop.provider, id).await, payment);
    }
    assert_eq!(
        running.stock("coupon:winter").await.on_hand(),
        4,
        "a return gives no coupon back"
    );
    let refunds = shopper.get(&format!("/v1/orders/{id}")).await["refunds"].clone();
    let total: i64 = refunds
        .as_array()
        .unwrap()
        .iter()
        .map(|refund| refund["amount"]["amount"].as_i64().unwrap())
        .sum();
    assert_eq!(total, 5_895);
    assert_eq!(
        refunds[0]["gift_card"],
        card.trim_start_matches("giftcard:")
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cancellation_gives_coupon_card_shipping_and_payment_back() {
    let shop = Shop::at_the_sandbox(10).await;
    let running = &shop.running;
    let orders = shop.orders(None).await;
    let shopper = Shopper::guest(running, &orders);
    let operator = Operator::at(running, &orders);
    let (id, card) = &buy_with_codes(running, &orders, &shopper).await;
    shop.comes_to(id, "captured").await;
    let cancelled = shopper
        .post(&format!("/v1/orders/{id}/cancel"), &json!({}))
        .send()
        .await
        .unwrap();
    assert_eq!(cancelled.status(), 200);
    at_rest(&operator, id).await;
    let stock = (
        running.stock(card).await.on_hand(),
        running.stock("coupon:winter").await.on_hand(),
    );
    assert_eq!(stock, (2_000, 5));
    assert_eq!(running.stock("LAMP").await.on_hand(), 10);
    assert_eq!(given_back(running, &shop.provider, id).await, [3_895]);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_shop_takes_the_money_when_the_first_parcel_leaves() {
    let shop = Shop::at_the_sandbox(10).await;
    let running = &shop.running;
    let mut flags = shop.provider.flags();
    flags.extend(
        [
            "--capture",
            "shipment",
            "--payment-reconcile-after-ms",
            "500",
        ]
        .map(str::to_owned),
    );
    let orders = running
        .orders(None, &flags.iter().map(String::as_str).collect::<Vec<_>>())
        .await;
    let shopper = shop.shopper(&orders, 2).await;
    let operator = Operator::at(running, &orders);
    let bought = pay(&shopper, &key(), "pm_card_visa").await.unwrap();
    let id = order_of(&bought);
    let (_, waiting) = staff(
        running,
        &orders,
        Method::GET,
        "payments?state=authorised",
        json!({}),
    )
    .await;
    assert_eq!(waiting["items"][0]["order_id"], json!(id));
    assert_eq!(waiting["items"][0]["due_at"], Value::Null);
    let refused = operator
        .send(
            &format!("{id}/refund"),
            Some("f"),
            json!({"lines": [{"sku": "LAMP", "quantity": 1}]}),
        )
        .await;
    assert_eq!(
        problem(&refused),
        (409, "order-conflict"),
        "nothing is paid yet"
    );
    operator
        .send(&format!("{id}/allocate"), None, json!({}))
        .await;
    assert_eq!(shop.stage(id).await, "authorised");
    let parcel = json!({"carrier": "DHL", "lines": [{"sku": "LAMP", "quantity": 1}]});
    operator
        .send(&format!("{id}/ship"), Some("p"), parcel)
        .await;
    shop.comes_to(id, "captured").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn shoppers_request_returns_and_staff_refund_or_decline_them() {
    let running = Running::start().await;
    let seller = "Lamps Ltd\n1 Shop Road";
    let orders = running.orders(None, &["--seller", seller]).await;
    let shopper = Shopper::guest(&running, &orders);
    let operator = Operator::at(&running, &orders);
    running.receive("LAMP", "eu-1", 10).await;
    let id = shopper.buy(&[("LAMP", 3)]).await;
    let returns = format!("/v1/orders/{id}/returns");
    let request = |quantity: u32| json!({"lines": [{"sku": "LAMP", "quantity": quantity}], "reason": "too bright"});
    assert_eq!(
        problem(&answer(shopper.post(&returns, &request(1))).await),
        (409, "order-conflict"),
        "nothing was shipped"
    );
    operator.send(&format!("{id}/pay"), None, json!({})).await;
    operator
        .send(&format!("{id}/allocate"), None, json!({}))
        .await;
    operator
        .send(&format!("{id}/ship"), Some("p"), json!({"carrier": "DHL"}))
        .await;

    for _ in 0..2 {
        let (status, order) = answer(
            shopper
                .post(&returns, &request(1))
                .header("idempotency-key", "one"),
        )
        .await;
        assert_eq!(status, 200, "the same key is the same request");
        assert_eq!(
            order["returns"].as_array().unwrap().len(),
            1,
            "the same key is the same request"
        );
        assert_eq!(order["return_address"], seller);
    }
    // Staff see that the shopper could also withdraw from the contract.
    let seen = operator.get(&format!("/{id}")).await;
    assert_eq!(seen["order"]["withdrawal"]["lines"][0]["quantity"], 3);
    assert_eq!(
        answer(shopper.post(&returns, &request(3))).await.1["lines"][0]["possible"],
        2
    );
    let stranger = Shopper::guest(&running, &orders);
    assert_eq!(answer(stranger.post(&returns, &request(1))).await.0, 404);
    assert_eq!(answer(shopper.post(&returns, &request(2))).await.0, 200);
    let (_, told) = operator
        .send(
            &format!("{id}/returns/2/decline"),
            None,
            json!({"reason": "too late"}),
        )
        .await;
    assert_eq!(told["order"]["returns"][1]["state"], "declined");
    assert_eq!(
        operator
            .send(&format!("{id}/returns/3/decline"), None, json!({}))
            .await
            .0,
        404
    );

    let refund = format!("{id}/refund");
    let amount =
        |amount: i64, currency: &str| json!({"amount": {"amount": amount, "currency": currency}});
    for (body, status) in [
        (json!({}), 400),
        (amount(100, "EUR"), 400),
        (amount(6_001, "USD"), 409),
        (amount(500, "USD"), 200),
    ] {
        assert_eq!(
            operator
                .send(
                    &refund,
                    Some(&format!("{body}").replace(' ', "")),
                    body.clone()
                )
                .await
                .0,
            status,
            "{body}"
        );
    }
    // The refund comes before the lamp does.
    let lines = json!({"lines": [{"sku": "LAMP", "quantity": 1}]});
    assert_eq!(operator.send(&refund, Some("lamp"), lines).await.0, 200);
    let back = json!({"lines": [{"sku": "LAMP", "quantity": 1, "restock": false}]});
    let (_, told) = operator
        .send(&format!("{id}/return"), Some("r-1"), back)
        .await;
    assert_eq!(told["order"]["returns"][0]["state"], "received");
    let goods = |goods: &str| json!({"lines": [{"sku": "LAMP", "quantity": 1}], "goods": goods});
    let wrong = json!({"amount": {"amount": 100, "currency": "USD"}, "goods": "restock"});
    assert_eq!(
        operator.send(&refund, Some("wrong"), wrong).await.1["invalid_params"][0]["name"],
        "goods"
    );
    assert_eq!(
        operator
            .send(&refund, Some("r-2"), goods("discard"))
            .await
            .0,
        200
    );
    assert_eq!(
        operator
            .send(&refund, Some("r-3"), goods("restock"))
            .await
            .0,
        200
    );
    let told = at_rest(&operator, &id).await;
    assert_eq!(told["order"]["status"], json!("returned"));
    assert_eq!(running.stock("LAMP").await.on_hand(), 8);
    let refunds = told["order"]["refunds"]
        .as_array()
        .unwrap()
        .iter()
        .map(|refund| refund["amount"]["amount"].as_i64().unwrap());
    assert_eq!(refunds.collect::<Vec<_>>(), [500, 2_000, 2_000, 1_500]);
    let count = told["history"].as_array().unwrap().len();
    let events = eventually("all events", async || {
        Some(running.events().await).filter(|events| events.len() == count)
    })
    .await;
    events.iter().for_each(validate);
}

/// The text after `Number` on a printed page.
async fn page(request: reqwest::RequestBuilder) -> String {
    let response = request.send().await.unwrap();
    assert_eq!(response.status().as_u16(), 200);
    assert_eq!(
        response.headers()["content-type"],
        "text/html; charset=utf-8"
    );
    response.text().await.unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_link_shows_the_status_and_with_the_postcode_the_order() {
    let running = Running::start().await;
    let orders = running
        .orders(None, &["--shop-url", "https://shop.example/"])
        .await;
    let shopper = Shopper::guest(&running, &orders);
    let operator = Operator::at(&running, &orders);
    running.receive("LAMP", "eu-1", 20).await;
    shopper.fill(&[("LAMP", 2)]).await;
    let (_, order) = shopper.check_out().await;
    let id = order["id"].as_str().unwrap();
    let start = format!("https://shop.example/orders/{id}/track?token=");
    let token = order["link"]
        .as_str()
        .unwrap()
        .strip_prefix(&start)
        .unwrap()
        .to_owned();
    operator
        .send(&format!("{id}/allocate"), None, json!({}))
        .await;
    operator
        .send(
            &format!("{id}/ship"),
            Some("p"),
            json!({"carrier": "DHL", "tracking": "JD01"}),
        )
        .await;

    let get = |path: String| {
        answer(
            running
                .http
                .get(format!("{}/v1/orders/{path}", shopper.base)),
        )
    };
    let track = |postcode: &str| get(format!("{id}/track?token={token}{postcode}"));
    let (status, seen) = track("").await;
    let parcel = &seen["parcels"][0];
    assert_eq!(status, 200);
    assert_eq!(seen["status"], json!("shipped"));
    assert_eq!(parcel["tracking"], json!("JD01"));
    assert_eq!(parcel["lines"], json!([]));
    assert!(seen.get("order").is_none());
    assert_eq!(
        track("&postal_code=101%2015").await.1["order"]["delivery_address"]["name"],
        "Ada"
    );
    let invoice = running.http.get(format!(
        "{}/v1/orders/{id}/invoice?token={token}&postal_code=10115",
        shopper.base
    ));
    assert!(page(invoice).await.contains("Lamp"));
    assert_eq!(get(format!("{id}/invoice?token={token}")).await.0, 400);
    assert_eq!(get(format!("{id}/invoice")).await.0, 401);
    assert_eq!(
        get(format!("{id}/track?token=x{}", &token[1..])).await.0,
        404
    );
    let other = shopper.buy(&[("LAMP", 1)]).await;
    assert_eq!(
        get(format!("{other}/track?token={token}")).await.0,
        404,
        "a link opens one order"
    );

    for _ in 0..10 {
        assert_eq!(
            problem(&track("&postal_code=10117").await),
            (403, "forbidden")
        );
    }
    assert_eq!(
        problem(&track("&postal_code=10115").await),
        (429, "too-many-requests")
    );
    assert_eq!(track("").await.0, 200);
    // The guesses of a stranger lock out nobody else.
    let url = format!(
        "{}/v1/orders/{id}/track?token={token}&postal_code=10115",
        shopper.base
    );
    let elsewhere = running.http.get(&url).header("client", "00000000000000bb");
    assert_eq!(answer(elsewhere).await.0, 200);
    let refused = running.http.get(&url).send().await.unwrap();
    let wait: u64 = refused.headers()["retry-after"]
        .to_str()
        .unwrap()
        .parse()
        .unwrap();
    assert!((3_000..=3_600).contains(&wait), "{wait}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_deleted_customer_leaves_some_weeks_after_the_parcel() {
    let (running, orders) = Running::with_stock().await;
    let shopper = Shopper::guest(&running, &orders);
    let operator = Operator::at(&running, &orders);
    shopper.fill(&[("LAMP", 1)]).await;
    let contact = json!({"contact": {"email": "ada@example.org"}});
    let (_, order) = answer(shopper.checkout(contact).header("idempotency-key", key())).await;
    let id = order["id"].as_str().unwrap();
    let why = json!({"reason": "Ada called"});
    operator.send(&format!("{id}/allocate"), None, why).await;
    let (status, shipped) = operator
        .send(&format!("{id}/ship"), Some("p"), json!({"carrier": "DHL"}))
        .await;
    assert_eq!(status, 200, "{shipped}");
    let erase = async || {
        let url = format!("{}/internal/v1/erasures", orders.url());
        let body = json!({"shopper_id": shipped["shopper_id"], "home": "eu"});
        let answer = running.http.post(url).json(&body).send().await.unwrap();
        answer.status().as_u16()
    };
    assert_eq!(erase().await, 202, "the parcel is on its way");
    let weeks = "update order_transition set at = at - interval '31 days'";
    let mut sql = running.sql().await;
    sqlx::query(weeks).execute(&mut sql).await.unwrap();
    assert_eq!(erase().await, 204);
    let told = operator.get(&format!("/{id}")).await;
    assert_eq!(told["contact"], Value::Null);
    assert!(!told.to_string().contains("Ada called"), "{told}");
}
