//! The field `return_days` of a market. It has a table of its own, because not every reader of
//! `setting` accepts it.

use std::collections::HashMap;

use orders_db::{Connections, DatabaseError, within};
use orders_pricing::ReturnDays;
use serde_json::{Value, json};
use sqlx::PgConnection;
use time::OffsetDateTime;

use super::Stored;

pub(crate) const FIELD: &str = "return_days";

/// Ten years. A shop that wants more sets no limit.
pub(crate) const MAX_DAYS: u16 = 3_650;

/// Changes of one market. Orders from before them have no limit.
const MAX_CHANGES: i64 = 100;

/// Removes the field from a market, and returns it.
pub(crate) fn take(market: &mut Value) -> Option<Value> {
    let days = market.as_object_mut()?.remove(FIELD);
    days.filter(|days| !days.is_null())
}

/// Sets the days of a market that `setting` has, for orders from now on.
pub(super) async fn write(sql: &mut PgConnection, id: &str, days: Option<i64>) -> sqlx::Result<()> {
    let write = sqlx::query(
        "with forgotten as (
             delete from return_window
             where id = $1 and since <= (select since from return_window where id = $1 order by since desc offset $3 limit 1)
         )
         insert into return_window (id, days) values ($1, $2::bigint)",
    );
    let write = write.bind(id).bind(days).bind(MAX_CHANGES - 1);
    write.execute(sql).await.map(drop)
}

/// Adds today's days to markets.
pub(super) async fn add(sql: &Connections, markets: &mut [Stored]) -> Result<(), DatabaseError> {
    let ids: Vec<String> = markets.iter().map(|market| market.id.clone()).collect();
    let find = sqlx::query_as::<_, (String, Option<i32>)>(
        "select distinct on (id) id, days from return_window where id = any($1) order by id, since desc",
    );
    let found = within(find.bind(ids).fetch_all(sql)).await?;
    let found: HashMap<String, Option<i32>> = found.into_iter().collect();
    for market in markets {
        if let Some(Some(days)) = found.get(&market.id) {
            market.value[FIELD] = json!(days);
        }
    }
    Ok(())
}

pub(super) async fn all(sql: &Connections) -> Result<ReturnDays, DatabaseError> {
    let rows = sqlx::query_as::<_, (String, OffsetDateTime, Option<i32>)>(
        "select id, since, days from return_window order by id, since",
    );
    let mut all = ReturnDays::new();
    for (id, since, days) in within(rows.fetch_all(sql)).await? {
        let days = days.and_then(|days| u16::try_from(days).ok());
        all.entry(id).or_default().push((since, days));
    }
    Ok(all)
}
