//! Reviews in PostgreSQL.

use std::time::Duration;

use anyhow::Context;
use catalog_api::{
    AdminReview, OwnReview, Rating, RatingFacet, ReviewFields, ReviewPage, ReviewState,
};
use catalog_images::ImageStore;
use catalog_products::{
    extras::{ReviewFilter, ReviewSort, cursor, review},
    store::publish,
};
use orders_api::{PurchaseAnswer, PurchaseRequest, paths};
use sqlx::{PgConnection, Row, postgres::PgRow, types::Json};
use storefront_failover::Peers;
use storefront_service::database::Pool;
use storefront_service::{
    background_context,
    jobs::{Job, skip_failed},
};
use storefront_types::{Page, ProductId, ShopperId, Sku};
use uuid::Uuid;

use crate::rules::{HIDING_REPORTS, first_state};

/// Pause before the next question about unverified reviews.
const VERIFY_INTERVAL: Duration = Duration::from_secs(30);

/// SKUs of one question to `orders`, whose request bodies have a limit of 64 KiB.
const MAX_SKUS: usize = 300;

fn state(row: &PgRow) -> Result<ReviewState, sqlx::Error> {
    let name: String = row.try_get("state")?;
    Ok(ReviewState::parse(&name).unwrap_or(ReviewState::Pending))
}

pub(crate) async fn page(
    sql: &Pool,
    product: ProductId,
    filter: &ReviewFilter,
) -> Result<ReviewPage, sqlx::Error> {
    let key = match filter.sort {
        ReviewSort::Helpful => "helpful::bigint",
        ReviewSort::Newest => "0::bigint",
        ReviewSort::Highest => "stars::bigint",
        ReviewSort::Lowest => "-stars::bigint",
    };
    // Ids begin with the time, so equal keys are sorted by age.
    let list = format!(
        "select *, {key} as key from review
         where product_id = $1 and state = 'published' and ($2::smallint is null or stars = $2)
             and ($3::boolean is null or (is_verified is true) = $3) and ($4::bigint is null or ({key}, id) < ($4, $5))
         order by {key} desc, id desc limit $6 + 1"
    );
    let rows = sqlx::query(sqlx::AssertSqlSafe(list))
        .bind(product.uuid())
        .bind(filter.stars.map(i16::from))
        .bind(filter.verified);
    let rows = rows
        .bind(filter.after.map(|after| after.0))
        .bind(filter.after.map(|after| after.1))
        .bind(i64::from(filter.limit));
    let mut rows = rows.fetch_all(sql).await?;
    let has_more = rows.len() > filter.limit as usize;
    rows.truncate(filter.limit as usize);
    let last = rows.last().filter(|_| has_more);
    let next =
        last.map(|row| Ok::<_, sqlx::Error>(cursor(row.try_get("key")?, row.try_get("id")?)));

    let counts = "select stars, count(*) from review where product_id = $1 and state = 'published' group by stars order by stars desc";
    let counts: Vec<(i16, i64)> = sqlx::query_as(counts)
        .bind(product.uuid())
        .fetch_all(sql)
        .await?;
    let (count, sum) = counts.iter().fold((0, 0), |(all, sum), (stars, count)| {
        let count = count.unsigned_abs();
        (all + count, sum + u64::from(stars.unsigned_abs()) * count)
    });
    let facet = |(stars, count): &(i16, i64)| RatingFacet {
        stars: u8::try_from(*stars).unwrap_or_default(),
        count: count.unsigned_abs(),
    };
    Ok(ReviewPage {
        items: rows.iter().map(review).collect::<Result<_, _>>()?,
        next_cursor: next.transpose()?,
        rating: Rating::of(sum, count),
        stars: counts.iter().map(facet).collect(),
    })
}

pub(crate) async fn own(
    sql: &Pool,
    product: ProductId,
    shopper: ShopperId,
) -> Result<Option<OwnReview>, sqlx::Error> {
    let own = sqlx::query(
        "select * from review where product_id = $1 and shopper_id = $2 and author <> ''",
    )
    .bind(product.uuid())
    .bind(shopper.uuid());
    let row = own.fetch_optional(sql).await?;
    row.map(|row| {
        Ok(OwnReview {
            review: review(&row)?,
            state: state(&row)?,
        })
    })
    .transpose()
}

/// Counts what a shopper does today, before the work begins.
pub(crate) async fn count_activity(
    sql: &Pool,
    shopper: ShopperId,
    kind: &str,
) -> Result<i32, sqlx::Error> {
    let count = "insert into review_activity (shopper_id, kind) values ($1, $2)
         on conflict (shopper_id, kind, day) do update set count = review_activity.count + 1 returning count";
    sqlx::query_scalar(count)
        .bind(shopper.uuid())
        .bind(kind)
        .fetch_one(sql)
        .await
}

/// Writes or replaces the shopper's review. A changed one loses its votes, because it may say
/// something else now.
pub(crate) async fn write(
    sql: &Pool,
    product: ProductId,
    shopper: ShopperId,
    fields: &ReviewFields,
    is_verified: Option<bool>,
) -> Result<(), sqlx::Error> {
    let mut sql = sql.begin().await?;
    let upsert = "insert into review (id, product_id, shopper_id, stars, title, text, author, pictures, state, is_verified)
         values ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10)
         on conflict (product_id, shopper_id) do update set stars = $4, title = $5, text = $6, author = $7, pictures = $8,
             state = case when review.needs_staff then 'pending' else $9 end, is_verified = $10, is_approved = false, helpful = 0, version = review.version + 1, updated_at = now()
         returning id, state = 'published'";
    let upsert = sqlx::query_as(upsert)
        .bind(Uuid::now_v7())
        .bind(product.uuid())
        .bind(shopper.uuid());
    let upsert = upsert
        .bind(i16::from(fields.stars))
        .bind(fields.title.trim())
        .bind(fields.text.trim())
        .bind(fields.author.trim());
    let upsert = upsert
        .bind(&fields.pictures)
        .bind(first_state(is_verified).as_str())
        .bind(is_verified);
    let (id, is_shown): (Uuid, bool) = upsert.fetch_one(&mut *sql).await?;
    sqlx::query("delete from review_vote where review_id = $1")
        .bind(id)
        .execute(&mut *sql)
        .await?;
    count_stars(&mut sql, product, is_shown).await?;
    sql.commit().await
}

pub(crate) async fn delete(
    sql: &Pool,
    product: ProductId,
    shopper: ShopperId,
) -> Result<(), sqlx::Error> {
    let mut sql = sql.begin().await?;
    let delete = sqlx::query("delete from review where product_id = $1 and shopper_id = $2")
        .bind(product.uuid())
        .bind(shopper.uuid());
    delete.execute(&mut *sql).await?;
    count_stars(&mut sql, product, false).await?;
    sql.commit().await
}

/// Updates the stars of a product. Publishes the change if shoppers see it: in the stars, or in the
/// text of a review (`is_shown`).
async fn count_stars(
    sql: &mut PgConnection,
    product: ProductId,
    is_shown: bool,
) -> Result<(), sqlx::Error> {
    if update_stars(sql, product.uuid()).await? || is_shown {
        publish(sql, &[product.uuid()]).await
    } else {
        Ok(())
    }
}

/// Returns whether the stars changed.
async fn update_stars(sql: &mut PgConnection, product: Uuid) -> Result<bool, sqlx::Error> {
    // The lock makes parallel changes count each other's reviews. New reviews hold a weaker lock
    // because of their foreign key, so a stronger one would lead to deadlocks.
    sqlx::query("select from product where id = $1 for no key update")
        .bind(product)
        .execute(&mut *sql)
        .await?;
    let update = "update product set stars = sums.stars, reviews = sums.reviews
         from (select coalesce(sum(stars), 0)::bigint as stars, count(*)::integer as reviews from review
               where product_id = $1 and state = 'published') as sums
         where id = $1 and (product.stars, product.reviews) is distinct from (sums.stars, sums.reviews)";
    Ok(sqlx::query(update)
        .bind(product)
        .execute(&mut *sql)
        .await?
        .rows_affected()
        > 0)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Vote {
    Counted,
    /// There is no published review, or it is the shopper's own.
    NotAllowed,
}

/// Adds or removes a vote. `reason` makes it a report.
pub(crate) async fn vote(
    sql: &Pool,
    review: Uuid,
    shopper: ShopperId,
    reason: Option<&str>,
    is_removed: bool,
) -> Result<Vote, sqlx::Error> {
    let mut sql = sql.begin().await?;
    let found = "select product_id, is_approved from review where id = $1 and state = 'published' and shopper_id <> $2 for update";
    let found = sqlx::query(found)
        .bind(review)
        .bind(shopper.uuid())
        .fetch_optional(&mut *sql)
        .await?;
    let Some(found) = found else {
        return Ok(Vote::NotAllowed);
    };
    let kind = if reason.is_some() {
        "report"
    } else {
        "helpful"
    };
    let product = ProductId::new(found.try_get("product_id")?);
    let change = match is_removed {
        true => {
            "delete from review_vote where review_id = $1 and shopper_id = $2 and kind = $3 and $4::text is null"
        }
        false => {
            "insert into review_vote (review_id, shopper_id, kind, reason) values ($1, $2, $3, $4) on conflict do nothing"
        }
    };
    let changed = sqlx::query(change)
        .bind(review)
        .bind(shopper.uuid())
        .bind(kind)
        .bind(reason)
        .execute(&mut *sql)
        .await?;
    if changed.rows_affected() == 0 {
        return Ok(Vote::Counted);
    }
    let count =
        sqlx::query_scalar("select count(*) from review_vote where review_id = $1 and kind = $2")
            .bind(review)
            .bind(kind);
    let count: i64 = count.fetch_one(&mut *sql).await?;
    if reason.is_none() {
        let update = sqlx::query("update review set helpful = $2 where id = $1").bind(review);
        update
            .bind(i32::try_from(count).unwrap_or(i32::MAX))
            .execute(&mut *sql)
            .await?;
        publish(&mut sql, &[product.uuid()]).await?;
    } else if count >= HIDING_REPORTS && !found.try_get::<bool, _>("is_approved")? {
        let hide = sqlx::query("update review set state = 'pending', needs_staff = true, version = version + 1 where id = $1")
            .bind(review);
        hide.execute(&mut *sql).await?;
        count_stars(&mut sql, product, false).await?;
    }
    sql.commit().await?;
    Ok(Vote::Counted)
}

/// Reviews for staff, the oldest first. A seller (`owner`) sees what shoppers see at its products.
pub(crate) async fn for_staff(
    sql: &mut PgConnection,
    owner: Option<&str>,
    state_wanted: Option<ReviewState>,
    after: Option<Uuid>,
    only: Option<Uuid>,
    limit: u32,
) -> Result<Page<AdminReview>, sqlx::Error> {
    let list = "select review.*, product.content ->> 'title' as product_title,
             array(select reason from review_vote where review_id = review.id and kind = 'report' and $5::text is null order by reason limit 100) as reports
         from review join product on product.id = product_id
         where author <> '' and ($1::text is null or review.state = $1) and ($2::uuid is null or review.id > $2) and ($3::uuid is null or review.id = $3)
             and ($5::text is null or product.owner = $5 and review.state = 'published')
         order by review.id limit $4 + 1";
    let rows = sqlx::query(list)
        .bind(state_wanted.map(ReviewState::as_str))
        .bind(after)
        .bind(only)
        .bind(i64::from(limit))
        .bind(owner);
    let rows = rows.fetch_all(sql).await?;
    let item = |row: &PgRow| {
        Ok(AdminReview {
            review: review(row)?,
            state: state(row)?,
            version: row.try_get("version")?,
            product_id: ProductId::new(row.try_get("product_id")?),
            product_title: row.try_get("product_title")?,
            reports: row.try_get("reports")?,
        })
    };
    let items = rows.iter().map(item).collect::<Result<_, sqlx::Error>>()?;
    Ok(Page::first(items, limit, |last: &AdminReview| {
        last.review.id.to_string()
    }))
}

/// Asks `orders` whether a shopper bought one of these SKUs. `None` if no instance answers.
pub(crate) async fn has_bought(orders: &Peers, shopper: ShopperId, skus: &[Sku]) -> Option<bool> {
    for some in skus.chunks(MAX_SKUS) {
        let request = PurchaseRequest {
            shopper_id: shopper,
            skus: some.to_vec(),
        };
        let response = orders
            .post(&background_context(), paths::PURCHASES, &request)
            .await
            .ok()?;
        let answer: PurchaseAnswer = serde_json::from_slice(response.body())
            .ok()
            .filter(|_| response.status().is_success())?;
        if answer.has_bought {
            return Some(true);
        }
    }
    Some(false)
}

/// Asks again about reviews that were written while `orders` did not answer. Never returns.
pub async fn verify_purchases((sql, orders): (Pool, Peers), job: Job) {
    job.every(VERIFY_INTERVAL, || verify(&sql, &orders)).await;
}

async fn verify(sql: &Pool, orders: &Peers) -> Result<(), sqlx::Error> {
    let waiting = "select review.id, product_id, shopper_id, jsonb_path_query_array(content, '$.variants[*].sku') as skus
         from review join product on product.id = product_id where is_verified is null limit 100";
    for row in sqlx::query(waiting).fetch_all(sql).await? {
        let id: Uuid = row.try_get("id")?;
        skip_failed(id, verify_one(sql, orders, &row).await);
    }
    Ok(())
}

async fn verify_one(sql: &Pool, orders: &Peers, row: &sqlx::postgres::PgRow) -> anyhow::Result<()> {
    let Json(skus): Json<Vec<Sku>> = row.try_get("skus")?;
    let has_bought = has_bought(orders, ShopperId::new(row.try_get("shopper_id")?), &skus);
    let has_bought = has_bought.await.context("`orders` does not answer")?;
    let mut sql = sql.begin().await?;
    let update =
            "update review set is_verified = $2, state = case when state = 'pending' and not needs_staff then $3 else state end
             where id = $1 and is_verified is null";
    let update = sqlx::query(update)
        .bind(row.try_get::<Uuid, _>("id")?)
        .bind(has_bought);
    update
        .bind(first_state(Some(has_bought)).as_str())
        .execute(&mut *sql)
        .await?;
    let product = ProductId::new(row.try_get("product_id")?);
    // A published review also shows that its author bought the product.
    count_stars(&mut sql, product, has_bought).await?;
    sql.commit().await?;
    Ok(())
}

/// Returns what PostgreSQL has about a shopper, by table.
pub(crate) async fn customer_data(
    sql: &Pool,
    shopper: ShopperId,
) -> Result<serde_json::Value, sqlx::Error> {
    let read = sqlx::query_scalar(
        "select jsonb_build_object(
             'reviews', (select jsonb_agg(to_jsonb(review) order by created_at) from review where shopper_id = $1),
             'pictures', (select jsonb_agg(to_jsonb(picture)) from review_picture picture where shopper_id = $1),
             'votes', (select jsonb_agg(to_jsonb(vote)) from review_vote vote where shopper_id = $1),
             'purchases', (select jsonb_agg(to_jsonb(purchase) order by placed_at) from purchase where shopper_id = $1))",
    );
    read.bind(shopper.uuid()).fetch_one(sql).await
}

/// Deletes what an erased account wrote and uploaded. Purchases stay without the shopper, because
/// others benefit from the recommendations.
pub(crate) async fn erase(
    sql: &Pool,
    images: &ImageStore,
    shopper: ShopperId,
) -> anyhow::Result<()> {
    // The rows stay until all files are gone, so that a retry finds the rest.
    let uploaded = sqlx::query_scalar("select src from review_picture where shopper_id = $1")
        .bind(shopper.uuid());
    let uploaded: Vec<String> = uploaded.fetch_all(sql).await?;
    for src in &uploaded {
        images.delete(src).await?;
    }
    let mut sql = sql.begin().await?;
    let products =
        sqlx::query_scalar("delete from review where shopper_id = $1 returning product_id")
            .bind(shopper.uuid());
    let mut products: Vec<Uuid> = products.fetch_all(&mut *sql).await?;
    // Parallel changes lock the products in the same order, and the counter of the changes after
    // them.
    products.sort_unstable();
    let mut changed = Vec::new();
    for product in products {
        if update_stars(&mut sql, product).await? {
            changed.push(product);
        }
    }
    for table in ["review_vote", "review_activity", "review_picture"] {
        let delete = format!("delete from {table} where shopper_id = $1");
        sqlx::query(sqlx::AssertSqlSafe(delete))
            .bind(shopper.uuid())
            .execute(&mut *sql)
            .await?;
    }
    let forget = sqlx::query("update purchase set shopper_id = order_id where shopper_id = $1")
        .bind(shopper.uuid());
    forget.execute(&mut *sql).await?;
    publish(&mut sql, &changed).await?;
    Ok(sql.commit().await?)
}

pub(crate) async fn add_image(
    sql: &Pool,
    shopper: ShopperId,
    src: &str,
) -> Result<(), sqlx::Error> {
    let add = sqlx::query(
        "insert into review_picture (src, shopper_id) values ($1, $2) on conflict do nothing",
    );
    add.bind(src)
        .bind(shopper.uuid())
        .execute(sql)
        .await
        .map(drop)
}

/// Returns whether the shopper uploaded all of these images.
pub(crate) async fn owns_images(
    sql: &Pool,
    shopper: ShopperId,
    pictures: &[String],
) -> Result<bool, sqlx::Error> {
    let missing = "select exists (select from unnest($1::text[]) as wanted
         where not exists (select from review_picture where src = wanted and shopper_id = $2))";
    let missing: bool = sqlx::query_scalar(missing)
        .bind(pictures)
        .bind(shopper.uuid())
        .fetch_one(sql)
        .await?;
    Ok(!missing)
}

/// Stores what staff decided. `None` if the review has another version.
pub(crate) async fn decide(
    sql: &mut PgConnection,
    id: Uuid,
    version: i64,
    new_state: Option<ReviewState>,
    reply: Option<&str>,
) -> Result<Option<i64>, sqlx::Error> {
    let update = "update review set state = coalesce($3, state), is_approved = coalesce($3 = 'published', is_approved),
             needs_staff = coalesce($3 <> 'published', needs_staff),
             reply = case when $4::text is null then reply else nullif(trim($4), '') end, version = version + 1
         where id = $1 and version = $2 returning product_id, version";
    let update = sqlx::query(update)
        .bind(id)
        .bind(version)
        .bind(new_state.map(ReviewState::as_str))
        .bind(reply);
    let Some(row) = update.fetch_optional(&mut *sql).await? else {
        return Ok(None);
    };
    let product = ProductId::new(row.try_get("product_id")?);
    count_stars(sql, product, true).await?;
    row.try_get("version").map(Some)
}
