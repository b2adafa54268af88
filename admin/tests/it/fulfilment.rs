//! Many orders to pack: select, fetch, print, ship.

use serde_json::{Value, json};

use super::{example::UUID_PREFIX, shop::Shop};

fn row(id: &str) -> Value {
    let total = json!({"amount": 2_000, "currency": "EUR"});
    json!({"id": id, "number": format!("N-{id}"), "status": "paid", "name": "Ada", "city": "Berlin", "units": 1,
        "title": "Lamp", "total": total, "placed_at": "2026-12-21T10:00:00Z", "tags": []})
}

fn order(id: &str) -> Value {
    let address = json!({"name": format!("Ada {id}"), "line1": "1 Main St", "city": "Berlin", "country": "DE"});
    let money = json!({"amount": 2_000, "currency": "EUR"});
    json!({
        "order": {"id": id, "number": format!("N-{id}"), "status": "paid", "placed_at": "2026-12-21T10:00:00Z",
            "lines": [{"sku": "LAMP", "title": "Lamp", "quantity": 2, "unit_price": money}], "parcels": [],
            "total": money, "tax": money, "shipping": money, "delivery_address": address},
        "allowed": ["allocate"], "notes": [], "history": [], "version": 3,
    })
}

/// The work that waits, as the tabs above the orders show it.
fn tasks() -> Value {
    json!({"to_ship": 2, "returns": 0, "failed_payments": 0})
}

#[tokio::test]
async fn all_orders_of_a_filter_can_be_selected() {
    let page = json!({"items": [row("1"), row("2")], "next_cursor": null});
    let shop = Shop::start(&[("GET orders", 200, page), ("GET tasks", 200, tasks())]).await;
    let list = shop.open("/orders?status=paid").await.text;
    assert!(list.contains("select=all"), "{list}");
    let selected = |list: &str| {
        ["1", "2"]
            .iter()
            .filter(|id| list.contains(&format!("aria-label=\"Select N-{id}\" checked")))
            .count()
    };
    assert_eq!(selected(&list), 0, "{list}");
    let list = shop
        .open("/orders?status=paid&select=all&cursor=1.2")
        .await
        .text;
    assert!(list.contains("2 orders are selected."), "{list}");
    assert_eq!(selected(&list), 2, "{list}");
}

#[tokio::test]
async fn the_goods_of_all_orders_are_fetched_once_and_then_packed() {
    let lamps = json!([{"sku": "LAMP", "title": "Lamp", "quantity": 2, "location": "eu-1"}]);
    let answers = [
        ("GET orders/1", 200, order("1")),
        ("GET orders/2", 200, order("2")),
        ("GET orders/1/places", 200, lamps.clone()),
        ("GET orders/2/places", 200, lamps),
    ];
    let shop = Shop::start(&answers).await;
    let print = shop
        .open("/orders/packing-slips?items/%230/id=1&items/%231/id=2")
        .await;
    for part in [
        "Pick list for 2 orders",
        "eu-1",
        "<b>4</b>",
        "N-1 (2), N-2 (2)",
    ] {
        print.has(part);
    }
    assert_eq!(print.text.matches("class=\"slip\"").count(), 2, "{print}");
    let one = shop.open("/orders/packing-slips?items=1").await.text;
    assert!(!one.contains("Pick list for"), "{one}");
}

#[tokio::test]
async fn a_packer_goes_from_order_to_order() {
    let mut unpaid = row("3");
    unpaid["waits_for_transfer"] = json!(true);
    let mut of_seller = row("5");
    of_seller["waits_for_sellers"] = json!(true);
    let next = json!({"items": [unpaid, of_seller, row("4"), row("2")]});
    let answers = [
        ("GET orders/1", 200, order("1")),
        ("GET orders", 200, next),
        (
            "GET waiting-orders",
            200,
            json!({"actions": {format!("{UUID_PREFIX}4"): "ship"}}),
        ),
    ];
    let shop = Shop::start(&answers).await;
    let page = shop.open("/orders/1?done=shipping").await.text;
    assert!(page.contains("href=\"/orders/2\">Next order"), "{page}");
    let goods = page.find("id=\"ship-title\"").unwrap();
    let address = page.find("class=\"beside\"").unwrap();
    assert!(address > goods, "{page}");
    assert!(page[address..].starts_with("class=\"beside\">Ada 1<br>1 Main St"));
}

#[tokio::test]
async fn many_parcels_get_their_numbers_in_one_table() {
    let mut sent = order("2");
    sent["allowed"] = json!(["deliver"]);
    sent["order"]["parcels"] = json!([{"number": 1, "carrier": "DPD", "lines": []}]);
    let answers = [
        ("GET orders/1", 200, order("1")),
        ("GET orders/2", 200, sent),
        ("GET orders/3", 200, order("3")),
        ("POST order-batches", 202, json!({"id": "b"})),
    ];
    let shop = Shop::start(&answers).await;
    let page = shop.open("/orders/tracking?items=1&items=2&items=3").await;
    let typed = [
        ("items/#0/tracking:text!", "JD01"),
        ("items/#1/tracking:text!", "JD02"),
    ];
    let saved = shop.submit_on(&page, "/do/order-batches", &typed).await;
    assert_eq!(saved.location(), "/orders/batches/b", "{saved}");
    let items = json!([{"id": "1", "tracking": "JD01", "version": 3}, {"id": "2", "tracking": "JD02", "parcel": 1, "carrier": "DPD"}]);
    assert_eq!(
        shop.got("POST order-batches").unwrap(),
        json!({"action": "ship", "values": {"carrier": "DHL"}, "items": items})
    );
}

#[tokio::test]
async fn work_on_many_orders_shows_its_progress() {
    let batch = |done: u64| {
        json!({"id": "b", "action": "ship", "created_at": "2026-12-21T10:00:00Z", "orders": 3, "done": done, "refused": 1,
            "stopped": 0, "stoppable": 0, "starts_in_s": 0,
            "items": [{"id": "1", "number": "N-1", "is_done": true, "problem": "the order is cancelled"},
                {"id": "2", "number": "N-2", "is_done": true}, {"id": "3", "number": "N-3", "is_done": done == 3}]})
    };
    let latest = json!({"items": [batch(2)]});
    let answers = [
        ("GET order-batches/b", 200, batch(2)),
        ("GET order-batches", 200, latest),
        ("GET tasks", 200, tasks()),
    ];
    let shop = Shop::start(&answers).await;
    let page = shop.open("/orders/batches/b").await;
    for part in [
        "1 of 3 orders",
        "http-equiv=\"refresh\"",
        "the order is cancelled",
    ] {
        page.has(part);
    }
    let list = shop.open("/orders").await;
    list.has("href=\"/orders/batches/b\"");

    let shop = Shop::start(&[("GET order-batches/b", 200, batch(3))]).await;
    let page = shop.open("/orders/batches/b").await;
    page.has("2 of 3 orders are done");
    assert!(!page.text.contains("http-equiv=\"refresh\""), "{page}");
}

/// Work on the order `1` whose delay has just begun.
fn waiting(action: &str) -> Value {
    json!({"id": "b", "action": action, "created_at": "2026-12-21T10:00:00Z", "orders": 1, "done": 0, "refused": 0,
        "stopped": 0, "stoppable": 1, "starts_in_s": 30,
        "items": [{"id": "1", "number": "N-1", "is_done": false, "is_stopped": false}]})
}

#[tokio::test]
async fn what_sends_messages_or_money_asks_for_a_delay() {
    let mut paid = order("1");
    paid["allowed"] = json!(["allocate", "cancel", "refund"]);
    let answers = [("GET orders/1", 200, paid), ("GET tasks", 200, tasks())];
    let shop = Shop::start(&answers).await;
    for (path, target) in [
        ("/orders/1", "orders/1/ship"),
        ("/orders/1", "orders/1/refund"),
        ("/orders/1", "orders/1/cancel"),
        ("/orders", "order-batches"),
        ("/orders/tracking?items=1", "order-batches"),
    ] {
        let page = shop.open(path).await.text;
        let (_, form) = page.split_once(&format!("/do/{target}\"")).unwrap();
        let (form, _) = form.split_once("</form>").unwrap();
        assert!(form.contains("value=\"delay_s=30\""), "{target}: {form}");
    }
}

#[tokio::test]
async fn a_bar_on_every_page_stops_a_refund() {
    let mut refund = waiting("refund");
    refund["refund"] = json!({"amount": 100_000, "currency": "EUR"});
    let answers = [
        ("GET orders/1", 200, order("1")),
        ("GET order-batches", 200, json!({"items": [refund]})),
    ];
    let shop = Shop::start(&answers).await;
    let elsewhere = shop.open("/discounts").await;
    for part in ["Refund for <a href=\"/orders/1\">N-1</a>", "€1,000.00"] {
        elsewhere.has(part);
    }
    let stop = "/do/order-batches/b/stop";
    let stopped = shop.submit_on(&elsewhere, stop, &[]).await;
    assert_eq!(stopped.location(), "/orders/1?done=stopped");
    assert!(shop.got("POST order-batches/b/stop").is_some());

    let page = shop.open("/orders/1").await;
    assert_eq!(page.text.matches(stop).count(), 1, "{page}");
    page.has("/do/order-batches/b/start");
    assert!(!page.text.contains("/do/orders/1/ship"), "{page}");
}

#[tokio::test]
async fn a_shipment_that_was_refused_later_is_shown_on_every_page() {
    let mut refused = waiting("ship");
    refused["done"] = json!(1);
    refused["refused"] = json!(1);
    let shop = Shop::start(&[("GET order-batches", 200, json!({"items": [refused]}))]).await;
    let page = shop.open("/discounts").await;
    page.has("1 order did not change.");
    let seen = "/do/order-batches/b/seen";
    let shown = shop.submit_on(&page, seen, &[]).await;
    assert_eq!(shown.location(), "/orders/batches/b");
}

#[tokio::test]
async fn slips_warn_of_orders_that_must_not_leave() {
    let mut cancelled = order("1");
    cancelled["order"]["status"] = json!("cancelled");
    let mut unpaid = order("2");
    unpaid["order"]["payment"] = json!({"way": "bank_transfer"});
    let answers = [
        ("GET orders/1", 200, cancelled),
        ("GET orders/2", 200, unpaid),
        ("GET orders/3", 200, order("3")),
    ];
    let shop = Shop::start(&answers).await;
    let print = shop.open("/orders/packing-slips?items=1&items=2&items=3");
    let print = print.await.text;
    assert_eq!(print.matches("Do not pack").count(), 2, "{print}");
}

#[tokio::test]
async fn a_text_that_no_service_takes_is_called_too_large() {
    let shop = Shop::start(&[("GET orders/1", 200, order("1"))]).await;
    let note = "a".repeat(3_000_000);
    let typed = [("text", note.as_str())];
    let refused = shop.submit("/orders/1", "/do/orders/1/notes", &typed).await;
    assert_eq!(refused.status, 413);
    assert_eq!(shop.got("POST orders/1/notes"), None);
}

#[tokio::test]
async fn an_order_names_its_digital_goods_and_its_discounts() {
    let mut sent = order("1");
    let entry = json!({"by": "shop", "at": "2026-12-21T10:00:00Z", "change": {"kind": "provided"}});
    sent["history"] = json!([entry]);
    let off = json!({"amount": 100, "currency": "EUR"});
    sent["order"]["discounts"] = json!([{"id": "ended-sale", "amount": off}]);
    let shop = Shop::start(&[("GET orders/1", 200, sent)]).await;
    let page = shop.open("/orders/1").await;
    for part in ["sent the digital items.", "<b>ended-sale</b>"] {
        page.has(part);
    }
}
