//! Reads the extras of products from PostgreSQL.

use std::collections::HashMap;

use catalog_api::{Image, Review};
use futures_util::TryStreamExt;
use sqlx::{Row, postgres::PgRow};
use storefront_service::database::Pool;
use uuid::Uuid;

use super::{
    Extras,
    reviews::{KnownReviews, Ranked},
};

/// Loads the extras of those products that have some.
pub async fn load(pool: &Pool, ids: &[Uuid]) -> Result<HashMap<Uuid, Extras>, sqlx::Error> {
    let mut all: HashMap<Uuid, Extras> = HashMap::new();
    let related = "select product_id, together from related_product where product_id = any($1)";
    let related: Vec<(Uuid, Vec<Uuid>)> = sqlx::query_as(related).bind(ids).fetch_all(pool).await?;
    for (id, together) in related {
        all.entry(id).or_default().together = together;
    }
    for (id, reviews) in reviews(pool, ids).await? {
        all.entry(id).or_default().reviews = reviews;
    }
    Ok(all)
}

/// Newest reviews of each kind that a region has, and most helpful ones. Pages show 20 at once.
const DEPTH: i64 = 50;

/// Texts of a product's reviews in the search index, in bytes.
const MAX_KNOWN_BYTES: usize = 512 * 1024;

/// Loads the reviews that each region has.
async fn reviews(
    pool: &Pool,
    products: &[Uuid],
) -> Result<HashMap<Uuid, KnownReviews>, sqlx::Error> {
    let query = "select * from (
             select *, count(*) over kind as kind_count,
                 least(row_number() over (kind order by helpful desc, id desc), row_number() over (kind order by id desc)) as place
             from review where product_id = any($1) and state = 'published'
             window kind as (partition by product_id, stars, is_verified is true)) as ranked
         where place <= $2";
    let mut ranked: HashMap<Uuid, Vec<Ranked>> = HashMap::new();
    let mut rows = sqlx::query(query).bind(products).bind(DEPTH).fetch(pool);
    while let Some(row) = rows.try_next().await? {
        let place: i64 = row.try_get("place")?;
        let count: i64 = row.try_get("kind_count")?;
        ranked
            .entry(row.try_get("product_id")?)
            .or_default()
            .push(Ranked {
                review: review(&row)?,
                place: usize::try_from(place).unwrap_or(usize::MAX),
                count: count.unsigned_abs(),
            });
    }
    let depth = usize::try_from(DEPTH).unwrap_or_default();
    let known = |ranked| KnownReviews::new(ranked, depth, MAX_KNOWN_BYTES);
    Ok(ranked
        .into_iter()
        .map(|(product, ranked)| (product, known(ranked)))
        .collect())
}

/// A row of the table `review`.
pub fn review(row: &PgRow) -> Result<Review, sqlx::Error> {
    let pictures: Vec<String> = row.try_get("pictures")?;
    Ok(Review {
        id: row.try_get("id")?,
        stars: u8::try_from(row.try_get::<i16, _>("stars")?).unwrap_or_default(),
        title: row.try_get("title")?,
        text: row.try_get("text")?,
        author: row.try_get("author")?,
        pictures: pictures
            .into_iter()
            .map(|src| Image { src, alt: None })
            .collect(),
        is_verified: row.try_get::<Option<bool>, _>("is_verified")? == Some(true),
        helpful: row.try_get::<i32, _>("helpful")?.unsigned_abs(),
        reply: row.try_get("reply")?,
        created_at: row.try_get("created_at")?,
        updated_at: row.try_get("updated_at")?,
    })
}
