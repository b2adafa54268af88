//! Shoppers with sessions, and the requests that they send.

use std::{
    cell::{Cell, RefCell},
    time::Duration,
};

use anyhow::{Context, ensure};
use catalog_api::{Product, ProductPage};
use chaos::workload::{Shopper, ShopperError};
use futures_util::{StreamExt, TryStreamExt};
use orders_api::paths;
use storefront_types::Sku;
use uuid::Uuid;

use super::request::{check_out, post};
use crate::{
    drive::Round,
    wire::{Wire, get},
};

/// Number of products that shoppers buy. It is large, so that they do not all need the same SKU.
const PRODUCTS: usize = 300;

/// Sessions that start at the same time.
pub(super) const REGISTERING: usize = 16;

/// Limit for attempts to start a session, and the pause between them.
const ATTEMPTS: u32 = 40;
const PAUSE: Duration = Duration::from_millis(250);

/// A shopper with a connection.
struct ConnectedShopper {
    wire: Wire,
    token: String,
}

/// The result of a successful checkout.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CheckoutResult {
    /// Status 201.
    Recorded,
    /// Status 202.
    Accepted,
}

/// Numbers of successful checkouts since the last `take_counts`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Counts {
    pub(crate) recorded: u64,
    pub(crate) accepted: u64,
}

impl Counts {
    pub(crate) fn share(&self, part: u64) -> f64 {
        part as f64 / (self.recorded + self.accepted).max(1) as f64
    }

    /// Recorded checkouts a second, if the round had this throughput.
    pub(crate) fn per_s(&self, round: &Round) -> f64 {
        self.share(self.recorded) * round.ops_per_s
    }
}

/// A pool of shoppers. The idle ones wait in a queue.
pub(crate) struct Shoppers {
    edge: String,
    idle: RefCell<Vec<ConnectedShopper>>,
    skus: Vec<Sku>,
    counts: Cell<Counts>,
    turn: Cell<usize>,
    /// The first error since the last `take_refusal`.
    refusal: RefCell<Option<String>>,
}

impl Shoppers {
    /// Registers `count` shoppers at an edge, and finds products to buy.
    pub(crate) async fn make(edge: &str, count: usize) -> anyhow::Result<Self> {
        let http = reqwest::Client::new();
        let registering = futures_util::stream::iter(0..count)
            .map(|_| retry(async || Shopper::register(http.clone(), edge).await));
        let registered: Vec<Shopper> = registering
            .buffer_unordered(REGISTERING)
            .try_collect()
            .await?;
        let mut idle = Vec::with_capacity(count);
        for shopper in registered {
            idle.push(ConnectedShopper {
                wire: Wire::open(edge).await?,
                token: shopper.token().to_owned(),
            });
        }
        let skus = skus(edge).await?;
        Ok(Self {
            edge: edge.to_owned(),
            idle: RefCell::new(idle),
            skus,
            counts: Cell::default(),
            turn: Cell::default(),
            refusal: RefCell::default(),
        })
    }

    pub(crate) fn skus(&self) -> &[Sku] {
        &self.skus
    }

    pub(crate) fn take_refusal(&self) -> Option<String> {
        self.refusal.take()
    }

    pub(crate) fn take_counts(&self) -> Counts {
        self.counts.take()
    }

    /// Runs a whole checkout of an idle shopper.
    pub(crate) async fn buy(&self) -> anyhow::Result<CheckoutResult> {
        let mut one = self
            .idle
            .borrow_mut()
            .pop()
            .context("no shopper is idle; prepare more sessions")?;
        let done = self.check_out(&mut one).await;
        if let Err(error) = &done {
            self.refusal
                .borrow_mut()
                .get_or_insert_with(|| format!("{error:#}"));
            // The old connection may still receive the rest of a response, so open a new one.
            one.wire = Wire::open(&self.edge).await?;
        }
        self.idle.borrow_mut().insert(0, one);
        let mut counts = self.counts.get();
        match done {
            Ok(CheckoutResult::Recorded) => counts.recorded += 1,
            Ok(CheckoutResult::Accepted) => counts.accepted += 1,
            Err(_) => {}
        }
        self.counts.set(counts);
        done
    }

    async fn check_out(&self, one: &mut ConnectedShopper) -> anyhow::Result<CheckoutResult> {
        for _ in 0..2 {
            let sku = &self.skus[self.turn.replace(self.turn.get() + 1) % self.skus.len()];
            let body = format!(r#"{{"sku":"{sku}","quantity":1}}"#);
            let (status, answer) = one
                .wire
                .exchange(&post(paths::CART_ADD, Some(&one.token), "", &body))
                .await?;
            ensure!(
                status == 200,
                "{status}: {}",
                String::from_utf8_lossy(answer)
            );
        }
        let key = Uuid::new_v4();
        let mut ticket = None;
        loop {
            let reply = check_out(&mut one.wire, &one.token, key, ticket.as_deref()).await?;
            match reply.status {
                201 => return Ok(CheckoutResult::Recorded),
                202 => return Ok(CheckoutResult::Accepted),
                _ => {
                    ticket = Some(
                        reply
                            .ticket
                            .with_context(|| format!("{}: {}", reply.status, reply.refusal))?,
                    )
                }
            }
            tokio::time::sleep(reply.retry_after).await;
        }
    }
}

/// Starts a session, with retries. An edge that started before the services behind it does not call
/// them for a moment.
pub(super) async fn retry(
    begin: impl AsyncFn() -> Result<Shopper, ShopperError>,
) -> anyhow::Result<Shopper> {
    let mut attempt = 1;
    loop {
        match begin().await {
            Ok(shopper) => return Ok(shopper),
            Err(error) if attempt == ATTEMPTS => return Err(error.into()),
            Err(_) => tokio::time::sleep(PAUSE).await,
        }
        attempt += 1;
    }
}

/// The first variants of many products.
pub(crate) async fn skus(edge: &str) -> anyhow::Result<Vec<Sku>> {
    let mut wire = Wire::open(edge).await?;
    let mut skus = Vec::new();
    let mut cursor = String::new();
    loop {
        let (_, body) = wire
            .exchange(&get(&format!(
                "{}?limit=100{cursor}",
                catalog_api::paths::PRODUCTS
            )))
            .await?;
        let page: ProductPage =
            serde_json::from_slice(body).context("cannot read the page of products")?;
        for item in page.items {
            let (_, body) = wire
                .exchange(&get(
                    &catalog_api::paths::PRODUCT.replace("{id_or_handle}", &item.handle)
                ))
                .await?;
            let product: Product =
                serde_json::from_slice(body).context("cannot read the product")?;
            skus.extend(
                product
                    .variants
                    .into_iter()
                    .next()
                    .map(|variant| variant.sku),
            );
        }
        match page.next_cursor {
            Some(next) if skus.len() < PRODUCTS => cursor = format!("&cursor={next}"),
            _ => break,
        }
    }
    ensure!(skus.len() > 1, "the shop has no products");
    Ok(skus)
}
