//! The hourly job that computes popularity and "bought together" from purchases.

use std::{collections::HashMap, time::Duration};

use catalog_products::{leadership::Leadership, store};
use futures_util::TryStreamExt;
use sqlx::Row;
use storefront_service::database::Pool;
use storefront_service::jobs::Job;
use uuid::Uuid;

use crate::neighbours::Baskets;

/// Products of each list.
pub(crate) const MAX_LIST: usize = 12;

/// Interval between two computations.
const REFRESH: Duration = Duration::from_secs(60 * 60);

/// Purchased products of the newest orders that count. They need 100 MB of memory.
const MAX_PURCHASES: i64 = 5_000_000;

/// The popularity grows by this when the orders of 90 days double.
const DOUBLING: &str = "6";

/// Computes everything again each hour while this catalog is the leader. Never returns.
pub async fn refresh_regularly((pool, leadership): (Pool, Leadership), job: Job) {
    loop {
        job.pause(REFRESH).await;
        job.note(leadership.if_leader(refresh(&pool)).await);
    }
}

/// Computes the popularity of all products and what shoppers buy together. Returns the number of
/// products with such neighbours.
pub async fn refresh(pool: &Pool) -> anyhow::Result<usize> {
    let popularity = format!(
        "update product set popularity = new.popularity
         from (select product.id, (log(2, 1 + count(purchase.order_id)) * {DOUBLING})::smallint as popularity
               from product left join purchase on product_id = product.id and placed_at > now() - interval '90 days'
               group by product.id) as new
         where new.id = product.id and new.popularity <> product.popularity returning product.id"
    );
    let mut sql = pool.begin().await?;
    let changed: Vec<Uuid> = sqlx::query_scalar(sqlx::AssertSqlSafe(popularity))
        .fetch_all(&mut *sql)
        .await?;
    store::publish(&mut sql, &changed).await?;
    sql.commit().await?;
    catalog_products::price_history::delete_old(&mut *pool.acquire().await?).await?;
    store::delete_old_changes(pool).await?;
    sqlx::query("delete from review_activity where day < current_date")
        .execute(pool)
        .await?;

    let newest = "select order_id, product_id from
             (select order_id, product_id, placed_at from purchase order by placed_at desc limit $1) as newest
         order by placed_at, order_id";
    let mut numbers = HashMap::new();
    let mut products = Vec::new();
    let mut baskets = Vec::new();
    let mut last = None;
    let mut rows = sqlx::query(newest).bind(MAX_PURCHASES).fetch(pool);
    while let Some(row) = rows.try_next().await? {
        let order: Uuid = row.try_get("order_id")?;
        let product: Uuid = row.try_get("product_id")?;
        let number = *numbers.entry(product).or_insert_with(|| {
            products.push(product);
            u32::try_from(products.len() - 1).unwrap_or(u32::MAX)
        });
        if last != Some(order) {
            baskets.push(Vec::new());
            last = Some(order);
        }
        baskets
            .last_mut()
            .into_iter()
            .for_each(|basket| basket.push(number));
    }
    drop(rows);
    let lists = tokio::task::spawn_blocking(move || {
        let baskets = Baskets::new(baskets, products.len());
        let of = |number: u32| {
            let neighbours = baskets.neighbours(number, 2 * MAX_LIST);
            neighbours
                .iter()
                .map(|(other, _)| products[*other as usize])
                .collect::<Vec<Uuid>>()
        };
        let all = (0..).zip(&products).map(|(number, id)| (*id, of(number)));
        all.filter(|(_, together)| !together.is_empty())
            .collect::<Vec<_>>()
    });
    let lists = lists.await?;
    replace(pool, &lists).await?;
    Ok(lists.len())
}

/// Products in one SQL transaction. Other changes of products wait for it.
const BATCH_SIZE: usize = 1_000;

/// Stores which products shoppers buy together, and publishes the changes.
async fn replace(pool: &Pool, lists: &[(Uuid, Vec<Uuid>)]) -> Result<(), sqlx::Error> {
    for some in lists.chunks(BATCH_SIZE) {
        // PostgreSQL has no arrays of arrays with different lengths, so each list is a text.
        let ids: Vec<Uuid> = some.iter().map(|(id, _)| *id).collect();
        let text = |together: &Vec<Uuid>| {
            format!(
                "{{{}}}",
                together
                    .iter()
                    .map(Uuid::to_string)
                    .collect::<Vec<_>>()
                    .join(",")
            )
        };
        let together: Vec<String> = some.iter().map(|(_, together)| text(together)).collect();
        let upsert = "insert into related_product (product_id, together)
             select id, together::uuid[] from unnest($1::uuid[], $2::text[]) as new (id, together) where id in (select id from product)
             on conflict (product_id) do update set together = excluded.together where related_product.together <> excluded.together
             returning product_id";
        let mut sql = pool.begin().await?;
        let changed: Vec<Uuid> = sqlx::query_scalar(upsert)
            .bind(ids)
            .bind(together)
            .fetch_all(&mut *sql)
            .await?;
        store::publish(&mut sql, &changed).await?;
        sql.commit().await?;
    }
    let ids: Vec<Uuid> = lists.iter().map(|(id, _)| *id).collect();
    let delete = "delete from related_product where not exists (select from unnest($1::uuid[]) as kept where kept = product_id)
         returning product_id";
    let mut sql = pool.begin().await?;
    let changed: Vec<Uuid> = sqlx::query_scalar(delete)
        .bind(ids)
        .fetch_all(&mut *sql)
        .await?;
    store::publish(&mut sql, &changed).await?;
    sql.commit().await
}
