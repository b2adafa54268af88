//! The shop's payment provider in PostgreSQL.

use orders_db::{Connections, DatabaseError, within};
use orders_payments::ShopProvider;

/// The stored name of [`ShopProvider::None`].
pub(super) const NONE: &str = "none";

pub(super) fn parse(name: String) -> ShopProvider {
    match name.as_str() {
        NONE => ShopProvider::None,
        _ => ShopProvider::Named(name),
    }
}

pub(super) async fn read(sql: &Connections) -> Result<Option<ShopProvider>, DatabaseError> {
    let name = sqlx::query_scalar("select name from shop_provider");
    Ok(within(name.fetch_optional(sql)).await?.map(parse))
}

/// Keeps another provider.
pub(super) async fn switch_on(sql: &Connections, name: &str) -> Result<(), DatabaseError> {
    let write = sqlx::query(
        "insert into shop_provider (name) values ($1)
         on conflict (is_only_row) do update set name = $1, since = now() where shop_provider.name = 'none'",
    );
    within(write.bind(name).execute(sql)).await.map(drop)
}

pub(super) async fn add_if_missing(sql: &Connections, name: &str) -> Result<(), DatabaseError> {
    let write = sqlx::query("insert into shop_provider (name) values ($1) on conflict do nothing");
    within(write.bind(name).execute(sql)).await.map(drop)
}

pub(super) async fn remove(sql: &Connections) -> Result<(), DatabaseError> {
    let write = sqlx::query(
        "insert into shop_provider (name) values ('none') on conflict (is_only_row) do update set name = 'none', since = now()",
    );
    within(write.execute(sql)).await.map(drop)
}

/// The provider of the last payment, unless the shop has sold without one for a week since. The last
/// order alone would not do: an instance without the provider may have taken it.
pub(super) async fn of_last_sales(sql: &Connections) -> Result<ShopProvider, DatabaseError> {
    let name = sqlx::query_scalar(
        "select provider from (select provider, created_at from payment order by order_id desc limit 1) newest
         where created_at > (select recorded_at from shop_order order by id desc limit 1) - interval '7 days'",
    );
    let name = within(name.fetch_optional(sql)).await?;
    Ok(name.map_or(ShopProvider::None, parse))
}
