//! The admin API for the dashboard: list of orders, notes, stock, and figures.

use std::time::{Duration, Instant};

use serde_json::{Value, json};
use storefront_token::Permission;
use storefront_types::INVENTORY_TEST_PREFIX;
use test_support::{Staff, address, eventually, until};
use uuid::Uuid;

use super::{
    paying::{LONG_MS, Shop},
    requests::act,
    running::{Running, as_owner, as_staff, context, guest_with, new_guest},
    schemas::validate,
};

async fn count_orders(staff: &Staff, query: &str) -> usize {
    let page = staff.read(&format!("orders?{query}")).await;
    page["items"].as_array().unwrap().len()
}

#[tokio::test(flavor = "multi_thread")]
async fn staff_find_orders_and_a_packer_sees_no_amounts() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    running.receive("LAMP", "eu-1", 9).await;
    running.receive("MUG", "eu-1", 9).await;
    let first = new_guest(&orders).buy(&[("LAMP", 2), ("MUG", 1)]).await;
    let second = new_guest(&orders).buy(&[("MUG", 1)]).await;
    let owner = as_owner(&orders);

    let newest = owner.read("orders?sort=-placed_at&limit=1").await;
    assert_eq!(newest["items"][0]["id"], json!(second));
    assert_eq!(newest["items"][0]["name"], json!("Ada"));
    let next = newest["next_cursor"].as_str().unwrap();
    let rest = owner
        .read(&format!("orders?sort=-placed_at&limit=1&cursor={next}"))
        .await;
    assert_eq!(rest["items"][0]["id"], json!(first));
    assert_eq!(rest["items"][0]["units"], json!(3));
    let number = rest["items"][0]["number"].as_str().unwrap();
    for (query, expected) in [
        (format!("q={number}"), 1),
        ("q=LAMP".to_owned(), 1),
        ("q=MUG".to_owned(), 2),
        ("q=ad".to_owned(), 2),
        ("q=ada%20nobody".to_owned(), 0),
        ("status=placed&status=paid&days=1".to_owned(), 2),
        ("status=shipped".to_owned(), 0),
    ] {
        assert_eq!(count_orders(&owner, &query).await, expected, "{query}");
    }

    let packer = as_staff(&orders, &[Permission::Orders, Permission::Ship]);
    let listed = packer.read("orders").await;
    assert_eq!(listed["items"][0]["total"], Value::Null);
    assert_eq!(listed["items"][0]["city"], json!("Berlin"));
    let parcel = json!({"carrier": "DHL"});
    let shipped = act(&packer, &first, "ship", &parcel)
        .new_key()
        .await
        .expect(200)
        .json();
    assert_eq!(shipped["order"]["status"], json!("shipped"), "{shipped}");
    for hidden in ["total", "tax", "shipping", "refunds"] {
        assert_eq!(shipped["order"][hidden], Value::Null, "{hidden}");
    }
    assert_eq!(shipped["order"]["lines"][0]["unit_price"], Value::Null);
    for path in [
        "sales?from=2026-01-01T00:00:00Z&to=2026-01-02T00:00:00Z",
        "payments?state=failed",
    ] {
        assert_eq!(packer.get(path).await.parts().0, 403, "{path}");
    }

    let noted = act(&packer, &first, "notes", json!({"text": "Shelf B4"}))
        .new_key()
        .await
        .json();
    assert_eq!(noted["notes"][0]["text"], "Shelf B4");
    act(
        &owner,
        &first,
        "refund",
        json!({"lines": [{"sku": "LAMP", "quantity": 1}]}),
    )
    .new_key()
    .await;
    let tasks = owner.read("tasks").await;
    assert_eq!(tasks["to_ship"], json!(1));
    assert_eq!(tasks["returns"], json!(0));
    let regions = &owner.read("status").await["regions"];
    assert!(regions[0]["round_trip_ms"].is_u64(), "{regions}");
    assert_eq!(regions[0]["is_leader"], json!(true));
    assert_eq!(regions[0]["entries_behind"], json!(0));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_changed_stock_names_the_colleague() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    let packer = as_staff(&orders, &[Permission::Stock]);
    let change = |path: &str, body: Value| packer.post(&format!("stock/{path}"), body).new_key();
    let arrived = json!({"sku": "LAMP", "location": "eu-1", "quantity": 5, "reason": "PO-7"});
    change("receive", arrived.clone()).await.expect(200);
    change(
        "move",
        json!({"sku": "LAMP", "location": "eu-1", "to": "us-1", "quantity": 2}),
    )
    .await
    .expect(200);
    change(
        "move",
        json!({"sku": "LAMP", "location": "eu-1", "to": "us-1", "quantity": 9}),
    )
    .await
    .expect(409)
    .json();
    let misspelt = json!({"sku": "LAMP", "location": "eu1", "quantity": 5});
    let question = change("receive", misspelt).await.expect(400).json();
    assert_eq!(question["like"], json!(["eu-1"]));
    assert_eq!(question["confirm"], "is_new");
    let unknown =
        json!({"sku": "LAMP", "location": "eu-1", "to": "shelf", "quantity": 1, "is_new": false});
    let question = change("move", unknown).await.expect(400).json();
    assert_eq!(question["invalid_params"][0]["name"], "to");
    let known = &packer.read("stock").await["locations"];
    assert_eq!(*known, json!(["eu-1", "us-1"]));
    let stale = json!({"sku": "LAMP", "location": "eu-1", "on_hand": 1, "expected": 5});
    assert_eq!(
        change("count", stale).await.parts().0,
        409,
        "somebody took units during the count"
    );
    let counted =
        json!({"sku": "LAMP", "location": "eu-1", "on_hand": 2, "expected": 3, "reason": "Broken"});
    change("count", counted).await.expect(200);
    assert_eq!(
        running.on_hand("LAMP").await,
        [("eu-1".to_owned(), 2), ("us-1".to_owned(), 2)]
    );

    let order = new_guest(&orders).buy(&[("LAMP", 1)]).await;
    let newest = packer.read("stock/LAMP/history?limit=2").await;
    let rest = packer
        .read(&format!(
            "stock/LAMP/history?cursor={}",
            newest["next_cursor"].as_str().unwrap()
        ))
        .await;
    let entries: Vec<_> = [&newest, &rest]
        .iter()
        .flat_map(|page| page["items"].as_array().unwrap())
        .collect();
    let reasons: Vec<_> = entries
        .iter()
        .map(|entry| (entry["kind"].as_str().unwrap(), entry["reason"].as_str()))
        .collect();
    assert_eq!(
        reasons,
        [
            ("purchased", None),
            ("counted", Some("Broken")),
            ("moved", None),
            ("received", Some("PO-7"))
        ]
    );
    assert_eq!(entries[0]["id"], json!(order));
    assert_eq!(entries[0]["by"], Value::Null);
    assert_eq!(rest["next_cursor"], Value::Null);
    assert!(entries[1]["by"].as_str().unwrap().starts_with("staff:"));
    running.receive("MUG", "eu-1", 1).await;
    eventually(
        "a copy of the history before anybody opens it",
        async || {
            let copied = sqlx::query("select from stock_movement where sku = 'MUG'")
                .fetch_optional(&mut running.sql().await)
                .await;
            copied.unwrap()
        },
    )
    .await;

    let low = async || {
        packer.read("stock?low=true").await["items"]
            .as_array()
            .unwrap()
            .len()
    };
    assert_eq!(
        packer
            .patch("stock/LAMP", json!({"reorder_point": 3}))
            .new_key()
            .await
            .json()["reorder_point"],
        3
    );
    assert_eq!(low().await, 0, "three lamps are left");
    new_guest(&orders).buy(&[("LAMP", 1)]).await;
    until("a warning", async || low().await == 1).await;
    assert_eq!(as_owner(&orders).read("tasks").await["low_stock"], 1);
    let counts = json!({"location": "eu-1", "on_hand": {"LAMP": 7, "VASE": 0, "POT": 4}, "reason": "Import",
        "excludes_committed": true});
    let answer = change("counts", counts).await.expect(200).json();
    assert_eq!(answer["counted"], 3);
    assert_eq!(running.on_hand("LAMP").await[0].1, 7);
    assert_eq!(running.on_hand("POT").await[0].1, 4);
    let last = packer.read("stock/LAMP/history?limit=1").await;
    assert!(
        last["items"][0]["by"].is_string() && last["items"][0]["reason"] == "Import",
        "{last}"
    );
    // Somebody typed both numbers beside older ones. The lamp has the wanted number already.
    let late = json!({"location": "eu-1", "on_hand": {"LAMP": 7, "POT": 9}, "expected": {"LAMP": 6, "POT": 3},
        "excludes_committed": true});
    let problem = change("counts", late).await.expect(422).json();
    let refused = problem["invalid_params"].as_array().unwrap();
    assert_eq!(refused.len(), 1, "{problem}");
    assert_eq!(refused[0]["name"], "on_hand.POT");
    assert_eq!(running.on_hand("POT").await[0].1, 4);
    let visitor = as_staff(&orders, &[Permission::Orders]);
    visitor
        .post("stock/receive", &arrived)
        .new_key()
        .await
        .expect(403)
        .json();

    let misspelt = json!({"sku": "LMAP", "location": "eu-1", "quantity": 1});
    let (status, answer) = change("receive", misspelt).await.parts();
    assert_eq!(status, 200, "its product may come later: {answer}");
    let warning = answer["warnings"][0].as_str().unwrap();
    assert!(warning.contains("\"LMAP\""), "{warning}");
    let answer = change("receive", arrived).await.json();
    assert_eq!(answer["warnings"], Value::Null);
}

#[tokio::test(flavor = "multi_thread")]
async fn staff_take_an_order_by_phone_and_correct_it() {
    // Shoppers of this shop pay by card.
    let (shop, orders) = Shop::open(3, LONG_MS).await;
    let seller = as_staff(
        &orders,
        &[Permission::Orders, Permission::Sell, Permission::Sales],
    );
    let lines = json!([{"sku": "LAMP", "quantity": 2}]);
    let order = json!({"delivery_address": address("Berlin"), "contact": {"email": "ada@example.org"}, "lines": lines});
    let mut question = order.clone();
    question["only_price"] = json!(true);
    let price = eventually("a price", async || {
        let (status, price) = seller.post("orders", &question).new_key().await.parts();
        (status == 200).then_some(price)
    });
    assert_eq!(price.await["to_pay"]["amount"], 4_000);
    let call = async || seller.post("orders", &order).key("call-1").await.parts();
    let (first, again) = tokio::join!(call(), call());
    assert_eq!(first.0, 201, "{} {}", first.1, again.1);
    assert_eq!(again.0, 201, "{} {}", first.1, again.1);
    assert_eq!(first.1["id"], again.1["id"], "{} {}", first.1, again.1);
    assert_eq!(
        seller.post("orders", &order).new_key().await.parts().0,
        409,
        "one lamp is left"
    );
    assert_eq!(shop.running.on_hand("LAMP").await, [("eu-1".to_owned(), 1)]);

    let path = format!("orders/{}", first.1["id"].as_str().unwrap());
    let placed = seller.read(&path).await;
    assert_eq!(placed["is_paid"], json!(false));
    assert_eq!(placed["allowed"][0], json!("pay"));
    assert_eq!(placed["notes"][0]["text"], "Took this order by phone.");
    let owner = as_owner(&orders);
    let pay = format!("{path}/pay");
    owner.post(&pay, json!({})).new_key().await.expect(200);
    let placed = seller.read(&path).await;
    let invoice = format!("{path}/documents/invoice");
    assert!(seller.get(&invoice).await.text.contains("Berlin"));

    let correct = json!({"delivery_address": {"city": "Potsdam"}, "contact": {"email": null, "phone_number": "+49 331 123456"}});
    let corrected = seller
        .patch(&path, &correct)
        .if_match(&placed["version"])
        .await
        .expect(200)
        .json();
    assert_eq!(
        corrected["order"]["delivery_address"]["city"],
        json!("Potsdam"),
        "{corrected}"
    );
    assert_eq!(
        corrected["contact"],
        json!({"phone_number": "+49331123456"})
    );
    let number = placed["order"]["number"].as_str().unwrap();
    let (first_half, second_half) = number.split_once('-').unwrap();
    for said in [
        "lamp".to_owned(),
        "Lamp ".to_owned(),
        "la-mp".to_owned(),
        "+49 331 123456".to_owned(),
        "0049 (0)331/123456".to_owned(),
        "0331 12 34 56".to_owned(),
        "331123456".to_owned(),
        number.to_lowercase(),
        format!("{first_half}{second_half}"),
        format!("#{first_half} {second_half}"),
        "ada 0331 123456".to_owned(),
    ] {
        let query: String = form_urlencoded::byte_serialize(said.as_bytes()).collect();
        assert_eq!(
            count_orders(&seller, &format!("q={query}")).await,
            1,
            "{said}"
        );
    }
    for other in ["lam", "0331%20123457", "eve%200331%20123456"] {
        assert_eq!(
            count_orders(&seller, &format!("q={other}")).await,
            0,
            "{other}"
        );
    }
    assert!(
        seller.get(&invoice).await.text.contains("Berlin"),
        "an invoice never changes"
    );
    let conflict = seller
        .patch(&path, json!({"tags": ["gift"]}))
        .if_match(&placed["version"])
        .await
        .expect(412)
        .json();
    assert_eq!(conflict["version"], corrected["version"]);
    let within = |region: &str| json!({"delivery_address": {"region": region}});
    let question = seller
        .patch(&path, within("Brandenbrug"))
        .if_match(&corrected["version"])
        .await
        .expect(400)
        .json();
    assert!(question.to_string().contains("Did you mean Brandenburg?"));
    let corrected = seller
        .patch(&path, within("Brandenburg"))
        .if_match(&corrected["version"])
        .await
        .expect(200)
        .json();
    let abroad = json!({"delivery_address": {"country": "FR"}});
    assert_eq!(
        seller
            .patch(&path, &abroad)
            .if_match(&corrected["version"])
            .await
            .parts()
            .0,
        400,
        "the tax would change"
    );

    let packer = as_staff(&orders, &[Permission::Orders]);
    packer
        .patch(&path, json!({"contact": null}))
        .if_match(&corrected["version"])
        .await
        .expect(403)
        .json();
    assert_eq!(
        packer
            .patch(&path, json!({"tags": ["gift", "express"]}))
            .if_match(&corrected["version"])
            .await
            .json()["tags"],
        json!(["express", "gift"])
    );
    assert_eq!(count_orders(&packer, "tag=gift").await, 1);
    assert_eq!(count_orders(&packer, "tag=gif").await, 0);
    let marketing = as_staff(&orders, &[Permission::Discounts]);
    let cart = json!({"currency": "USD", "order": placed["order"]["number"]});
    assert_eq!(
        marketing.post("quotes", &cart).new_key().await.json()["saved"]["total"],
        4_000,
        "a real order is a test cart"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn staff_change_many_orders_at_once_and_undo_mistakes() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    running.receive("LAMP", "eu-1", 9).await;
    let mut items = vec![json!({"id": Uuid::new_v4()})];
    for _ in 0..3 {
        items.push(json!({"id": new_guest(&orders).buy(&[("LAMP", 1)]).await}));
    }
    let packer = as_staff(&orders, &[Permission::Orders, Permission::Ship]);
    let change = async |colleague: &Staff, action: &str, items: &[Value], values: Value| {
        let batch = json!({"action": action, "items": items, "values": values});
        let (status, answer) = colleague
            .post("orders/batch", &batch)
            .new_key()
            .await
            .parts();
        let outcomes = answer["outcomes"].as_array().into_iter().flatten();
        (
            status,
            outcomes
                .map(|outcome| outcome["status"].as_u64().unwrap())
                .collect::<Vec<_>>(),
        )
    };
    assert_eq!(
        change(&packer, "tag", &items, json!({"add": ["gift"]})).await,
        (200, vec![404, 200, 200, 200])
    );
    assert_eq!(count_orders(&packer, "tag=gift&status=placed").await, 3);
    assert_eq!(
        change(&packer, "tag", &items[1..2], json!({"remove": ["gift"]})).await,
        (200, vec![200])
    );
    assert_eq!(count_orders(&packer, "tag=gift").await, 2);
    assert_eq!(
        change(&packer, "ship", &items[1..3], json!({"carrier": "DHL"})).await,
        (200, vec![200, 200])
    );
    assert_eq!(
        change(&packer, "cancel", &items[3..], json!({})).await.0,
        403
    );
    let owner = as_owner(&orders);
    assert_eq!(
        change(&owner, "cancel", &items[2..], json!({"reason": "Fire"})).await,
        (200, vec![409, 200])
    );

    let notes = format!("orders/{}/notes", items[1]["id"].as_str().unwrap());
    assert_eq!(
        packer
            .post(&notes, json!({"text": "Shelf B4"}))
            .new_key()
            .await
            .json()["notes"][0]["number"],
        1
    );
    let copied = json!({"text": "Shelf\u{7} B5\r\nleft"});
    let order = packer
        .post(&notes, &copied)
        .new_key()
        .await
        .expect(200)
        .json();
    assert_eq!(order["notes"][1]["text"], "Shelf B5\nleft");
    packer.delete(&format!("{notes}/2")).new_key().await;
    let order = packer
        .delete(&format!("{notes}/1"))
        .new_key()
        .await
        .expect(200)
        .json();
    assert_eq!(order["notes"], json!([]));
}

#[tokio::test(flavor = "multi_thread")]
async fn work_on_many_orders_continues_without_the_browser() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    running.receive("LAMP", "eu-1", 9).await;
    let mut ids = Vec::new();
    for _ in 0..3 {
        ids.push(new_guest(&orders).buy(&[("LAMP", 1)]).await);
    }
    let packer = as_staff(&orders, &[Permission::Orders, Permission::Ship]);
    let places = packer.read(&format!("orders/{}/places", ids[0])).await;
    assert_eq!(
        places,
        json!([{"sku": "LAMP", "title": "Lamp", "quantity": 1, "location": "eu-1"}])
    );
    let rest = packer
        .read(&format!("orders?sort=placed_at&after={}", ids[1]))
        .await;
    assert_eq!(rest["items"].as_array().unwrap().len(), 1);
    assert_eq!(rest["items"][0]["id"], json!(ids[2]));

    let unknown = Uuid::new_v4();
    let items = json!([{"id": ids[0], "tracking": "JD01"}, {"id": ids[1]}, {"id": unknown}]);
    let work = json!({"action": "ship", "values": {"carrier": "DHL"}, "items": items});
    let begin = async |work: &Value| {
        let begun = packer.post("order-batches", work).key("monday").await;
        let begun = begun.expect(202).json();
        begun["id"].as_str().unwrap().to_owned()
    };
    let batch = begin(&work).await;
    assert_eq!(
        begin(&work).await,
        batch,
        "a repeated request is the same work"
    );
    let finished = async |batch: &str| {
        eventually("the end of the work", async || {
            let told = packer.read(&format!("order-batches/{batch}")).await;
            (told["done"] == told["orders"]).then_some(told)
        })
        .await
    };
    let told = finished(&batch).await;
    assert_eq!(told["orders"], json!(3));
    assert_eq!(told["refused"], json!(1), "{told}");
    assert_eq!(told["items"][2]["id"], json!(unknown));
    assert!(told["items"][2]["problem"].is_string(), "{told}");
    assert_eq!(told["messages"][0]["code"], "order_not_found");
    let latest = packer.read("order-batches").await;
    assert_eq!(latest["items"][0]["id"], json!(batch));
    let shipped = packer.read(&format!("orders/{}", ids[0])).await;
    assert_eq!(shipped["order"]["parcels"][0]["tracking"], json!("JD01"));
    let by = shipped["history"][1]["by"].as_str().unwrap();
    assert!(by.starts_with("staff:"), "{shipped}");

    let later = json!([{"id": ids[1], "tracking": "JD02", "parcel": 1}]);
    let work = json!({"action": "ship", "values": {"carrier": "DPD"}, "items": later});
    let told = finished(&begin(&work).await).await;
    assert_eq!(told["refused"], json!(0), "{told}");
    let corrected = packer.read(&format!("orders/{}", ids[1])).await;
    let parcels = &corrected["order"]["parcels"];
    assert_eq!(parcels.as_array().unwrap().len(), 1);
    assert_eq!(parcels[0]["tracking"], json!("JD02"));
    assert_eq!(parcels[0]["carrier"], json!("DPD"));
    let events = eventually("the new message", async || {
        let events = running.events().await;
        let is_tracked = |event: &Value| event["type"] == "orders.parcel-tracked.v1";
        events.into_iter().find(is_tracked)
    });
    validate(&events.await);

    let seller = as_staff(&orders, &[Permission::Orders]);
    seller
        .post("order-batches", &work)
        .new_key()
        .await
        .expect(403)
        .json();
}

#[tokio::test(flavor = "multi_thread")]
async fn guests_are_known_by_their_contact() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    running.receive("LAMP", "eu-1", 9).await;
    let buyers = [("ada@example.org", 2), ("bo@example.org", 1)];
    for (address, times) in buyers {
        for _ in 0..times {
            let shopper = guest_with(&orders, &[("LAMP", 1)]).await;
            let bought = shopper
                .checkout(json!({"contact": {"email": address}}))
                .new_key();
            bought.await.expect(201);
        }
    }
    let owner = as_owner(&orders);
    until("three orders", async || {
        count_orders(&owner, "days=1").await == 3
    })
    .await;
    let all = owner.read("buyers").await;
    let contacts: Vec<&Value> = all["items"]
        .as_array()
        .unwrap()
        .iter()
        .map(|buyer| &buyer["contact"]["email"])
        .collect();
    assert_eq!(contacts, ["bo@example.org", "ada@example.org"]);
    let ada = owner.read("buyers?q=ada@example.org").await;
    assert_eq!(ada["items"].as_array().unwrap().len(), 1);
    assert_eq!(ada["items"][0]["name"], "Ada");

    let packer = as_staff(&orders, &[Permission::Orders]);
    packer.get("buyers").await.expect(403).json();
}

#[tokio::test(flavor = "multi_thread")]
async fn the_backlog_has_neither_the_sales_of_a_drill_nor_orders_on_their_way() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    let owner = as_owner(&orders);
    // No checkout makes these sales, so PostgreSQL never gets them.
    let sell = async |sku: &str| {
        running.receive(sku, "eu-1", 1).await;
        let sale = json!({"id": Uuid::now_v7(), "lines": [{"sku": sku, "quantity": 1}]});
        let sale = serde_json::from_value(sale).unwrap();
        running.inventory.purchase(&context(), &sale).await.unwrap();
    };
    sell(&format!("{INVENTORY_TEST_PREFIX}1")).await;
    let began = Instant::now();
    sell("LAMP").await;
    let waiting = eventually("a backlog", async || {
        let waiting = owner.read("status").await["orders_to_record"].as_u64();
        waiting.filter(|waiting| *waiting > 0)
    })
    .await;
    assert_eq!(waiting, 1);
    assert!(began.elapsed() > Duration::from_millis(1_500));
}
