//! The job that keeps the table `commitment` ready for reads. It runs its backfill, and finds the
//! origins of a best seller's orders, which are too many for a request.

use std::time::Duration;

use inventory_api::Consistency;
use orders_db::{DatabaseError, within};
use orders_records::RecordError;
use storefront_service::{
    background_context,
    jobs::{Job, Progress, note_work, skip_failed},
};
use storefront_types::{OrderId, Sku};
use uuid::Uuid;

use crate::{
    shelf::{FEW_WITHOUT_ORIGIN, ShelfReader},
    upgrade::step_1_commitments::backfill,
};

/// At 232 orders a second, a read finds about 3,000 lines without an origin.
const POLL_INTERVAL: Duration = Duration::from_secs(10);

/// Orders of one step.
const BATCH_SIZE: u16 = 500;

/// Rows that a pass searches for SKUs with many lines.
const PAGE_ROWS: i64 = 100_000;

/// Whether the backfill runs, where the next page begins, and the SKUs with more than `$3` lines without an
/// origin. They are from the page after `$1`, or have a hundredth of the latest sales.
const SEARCH: &str = "
    with page as (select sku, count(*) as lines from (select sku from commitment where sku > $1 and units > 0 order by sku limit $2) rows group by sku),
        next as (select max(sku) as sku from page having sum(lines) = $2),
        latest as (select sku from (select sku from commitment order by order_id desc limit 1000) rows group by sku having count(*) >= 10)
    select exists (select from commitment_backfill), coalesce((table next), ''), array(
        select sku from (select sku from page where lines > $3 union table next union table latest) found
        where (select true from commitment where sku = found.sku and location = '?' and units > 0 offset $3 limit 1))";

/// Leaves out the newest `$2` lines.
const WITHOUT_ORIGIN: &str = "
    select order_id from (
        select order_id from commitment where sku = $1 and location = '?' and units > 0 order by placed_at desc, order_id desc offset $2) line
    where (select true from order_origin where order_id = line.order_id) is null limit $3";

/// Never ends.
pub(crate) async fn run(shelves: ShelfReader, job: Job) {
    let mut cursor = String::new();
    let mut pause = Duration::ZERO;
    loop {
        job.pause(pause).await;
        pause = POLL_INTERVAL;
        if job.note(pass(&shelves, &mut cursor).await) == Some(Progress::More) {
            pause = Duration::ZERO;
        }
    }
}

async fn pass(shelves: &ShelfReader, cursor: &mut String) -> Result<Progress, DatabaseError> {
    let search = sqlx::query_as::<_, (bool, String, Vec<String>)>(SEARCH).persistent(false);
    let search = search
        .bind(cursor.as_str())
        .bind(PAGE_ROWS)
        .bind(FEW_WITHOUT_ORIGIN);
    let (is_backfilling, next, skus) = within(search.fetch_one(&shelves.sql)).await?;
    let mut has_more = false;
    if is_backfilling {
        has_more = repeated(|| backfill(&shelves.sql)).await?;
    }
    for sku in skus.iter().filter_map(|sku| Sku::parse(sku).ok()) {
        let found = repeated(|| find_origins(shelves, &sku)).await;
        has_more |= skip_failed(&sku, found) == Some(true);
    }
    if !has_more {
        *cursor = next;
    }
    Ok(Progress::more_if(has_more))
}

/// Runs a step while it has more to do, and returns whether it still has at the end of a pass.
async fn repeated<E, F: Future<Output = Result<Progress, E>>>(
    step: impl Fn() -> F,
) -> Result<bool, E> {
    /// A pass ends within seconds.
    const MAX_STEPS: usize = 20;
    for _ in 0..MAX_STEPS {
        if step().await? == Progress::Done {
            return Ok(false);
        }
    }
    Ok(true)
}

async fn find_origins(shelves: &ShelfReader, sku: &Sku) -> Result<Progress, RecordError> {
    let context = background_context();
    let stock = shelves.inventory.stock(&context, sku, Consistency::Local);
    if stock.await?.is_none_or(|stock| stock.locations.len() < 2) {
        return Ok(Progress::Done);
    }
    let orders = sqlx::query_scalar::<_, Uuid>(WITHOUT_ORIGIN).persistent(false);
    let orders = orders
        .bind(sku.as_str())
        .bind(FEW_WITHOUT_ORIGIN)
        .bind(i64::from(BATCH_SIZE));
    let orders = within(orders.fetch_all(&shelves.sql)).await?;
    let is_full = orders.len() == usize::from(BATCH_SIZE);
    if !orders.is_empty() {
        shelves
            .look_up(orders.into_iter().map(OrderId::new).collect())
            .await?;
        note_work();
    }
    Ok(Progress::more_if(is_full))
}
