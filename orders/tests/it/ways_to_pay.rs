//! Orders that are paid without the payment provider, and orders that their shoppers pick up.

use serde_json::{Value, json};
use test_support::{ServiceProcess, Shopper, Staff, eventually, until};
use uuid::Uuid;

use super::{
    paying::{LONG_MS, Shop},
    requests::{act, add_setting, ask_for, ask_quote},
    running::{Running, as_owner, guest_with, new_guest},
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

pub(crate) async fn awaited(staff: &Staff) -> Vec<Value> {
    let page = staff.read("awaited-payments").await;
    page["items"].as_array().unwrap().clone()
}

/// Waits for a price with this way to pay.
pub(crate) async fn quote(shopper: &Shopper, way: &str, method: Option<&str>) -> Value {
    let wanted = json!({"delivery_address": {"country": "DE"}, "way_to_pay": way, "shipping_method": method});
    eventually("the way to pay", async || {
        let (status, quote) = ask_quote(shopper, &wanted).await.parts();
        (status == 200).then_some(quote)
    })
    .await
}

/// Buys at this price. Returns the order.
pub(crate) async fn buy(shopper: &Shopper, quote: &Value) -> Value {
    shopper
        .checkout(json!({"quote_id": quote["quote_id"]}))
        .await
        .expect(201)
        .json()
}

/// A shop with 100 lamps and 100 mugs, in which shoppers pay in these ways.
pub(crate) async fn open(ways: &Value) -> (Running, ServiceProcess) {
    let (running, orders) = Running::with_stock().await;
    add_setting(&orders, "markets", &market(ways)).await;
    (running, orders)
}

#[tokio::test(flavor = "multi_thread")]
async fn goods_for_a_transfer_leave_after_the_money() {
    let ways = json!({"bank_transfer": {"is_on": true, "text": "IBAN DE02 1203 0000 0000 2020 51", "fee": 119, "days": 7}});
    let (_running, orders) = open(&ways).await;
    let shopper = new_guest(&orders);
    let staff = as_owner(&orders);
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
    act(&staff, id, "ship", &parcel)
        .key("p-1")
        .await
        .expect(409)
        .json();
    let some = json!({"amount": dollars(2_000), "reference": "bank 1"});
    let unnamed = act(&staff, id, "pay", &some).await.parts();
    assert_eq!(unnamed.0, 400, "money that comes twice counts twice");
    for _ in 0..2 {
        let told = act(&staff, id, "pay", &some)
            .key("m-1")
            .await
            .expect(200)
            .json();
        assert_eq!(told["order"]["status"], "placed");
        assert_eq!(told["order"]["payment"]["missing"], dollars(119));
    }
    let waits = awaited(&staff).await;
    assert_eq!(waits.len(), 1);
    assert_eq!(waits[0]["missing"], dollars(119));
    assert_eq!(waits[0]["name"], "Ada");
    assert_eq!(staff.read("tasks").await["to_ship"], 0);
    let listed = staff.read("orders").await;
    assert_eq!(listed["items"][0]["waits_for_transfer"], true, "{listed}");

    let more = json!({"amount": dollars(200)});
    let told = act(&staff, id, "pay", more).key("m-2").await.json();
    assert_eq!(told["order"]["status"], "paid", "{told}");
    assert_eq!(staff.read("tasks").await["to_ship"], 1);
    assert_eq!(told["order"]["payment"]["excess"], dollars(81));
    assert_eq!(
        awaited(&staff).await[0]["missing"],
        dollars(-81),
        "the shop has to send it back"
    );
    let too_much = json!({"amount": dollars(100)});
    act(&staff, id, "pay-back", too_much)
        .key("b-1")
        .await
        .expect(409)
        .json();
    let exact = json!({"amount": dollars(81), "reference": "bank 2"});
    let told = act(&staff, id, "pay-back", exact)
        .key("b-2")
        .await
        .expect(200)
        .json();
    assert_eq!(told["order"]["payment"]["excess"], dollars(0));
    assert!(awaited(&staff).await.is_empty());

    let told = act(&staff, id, "ship", parcel)
        .key("p-1")
        .await
        .expect(200)
        .json();
    assert_eq!(told["order"]["status"], "shipped");
}

#[tokio::test(flavor = "multi_thread")]
async fn goods_on_invoice_leave_at_once_and_returned_ones_lower_the_bill() {
    let ways = json!({"invoice": {"is_on": true, "days": 30}});
    let (_running, orders) = open(&ways).await;
    let shopper = new_guest(&orders);
    let staff = as_owner(&orders);
    shopper.fill(&[("LAMP", 2)]).await;
    let order = buy(&shopper, &quote(&shopper, "invoice", None).await).await;
    let id = order["id"].as_str().unwrap();
    let parcel = json!({"carrier": "DHL"});
    act(&staff, id, "ship", parcel).key("p").await.expect(200);
    let lamp = json!({"lines": [{"sku": "LAMP", "quantity": 1, "restock": true}]});
    let told = act(&staff, id, "return", lamp).key("r").await.json();
    assert_eq!(
        told["order"]["payment"]["missing"],
        dollars(2_000),
        "{told}"
    );
    // The shop is content with less.
    let enough = json!({"amount": dollars(1_990), "is_enough": true});
    let told = act(&staff, id, "pay", enough)
        .key("m")
        .await
        .expect(200)
        .json();
    let payment = &told["order"]["payment"];
    assert_eq!(payment["missing"], dollars(0));
    assert_eq!(payment["received"], dollars(1_990));
    assert!(awaited(&staff).await.is_empty());
    // It never sends back more than it got.
    let lamp = json!({"lines": [{"sku": "LAMP", "quantity": 1, "restock": true}]});
    let told = act(&staff, id, "return", lamp).key("r-2").await.json();
    assert_eq!(told["order"]["payment"]["excess"], dollars(1_990), "{told}");
    at_rest(&staff, id).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn without_money_in_time_the_units_return_and_late_money_goes_back() {
    let ways =
        json!({"bank_transfer": {"is_on": true, "days": 7}, "invoice": {"is_on": true, "days": 7}});
    let (running, orders) = open(&ways).await;
    let staff = as_owner(&orders);
    let mut ids = Vec::new();
    for way in ["bank_transfer", "invoice"] {
        let shopper = guest_with(&orders, &[("LAMP", 3)]).await;
        let order = buy(&shopper, &quote(&shopper, way, None).await).await;
        ids.push(order["id"].as_str().unwrap().to_owned());
    }
    let [id, invoice] = &ids[..] else {
        unreachable!()
    };
    // Staff decide about an order with a parcel on its way.
    let parcel = json!({"carrier": "DHL"});
    act(&staff, invoice, "ship", parcel)
        .key("p")
        .await
        .expect(200);
    sqlx::query(
        "update awaited_payment set until = now(), cancel_at = now() where cancel_at is not null",
    )
    .execute(&mut running.sql().await)
    .await
    .unwrap();
    orders.settle().await;
    let told = staff.read(&format!("orders/{id}")).await;
    assert_eq!(told["order"]["status"], "cancelled");
    let last = told["history"].as_array().unwrap().last().unwrap();
    assert_eq!(last["by"], "time-limit", "{last}");
    at_rest(&staff, id).await;
    assert_eq!(running.on_hand("LAMP").await, [("eu-1".to_owned(), 97)]);
    let kept = staff.read(&format!("orders/{invoice}")).await;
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
    let told = act(&staff, id, "pay", late)
        .key("late")
        .await
        .expect(200)
        .json();
    assert_eq!(told["order"]["status"], "cancelled");
    assert_eq!(told["order"]["payment"]["excess"], dollars(6_000));
    let back = json!({"amount": dollars(6_000)});
    act(&staff, id, "pay-back", back)
        .key("back")
        .await
        .expect(200);
    let waits = awaited(&staff).await;
    assert_eq!(waits.len(), 1, "{waits:?}");
    assert_eq!(waits[0]["order_id"], invoice.as_str());

    // A cancelled order has remained in the list.
    let left = "insert into awaited_payment (order_id, way, missing, cancel_at) values ($1, 'bank_transfer', 6000, now())";
    sqlx::query(left)
        .bind(id.parse::<Uuid>().unwrap())
        .execute(&mut running.sql().await)
        .await
        .unwrap();
    until("the list without the cancelled order", async || {
        awaited(&staff).await.len() == 1
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_days_of_an_invoice_count_from_its_parcel_and_end_with_a_day() {
    let ways = json!({"bank_transfer": {"is_on": true, "days": 7}, "invoice": {"is_on": true, "days": 14}});
    let (running, orders) = open(&ways).await;
    let staff = as_owner(&orders);
    let shopper = new_guest(&orders);
    orders.run_job("business").await;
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
    // The goods take a month to make, and an older row has a deadline.
    let late = "with old as (update shop_order set placed_at = placed_at - interval '30 days' where id = $1::text::uuid)
                update awaited_payment set cancel_at = now() where order_id = $1::text::uuid";
    sqlx::query(late).bind(id).execute(&mut sql).await.unwrap();
    orders.run_job("unpaid").await;
    act(&staff, id, "ship", json!({"carrier": "DHL"}))
        .key("p")
        .await
        .expect(200);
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
    let invoice = shopper.get(&format!("/v1/orders/{id}/invoice")).await;
    invoice.has(&format!("<dt>Due on</dt><dd>{due}</dd>"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_fee_for_transfers_in_euros_gets_a_warning() {
    let (_running, orders) = Running::with_stock().await;
    for (id, currency, way, warns) in [
        ("a", "EUR", "bank_transfer", true),
        ("b", "EUR", "cash_on_delivery", false),
        ("c", "USD", "bank_transfer", false),
    ] {
        let mut market = market(&json!({way: {"is_on": true, "fee": 100}}));
        market["id"] = json!(id);
        market["currency"] = json!(currency);
        let saved = add_setting(&orders, "markets", &market).await;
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
    add_setting(&orders, "shipping", &method).await;
    let shopper = new_guest(&orders);
    let staff = as_owner(&orders);
    shopper.fill(&[("LAMP", 1), ("MUG", 2)]).await;
    let seen = quote(&shopper, "at_pick_up", Some("main-street")).await;
    let methods = seen["shipping_methods"].as_array().unwrap();
    assert_eq!(methods.last().unwrap()["pick_up"], place, "{seen}");
    let parcel = json!({"delivery_address": {"country": "DE"}, "way_to_pay": "at_pick_up"});
    let (status, refused) = ask_quote(&shopper, &parcel).await.parts();
    assert_eq!(status, 400, "nobody stands at the shop: {refused}");
    assert_eq!(refused["invalid_params"][0]["name"], "way_to_pay");

    let order = buy(&shopper, &seen).await;
    let id = order["id"].as_str().unwrap();
    assert_eq!(order["pick_up"]["place"], place);
    assert!(order["payment"].get("until").is_none(), "{order}");
    act(&staff, id, "ship", json!({"carrier": "DHL"}))
        .key("p")
        .await
        .expect(409)
        .json();
    for _ in 0..2 {
        let told = act(&staff, id, "ready", json!({})).await.expect(200).json();
        assert!(told["order"]["pick_up"]["ready_at"].is_string(), "{told}");
        let until = &told["order"]["payment"]["until"];
        assert!(until.is_string(), "the days count from now: {told}");
    }
    act(&staff, id, "pay", json!({})).await.expect(200);
    for _ in 0..2 {
        let told = act(&staff, id, "hand-over", json!({}))
            .await
            .expect(200)
            .json();
        assert_eq!(told["order"]["status"], "delivered");
    }
    at_rest(&staff, id).await;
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
    let orders = shop.orders_with(None, &["--capture", "shipment"]).await;
    let address = json!({"name": "Lamp Shop", "line1": "2 Main St", "city": "Berlin", "postal_code": "10115", "country": "DE"});
    let method = json!({"id": "main-street", "currency": "USD", "rates": [{"price": 0}],
        "pick_up": {"address": address, "hours": "Mon to Fri 9:00 to 18:00"}});
    add_setting(&orders, "shipping", &method).await;
    let shopper = shop.shopper(&orders, 1).await;
    let seen = quote(&shopper, "online", Some("main-street")).await;
    let card = json!({"quote_id": seen["quote_id"], "payment_method": "pm_card_visa"});
    let order = shopper.checkout(card).await.expect(201).json();
    let id = order["id"].as_str().unwrap();
    assert_eq!(shop.stage(id).await, "authorised");
    let staff = as_owner(&orders);
    act(&staff, id, "hand-over", json!({})).await.expect(200);
    shop.comes_to(id, "captured").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_shop_offers_its_own_ways_beside_the_card() {
    let (shop, orders) = Shop::open(10, LONG_MS).await;
    let shopper = shop.shopper(&orders, 1).await;
    let before = quote(&shopper, "online", None).await;
    assert!(before.get("ways_to_pay").is_none(), "{before}");
    let ways = json!({"cash_on_delivery": {"is_on": true, "fee": 500}});
    add_setting(&orders, "markets", &market(&ways)).await;
    let cash = quote(&shopper, "cash_on_delivery", None).await;
    assert_eq!(cash["total"], dollars(2_500));
    let offered = cash["ways_to_pay"].as_array().unwrap();
    let offered: Vec<_> = offered.iter().map(|offer| &offer["way"]).collect();
    assert_eq!(offered, ["online", "cash_on_delivery"]);

    // The shopper accepted a price with a card, so the provider takes the money.
    let card = quote(&shopper, "online", None).await;
    assert_eq!(card["total"], dollars(2_000));
    let other = json!({"quote_id": card["quote_id"], "way_to_pay": "cash_on_delivery"});
    let refused = shopper.checkout(other).await.expect(409).json();
    assert_eq!(refused["quote"]["total"], dollars(2_500), "{refused}");
    let card = quote(&shopper, "online", None).await;
    let bought = json!({"quote_id": card["quote_id"], "payment_method": "pm_card_visa"});
    let order = shopper.checkout(bought).await.expect(201).json();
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
    let (_running, orders) = open(&json!({"bank_transfer": {"is_on": true}})).await;
    let shopper = new_guest(&orders);
    let staff = as_owner(&orders);
    shopper.fill(&[("LAMP", 2)]).await;
    let order = buy(&shopper, &quote(&shopper, "bank_transfer", None).await).await;
    let id = order["id"].as_str().unwrap();
    let half = json!({"amount": dollars(2_000)});
    let told = act(&staff, id, "pay", half).key("m").await.json();
    assert_eq!(told["order"]["status"], "placed", "{told}");
    let lamp = json!({"lines": [{"sku": "LAMP", "quantity": 1}], "name": "Ada", "contact": {"email": "ada@example.org"}});
    let told = ask_for(&shopper, id, "withdrawals", &lamp).await.json();
    assert_eq!(told["status"], "paid", "{told}");
    assert_eq!(told["refunds"][0]["state"], "nothing_taken", "{told}");
    assert_eq!(told["payment"]["received"], dollars(2_000));
    assert_eq!(staff.read("tasks").await["to_ship"], 1);
}
