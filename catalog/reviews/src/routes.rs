//! The routes for readers and authors of reviews.

use std::time::Duration;

use axum::{
    extract::{FromRef, Path, Request, State},
    response::IntoResponse,
    routing::{get, post, put},
};
use catalog_api::{
    OwnReview, ReviewFields, ReviewPage, ReviewReport, UploadedPicture, messages, paths,
};
use catalog_images::{ImageStore, MAX_UPLOAD_BYTES};
use catalog_products::{
    extras::{KnownPage, ReviewFilter, ReviewSort},
    response::{Answer, cacheable_json},
    shopper::signed_in,
};
use catalog_search::Catalog;
use http::{HeaderMap, StatusCode};
use orders_api::paths::CUSTOMER_DATA;
use serde::Deserialize;
use storefront_failover::Peers;
use storefront_service::{
    ProblemResponse, StrictJson, StrictQuery,
    database::{Pool, error_response, is_transient},
    invalid, invalid_field, page_limit, private,
};
use storefront_token::Verifier;
use storefront_types::{Problem, ProblemType, ProductId, ShopperId, Sku};
use texts::clean;
use time::{OffsetDateTime, Time};
use tokio::time::timeout;
use utoipa::IntoParams;
use utoipa_axum::{router::OpenApiRouter, routes};
use uuid::Uuid;

use crate::{privacy, rules, store, store::Vote};

/// Longest wait for reviews that this region lacks.
const FETCH_TIMEOUT: Duration = Duration::from_millis(500);

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct ReviewsQuery {
    #[serde(default)]
    sort: ReviewSort,
    #[param(minimum = 1, maximum = 5)]
    stars: Option<u8>,
    /// `true` shows only reviews of buyers.
    verified: Option<bool>,
    /// 1 to 200.
    #[param(minimum = 1, maximum = 200)]
    limit: Option<u32>,
    /// `next_cursor` of the previous page.
    cursor: Option<String>,
}

/// The state of the routes.
#[derive(Clone, FromRef)]
pub struct Reviews {
    pub catalog: Catalog,
    pub pool: Pool,
    pub verifier: Verifier,
    pub images: ImageStore,
    /// They know who bought what.
    pub orders: Peers,
}

/// The routes for shoppers and services.
pub fn routes() -> OpenApiRouter<Reviews> {
    OpenApiRouter::default()
        .routes(routes!(list))
        .routes(routes!(own, write, delete_own))
        .routes(routes!(helpful, not_helpful))
        .routes(routes!(report))
        .routes(routes!(add_image))
        .route(paths::OWN_REVIEW_TEXT, put(write_text))
        .route(paths::ERASURES, post(privacy::erase))
        .route(CUSTOMER_DATA, get(privacy::customer_data))
}

fn database_error(error: &sqlx::Error) -> ProblemResponse {
    let outage = Problem::new(ProblemType::Unavailable)
        .detail("reviews are not available now; try again in a minute");
    error_response(error, outage)
}

/// Counts an action of the shopper, and refuses it if there were too many today.
async fn limit(
    reviews: &Reviews,
    shopper: ShopperId,
    kind: &str,
    most: i32,
) -> Result<(), ProblemResponse> {
    let count = store::count_activity(&reviews.pool, shopper, kind)
        .await
        .map_err(|error| database_error(&error))?;
    let detail = || format!("this works {most} times a day; continue tomorrow");
    if count <= most {
        Ok(())
    } else {
        // PostgreSQL counts by day.
        let today = OffsetDateTime::now_utc().time() - Time::MIDNIGHT;
        let tomorrow = Duration::from_secs(24 * 60 * 60).saturating_sub(today.unsigned_abs());
        Err(Problem::new(ProblemType::TooManyRequests)
            .detail(detail())
            .retry_after(tomorrow)
            .into())
    }
}

/// The id and the SKUs of a product on sale.
async fn product(
    reviews: &Reviews,
    name: String,
) -> Result<(ProductId, Vec<Sku>), ProblemResponse> {
    let found = reviews.catalog.read(move |snapshot, _| {
        let product = snapshot.by_name(&name)?;
        Some((
            product.id,
            product
                .content
                .variants
                .into_iter()
                .map(|variant| variant.sku)
                .collect(),
        ))
    });
    found.await?.ok_or_else(|| ProblemType::NotFound.into())
}

/// Lists the published reviews of a product.
#[utoipa::path(get, path = paths::REVIEWS, params(("id_or_handle" = String, Path), ReviewsQuery),
    responses((status = 200, body = ReviewPage), (status = 400), (status = 404), (status = 503)))]
async fn list(
    State(reviews): State<Reviews>,
    headers: HeaderMap,
    Path(name): Path<String>,
    StrictQuery(query): StrictQuery<ReviewsQuery>,
) -> Answer {
    let limit = page_limit(query.limit)?;
    if query.stars.is_some_and(|stars| !(1..=5).contains(&stars)) {
        return Err(invalid_field("stars", messages::out_of_range(5)));
    }
    let read = |cursor: &String| {
        let (key, id) = cursor.split_once('.')?;
        Some((key.parse().ok()?, id.parse().ok()?))
    };
    let bad_cursor = || invalid_field("cursor", messages::invalid_cursor());
    let after = query
        .cursor
        .as_ref()
        .map(|cursor| read(cursor).ok_or_else(bad_cursor))
        .transpose()?;
    let filter = ReviewFilter {
        sort: query.sort,
        stars: query.stars,
        verified: query.verified,
        after,
        limit,
    };
    let found = reviews.catalog.read(move |snapshot, _| {
        let product = snapshot.by_name(&name)?.id;
        let extras = snapshot.extras(product);
        Some((product, extras.map(|extras| extras.reviews)))
    });
    let (product, known) = found.await?.ok_or(ProblemType::NotFound)?;
    let known = known.map(|known| known.page(&filter));
    let page = match known {
        Some(KnownPage {
            page,
            is_whole: true,
        }) => page,
        incomplete => older(&reviews.pool, product, &filter, incomplete).await?,
    };
    Ok(cacheable_json(
        &headers,
        &page,
        &format!("product:{product}"),
    ))
}

/// Reads a page that this region lacks: one far behind the first, of a product with very many
/// reviews. Without PostgreSQL, returns the part that the region has.
async fn older(
    sql: &Pool,
    product: ProductId,
    filter: &ReviewFilter,
    known: Option<KnownPage>,
) -> Result<ReviewPage, ProblemResponse> {
    match timeout(FETCH_TIMEOUT, store::page(sql, product, filter)).await {
        Ok(Ok(page)) => return Ok(page),
        Ok(Err(error)) if !is_transient(&error) => return Err(database_error(&error)),
        _ => {}
    }
    let partial = known.map(|known| known.page);
    partial
        .filter(|page| !page.items.is_empty())
        .ok_or_else(|| {
            Problem::new(ProblemType::Unavailable)
                .detail("older reviews are not available now; try again in a minute")
                .into()
        })
}

/// Returns the shopper's own review, also before it is published.
#[utoipa::path(get, path = paths::OWN_REVIEW, params(("id_or_handle" = String, Path)),
    responses((status = 200, body = OwnReview), (status = 401), (status = 404), (status = 503)))]
async fn own(
    State(reviews): State<Reviews>,
    headers: HeaderMap,
    Path(name): Path<String>,
) -> Answer {
    let shopper = signed_in(&reviews.verifier, &headers)?;
    let (product, _) = product(&reviews, name).await?;
    let own = store::own(&reviews.pool, product, shopper)
        .await
        .map_err(|error| database_error(&error))?;
    Ok(private(StatusCode::OK, &own.ok_or(ProblemType::NotFound)?))
}

/// Writes or replaces the shopper's review. Reviews of buyers appear at once, and others after
/// staff have read them.
#[utoipa::path(put, path = paths::OWN_REVIEW, params(("id_or_handle" = String, Path)), request_body = ReviewFields,
    responses((status = 200, body = OwnReview), (status = 400), (status = 401), (status = 404), (status = 413), (status = 415),
        (status = 429), (status = 503)))]
async fn write(
    State(reviews): State<Reviews>,
    headers: HeaderMap,
    Path(name): Path<String>,
    StrictJson(fields): StrictJson<ReviewFields>,
) -> Answer {
    let shopper = signed_in(&reviews.verifier, &headers)?;
    let fields = rules::checked(fields)?;
    let (product, skus) = product(&reviews, name).await?;
    let database_error = |error: sqlx::Error| database_error(&error);
    limit(&reviews, shopper, "review", rules::MAX_DAILY).await?;
    if !store::owns_images(&reviews.pool, shopper, &fields.pictures)
        .await
        .map_err(database_error)?
    {
        return Err(invalid(
            "pictures",
            "upload the pictures first, and use the addresses of the responses",
        ));
    }
    let is_verified = store::has_bought(&reviews.orders, shopper, &skus).await;
    store::write(&reviews.pool, product, shopper, &fields, is_verified)
        .await
        .map_err(database_error)?;
    let own = store::own(&reviews.pool, product, shopper)
        .await
        .map_err(database_error)?;
    Ok(private(StatusCode::OK, &own.ok_or(ProblemType::NotFound)?))
}

async fn write_text(
    State(reviews): State<Reviews>,
    headers: HeaderMap,
    Path(name): Path<String>,
    StrictJson(mut fields): StrictJson<ReviewFields>,
) -> Answer {
    let shopper = signed_in(&reviews.verifier, &headers)?;
    let (product, _) = product(&reviews, name.clone()).await?;
    let own = store::own(&reviews.pool, product, shopper).await;
    let own = own.map_err(|error| database_error(&error))?;
    let pictures = own.into_iter().flat_map(|own| own.review.pictures);
    fields.pictures = pictures.map(|image| image.src).collect();
    write(State(reviews), headers, Path(name), StrictJson(fields)).await
}

#[utoipa::path(delete, path = paths::OWN_REVIEW, params(("id_or_handle" = String, Path)),
    responses((status = 204), (status = 401), (status = 404), (status = 503)))]
async fn delete_own(
    State(reviews): State<Reviews>,
    headers: HeaderMap,
    Path(name): Path<String>,
) -> Answer {
    let shopper = signed_in(&reviews.verifier, &headers)?;
    let (product, _) = product(&reviews, name).await?;
    store::delete(&reviews.pool, product, shopper)
        .await
        .map_err(|error| database_error(&error))?;
    Ok(StatusCode::NO_CONTENT.into_response())
}

async fn vote(
    reviews: &Reviews,
    headers: &HeaderMap,
    id: &str,
    reason: Option<&str>,
    is_removed: bool,
) -> Answer {
    let shopper = signed_in(&reviews.verifier, headers)?;
    let id: Uuid = id
        .parse()
        .map_err(|_| invalid_field("id", messages::invalid_review_id()))?;
    limit(reviews, shopper, "vote", rules::MAX_DAILY_VOTES).await?;
    match store::vote(&reviews.pool, id, shopper, reason, is_removed)
        .await
        .map_err(|error| database_error(&error))?
    {
        Vote::Counted => Ok(StatusCode::NO_CONTENT.into_response()),
        Vote::NotAllowed => Err(ProblemType::NotFound.into()),
    }
}

/// Says that a review of someone else was helpful.
#[utoipa::path(post, path = paths::REVIEW_HELPFUL, params(("id" = Uuid, Path)),
    responses((status = 204), (status = 400), (status = 401), (status = 404), (status = 503)))]
async fn helpful(
    State(reviews): State<Reviews>,
    headers: HeaderMap,
    Path(id): Path<String>,
) -> Answer {
    vote(&reviews, &headers, &id, None, false).await
}

#[utoipa::path(delete, path = paths::REVIEW_HELPFUL, params(("id" = Uuid, Path)),
    responses((status = 204), (status = 400), (status = 401), (status = 404), (status = 503)))]
async fn not_helpful(
    State(reviews): State<Reviews>,
    headers: HeaderMap,
    Path(id): Path<String>,
) -> Answer {
    vote(&reviews, &headers, &id, None, true).await
}

/// Reports a review to the staff. Three reports hide it until staff have read it.
#[utoipa::path(post, path = paths::REVIEW_REPORT, params(("id" = Uuid, Path)), request_body = ReviewReport,
    responses((status = 204), (status = 400), (status = 401), (status = 404), (status = 413), (status = 415), (status = 503)))]
async fn report(
    State(reviews): State<Reviews>,
    headers: HeaderMap,
    Path(id): Path<String>,
    StrictJson(ReviewReport { reason }): StrictJson<ReviewReport>,
) -> Answer {
    let reason = clean::paragraphs(&reason);
    if !(1..=500).contains(&clean::length(&reason)) {
        return Err(invalid_field("reason", messages::invalid_length(500)));
    }
    vote(&reviews, &headers, &id, Some(&reason), false).await
}

/// Stores a picture for a review. The body is a JPEG, PNG or WebP image.
#[utoipa::path(post, path = paths::REVIEW_IMAGES, request_body(content = Vec<u8>, content_type = "image/*"),
    responses((status = 201, body = UploadedPicture), (status = 400), (status = 401), (status = 413), (status = 429),
        (status = 503)))]
async fn add_image(State(reviews): State<Reviews>, request: Request) -> Answer {
    // Read the body only for shoppers who may upload it.
    let shopper = signed_in(&reviews.verifier, request.headers())?;
    limit(&reviews, shopper, "picture", rules::MAX_DAILY_IMAGES).await?;
    let body = axum::body::to_bytes(request.into_body(), MAX_UPLOAD_BYTES).await;
    let body = body.map_err(|_| {
        Problem::new(ProblemType::BodyTooLarge).detail("a picture may have at most 15 MiB")
    })?;
    let src = reviews.images.add(body, shopper.uuid()).await?;
    store::add_image(&reviews.pool, shopper, &src)
        .await
        .map_err(|error| database_error(&error))?;
    Ok(private(StatusCode::CREATED, &UploadedPicture { src }))
}
