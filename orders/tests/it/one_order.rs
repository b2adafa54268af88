//! A cart becomes one order, whatever happens to the responses.

use serde_json::{Value, json};
use test_support::{Shopper, TestRedis, address, eventually, until};

use super::{
    paying::problem,
    quotes::{buy, quote},
    running::{Running, as_owner, guest_with, new_guest},
};

/// Units of each line.
fn units(cart: &Value) -> Vec<(String, u64)> {
    let line = |line: &Value| {
        (
            line["sku"].as_str().unwrap().to_owned(),
            line["quantity"].as_u64().unwrap(),
        )
    };
    cart["lines"].as_array().unwrap().iter().map(line).collect()
}

async fn sold(running: &Running, sku: &str) -> u64 {
    100 - running.stock(sku).await.on_hand()
}

#[tokio::test(flavor = "multi_thread")]
async fn two_tabs_another_key_and_a_repetition_lead_to_the_same_order() {
    let (running, orders) = Running::with_stock().await;
    let shopper = guest_with(&orders, &[("LAMP", 2)]).await;
    let id = shopper.cart().await["id"].clone();
    let buy = |key: &str| shopper.checkout(json!({"cart_id": id})).key(key);
    let tabs = tokio::join!(buy("one"), buy("two"), buy("one"));
    let order = tabs.0.json();
    for tab in [tabs.0, tabs.1, tabs.2] {
        assert!([201, 202].contains(&tab.status), "{tab}");
        assert_eq!(tab.json()["id"], order["id"]);
    }
    // Another tab adds something before the browser repeats a lost request.
    shopper.fill(&[("MUG", 1)]).await;
    for request in [
        buy("one"),
        buy("three"),
        shopper.checkout(json!({})).key("one"),
    ] {
        assert_eq!(request.await.json()["id"], order["id"]);
    }
    assert_eq!(sold(&running, "LAMP").await, 2);
    assert_eq!(sold(&running, "MUG").await, 0);
    assert_eq!(units(&shopper.cart().await), [("MUG".to_owned(), 1)]);
    let unnamed = shopper.checkout(json!({})).await.parts();
    assert_eq!(problem(&unnamed), (400, "missing-idempotency-key"));
    let reused = shopper
        .checkout(json!({"cart_id": shopper.cart().await["id"]}))
        .key("one")
        .await
        .parts();
    assert_eq!(problem(&reused), (422, "idempotency-key-reused"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reload_after_a_crash_finds_the_order_and_keeps_new_lines() {
    let running = Running::start().await;
    running.receive("LAMP", "eu-1", 100).await;
    running.receive("MUG", "eu-1", 100).await;
    let mut dying = running
        .orders(Some("after-purchase"), &["--reconcile-after-ms", "3600000"])
        .await;
    let shopper = guest_with(&dying, &[("LAMP", 2)]).await;
    assert!(
        shopper
            .checkout(json!({}))
            .key("k")
            .try_send()
            .await
            .is_err()
    );
    dying.crashed().await;

    // The shopper reloads the page, adds a line and presses the button again.
    let orders = running
        .orders(None, &["--reconcile-after-ms", "3600000"])
        .await;
    let shopper = shopper.at(orders.http);
    shopper.fill(&[("MUG", 1)]).await;
    let shown = shopper.cart().await;
    assert_eq!(
        units(&shown),
        [("MUG".to_owned(), 1)],
        "a look at the cart finds the order"
    );
    let history = eventually("the order", async || {
        let first = shopper.checkout(json!({})).key("k").await.parts();
        (first.0 == 201 || first.0 == 202).then_some(first.1)
    });
    let first = history.await;
    assert_eq!(first["lines"][0]["quantity"], 2);
    let second = shopper
        .checkout(json!({"cart_id": shown["id"]}))
        .await
        .parts();
    assert_eq!(second.0, 201);
    assert_eq!(second.1["lines"][0]["sku"].clone(), json!("MUG"));
    assert_ne!(second.1["id"], first["id"]);
    assert_eq!(sold(&running, "LAMP").await, 2);
    assert_eq!(sold(&running, "MUG").await, 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refused_cart_can_be_bought_with_fewer_lines_or_after_new_stock() {
    let (running, orders) = Running::with_stock().await;
    let shopper = guest_with(&orders, &[("LAMP", 101), ("MUG", 1)]).await;
    let first = shopper.cart().await["id"].clone();
    let refused = shopper.checkout(json!({"cart_id": first})).await.parts();
    assert_eq!(problem(&refused), (409, "insufficient-stock"));
    assert_eq!(refused.1["lines"][0]["available"], json!(100));
    assert_eq!(
        shopper.checkout(json!({"cart_id": first})).await.parts(),
        refused,
        "a repetition gets the same response"
    );
    let update = shopper.post("/v1/cart/update", json!({"sku": "LAMP", "quantity": 1}));
    let changed = update.await.json();
    shopper
        .checkout(json!({"cart_id": changed["id"]}))
        .await
        .expect(201);
    assert_eq!(sold(&running, "LAMP").await, 1);

    shopper.fill(&[("LAMP", 100)]).await;
    assert_eq!(
        problem(&shopper.check_out().await),
        (409, "insufficient-stock")
    );
    running.receive("LAMP", "eu-1", 1).await;
    assert_eq!(shopper.check_out().await.0, 201);
    assert_eq!(running.stock("LAMP").await.on_hand(), 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn two_instances_of_a_region_see_the_changes_of_each_other() {
    let (running, orders) = Running::with_stock().await;
    let second = running.orders(None, &[]).await;
    let here = new_guest(&orders);
    let there = here.at(second.http);
    let set_mugs = async |shopper: &Shopper, quantity: u32| {
        let body = json!({"sku": "MUG", "quantity": quantity});
        shopper.post("/v1/cart/update", &body).await.expect(200);
    };
    here.fill(&[("LAMP", 1)]).await;
    there.fill(&[("MUG", 1)]).await;
    // The cart that this instance wrote last has no such line.
    set_mugs(&here, 2).await;
    set_mugs(&there, 5).await;
    // That cart has two mugs already.
    set_mugs(&here, 2).await;
    there.fill(&[("LAMP", 2)]).await;
    assert_eq!(here.check_out().await.0, 201);
    assert_eq!(sold(&running, "LAMP").await, 3);
    assert_eq!(sold(&running, "MUG").await, 2);
    there.fill(&[("MUG", 1)]).await;
    assert_eq!(units(&here.cart().await), [("MUG".to_owned(), 1)]);
}

#[tokio::test(flavor = "multi_thread")]
async fn two_regions_sell_one_cart_once() {
    let (running, home) = Running::with_stock().await;
    let folder = tempfile::tempdir().unwrap();
    let redis = TestRedis::start(folder.path());
    let far = running.orders_in("us", &redis.url(), None, &[]).await;
    let shopper = new_guest(&home);
    let away = shopper.at(far.http);
    shopper.fill(&[("LAMP", 1)]).await;
    let id = shopper.cart().await["id"].clone();
    until("the cart in the other region", async || {
        away.get("/v1/cart").await.json()["id"] == id
    })
    .await;
    let quote = quote(&shopper, "DE").await;
    let (one, two) = tokio::join!(buy(&shopper, &quote), buy(&away, &quote));
    assert!(
        [201, 202].contains(&one.0) && [201, 202].contains(&two.0),
        "{one:?} {two:?}"
    );
    assert_eq!(one.1["id"], two.1["id"]);
    assert_eq!(sold(&running, "LAMP").await, 1);
    // The home region may have a newer cart that PostgreSQL lacks, and this closes its id.
    let newer = away.checkout(json!({"cart_id": "01910000-0000-8000-8000-000000000001"}));
    assert_eq!(problem(&newer.await.parts()), (409, "checkout-given-up"));

    // A later save of the home region would merge the copies, and ask for a new confirmation.
    home.settle().await;
    // The home region is lost for a while, and has an older copy of the cart afterwards.
    away.fill(&[("MUG", 2)]).await;
    assert_eq!(away.check_out().await.0, 201);
    shopper.fill(&[("MUG", 1)]).await;
    until("one cart in both regions", async || {
        let here = shopper.get("/v1/cart").await.json();
        here["id"] == away.get("/v1/cart").await.json()["id"]
    })
    .await;
    let _ = shopper.check_out().await;
    assert!(sold(&running, "MUG").await <= 3);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_retry_after_days_buys_nothing_again() {
    let (running, orders) = Running::with_stock().await;
    let shopper = guest_with(&orders, &[("LAMP", 1)]).await;
    let mut redis = redis::Client::open(running.redis_url.as_str())
        .unwrap()
        .get_multiplexed_async_connection()
        .await
        .unwrap();
    let keys: Vec<String> = redis::cmd("KEYS")
        .arg("cart:*")
        .query_async(&mut redis)
        .await
        .unwrap();
    let old: Vec<(String, String)> = redis::cmd("HGETALL")
        .arg(&keys[0])
        .query_async(&mut redis)
        .await
        .unwrap();
    let order = shopper.check_out().await.1;
    orders.settle().await;

    // An old copy of the cart comes back, and the inventory has forgotten the sale: PostgreSQL must
    // remember it.
    for (field, value) in old {
        let mut value = value;
        if field == "record" {
            let mut record: Value = serde_json::from_str(&value).unwrap();
            record["checked_at"] = json!(0);
            value = record.to_string();
        }
        let _: u32 = redis::cmd("HSET")
            .arg(&keys[0])
            .arg(&field)
            .arg(&value)
            .query_async(&mut redis)
            .await
            .unwrap();
    }
    let again = shopper.check_out().await;
    assert_eq!(again.0, 201, "{again:?}");
    assert_eq!(again.1["id"], order["id"], "{again:?}");
    assert_eq!(sold(&running, "LAMP").await, 1, "{again:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn other_terms_name_the_order_that_stands_only_to_its_owner() {
    let (running, orders) = Running::with_stock().await;
    let shopper = guest_with(&orders, &[("LAMP", 1)]).await;
    let lamp = json!({"quote_id": quote(&shopper, "DE").await["quote_id"]});
    shopper.fill(&[("MUG", 1)]).await;
    let key = "0198f000-0000-7000-8000-000000000001";
    let order = shopper.checkout(json!({})).key(key).await.json()["id"].clone();
    let moved = json!({"delivery_address": address("Hamburg")});
    let stranger = new_guest(&orders);
    for (request, wanted, named) in [
        (
            shopper.checkout(moved).key(key),
            (422, "idempotency-key-reused"),
            &order,
        ),
        (
            shopper.checkout(lamp.clone()).new_key(),
            (409, "checkout-given-up"),
            &order,
        ),
        (
            stranger.checkout(lamp).key(key),
            (409, "checkout-given-up"),
            &Value::Null,
        ),
    ] {
        let answer = request.await.parts();
        assert_eq!(problem(&answer), wanted);
        assert_eq!(answer.1["order_id"], *named);
    }
    let state = shopper.read(&format!("/v1/orders/checkout/{key}")).await;
    assert_eq!(state["order_id"], order);

    let by_phone = |sku: &str| {
        let lines = json!([{"sku": sku, "quantity": 2}]);
        let order = json!({"delivery_address": address("Berlin"), "lines": lines});
        as_owner(&orders).post("orders", order).key("call")
    };
    let taken = by_phone("LAMP").await.expect(201).json();
    assert_eq!(by_phone("LAMP").await.json()["id"], taken["id"]);
    assert_eq!(
        by_phone("MUG").await.expect(422).json()["order_id"],
        taken["id"]
    );
    assert_eq!(sold(&running, "LAMP").await, 3);
    assert_eq!(sold(&running, "MUG").await, 1);
}
