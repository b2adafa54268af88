//! Creates the partitions of the coming months. An order whose month has none goes into the default
//! partition, and moves when the month is created.

use std::time::Duration;

use storefront_service::jobs::Job;
use time::OffsetDateTime;

use crate::{Connections, DatabaseError, within};

/// Tables with a partition for each month, and the columns with the order's id.
const BY_MONTH: [(&str, &str); 2] = [("shop_order", "id"), ("order_item", "order_id")];

/// Age of the oldest cart that a shopper can still buy. An order belongs to the month in which its
/// cart began.
const OLDEST_CART: time::Duration = time::Duration::days(31);

/// The month of the oldest carts, this month, and the next three.
const MONTHS: i32 = 5;

/// Pause between two checks.
const POLL_INTERVAL: Duration = Duration::from_secs(6 * 60 * 60);

/// Pause after a failure.
const RETRY: Duration = Duration::from_secs(60);

/// Creates the missing partitions and returns their number. If several instances try at the same
/// time, one does the work and the others get 0.
pub async fn make_months(sql: &Connections, now: OffsetDateTime) -> Result<i32, DatabaseError> {
    let mut created = 0;
    for (table, column) in BY_MONTH {
        let months = sqlx::query_scalar!(
            r#"select make_months($1, $2, $3, $4) as "made!""#,
            table,
            column,
            now - OLDEST_CART,
            MONTHS
        );
        created += within(months.fetch_one(sql)).await?;
    }
    Ok(created)
}

/// Creates missing partitions at the start and then every six hours. Never returns.
pub async fn keep_months_ahead(sql: Connections, job: Job) {
    loop {
        let created = job.note(make_months(&sql, OffsetDateTime::now_utc()).await);
        if let Some(created @ 1..) = created {
            tracing::info!(created, "created partitions for the coming months");
        }
        job.pause(if created.is_some() {
            POLL_INTERVAL
        } else {
            RETRY
        })
        .await;
    }
}
