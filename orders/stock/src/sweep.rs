//! The job that visits every SKU in turn: it copies its history, and settles what it no longer owes.

use std::{collections::BTreeMap, time::Duration};

use catalog_api::Supply;
use inventory_api::{Stock, StockPage};
use orders_db::within;
use storefront_service::{
    background_context,
    jobs::{Job, skip_failed},
};
use storefront_types::{MAX_PAGE_LIMIT, Sku};

use crate::{
    app::App,
    debts::{has_debt, is_untracked, is_virtual},
    history::is_listed,
};

/// Pause between two pages of SKUs. Three million SKUs take about nine hours, well within the two
/// days that the inventory remembers.
const PAUSE: Duration = Duration::from_secs(2);

/// A SKU with more open lines is settled only when its units arrive, because the sum takes long.
const MAX_OPEN_LINES: i64 = 10_000;

/// The SKUs that owe more units than their open orders have. After a rewind, PostgreSQL may lack orders.
const OVERDRAWN: &str = "
    select asked.sku from unnest($1::text[], $2::bigint[]) as asked (sku, missing), lateral (
        select count(*) as lines, coalesce(sum(units), 0) as units
        from (select units from commitment where sku = asked.sku and units > 0 limit $3) line) unshipped
    where lines < $3 and units < missing and is_compared_with_inventory()";

/// Never ends.
pub(crate) async fn run(app: App, job: Job) {
    let mut cursor: Option<String> = None;
    // Earlier releases announce no change of kind, so one whole round looks for their leftovers.
    let mut checks_kinds = true;
    let mut has_missed = false;
    loop {
        job.pause(PAUSE).await;
        let visit = app.visit(cursor.as_deref(), checks_kinds).await;
        let Some((next, is_checked)) = job.note(visit) else {
            continue;
        };
        has_missed |= !is_checked;
        cursor = next;
        if cursor.is_none() {
            checks_kinds = std::mem::take(&mut has_missed);
        }
    }
}

impl App {
    /// Returns where the next page begins, and whether the kinds of this one need no other look.
    async fn visit(
        &self,
        cursor: Option<&str>,
        checks_kinds: bool,
    ) -> anyhow::Result<(Option<String>, bool)> {
        let context = background_context();
        let page = self.inventory.stock_page(&context, MAX_PAGE_LIMIT, cursor);
        let StockPage {
            items, next_cursor, ..
        } = page.await?;
        self.stock.copy_page(&items).await;
        let goods: Vec<&Stock> = items.iter().filter(|one| is_listed(&one.sku)).collect();
        skip_failed("debts", self.settle_page(&goods).await);
        let is_checked = !checks_kinds
            || skip_failed("former kinds", self.end_former_kinds(&goods).await).unwrap_or_default();
        Ok((next_cursor, is_checked))
    }

    /// Those of the SKUs that are on sale as goods that are not digital. A page fits into one request.
    async fn physical(&self, skus: &[Sku]) -> anyhow::Result<Vec<Sku>> {
        if skus.is_empty() {
            return Ok(Vec::new());
        }
        let prices = self.catalog.prices(&background_context(), skus).await?;
        let quotes = prices.quotes.into_iter();
        let physical = quotes.filter(|quote| !quote.attributes.supply.is_digital());
        Ok(physical.map(|quote| quote.sku).collect())
    }

    async fn settle_page(&self, goods: &[&Stock]) -> anyhow::Result<()> {
        let mut names = Vec::new();
        let mut missing = Vec::new();
        for stock in goods {
            if stock.locations.iter().any(has_debt) {
                names.push(stock.sku.as_str());
                missing.push(stock.missing().cast_signed());
            }
        }
        if names.is_empty() {
            return Ok(());
        }
        let find = sqlx::query_scalar::<_, String>(OVERDRAWN);
        let find = find.bind(names).bind(missing).bind(MAX_OPEN_LINES);
        let overdrawn = within(find.fetch_all(&self.sql)).await?;
        let mut skus = Vec::new();
        let mut limited = Vec::new();
        for stock in goods {
            if overdrawn.iter().any(|sku| sku == stock.sku.as_str()) {
                // The limit of a download counts the units that have left.
                match stock.in_advance.is_some() && !is_untracked(stock) {
                    true => limited.push(stock.sku.clone()),
                    false => skus.push(stock.sku.clone()),
                }
            }
        }
        let physical = skip_failed("limited goods", self.physical(&limited).await);
        skus.extend(physical.unwrap_or_default());
        if !skus.is_empty() {
            Box::pin(self.shelves().settle_debts(&skus)).await?;
        }
        Ok(())
    }

    /// Ends the stock that physical goods have at `virtual`. Returns whether none is left.
    async fn end_former_kinds(&self, goods: &[&Stock]) -> anyhow::Result<bool> {
        let mut units = BTreeMap::new();
        for stock in goods {
            if let Some(at) = stock.locations.iter().find(|at| is_virtual(at)) {
                units.insert(stock.sku.clone(), at.on_hand);
            }
        }
        let skus: Vec<Sku> = units.keys().cloned().collect();
        let shelves = self.shelves();
        let mut is_done = true;
        for sku in self.physical(&skus).await? {
            if shelves.has_become_digital(&sku).await? {
                is_done = false;
                continue;
            }
            if let Some(units) = units.get(&sku).filter(|units| **units > 0) {
                tracing::warn!(%sku, units, "physical goods lose their units at `virtual`; count their shelves");
            }
            is_done &= shelves.end_other_kinds(&sku, Supply::Counted).await?;
        }
        Ok(is_done)
    }
}
