//! Recorded orders in PostgreSQL.

use std::sync::Arc;

use inventory_api::{InventoryClient, MAX_BATCH_COMMANDS};
use orders_api::{Contact, Order, PushSubscription};
use orders_db::{Batcher, Connections, DatabaseError, within};
use sqlx::{AssertSqlSafe, types::Json};
use storefront_service::{background_context, jobs::skip_failed};
use storefront_types::{IdempotencyKey, OrderId, Page, ReservationId, ShopperId, Sku};
use time::OffsetDateTime;
use uuid::Uuid;

use crate::{columns::NewOrder, recorder, rows};

/// Cheap to clone.
#[derive(Clone)]
pub struct OrderStore {
    pub(crate) sql: Connections,
    new: Batcher<NewOrder, ()>,
}

/// The columns of a [`rows::OrderRow`]. The primary may be far away, so one statement has the items too.
const ORDER_COLUMNS: &str = "id, price, delivery_address, placed_at, status,
    (select coalesce(json_agg(item order by position), '[]') from order_item item where order_id = shop_order.id and position > 0) as items";

impl OrderStore {
    pub fn new(sql: Connections) -> Self {
        sql.rehearse_after_outage("record", |sql| Box::pin(recorder::insert(sql, &[])));
        let recording = sql.clone();
        let record = move |batch: Arc<Vec<NewOrder>>| {
            let sql = recording.clone();
            async move { recorder::record(&sql, &batch).await }
        };
        Self {
            sql,
            new: Batcher::timed(
                "record",
                recorder::MAX_BATCH,
                recorder::LANES,
                recorder::TIMING,
                record,
            ),
        }
    }

    /// Records an accepted order with its items, payment and event. Safe to repeat.
    pub async fn record(&self, order: NewOrder) -> Result<(), DatabaseError> {
        self.new.load_optional(order).await.map(drop)
    }

    /// Lets the inventory drop its copies of recorded orders, but only of those whose commit a second
    /// statement proves. Returns their number. The recovery records the others again.
    pub async fn acknowledge(
        &self,
        inventory: &InventoryClient,
        recorded: &[ReservationId],
    ) -> anyhow::Result<usize> {
        let mut acknowledged = 0;
        for ids in recorded.chunks(MAX_BATCH_COMMANDS) {
            let ids: Vec<Uuid> = ids.iter().map(|id| id.uuid()).collect();
            let committed = within(recorder::committed(&self.sql, &ids)).await?;
            if committed.len() < ids.len()
                && let Some(id) = ids.iter().find(|id| !committed.contains(id))
            {
                let lacking = "PostgreSQL lacks an order that it confirmed; the inventory keeps it";
                skip_failed::<()>(id, Err(lacking));
            }
            if !committed.is_empty() {
                acknowledged += committed.len();
                let ids = committed.into_iter().map(ReservationId::new).collect();
                inventory.acknowledge(&background_context(), ids).await?;
            }
        }
        Ok(acknowledged)
    }

    /// The first of these orders that exists and belongs to the shopper.
    pub async fn find(
        &self,
        ids: &[OrderId],
        shopper: ShopperId,
    ) -> Result<Option<Order>, DatabaseError> {
        let ids: Vec<Uuid> = ids.iter().map(|id| id.uuid()).collect();
        let find = sqlx::query_as(AssertSqlSafe(format!(
            "select {ORDER_COLUMNS} from shop_order
             where id = any($1) and owner_of(shopper_id, contact) = $2 order by array_position($1, id) limit 1"
        )));
        let found = find
            .bind(ids)
            .bind(shopper.uuid())
            .fetch_optional(&self.sql);
        Ok(within(found).await?.map(rows::order))
    }

    /// The order that a checkout with this key made.
    pub async fn find_by_key(
        &self,
        key: &IdempotencyKey,
        shopper: ShopperId,
    ) -> Result<Option<Order>, DatabaseError> {
        let find = sqlx::query_as(AssertSqlSafe(format!(
            "select {ORDER_COLUMNS} from shop_order
             where shopper_id in (select $1 union all select guest_id from guest_link where account_id = $1)
               and owner_of(shopper_id, contact) = $1 and idempotency_key = $2 order by placed_at desc limit 1"
        )));
        let found = find
            .bind(shopper.uuid())
            .bind(key.as_str())
            .fetch_optional(&self.sql);
        Ok(within(found).await?.map(rows::order))
    }

    /// A shopper's orders, newest first, after a cursor.
    pub async fn history(
        &self,
        shopper: ShopperId,
        after: Option<(OffsetDateTime, Uuid)>,
        limit: u32,
    ) -> Result<Page<Order>, DatabaseError> {
        let (before, id) = after.unwrap_or((
            OffsetDateTime::now_utc() + time::Duration::days(1),
            Uuid::max(),
        ));
        let list = sqlx::query_as(AssertSqlSafe(format!(
            "select {ORDER_COLUMNS} from shop_order
             where shopper_id in (select $1 union all select guest_id from guest_link where account_id = $1)
               and owner_of(shopper_id, contact) = $1 and (placed_at, id) < ($2, $3)
             order by placed_at desc, id desc limit $4"
        )));
        let list = list
            .bind(shopper.uuid())
            .bind(before)
            .bind(id)
            .bind(i64::from(limit) + 1);
        let found = within(list.fetch_all(&self.sql)).await?;
        let orders = found.into_iter().map(rows::order).collect();
        let cursor =
            |last: &Order| format!("{}.{}", last.placed_at.unix_timestamp_nanos(), last.id);
        Ok(Page::first(orders, limit, cursor))
    }

    /// `orders archive` has moved orders from before this time into files.
    pub async fn archived_before(&self) -> Result<Option<OffsetDateTime>, DatabaseError> {
        within(sqlx::query_scalar("select before from archive").fetch_optional(&self.sql)).await
    }

    /// Gives the orders of a guest to an account, if their contact is the address that the account
    /// has proved. Orders that are recorded later follow.
    pub async fn link(
        &self,
        guest: ShopperId,
        account: ShopperId,
        address: &str,
    ) -> Result<(), DatabaseError> {
        let link = sqlx::query!(
            "insert into guest_link (guest_id, address, account_id) values ($1, $2, $3) on conflict do nothing",
            guest.uuid(),
            address,
            account.uuid(),
        );
        within(link.execute(&self.sql)).await.map(drop)
    }

    /// Returns whether an order of the shopper has one of these SKUs. Cancelled and returned orders
    /// do not count.
    pub async fn has_bought(
        &self,
        shopper: ShopperId,
        skus: &[Sku],
    ) -> Result<bool, DatabaseError> {
        let skus: Vec<&str> = skus.iter().map(Sku::as_str).collect();
        let found = sqlx::query_scalar(
            "select exists (select from shop_order join order_item on order_id = shop_order.id
                 where shopper_id in (select $1 union all select guest_id from guest_link where account_id = $1)
                     and owner_of(shopper_id, contact) = $1 and status not in ('cancelled', 'returned') and sku = any($2))",
        );
        within(found.bind(shopper.uuid()).bind(skus).fetch_one(&self.sql)).await
    }

    /// Notes that a browser shows messages about an order. Does nothing if the order has enough
    /// browsers.
    pub async fn add_browser(
        &self,
        order: OrderId,
        browser: &PushSubscription,
        most: i64,
    ) -> Result<(), DatabaseError> {
        let PushSubscription {
            endpoint,
            p256dh,
            auth,
        } = browser;
        let add = sqlx::query(
            "insert into order_browser (order_id, endpoint, p256dh, auth) select $1, $2, $3, $4
             where (select count(*) from order_browser where order_id = $1) < $5 on conflict do nothing",
        );
        let add = add
            .bind(order.uuid())
            .bind(endpoint)
            .bind(p256dh)
            .bind(auth)
            .bind(most);
        within(add.execute(&self.sql)).await.map(drop)
    }

    pub async fn browsers(&self, order: OrderId) -> Result<Vec<PushSubscription>, DatabaseError> {
        let found = sqlx::query_as::<_, (String, String, String)>(
            "select endpoint, p256dh, auth from order_browser where order_id = $1",
        );
        let found = within(found.bind(order.uuid()).fetch_all(&self.sql)).await?;
        Ok(found
            .into_iter()
            .map(|(endpoint, p256dh, auth)| PushSubscription {
                endpoint,
                p256dh,
                auth,
            })
            .collect())
    }

    /// Returns whether `shopper` may see and change an order. Only PostgreSQL's `owner_of` decides
    /// this, here and in every list: an order belongs to whoever placed it, or to the account that took
    /// over the guest's orders with this contact.
    pub async fn owns(
        &self,
        shopper: ShopperId,
        placed_by: ShopperId,
        contact: Option<&Contact>,
    ) -> Result<bool, DatabaseError> {
        let owns = sqlx::query_scalar("select owner_of($1, $2) = $3")
            .bind(placed_by.uuid())
            .bind(contact.map(Json))
            .bind(shopper.uuid());
        within(owns.fetch_one(&self.sql)).await
    }
}
