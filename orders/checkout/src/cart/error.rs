//! Why a cart cannot be read or changed.

use orders_api::CartRefusal;
use orders_db::DatabaseError;

use super::redis_store::RedisUnavailable;

#[derive(Debug, thiserror::Error)]
pub enum CartError {
    #[error(transparent)]
    Change(#[from] CartRefusal),
    /// Try again later.
    #[error("carts are not available: {0}")]
    Unavailable(String),
    #[error("carts are not available: {0}")]
    Database(#[from] DatabaseError),
}

impl From<RedisUnavailable> for CartError {
    fn from(error: RedisUnavailable) -> Self {
        Self::Unavailable(error.to_string())
    }
}
