//! Adds the open orders that are older than the table `commitment` (migration 0085). Operators rebuild
//! the table in the same way.

use orders_db::{Connections, DatabaseError, within};
use storefront_service::jobs::{Progress, note_work};
use time::OffsetDateTime;
use uuid::Uuid;

/// Orders of one statement, which locks them.
const BATCH_SIZE: u16 = 500;

/// The open orders after the position of the backfill. Their status may change meanwhile.
const NEXT_ORDERS: &str = "
    select next.placed_at, id from commitment_backfill done, unnest(open_statuses()) wanted, lateral (
        select placed_at, id from shop_order where status = wanted and (placed_at, id) > (done.placed_at, done.order_id)
        order by placed_at, id limit $1) next
    order by 1, 2 limit $1";

/// Several instances may do this at the same time.
pub(crate) async fn backfill(sql: &Connections) -> Result<Progress, DatabaseError> {
    let next = sqlx::query_as::<_, (OffsetDateTime, Uuid)>(NEXT_ORDERS).persistent(false);
    let orders = within(next.bind(i64::from(BATCH_SIZE)).fetch_all(sql)).await?;
    let last = orders
        .last()
        .filter(|_| orders.len() == usize::from(BATCH_SIZE));
    let add = sqlx::query(
        "with moved as (update commitment_backfill set placed_at = $2, order_id = $3 where (placed_at, order_id) < ($2::timestamptz, $3::uuid)),
             ended as (delete from commitment_backfill where $3 is null)
         select refresh_commitments($1)",
    );
    let add = add
        .bind(Vec::from_iter(orders.iter().map(|(_, id)| *id)))
        .bind(last.map(|(placed_at, _)| *placed_at))
        .bind(last.map(|(_, id)| *id));
    within(add.execute(sql)).await?;
    note_work();
    Ok(Progress::more_if(last.is_some()))
}
