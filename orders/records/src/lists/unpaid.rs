//! Lists the orders for which money is owed, in either direction.

use orders_api::{AwaitedPayment, PaymentMethod, order_number};
use orders_db::{DatabaseError, within};
use sqlx::{Row, postgres::PgRow};
use storefront_types::{Currency, Money, OrderId, Page};
use uuid::Uuid;

use crate::{StateStore, unpaid::NO_METHOD};

#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum DebtKind {
    /// The shop owes money.
    Refund,
    /// The customer owes money for an order with a payment method.
    Unpaid,
    /// The same without a payment method.
    NoMethod,
}

storefront_types::enum_names!(
    DebtKind,
    Refund = "refund",
    Unpaid = "unpaid",
    NoMethod = "no_method"
);

impl StateStore {
    /// Lists the orders that wait for money, the oldest first.
    pub async fn unpaid_orders(
        &self,
        kind: Option<DebtKind>,
        after: Option<Uuid>,
        limit: u32,
    ) -> Result<Page<AwaitedPayment>, DatabaseError> {
        let list = sqlx::query(
            "select order_id, way, missing, until, coalesce(until < now(), false) as is_late, currency, placed_at, delivery_address ->> 'name' as name
             from awaited_payment join shop_order on id = order_id
             where order_id > $1
                 and ($3::text is null or $3 = case when missing < 0 then 'refund' when way = 'none' then 'no_method' else 'unpaid' end)
             order by order_id limit $2",
        );
        let list = list
            .bind(after.unwrap_or_default())
            .bind(i64::from(limit) + 1)
            .bind(kind.map(DebtKind::as_str));
        let rows = within(list.fetch_all(&self.sql)).await?;
        let items = rows.iter().map(awaited).collect::<Result<_, _>>()?;
        Ok(Page::first(items, limit, |last: &AwaitedPayment| {
            last.order_id.to_string()
        }))
    }

    /// Returns orders whose time to pay has passed, the oldest first.
    pub async fn unpaid(&self, limit: i64) -> Result<Vec<OrderId>, DatabaseError> {
        let late = sqlx::query_scalar::<_, Uuid>(
            "select order_id from awaited_payment where cancel_at <= now() order by cancel_at limit $1",
        );
        let late = within(late.bind(limit).fetch_all(&self.sql)).await?;
        Ok(late.into_iter().map(OrderId::new).collect())
    }

    /// The order has ended. Money that has come since stays in the list.
    pub(crate) async fn forget_unpaid(&self, order: OrderId) -> Result<(), DatabaseError> {
        let forget = sqlx::query(
            "delete from awaited_payment where order_id = $1 and cancel_at is not null",
        );
        within(forget.bind(order.uuid()).execute(&self.sql))
            .await
            .map(drop)
    }

    /// Leaves an order to staff.
    pub(crate) async fn keep_unpaid(&self, order: OrderId) -> Result<(), DatabaseError> {
        let keep = sqlx::query("update awaited_payment set cancel_at = null where order_id = $1");
        within(keep.bind(order.uuid()).execute(&self.sql))
            .await
            .map(drop)
    }
}

fn awaited(row: &PgRow) -> Result<AwaitedPayment, sqlx::Error> {
    let id = OrderId::new(row.try_get("order_id")?);
    let currency: Currency = row
        .try_get::<String, _>("currency")?
        .parse()
        .map_err(|error| sqlx::Error::Decode(Box::new(error)))?;
    Ok(AwaitedPayment {
        order_id: id,
        number: order_number(id),
        name: row.try_get::<Option<_>, _>("name")?.unwrap_or_default(),
        way: PaymentMethod::parse(row.try_get("way")?).unwrap_or(PaymentMethod::Invoice),
        has_no_method: row.try_get::<&str, _>("way")? == NO_METHOD,
        missing: Money::new(row.try_get("missing")?, currency),
        placed_at: row.try_get("placed_at")?,
        until: row.try_get("until")?,
        is_late: row.try_get("is_late")?,
    })
}
