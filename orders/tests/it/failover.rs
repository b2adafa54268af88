//! A cart that two regions serve, one after the other.

use std::{process::Command, time::UNIX_EPOCH};

use serde_json::{Value, json};
use test_support::{Proxy, ServiceProcess, Shopper, TestRedis, eventually, until};

use super::{
    quotes::{buy, quote},
    running::{Running, guest_with},
};

/// A shopper of `eu` whose saved cart has a lamp and two mugs.
struct Regions {
    running: Running,
    home: ServiceProcess,
    at_home: Shopper,
    away: Shopper,
    /// Between the other region and PostgreSQL.
    line: Proxy,
    _other: (ServiceProcess, TestRedis),
}

impl Regions {
    async fn start() -> Self {
        let (mut running, home) = Running::with_stock().await;
        let folder = tempfile::tempdir_in(running.folder.path()).unwrap().keep();
        let redis = TestRedis::start(&folder);
        let line = Proxy::to(&running.database_url).await;
        let url = line.url(&running.database_url);
        let direct = std::mem::replace(&mut running.database_url, url);
        let other = running.orders_in("us", &redis.url(), None, &[]).await;
        running.database_url = direct;
        let at_home = guest_with(&home, &[("LAMP", 1), ("MUG", 2)]).await;
        // Until Redis knows of the save, a failback merges, and asks for a new confirmation.
        home.settle().await;
        let away = at_home.at(other.http);
        Self {
            running,
            home,
            at_home,
            away,
            line,
            _other: (other, redis),
        }
    }

    async fn restart_home(&mut self) {
        self.home = self.running.orders(None, &[]).await;
        self.at_home = self.at_home.at(self.home.http);
    }
}

fn units(cart: &Value) -> String {
    let lines = cart["lines"].as_array().unwrap_or_else(|| panic!("{cart}"));
    let line = |line: &Value| format!("{} {}", line["quantity"], line["sku"].as_str().unwrap());
    let mut lines: Vec<String> = lines.iter().map(line).collect();
    lines.sort();
    lines.join(", ")
}

async fn change(shopper: &Shopper, how: &str, sku: &str, quantity: u32) -> Value {
    let body = json!({"sku": sku, "quantity": quantity});
    shopper
        .post(&format!("/v1/cart/{how}"), &body)
        .await
        .expect(200)
        .json()
}

fn is(problem: &Value, kind: &str) -> bool {
    problem["type"]
        .as_str()
        .is_some_and(|url| url.ends_with(kind))
}

#[tokio::test(flavor = "multi_thread")]
async fn a_returning_home_region_sells_what_the_shopper_saw_last() {
    let mut regions = Regions::start().await;
    regions.home.kill();
    change(&regions.away, "update", "LAMP", 0).await;
    change(&regions.away, "update", "MUG", 1).await;
    regions.restart_home().await;
    let (status, order) = regions.at_home.check_out().await;
    assert_eq!(status, 201, "{order}");
    assert_eq!(units(&order), "1 MUG");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_graceful_shutdown_saves_the_last_change() {
    let mut regions = Regions::start().await;
    change(&regions.at_home, "update", "LAMP", 0).await;
    let pid = regions.home.pid().to_string();
    let terminated = Command::new("sh").args(["-c", "kill $0", &pid]).status();
    assert!(terminated.unwrap().success());
    eventually("the shutdown", async || regions.home.exit_status()).await;
    assert_eq!(units(&regions.away.cart().await), "2 MUG");
}

#[tokio::test(flavor = "multi_thread")]
async fn another_region_asks_for_a_confirmation_and_its_refusal_is_final() {
    let regions = Regions::start().await;
    let id = regions.at_home.cart().await["id"].clone();
    let request = json!({"cart_id": id});
    let asked_at = UNIX_EPOCH.elapsed().unwrap().as_millis().to_string();
    let refusal = regions
        .away
        .checkout(request.clone())
        .await
        .expect(409)
        .json();
    assert!(is(&refusal, "price-changed"), "{refusal}");

    // The first attempt has waited in the home region. If that region's poll finds the failover during
    // the attempt, it asks for a confirmation too, and the inventory gets no order to refuse.
    until("the inventory to refuse the first attempt", async || {
        let first = regions.at_home.checkout(request.clone());
        let (status, problem) = first.header("asked-at", &asked_at).await.parts();
        assert!(status == 503 || is(&problem, "price-changed"), "{problem}");
        status == 503
    })
    .await;
    assert_eq!(regions.running.stock("LAMP").await.on_hand(), 100);

    let (status, order) = buy(&regions.away, &refusal["quote"]).await;
    assert_eq!(status, 201, "{order}");
    assert_eq!(units(&order), "1 LAMP, 2 MUG");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_key_that_another_region_has_refused_buys_once() {
    let regions = Regions::start().await;
    let with_key = |shopper: &Shopper| shopper.checkout(json!({})).key("k");
    with_key(&regions.away).await.expect(409);
    regions.away.get("/v1/cart").await.json();
    let order = with_key(&regions.away).await.expect(201).json();
    assert_eq!(with_key(&regions.at_home).await.json()["id"], order["id"]);
    assert_eq!(regions.running.stock("LAMP").await.on_hand(), 99);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_key_that_the_inventory_does_not_know_needs_a_confirmation_elsewhere() {
    let mut regions = Regions::start().await;
    regions.home.kill();
    let request = regions.away.checkout(json!({}));
    let refusal = request.key("k").await.expect(409).json();
    assert!(is(&refusal, "price-changed"), "{refusal}");
}

#[tokio::test(flavor = "multi_thread")]
async fn without_the_home_region_and_postgresql_a_shopper_starts_a_cart_and_buys() {
    let mut regions = Regions::start().await;
    regions.home.kill();
    regions.line.drop_packets();
    let away = regions.away.clone();
    assert_eq!(units(&away.cart().await), "");
    change(&away, "add", "LAMP", 3).await;
    let (status, order) = away.check_out().await;
    assert_eq!(status, 202, "{order}");
    assert_eq!(units(&order), "3 LAMP");
    change(&away, "add", "LAMP", 1).await;
    change(&away, "update", "LAMP", 5).await;

    regions.line.heal();
    regions.restart_home().await;
    until("both carts in one", async || {
        let cart = regions.at_home.get("/v1/cart").await.json();
        units(&cart) == "2 MUG, 5 LAMP"
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_delayed_change_loses_against_a_later_one_in_another_region() {
    let regions = Regions::start().await;
    regions.line.drop_packets();
    let mugs = json!({"sku": "MUG", "quantity": 3});
    let delayed = regions.away.post("/v1/cart/add", &mugs);
    delayed.header("asked-at", "1000").await.expect(200);
    change(&regions.away, "add", "LAMP", 5).await;

    regions.line.heal();
    until("both carts in one", async || {
        units(&regions.at_home.cart().await) == "2 MUG, 5 LAMP"
    })
    .await;
}

mod nightly {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    async fn a_purchase_in_another_region_leaves_later_lines_in_the_cart() {
        let mut regions = Regions::start().await;
        regions.home.kill();
        let (status, first) = buy(&regions.away, &quote(&regions.away, "DE").await).await;
        assert_eq!(status, 201, "{first}");
        regions.restart_home().await;
        let cart = change(&regions.at_home, "add", "MUG", 1).await;
        assert_eq!(units(&cart), "1 MUG");
        let (status, second) = regions.at_home.check_out().await;
        assert_eq!(status, 201, "{second}");
        assert_eq!(units(&second), "1 MUG");
    }
}
