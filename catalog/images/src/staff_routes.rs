//! Starts the download of external images, and lists its failures.

use axum::extract::State;
use catalog_api::paths::admin as paths;
use catalog_products::response::{Answer, database_error};
use http::StatusCode;
use serde::Serialize;
use sqlx::FromRow;
use storefront_service::database::Pool;
use storefront_service::{Staff, private};
use storefront_token::Scope;
use storefront_types::{Message, ProductId};
use utoipa::ToSchema;
use utoipa_axum::{router::OpenApiRouter, routes};
use uuid::Uuid;

/// Failures in the list. The counts include all of them.
const MAX_LISTED: i64 = 200;

#[derive(Debug, FromRow, Serialize, ToSchema)]
#[schema(as = FailedPicture)]
struct FailedImage {
    #[schema(value_type = ProductId)]
    product_id: Uuid,
    title: String,
    /// The address in the other shop.
    source: String,
    reason: String,
    /// `reason` with its code.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[sqlx(json(nullable))]
    message: Option<Message>,
}

/// How far the work is.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = PictureCopies)]
struct ImageCopies {
    copied: i64,
    /// Pictures that the shop still wants to copy.
    waiting: i64,
    failed: i64,
    /// Some of those that failed.
    failures: Vec<FailedImage>,
}

/// Image copying in the admin API.
pub fn staff_routes() -> OpenApiRouter<Pool> {
    OpenApiRouter::default().routes(routes!(show, start))
}

async fn progress(pool: &Pool, scope: &Scope, status: StatusCode) -> Answer {
    let counts = "select count(src), count(*) filter (where src is null and due_at is not null), count(*) filter (where src is null and due_at is null)
         from picture_copy where $1::text is null or product_id in (select id from product where owner = $1)";
    let (copied, waiting, failed) = sqlx::query_as(counts)
        .bind(scope.as_argument())
        .fetch_one(pool)
        .await
        .map_err(database_error)?;
    let failures = "select product_id, left(content ->> 'title', 500) as title, source, coalesce(failure, '') as reason,
             case when failure_message ->> 'text' = failure then failure_message end as message
         from picture_copy join product on id = product_id where src is null and failure is not null and ($2::text is null or owner = $2)
         order by number, source limit $1";
    let failures = sqlx::query_as(failures)
        .bind(MAX_LISTED)
        .bind(scope.as_argument())
        .fetch_all(pool)
        .await
        .map_err(database_error)?;
    let progress = ImageCopies {
        copied,
        waiting,
        failed,
        failures,
    };
    Ok(private(status, &progress))
}

/// Returns how many pictures of other shops are copied, and which failed.
#[utoipa::path(get, path = paths::IMAGE_COPIES, extensions(("x-permission" = json!("import")), ("x-seller" = json!(true))), responses((status = 200, body = ImageCopies)))]
async fn show(State(pool): State<Pool>, staff: Staff) -> Answer {
    progress(&pool, &staff.scope(), StatusCode::OK).await
}

/// Copies all pictures that products show from other shops, in the background. Also tries those
/// again that failed.
#[utoipa::path(post, path = paths::IMAGE_COPIES, extensions(("x-permission" = json!("import")), ("x-seller" = json!(true))), responses((status = 202, body = ImageCopies)))]
async fn start(State(pool): State<Pool>, staff: Staff) -> Answer {
    crate::copy::copy_all(&pool, staff.scope().as_argument())
        .await
        .map_err(database_error)?;
    progress(&pool, &staff.scope(), StatusCode::ACCEPTED).await
}
