//! The names of discounts and shipping methods. They have tables of their own, because not every
//! reader of `setting` accepts them.

use std::collections::HashMap;

use orders_db::{Connections, DatabaseError, within};
use orders_pricing::Names;
use serde_json::{Value, json};
use sqlx::PgConnection;

/// The kinds of settings that have names.
#[derive(Clone, Copy)]
pub(super) enum Named {
    Shipping,
    Discount,
}

/// Returns an object as `setting` has it, and its name.
pub(super) fn split(object: &Value) -> (Value, Option<&str>) {
    let mut stored = object.clone();
    if let Value::Object(fields) = &mut stored {
        fields.remove("name");
    }
    (stored, object["name"].as_str())
}

/// Writes the name of an object that `setting` has, or removes it.
pub(super) async fn write(
    sql: &mut PgConnection,
    kind: Named,
    id: &str,
    name: Option<&str>,
) -> Result<(), sqlx::Error> {
    let write = match (kind, name) {
        (Named::Discount, Some(_)) => {
            "insert into discount_name (id, name) values ($1, $2) on conflict (id) do update set name = excluded.name"
        }
        (Named::Discount, None) => "delete from discount_name where id = $1 and $2::text is null",
        (Named::Shipping, Some(_)) => {
            "insert into shipping_name (id, name) values ($1, $2) on conflict (id) do update set name = excluded.name"
        }
        (Named::Shipping, None) => "delete from shipping_name where id = $1 and $2::text is null",
    };
    let write = sqlx::query(write).bind(id).bind(name);
    write.execute(sql).await.map(drop)
}

/// Adds their names to objects with these ids.
pub(super) async fn add<'a>(
    sql: &Connections,
    kind: Named,
    objects: impl Iterator<Item = (&'a str, &'a mut Value)>,
) -> Result<(), DatabaseError> {
    let objects: Vec<_> = objects.collect();
    let ids: Vec<&str> = objects.iter().map(|(id, _)| *id).collect();
    let names = within(async {
        let find = match kind {
            Named::Discount => "select id, name from discount_name where id = any($1)",
            Named::Shipping => "select id, name from shipping_name where id = any($1)",
        };
        let find = sqlx::query_as::<_, (String, String)>(find).bind(ids);
        find.fetch_all(sql).await
    });
    let names: HashMap<String, String> = names.await?.into_iter().collect();
    for (id, object) in objects {
        if let Some(name) = names.get(id) {
            object["name"] = json!(name);
        }
    }
    Ok(())
}

pub(super) async fn all(sql: &Connections) -> Result<Names, DatabaseError> {
    let rows = sqlx::query_as::<_, (bool, String, String)>(
        "select true, id, name from shipping_name union all select false, id, name from discount_name",
    );
    let mut names = Names::default();
    for (is_method, id, name) in within(rows.fetch_all(sql)).await? {
        match is_method {
            true => names.shipping.insert(id, name),
            false => names.discounts.insert(id, name),
        };
    }
    Ok(names)
}
