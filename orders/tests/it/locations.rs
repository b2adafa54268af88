//! Which location gives the units of an order, and what its shelf has afterwards.

use local_servers::{Postgres, free_port};
use serde_json::{Value, json};
use sqlx::Executor;
use test_support::{Request, ServiceProcess, Staff, eventually, until};

use super::{
    outage::stop,
    requests::{act, add_setting, ask_for, ask_quote},
    running::{Running, as_owner, guest_with, new_guest},
    transitions::at_rest,
};

const END_TIMEOUTS: &str = "update order_effect set next_attempt_at = now() where done_at is null";

/// Until the connection ends, a move waits between its look at the stock and taking the units. A commit
/// has no statement timeout.
const PAUSE_MOVES: &str = "
    create function pause() returns trigger language plpgsql set lock_timeout = 0
        as 'begin perform pg_advisory_xact_lock(-7); return new; end';
    create constraint trigger pause after insert on order_effect initially deferred for each row execute function pause();
    select pg_advisory_lock(-7)";

/// As if each move took so long that the recovery has claimed it.
const EXPIRE_MOVES: &str = "
    create function expire() returns trigger language plpgsql
        as 'begin new.attempts = 1; new.next_attempt_at = now(); return new; end';
    create trigger expire before insert on order_effect for each row execute function expire()";

struct Shop {
    staff: Staff,
    orders: ServiceProcess,
    running: Running,
}

impl Shop {
    /// With three lamps at each of `eu-1` and `us-1`.
    async fn open(fault: Option<&str>) -> Self {
        let running = Running::start().await;
        running.receive("LAMP", "eu-1", 3).await;
        running.receive("LAMP", "us-1", 3).await;
        let orders = running.orders(fault, &[]).await;
        Self::of(running, orders)
    }

    fn of(running: Running, orders: ServiceProcess) -> Self {
        Self {
            staff: as_owner(&orders),
            orders,
            running,
        }
    }

    async fn buy(&self, lamps: u32) -> String {
        new_guest(&self.orders).buy(&[("LAMP", lamps)]).await
    }

    fn count(&self, location: &str, lamps: u32) -> Request {
        self.staff
            .post(
                "stock/count",
                json!({"sku": "LAMP", "location": location, "shelf": lamps}),
            )
            .new_key()
    }

    fn move_to_us(&self, order: &str, lamps: u32) -> Request {
        let line = json!({"sku": "LAMP", "quantity": lamps, "location": "us-1"});
        act(&self.staff, order, "allocate", json!({"lines": [line]})).new_key()
    }

    async fn ship(&self, order: &str, lamps: u32) {
        let parcel = json!({"carrier": "DHL", "lines": [{"sku": "LAMP", "quantity": lamps}]});
        act(&self.staff, order, "ship", &parcel)
            .new_key()
            .await
            .expect(200);
    }

    /// One figure of each location.
    async fn lamps(&self, figure: &str) -> Vec<Value> {
        let stock = self.staff.read("stock/LAMP").await;
        let levels = stock["locations"].as_array().unwrap().iter();
        levels.map(|at| at[figure].clone()).collect()
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_move_is_refused_if_a_sale_takes_its_units_first() {
    let shop = Shop::open(None).await;
    let order = shop.buy(3).await;
    let mut gate = shop.running.sql().await;
    gate.execute(PAUSE_MOVES).await.unwrap();
    let moved = tokio::spawn(shop.move_to_us(&order, 3).into_future());
    eventually("the move to wait", async || {
        let waiting = sqlx::query("select from pg_locks where not granted and pg_backend_pid() = any(pg_blocking_pids(pid))");
        waiting.fetch_optional(&mut gate).await.unwrap()
    })
    .await;
    shop.buy(1).await;
    drop(gate);
    moved.await.unwrap().expect(409).json();
    at_rest(&shop.staff, &order).await;
    assert_eq!(shop.lamps("committed").await, [3, 1]);
    assert_eq!(shop.lamps("available").await, [0, 2]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_move_that_the_recovery_has_claimed_does_not_change_the_order() {
    let shop = Shop::open(None).await;
    let order = shop.buy(2).await;
    let mut sql = shop.running.sql().await;
    sql.execute(EXPIRE_MOVES).await.unwrap();
    shop.move_to_us(&order, 2).await.expect(503).json();
    at_rest(&shop.staff, &order).await;
    assert_eq!(shop.lamps("committed").await, [2, 0]);
    assert_eq!(shop.lamps("available").await, [1, 3]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_move_survives_a_crash_and_can_be_repeated() {
    for (point, available) in [("after-take", [1, 3]), ("after-transition", [3, 1])] {
        let mut shop = Shop::open(Some(point)).await;
        let order = shop.buy(2).await;
        let request = shop.move_to_us(&order, 2);
        request.try_send().await.unwrap_err();
        shop.orders.crashed().await;
        assert_eq!(shop.running.stock("LAMP").await.available(), 2, "{point}");
        shop.running.execute(END_TIMEOUTS).await;
        shop.orders = shop.running.orders(None, &[]).await;
        shop.staff = as_owner(&shop.orders);
        at_rest(&shop.staff, &order).await;
        assert_eq!(shop.lamps("available").await, available, "{point}");
        for _ in 0..2 {
            shop.move_to_us(&order, 2).key("twice").await.expect(200);
        }
        at_rest(&shop.staff, &order).await;
        assert_eq!(shop.lamps("available").await, [3, 1], "{point}");
        assert_eq!(shop.lamps("shelf").await, [3, 3], "{point}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_uncovered_order_moves_to_the_units_that_are_kept_back_for_it() {
    let shop = Shop::open(None).await;
    let order = shop.buy(3).await;
    shop.count("eu-1", 0).await.expect(200);
    shop.move_to_us(&order, 3).await.expect(200);
    at_rest(&shop.staff, &order).await;
    assert_eq!(shop.lamps("shortfall").await, [0, 0]);
    assert_eq!(shop.lamps("shelf").await, [0, 3]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_parcel_of_a_split_line_leaves_the_location_that_it_names() {
    let shop = Shop::open(None).await;
    let order = shop.buy(5).await;
    let from_us = format!("orders/{order}/ship?location=us-1");
    let delayed = format!("{from_us}&delay_s=0");
    let parcel =
        |lamps: u32| json!({"carrier": "DHL", "lines": [{"sku": "LAMP", "quantity": lamps}]});
    for path in [&delayed, &from_us] {
        let refused = shop
            .staff
            .post(path, parcel(3))
            .new_key()
            .await
            .expect(409)
            .json();
        assert_eq!(refused["lines"][0]["possible"], 2);
    }
    for _ in 0..2 {
        shop.staff
            .post(&from_us, parcel(1))
            .key("twice")
            .await
            .expect(200);
    }
    assert_eq!(shop.lamps("shelf").await, [3, 2]);

    let rest = json!({"carrier": "DHL"});
    shop.staff
        .post(&delayed, &rest)
        .new_key()
        .await
        .expect(202)
        .json();
    until("the second parcel", async || {
        shop.lamps("shelf").await == [3, 1]
    })
    .await;
    shop.staff
        .post(&from_us, &rest)
        .new_key()
        .await
        .expect(409)
        .json();
    act(&shop.staff, &order, "cancel", json!({}))
        .new_key()
        .await
        .expect(200);
    at_rest(&shop.staff, &order).await;
    assert_eq!(shop.lamps("available").await, [3, 1]);
}

#[tokio::test(flavor = "multi_thread")]
async fn pick_up_places_come_before_markets_and_markets_before_the_region() {
    let shop = Shop::open(None).await;
    shop.running.receive("LAMP", "hamburg", 1).await;
    shop.running.receive("LAMP", "store", 1).await;
    let market = json!({"id": "dollar", "currency": "USD", "countries": ["DE"], "default_country": "DE", "language": "en",
        "tax_included": true, "locations": ["us-1", "eu-1"]});
    add_setting(&shop.orders, "markets", &market).await;
    let address = json!({"name": "Lamp Shop", "line1": "2 Main St", "city": "Hamburg", "postal_code": "20095", "country": "DE"});
    for (id, locations) in [("named", vec!["store"]), ("unnamed", vec![])] {
        let method = json!({"id": id, "currency": "USD", "rates": [{"price": 0}], "locations": locations,
            "pick_up": {"address": address, "hours": "9:00 to 18:00"}});
        add_setting(&shop.orders, "shipping", &method).await;
    }
    for (method, location) in [
        (Some("unnamed"), "hamburg"),
        (None, "us-1"),
        (Some("named"), "store"),
        // The store is empty now.
        (Some("named"), "us-1"),
    ] {
        let shopper = guest_with(&shop.orders, &[("LAMP", 1)]).await;
        let wanted = json!({"delivery_address": {"country": "DE"}, "shipping_method": method});
        let quote = eventually("the new settings", async || {
            let (status, quote) = ask_quote(&shopper, &wanted).await.parts();
            (status == 200).then_some(quote)
        })
        .await;
        let order = shopper
            .checkout(json!({"quote_id": quote["quote_id"]}))
            .await
            .expect(201)
            .json();
        let places = format!("orders/{}/places", order["id"].as_str().unwrap());
        assert_eq!(shop.staff.read(&places).await[0]["location"], location);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn only_an_empty_location_closes_and_new_units_open_it() {
    let shop = Shop::open(None).await;
    let close = || shop.staff.delete("locations/eu-1");
    shop.staff
        .delete("locations/nowhere")
        .await
        .expect(404)
        .json();
    close().await.expect(409).json();
    let order = shop.buy(2).await;
    let transfer = json!({"sku": "LAMP", "location": "eu-1", "to": "us-1", "quantity": 1});
    shop.staff
        .post("stock/move", &transfer)
        .new_key()
        .await
        .expect(200);
    close().await.expect(409).json();
    act(&shop.staff, &order, "ship", json!({"carrier": "DHL"}))
        .new_key()
        .await
        .expect(200);
    for _ in 0..2 {
        assert_eq!(close().await.expect(200).json()["is_verified"], true);
    }
    assert_eq!(shop.staff.read("stock").await["locations"], json!(["us-1"]));
    assert_eq!(shop.lamps("location").await, ["us-1"]);

    let receipt = json!({"sku": "LAMP", "location": "eu-1", "quantity": 1});
    shop.staff
        .post("stock/receive", &receipt)
        .new_key()
        .await
        .expect(200);
    assert_eq!(
        shop.staff.read("stock").await["locations"],
        json!(["eu-1", "us-1"])
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_count_does_not_sell_the_orders_again_that_wait_for_postgresql() {
    let mut running = Running::start().await;
    running.receive("LAMP", "eu-1", 5).await;
    let folder = tempfile::tempdir().unwrap();
    let readable = std::os::unix::fs::PermissionsExt::from_mode(0o755);
    std::fs::set_permissions(folder.path(), readable).unwrap();
    let data = folder.path().join("server");
    let port = free_port().unwrap();
    let start = || Postgres::start(&data, port, "test", &data.with_extension("log")).unwrap();
    let mut server = start();
    running.timeout_scale = 1;
    running.database_url = server.url("test", "postgres");
    let orders = running.orders(None, &[]).await;
    let shop = Shop::of(running, orders);
    shop.buy(1).await;
    let shopper = guest_with(&shop.orders, &[("LAMP", 2)]).await;
    stop(&mut server);
    assert_eq!(shopper.check_out().await.0, 202);
    shop.count("eu-1", 5).await.expect(503).json();
    assert_eq!(shop.running.stock("LAMP").await.available(), 2);

    let Shop {
        orders,
        mut running,
        ..
    } = shop;
    drop(orders);
    let mut server = start();
    running.timeout_scale = 4;
    let orders = running
        .orders(None, &["--reconcile-after-ms", "600000"])
        .await;
    let shop = Shop::of(running, orders);
    shop.count("eu-1", 4).await.expect(200);
    assert_eq!(shop.lamps("committed").await, [3]);
    assert_eq!(shop.lamps("available").await, [1]);
    assert_eq!(shop.running.count("shop_order").await, 1);
    stop(&mut server);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_partial_cancellation_takes_the_uncovered_units_first() {
    for is_allocated in [false, true] {
        let shop = Shop::open(None).await;
        let order = shop.buy(6).await;
        if is_allocated {
            act(&shop.staff, &order, "allocate", json!({}))
                .new_key()
                .await
                .expect(200);
        }
        shop.count("us-1", 2).await.expect(200);
        let one = json!({"lines": [{"sku": "LAMP", "quantity": 1}], "restock": false});
        act(&shop.staff, &order, "cancel", &one)
            .new_key()
            .await
            .expect(200);
        at_rest(&shop.staff, &order).await;
        assert_eq!(shop.lamps("shelf").await, [3, 2]);
        assert_eq!(shop.lamps("shortfall").await, [0, 0]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_withdrawal_takes_the_uncovered_units_first() {
    let shop = Shop::open(None).await;
    let shopper = new_guest(&shop.orders);
    let order = shopper.buy(&[("LAMP", 6)]).await;
    shop.count("us-1", 2).await.expect(200);
    let one = json!({"lines": [{"sku": "LAMP", "quantity": 1}], "name": "Ada", "contact": {"email": "ada@example.org"}});
    ask_for(&shopper, &order, "withdrawals", &one)
        .await
        .expect(200);
    at_rest(&shop.staff, &order).await;
    assert_eq!(shop.lamps("committed").await, [3, 2]);
    assert_eq!(shop.lamps("shortfall").await, [0, 0]);
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_write_off_from_several_locations_needs_the_shelf() {
    let shop = Shop::open(None).await;
    let order = shop.buy(6).await;
    shop.count("us-1", 2).await.expect(200);
    let cancel = |lamps: u32, restock: bool| {
        let body = json!({"lines": [{"sku": "LAMP", "quantity": lamps}], "restock": restock});
        act(&shop.staff, &order, "cancel", body).new_key()
    };
    let break_shelf = "alter table commitment_backfill rename to renamed";
    shop.running.execute(break_shelf).await;
    cancel(1, false).await.expect(503).json();
    cancel(3, true).await.expect(200);
    cancel(1, false).await.expect(200);
    let repair = "alter table renamed rename to commitment_backfill";
    shop.running.execute(repair).await;
    at_rest(&shop.staff, &order).await;
    assert_eq!(shop.lamps("shelf").await, [3, 2]);
    assert_eq!(shop.lamps("available").await, [3, 0]);
}

#[tokio::test(flavor = "multi_thread")]
async fn returns_go_to_the_locations_of_their_parcels() {
    let shop = Shop::open(None).await;
    let order = shop.buy(3).await;
    shop.ship(&order, 1).await;
    shop.move_to_us(&order, 2).await.expect(200);
    shop.ship(&order, 2).await;
    for lamps in [2, 1] {
        let back = json!({"lines": [{"sku": "LAMP", "quantity": lamps, "restock": true}]});
        act(&shop.staff, &order, "return", &back)
            .new_key()
            .await
            .expect(200);
        at_rest(&shop.staff, &order).await;
    }
    assert_eq!(shop.lamps("shelf").await, [3, 3]);
}

/// The parcel may have had units of the delivery, so only a count can end the shortfall.
#[tokio::test(flavor = "multi_thread")]
async fn units_that_ship_before_their_receipt_are_not_sold_again() {
    let shop = Shop::open(None).await;
    let order = shop.buy(3).await;
    shop.count("eu-1", 0).await.expect(200);
    shop.ship(&order, 3).await;
    shop.running.receive("LAMP", "eu-1", 5).await;
    assert_eq!(shop.lamps("available").await, [2, 3]);
    shop.count("eu-1", 5).await.expect(200);
    assert_eq!(shop.lamps("available").await, [5, 3]);
}
