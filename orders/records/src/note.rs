//! Notes of staff about an order. Shoppers never see them.

use orders_api::OrderNote;
use orders_db::{DatabaseError, within};
use storefront_types::OrderId;

use crate::StateStore;

impl StateStore {
    /// Returns the notes, the oldest first.
    pub async fn notes(&self, order: OrderId) -> Result<Vec<OrderNote>, DatabaseError> {
        let found = self.annotated(order).await?;
        Ok(found.map(|order| order.notes).unwrap_or_default())
    }

    /// Adds a note, once for each key. Returns `false` if PostgreSQL does not have the order.
    pub async fn add_note(
        &self,
        order: OrderId,
        key: &str,
        actor: &str,
        text: &str,
    ) -> Result<bool, DatabaseError> {
        let add = sqlx::query(
            "insert into order_note (order_id, number, command_key, actor, text)
             select id, coalesce((select max(number) from order_note where order_id = $1), 0) + 1, $2, $3, $4 from shop_order where id = $1
             on conflict (order_id, command_key) do update set text = excluded.text",
        );
        let added = within(async {
            add.bind(order.uuid())
                .bind(key)
                .bind(actor)
                .bind(text)
                .execute(&self.sql)
                .await
        })
        .await?;
        Ok(added.rows_affected() > 0)
    }

    /// Deletes a note of this colleague.
    pub async fn delete_note(
        &self,
        order: OrderId,
        number: i32,
        actor: &str,
    ) -> Result<bool, DatabaseError> {
        let delete = sqlx::query(
            "delete from order_note where order_id = $1 and number = $2 and actor = $3",
        );
        let deleted = within(
            delete
                .bind(order.uuid())
                .bind(number)
                .bind(actor)
                .execute(&self.sql),
        )
        .await?;
        Ok(deleted.rows_affected() > 0)
    }
}
