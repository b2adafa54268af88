//! What integrations store with orders, and when an order was last written.

use std::collections::HashMap;

use orders_db::{DatabaseError, within};
use sqlx::{AssertSqlSafe, Connection, PgConnection, PgExecutor, types::Json};
use storefront_types::{OrderId, OwnFields, ShopperId};
use time::OffsetDateTime;
use uuid::Uuid;

use crate::state_store::StateStore;

/// The time of the last write of a row of `shop_order`. The subquery stays a lookup by key.
pub(crate) const UPDATED_AT: &str = "greatest(recorded_at, (select max(at) from order_transition where order_transition.order_id = id))";

/// The own fields of a row of `shop_order` as JSON, or null.
const OWN_FIELDS: &str =
    "(select jsonb_build_object('external_id', external_id, 'metadata', metadata)
     from order_own_fields where order_own_fields.order_id = id)";

/// The result of [`StateStore::claim_own_fields`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FieldsClaim {
    /// The shopper has the claim, or its order is recorded.
    Held,
    /// An earlier attempt of the shopper has claimed other fields.
    OtherFields,
    /// Another order has the `external_id`.
    Taken,
    /// Another shopper has claimed the `external_id`, and may still get an order.
    Undecided,
}

/// A request without a known result keeps its `external_id` for as long as its key lasts.
async fn forget_claims(sql: impl PgExecutor<'_>) -> sqlx::Result<()> {
    let forget = sqlx::query(
        "delete from order_own_fields where order_id is null and claimed_at < now() - interval '48 hours'",
    );
    forget.execute(sql).await.map(drop)
}

/// Stores the fields of a locked order. Returns `false`, and stores nothing, if another order has the
/// `external_id`.
pub(crate) async fn save(
    sql: &mut PgConnection,
    order: OrderId,
    fields: &OwnFields,
) -> sqlx::Result<bool> {
    forget_claims(&mut *sql).await?;
    let save = sqlx::query(
        "insert into order_own_fields (order_id, external_id, metadata) values ($1, $2, $3)
         on conflict (order_id) do update set external_id = excluded.external_id, metadata = excluded.metadata",
    );
    let save = save.bind(order.uuid()).bind(&fields.external_id);
    let mut attempt = sql.begin().await?;
    let saved = save
        .bind(Json(&fields.metadata))
        .execute(&mut *attempt)
        .await;
    match saved {
        Ok(_) => attempt.commit().await.map(|()| true),
        Err(sqlx::Error::Database(error)) if error.is_unique_violation() => {
            attempt.rollback().await.map(|()| false)
        }
        Err(error) => Err(error),
    }
}

impl StateStore {
    /// Keeps fields for the only order of a shopper, which gets them in the statement that records it.
    pub async fn claim_own_fields(
        &self,
        shopper: ShopperId,
        fields: &OwnFields,
    ) -> Result<FieldsClaim, DatabaseError> {
        let claim = sqlx::query(
            "insert into order_own_fields (claimed_by, external_id, metadata) select $1::uuid, $2::text, $3::jsonb
             where not exists (select from shop_order where shopper_id = $1) on conflict do nothing",
        );
        let claim = claim.bind(shopper.uuid()).bind(&fields.external_id);
        let read = sqlx::query_as::<_, (Option<bool>, bool, bool)>(
            "select (select order_id is not null or external_id is not distinct from $2 and metadata = $3 from order_own_fields where claimed_by = $1),
                 exists (select from shop_order where shopper_id = $1),
                 exists (select from order_own_fields where external_id = $2 and order_id is not null)",
        );
        let read = read.bind(shopper.uuid()).bind(&fields.external_id);
        let found = within(async {
            forget_claims(&self.sql).await?;
            claim
                .bind(Json(&fields.metadata))
                .execute(&self.sql)
                .await?;
            read.bind(Json(&fields.metadata)).fetch_one(&self.sql).await
        });
        let (is_same, has_order, is_taken) = found.await?;
        Ok(match is_same {
            Some(true) => FieldsClaim::Held,
            Some(false) => FieldsClaim::OtherFields,
            None if has_order => FieldsClaim::Held,
            None if is_taken => FieldsClaim::Taken,
            None => FieldsClaim::Undecided,
        })
    }

    /// Frees the `external_id` of a shopper who has bought nothing.
    pub async fn release_own_fields(&self, shopper: ShopperId) -> Result<(), DatabaseError> {
        let release =
            sqlx::query("delete from order_own_fields where claimed_by = $1 and order_id is null");
        within(release.bind(shopper.uuid()).execute(&self.sql)).await?;
        Ok(())
    }

    /// Returns the time of the last write, and the own fields, of the orders of a page.
    pub async fn sync_fields(
        &self,
        orders: &[OrderId],
    ) -> Result<HashMap<OrderId, (OffsetDateTime, OwnFields)>, DatabaseError> {
        let ids: Vec<Uuid> = orders.iter().map(|order| order.uuid()).collect();
        let read = sqlx::query_as::<_, (Uuid, OffsetDateTime, Option<Json<OwnFields>>)>(AssertSqlSafe(format!(
            "select id, {UPDATED_AT}, {OWN_FIELDS} from unnest((select $1::uuid[])) as asked (id),
                 lateral (select recorded_at from shop_order where shop_order.id = asked.id limit 1) known"
        )));
        let rows = within(read.bind(ids).fetch_all(&self.sql)).await?;
        let rows = rows.into_iter().map(|(id, updated_at, fields)| {
            let fields = fields.map(|Json(fields)| fields).unwrap_or_default();
            (OrderId::new(id), (updated_at, fields))
        });
        Ok(rows.collect())
    }
}
