//! The numbers of a file apply only to shelves that have not changed since its upload.

use inventory_api::OutcomeCode;
use serde_json::{Value, json};
use test_support::{ServiceProcess, Staff};
use time::{OffsetDateTime, format_description::well_known::Rfc3339};

use super::running::{Running, as_owner, new_guest};

struct Shop {
    staff: Staff,
    running: Running,
    orders: ServiceProcess,
}

fn now() -> String {
    OffsetDateTime::now_utc().format(&Rfc3339).unwrap()
}

impl Shop {
    /// Each SKU has five units at `eu-1`.
    async fn with(skus: &[&str]) -> Self {
        let running = Running::start().await;
        let orders = running.orders(None, &[]).await;
        for sku in skus {
            running.sell(sku, "counted", 1_000, None).await;
            running.receive(sku, "eu-1", 5).await;
        }
        Self {
            staff: as_owner(&orders),
            running,
            orders,
        }
    }

    async fn post(&self, path: &str, body: Value) -> Value {
        let request = self.staff.post(path, body).new_key();
        request.await.expect(200).json()
    }

    /// Returns the path of an order of three units.
    async fn buy(&self, sku: &str) -> String {
        let shopper = new_guest(&self.orders);
        format!("orders/{}", shopper.buy(&[(sku, 3)]).await)
    }

    async fn ship(&self, order: &str) {
        self.post(&format!("{order}/pay"), json!({})).await;
        self.post(&format!("{order}/ship"), json!({"carrier": "Post"}))
            .await;
    }

    /// Returns the outcome and the earlier shelf of each SKU.
    async fn import(&self, file: &Value, more: Value) -> Value {
        let mut body = file.clone();
        storefront_service::merge_patch(&mut body, more);
        let answer = self.post("stock-imports", body).await;
        let items = answer["items"].as_array().unwrap().iter();
        let told = |item: &Value| {
            let sku = item["sku"].as_str().unwrap().to_owned();
            (sku, json!([item["outcome"], item["shelf"]]))
        };
        items.map(told).collect()
    }

    async fn available(&self, sku: &str) -> u64 {
        self.running.stock(sku).await.available()
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn only_sales_and_cancellations_leave_a_shelf_as_the_file_saw_it() {
    let skus = [
        "SOLD",
        "CANCELLED",
        "SHIPPED",
        "BROKEN",
        "RECEIVED",
        "COUNTED",
        "MOVED",
        "SAME",
    ];
    let shop = Shop::with(&skus).await;
    let cancelled = shop.buy("CANCELLED").await;
    let shelf: Value = skus
        .into_iter()
        .chain(["NEW"])
        .map(|sku| (sku, 8))
        .collect();
    let file = json!({"location": "eu-1", "shelf": shelf, "uploaded_at": now()});

    shop.buy("SOLD").await;
    shop.post(&format!("{cancelled}/cancel"), json!({})).await;
    shop.ship(&shop.buy("SHIPPED").await).await;
    let broken = format!("{}/cancel", shop.buy("BROKEN").await);
    shop.post(&broken, json!({"restock": false})).await;
    shop.running.receive("RECEIVED", "eu-1", 1).await;
    let count = json!({"sku": "COUNTED", "location": "eu-1", "shelf": 4});
    shop.post("stock/count", count).await;
    let transfer = json!({"sku": "MOVED", "location": "eu-1", "to": "us-1", "quantity": 2});
    shop.post("stock/move", transfer).await;
    // The shelf has five units again.
    shop.ship(&shop.buy("SAME").await).await;
    shop.running.receive("SAME", "eu-1", 3).await;

    let expected = json!({
        "SOLD": ["counted", 5], "CANCELLED": ["counted", 5], "NEW": ["counted", 0],
        "SHIPPED": ["changed", 2], "BROKEN": ["changed", 2], "RECEIVED": ["changed", 6],
        "COUNTED": ["changed", 4], "MOVED": ["changed", 3], "SAME": ["changed", 5],
    });
    assert_eq!(shop.import(&file, json!({"dry_run": true})).await, expected);
    assert_eq!(shop.available("SOLD").await, 2);
    let sure = json!({"overwrite_shipped": true});
    assert_eq!(shop.import(&file, sure).await, expected);
    for (sku, units) in [("SOLD", 5), ("CANCELLED", 8), ("NEW", 8), ("SHIPPED", 2)] {
        assert_eq!(shop.available(sku).await, units, "{sku}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shipped_sku_needs_a_confirmation_and_a_file_sets_it_once() {
    let shop = Shop::with(&["VASE"]).await;
    shop.ship(&shop.buy("VASE").await).await;
    let file = json!({"location": "eu-1", "shelf": {"VASE": 5}, "uploaded_at": now()});
    let asked = shop.import(&file, json!({})).await;
    assert_eq!(asked["VASE"], json!(["shipped", 2]));
    assert_eq!(shop.available("VASE").await, 2);

    let sure = || shop.import(&file, json!({"overwrite_shipped": true}));
    tokio::join!(sure(), sure(), sure());
    assert_eq!(shop.available("VASE").await, 5);
    shop.ship(&shop.buy("VASE").await).await;
    assert_eq!(sure().await["VASE"], json!(["repeated", 2]));
    assert_eq!(shop.available("VASE").await, 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_old_file_brings_back_no_unit_that_has_left_its_shelf() {
    let lost = ["MOVED", "ADJUSTED", "COUNTED", "SHORT", "BROKEN"];
    let kept = ["SOLD", "CANCELLED", "RECEIVED"];
    let skus = [&lost[..], &kept].concat();
    let shop = Shop::with(&skus).await;
    let transfer = json!({"sku": "MOVED", "location": "eu-1", "to": "us-1", "quantity": 2});
    shop.post("stock/move", transfer).await;
    let written_off = shop.running.adjust("ADJUSTED", "eu-1", -2).await;
    assert_eq!(written_off, OutcomeCode::Ok);
    let shopper = new_guest(&shop.orders);
    shopper.buy(&[("SHORT", 5)]).await;
    for sku in ["COUNTED", "SHORT"] {
        let count = json!({"sku": sku, "location": "eu-1", "shelf": 4});
        shop.post("stock/count", count).await;
    }
    for (sku, restock) in [("BROKEN", false), ("CANCELLED", true)] {
        let cancel = format!("{}/cancel", shop.buy(sku).await);
        shop.post(&cancel, json!({"restock": restock})).await;
    }
    shop.buy("SOLD").await;
    shop.running.receive("RECEIVED", "eu-1", 1).await;
    shop.orders.settle().await;

    let shelf: Value = skus.iter().map(|sku| (*sku, 8)).collect();
    let file = json!({"location": "eu-1", "shelf": shelf, "uploaded_at": now()});
    let asked = shop.import(&file, json!({})).await;
    let confirmed = shop.import(&file, json!({"overwrite_shipped": true})).await;
    for sku in lost {
        assert_eq!(asked[sku][0], "shipped", "{sku}: {asked}");
        assert_eq!(confirmed[sku][0], "counted", "{sku}: {confirmed}");
    }
    for sku in kept {
        assert_eq!(asked[sku][0], "counted", "{sku}: {asked}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_total_goes_to_one_location() {
    let shop = Shop::with(&["VASE"]).await;
    // The sold units are still on their shelf.
    let shopper = new_guest(&shop.orders);
    shopper.buy(&[("VASE", 5)]).await;
    let file = json!({"shelf": {"VASE": 5, "NEW": 5}, "uploaded_at": now(), "is_total": true, "is_new": true});
    let at = |location: &str| shop.import(&file, json!({"location": location}));
    let (one, other) = tokio::join!(at("us-1"), at("ap-1"));
    for told in [one, other] {
        assert_eq!(told["VASE"], json!(["elsewhere", 5]));
    }
    assert_eq!(shop.available("VASE").await, 0);
    assert_eq!(shop.available("NEW").await, 5);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shortfall_at_one_location_does_not_stop_the_file_at_the_next() {
    let shop = Shop::with(&["VASE"]).await;
    shop.buy("VASE").await;
    shop.running.receive("VASE", "us-1", 5).await;
    let file = json!({"uploaded_at": now()});
    for (location, units) in [("eu-1", 1), ("us-1", 7)] {
        let numbers = json!({"location": location, "shelf": {"VASE": units}});
        let told = shop.import(&file, numbers).await;
        assert_eq!(told["VASE"], json!(["counted", 5]), "{location}");
    }
    assert_eq!(shop.available("VASE").await, 5);
}
