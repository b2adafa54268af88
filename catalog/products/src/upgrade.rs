//! One-time changes of stored data that SQL cannot make. They follow the migrations at each start, so
//! a restored database gets them too. Each step records that it is done.

mod category_slugs;

use storefront_service::database::Pool;

/// Runs the steps from the oldest to the newest.
pub(crate) async fn run(pool: &Pool) -> Result<(), sqlx::Error> {
    category_slugs::keep_settings(pool).await
}
