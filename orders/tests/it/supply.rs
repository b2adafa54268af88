//! Only unshipped orders claim arriving units, and a kind of goods sells no stock of another one.

use catalog_api::KindChange;
use serde_json::{Value, json};
use test_support::{Client, ServiceProcess, Staff, until};

use super::running::{Running, as_owner, new_guest};

struct Shop {
    staff: Staff,
    running: Running,
    orders: ServiceProcess,
}

impl Shop {
    async fn open() -> Self {
        let (running, orders) = Running::with_stock().await;
        Self {
            staff: as_owner(&orders),
            running,
            orders,
        }
    }

    /// Returns the path of the product.
    async fn sell(&self, sku: &str, supply: &str) -> String {
        let product = self.running.sell(sku, supply, 1_000, None).await;
        self.until_supply(sku, supply).await;
        format!("products/{}", product["id"].as_str().unwrap())
    }

    async fn until_supply(&self, sku: &str, supply: &str) {
        until(
            "the catalog and the inventory to know the kind",
            async || {
                let stock = self.staff.get(&format!("stock/{sku}")).await.json();
                let is_in_advance = ["on_order", "download"].contains(&supply);
                stock["supply"] == supply && stock["in_advance"].is_object() == is_in_advance
            },
        )
        .await;
    }

    async fn change(&self, product: &str, sku: &str, variant: Value) {
        let supply = variant["supply"].as_str().unwrap().to_owned();
        let seen = self.running.merchant.read(product).await;
        let patch = json!({"variants": {sku: variant}});
        self.running.change_product(&seen, patch).await;
        self.until_supply(sku, &supply).await;
    }

    /// What the catalog sends after a change of kind. That of these tests knows no `orders`.
    async fn announce(&self, sku: &str, supply: &str) {
        let internal = Client::new(&self.orders.http);
        until("the end of the old kind", async || {
            let notice = json!({"sku": sku, "supply": supply});
            internal.post(KindChange::PATH, notice).await.status == 204
        })
        .await;
    }

    async fn post(&self, path: &str, body: Value) -> Value {
        let request = self.staff.post(path, body).new_key();
        request.await.expect(200).json()
    }

    /// Returns the path of the order.
    async fn buy(&self, sku: &str, units: u32) -> String {
        let shopper = new_guest(&self.orders);
        format!("orders/{}", shopper.buy(&[(sku, units)]).await)
    }

    async fn ship(&self, order: &str) {
        self.post(&format!("{order}/pay"), json!({})).await;
        self.post(&format!("{order}/ship"), json!({"carrier": "Post"}))
            .await;
    }

    async fn available(&self, sku: &str) -> u64 {
        self.running.stock(sku).await.available()
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn only_unshipped_orders_of_untracked_goods_claim_arriving_units() {
    let shop = Shop::open().await;
    for (sku, command, field) in [("A", "count", "shelf"), ("B", "receive", "quantity")] {
        let product = shop.sell(sku, "on_order").await;
        let shipped = shop.buy(sku, 4).await;
        let waiting = shop.buy(sku, 2).await;
        let places = shop.staff.read(&format!("{waiting}/places")).await;
        assert_eq!(places[0]["backordered"].as_u64().unwrap_or(0), 0);
        shop.ship(&shipped).await;
        let arrival = json!({"sku": sku, "location": "eu-1", field: 10});
        let answer = shop.post(&format!("stock/{command}"), arrival).await;
        let warning = answer["warning_messages"][0]["code"].as_str();
        assert_eq!(warning, (sku == "A").then_some("count_of_untracked"));
        shop.change(&product, sku, json!({"supply": "counted"}))
            .await;
        let stock = shop.staff.read(&format!("stock/{sku}")).await;
        assert_eq!(stock["locations"][0]["shelf"], 10, "{stock}");
        assert_eq!(stock["locations"][0]["committed"], 2, "{stock}");
        assert_eq!(shop.available(sku).await, 8);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn shipped_untracked_goods_leave_neither_a_debt_nor_returned_units() {
    let shop = Shop::open().await;
    let product = shop.sell("CANDLE", "on_order").await;
    let order = shop.buy("CANDLE", 4).await;
    shop.ship(&order).await;
    shop.orders.settle().await;
    assert_eq!(shop.running.stock("CANDLE").await.missing(), 0);
    let back = json!({"lines": [{"sku": "CANDLE", "quantity": 1, "restock": true}]});
    shop.post(&format!("{order}/return"), back).await;
    shop.orders.settle().await;
    let limited = json!({"supply": "on_order", "in_advance": 3});
    shop.change(&product, "CANDLE", limited).await;
    until("the backorder limit", async || {
        shop.available("CANDLE").await == 3
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_units_of_a_partly_covered_order_stay_on_their_shelf_when_it_is_cancelled() {
    let shop = Shop::open().await;
    shop.sell("CANDLE", "on_order").await;
    let order = shop.buy("CANDLE", 4).await;
    let receipt = json!({"sku": "CANDLE", "location": "eu-1", "quantity": 2});
    shop.post("stock/receive", receipt).await;
    shop.orders.settle().await;
    shop.post(&format!("{order}/cancel"), json!({})).await;
    shop.orders.settle().await;
    assert_eq!(
        shop.running.on_hand("CANDLE").await,
        [("eu-1".to_owned(), 2)]
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_return_after_the_first_count_goes_to_the_counted_shelf() {
    let shop = Shop::open().await;
    let product = shop.sell("CANDLE", "on_order").await;
    let order = shop.buy("CANDLE", 4).await;
    shop.ship(&order).await;
    let count = json!({"sku": "CANDLE", "location": "eu-1", "shelf": 10});
    shop.post("stock/count", count).await;
    shop.change(&product, "CANDLE", json!({"supply": "counted"}))
        .await;
    let back = json!({"lines": [{"sku": "CANDLE", "quantity": 1, "restock": true}]});
    shop.post(&format!("{order}/return"), back).await;
    shop.orders.settle().await;
    assert_eq!(
        shop.running.on_hand("CANDLE").await,
        [("eu-1".to_owned(), 11)]
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cancelled_backorder_brings_no_units_after_a_change_of_kind_and_back() {
    let shop = Shop::open().await;
    let product = shop.sell("ATLAS", "on_order").await;
    let order = shop.buy("ATLAS", 3).await;
    for supply in ["download", "counted"] {
        shop.change(&product, "ATLAS", json!({"supply": supply}))
            .await;
        shop.announce("ATLAS", supply).await;
    }
    shop.post(&format!("{order}/cancel"), json!({})).await;
    shop.orders.settle().await;
    assert_eq!(shop.available("ATLAS").await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_change_of_kind_ends_the_old_units_and_keeps_the_keys_for_later() {
    const SKU: &str = "EDITOR";
    let shop = Shop::open().await;
    let product = shop.sell(SKU, "licence_key").await;
    let keys = json!({"keys": ["K-1", "K-2", "K-3", "K-4", "K-5", "K-6"]});
    shop.post("stock/EDITOR/keys", keys).await;
    shop.orders.settle().await;
    let of_key = shop.buy(SKU, 1).await;

    let backorders = json!({"supply": "on_order", "in_advance": 1});
    shop.change(&product, SKU, backorders).await;
    shop.announce(SKU, "counted").await;
    assert_eq!(shop.available(SKU).await, 1);
    shop.post(&format!("{of_key}/cancel"), json!({})).await;
    shop.orders.settle().await;
    assert_eq!(shop.available(SKU).await, 1);
    let more = shop
        .staff
        .post("stock/EDITOR/keys", json!({"keys": ["K-7"]}));
    more.await.expect(400).has("keys_of_other_kind");
    let parcel = shop.buy(SKU, 1).await;
    let places = shop.staff.read(&format!("{parcel}/places")).await;
    assert_eq!(places[0]["location"], "made-to-order");

    shop.change(&product, SKU, json!({"supply": "licence_key"}))
        .await;
    shop.announce(SKU, "licence_key").await;
    shop.post(&format!("{parcel}/cancel"), json!({})).await;
    shop.orders.settle().await;
    assert_eq!(shop.running.on_hand(SKU).await, [("virtual".to_owned(), 6)]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_limited_download_sells_no_former_parcels_and_leaves_no_debt() {
    let shop = Shop::open().await;
    let product = shop.sell("BOOK", "counted").await;
    shop.running.receive("BOOK", "eu-1", 6).await;
    let limited = json!({"supply": "download", "in_advance": 2});
    shop.change(&product, "BOOK", limited).await;
    shop.announce("BOOK", "download").await;
    assert_eq!(shop.available("BOOK").await, 2);

    let product = shop.sell("GUIDE", "download").await;
    shop.buy("GUIDE", 3).await;
    shop.change(&product, "GUIDE", json!({"supply": "counted"}))
        .await;
    shop.announce("GUIDE", "counted").await;
    let count = json!({"sku": "GUIDE", "location": "eu-1", "shelf": 10});
    shop.post("stock/count", count).await;
    assert_eq!(shop.available("GUIDE").await, 10);
}

#[tokio::test(flavor = "multi_thread")]
async fn physical_goods_lose_the_keys_that_an_earlier_release_left_them() {
    let running = Running::start().await;
    running.receive("LAMP", "eu-1", 2).await;
    running.receive("LAMP", "virtual", 6).await;
    let orders = running.orders(None, &[]).await;
    orders.settle().await;
    assert_eq!(running.on_hand("LAMP").await, [("eu-1".to_owned(), 2)]);
}

#[tokio::test(flavor = "multi_thread")]
async fn every_command_checks_its_location() {
    let shop = Shop::open().await;
    let order = shop.buy("LAMP", 2).await;
    shop.ship(&order).await;
    let back = |location: &str| json!({"lines": [{"sku": "LAMP", "quantity": 1, "restock": true, "location": location}]});
    let path = format!("{order}/return");
    for (path, body, field) in [
        (path.as_str(), back("virtual"), "lines[0].location"),
        (path.as_str(), back("nowhere"), "lines[0].location"),
        (
            "stock/receive",
            json!({"sku": "LAMP", "location": "virtual", "quantity": 1, "is_new": true}),
            "location",
        ),
        (
            "stock/count",
            json!({"sku": "LAMP", "location": "virtual", "shelf": 1}),
            "location",
        ),
        (
            "stock/move",
            json!({"sku": "LAMP", "location": "eu-1", "to": "virtual", "quantity": 1}),
            "to",
        ),
    ] {
        let refused = shop.staff.post(path, body).new_key().await.expect(400);
        assert_eq!(refused.json()["invalid_params"][0]["name"], field);
    }
    shop.post(&path, back("eu-1")).await;
    shop.orders.settle().await;
    assert_eq!(
        shop.running.on_hand("LAMP").await,
        [("eu-1".to_owned(), 99)]
    );
}
