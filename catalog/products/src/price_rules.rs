//! How the markets of the shop show prices. `orders` decides it, and PostgreSQL has a copy for all
//! regions, for the search index and for exports.

use std::time::Duration;

use orders_api::{PriceRules, paths};
use sqlx::{PgConnection, types::Json};
use storefront_service::database::Pool;
use storefront_service::{background_context, jobs::Job};
use storefront_tls::Peers;

use crate::{leadership::Leadership, store::PRICE_RULES};

/// The pages follow a change of a market after this time at most.
const INTERVAL: Duration = Duration::from_secs(5);

pub async fn read(sql: &mut PgConnection) -> Result<PriceRules, sqlx::Error> {
    let find = "select content from search_setting where name = $1";
    let found: Option<Json<PriceRules>> = sqlx::query_scalar(find)
        .bind(PRICE_RULES)
        .fetch_optional(sql)
        .await?;
    Ok(found.map_or_else(PriceRules::default, |Json(rules)| rules))
}

/// Keeps the copy current while this catalog is the leader. Never returns.
pub async fn follow((pool, orders, leadership): (Pool, Peers, Leadership), job: Job) {
    job.pause(INTERVAL).await;
    job.every(INTERVAL, || leadership.if_leader(update(&pool, &orders)))
        .await;
}

async fn update(pool: &Pool, orders: &Peers) -> anyhow::Result<()> {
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
