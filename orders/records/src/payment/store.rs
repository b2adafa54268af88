//! The payments of recorded orders in PostgreSQL, and the webhook events that were handled.
//! `recorder.rs` writes a payment with its order.

use std::time::Duration;

use orders_api::OrderStatus;
use orders_db::{Connections, DatabaseError, within};
use storefront_types::OrderId;
use time::OffsetDateTime;
use uuid::Uuid;

/// PostgreSQL keeps the id of a handled event for this time. A provider may repeat an event for
/// three days, each time with a new signature.
const REMEMBER_EVENTS: Duration = Duration::from_secs(4 * 24 * 60 * 60);

/// Maximum number of expired event ids that one statement deletes.
const DELETE_LIMIT: i64 = 1_000;

#[derive(Clone)]
pub struct PaymentStore {
    pub sql: Connections,
}

/// A payment as PostgreSQL has it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Known {
    pub provider: String,
    pub reference: Option<String>,
    /// The shop can still take the money.
    pub(crate) is_authorised: bool,
    pub(crate) is_captured: bool,
    pub(crate) is_voided: bool,
}

/// Decides what to do with the payment of a recorded order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Recorded {
    /// Capture the payment.
    Stands,
    /// Void the payment, because the order was cancelled.
    Cancelled,
    /// Void the payment, because it is not the order's own. It belongs to another sale with the
    /// same id, which the shop reverses.
    OtherPayment,
}

impl PaymentStore {
    pub fn new(sql: Connections) -> Self {
        Self { sql }
    }

    /// Returns what PostgreSQL knows of the order. `reference` is a payment that the provider has
    /// under the order's id.
    ///
    /// If PostgreSQL lacks the reference of the order's own payment, `reference` counts as the own
    /// one, unless that is already captured or voided.
    pub async fn order(
        &self,
        order: OrderId,
        reference: Option<&str>,
    ) -> Result<Option<Recorded>, DatabaseError> {
        let row = within(async {
            sqlx::query!(
                r#"select status, $2::text is not null and not exists (
                       select from payment where order_id = $1 and (reference = $2 or (reference is null and state in ('authorised', 'failed')))
                   ) as "is_other!" from shop_order where id = $1"#,
                order.uuid(),
                reference,
            )
            .fetch_optional(&self.sql)
            .await
        });
        Ok(row.await?.map(|row| match row.status {
            _ if row.is_other => Recorded::OtherPayment,
            status if status == OrderStatus::Cancelled.as_str() => Recorded::Cancelled,
            _ => Recorded::Stands,
        }))
    }

    /// Returns the payment of an order, or `None` if the order has no payment.
    pub async fn find(&self, order: OrderId) -> Result<Option<Known>, DatabaseError> {
        let row = within(async {
            sqlx::query_as::<_, (String, Option<String>, String)>(
                "select provider, reference, state from payment where order_id = $1",
            )
            .bind(order.uuid())
            .fetch_optional(&self.sql)
            .await
        });
        Ok(row.await?.map(|(provider, reference, state)| Known {
            provider,
            reference,
            is_authorised: state == "authorised",
            is_captured: state == "captured",
            is_voided: state == "voided",
        }))
    }

    /// Records that the provider captured the payment with this reference.
    pub(crate) async fn captured(
        &self,
        order: OrderId,
        reference: Option<&str>,
    ) -> Result<(), DatabaseError> {
        self.to_state(order, "captured", None, reference)
            .await
            .map(drop)
    }

    /// Records that the provider voided the payment.
    pub(crate) async fn voided(&self, order: OrderId) -> Result<(), DatabaseError> {
        self.to_state(order, "voided", None, None).await.map(drop)
    }

    /// Stops further attempts, so that an operator decides. Returns `false` if the payment was
    /// already captured, voided or failed.
    pub async fn failed(&self, order: OrderId, why: &str) -> Result<bool, DatabaseError> {
        self.to_state(order, "failed", Some(why), None).await
    }

    /// Changes the state. `captured` and `voided` are final. A failed payment can still become
    /// either of them.
    async fn to_state(
        &self,
        order: OrderId,
        state: &str,
        why: Option<&str>,
        reference: Option<&str>,
    ) -> Result<bool, DatabaseError> {
        let changed = within(async {
            sqlx::query(
                "update payment set state = $2, last_error = $3, reference = coalesce(reference, $4), updated_at = now()
                 where order_id = $1 and (state = 'authorised' or (state = 'failed' and $2 <> 'failed'))",
            )
            .bind(order.uuid())
            .bind(state)
            .bind(why)
            .bind(reference)
            .execute(&self.sql)
            .await
        });
        Ok(changed.await?.rows_affected() == 1)
    }

    /// Returns some payments that wait for their first parcel, and that this function has not
    /// returned for a day. Providers cancel such payments after some days.
    pub async fn waiting(&self, provider: &str, limit: i64) -> Result<Vec<OrderId>, DatabaseError> {
        let waiting = within(async {
            sqlx::query_scalar::<_, Uuid>(
                "update payment set updated_at = now()
                 where order_id in (select order_id from payment
                                    where provider = $1 and state = 'authorised' and due_at is null and updated_at < now() - interval '1 day'
                                    order by created_at limit $2 for update skip locked)
                 returning order_id",
            )
            .bind(provider)
            .bind(limit)
            .fetch_all(&self.sql)
            .await
        });
        Ok(waiting.await?.into_iter().map(OrderId::new).collect())
    }

    /// Records a webhook event. Returns `false` if PostgreSQL already has it, so that each event is
    /// handled once.
    pub async fn take_event(
        &self,
        provider: &str,
        id: &str,
        now: OffsetDateTime,
    ) -> Result<bool, DatabaseError> {
        let taken = within(async {
            sqlx::query!(
                "insert into payment_event (provider, id, expires_at) values ($1, $2, $3) on conflict do nothing",
                provider,
                id,
                now + REMEMBER_EVENTS
            )
            .execute(&self.sql)
            .await
        });
        Ok(taken.await?.rows_affected() == 1)
    }

    /// Deletes an event that could not be handled, so that the provider's next attempt is handled.
    pub async fn give_event_back(&self, provider: &str, id: &str) -> Result<(), DatabaseError> {
        within(async {
            sqlx::query!(
                "delete from payment_event where provider = $1 and id = $2",
                provider,
                id
            )
            .execute(&self.sql)
            .await
        })
        .await
        .map(|_| ())
    }

    /// Deletes expired event ids, and returns their number.
    pub async fn forget_events(&self) -> Result<u64, DatabaseError> {
        let deleted = within(async {
            sqlx::query!(
                "delete from payment_event where (provider, id) in (
                     select provider, id from payment_event where expires_at < now() order by expires_at limit $1)",
                DELETE_LIMIT
            )
            .execute(&self.sql)
            .await
        });
        Ok(deleted.await?.rows_affected())
    }
}
