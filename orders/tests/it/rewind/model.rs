//! Shoppers and staff work at random. Then PostgreSQL, the inventory or both go back to a random point,
//! an operator follows the runbook, and staff repeat their lost work.
//!
//! The model is the shop before the failure: afterwards it has the same units, balances and refunds.

use std::collections::{BTreeMap, BTreeSet};

use rand::{RngExt, SeedableRng, rngs::StdRng, seq::IndexedRandom};
use serde_json::{Value, json};
use test_support::{ServiceProcess, Staff, eventually, seed, until};

use super::{copy, reconcile, resume};
use crate::{
    digital::sell_keys_and_cards,
    paying::{LONG_MS, Shop, key, order_of, pay},
    quotes::with_code,
    refunds::given_back,
    requests::{act, act_on_current, issue_card},
    running::{as_owner, guest_with},
    transitions::at_rest,
};

const STEPS: usize = 24;

/// Few enough to sell out.
const LAMPS: u32 = 14;

/// A command of staff that has succeeded.
#[derive(Clone, Debug)]
struct Work {
    order: String,
    command: &'static str,
    body: Value,
}

/// What must survive.
#[derive(Debug, PartialEq)]
struct Books {
    lamps: u64,
    /// By id.
    balances: BTreeMap<String, Value>,
    /// For each order: its status, and what the provider has refunded.
    orders: BTreeMap<String, (Value, i64)>,
}

struct World {
    shop: Shop,
    process: ServiceProcess,
    random: StdRng,
    orders: Vec<String>,
    /// Ids and codes.
    cards: Vec<(String, String)>,
    work: Vec<Work>,
    keys: Vec<Value>,
}

impl World {
    async fn open() -> Self {
        let (shop, process) = Shop::open(LAMPS, LONG_MS).await;
        sell_keys_and_cards(&shop.running, &process).await;
        let keys = json!({"keys": Vec::from_iter((4..40).map(|n| format!("K-{n}")))});
        let upload = as_owner(&process).post("stock/KEY/keys", keys);
        upload.await.expect_success();
        process.settle().await;
        Self {
            shop,
            process,
            random: StdRng::seed_from_u64(seed()),
            orders: Vec::new(),
            cards: Vec::new(),
            work: Vec::new(),
            keys: Vec::new(),
        }
    }

    fn staff(&self) -> Staff {
        as_owner(&self.process)
    }

    async fn step(&mut self) {
        let lamp = json!([{"sku": "LAMP", "quantity": 1}]);
        let cents = self.random.random_range(1..9) * 100;
        let (command, body) = match self.random.random_range(0..16) {
            0..5 => return self.buy_lamps().await,
            5 => return drop(self.buy_key().await),
            6..8 => return self.issue_card(cents * 5).await,
            8 => return self.change_stock().await,
            9..11 => ("ship", json!({"carrier": "DHL"})),
            11 => ("cancel", json!({})),
            12 => ("cancel", json!({"lines": lamp})),
            13 => (
                "return",
                json!({"lines": [{"sku": "LAMP", "quantity": 1, "restock": true}]}),
            ),
            _ => (
                "refund",
                json!({"amount": {"amount": cents, "currency": "USD"}}),
            ),
        };
        let first = self.random.random_range(0..=self.orders.len());
        let (early, late) = self.orders.split_at(first);
        for order in late.iter().chain(early) {
            let work = Work {
                order: order.clone(),
                command,
                body: body.clone(),
            };
            if self.attempt(&work).await == 200 {
                return self.work.push(work);
            }
        }
    }

    /// A repetition has a new key, as from the dashboard.
    async fn attempt(&self, work: &Work) -> u16 {
        let staff = self.staff();
        at_rest(&staff, &work.order).await;
        let done = act_on_current(&staff, &work.order, work.command, &work.body);
        let status = done.await.status;
        at_rest(&staff, &work.order).await;
        status
    }

    async fn buy_lamps(&mut self) {
        let units = self.random.random_range(1..=2);
        if self.shop.running.stock("LAMP").await.available() < units.into() {
            return;
        }
        let shopper = self.shop.shopper(&self.process, units).await;
        let card = self.cards.choose(&mut self.random);
        if let Some((id, code)) = card.filter(|_| self.random.random_ratio(2, 3))
            && self.balance(id).await != 0
        {
            with_code(&shopper, code).await;
        }
        let bought = pay(&shopper, &key(), "pm_card_visa").await.unwrap();
        let id = order_of(&bought).to_owned();
        self.until_paid(&id).await;
        self.orders.push(id);
    }

    async fn buy_key(&mut self) -> Value {
        let shopper = guest_with(&self.process, &[("KEY", 1)]).await;
        let bought = pay(&shopper, &key(), "pm_card_visa").await.unwrap();
        let key = super::key_of(&shopper, order_of(&bought)).await;
        assert!(!self.keys.contains(&key), "{key} was sold twice");
        self.keys.push(key.clone());
        key
    }

    async fn issue_card(&mut self, cents: i64) {
        let card = issue_card(&self.staff(), cents).new_key().await;
        let card = card.expect_success().json();
        let text = |name: &str| card[name].as_str().unwrap().to_owned();
        self.cards.push((text("id"), text("code")));
        self.process.run_job("gift-cards").await;
    }

    /// Staff repeat none of these, because one of the stores still has them.
    async fn change_stock(&mut self) {
        let stock = self.shop.running.stock("LAMP").await;
        let (path, change) = match stock.available() == 0 || self.random.random() {
            true => (
                "stock/receive",
                json!({"sku": "LAMP", "location": "eu-1", "quantity": 2}),
            ),
            false => (
                "stock/count",
                json!({"sku": "LAMP", "location": "eu-1", "on_hand": stock.on_hand() - 1, "expected": stock.on_hand(),
                    "excludes_committed": true}),
            ),
        };
        self.staff().command(path, change).await;
    }

    async fn until_paid(&self, order: &str) {
        let path = format!("orders/{order}");
        let is_paid = async || self.staff().get(&path).await.json()["is_paid"] == true;
        until("the payment", is_paid).await;
    }

    async fn status(&self, order: &str) -> Value {
        let read = self.staff().get(&format!("orders/{order}")).await;
        read.json()["order"]["status"].take()
    }

    async fn balance(&self, card: &str) -> Value {
        let mut card = self.staff().read(&format!("gift-cards/{card}")).await;
        card["balance"]["amount"].take()
    }

    async fn books(&self) -> Books {
        let mut books = Books {
            lamps: self.shop.running.stock("LAMP").await.available(),
            balances: BTreeMap::new(),
            orders: BTreeMap::new(),
        };
        for (card, _) in &self.cards {
            let balance = self.balance(card).await;
            books.balances.insert(card.clone(), balance);
        }
        for order in &self.orders {
            let refunded = match self.shop.provider.payments(order).await.len() {
                0 => 0,
                _ => given_back(&self.shop.provider, order).await.iter().sum(),
            };
            let status = self.status(order).await;
            books.orders.insert(order.clone(), (status, refunded));
        }
        books
    }

    /// For each number of a series, its order.
    async fn documents(&self) -> BTreeMap<(String, i64), String> {
        let all = sqlx::query_as("select kind, number, order_id::text from document");
        let all = all.fetch_all(&mut self.shop.running.sql().await).await;
        let entry = |(kind, number, order)| ((kind, number), order);
        all.unwrap().into_iter().map(entry).collect()
    }

    /// Afterwards `orders` is stopped, and the chosen stores are back at random points.
    async fn work_and_fail(&mut self, database: bool, inventory: bool) -> Before {
        let mut point = |is_lost: bool| is_lost.then(|| self.random.random_range(0..STEPS * 2 / 3));
        let points = [point(database), point(inventory)];
        let mut kept = 0;
        let mut old_database = None;
        let mut snapshot = None;
        for step in 0..STEPS {
            if points[0] == Some(step) {
                self.process.kill();
                old_database = Some(copy(&self.shop.running).await);
                self.process = self.shop.orders(None).await;
                kept = self.work.len();
            }
            if points[1] == Some(step) {
                snapshot = Some(self.shop.running.save_inventory().await);
            }
            self.step().await;
        }
        self.process.settle().await;
        for order in &self.orders {
            super::until_acknowledged(&self.shop.running, order).await;
        }
        let before = Before {
            books: self.books().await,
            documents: self.documents().await,
            lost_work: self.work.split_off(kept),
        };
        eprintln!("points {points:?}, {before:#?}");
        self.process.kill();
        if let Some(url) = old_database {
            self.shop.running.database_url = url;
        }
        if let Some(file) = snapshot {
            self.shop.running.restore_inventory(file).await;
        }
        before
    }

    /// Waits for the comparison and the holds, and returns the listed orders.
    async fn until_held(&self) -> String {
        let running = &self.shop.running;
        let has_loss = async || running.count("database_loss").await > 0;
        until("the comparison", has_loss).await;
        running.until_count("order_to_hold", 0).await;
        let (code, listed) = resume(running, &[]);
        assert_eq!(code, Some(4));
        listed
    }

    /// Sells again, and expects a new key and no number of an earlier document.
    async fn repeats_no_number(&mut self, before: &Before) {
        let running = &self.shop.running;
        let known = self.documents().await;
        let last = known.keys().map(|(_, number)| *number).max().unwrap_or(0);
        let earlier = BTreeSet::from_iter(before.documents.keys());
        let sells = async || running.inventory.placement(&super::context()).await;
        until("sales", async || {
            sells().await.unwrap().restored_at.is_none()
        })
        .await;
        self.buy_key().await;
        self.process.settle().await;
        let documents = self.documents().await;
        assert!(
            documents.len() > known.len(),
            "no invoice after number {last}"
        );
        for (number, order) in &documents {
            let is_same = before.documents.get(number) == Some(order);
            assert!(
                is_same || !earlier.contains(number),
                "{number:?} exists twice"
            );
        }
    }
}

#[derive(Debug)]
struct Before {
    books: Books,
    documents: BTreeMap<(String, i64), String>,
    /// What staff did after the copy of PostgreSQL.
    lost_work: Vec<Work>,
}

#[tokio::test(flavor = "multi_thread")]
async fn the_inventory_gets_back_all_that_it_has_lost() {
    let mut world = World::open().await;
    let before = world.work_and_fail(false, true).await;
    for _ in 0..2 {
        reconcile(&world.shop.running).await;
        let lamps = world.shop.running.stock("LAMP").await;
        assert_eq!(lamps.available(), before.books.lamps);
    }
    world.process = world.shop.orders(None).await;
    world.process.settle().await;
    assert_eq!(world.books().await, before.books);
    assert_eq!(resume(&world.shop.running, &[]), (Some(0), String::new()));
    world.repeats_no_number(&before).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn after_a_loss_in_both_stores_the_shop_waits_for_an_operator() {
    let mut world = World::open().await;
    let before = world.work_and_fail(true, true).await;
    reconcile(&world.shop.running).await;
    world.process = world.shop.orders(None).await;
    world.until_held().await;
    let running = &world.shop.running;
    let status = world.process.run_job("rewind").await;
    let error = status["error"].as_str().unwrap();
    assert!(
        error.contains("no store knows what happened from"),
        "{error}"
    );
    let shopper = guest_with(&world.process, &[("KEY", 1)]).await;
    let refused = pay(&shopper, &key(), "pm_card_visa").await.unwrap();
    assert!(refused.0 >= 500, "{refused:?}");
    for work in before
        .lost_work
        .iter()
        .filter(|work| work.command == "ship")
    {
        let ship = act(&world.staff(), &work.order, "ship", &work.body).new_key();
        assert!(
            [404, 409].contains(&ship.await.status),
            "{work:?} ships twice"
        );
    }

    let decisions = ["--skip-keys=24", "--block-gift-cards", "--checked=stock"];
    for missing in decisions {
        let mut flags = vec!["--skip-numbers=100"];
        flags.extend(decisions.iter().filter(|flag| **flag != missing));
        assert_eq!(resume(running, &flags).0, Some(4), "without {missing}");
    }
    let flags = [&["--skip-numbers=100"][..], &decisions].concat();
    assert_eq!(resume(running, &flags).0, Some(0));
    world.repeats_no_number(&before).await;
    for (card, _) in &world.cards {
        let sku = format!("giftcard:{card}").parse().unwrap();
        let known = world.staff().get(&format!("gift-cards/{card}")).await;
        let inventory = &world.shop.running.inventory;
        let stock = eventually("the balance", async || {
            let fresh = inventory_api::Consistency::Linearizable;
            inventory.stock(&super::context(), &sku, fresh).await.ok()
        });
        let balance = stock.await.map_or(0, |stock| stock.available());
        assert_eq!(balance, 0, "{known}");
    }
}

mod nightly {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    async fn staff_repeat_what_postgresql_has_lost_and_nothing_doubles() {
        let mut world = World::open().await;
        let before = world.work_and_fail(true, false).await;
        world.process = world.shop.orders(None).await;
        let listed = world.until_held().await;
        for work in before
            .lost_work
            .iter()
            .filter(|work| work.command == "ship")
        {
            assert!(listed.contains(&work.order), "{work:?}");
            assert_eq!(world.attempt(work).await, 409, "{work:?} ships twice");
        }
        for order in &world.orders {
            world.until_paid(order).await;
        }
        let items = Vec::from_iter(listed.lines().map(|id| json!({"id": id})));
        if !items.is_empty() {
            let release = json!({"action": "tag", "values": {"remove": ["held-after-restore", "repeat-after-restore"]}, "items": items});
            world.staff().command("orders/batch", release).await;
        }
        for order in &world.orders {
            let said = json!({"purpose": "advance"});
            let named = act(&world.staff(), order, "provider-refund", said).await;
            assert!(
                named.is_success() || named.text.contains("no_provider_refund"),
                "{named}"
            );
        }
        for work in &before.lost_work {
            assert_eq!(world.attempt(work).await, 200, "{work:?}");
        }
        let resumed = resume(&world.shop.running, &["--skip-numbers", "100"]);
        assert_eq!(resumed.0, Some(0));
        world.process.settle().await;
        assert_eq!(world.books().await, before.books);
        world.repeats_no_number(&before).await;

        // A second loss, of one sale. What staff have repeated is not asked of them again.
        world.process.kill();
        let old_database = copy(&world.shop.running).await;
        world.process = world.shop.orders(None).await;
        let shopper = guest_with(&world.process, &[("KEY", 1)]).await;
        let bought = pay(&shopper, &key(), "pm_card_visa").await.unwrap();
        crate::rewind::until_acknowledged(&world.shop.running, order_of(&bought)).await;
        world.process.kill();
        world.shop.running.database_url = old_database;
        world.process = world.shop.orders(None).await;
        let running = &world.shop.running;
        running.until_count("database_loss", 2).await;
        world.until_held().await;
        for order in before.books.orders.keys() {
            let shown = world.staff().read(&format!("orders/{order}")).await;
            assert_ne!(shown["hold"], "repeat_change", "{shown}");
        }
    }
}
