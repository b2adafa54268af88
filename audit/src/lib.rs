//! Reads both stores of a topology and compares them, order by order. New orders may arrive during
//! the audit, so it reads every order that looks wrong a second time.

pub mod accepted;
mod comparison;
mod conservation;
mod difference;
mod merge;
pub mod money;
mod orders;
mod reservations;
mod restocks;
mod sale;

use std::{collections::BTreeMap, pin::pin, time::Duration};

use anyhow::{Context, ensure};
use deploy_api::Topology;
use futures_util::{TryStreamExt, future::ready};
use indicatif::ProgressBar;
use inventory_api::{Consistency, InventoryClient};
use orders_payments::Statement;
use sqlx::{Connection, PgConnection, Row};
use storefront_types::{CallContext, MAX_PAGE_LIMIT};
use time::OffsetDateTime;
use uuid::Uuid;

use crate::{
    comparison::{OrderRecord, ReservationSummary, compare},
    merge::merge,
};

pub use conservation::{SkuTotals, StoreTotals, conservation};
pub use difference::{Difference, Lines};
pub use sale::{DEFAULT_WINDOW, Guarantee, Provider, SaleReport, check_payers};

/// Time limit for a call to the inventory, including all retries.
const DEADLINE: Duration = Duration::from_secs(15);

/// Time limit to record an accepted order, and to expire a reservation. The reconciler runs every
/// second.
pub const DEFAULT_GRACE: Duration = Duration::from_secs(30);

/// Prefix of the SKUs that direct clients of the inventory buy. They have no products and no orders,
/// so `chaos audit` skips them. The checks use the history instead.
pub const OWN_SKUS: &str = storefront_types::INVENTORY_TEST_PREFIX;

/// Limit of listed differences. The audit only counts further ones.
const MAX_DIFFERENCES: usize = 10_000;

/// Orders that the audit reads a second time in one query. They wait in memory until then.
const REREAD_BATCH: usize = 1_000;

/// The progress bar moves after this many orders.
const STEP: u64 = 1_000;

/// Reads the totals of both stores, and all differences.
pub async fn read(topology: &Topology) -> anyhow::Result<StoreTotals> {
    read_stores(
        topology.inventory()?,
        orders_database(topology)?,
        DEFAULT_GRACE,
        &ProgressBar::hidden(),
    )
    .await
}

/// Compares each order with its price, payment, refunds, restocks, documents, keys and gift cards, and
/// with the sandbox if the topology has one. Background work that is younger than `grace` may be open.
///
/// [`read`] has the differences in units, the late restocks and the ledger of sellers.
pub async fn read_sale(topology: &Topology, grace: Duration) -> anyhow::Result<SaleReport> {
    let provider = sandbox(topology, DEFAULT_WINDOW)?;
    let url = orders_database(topology)?;
    let progress = ProgressBar::hidden();
    let mut report = read_sale_of(
        topology.inventory()?,
        url,
        provider.as_ref(),
        grace,
        &progress,
    )
    .await?;
    check_payers(topology, grace, &mut report).await?;
    Ok(report)
}

/// Like [`read_sale`], but for any deployment.
pub async fn read_sale_of(
    client: InventoryClient,
    url: &str,
    provider: Option<&Provider>,
    grace: Duration,
    progress: &ProgressBar,
) -> anyhow::Result<SaleReport> {
    let client = client.with_deadline(DEADLINE);
    let context = CallContext::background(Uuid::new_v4());
    let stock = stock(&client, &context).await?.into_iter();
    let stock = stock.map(|(sku, (_, totals))| (sku, totals)).collect();
    sale::check(
        ((&client, &context), &stock),
        url,
        provider,
        grace,
        progress,
    )
    .await
}

/// The test payment provider of a topology. It accepts every test key.
pub fn sandbox(topology: &Topology, window: Duration) -> anyhow::Result<Option<Provider>> {
    let Some(address) = topology.sandbox() else {
        return Ok(None);
    };
    let statement = Statement::open(Some(&format!("http://{address}")), "sk_test_audit")?;
    Ok(Some(Provider { statement, window }))
}

/// The URL of the database with the orders.
pub fn orders_database(topology: &Topology) -> anyhow::Result<&str> {
    topology
        .databases
        .get("orders")
        .map(String::as_str)
        .context("the topology has no database for orders")
}

/// Like `read`, but for any deployment.
pub async fn read_stores(
    client: InventoryClient,
    url: &str,
    grace: Duration,
    progress: &ProgressBar,
) -> anyhow::Result<StoreTotals> {
    let client = client.with_deadline(DEADLINE);
    let context = CallContext::background(Uuid::new_v4());
    let mut sql = PgConnection::connect(url)
        .await
        .context("cannot reach PostgreSQL")?;
    ensure_migrated(&mut sql).await?;
    let mut audit = Audit {
        log_time_ms: reservations::log_time_ms(&client, &context).await?,
        own_time_ms: reservations::ms(OffsetDateTime::now_utc()),
        grace_ms: u64::try_from(grace.as_millis()).unwrap_or(u64::MAX),
        totals: StoreTotals::default(),
        suspects: Vec::new(),
    };
    let before = stock(&client, &context).await?;
    progress.set_message("counting orders");
    let orders: i64 = sqlx::query_scalar("select count(*) from shop_order")
        .fetch_one(&mut sql)
        .await?;
    progress.set_length(u64::try_from(orders)?);
    audit
        .compare_all((&client, &context), (&mut sql, url), progress)
        .await?;
    let restocks = restocks::differences(&mut sql, audit.grace_ms).await?;
    let money = money::differences(&mut sql, audit.grace_ms).await?;
    let mut totals = audit.totals;
    totals.differences.extend(money);
    totals.differences.extend(restocks);
    for (sku, (version, mut sku_totals)) in stock(&client, &context).await? {
        if sku_totals.is_oversold() {
            let highest = highest_backorder_limit(&mut sql, &sku).await?;
            sku_totals.backorder_limit = sku_totals.backorder_limit.max(highest);
        }
        if before.get(&sku).is_none_or(|(seen, _)| *seen != version) {
            totals.moved.insert(sku.clone());
        }
        totals.stock.insert(sku, sku_totals);
    }
    Ok(totals)
}

/// Looks for the newest relation that the audit's statements rely on.
async fn ensure_migrated(sql: &mut PgConnection) -> anyhow::Result<()> {
    let exists = sqlx::query_scalar("select to_regclass('gift_card_by_credit_order') is not null");
    let is_migrated: bool = exists.fetch_one(sql).await?;
    ensure!(
        is_migrated,
        "the database lacks tables of `orders`. Check its URL, or upgrade the shop first"
    );
    Ok(())
}

/// The most units of a SKU that the shop could ever sell in advance. PostgreSQL has a copy of the
/// inventory's movements.
async fn highest_backorder_limit(sql: &mut PgConnection, sku: &str) -> anyhow::Result<u64> {
    let highest = "select max((movement ->> 'in_advance')::bigint) from stock_movement
                   where sku = $1 and movement ? 'in_advance'";
    let highest: Option<i64> = sqlx::query_scalar(highest).bind(sku).fetch_one(sql).await?;
    Ok(highest.unwrap_or_default().try_into()?)
}

/// Reads every SKU and its version, linearizably.
async fn stock(
    client: &InventoryClient,
    context: &CallContext,
) -> anyhow::Result<BTreeMap<String, (u64, SkuTotals)>> {
    let mut all = BTreeMap::new();
    let mut cursor = None;
    loop {
        let page = client.stock_page_of(
            context,
            MAX_PAGE_LIMIT,
            cursor.as_deref(),
            Consistency::Linearizable,
        );
        let page = page.await.context("cannot reach the inventory")?;
        for stock in page
            .items
            .into_iter()
            .filter(|stock| !is_own(stock.sku.as_str()))
        {
            let totals = stock.totals;
            let sku_totals = SkuTotals {
                received: totals.received,
                adjusted: totals.adjusted,
                sold: totals.sold,
                on_hand: stock.on_hand(),
                reserved: stock.reserved(),
                missing: stock.missing(),
                backorder_limit: stock.in_advance.map_or(0, |limit| limit.units),
            };
            all.insert(stock.sku.to_string(), (stock.version, sku_totals));
        }
        cursor = page.next_cursor;
        if cursor.is_none() {
            return Ok(all);
        }
    }
}

/// Only the direct clients of a run buy these SKUs. They have no orders.
fn is_own(sku: &str) -> bool {
    sku.starts_with(OWN_SKUS)
}

/// The state of an audit.
struct Audit {
    log_time_ms: u64,
    own_time_ms: u64,
    grace_ms: u64,
    totals: StoreTotals,
    /// Orders that looked wrong at first. They may have been on their way from the inventory to
    /// PostgreSQL.
    suspects: Vec<Suspect>,
}

/// The first reading of an order from both stores.
struct Suspect {
    id: Uuid,
    reservation: Option<ReservationSummary>,
    record: Option<OrderRecord>,
}

/// A client of the inventory, and the context of its calls.
type Inventory<'a> = (&'a InventoryClient, &'a CallContext);

impl Audit {
    async fn compare_all(
        &mut self,
        inventory: Inventory<'_>,
        (sql, url): (&mut PgConnection, &str),
        progress: &ProgressBar,
    ) -> anyhow::Result<()> {
        progress.set_message("comparing orders");
        // Read PostgreSQL before the inventory, because an order reaches the inventory first. So
        // the inventory has every order of this snapshot.
        let mut snapshot = orders::Snapshot::open(url).await?;
        self.totals.ordered = snapshot.archived_units().await?;
        let ours =
            |reservation: &ReservationSummary| reservation.lines.iter().all(|(sku, _)| is_own(sku));
        let reservations = reservations::reservations(inventory.0.clone(), inventory.1.clone());
        let reservations = reservations.try_filter(move |reservation| ready(!ours(reservation)));
        let mut pairs = pin!(merge(
            reservations,
            snapshot.records(),
            |reservation| reservation.id,
            |record| record.id
        ));
        while let Some((reservation, record)) = pairs.try_next().await? {
            let totals = &mut self.totals;
            totals.add(reservation.as_ref(), record.as_ref());
            totals.reservations += u64::from(reservation.is_some());
            totals.orders += u64::from(
                record
                    .as_ref()
                    .is_some_and(|record| record.placed_at_ms.is_some()),
            );
            if totals.orders.is_multiple_of(STEP) {
                progress.set_position(totals.orders);
            }
            if self
                .difference(reservation.as_ref(), record.as_ref())
                .is_some()
            {
                let id = reservation
                    .as_ref()
                    .map(|of| of.id)
                    .or(record.as_ref().map(|of| of.id))
                    .unwrap_or_default();
                self.suspects.push(Suspect {
                    id,
                    reservation,
                    record,
                });
            }
            if self.suspects.len() >= REREAD_BATCH {
                self.reread(inventory, sql).await?;
            }
        }
        self.reread(inventory, sql).await
    }

    fn difference(
        &self,
        reservation: Option<&ReservationSummary>,
        record: Option<&OrderRecord>,
    ) -> Option<Difference> {
        let clock_ms = match reservation {
            Some(_) => self.log_time_ms,
            // The inventory has forgotten an order that is old by its clock, or by the shop's.
            None => self.log_time_ms.max(self.own_time_ms),
        };
        compare(reservation, record, clock_ms, self.grace_ms)
    }

    /// Reads the suspects again, and keeps those that still differ.
    async fn reread(
        &mut self,
        inventory: Inventory<'_>,
        sql: &mut PgConnection,
    ) -> anyhow::Result<()> {
        let suspects = std::mem::take(&mut self.suspects);
        let ids: Vec<Uuid> = suspects.iter().map(|of| of.id).collect();
        // On a busy shop, most of these orders arrived after the snapshot, and PostgreSQL has them
        // by now.
        let mut recorded = orders::of_ids(sql, &ids).await?;
        for Suspect {
            id,
            reservation: seen_reservation,
            record: seen_record,
        } in suspects
        {
            let mut reservation = seen_reservation.clone();
            let mut record = recorded.remove(&id);
            let mut difference = self.difference(reservation.as_ref(), record.as_ref());
            let has_room = self.totals.differences.len() < MAX_DIFFERENCES;
            if difference.is_some() && has_room {
                // Read the inventory first. Otherwise, an order that is recorded between both reads
                // would look lost.
                reservation = reservations::reservation(inventory.0, inventory.1, id).await?;
                record = orders::of_ids(sql, &[id]).await?.remove(&id);
                difference = self.difference(reservation.as_ref(), record.as_ref());
            }
            self.totals
                .remove(seen_reservation.as_ref(), seen_record.as_ref());
            self.totals.add(reservation.as_ref(), record.as_ref());
            match difference {
                Some(difference) if has_room => self.totals.differences.push(difference),
                difference => self.totals.more += u64::from(difference.is_some()),
            }
        }
        Ok(())
    }
}

/// The orders in PostgreSQL that contain a SKU, and their units of it.
pub async fn orders_of(topology: &Topology, sku: &str) -> anyhow::Result<BTreeMap<Uuid, u64>> {
    let mut sql = PgConnection::connect(orders_database(topology)?)
        .await
        .context("cannot reach PostgreSQL")?;
    let rows = sqlx::query("select order_id, quantity from order_item where sku = $1")
        .bind(sku)
        .fetch_all(&mut sql)
        .await?;
    let order = |row: &sqlx::postgres::PgRow| {
        Ok((
            row.try_get("order_id")?,
            u64::try_from(row.try_get::<i64, _>("quantity")?)?,
        ))
    };
    rows.iter().map(order).collect()
}
