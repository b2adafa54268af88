//! Remembers whom to tell if a payment comes after its hold has ended.
//!
//! Only the memo of a hold has the contact, and the inventory deletes it with the hold. A job copies
//! the contacts of open holds, so a checkout does no work for this.

use std::time::Duration;

use inventory_api::{InventoryClient, Reservation, ReservationState};
use orders_api::{Contact, VoidedPayment};
use orders_db::{Connections, DatabaseError, within};
use orders_records::AcceptedOrder;
use sqlx::types::Json;
use storefront_service::{background_context, jobs::Job};
use storefront_types::{MAX_PAGE_LIMIT, Money, OrderId, ShopperId};
use uuid::Uuid;

/// A hold lasts for this many passes at least, so it outlasts a short outage of PostgreSQL.
const PASSES_PER_HOLD: u32 = 5;

/// A payment page is open for a day at most, and `notifications` has the rest of this time.
const KEPT_DAYS: i32 = 3;

/// Limit for the rows that one statement deletes, and for the list of voided payments.
const AT_ONCE: i64 = 10_000;

/// Cheap to clone.
#[derive(Clone)]
pub struct HoldContacts {
    pub sql: Connections,
    pub inventory: InventoryClient,
    /// The duration of a hold.
    pub hold: Duration,
}

impl HoldContacts {
    /// Never ends.
    pub(crate) async fn run(self, job: Job) {
        job.every(self.hold / PASSES_PER_HOLD, || self.pass()).await;
    }

    async fn pass(&self) -> anyhow::Result<()> {
        let context = background_context();
        let mut cursor = None;
        loop {
            let state = ReservationState::Reserved;
            let page = self
                .inventory
                .reservations(&context, state, MAX_PAGE_LIMIT, cursor.as_deref())
                .await?;
            self.remember(&page.items).await?;
            self.delete_old().await?;
            cursor = page.next_cursor;
            if cursor.is_none() {
                return Ok(());
            }
        }
    }

    async fn remember(&self, holds: &[Reservation]) -> Result<(), DatabaseError> {
        let mut ids = Vec::new();
        let mut shoppers = Vec::new();
        let mut contacts = Vec::new();
        let mut languages = Vec::new();
        for hold in holds {
            if let Some(order) = AcceptedOrder::of(hold)
                && let Some(contact) = order.contact
            {
                ids.push(hold.id.uuid());
                shoppers.push(order.shopper.uuid());
                contacts.push(Json(contact));
                languages.push(order.priced.language.unwrap_or_default());
            }
        }
        if ids.is_empty() {
            return Ok(());
        }
        let insert = sqlx::query(
            "insert into hold_contact (order_id, shopper_id, contact, language)
             select * from unnest($1::uuid[], $2::uuid[], $3::jsonb[], $4::text[]) order by 1
             on conflict (order_id) do nothing",
        );
        let insert = insert
            .bind(ids)
            .bind(shoppers)
            .bind(contacts)
            .bind(languages);
        within(insert.execute(&self.sql)).await.map(drop)
    }

    async fn delete_old(&self) -> Result<(), DatabaseError> {
        let delete = sqlx::query(
            "delete from hold_contact where order_id in (
                 select order_id from hold_contact where created_at < now() - make_interval(days => $1)
                 limit $2 for update skip locked)",
        );
        let delete = delete.bind(KEPT_DAYS).bind(AT_ONCE);
        within(delete.execute(&self.sql)).await.map(drop)
    }

    /// Returns whether the shop knows whom to tell about this payment.
    pub(crate) async fn has(&self, order: OrderId) -> Result<bool, DatabaseError> {
        let exists =
            sqlx::query_scalar("select exists (select from hold_contact where order_id = $1)");
        within(exists.bind(order.uuid()).fetch_one(&self.sql)).await
    }

    pub(crate) async fn note_void(
        &self,
        order: OrderId,
        amount: Money,
    ) -> Result<(), DatabaseError> {
        let update = sqlx::query("update hold_contact set voided = $2 where order_id = $1");
        let update = update.bind(order.uuid()).bind(Json(amount));
        within(update.execute(&self.sql)).await.map(drop)
    }
}

/// The newest ones first.
pub(crate) async fn voided_payments(
    sql: &Connections,
) -> Result<Vec<VoidedPayment>, DatabaseError> {
    let select = sqlx::query_as::<_, (Uuid, Json<Contact>, String, Json<Money>)>(
        "select order_id, contact, language, voided from hold_contact
         where voided is not null order by created_at desc limit $1",
    );
    let rows = within(select.bind(AT_ONCE).fetch_all(sql)).await?;
    let payments =
        rows.into_iter().map(
            |(id, Json(contact), language, Json(amount))| VoidedPayment {
                id: OrderId::new(id),
                contact,
                language,
                amount,
            },
        );
    Ok(payments.collect())
}

/// Deletes the contacts of an erased account, also those from before its sign-in.
pub async fn erase_hold_contacts(
    sql: &Connections,
    account: ShopperId,
) -> Result<(), DatabaseError> {
    let delete = sqlx::query(
        "delete from hold_contact
         where shopper_id in (select $1 union all select guest_id from guest_link where account_id = $1)",
    );
    within(delete.bind(account.uuid()).execute(sql))
        .await
        .map(drop)
}
