//! The shoppers and the staff. Each order belongs to a new guest, who adds two items, gets a quote
//! and pays by card. Staff ship it, and refund and restock one item of every twentieth order.

use std::{
    cell::{Cell, RefCell},
    collections::BTreeSet,
    rc::Rc,
    time::Duration,
};

use anyhow::{Context, bail};
use hdrhistogram::Histogram;
use orders_api::paths;
use serde::Deserialize;
use storefront_types::Sku;
use tokio::time::{Instant, sleep_until};

use super::{lag::Backlog, server::Server};
use crate::figures::Figure;

/// Fewer than an edge allows for one client. Further shoppers wait in this process.
pub(super) const SHOPPER_CONNECTIONS: usize = 4_000;

/// The concurrency of a warehouse's program.
const STAFF_CONNECTIONS: usize = 32;

/// Orders that are not shipped yet. Each takes a few KiB of this process.
const MAX_OPEN_ORDERS: usize = 100_000;

const ORDERS_FOR_EACH_REFUND: usize = 20;

/// Time between an order and its shipment, and between that and its refund.
const STAFF_DELAY: Duration = Duration::from_secs(2);

/// The histogram covers 1 ms to half an hour, with three digits.
const LONGEST_MS: u64 = 1_800_000;

const ADDRESS: &str = r#""line1":"1 Main St","city":"Berlin","postal_code":"10115","country":"DE""#;

#[derive(Deserialize)]
struct Quote {
    quote_id: String,
    cart_id: String,
}

#[derive(Deserialize)]
struct Order {
    id: String,
}

/// What the shop has confirmed.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Done {
    pub(super) bought: i64,
    pub(super) shipped: i64,
    pub(super) refunded: i64,
}

/// Unfinished steps: the time when each is due, and the number of its order.
#[derive(Default)]
struct Steps(RefCell<BTreeSet<(Instant, usize)>>);

impl Steps {
    async fn run<T>(&self, due: Instant, nth: usize, step: impl Future<Output = T>) -> T {
        self.0.borrow_mut().insert((due, nth));
        sleep_until(due).await;
        let result = step.await;
        self.0.borrow_mut().remove(&(due, nth));
        result
    }

    fn len(&self) -> usize {
        self.0.borrow().len()
    }

    fn backlog(&self, queue: &str) -> Backlog {
        let oldest = self.0.borrow().first().map(|(due, _)| due.elapsed());
        Backlog {
            queue: queue.to_owned(),
            items: self.len().try_into().unwrap_or(i64::MAX),
            lag: oldest.unwrap_or_default().as_secs_f64(),
        }
    }
}

pub(super) struct Traffic {
    edge: Server,
    admin: Server,
    staff_session: String,
    skus: Vec<Sku>,
    arrived: Cell<usize>,
    checkouts: Steps,
    commands: Steps,
    done: RefCell<Done>,
    /// From the arrival of a shopper to the order.
    waits_ms: RefCell<Histogram<u64>>,
    /// Their number, and the first one.
    failures: RefCell<Option<(u64, anyhow::Error)>>,
}

impl Traffic {
    pub(super) fn new(
        edge: String,
        admin: String,
        staff_session: String,
        skus: Vec<Sku>,
    ) -> anyhow::Result<Self> {
        Ok(Self {
            edge: Server::new(edge, SHOPPER_CONNECTIONS),
            admin: Server::new(admin, STAFF_CONNECTIONS),
            staff_session,
            skus,
            arrived: Cell::default(),
            checkouts: Steps::default(),
            commands: Steps::default(),
            done: RefCell::default(),
            waits_ms: Histogram::new_with_bounds(1, LONGEST_MS, 3)?.into(),
            failures: RefCell::default(),
        })
    }

    /// Sends `rate` shoppers a second, however long earlier ones wait. Their orders continue after
    /// this returns.
    pub(super) async fn offer(self: &Rc<Self>, rate: f64, time: Duration) {
        let began = Instant::now();
        let offsets = (0_u32..).map(|nth| Duration::from_secs_f64(f64::from(nth) / rate));
        for due in offsets.take_while(|at| *at < time).map(|at| began + at) {
            sleep_until(due).await;
            let traffic = self.clone();
            tokio::task::spawn_local(async move {
                if let Err(error) = traffic.complete_order(due).await {
                    traffic.failures.borrow_mut().get_or_insert((0, error)).0 += 1;
                }
            });
        }
        // Lets the last order begin, so that it is in the backlogs.
        tokio::task::yield_now().await;
    }

    async fn complete_order(&self, due: Instant) -> anyhow::Result<()> {
        if self.checkouts.len() + self.commands.len() >= MAX_OPEN_ORDERS {
            bail!("too many orders are open; choose a lower --rate");
        }
        let nth = self.arrived.replace(self.arrived.get() + 1);
        let skus = [2 * nth, 2 * nth + 1].map(|item| &self.skus[item % self.skus.len()]);
        let order = self.checkouts.run(due, nth, self.buy(nth, skus)).await?;
        let waited = due.elapsed().as_millis().try_into()?;
        self.waits_ms.borrow_mut().saturating_record(waited);
        self.done.borrow_mut().bought += 1;

        let command = async |name: &str, body: String| {
            let path = format!("{}/{order}/{name}", paths::admin::ORDERS);
            let sent = self.admin.command(&path, Some(&self.staff_session), &body);
            let due = Instant::now() + STAFF_DELAY;
            self.commands.run(due, nth, sent).await.map(drop)
        };
        let parcel = format!(r#"{{"carrier":"DHL","tracking":"JD{nth:010}"}}"#);
        command("ship", parcel).await?;
        self.done.borrow_mut().shipped += 1;
        if nth.is_multiple_of(ORDERS_FOR_EACH_REFUND) {
            let [sku, _] = skus;
            let goods =
                format!(r#"{{"lines":[{{"sku":"{sku}","quantity":1}}],"goods":"restock"}}"#);
            command("refund", goods).await?;
            self.done.borrow_mut().refunded += 1;
        }
        Ok(())
    }

    /// Returns the id of the order.
    async fn buy(&self, nth: usize, [first, second]: [&Sku; 2]) -> anyhow::Result<String> {
        let edge = &self.edge;
        let line = |sku: &Sku| format!(r#"{{"sku":"{sku}","quantity":1}}"#);
        let added = edge.command(paths::CART_ADD, None, &line(first)).await?;
        let session = added.session.context("a new guest got no session")?;
        let token = Some(session.as_str());
        edge.command(paths::CART_ADD, token, &line(second)).await?;

        let to = format!(r#""delivery_address":{{"name":"Shopper {nth}",{ADDRESS}}}"#);
        let body = format!("{{{to}}}");
        let quote = edge.command(paths::QUOTE, token, &body).await?;
        let Quote { quote_id, cart_id } = serde_json::from_str(&quote.body)?;
        // One address gets only ten messages a day.
        let body = format!(
            r#"{{{to},"contact":{{"email":"shopper-{nth}@example.org"}},"payment_method":"pm_card_visa","quote_id":"{quote_id}","cart_id":"{cart_id}"}}"#
        );
        let order = edge.command(paths::CHECKOUT, token, &body).await?;
        Ok(serde_json::from_str::<Order>(&order.body)?.id)
    }

    pub(super) fn done(&self) -> Done {
        *self.done.borrow()
    }

    pub(super) fn backlogs(&self) -> Vec<Backlog> {
        vec![
            self.checkouts.backlog("checkouts"),
            self.commands.backlog("commands of staff"),
        ]
    }

    pub(super) fn reset_waits(&self) {
        self.waits_ms.borrow_mut().reset();
    }

    pub(super) fn waits(&self, bench: &'static str) -> [Figure; 2] {
        [("p50", 0.5), ("p99", 0.99)].map(|(name, quantile)| {
            let ms = self.waits_ms.borrow().value_at_quantile(quantile);
            let name = format!("{name} from the first item to the order");
            Figure::new(bench, name, ms as f64, "ms")
        })
    }

    /// Fails if the shop has refused a shopper or staff.
    pub(super) fn check(&self) -> anyhow::Result<()> {
        match &*self.failures.borrow() {
            Some((count, first)) => bail!("{count} orders failed, the first with: {first:#}"),
            None => Ok(()),
        }
    }
}
