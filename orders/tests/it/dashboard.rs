//! The admin API for the dashboard: list of orders, notes, stock, and figures.

use reqwest::Method;
use serde_json::{Value, json};
use storefront_token::Permission;
use test_support::ServiceProcess;
use uuid::Uuid;

use super::{
    paying::{LONG_MS, Shop},
    running::{Running, Shopper, eventually, staff_token},
    schemas::validate,
};

struct Colleague<'a> {
    running: &'a Running,
    orders: &'a ServiceProcess,
    token: String,
}

impl<'a> Colleague<'a> {
    fn with(running: &'a Running, orders: &'a ServiceProcess, permissions: &[Permission]) -> Self {
        Self {
            running,
            orders,
            token: staff_token(permissions),
        }
    }

    async fn ask(&self, method: Method, path: &str, body: &Value) -> (u16, Value) {
        self.send(
            method,
            path,
            body,
            ("idempotency-key", &Uuid::new_v4().to_string()),
        )
        .await
    }

    async fn send(
        &self,
        method: Method,
        path: &str,
        body: &Value,
        (header, value): (&str, &str),
    ) -> (u16, Value) {
        let request = self
            .running
            .http
            .request(method, format!("{}/admin/v1/{path}", self.orders.url()))
            .bearer_auth(&self.token);
        let request = request.header(header, value);
        let answer = if body.is_null() {
            request.send()
        } else {
            request.json(body).send()
        }
        .await
        .unwrap();
        (answer.status().as_u16(), answer.json().await.unwrap())
    }

    async fn patch(&self, path: &str, version: &Value, body: &Value) -> (u16, Value) {
        self.send(
            Method::PATCH,
            path,
            body,
            ("if-match", &format!("\"{version}\"")),
        )
        .await
    }

    async fn get(&self, path: &str) -> Value {
        let (status, answer) = self.ask(Method::GET, path, &Value::Null).await;
        assert_eq!(status, 200, "{path}: {answer}");
        answer
    }

    async fn found(&self, query: &str) -> usize {
        self.get(&format!("orders?{query}")).await["items"]
            .as_array()
            .unwrap()
            .len()
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn staff_find_orders_and_a_packer_sees_no_amounts() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    running.receive("LAMP", "eu-1", 9).await;
    running.receive("MUG", "eu-1", 9).await;
    let first = Shopper::guest(&running, &orders)
        .buy(&[("LAMP", 2), ("MUG", 1)])
        .await;
    let second = Shopper::guest(&running, &orders).buy(&[("MUG", 1)]).await;
    let owner = Colleague::with(&running, &orders, Permission::ALL);

    let newest = owner.get("orders?sort=-placed_at&limit=1").await;
    assert_eq!(newest["items"][0]["id"], json!(second));
    assert_eq!(newest["items"][0]["name"], json!("Ada"));
    let next = newest["next_cursor"].as_str().unwrap();
    let rest = owner
        .get(&format!("orders?sort=-placed_at&limit=1&cursor={next}"))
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
        assert_eq!(owner.found(&query).await, expected, "{query}");
    }

    let packer = Colleague::with(&running, &orders, &[Permission::Orders, Permission::Ship]);
    let listed = packer.get("orders").await;
    assert_eq!(listed["items"][0]["total"], Value::Null);
    assert_eq!(listed["items"][0]["city"], json!("Berlin"));
    let parcel = json!({"carrier": "DHL"});
    let (status, shipped) = packer
        .ask(Method::POST, &format!("orders/{first}/ship"), &parcel)
        .await;
    assert_eq!(status, 200, "{shipped}");
    assert_eq!(shipped["order"]["status"], json!("shipped"), "{shipped}");
    for hidden in ["total", "tax", "shipping", "refunds"] {
        assert_eq!(shipped["order"][hidden], Value::Null, "{hidden}");
    }
    assert_eq!(shipped["order"]["lines"][0]["unit_price"], Value::Null);
    for path in [
        "sales?from=2026-01-01T00:00:00Z&to=2026-01-02T00:00:00Z",
        "payments?state=failed",
    ] {
        assert_eq!(
            packer.ask(Method::GET, path, &Value::Null).await.0,
            403,
            "{path}"
        );
    }

    let (_, noted) = packer
        .ask(
            Method::POST,
            &format!("orders/{first}/notes"),
            &json!({"text": "Shelf B4"}),
        )
        .await;
    assert_eq!(noted["notes"][0]["text"], "Shelf B4");
    owner
        .ask(
            Method::POST,
            &format!("orders/{first}/refund"),
            &json!({"lines": [{"sku": "LAMP", "quantity": 1}]}),
        )
        .await;
    let tasks = owner.get("tasks").await;
    assert_eq!(tasks["to_ship"], json!(1));
    assert_eq!(tasks["returns"], json!(0));
    let regions = &owner.get("status").await["regions"];
    assert!(regions[0]["round_trip_ms"].is_u64(), "{regions}");
    assert_eq!(regions[0]["is_leader"], json!(true));
    assert_eq!(regions[0]["entries_behind"], json!(0));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_changed_stock_names_the_colleague() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    let packer = Colleague::with(&running, &orders, &[Permission::Stock]);
    let change = async |path: &str, body: Value| {
        packer
            .ask(Method::POST, &format!("stock/{path}"), &body)
            .await
    };
    let arrived = json!({"sku": "LAMP", "location": "eu-1", "quantity": 5, "reason": "PO-7"});
    assert_eq!(change("receive", arrived.clone()).await.0, 200);
    assert_eq!(
        change(
            "move",
            json!({"sku": "LAMP", "location": "eu-1", "to": "us-1", "quantity": 2})
        )
        .await
        .0,
        200
    );
    let (status, problem) = change(
        "move",
        json!({"sku": "LAMP", "location": "eu-1", "to": "us-1", "quantity": 9}),
    )
    .await;
    assert_eq!(status, 409, "{problem}");
    let misspelt = json!({"sku": "LAMP", "location": "eu1", "quantity": 5});
    let (status, question) = change("receive", misspelt).await;
    assert_eq!(status, 400, "{question}");
    assert_eq!(question["like"], json!(["eu-1"]));
    assert_eq!(question["confirm"], "is_new");
    let unknown =
        json!({"sku": "LAMP", "location": "eu-1", "to": "shelf", "quantity": 1, "is_new": false});
    let (status, question) = change("move", unknown).await;
    assert_eq!(status, 400, "{question}");
    assert_eq!(question["invalid_params"][0]["name"], "to");
    let known = &packer.get("stock").await["locations"];
    assert_eq!(*known, json!(["eu-1", "us-1"]));
    let stale = json!({"sku": "LAMP", "location": "eu-1", "on_hand": 1, "expected": 5});
    assert_eq!(
        change("count", stale).await.0,
        409,
        "somebody took units during the count"
    );
    let counted =
        json!({"sku": "LAMP", "location": "eu-1", "on_hand": 2, "expected": 3, "reason": "Broken"});
    assert_eq!(change("count", counted).await.0, 200);
    assert_eq!(
        running.on_hand("LAMP").await,
        [("eu-1".to_owned(), 2), ("us-1".to_owned(), 2)]
    );

    let order = Shopper::guest(&running, &orders).buy(&[("LAMP", 1)]).await;
    let newest = packer.get("stock/LAMP/history?limit=2").await;
    let rest = packer
        .get(&format!(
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
        packer.get("stock?low=true").await["items"]
            .as_array()
            .unwrap()
            .len()
    };
    assert_eq!(
        packer
            .ask(Method::PATCH, "stock/LAMP", &json!({"reorder_point": 3}))
            .await
            .1["reorder_point"],
        3
    );
    assert_eq!(low().await, 0, "three lamps are left");
    Shopper::guest(&running, &orders).buy(&[("LAMP", 1)]).await;
    eventually("a warning", async || (low().await == 1).then_some(())).await;
    assert_eq!(
        Colleague::with(&running, &orders, Permission::ALL)
            .get("tasks")
            .await["low_stock"],
        1
    );
    let counts = json!({"location": "eu-1", "on_hand": {"LAMP": 7, "VASE": 0, "POT": 4}, "reason": "Import"});
    let (status, answer) = change("counts", counts).await;
    assert_eq!(status, 200, "{answer}");
    assert_eq!(answer["counted"], 3);
    assert_eq!(answer["warning_messages"][0]["params"]["units"], 2);
    assert_eq!(running.on_hand("LAMP").await[0].1, 7);
    assert_eq!(running.on_hand("POT").await[0].1, 4);
    let last = packer.get("stock/LAMP/history?limit=1").await;
    assert!(
        last["items"][0]["by"].is_string() && last["items"][0]["reason"] == "Import",
        "{last}"
    );
    // Somebody typed both numbers beside older ones. The lamp has the wanted number already.
    let late = json!({"location": "eu-1", "on_hand": {"LAMP": 7, "POT": 9}, "expected": {"LAMP": 6, "POT": 3}});
    let (status, problem) = change("counts", late).await;
    assert_eq!(status, 422, "{problem}");
    let refused = problem["invalid_params"].as_array().unwrap();
    assert_eq!(refused.len(), 1, "{problem}");
    assert_eq!(refused[0]["name"], "on_hand.POT");
    assert_eq!(running.on_hand("POT").await[0].1, 4);
    let visitor = Colleague::with(&running, &orders, &[Permission::Orders]);
    assert_eq!(
        visitor.ask(Method::POST, "stock/receive", &arrived).await.0,
        403
    );

    let misspelt = json!({"sku": "LMAP", "location": "eu-1", "quantity": 1});
    let (status, answer) = change("receive", misspelt).await;
    assert_eq!(status, 200, "its product may come later: {answer}");
    let warning = answer["warnings"][0].as_str().unwrap();
    assert!(warning.contains("\"LMAP\""), "{warning}");
    let (_, answer) = change("receive", arrived).await;
    assert_eq!(answer["warnings"], Value::Null);
}

#[tokio::test(flavor = "multi_thread")]
async fn staff_take_an_order_by_phone_and_correct_it() {
    // Shoppers of this shop pay by card.
    let (shop, orders) = Shop::open(3, LONG_MS).await;
    let seller = Colleague::with(
        &shop.running,
        &orders,
        &[Permission::Orders, Permission::Sell, Permission::Sales],
    );
    let address = json!({"name": "Ada", "line1": "1 Main St", "city": "Berlin", "postal_code": "10115", "country": "DE"});
    let lines = json!([{"sku": "LAMP", "quantity": 2}]);
    let order = json!({"delivery_address": address, "contact": {"email": "ada@example.org"}, "lines": lines});
    let mut question = order.clone();
    question["only_price"] = json!(true);
    let price = eventually("a price", async || {
        let (status, price) = seller.ask(Method::POST, "orders", &question).await;
        (status == 200).then_some(price)
    });
    assert_eq!(price.await["to_pay"]["amount"], 4_000);
    let (first, again) = tokio::join!(
        seller.send(
            Method::POST,
            "orders",
            &order,
            ("idempotency-key", "call-1")
        ),
        seller.send(
            Method::POST,
            "orders",
            &order,
            ("idempotency-key", "call-1")
        ),
    );
    assert_eq!(first.0, 201, "{} {}", first.1, again.1);
    assert_eq!(again.0, 201, "{} {}", first.1, again.1);
    assert_eq!(first.1["id"], again.1["id"], "{} {}", first.1, again.1);
    assert_eq!(
        seller.ask(Method::POST, "orders", &order).await.0,
        409,
        "one lamp is left"
    );
    assert_eq!(shop.running.on_hand("LAMP").await, [("eu-1".to_owned(), 1)]);

    let path = format!("orders/{}", first.1["id"].as_str().unwrap());
    let placed = seller.get(&path).await;
    assert_eq!(placed["is_paid"], json!(false));
    assert_eq!(placed["allowed"][0], json!("pay"));
    assert_eq!(placed["notes"][0]["text"], "Took this order by phone.");
    let owner = Colleague::with(&shop.running, &orders, Permission::ALL);
    let pay = format!("{path}/pay");
    let (status, paid) = owner.ask(Method::POST, &pay, &json!({})).await;
    assert_eq!(status, 200, "{paid}");
    let placed = seller.get(&path).await;
    let invoice = async || {
        let request = shop.running.http.get(format!(
            "{}/admin/v1/{path}/documents/invoice",
            orders.url()
        ));
        request
            .bearer_auth(&seller.token)
            .send()
            .await
            .unwrap()
            .text()
            .await
            .unwrap()
    };
    assert!(invoice().await.contains("Berlin"));

    let correct = json!({"delivery_address": {"city": "Potsdam"}, "contact": {"email": null, "phone_number": "+49 331 123456"}});
    let (status, corrected) = seller.patch(&path, &placed["version"], &correct).await;
    assert_eq!(status, 200, "{corrected}");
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
        assert_eq!(seller.found(&format!("q={query}")).await, 1, "{said}");
    }
    for other in ["lam", "0331%20123457", "eve%200331%20123456"] {
        assert_eq!(seller.found(&format!("q={other}")).await, 0, "{other}");
    }
    assert!(
        invoice().await.contains("Berlin"),
        "an invoice never changes"
    );
    let (status, conflict) = seller
        .patch(&path, &placed["version"], &json!({"tags": ["gift"]}))
        .await;
    assert_eq!(status, 412);
    assert_eq!(conflict["version"], corrected["version"]);
    let within = |region: &str| json!({"delivery_address": {"region": region}});
    let (status, question) = seller
        .patch(&path, &corrected["version"], &within("Brandenbrug"))
        .await;
    assert_eq!(status, 400);
    assert!(question.to_string().contains("Did you mean Brandenburg?"));
    let (status, corrected) = seller
        .patch(&path, &corrected["version"], &within("Brandenburg"))
        .await;
    assert_eq!(status, 200, "{corrected}");
    let abroad = json!({"delivery_address": {"country": "FR"}});
    assert_eq!(
        seller.patch(&path, &corrected["version"], &abroad).await.0,
        400,
        "the tax would change"
    );

    let packer = Colleague::with(&shop.running, &orders, &[Permission::Orders]);
    assert_eq!(
        packer
            .patch(&path, &corrected["version"], &json!({"contact": null}))
            .await
            .0,
        403
    );
    assert_eq!(
        packer
            .patch(
                &path,
                &corrected["version"],
                &json!({"tags": ["gift", "express"]})
            )
            .await
            .1["tags"],
        json!(["express", "gift"])
    );
    assert_eq!(packer.found("tag=gift").await, 1);
    assert_eq!(packer.found("tag=gif").await, 0);
    let marketing = Colleague::with(&shop.running, &orders, &[Permission::Discounts]);
    let cart = json!({"currency": "USD", "order": placed["order"]["number"]});
    assert_eq!(
        marketing.ask(Method::POST, "quotes", &cart).await.1["saved"]["total"],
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
        items.push(json!({"id": Shopper::guest(&running, &orders).buy(&[("LAMP", 1)]).await}));
    }
    let packer = Colleague::with(&running, &orders, &[Permission::Orders, Permission::Ship]);
    let change = async |colleague: &Colleague<'_>, action: &str, items: &[Value], values: Value| {
        let batch = json!({"action": action, "items": items, "values": values});
        let (status, answer) = colleague.ask(Method::POST, "orders/batch", &batch).await;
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
    assert_eq!(packer.found("tag=gift&status=placed").await, 3);
    assert_eq!(
        change(&packer, "tag", &items[1..2], json!({"remove": ["gift"]})).await,
        (200, vec![200])
    );
    assert_eq!(packer.found("tag=gift").await, 2);
    assert_eq!(
        change(&packer, "ship", &items[1..3], json!({"carrier": "DHL"})).await,
        (200, vec![200, 200])
    );
    assert_eq!(
        change(&packer, "cancel", &items[3..], json!({})).await.0,
        403
    );
    let owner = Colleague::with(&running, &orders, Permission::ALL);
    assert_eq!(
        change(&owner, "cancel", &items[2..], json!({"reason": "Fire"})).await,
        (200, vec![409, 200])
    );

    let notes = format!("orders/{}/notes", items[1]["id"].as_str().unwrap());
    assert_eq!(
        packer
            .ask(Method::POST, &notes, &json!({"text": "Shelf B4"}))
            .await
            .1["notes"][0]["number"],
        1
    );
    let copied = json!({"text": "Shelf\u{0} B5\r\nleft"});
    let (status, order) = packer.ask(Method::POST, &notes, &copied).await;
    assert_eq!(status, 200, "{order}");
    assert_eq!(order["notes"][1]["text"], "Shelf B5\nleft");
    packer
        .ask(Method::DELETE, &format!("{notes}/2"), &Value::Null)
        .await;
    let (status, order) = packer
        .ask(Method::DELETE, &format!("{notes}/1"), &Value::Null)
        .await;
    assert_eq!(status, 200);
    assert_eq!(order["notes"], json!([]));
}

#[tokio::test(flavor = "multi_thread")]
async fn work_on_many_orders_continues_without_the_browser() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    running.receive("LAMP", "eu-1", 9).await;
    let mut ids = Vec::new();
    for _ in 0..3 {
        ids.push(Shopper::guest(&running, &orders).buy(&[("LAMP", 1)]).await);
    }
    let packer = Colleague::with(&running, &orders, &[Permission::Orders, Permission::Ship]);
    let places = packer.get(&format!("orders/{}/places", ids[0])).await;
    assert_eq!(
        places,
        json!([{"sku": "LAMP", "title": "Lamp", "quantity": 1, "location": "eu-1"}])
    );
    let rest = packer
        .get(&format!("orders?sort=placed_at&after={}", ids[1]))
        .await;
    assert_eq!(rest["items"].as_array().unwrap().len(), 1);
    assert_eq!(rest["items"][0]["id"], json!(ids[2]));

    let unknown = Uuid::new_v4();
    let items = json!([{"id": ids[0], "tracking": "JD01"}, {"id": ids[1]}, {"id": unknown}]);
    let work = json!({"action": "ship", "values": {"carrier": "DHL"}, "items": items});
    let begin = async |work: &Value| {
        let key = ("idempotency-key", "monday");
        let begun = packer.send(Method::POST, "order-batches", work, key).await;
        assert_eq!(begun.0, 202, "{}", begun.1);
        begun.1["id"].as_str().unwrap().to_owned()
    };
    let batch = begin(&work).await;
    assert_eq!(
        begin(&work).await,
        batch,
        "a repeated request is the same work"
    );
    let finished = async |batch: &str| {
        eventually("the end of the work", async || {
            let told = packer.get(&format!("order-batches/{batch}")).await;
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
    let latest = packer.get("order-batches").await;
    assert_eq!(latest["items"][0]["id"], json!(batch));
    let shipped = packer.get(&format!("orders/{}", ids[0])).await;
    assert_eq!(shipped["order"]["parcels"][0]["tracking"], json!("JD01"));
    let by = shipped["history"][1]["by"].as_str().unwrap();
    assert!(by.starts_with("staff:"), "{shipped}");

    let later = json!([{"id": ids[1], "tracking": "JD02", "parcel": 1}]);
    let work = json!({"action": "ship", "values": {"carrier": "DPD"}, "items": later});
    let told = finished(&begin(&work).await).await;
    assert_eq!(told["refused"], json!(0), "{told}");
    let corrected = packer.get(&format!("orders/{}", ids[1])).await;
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

    let seller = Colleague::with(&running, &orders, &[Permission::Orders]);
    assert_eq!(
        seller.ask(Method::POST, "order-batches", &work).await.0,
        403
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn guests_are_known_by_their_contact() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    running.receive("LAMP", "eu-1", 9).await;
    let buyers = [("ada@example.org", 2), ("bo@example.org", 1)];
    for (address, times) in buyers {
        for _ in 0..times {
            let shopper = Shopper::guest(&running, &orders);
            shopper.fill(&[("LAMP", 1)]).await;
            let bought = shopper
                .checkout(json!({"contact": {"email": address}}))
                .header("idempotency-key", Uuid::new_v4().to_string());
            assert_eq!(bought.send().await.unwrap().status(), 201);
        }
    }
    let owner = Colleague::with(&running, &orders, Permission::ALL);
    let found = eventually("three orders", async || {
        let all = owner.found("days=1").await;
        (all == 3).then_some(())
    });
    found.await;
    let all = owner.get("buyers").await;
    let contacts: Vec<&Value> = all["items"]
        .as_array()
        .unwrap()
        .iter()
        .map(|buyer| &buyer["contact"]["email"])
        .collect();
    assert_eq!(contacts, ["bo@example.org", "ada@example.org"]);
    let ada = owner.get("buyers?q=ada@example.org").await;
    assert_eq!(ada["items"].as_array().unwrap().len(), 1);
    assert_eq!(ada["items"][0]["name"], "Ada");

    let packer = Colleague::with(&running, &orders, &[Permission::Orders]);
    let (status, _) = packer.ask(Method::GET, "buyers", &Value::Null).await;
    assert_eq!(status, 403);
}
