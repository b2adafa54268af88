//! Synonyms, and boosts of products, brands and categories.

use std::collections::BTreeMap;

use axum::{
    extract::{Path, State},
    response::Response,
};
use catalog_api::{Boosts, Synonyms, messages, paths::admin as paths};
use catalog_products::{
    record::{category_path, slug},
    response::{Answer, OutdatedVersion, database_error, versioned},
    settings::{read, write},
    store,
};
use http::HeaderMap;
use sqlx::PgConnection;
use storefront_service::database::Pool;
use storefront_service::{StrictJson, invalid, invalid_field};
use utoipa_axum::{router::OpenApiRouter, routes};
use uuid::Uuid;

use crate::documents::check_synonym;

/// Rules of one language. Searches read all of them from memory.
const MAX_RULES: usize = 5_000;

/// Boosts of each kind.
const MAX_BOOSTS: usize = 10_000;

/// Each step counts like twice as many orders.
const MAX_STEPS: i8 = 5;

/// The search settings of the admin API.
pub fn staff_routes() -> OpenApiRouter<Pool> {
    OpenApiRouter::default()
        .routes(routes!(synonyms, set_synonyms))
        .routes(routes!(boosts, set_boosts))
}

/// Returns the synonyms of a language.
#[utoipa::path(get, path = paths::SYNONYMS, params(("language" = String, Path, pattern = "^[a-z]{2}$")), extensions(("x-permission" = json!("search-settings"))),
    responses((status = 200, body = Synonyms)))]
async fn synonyms(State(pool): State<Pool>, Path(language): Path<String>) -> Answer {
    let name = synonyms_of(&language)?;
    let mut sql = pool.acquire().await.map_err(database_error)?;
    let (version, synonyms) = read::<Synonyms>(&mut sql, &name)
        .await
        .map_err(database_error)?;
    Ok(versioned(&synonyms, version))
}

/// Replaces the synonyms of a language.
#[utoipa::path(put, path = paths::SYNONYMS, params(("language" = String, Path, pattern = "^[a-z]{2}$"), ("If-Match" = String, Header, description = "The ETag of the synonyms", pattern = r#"^"[0-9]{1,18}"$"#)),
    request_body = Synonyms, extensions(("x-permission" = json!("search-settings"))),
    responses((status = 200, body = Synonyms), OutdatedVersion))]
async fn set_synonyms(
    State(pool): State<Pool>,
    Path(language): Path<String>,
    headers: HeaderMap,
    StrictJson(synonyms): StrictJson<Synonyms, { 1024 * 1024 }>,
) -> axum::response::Result<Response> {
    let name = synonyms_of(&language)?;
    if synonyms.rules.len() > MAX_RULES {
        return Err(invalid_field(
            "rules",
            messages::too_many_synonym_rules(messages::Grouped(MAX_RULES)),
        )
        .into());
    }
    let mut wrong = synonyms
        .rules
        .iter()
        .enumerate()
        .filter_map(|(nth, rule)| Some((nth, check_synonym(rule).err()?)));
    if let Some((nth, reason)) = wrong.next() {
        return Err(invalid_field(&format!("rules[{nth}]"), reason).into());
    }
    let mut sql = pool.begin().await.map_err(database_error)?;
    let (_, version) = write(&mut sql, &name, &headers, &synonyms).await?;
    sqlx::query("select pg_notify('catalog', 'settings')")
        .execute(&mut *sql)
        .await
        .map_err(database_error)?;
    sql.commit().await.map_err(database_error)?;
    Ok(versioned(&synonyms, version))
}

/// Returns the boosts.
#[utoipa::path(get, path = paths::BOOSTS, extensions(("x-permission" = json!("search-settings"))), responses((status = 200, body = Boosts)))]
async fn boosts(State(pool): State<Pool>) -> Answer {
    let mut sql = pool.acquire().await.map_err(database_error)?;
    let (version, boosts) = read::<Boosts>(&mut sql, store::BOOSTS)
        .await
        .map_err(database_error)?;
    Ok(versioned(&boosts, version))
}

/// Replaces the boosts. Each step counts like twice as many orders.
#[utoipa::path(put, path = paths::BOOSTS, params(("If-Match" = String, Header, description = "The ETag of the boosts", pattern = r#"^"[0-9]{1,18}"$"#)),
    request_body = Boosts, extensions(("x-permission" = json!("search-settings"))),
    responses((status = 200, body = Boosts), OutdatedVersion))]
async fn set_boosts(
    State(pool): State<Pool>,
    headers: HeaderMap,
    StrictJson(boosts): StrictJson<Boosts, { 1024 * 1024 }>,
) -> axum::response::Result<Response> {
    for (field, list) in [
        ("products", &boosts.products),
        ("brands", &boosts.brands),
        ("categories", &boosts.categories),
    ] {
        if list.len() > MAX_BOOSTS {
            return Err(invalid_field(field, messages::too_many(messages::Grouped(10_000))).into());
        }
        if let Some((name, _)) = list
            .iter()
            .find(|(_, steps)| !(-MAX_STEPS..=MAX_STEPS).contains(*steps))
        {
            return Err(invalid(&format!("{field}.{name}"), "use -5 to 5").into());
        }
    }
    let mut sql = pool.begin().await.map_err(database_error)?;
    let (before, version) = write(&mut sql, store::BOOSTS, &headers, &boosts).await?;
    let changed = affected(&mut sql, &before, &boosts)
        .await
        .map_err(database_error)?;
    store::publish(&mut sql, &changed)
        .await
        .map_err(database_error)?;
    sql.commit().await.map_err(database_error)?;
    Ok(versioned(&boosts, version))
}

fn synonyms_of(language: &str) -> Result<String, storefront_service::ProblemResponse> {
    let is_code = language.len() == 2 && language.bytes().all(|byte| byte.is_ascii_lowercase());
    if is_code {
        Ok(format!("synonyms:{language}"))
    } else {
        Err(invalid("language", "use two letters, such as en"))
    }
}

/// The products whose rank changes.
async fn affected(
    sql: &mut PgConnection,
    before: &Boosts,
    after: &Boosts,
) -> Result<Vec<Uuid>, sqlx::Error> {
    let changed = |before: &BTreeMap<String, i8>, after: &BTreeMap<String, i8>| -> Vec<String> {
        let names = before
            .keys()
            .chain(after.keys())
            .filter(|name| before.get(*name) != after.get(*name));
        names.cloned().collect()
    };
    let products = changed(&before.products, &after.products);
    let products: Vec<Uuid> = products.iter().filter_map(|id| id.parse().ok()).collect();
    let slugs = changed(&before.categories, &after.categories);
    let mut categories: Vec<String> = Vec::new();
    if !slugs.is_empty() {
        let all = "select distinct content ->> 'category' from product where content ->> 'category' is not null";
        categories = sqlx::query_scalar(all).fetch_all(&mut *sql).await?;
        categories.retain(|category| {
            let path = category_path(Some(category));
            (1..=path.len()).any(|depth| slugs.contains(&slug(&path[..depth])))
        });
    }
    let select = "select id from product where id = any($1) or content ->> 'vendor' = any($2) or content ->> 'category' = any($3)";
    sqlx::query_scalar(select)
        .bind(products)
        .bind(changed(&before.brands, &after.brands))
        .bind(categories)
        .fetch_all(sql)
        .await
}
