//! Remembers whom to tell if a payment comes after its hold has ended.
//!
//! Only the memo of a hold has the contact, and the inventory deletes it with the hold. A checkout
//! queues the contact while its payment is open, and a job saves it.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use orders_api::{Contact, VoidedPayment};
use orders_db::{Connections, DatabaseError, bisecting, within};
use orders_records::AcceptedOrder;
use sqlx::types::Json;
use storefront_service::jobs::{Job, Progress, finish_item};
use storefront_types::{Money, OrderId, ShopperId};
use time::OffsetDateTime;
use uuid::Uuid;

const SAVE_INTERVAL: Duration = Duration::from_secs(1);

/// Limit for the contacts that wait for PostgreSQL. They take about 20 MB.
const MAX_UNSAVED: usize = 100_000;

/// Contacts that one statement saves.
const BATCH_SIZE: usize = 500;

/// A payment page is open for a day at most, and `notifications` has the rest of this time.
const KEPT_DAYS: i32 = 3;

/// Limit for the rows that one statement deletes, and for the list of voided payments.
const MAX_ROWS: i64 = 10_000;

#[derive(Clone)]
struct HoldContact {
    order: OrderId,
    shopper: ShopperId,
    contact: Contact,
    language: String,
    created_at: OffsetDateTime,
}

/// The contacts that PostgreSQL does not have yet. Clones share them.
#[derive(Clone, Default)]
pub struct UnsavedContacts(Arc<Mutex<BTreeMap<OrderId, HoldContact>>>);

impl UnsavedContacts {
    fn lock(&self) -> MutexGuard<'_, BTreeMap<OrderId, HoldContact>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn add(&self, id: OrderId, order: &AcceptedOrder) {
        let Some(contact) = order.contact.clone().filter(|_| !order.priced.is_test()) else {
            return;
        };
        let mut unsaved = self.lock();
        if unsaved.len() >= MAX_UNSAVED {
            return tracing::warn!(order = %id, "too many contacts wait for PostgreSQL, so a late payment gets no message");
        }
        let contact = HoldContact {
            order: id,
            shopper: order.shopper,
            contact,
            language: order.priced.language.clone().unwrap_or_default(),
            created_at: order.placed_at(),
        };
        unsaved.insert(id, contact);
    }

    /// An order has its own contact.
    pub(crate) fn remove(&self, id: OrderId) {
        self.lock().remove(&id);
    }
}

/// Cheap to clone.
#[derive(Clone)]
pub struct HoldContacts {
    pub sql: Connections,
    pub unsaved: UnsavedContacts,
}

impl HoldContacts {
    /// Never ends.
    pub(crate) async fn run(self, job: Job) {
        job.every(SAVE_INTERVAL, || self.save()).await;
    }

    async fn save(&self) -> Result<Progress, DatabaseError> {
        let batch: Vec<HoldContact> = self
            .unsaved
            .lock()
            .values()
            .take(BATCH_SIZE)
            .cloned()
            .collect();
        if batch.is_empty() {
            return Ok(Progress::Done);
        }
        let results = bisecting(&batch, |part| self.insert(part)).await;
        for (contact, result) in batch.iter().zip(results) {
            match result {
                Err(error) if error.is_temporary() => return Err(error),
                result => drop(finish_item(contact.order, result)),
            }
            self.unsaved.remove(contact.order);
        }
        Ok(Progress::more_if(batch.len() == BATCH_SIZE))
    }

    async fn insert(&self, batch: &[HoldContact]) -> Result<Vec<()>, sqlx::Error> {
        fn column<T>(batch: &[HoldContact], value: impl Fn(&HoldContact) -> T) -> Vec<T> {
            batch.iter().map(value).collect()
        }
        let insert = sqlx::query(
            "insert into hold_contact (order_id, shopper_id, contact, language, created_at)
             select * from unnest($1::uuid[], $2::uuid[], $3::jsonb[], $4::text[], $5::timestamptz[])
             on conflict (order_id) do nothing",
        );
        let insert = insert
            .bind(column(batch, |of| of.order.uuid()))
            .bind(column(batch, |of| of.shopper.uuid()))
            .bind(column(batch, |of| Json(of.contact.clone())))
            .bind(column(batch, |of| of.language.clone()))
            .bind(column(batch, |of| of.created_at));
        insert.execute(&self.sql).await?;
        Ok(vec![(); batch.len()])
    }

    /// Returns the number of deleted rows.
    pub(crate) async fn delete_old(&self) -> Result<u64, DatabaseError> {
        let delete = sqlx::query(
            "delete from hold_contact where order_id in (
                 select order_id from hold_contact where created_at < now() - make_interval(days => $1)
                 limit $2 for update skip locked)",
        );
        let delete = delete.bind(KEPT_DAYS).bind(MAX_ROWS);
        Ok(within(delete.execute(&self.sql)).await?.rows_affected())
    }

    /// Returns whether this hold has a contact, and began at least `age` ago.
    pub(crate) async fn has(&self, order: OrderId, age: Duration) -> Result<bool, DatabaseError> {
        let exists = sqlx::query_scalar(
            "select exists (select from hold_contact where order_id = $1 and created_at <= $2)",
        );
        let exists = exists
            .bind(order.uuid())
            .bind(OffsetDateTime::now_utc() - age);
        within(exists.fetch_one(&self.sql)).await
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
    let rows = within(select.bind(MAX_ROWS).fetch_all(sql)).await?;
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
