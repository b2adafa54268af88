//! The error of work that needs both stores.

use inventory_api::ClientError;
use orders_db::DatabaseError;

/// The inventory or PostgreSQL did not answer.
#[derive(Debug, thiserror::Error)]
pub enum RecordError {
    #[error("the inventory does not answer: {0}")]
    Inventory(#[from] ClientError),
    #[error(transparent)]
    Database(#[from] DatabaseError),
}
