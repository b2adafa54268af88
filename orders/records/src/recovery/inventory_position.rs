//! Keeps the inventory's highest log position across restarts. Each checkpoint of the
//! [`super::rewind::RewindGuard`] stores it, so a checkout needs no statement for it.

use inventory_api::{InventoryClient, LogPosition};
use orders_db::{Connections, DatabaseError, within};

#[derive(sqlx::FromRow)]
pub(super) struct StoredPosition {
    pub(super) inventory_position: Option<String>,
    pub(super) inventory_resets: i64,
}

impl StoredPosition {
    fn position(&self) -> Option<LogPosition> {
        serde_json::from_str(self.inventory_position.as_ref()?).ok()
    }

    pub(super) fn recall(&self, inventory: &InventoryClient) {
        inventory.recall(self.position(), self.inventory_resets.cast_unsigned());
    }

    /// Stores a loss at once, so that it holds all instances, whatever the inventory's log becomes.
    pub(super) async fn keep_loss(
        &self,
        sql: &Connections,
        inventory: &InventoryClient,
    ) -> anyhow::Result<()> {
        let is_kept = self.position().is_some_and(|stored| stored.is_lost);
        if let Some(lost) = inventory.lost_position().filter(|_| !is_kept) {
            let keep = sqlx::query(
                "update rewind_guard set inventory_position = $1 where inventory_resets = $2",
            );
            let keep = keep.bind(serde_json::to_string(&lost)?);
            within(keep.bind(self.inventory_resets).execute(sql)).await?;
        }
        Ok(())
    }
}

/// Gives the stored position to a client that has just started.
pub async fn recall_position(
    sql: &Connections,
    inventory: &InventoryClient,
) -> Result<(), DatabaseError> {
    let read = sqlx::query_as("select inventory_position, inventory_resets from rewind_guard");
    let stored: StoredPosition = within(read.fetch_one(sql)).await?;
    stored.recall(inventory);
    Ok(())
}
