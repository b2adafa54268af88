//! The job that visits every SKU in turn: it copies its history, and settles what it no longer owes.

use std::time::Duration;

use inventory_api::{Stock, StockPage};
use orders_db::within;
use storefront_service::{
    background_context,
    jobs::{Job, skip_failed},
};
use storefront_types::MAX_PAGE_LIMIT;

use crate::{
    app::App,
    debts::{has_debt, is_untracked},
    history::is_listed,
    upgrade::step_2_former_kinds::end_former_kinds,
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
    // One whole round looks for the leftovers of former kinds.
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
            || skip_failed("former kinds", end_former_kinds(self, &goods).await)
                .unwrap_or_default();
        Ok((next_cursor, is_checked))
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
}
