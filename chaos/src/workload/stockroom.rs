//! Staff who keep the physical shelf of one product, ship from it and count it while shoppers buy it.
//!
//! They repeat each request with its key until its outcome is known, and only then begin the next. So the
//! shelf is certain under any fault, and a request that arrives late is a duplicate.

use std::time::Duration;

use anyhow::Context;
use guarantees::shelf::Shelf;
use inventory_api::{Consistency, Stock};
use orders_api::paths::admin;
use reqwest::Method;
use serde_json::{Value, json};
use storefront_types::{CallContext, LocationId};
use tokio::{sync::watch, time::sleep};
use uuid::Uuid;

use super::{
    arrivals::stopped,
    back_office::{BackOffice, PAUSE, STAFF_TIMEOUT},
    shop::Shop,
};
use crate::history::{Request, ShopLine};

#[derive(Clone, Copy)]
enum Task {
    /// Finds that one more unit is broken, so that a count without an effect shows.
    Count,
    /// One unit of this order. Any others stay committed.
    Ship(Uuid),
}

pub(super) struct Stockroom<'a> {
    shop: &'a Shop,
    office: &'a BackOffice,
    location: LocationId,
    /// The only delivery. All later receipts are restocks.
    delivered: u64,
    shipped: u64,
    broken: u64,
}

async fn stock(shop: &Shop, office: &BackOffice) -> anyhow::Result<Stock> {
    let context = CallContext::background(Uuid::new_v4());
    let sku = &shop.shelved().sku;
    let stock = office
        .inventory
        .stock(&context, sku, Consistency::Linearizable);
    stock
        .await?
        .with_context(|| format!("the inventory does not know {sku}"))
}

impl<'a> Stockroom<'a> {
    /// Call this before shoppers arrive.
    pub(super) async fn open(shop: &'a Shop, office: &'a BackOffice) -> anyhow::Result<Self> {
        let level = stock(shop, office).await?.locations.pop();
        let level = level.context("a test product has no location")?;
        Ok(Self {
            shop,
            office,
            location: level.location,
            delivered: level.on_hand,
            shipped: 0,
            broken: 0,
        })
    }

    /// Works for `time`, or until the stop signal. A request that has begun runs to its end.
    pub(super) async fn work(mut self, time: Duration, mut stop: watch::Receiver<bool>) {
        let mut over = std::pin::pin!(sleep(time));
        let mut task = Task::Count;
        let mut key = Uuid::new_v4();
        for turn in 0..usize::MAX {
            if self.attempt(task, key, turn).await {
                let order = match task {
                    Task::Count => self.shop.to_pick.pop(),
                    Task::Ship(_) => None,
                };
                task = order.map_or(Task::Count, |(order, _)| Task::Ship(order));
                key = Uuid::new_v4();
            }
            tokio::select! {
                biased;
                () = &mut over => return,
                () = stopped(&mut stop) => return,
                () = sleep(PAUSE) => {}
            }
        }
    }

    const fn physical(&self) -> u64 {
        self.delivered - self.shipped - self.broken
    }

    /// Returns whether the outcome is known.
    async fn attempt(&mut self, task: Task, key: Uuid, turn: usize) -> bool {
        let sku = &self.shop.shelved().sku;
        let (what, path, body) = match task {
            Task::Count => (
                "count-shelf",
                "/admin/v1/stock/count".to_owned(),
                json!({"sku": sku, "location": self.location, "shelf": self.physical() - 1}),
            ),
            Task::Ship(order) => (
                "ship-from-shelf",
                admin::SHIP.replace("{id}", &order.to_string()),
                json!({"carrier": "DHL", "lines": [{"sku": sku, "quantity": 1}]}),
            ),
        };
        let call = self.shop.meter.now();
        let status = self.post(&path, &body, key, turn).await.ok();
        let mut shelves = Vec::new();
        let is_known = match (task, status) {
            (Task::Count, Some(200)) => {
                self.broken += 1;
                shelves.extend(self.observe().await.ok());
                true
            }
            (Task::Ship(_), Some(200)) => {
                self.shipped += 1;
                true
            }
            // The order is cancelled or its payment has failed, and no earlier attempt has shipped it.
            (Task::Ship(_), Some(409)) => true,
            _ => false,
        };
        let request = Request {
            what: what.to_owned(),
            call,
            ret: self.shop.meter.now(),
            status,
            shelves,
            ..Request::default()
        };
        self.shop.writer.write(ShopLine::Request(request)).await;
        is_known
    }

    async fn post(&self, path: &str, body: &Value, key: Uuid, turn: usize) -> anyhow::Result<u16> {
        let instances = self.office.instances().await;
        let request = instances[turn % instances.len()].request(Method::POST, path)?;
        let request = request.header("idempotency-key", key.to_string());
        let response = request.json(body).timeout(STAFF_TIMEOUT).send().await?;
        Ok(response.status().as_u16())
    }

    /// `orders` derives the committed units from its open orders. This takes them from the totals of
    /// the same read as the offer, which include each sale whose shopper got no answer.
    async fn observe(&self) -> anyhow::Result<Shelf> {
        let stock = stock(self.shop, self.office).await?;
        let restocked = stock.totals.received.saturating_sub(self.delivered);
        Ok(Shelf {
            sku: stock.sku.to_string(),
            location: self.location.to_string(),
            physical: self.physical(),
            committed: stock.totals.sold.saturating_sub(restocked + self.shipped),
            reserved: stock.locations.iter().map(|at| at.reserved).sum(),
            offered: stock.available(),
        })
    }
}
