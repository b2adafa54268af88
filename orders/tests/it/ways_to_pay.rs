//! Orders that are paid without the payment provider, and orders that their shoppers pick up.

use serde_json::{Value, json};
use test_support::ServiceProcess;
use uuid::Uuid;

use super::{
    paying::{LONG_MS, Shop},
    running::{Operator, Running, Shopper, TOKEN, answer, eventually, run_job},
    schemas::validate,
    transitions::at_rest,
};

/// Shoppers from Germany who pay in dollars. The fee has 19 % tax.
fn market(ways: &Value) -> Value {
    json!({"id": "dollar", "currency": "USD", "countries": ["DE"], "default_country": "DE", "language": "en",
        "tax_included": true, "ways_to_pay": ways})
}

pub(crate) fn dollars(amount: i64) -> Value {
    json!({"amount": amount, "currency": "USD"})
}

/// Sends a setting or another command of staff.
async fn staff(running: &Running, orders: &ServiceProcess, path: &str, body: &Value) -> Value {
    let request = running
        .http
        .post(format!("{}/admin/v1/{path}", orders.url()));
    let (status, created) = answer(request.bearer_auth(&*TOKEN).json(body)).await;
    assert_eq!(status, 201, "{created}");
    created
}

pub(crate) async fn awaited(running: &Running, orders: &ServiceProcess) -> Vec<Value> {
    let url = format!("{}/admin/v1/awaited-payments", orders.url());
    let (status, page) = answer(running.http.get(url).bearer_auth(&*TOKEN)).await;
    assert_eq!(status, 200, "{page}");
    page["items"].as_array().unwrap().clone()
}

/// The orders that staff can ship now.
async fn to_ship(running: &Running, orders: &ServiceProcess) -> Value {
    let url = format!("{}/admin/v1/tasks", orders.url());
    let (status, tasks) = answer(running.http.get(url).bearer_auth(&*TOKEN)).await;
    assert_eq!(status, 200, "{tasks}");
    tasks["to_ship"].clone()
}

/// Waits for a price with this way to pay.
pub(crate) async fn quote(shopper: &Shopper, way: &str, method: Option<&str>) -> Value {
    let wanted = json!({"delivery_address": {"country": "DE"}, "way_to_pay": way, "shipping_method": method});
    eventually("the way to pay", async || {
        let (status, quote) = answer(shopper.post("/v1/checkout/quote", &wanted)).await;
        (status == 200).then_some(quote)
    })
    .await
}

/// Buys at this price. Returns the order.
pub(crate) async fn buy(shopper: &Shopper, quote: &Value) -> Value {
    let (status, order) = answer(shopper.checkout(json!({"quote_id": quote["quote_id"]}))).await;
    assert_eq!(status, 201, "{order}");
    order
}

/// A shop with 100 lamps and 100 mugs, in which shoppers pay in these ways.
pub(crate) async fn open(ways: &Value) -> (Running, ServiceProcess) {
    let (running, orders) = Running::with_stock().await;
    staff(&running, &orders, "markets", &market(ways)).await;
    (running, orders)
}

#[tokio::test(flavor = "multi_thread")]
async fn goods_for_a_transfer_leave_after_the_money() {
    let ways = json!({"bank_transfer": {"is_on": true, "text": "IBAN DE02 1203 0000 0000 2020 51", "fee": 119, "days": 7}});
    let (running, orders) = open(&ways).await;
    let shopper = Shopper::guest(&running, &orders);
    let operator = Operator::at(&running, &orders);
    shopper.fill(&[("LAMP", 1)]).await;
    let quote = quote(&shopper, "bank_transfer", None).await;
    assert_eq!(quote["total"], dollars(2_119), "{quote}");
    assert_eq!(
        quote["fee"],
        json!({"way": "bank_transfer", "amount": dollars(119), "tax": dollars(19)})
    );
    assert_eq!(quote["ways_to_pay"].as_array().unwrap().len(), 1);
    let order = buy(&shopper, &quote).await;
    let payment = &order["payment"];
    assert_eq!(payment["missing"], dollars(2_119), "{order}");
    assert_eq!(payment["reference"], order["number"]);
    assert!(payment["text"].as_str().unwrap().starts_with("IBAN"));
    assert!(payment["until"].is_string(), "{payment}");

    let id = order["id"].as_str().unwrap();
    let parcel = json!({"carrier": "DHL"});
    let early = operator
        .send(&format!("{id}/ship"), Some("p-1"), parcel.clone())
        .await;
    assert_eq!(early.0, 409, "{}", early.1);
    let pay = format!("{id}/pay");
    let some = json!({"amount": dollars(2_000), "reference": "bank 1"});
    let unnamed = operator.send(&pay, None, some.clone()).await;
    assert_eq!(unnamed.0, 400, "money that comes twice counts twice");
    for _ in 0..2 {
        let (status, told) = operator.send(&pay, Some("m-1"), some.clone()).await;
        assert_eq!(status, 200, "{told}");
        assert_eq!(told["order"]["status"], "placed");
        assert_eq!(told["order"]["payment"]["missing"], dollars(119));
    }
    let waits = awaited(&running, &orders).await;
    assert_eq!(waits.len(), 1);
    assert_eq!(waits[0]["missing"], dollars(119));
    assert_eq!(waits[0]["name"], "Ada");
    assert_eq!(to_ship(&running, &orders).await, 0);
    let listed = operator.get("").await;
    assert_eq!(listed["items"][0]["waits_for_transfer"], true, "{listed}");

    let more = json!({"amount": dollars(200)});
    let (_, told) = operator.send(&pay, Some("m-2"), more).await;
    assert_eq!(told["order"]["status"], "paid", "{told}");
    assert_eq!(to_ship(&running, &orders).await, 1);
    assert_eq!(told["order"]["payment"]["excess"], dollars(81));
    assert_eq!(
        awaited(&running, &orders).await[0]["missing"],
        dollars(-81),
        "the shop has to send it back"
    );
    let back = format!("{id}/pay-back");
    let too_much = json!({"amount": dollars(100)});
    let (status, refused) = operator.send(&back, Some("b-1"), too_much).await;
    assert_eq!(status, 409, "{refused}");
    let exact = json!({"amount": dollars(81), "reference": "bank 2"});
    let (status, told) = operator.send(&back, Some("b-2"), exact).await;
    assert_eq!(status, 200, "{told}");
    assert_eq!(told["order"]["payment"]["excess"], dollars(0));
    assert!(awaited(&running, &orders).await.is_empty());

    let (status, told) = operator
        .send(&format!("{id}/ship"), Some("p-1"), parcel)
        .await;
    assert_eq!(status, 200, "{told}");
    assert_eq!(told["order"]["status"], "shipped");
}

#[tokio::test(flavor = "multi_thread")]
async fn goods_on_invoice_leave_at_once_and_returned_ones_lower_the_bill() {
    let ways = json!({"invoice": {"is_on": true, "days": 30}});
    let (running, orders) = open(&ways).await;
    let shopper = Shopper::guest(&running, &orders);
    let operator = Operator::at(&running, &orders);
    shopper.fill(&[("LAMP", 2)]).await;
    let order = buy(&shopper, &quote(&shopper, "invoice", None).await).await;
    let id = order["id"].as_str().unwrap();
    let parcel = json!({"carrier": "DHL"});
    let (status, told) = operator
        .send(&format!("{id}/ship"), Some("p"), parcel)
        .await;
    assert_eq!(status, 200, "{told}");
    let lamp = json!({"lines": [{"sku": "LAMP", "quantity": 1, "restock": true}]});
    let (_, told) = operator
        .send(&format!("{id}/return"), Some("r"), lamp)
        .await;
    assert_eq!(
        told["order"]["payment"]["missing"],
        dollars(2_000),
        "{told}"
    );
    // The shop is content with less.
    let enough = json!({"amount": dollars(1_990), "is_enough": true});
    let (status, told) = operator.send(&format!("{id}/pay"), Some("m"), enough).await;
    assert_eq!(status, 200, "{told}");
    let payment = &told["order"]["payment"];
    assert_eq!(payment["missing"], dollars(0));
    assert_eq!(payment["received"], dollars(1_990));
    assert!(awaited(&running, &orders).await.is_empty());
    // It never sends back more than it got.
    let lamp = json!({"lines": [{"sku": "LAMP", "quantity": 1, "restock": true}]});
    let (_, told) = operator
        .send(&format!("{id}/return"), Some("r-2"), lamp)
        .await;
    assert_eq!(told["order"]["payment"]["excess"], dollars(1_990), "{told}");
    at_rest(&operator, id).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn without_money_in_time_the_units_return_and_late_money_goes_back() {
    let ways =
        json!({"bank_transfer": {"is_on": true, "days": 7}, "invoice": {"is_on": true, "days": 7}});
    let (running, orders) = open(&ways).await;
    let operator = Operator::at(&running, &orders);
    let mut ids = Vec::new();
    for way in ["bank_transfer", "invoice"] {
        let shopper = Shopper::guest(&running, &orders);
        shopper.fill(&[("LAMP", 3)]).await;
        let order = buy(&shopper, &quote(&shopper, way, None).await).await;
        ids.push(order["id"].as_str().unwrap().to_owned());
    }
    let [id, invoice] = &ids[..] else {
        unreachable!()
    };
    // Staff decide about an order with a parcel on its way.
    let parcel = json!({"carrier": "DHL"});
    let (status, told) = operator
        .send(&format!("{invoice}/ship"), Some("p"), parcel)
        .await;
    assert_eq!(status, 200, "{told}");
    sqlx::query(
        "update awaited_payment set until = now(), cancel_at = now() where cancel_at is not null",
    )
    .execute(&mut running.sql().await)
    .await
    .unwrap();
    run_job(&orders, "unpaid").await;
    let told = eventually("the end of the time limit", async || {
        let told = operator.get(&format!("/{id}")).await;
        (told["order"]["status"] == "cancelled").then_some(told)
    })
    .await;
    let last = told["history"].as_array().unwrap().last().unwrap();
    assert_eq!(last["by"], "time-limit", "{last}");
    at_rest(&operator, id).await;
    assert_eq!(running.on_hand("LAMP").await, [("eu-1".to_owned(), 97)]);
    let kept = operator.get(&format!("/{invoice}")).await;
    assert_eq!(kept["order"]["status"], "shipped");
    let event = eventually("the event", async || {
        let events = running.events().await;
        let is_it = |event: &&Value| {
            event["subject"] == id.as_str() && event["type"] == "orders.order-cancelled.v1"
        };
        events.iter().find(is_it).cloned()
    })
    .await;
    validate(&event);
    assert_eq!(event["data"]["reason"], "No money came in time.");

    let late = json!({"amount": dollars(6_000), "reference": "bank 9"});
    let (status, told) = operator
        .send(&format!("{id}/pay"), Some("late"), late)
        .await;
    assert_eq!(status, 200, "{told}");
    assert_eq!(told["order"]["status"], "cancelled");
    assert_eq!(told["order"]["payment"]["excess"], dollars(6_000));
    let back = json!({"amount": dollars(6_000)});
    let (status, told) = operator
        .send(&format!("{id}/pay-back"), Some("back"), back)
        .await;
    assert_eq!(status, 200, "{told}");
    let waits = awaited(&running, &orders).await;
    assert_eq!(waits.len(), 1, "{waits:?}");
    assert_eq!(waits[0]["order_id"], invoice.as_str());

    // A former version cancels an order, and does not know the list.
    let left = "insert into awaited_payment (order_id, way, missing, cancel_at) values ($1, 'bank_transfer', 6000, now())";
    sqlx::query(left)
        .bind(id.parse::<Uuid>().unwrap())
        .execute(&mut running.sql().await)
        .await
        .unwrap();
    eventually("the list without the cancelled order", async || {
        (awaited(&running, &orders).await.len() == 1).then_some(())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_days_of_an_invoice_count_from_its_parcel_and_end_with_a_day() {
    let ways = json!({"bank_transfer": {"is_on": true, "days": 7}, "invoice": {"is_on": true, "days": 14}});
    let (running, orders) = open(&ways).await;
    let operator = Operator::at(&running, &orders);
    let shopper = Shopper::guest(&running, &orders);
    run_job(&orders, "business").await;
    let mut ids = Vec::new();
    for way in ["invoice", "bank_transfer"] {
        shopper.fill(&[("LAMP", 1)]).await;
        let order = buy(&shopper, &quote(&shopper, way, None).await).await;
        assert_eq!(
            order["payment"]["until"].is_null(),
            way == "invoice",
            "{order}"
        );
        ids.push(order["id"].as_str().unwrap().to_owned());
    }
    let id = &ids[0];
    let mut sql = running.sql().await;
    // The goods take a month to make, and a former version has noted a deadline.
    let late = "with old as (update shop_order set placed_at = placed_at - interval '30 days' where id = $1::text::uuid)
                update awaited_payment set cancel_at = now() where order_id = $1::text::uuid";
    sqlx::query(late).bind(id).execute(&mut sql).await.unwrap();
    run_job(&orders, "unpaid").await;
    let (status, told) = operator
        .send(&format!("{id}/ship"), Some("p"), json!({"carrier": "DHL"}))
        .await;
    assert_eq!(status, 200, "{told}");
    let deadlines = "select way, (until at time zone 'Europe/Berlin')::time::text,
            (until at time zone 'Europe/Berlin')::date - (coalesce(at, placed_at) at time zone 'Europe/Berlin')::date,
            cancel_at >= until + interval '2 days'
        from awaited_payment join shop_order on id = awaited_payment.order_id
        left join order_transition sent on sent.order_id = id and change ->> 'kind' = 'shipped' order by way";
    let deadlines = sqlx::query_as::<_, (String, String, i32, Option<bool>)>(deadlines);
    let expected = [("bank_transfer", 7, Some(true)), ("invoice", 14, None)];
    let expected =
        expected.map(|(way, days, waits)| (way.to_owned(), "23:59:59".to_owned(), days, waits));
    assert_eq!(deadlines.fetch_all(&mut sql).await.unwrap(), expected);
    let due = "select to_char(until at time zone 'Europe/Berlin', 'Mon FMDD, YYYY') from awaited_payment where way = 'invoice'";
    let due: String = sqlx::query_scalar(due).fetch_one(&mut sql).await.unwrap();
    let url = format!("{}/v1/orders/{id}/invoice", orders.url());
    let invoice = running
        .http
        .get(url)
        .bearer_auth(&shopper.token)
        .send()
        .await;
    let invoice = invoice.unwrap().text().await.unwrap();
    assert!(
        invoice.contains(&format!("<dt>Due on</dt><dd>{due}</dd>")),
        "{invoice}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_fee_for_transfers_in_euros_gets_a_warning() {
    let (running, orders) = Running::with_stock().await;
    for (id, currency, way, warns) in [
        ("a", "EUR", "bank_transfer", true),
        ("b", "EUR", "cash_on_delivery", false),
        ("c", "USD", "bank_transfer", false),
    ] {
        let mut market = market(&json!({way: {"is_on": true, "fee": 100}}));
        market["id"] = json!(id);
        market["currency"] = json!(currency);
        let saved = staff(&running, &orders, "markets", &market).await;
        let code = &saved["warning_messages"][0]["code"];
        assert_eq!(code == "transfer_fee_forbidden", warns, "{saved}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shopper_picks_up_an_order_and_pays_there() {
    let ways =
        json!({"at_pick_up": {"is_on": true, "days": 5}, "cash_on_delivery": {"is_on": true}});
    let (running, orders) = open(&ways).await;
    let address = json!({"name": "Lamp Shop", "line1": "2 Main St", "city": "Berlin", "postal_code": "10115", "country": "DE"});
    let place = json!({"address": address, "hours": "Mon to Fri 9:00 to 18:00"});
    let method =
        json!({"id": "main-street", "currency": "USD", "rates": [{"price": 0}], "pick_up": place});
    staff(&running, &orders, "shipping", &method).await;
    let shopper = Shopper::guest(&running, &orders);
    let operator = Operator::at(&running, &orders);
    shopper.fill(&[("LAMP", 1), ("MUG", 2)]).await;
    let seen = quote(&shopper, "at_pick_up", Some("main-street")).await;
    let methods = seen["shipping_methods"].as_array().unwrap();
    assert_eq!(methods.last().unwrap()["pick_up"], place, "{seen}");
    let parcel = json!({"delivery_address": {"country": "DE"}, "way_to_pay": "at_pick_up"});
    let (status, refused) = answer(shopper.post("/v1/checkout/quote", &parcel)).await;
    assert_eq!(status, 400, "nobody stands at the shop: {refused}");
    assert_eq!(refused["invalid_params"][0]["name"], "way_to_pay");

    let order = buy(&shopper, &seen).await;
    let id = order["id"].as_str().unwrap();
    assert_eq!(order["pick_up"]["place"], place);
    assert!(order["payment"].get("until").is_none(), "{order}");
    let parcel = operator
        .send(&format!("{id}/ship"), Some("p"), json!({"carrier": "DHL"}))
        .await;
    assert_eq!(parcel.0, 409, "{}", parcel.1);
    for _ in 0..2 {
        let (status, told) = operator.send(&format!("{id}/ready"), None, json!({})).await;
        assert_eq!(status, 200, "{told}");
        assert!(told["order"]["pick_up"]["ready_at"].is_string(), "{told}");
        let until = &told["order"]["payment"]["until"];
        assert!(until.is_string(), "the days count from now: {told}");
    }
    let (status, told) = operator.send(&format!("{id}/pay"), None, json!({})).await;
    assert_eq!(status, 200, "{told}");
    for _ in 0..2 {
        let (status, told) = operator
            .send(&format!("{id}/hand-over"), None, json!({}))
            .await;
        assert_eq!(status, 200, "{told}");
        assert_eq!(told["order"]["status"], "delivered");
    }
    at_rest(&operator, id).await;
    let events = eventually("all events", async || {
        let events = running.events().await;
        let is_done = |event: &Value| event["type"] == "orders.order-delivered.v1";
        events.iter().any(is_done).then_some(events)
    })
    .await;
    events.iter().for_each(validate);
    let ready = events
        .iter()
        .filter(|event| event["type"] == "orders.order-ready.v1");
    assert_eq!(ready.count(), 1);
    assert_eq!(running.on_hand("MUG").await, [("eu-1".to_owned(), 98)]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_shop_takes_the_money_when_the_shopper_picks_up_the_goods() {
    let shop = Shop::at_the_sandbox(10).await;
    let mut flags = shop.provider.flags();
    flags.extend(["--capture", "shipment"].map(str::to_owned));
    let flags: Vec<&str> = flags.iter().map(String::as_str).collect();
    let orders = shop.running.orders(None, &flags).await;
    let address = json!({"name": "Lamp Shop", "line1": "2 Main St", "city": "Berlin", "postal_code": "10115", "country": "DE"});
    let method = json!({"id": "main-street", "currency": "USD", "rates": [{"price": 0}],
        "pick_up": {"address": address, "hours": "Mon to Fri 9:00 to 18:00"}});
    staff(&shop.running, &orders, "shipping", &method).await;
    let shopper = shop.shopper(&orders, 1).await;
    let seen = quote(&shopper, "online", Some("main-street")).await;
    let card = json!({"quote_id": seen["quote_id"], "payment_method": "pm_card_visa"});
    let (status, order) = answer(shopper.checkout(card)).await;
    assert_eq!(status, 201, "{order}");
    let id = order["id"].as_str().unwrap();
    assert_eq!(shop.stage(id).await, "authorised");
    let operator = Operator::at(&shop.running, &orders);
    let (status, told) = operator
        .send(&format!("{id}/hand-over"), None, json!({}))
        .await;
    assert_eq!(status, 200, "{told}");
    shop.comes_to(id, "captured").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_shop_offers_its_own_ways_beside_the_card() {
    let (shop, orders) = Shop::open(10, LONG_MS).await;
    let shopper = shop.shopper(&orders, 1).await;
    let before = quote(&shopper, "online", None).await;
    assert!(before.get("ways_to_pay").is_none(), "{before}");
    let ways = json!({"cash_on_delivery": {"is_on": true, "fee": 500}});
    staff(&shop.running, &orders, "markets", &market(&ways)).await;
    let cash = quote(&shopper, "cash_on_delivery", None).await;
    assert_eq!(cash["total"], dollars(2_500));
    let offered = cash["ways_to_pay"].as_array().unwrap();
    let offered: Vec<_> = offered.iter().map(|offer| &offer["way"]).collect();
    assert_eq!(offered, ["online", "cash_on_delivery"]);

    // The shopper accepted a price with a card, so the provider takes the money.
    let card = quote(&shopper, "online", None).await;
    assert_eq!(card["total"], dollars(2_000));
    let other = json!({"quote_id": card["quote_id"], "way_to_pay": "cash_on_delivery"});
    let (status, refused) = answer(shopper.checkout(other)).await;
    assert_eq!(status, 409, "{refused}");
    assert_eq!(refused["quote"]["total"], dollars(2_500), "{refused}");
    let card = quote(&shopper, "online", None).await;
    let bought = json!({"quote_id": card["quote_id"], "payment_method": "pm_card_visa"});
    let (status, order) = answer(shopper.checkout(bought)).await;
    assert_eq!(status, 201, "{order}");
    assert!(order.get("payment").is_none(), "{order}");

    let shopper = shop.shopper(&orders, 1).await;
    let cash = quote(&shopper, "cash_on_delivery", None).await;
    let order = buy(&shopper, &cash).await;
    assert_eq!(order["payment"]["missing"], dollars(2_500));
    let payments = sqlx::query_scalar::<_, i64>("select count(*) from payment where order_id = $1")
        .bind(order["id"].as_str().unwrap().parse::<Uuid>().unwrap());
    let payments = payments.fetch_one(&mut shop.running.sql().await).await;
    assert_eq!(payments.unwrap(), 0, "the provider knows nothing of it");
}

#[tokio::test(flavor = "multi_thread")]
async fn too_little_money_is_enough_after_the_shopper_withdrew_from_the_rest() {
    let (running, orders) = open(&json!({"bank_transfer": {"is_on": true}})).await;
    let shopper = Shopper::guest(&running, &orders);
    let operator = Operator::at(&running, &orders);
    shopper.fill(&[("LAMP", 2)]).await;
    let order = buy(&shopper, &quote(&shopper, "bank_transfer", None).await).await;
    let id = order["id"].as_str().unwrap();
    let half = json!({"amount": dollars(2_000)});
    let (_, told) = operator.send(&format!("{id}/pay"), Some("m"), half).await;
    assert_eq!(told["order"]["status"], "placed", "{told}");
    let lamp = json!({"lines": [{"sku": "LAMP", "quantity": 1}], "name": "Ada", "contact": {"email": "ada@example.org"}});
    let (_, told) = answer(shopper.post(&format!("/v1/orders/{id}/withdrawals"), &lamp)).await;
    assert_eq!(told["status"], "paid", "{told}");
    assert_eq!(told["refunds"][0]["state"], "nothing_taken", "{told}");
    assert_eq!(told["payment"]["received"], dollars(2_000));
    assert_eq!(to_ship(&running, &orders).await, 1);
}
