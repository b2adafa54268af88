//! Copies the names, position and boost of each category from its [`former_slug`] to its slug.

use serde_json::{Map, Value};
use sqlx::types::Json;
use storefront_service::database::Pool;

use crate::{
    legacy::former_slug,
    record::{category_path, slug},
    store::{BOOSTS, SHOP},
};

/// The lists by address in the shop's profile and in the boosts.
const LISTS: [&str; 2] = ["categories", "category_order"];

/// Copies the settings once. The old entries stay, because another category can have that slug.
pub(crate) async fn keep_settings(pool: &Pool) -> Result<(), sqlx::Error> {
    let mut sql = pool.begin().await?;
    let find = "select name, content from search_setting
         where not has_current_addresses and name in ($1, $2) order by name for update";
    let outdated: Vec<(String, Json<Value>)> = sqlx::query_as(find)
        .bind(SHOP)
        .bind(BOOSTS)
        .fetch_all(&mut *sql)
        .await?;
    if outdated.is_empty() {
        return Ok(());
    }
    let paths: Vec<String> = sqlx::query_scalar("select path from category order by path")
        .fetch_all(&mut *sql)
        .await?;
    for (name, Json(mut content)) in outdated {
        for list in LISTS {
            if let Some(entries) = content.get_mut(list).and_then(Value::as_object_mut) {
                copy(entries, &paths);
            }
        }
        let update = "update search_setting set content = $2, version = version + 1, has_current_addresses = true where name = $1";
        sqlx::query(update)
            .bind(name)
            .bind(Json(content))
            .execute(&mut *sql)
            .await?;
    }
    sqlx::query("select pg_notify('catalog', 'settings')")
        .execute(&mut *sql)
        .await?;
    sql.commit().await
}

fn copy(entries: &mut Map<String, Value>, paths: &[String]) {
    for path in paths {
        let path = category_path(Some(path));
        let current = slug(&path);
        let kept = entries.get(&former_slug(&path)).cloned();
        if let Some(kept) = kept.filter(|_| !entries.contains_key(&current)) {
            entries.insert(current, kept);
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn categories_that_shared_an_address_both_keep_its_names() {
        let mut entries = json!({"r-d": 1, "r-d/tools": 2, "home": 3, "c-plus-plus": 4, "c": 5});
        let paths = ["Home", "R D", "R&D", "R&D > Tools", "C++"].map(str::to_owned);
        copy(entries.as_object_mut().unwrap(), &paths);
        assert_eq!(
            entries,
            json!({
                "r-d": 1, "r-and-d": 1, "r-d/tools": 2, "r-and-d/tools": 2, "home": 3, "c-plus-plus": 4, "c": 5,
            })
        );
    }
}
