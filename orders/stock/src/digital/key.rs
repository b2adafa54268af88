//! Licence keys. Each one is sold once.

use inventory_api::{AdjustRequest, InventoryClient, OutcomeCode, ReceiveRequest};
use orders_db::{Connections, DatabaseError, within};
use orders_pricing::virtual_location;
use serde::Serialize;
use sqlx::Connection;
use storefront_service::{background_context, jobs::finish_item};
use storefront_types::{CommandId, OrderId, Quantity, Sku};
use utoipa::ToSchema;
use uuid::Uuid;

use super::Digital;

/// The id of the receipt of uploaded keys ends with these 32 bits.
pub const KEY_RECEIPT_SUFFIX: u128 = 0x6b65_7973;

/// The inventory still counts the uploads that PostgreSQL has lost, so new keys first take their place.
const RECEIVE: &str = "
    with lost as (
        select id, units from uncertain_receipt upload
        where sku = $2 and units > 0 and right(id::text, 8) = right($1::uuid::text, 8)
            and not exists (select from licence_key where sku = $2 and receipt = upload.id)
        order by id for update
    ), replaced as (
        update uncertain_receipt set units = least(running.units, greatest(running.total - $3, 0))
        from (select id, units, sum(units) over (order by id) as total from lost) running where uncertain_receipt.id = running.id
    )
    insert into licence_key_receipt (command, sku, units)
    select $1, $2, $3 - coalesce(sum(units), 0) from lost having $3::bigint > coalesce(sum(units), 0)";

/// Receipts of one pass.
const BATCH_SIZE: i64 = 50;

/// The keys of a SKU.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, ToSchema, sqlx::FromRow)]
pub(crate) struct KeyCount {
    /// Keys that nobody has bought.
    pub(crate) free: i64,
    pub(crate) sold: i64,
}

impl Digital {
    pub(crate) async fn keys(&self, sku: &Sku) -> Result<KeyCount, DatabaseError> {
        let count = sqlx::query_as(
            "select count(*) filter (where order_id is null) as free, count(order_id) as sold from licence_key where sku = $1",
        );
        within(count.bind(sku.as_str()).fetch_one(&self.sql)).await
    }

    /// Those of the SKUs that have or had keys.
    pub(crate) async fn with_keys(
        &self,
        skus: impl Iterator<Item = &Sku>,
    ) -> Result<Vec<Sku>, DatabaseError> {
        let skus: Vec<&str> = skus.map(Sku::as_str).collect();
        let found = sqlx::query_scalar::<_, String>(
            "select sku from unnest($1::text[]) as asked (sku) where exists (select from licence_key where sku = asked.sku)",
        );
        let found = within(found.bind(skus).fetch_all(&self.sql)).await?;
        Ok(found
            .iter()
            .filter_map(|sku| Sku::parse(sku).ok())
            .collect())
    }

    /// Adds keys, and leaves out those that the list has. The shop can sell them within a second.
    pub(crate) async fn add_keys(&self, sku: &Sku, keys: &[String]) -> Result<(), DatabaseError> {
        let is_added = within(async {
            let mut sql = self.sql.acquire().await?;
            let mut transaction = sql.begin().await?;
            let is_compared = sqlx::query_scalar::<_, bool>("select is_compared_with_inventory()");
            if !is_compared.fetch_one(&mut *transaction).await? {
                return Ok(false);
            }
            let receipt =
                Uuid::from_u128(Uuid::now_v7().as_u128() >> 32 << 32 | KEY_RECEIPT_SUFFIX);
            let insert = sqlx::query(
                "insert into licence_key (sku, content, receipt) select $1, content, $3 from unnest($2::text[]) with ordinality as new (content, nth)
                 order by nth on conflict do nothing",
            );
            let insert = insert.bind(sku.as_str()).bind(keys).bind(receipt);
            let added = insert.execute(&mut *transaction).await?.rows_affected();
            let receive = sqlx::query(RECEIVE).bind(receipt).bind(sku.as_str());
            let receive = receive.bind(added.cast_signed());
            receive.execute(&mut *transaction).await?;
            transaction.commit().await?;
            Ok(true)
        });
        is_added
            .await?
            .then_some(())
            .ok_or(DatabaseError::Unavailable)
    }
}

/// The keys of an order.
pub(super) async fn of_order(
    sql: &Connections,
    order: OrderId,
    sku: &Sku,
) -> Result<Vec<String>, DatabaseError> {
    let find = sqlx::query_scalar(
        "select content from licence_key where order_id = $1 and sku = $2 order by id",
    );
    within(find.bind(order.uuid()).bind(sku.as_str()).fetch_all(sql)).await
}

/// Gives an order as many keys as it has units, and takes back those of cancelled units. Returns
/// whether there were enough.
pub(super) async fn assign(
    sql: &Connections,
    order: OrderId,
    sku: &Sku,
    units: u32,
) -> Result<bool, DatabaseError> {
    let units = i64::from(units);
    let assigned = within(async {
        let mut sql = sql.acquire().await?;
        let mut transaction = sql.begin().await?;
        // Two instances may provide the same order at the same time.
        sqlx::query("select from provision where order_id = $1 for update")
            .bind(order.uuid())
            .execute(&mut *transaction)
            .await?;
        let known = sqlx::query_scalar::<_, i64>(
            "select count(*) from licence_key where order_id = $1 and sku = $2",
        );
        let known = known.bind(order.uuid()).bind(sku.as_str());
        let known = known.fetch_one(&mut *transaction).await?;
        if known > units {
            let free = sqlx::query(
                "update licence_key set order_id = null
                 where id in (select id from licence_key where order_id = $1 and sku = $2 order by id desc limit $3)",
            );
            let free = free.bind(order.uuid()).bind(sku.as_str());
            free.bind(known - units).execute(&mut *transaction).await?;
        }
        let take = sqlx::query(
            "update licence_key set order_id = $1
             where id in (select id from licence_key where sku = $2 and order_id is null order by id limit $3 for update skip locked)",
        );
        let take = take.bind(order.uuid()).bind(sku.as_str());
        let take = take.bind((units - known).max(0));
        let taken = take.execute(&mut *transaction).await?.rows_affected();
        transaction.commit().await?;
        Ok(known + taken.cast_signed())
    });
    Ok(assigned.await? >= units)
}

/// Adds new keys to the stock, and removes skipped ones. The inventory executes a repeated command once.
pub(super) async fn receive(sql: &Connections, inventory: &InventoryClient) -> anyhow::Result<()> {
    let due = sqlx::query_as::<_, (Uuid, String, i32)>(
        "select command, sku, units from licence_key_receipt limit $1",
    );
    for (command, sku, units) in within(due.bind(BATCH_SIZE).fetch_all(sql)).await? {
        let received = async {
            let location = virtual_location().ok_or_else(|| anyhow::anyhow!("no location"))?;
            let id = CommandId::new(command);
            let sku = Sku::parse(&sku)?;
            let context = background_context();
            let done = match u32::try_from(units) {
                Ok(units) => {
                    let request = ReceiveRequest {
                        id,
                        sku: sku.clone(),
                        location,
                        quantity: Quantity::new(units)?,
                    };
                    inventory.receive(&context, &request).await?
                }
                Err(_) => {
                    let request = AdjustRequest {
                        id,
                        sku: sku.clone(),
                        location,
                        quantity: units.into(),
                    };
                    inventory.adjust(&context, &request).await?
                }
            };
            anyhow::ensure!(
                done.outcome == OutcomeCode::Ok,
                "the inventory refused new keys of {sku}: {}",
                done.outcome
            );
            let forget = sqlx::query("delete from licence_key_receipt where command = $1");
            Ok(within(forget.bind(command).execute(sql)).await?)
        };
        finish_item(&sku, received.await);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    async fn keys_of_cancelled_units_are_for_others() {
        let url = test_support::database("keys").await;
        orders_db::migrate(&url).await.unwrap();
        let sql = orders_db::pool(&url).unwrap();
        let sku = Sku::parse("KEY").unwrap();
        sqlx::query("insert into licence_key (sku, content) values ('KEY', 'K-1'), ('KEY', 'K-2')")
            .execute(&sql)
            .await
            .unwrap();
        let first = OrderId::new(Uuid::from_u128(1));
        let second = OrderId::new(Uuid::from_u128(2));
        assert!(assign(&sql, first, &sku, 2).await.unwrap());
        assert!(!assign(&sql, second, &sku, 1).await.unwrap());
        assert!(assign(&sql, first, &sku, 1).await.unwrap());
        assert!(assign(&sql, second, &sku, 1).await.unwrap());
        assert_eq!(of_order(&sql, first, &sku).await.unwrap(), ["K-1"]);
        assert_eq!(of_order(&sql, second, &sku).await.unwrap(), ["K-2"]);
    }
}
