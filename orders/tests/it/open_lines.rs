//! The shelf of a SKU with many unshipped orders.

use orders_stock::ShelfReader;
use serde_json::{Value, json};
use test_support::{ServiceProcess, Staff};

use super::{
    requests::act,
    running::{Running, as_owner, new_guest},
};

/// Enough for the sales of a test. Copies take no stock.
const RECEIVED: u32 = 100;

struct Shop {
    staff: Staff,
    orders: ServiceProcess,
    running: Running,
    /// The only real sale.
    order: String,
}

impl Shop {
    async fn with_order(locations: &[&str], lamps: u32) -> Self {
        let running = Running::start().await;
        for location in locations {
            running.receive("LAMP", location, RECEIVED).await;
        }
        let orders = running.orders(None, &[]).await;
        Self {
            order: new_guest(&orders).buy(&[("LAMP", lamps)]).await,
            staff: as_owner(&orders),
            orders,
            running,
        }
    }

    /// Adds older copies of the order, as a tool would that passes ordinary triggers. The first is the oldest.
    async fn copy_order(&self, copies: u32) {
        let order = &self.order;
        let prefix = &order[..24];
        let copy = format!(
            "set session_replication_role = replica;
             create temporary table copy as select n, ('{prefix}' || lpad(n::text, 12, '0'))::uuid as new from generate_series(1, {copies}) n;
             insert into shop_order (id, shopper_id, total_amount, currency, delivery_address, price, placed_at)
             select new, shopper_id, total_amount, currency, delivery_address, price, placed_at - interval '1 hour' + n * interval '1 ms'
             from copy, shop_order where id = '{order}';
             insert into order_item select new, position, sku, title, quantity, unit_amount from copy, order_item where order_id = '{order}';
             insert into order_origin select new, lines from copy, order_origin where order_id = '{order}'"
        );
        self.running.execute(&copy).await;
    }

    fn copy(&self, nth: u32) -> String {
        format!("{}{nth:012}", &self.order[..24])
    }

    async fn count(&self, location: &str, lamps: u32) {
        let count = json!({"sku": "LAMP", "location": location, "shelf": lamps});
        let counted = self.staff.post("stock/count", count).new_key();
        counted.await.expect(200);
    }

    /// One figure of each location.
    async fn lamps(&self, figure: &str) -> Vec<Value> {
        let stock = self.staff.read("stock/LAMP").await;
        let levels = stock["locations"].as_array().unwrap().iter();
        levels.map(|at| at[figure].clone()).collect()
    }

    async fn uncovered(&self) -> Vec<(String, u32)> {
        let stock = self.staff.read("stock/LAMP").await;
        let lines = stock["uncovered"].as_array().unwrap().iter();
        let line = |one: &Value| serde_json::from_value(json!([one["order_id"], one["units"]]));
        lines.map(|one| line(one).unwrap()).collect()
    }

    async fn uncovered_of(&self, order: &str) -> u32 {
        let shelves = ShelfReader {
            sql: orders_db::pool(&self.running.database_url).unwrap(),
            inventory: self.running.inventory.clone(),
        };
        let skus = ["LAMP".parse().unwrap()];
        let units = shelves.try_uncovered(order.parse().unwrap(), &skus).await;
        units.unwrap().iter().map(|one| one.quantity).sum()
    }
}

/// Counts a shelf with `lines` orders of `units` each: during sales, a little short, and nearly empty.
pub(crate) async fn count_a_best_seller(lines: u32, units: u32, has_origins: bool) {
    let shop = Shop::with_order(&["eu-1"], units).await;
    if has_origins {
        assert_eq!(shop.lamps("committed").await, [units]);
    }
    shop.copy_order(lines - 1).await;
    let committed = lines * units;
    assert_eq!(shop.lamps("committed").await, [committed]);

    let sell = async {
        let mut sold = Vec::new();
        for _ in 0..5 {
            sold.push(new_guest(&shop.orders).buy(&[("LAMP", 1)]).await);
        }
        sold
    };
    let (sold, ()) = tokio::join!(sell, shop.count("eu-1", committed + 30));
    assert_eq!(shop.lamps("committed").await, [committed + 5]);
    assert_eq!(shop.lamps("available").await, [25]);
    assert_eq!(shop.uncovered().await, []);

    shop.count("eu-1", committed - units - 1).await;
    let mut newest = vec![(shop.copy(lines - 1), 1), (shop.order.clone(), units)];
    newest.extend(sold.into_iter().map(|order| (order, 1)));
    assert_eq!(shop.uncovered().await, newest);
    assert_eq!(shop.uncovered_of(&shop.copy(lines - 1)).await, 1);
    assert_eq!(shop.uncovered_of(&shop.copy(lines - 2)).await, 0);

    for covered in [lines / 2 + 10, lines / 10, 0] {
        shop.count("eu-1", covered * units + 1).await;
        let mut oldest = vec![(shop.copy(covered + 1), units - 1)];
        oldest.extend((2..=100).map(|nth| (shop.copy(covered + nth), units)));
        assert_eq!(shop.uncovered().await, oldest);
        assert_eq!(shop.uncovered_of(&shop.copy(covered + 1)).await, units - 1);
        assert_eq!(shop.uncovered_of(&shop.order).await, units);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_best_seller_is_counted() {
    count_a_best_seller(3_000, 20, true).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_best_seller_at_one_location_needs_no_origins() {
    count_a_best_seller(3_000, 20, false).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_job_finds_the_origins_of_a_best_seller() {
    let shop = Shop::with_order(&["eu-1", "us-1"], 1).await;
    let prefix = &shop.order[..24];
    let history = format!(
        r#"insert into stock_movement (sku, version, movement)
           select 'LAMP', -n, jsonb_build_object('id', '{prefix}' || lpad(n::text, 12, '0'), 'kind', 'purchased',
               'changes', '[{{"location": "us-1", "on_hand": -1, "reserved": 0}}]'::jsonb)
           from generate_series(1, 2000) n"#
    );
    shop.running.execute(&history).await;
    shop.copy_order(2_000).await;
    shop.orders.settle().await;
    assert_eq!(shop.running.count("order_origin").await, 1_001);
    assert_eq!(shop.lamps("committed").await, [1, 2_000]);
}

#[tokio::test(flavor = "multi_thread")]
async fn orders_from_before_the_upgrade_count_at_once_and_are_backfilled() {
    let shop = Shop::with_order(&["eu-1"], 3).await;
    shop.copy_order(1_200).await;
    let parcel = json!({"carrier": "DHL", "lines": [{"sku": "LAMP", "quantity": 1}]});
    let shipped = act(&shop.staff, &shop.order, "ship", parcel).new_key();
    shipped.await.expect(200);
    let upgrade = "truncate commitment; insert into commitment_backfill default values";
    shop.running.execute(upgrade).await;
    shop.orders.settle().await;
    assert_eq!(shop.running.count("commitment_backfill").await, 0);
    assert_eq!(shop.running.count("commitment").await, 1_201);

    // The job cannot save its position, so only the read can add the orders.
    let stuck = "create function refuse() returns trigger language plpgsql as $$ begin raise 'stuck'; end $$;
        create trigger refuse before update on commitment_backfill execute function refuse()";
    shop.running.execute(stuck).await;
    shop.running.execute(upgrade).await;
    assert_eq!(shop.lamps("committed").await, [3_602]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_partial_cancellation_waits_for_a_slow_read_of_the_shelf() {
    let running = Running::start().await;
    running.receive("LAMP", "eu-1", 3).await;
    running.receive("LAMP", "us-1", 3).await;
    let orders = running.orders(None, &[]).await;
    let shop = Shop {
        order: new_guest(&orders).buy(&[("LAMP", 6)]).await,
        staff: as_owner(&orders),
        orders,
        running,
    };
    shop.count("us-1", 2).await;
    let cancel = || {
        let one = json!({"lines": [{"sku": "LAMP", "quantity": 1}]});
        act(&shop.staff, &shop.order, "cancel", one).new_key()
    };
    let mut gate = shop.running.sql().await;
    let lock = sqlx::raw_sql("begin; lock table commitment_backfill");
    lock.execute(&mut gate).await.unwrap();
    cancel().await.expect(503);
    drop(gate);
    cancel().await.expect(200);
    assert_eq!(shop.lamps("committed").await, [3, 2]);
}
