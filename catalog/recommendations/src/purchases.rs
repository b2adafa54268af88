//! Consumes order events, and stores the purchases.

use std::{sync::Arc, time::Duration};

use catalog_products::leadership::Leadership;
use serde::Deserialize;
use sqlx::Row;
use storefront_service::database::Pool;
use storefront_service::{
    events::{Event, EventStream, Place, Position},
    jobs::Job,
};
use storefront_types::{OrderId, ShopperId, Sku};
use time::OffsetDateTime;
use tokio::sync::Mutex;
use uuid::Uuid;

/// Pause after an error, and while another catalog does this work.
const PAUSE: Duration = Duration::from_secs(2);

#[derive(Deserialize)]
struct Placed {
    order_id: OrderId,
    shopper_id: ShopperId,
    lines: Vec<Line>,
    #[serde(with = "time::serde::rfc3339")]
    placed_at: OffsetDateTime,
}

#[derive(Deserialize)]
struct Line {
    sku: Sku,
}

#[derive(Deserialize)]
struct Undone {
    order_id: OrderId,
    /// Absent in a cancellation, which is always complete.
    is_complete: Option<bool>,
}

/// Purchases of a batch of events, column by column.
#[derive(Default)]
struct Purchases {
    orders: Vec<Uuid>,
    shoppers: Vec<Uuid>,
    skus: Vec<String>,
    times: Vec<OffsetDateTime>,
    undone: Vec<Uuid>,
}

impl Purchases {
    fn add(&mut self, event: Event) -> serde_json::Result<()> {
        match event.kind.as_str() {
            "orders.order-placed.v1" => {
                let Placed {
                    order_id,
                    shopper_id,
                    lines,
                    placed_at,
                } = serde_json::from_value(event.data)?;
                for line in lines {
                    self.orders.push(order_id.uuid());
                    self.shoppers.push(shopper_id.uuid());
                    self.skus.push(line.sku.as_str().to_owned());
                    self.times.push(placed_at);
                }
            }
            "orders.order-cancelled.v1" | "orders.order-returned.v1" => {
                let Undone {
                    order_id,
                    is_complete,
                } = serde_json::from_value(event.data)?;
                self.undone
                    .extend((is_complete != Some(false)).then(|| order_id.uuid()));
            }
            _ => {}
        }
        Ok(())
    }
}

/// Stores the purchases of new events while this catalog is the leader. Never returns.
pub async fn follow(
    (pool, leadership): (Pool, Leadership),
    events: Arc<Mutex<EventStream>>,
    region: String,
    job: Job,
) {
    let mut events = events.lock().await;
    loop {
        let done = leadership
            .if_leader(step(&pool, &mut events, &region))
            .await;
        if job.note(done).is_none() || !leadership.is_leader() {
            job.pause(PAUSE).await;
        }
    }
}

async fn step(pool: &Pool, events: &mut EventStream, region: &str) -> anyhow::Result<()> {
    let row = sqlx::query(
        "select millis, number, transaction_id, row_id from event_position where region = $1",
    )
    .bind(region)
    .fetch_optional(pool)
    .await?;
    let position = match row {
        Some(row) => Position {
            millis: row.try_get("millis")?,
            number: row.try_get("number")?,
            place: Place {
                transaction_id: row.try_get("transaction_id")?,
                row_id: row.try_get("row_id")?,
            },
        },
        None => Position::default(),
    };
    let Some(batch) = events.after(position).await? else {
        return Ok(());
    };
    let mut purchases = Purchases::default();
    for event in batch.events {
        if let Err(error) = purchases.add(event) {
            tracing::error!(%error, "an event is unreadable, so its purchases do not count");
        }
    }
    let Purchases {
        orders,
        shoppers,
        skus,
        times,
        undone,
    } = purchases;
    let mut sql = pool.begin().await?;
    let insert = "insert into purchase (order_id, product_id, shopper_id, placed_at)
         select distinct on (order_id, product_id) order_id, product_id, shopper_id, placed_at
         from unnest($1::uuid[], $2::uuid[], $3::text[], $4::timestamptz[]) as line (order_id, shopper_id, sku, placed_at)
         join sku_for_sale using (sku) on conflict do nothing";
    sqlx::query(insert)
        .bind(orders)
        .bind(shoppers)
        .bind(skus)
        .bind(times)
        .execute(&mut *sql)
        .await?;
    sqlx::query("delete from purchase where order_id = any($1)")
        .bind(undone)
        .execute(&mut *sql)
        .await?;
    let moved = "insert into event_position (region, millis, number, transaction_id, row_id) values ($1, $2, $3, $4, $5)
         on conflict (region) do update set millis = $2, number = $3, transaction_id = $4, row_id = $5";
    sqlx::query(moved)
        .bind(region)
        .bind(batch.last.millis)
        .bind(batch.last.number)
        .bind(batch.last.place.transaction_id)
        .bind(batch.last.place.row_id)
        .execute(&mut *sql)
        .await?;
    Ok(sql.commit().await?)
}
