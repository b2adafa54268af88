//! How the markets of the shop show prices. `orders` decides it, and PostgreSQL has a copy for all
//! regions, for the search index and for exports.

use std::{sync::Arc, time::Duration};

use axum::{extract::State, response::Response};
use http::HeaderMap;
use orders_api::{PriceRules, paths};
use sqlx::{PgConnection, PgPool, types::Json};
use storefront_service::{ProblemResponse, background_context, jobs::Job};
use storefront_tls::Peers;

use crate::{
    answer::cacheable_json,
    index::CurrentIndex,
    state::Catalog,
    store::{PRICE_RULES, SHOP},
};

/// The pages follow a change of a market after this time at most.
const INTERVAL: Duration = Duration::from_secs(5);

pub(crate) async fn read(sql: &mut PgConnection) -> Result<PriceRules, sqlx::Error> {
    let find = "select content from search_setting where name = $1";
    let found: Option<Json<PriceRules>> = sqlx::query_scalar(find)
        .bind(PRICE_RULES)
        .fetch_optional(sql)
        .await?;
    Ok(found.map_or_else(PriceRules::default, |Json(rules)| rules))
}

/// Keeps the copy current while this catalog is the writer. Never returns.
pub(crate) async fn follow((pool, orders, index): (PgPool, Peers, Arc<CurrentIndex>), job: Job) {
    job.pause(INTERVAL).await;
    job.every(INTERVAL, || index.if_writer(update(&pool, &orders)))
        .await;
}

async fn update(pool: &PgPool, orders: &Peers) -> anyhow::Result<()> {
    let answer = orders
        .get(&background_context(), paths::PRICE_RULES)
        .await?;
    anyhow::ensure!(
        answer.status().is_success(),
        "`orders` responded with {}",
        answer.status()
    );
    let rules: PriceRules = serde_json::from_slice(answer.body())?;
    let mut sql = pool.begin().await?;
    if read(&mut sql).await? == rules {
        return Ok(());
    }
    let upsert = "insert into search_setting (name, content) values ($1, $2)
         on conflict (name) do update set content = $2, version = search_setting.version + 1";
    sqlx::query(upsert)
        .bind(PRICE_RULES)
        .bind(Json(&rules))
        .execute(&mut *sql)
        .await?;
    sqlx::query("select pg_notify('catalog', 'settings')")
        .execute(&mut *sql)
        .await?;
    Ok(sql.commit().await?)
}

/// Tells edges how to show prices. Internal.
pub(crate) async fn show(
    State(catalog): State<Catalog>,
    headers: HeaderMap,
) -> Result<Response, ProblemResponse> {
    let rules = catalog
        .read(|snapshot, _| Arc::clone(&snapshot.state.price_rules))
        .await?;
    Ok(cacheable_json(&headers, &*rules, SHOP))
}
