//! The names of discounts. They have a table of their own, because older versions read all rows of
//! `setting`, and refuse fields that they do not know.

use std::collections::HashMap;

use orders_db::{Connections, DatabaseError, within};
use serde_json::{Value, json};
use sqlx::PgConnection;

/// Returns a discount as `setting` has it, and its name.
pub(super) fn split(discount: &Value) -> (Value, Option<&str>) {
    let mut stored = discount.clone();
    if let Value::Object(fields) = &mut stored {
        fields.remove("name");
    }
    (stored, discount["name"].as_str())
}

/// Writes the name of a discount that `setting` has, or removes it.
pub(super) async fn write(
    sql: &mut PgConnection,
    id: &str,
    name: Option<&str>,
) -> Result<(), sqlx::Error> {
    let write = match name {
        Some(_) => {
            "insert into discount_name (id, name) values ($1, $2) on conflict (id) do update set name = excluded.name"
        }
        None => "delete from discount_name where id = $1 and $2::text is null",
    };
    let write = sqlx::query(write).bind(id).bind(name);
    write.execute(sql).await.map(drop)
}

/// Adds their names to discounts with these ids.
pub(super) async fn add<'a>(
    sql: &Connections,
    discounts: impl Iterator<Item = (&'a str, &'a mut Value)>,
) -> Result<(), DatabaseError> {
    let discounts: Vec<_> = discounts.collect();
    let ids: Vec<&str> = discounts.iter().map(|(id, _)| *id).collect();
    let names = within(async {
        let find = "select id, name from discount_name where id = any($1)";
        let find = sqlx::query_as::<_, (String, String)>(find).bind(ids);
        find.fetch_all(sql).await
    });
    let names: HashMap<String, String> = names.await?.into_iter().collect();
    for (id, discount) in discounts {
        if let Some(name) = names.get(id) {
            discount["name"] = json!(name);
        }
    }
    Ok(())
}
