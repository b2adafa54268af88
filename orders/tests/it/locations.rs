//! Which location gives the units of an order, and what its shelf has afterwards.

use local_servers::{Postgres, free_port};
use reqwest::{Method, RequestBuilder};
use serde_json::{Value, json};
use sqlx::Executor;
use test_support::ServiceProcess;
use uuid::Uuid;

use super::{
    outage::stop,
    running::{Operator, Running, Shopper, TOKEN, answer, eventually},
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
        Self { orders, running }
    }

    fn request(&self, method: Method, path: &str) -> RequestBuilder {
        let url = format!("{}/admin/v1/{path}", self.orders.url());
        self.running.http.request(method, url).bearer_auth(&*TOKEN)
    }

    fn post(&self, path: &str, body: &Value) -> RequestBuilder {
        let request = self.request(Method::POST, path).json(body);
        request.header("idempotency-key", Uuid::new_v4().to_string())
    }

    async fn get(&self, path: &str) -> Value {
        expect(200, self.request(Method::GET, path)).await
    }

    fn shopper(&self) -> Shopper {
        Shopper::guest(&self.running, &self.orders)
    }

    async fn buy(&self, lamps: u32) -> String {
        self.shopper().buy(&[("LAMP", lamps)]).await
    }

    fn count(&self, location: &str, lamps: u32) -> RequestBuilder {
        self.post(
            "stock/count",
            &json!({"sku": "LAMP", "location": location, "shelf": lamps}),
        )
    }

    fn move_to_us(&self, order: &str, lamps: u32) -> RequestBuilder {
        let line = json!({"sku": "LAMP", "quantity": lamps, "location": "us-1"});
        self.post(
            &format!("orders/{order}/allocate"),
            &json!({"lines": [line]}),
        )
    }

    async fn ship(&self, order: &str, lamps: u32) {
        let parcel = json!({"carrier": "DHL", "lines": [{"sku": "LAMP", "quantity": lamps}]});
        expect(200, self.post(&format!("orders/{order}/ship"), &parcel)).await;
    }

    /// One figure of each location.
    async fn lamps(&self, figure: &str) -> Vec<Value> {
        let stock = self.get("stock/LAMP").await;
        let levels = stock["locations"].as_array().unwrap().iter();
        levels.map(|at| at[figure].clone()).collect()
    }

    async fn settle(&self, order: &str) {
        at_rest(&Operator::at(&self.running, &self.orders), order).await;
    }
}

async fn expect(status: u16, request: RequestBuilder) -> Value {
    let (actual, body) = answer(request).await;
    assert_eq!(actual, status, "{body}");
    body
}

#[tokio::test(flavor = "multi_thread")]
async fn a_move_is_refused_if_a_sale_takes_its_units_first() {
    let shop = Shop::open(None).await;
    let order = shop.buy(3).await;
    let mut gate = shop.running.sql().await;
    gate.execute(PAUSE_MOVES).await.unwrap();
    let moved = tokio::spawn(expect(409, shop.move_to_us(&order, 3)));
    eventually("the move to wait", async || {
        let waiting = sqlx::query("select from pg_locks where not granted and pg_backend_pid() = any(pg_blocking_pids(pid))");
        waiting.fetch_optional(&mut gate).await.unwrap()
    }).await;
    shop.buy(1).await;
    drop(gate);
    moved.await.unwrap();
    shop.settle(&order).await;
    assert_eq!(shop.lamps("committed").await, [3, 1]);
    assert_eq!(shop.lamps("available").await, [0, 2]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_move_that_the_recovery_has_claimed_does_not_change_the_order() {
    let shop = Shop::open(None).await;
    let order = shop.buy(2).await;
    let mut sql = shop.running.sql().await;
    sql.execute(EXPIRE_MOVES).await.unwrap();
    expect(503, shop.move_to_us(&order, 2)).await;
    shop.settle(&order).await;
    assert_eq!(shop.lamps("committed").await, [2, 0]);
    assert_eq!(shop.lamps("available").await, [1, 3]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_move_survives_a_crash_and_can_be_repeated() {
    for (point, available) in [("after-take", [1, 3]), ("after-transition", [3, 1])] {
        let mut shop = Shop::open(Some(point)).await;
        let order = shop.buy(2).await;
        let request = shop.move_to_us(&order, 2);
        request.send().await.unwrap_err();
        shop.orders.crashed().await;
        assert_eq!(shop.running.stock("LAMP").await.available(), 2, "{point}");
        shop.running
            .sql()
            .await
            .execute(END_TIMEOUTS)
            .await
            .unwrap();
        shop.orders = shop.running.orders(None, &[]).await;
        shop.settle(&order).await;
        assert_eq!(shop.lamps("available").await, available, "{point}");
        let request = shop.move_to_us(&order, 2);
        expect(200, request.try_clone().unwrap()).await;
        expect(200, request).await;
        shop.settle(&order).await;
        assert_eq!(shop.lamps("available").await, [3, 1], "{point}");
        assert_eq!(shop.lamps("shelf").await, [3, 3], "{point}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_uncovered_order_moves_to_the_units_that_are_kept_back_for_it() {
    let shop = Shop::open(None).await;
    let order = shop.buy(3).await;
    expect(200, shop.count("eu-1", 0)).await;
    expect(200, shop.move_to_us(&order, 3)).await;
    shop.settle(&order).await;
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
        let refused = expect(409, shop.post(path, &parcel(3))).await;
        assert_eq!(refused["lines"][0]["possible"], 2);
    }
    let request = shop.post(&from_us, &parcel(1));
    expect(200, request.try_clone().unwrap()).await;
    expect(200, request).await;
    assert_eq!(shop.lamps("shelf").await, [3, 2]);

    let rest = json!({"carrier": "DHL"});
    expect(202, shop.post(&delayed, &rest)).await;
    eventually("the second parcel", async || {
        (shop.lamps("shelf").await == [3, 1]).then_some(())
    })
    .await;
    expect(409, shop.post(&from_us, &rest)).await;
    expect(
        200,
        shop.post(&format!("orders/{order}/cancel"), &json!({})),
    )
    .await;
    shop.settle(&order).await;
    assert_eq!(shop.lamps("available").await, [3, 1]);
}

#[tokio::test(flavor = "multi_thread")]
async fn pick_up_places_come_before_markets_and_markets_before_the_region() {
    let shop = Shop::open(None).await;
    shop.running.receive("LAMP", "hamburg", 1).await;
    shop.running.receive("LAMP", "store", 1).await;
    let market = json!({"id": "dollar", "currency": "USD", "countries": ["DE"], "default_country": "DE", "language": "en",
        "tax_included": true, "locations": ["us-1", "eu-1"]});
    expect(201, shop.post("markets", &market)).await;
    let address = json!({"name": "Lamp Shop", "line1": "2 Main St", "city": "Hamburg", "postal_code": "20095", "country": "DE"});
    for (id, locations) in [("named", vec!["store"]), ("unnamed", vec![])] {
        let method = json!({"id": id, "currency": "USD", "rates": [{"price": 0}], "locations": locations,
            "pick_up": {"address": address, "hours": "9:00 to 18:00"}});
        expect(201, shop.post("shipping", &method)).await;
    }
    for (method, location) in [
        (Some("unnamed"), "hamburg"),
        (None, "us-1"),
        (Some("named"), "store"),
        // The store is empty now.
        (Some("named"), "us-1"),
    ] {
        let shopper = shop.shopper();
        shopper.fill(&[("LAMP", 1)]).await;
        let wanted = json!({"delivery_address": {"country": "DE"}, "shipping_method": method});
        let quote = eventually("the new settings", async || {
            let (status, quote) = answer(shopper.post("/v1/checkout/quote", &wanted)).await;
            (status == 200).then_some(quote)
        })
        .await;
        let order = expect(
            201,
            shopper.checkout(json!({"quote_id": quote["quote_id"]})),
        )
        .await;
        let places = format!("orders/{}/places", order["id"].as_str().unwrap());
        assert_eq!(shop.get(&places).await[0]["location"], location);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn only_an_empty_location_closes_and_new_units_open_it() {
    let shop = Shop::open(None).await;
    let close = || shop.request(Method::DELETE, "locations/eu-1");
    expect(404, shop.request(Method::DELETE, "locations/nowhere")).await;
    expect(409, close()).await;
    let order = shop.buy(2).await;
    let transfer = json!({"sku": "LAMP", "location": "eu-1", "to": "us-1", "quantity": 1});
    expect(200, shop.post("stock/move", &transfer)).await;
    expect(409, close()).await;
    expect(
        200,
        shop.post(&format!("orders/{order}/ship"), &json!({"carrier": "DHL"})),
    )
    .await;
    for _ in 0..2 {
        assert_eq!(expect(200, close()).await["is_verified"], true);
    }
    assert_eq!(shop.get("stock").await["locations"], json!(["us-1"]));
    assert_eq!(shop.lamps("location").await, ["us-1"]);

    let receipt = json!({"sku": "LAMP", "location": "eu-1", "quantity": 1});
    expect(200, shop.post("stock/receive", &receipt)).await;
    assert_eq!(
        shop.get("stock").await["locations"],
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
    let shop = Shop { orders, running };
    shop.buy(1).await;
    let shopper = shop.shopper();
    shopper.fill(&[("LAMP", 2)]).await;
    stop(&mut server);
    assert_eq!(shopper.check_out().await.0, 202);
    expect(503, shop.count("eu-1", 5)).await;
    assert_eq!(shop.running.stock("LAMP").await.available(), 2);

    let Shop {
        orders,
        mut running,
    } = shop;
    drop(orders);
    let mut server = start();
    running.timeout_scale = 4;
    let orders = running
        .orders(None, &["--reconcile-after-ms", "600000"])
        .await;
    let shop = Shop { orders, running };
    expect(200, shop.count("eu-1", 4)).await;
    assert_eq!(shop.lamps("committed").await, [3]);
    assert_eq!(shop.lamps("available").await, [1]);
    let recorded = sqlx::query_scalar::<_, i64>("select count(*) from shop_order");
    let mut sql = shop.running.sql().await;
    assert_eq!(recorded.fetch_one(&mut sql).await.unwrap(), 1);
    stop(&mut server);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_partial_cancellation_takes_the_uncovered_units_first() {
    for is_allocated in [false, true] {
        let shop = Shop::open(None).await;
        let order = shop.buy(6).await;
        if is_allocated {
            expect(
                200,
                shop.post(&format!("orders/{order}/allocate"), &json!({})),
            )
            .await;
        }
        expect(200, shop.count("us-1", 2)).await;
        let one = json!({"lines": [{"sku": "LAMP", "quantity": 1}], "restock": false});
        expect(200, shop.post(&format!("orders/{order}/cancel"), &one)).await;
        shop.settle(&order).await;
        assert_eq!(shop.lamps("shelf").await, [3, 2]);
        assert_eq!(shop.lamps("shortfall").await, [0, 0]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn returns_go_to_the_locations_of_their_parcels() {
    let shop = Shop::open(None).await;
    let order = shop.buy(3).await;
    shop.ship(&order, 1).await;
    expect(200, shop.move_to_us(&order, 2)).await;
    shop.ship(&order, 2).await;
    for lamps in [2, 1] {
        let back = json!({"lines": [{"sku": "LAMP", "quantity": lamps, "restock": true}]});
        expect(200, shop.post(&format!("orders/{order}/return"), &back)).await;
        shop.settle(&order).await;
    }
    assert_eq!(shop.lamps("shelf").await, [3, 3]);
}

/// The parcel may have had units of the delivery, so only a count can end the shortfall.
#[tokio::test(flavor = "multi_thread")]
async fn units_that_ship_before_their_receipt_are_not_sold_again() {
    let shop = Shop::open(None).await;
    let order = shop.buy(3).await;
    expect(200, shop.count("eu-1", 0)).await;
    shop.ship(&order, 3).await;
    shop.running.receive("LAMP", "eu-1", 5).await;
    assert_eq!(shop.lamps("available").await, [2, 3]);
    expect(200, shop.count("eu-1", 5)).await;
    assert_eq!(shop.lamps("available").await, [5, 3]);
}
