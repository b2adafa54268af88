//! An order from its checkout to its return, as shopper and operators see it.

use serde_json::{Value, json};
use test_support::{Shopper, Staff, eventually};
use uuid::Uuid;

use super::{
    requests::{act, ask_for},
    running::{Running, as_owner, new_guest},
    schemas::validate,
};

/// Waits until all effects of an order are done.
pub(crate) async fn at_rest(staff: &Staff, id: &str) -> Value {
    eventually("the order's effects", async || {
        let told = staff.get(&format!("orders/{id}")).await.json();
        let is_done = told["effects"]
            .as_array()?
            .iter()
            .all(|effect| effect["is_done"] == true);
        is_done.then_some(told)
    })
    .await
}

async fn shipped_in_parts(staff: &Staff, id: &str) {
    let parcel =
        json!({"carrier": "DHL", "tracking": "JD01", "lines": [{"sku": "LAMP", "quantity": 2}]});
    let back = json!({"lines": [{"sku": "LAMP", "quantity": 1, "restock": true}]});
    let problem = act(staff, id, "return", back)
        .key("r-0")
        .await
        .expect(409)
        .json();
    assert!(
        problem["detail"]
            .as_str()
            .unwrap()
            .contains("possible: pay, allocate, cancel")
    );
    let told = act(staff, id, "pay", json!({"reference": "bank 7"}))
        .await
        .expect(200)
        .json();
    assert_eq!(told["order"]["status"], json!("paid"));
    let told = act(staff, id, "allocate", json!({})).await.json();
    assert_eq!(told["order"]["status"], "allocated");
    let (status, _) = act(staff, id, "ship", &parcel).await.parts();
    assert_eq!(status, 400, "a parcel needs a key");
    for _ in 0..2 {
        let told = act(staff, id, "ship", &parcel)
            .key("p-1")
            .await
            .expect(200)
            .json();
        assert_eq!(told["order"]["status"], json!("partly_shipped"));
        assert_eq!(
            told["order"]["parcels"].as_array().unwrap().len(),
            1,
            "the same key is the same parcel"
        );
    }
    let other = json!({"carrier": "UPS"});
    act(staff, id, "ship", &other)
        .key("p-1")
        .await
        .expect(422)
        .json();
    let too_many = json!({"carrier": "UPS", "lines": [{"sku": "LAMP", "quantity": 2}]});
    let problem = act(staff, id, "ship", too_many)
        .key("p-2")
        .await
        .expect(409)
        .json();
    assert_eq!(
        problem["lines"][0],
        json!({"sku": "LAMP", "requested": 2, "possible": 1})
    );
    // The remaining units.
    let told = act(staff, id, "ship", other).key("p-3").await.json();
    assert_eq!(told["order"]["status"], json!("shipped"));
    assert_eq!(told["allowed"], json!(["deliver", "return", "refund"]));
    assert_eq!(
        told["order"]["parcels"][1]["lines"],
        json!([{"sku": "LAMP", "quantity": 1}, {"sku": "MUG", "quantity": 2}])
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn what_was_not_shipped_can_be_called_off() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    let shopper = new_guest(&orders);
    let staff = as_owner(&orders);
    running.receive("LAMP", "eu-1", 3).await;
    running.receive("MUG", "eu-1", 2).await;
    let id = shopper.buy(&[("LAMP", 3), ("MUG", 2)]).await;
    act(&staff, &id, "allocate", json!({})).await;
    let parcel = json!({"carrier": "DHL", "lines": [{"sku": "LAMP", "quantity": 1}]});
    act(&staff, &id, "ship", parcel).key("p").await;
    for _ in 0..2 {
        let answer = ask_for(&shopper, &id, "cancel", json!({"reason": "too slow"})).await;
        assert_eq!(answer.status, 200);
        let told: Value = answer.json();
        assert_eq!(told["status"], json!("shipped"));
        assert_eq!(told["lines"][0]["cancelled"], json!(2));
        assert_eq!(told["lines"][1]["cancelled"], json!(2));
    }
    let told = at_rest(&staff, &id).await;
    assert_eq!(
        told["allowed"],
        json!(["pay", "deliver", "return", "refund"])
    );
    assert_eq!(told["history"].as_array().unwrap().len(), 4);
    assert_eq!(
        told["order"]["refunds"],
        json!([{"amount": {"amount": 5_000, "currency": "USD"}, "state": "nothing_taken"}])
    );
    assert_eq!(running.on_hand("LAMP").await, vec![("eu-1".to_owned(), 2)]);
    assert_eq!(running.on_hand("MUG").await, vec![("eu-1".to_owned(), 2)]);
    let events = running.until_events(4).await;
    events.iter().for_each(validate);
    assert_eq!(events[3]["type"], json!("orders.order-partly-cancelled.v1"));
    assert_eq!(events[3]["data"]["reason"], json!("too slow"));
}

async fn returned_in_parts(staff: &Staff, id: &str) {
    for (parcel, after) in [(2, "shipped"), (1, "delivered"), (1, "delivered")] {
        let told = act(staff, id, &format!("parcels/{parcel}/deliver"), json!({}))
            .await
            .json();
        assert_eq!(told["order"]["status"], after);
    }
    act(staff, id, "parcels/3/deliver", json!({}))
        .await
        .expect(404)
        .json();
    let back =
        json!({"lines": [{"sku": "LAMP", "quantity": 2, "restock": true}], "reason": "too bright"});
    for _ in 0..2 {
        let told = act(staff, id, "return", &back).key("r-1").await.json();
        assert_eq!(told["order"]["status"], "partly_returned");
    }
    let problem = act(staff, id, "return", back)
        .key("r-2")
        .await
        .expect(409)
        .json();
    assert_eq!(problem["lines"][0]["possible"], json!(1));
    let rest = json!({"lines": [{"sku": "LAMP", "quantity": 1, "restock": false}, {"sku": "MUG", "quantity": 2, "restock": true, "location": "us-1"}]});
    let told = act(staff, id, "return", rest).key("r-3").await.json();
    assert_eq!(told["order"]["status"], json!("returned"));
    assert_eq!(told["allowed"], json!(["pay-back"]));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_order_lives_from_its_checkout_to_its_return() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    let shopper = new_guest(&orders);
    let staff = as_owner(&orders);
    running.receive("LAMP", "eu-1", 10).await;
    running.receive("MUG", "eu-1", 10).await;
    running.receive("SHADE", "us-1", 1).await;
    let id = shopper.buy(&[("LAMP", 3), ("MUG", 2)]).await;
    assert_eq!(
        staff.read("orders?status=placed").await["items"][0]["id"],
        id.as_str()
    );
    shipped_in_parts(&staff, &id).await;
    returned_in_parts(&staff, &id).await;
    at_rest(&staff, &id).await;
    assert_eq!(running.on_hand("LAMP").await, [("eu-1".to_owned(), 9)]);
    assert_eq!(
        running.on_hand("MUG").await,
        [("eu-1".to_owned(), 8), ("us-1".to_owned(), 2)]
    );

    let told = staff.read(&format!("orders/{id}")).await;
    let history = told["history"].as_array().unwrap();
    let by: Vec<_> = history
        .iter()
        .map(|entry| entry["by"].as_str().unwrap())
        .collect();
    assert_eq!(history.len(), 9);
    assert_eq!(by[0], "shopper");
    assert_eq!(by[3].split(':').next().unwrap(), "staff");
    assert_eq!(history[7]["reason"], json!("too bright"));
    let seen = shopper.read(&format!("/v1/orders/{id}")).await;
    assert_eq!(seen["status"], json!("returned"));
    assert_eq!(seen["parcels"][0]["tracking"], json!("JD01"));
    let refunds: Vec<_> = seen["refunds"]
        .as_array()
        .unwrap()
        .iter()
        .map(|refund| {
            (
                refund["amount"]["amount"].as_i64().unwrap(),
                refund["state"].clone(),
            )
        })
        .collect();
    assert_eq!(
        refunds,
        [(4_000, json!("by_hand")), (3_000, json!("by_hand"))]
    );
    assert_eq!(
        shopper.read("/v1/orders").await["items"][0]["status"],
        "returned"
    );
    assert_eq!(staff.read("orders?status=placed").await["items"], json!([]));

    let events = running.until_events(9).await;
    events.iter().for_each(validate);
    let told: Vec<_> = events
        .iter()
        .map(|event| {
            event["type"]
                .as_str()
                .unwrap()
                .trim_start_matches("orders.order-")
        })
        .collect();
    let expected = [
        "placed",
        "paid",
        "allocated",
        "shipped",
        "shipped",
        "delivered",
        "delivered",
        "returned",
        "returned",
    ];
    assert_eq!(told, expected.map(|kind| format!("{kind}.v1")));
    let sequences: Vec<_> = events
        .iter()
        .map(|event| event["sequence"].as_str().unwrap().parse::<u32>().unwrap())
        .collect();
    assert_eq!(sequences, [1, 2, 3, 4, 5, 6, 7, 8, 9]);
}

#[tokio::test(flavor = "multi_thread")]
async fn of_commands_that_race_as_many_succeed_as_there_are_units() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    let shopper = new_guest(&orders);
    let staff = as_owner(&orders);
    running.receive("LAMP", "eu-1", 100).await;
    let id = shopper.buy(&[("LAMP", 5)]).await;
    act(&staff, &id, "allocate", json!({})).await;
    let parcel = json!({"carrier": "DHL", "lines": [{"sku": "LAMP", "quantity": 2}]});
    let keys: Vec<String> = (0..6).map(|_| Uuid::new_v4().to_string()).collect();
    let sent = futures_util::future::join_all(
        keys.iter()
            .map(async |key| act(&staff, &id, "ship", &parcel).key(key).await.parts()),
    )
    .await;
    let statuses: Vec<u16> = sent.iter().map(|(status, _)| *status).collect();
    assert_eq!(
        statuses.iter().filter(|status| **status == 200).count(),
        2,
        "{statuses:?}"
    );
    assert!(
        statuses.iter().all(|status| [200, 409].contains(status)),
        "{statuses:?}"
    );

    // If a cancellation and a parcel come at the same time, only one of them succeeds.
    for _ in 0..5 {
        let id = shopper_buys_again(&shopper).await;
        act(&staff, &id, "allocate", json!({})).await;
        let (cancelled, shipped) = tokio::join!(
            ask_for(&shopper, &id, "cancel", json!({})),
            act(&staff, &id, "ship", json!({"carrier": "DHL"})).key("s"),
        );
        let mut both = [cancelled.status, shipped.parts().0];
        both.sort_unstable();
        assert_eq!(both, [200, 409]);
    }
}

async fn shopper_buys_again(shopper: &Shopper) -> String {
    shopper
        .post("/v1/cart/remove", json!({"sku": "LAMP"}))
        .await;
    shopper.buy(&[("LAMP", 1)]).await
}

#[tokio::test(flavor = "multi_thread")]
async fn operators_are_asked_for_their_token_and_told_what_is_wrong() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    let staff = as_owner(&orders);
    let bare = staff.with_token("").get("orders?status=placed").await;
    assert_eq!(bare.status, 401);
    assert_eq!(bare.header("www-authenticate"), "Bearer");
    staff
        .get("orders?status=placed")
        .token("operators-token-of-the-testS")
        .await
        .expect(401);
    for (path, name) in [
        ("?status=eaten", "status"),
        ("?status=accepted", "status"),
        ("?status=placed&limit=0", "limit"),
        ("?status=placed&cursor=x", "cursor"),
        ("/x", "id"),
    ] {
        assert_eq!(
            staff.get(&format!("orders{path}")).await.json()["invalid_params"][0]["name"],
            name,
            "{path}"
        );
    }
    let nobody = Uuid::new_v4().to_string();
    act(&staff, &nobody, "cancel", json!({}))
        .await
        .expect(404)
        .json();
    for (body, name) in [
        (json!({"carrier": " "}), "carrier"),
        (
            json!({"carrier": "DHL", "tracking": "x".repeat(101)}),
            "tracking",
        ),
        (
            json!({"carrier": "DHL", "lines": [{"sku": "LAMP", "quantity": 0}]}),
            "lines[0].quantity",
        ),
        (
            json!({"carrier": "DHL", "reason": "x".repeat(501)}),
            "reason",
        ),
    ] {
        let problem = act(&staff, &nobody, "ship", body)
            .key("k")
            .await
            .expect(400)
            .json();
        assert_eq!(problem["invalid_params"][0]["name"], json!(name));
    }
}
