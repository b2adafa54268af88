//! `/admin/v1/collections`. Tagging a product adds it to a collection.

use std::collections::BTreeSet;

use axum::{
    body::Bytes,
    extract::{Path, State},
    response::{IntoResponse, Response},
};
use catalog_api::{messages, paths::admin as paths};
use catalog_images::ImageStore;
use catalog_products::{
    collections::{self, COLLECTION, CollectionFields, CollectionProducts, StoredCollection},
    response::{Answer, OutdatedVersion, database_error},
    rules::{MAX_TEXT, is_line},
    settings,
};
use http::{HeaderMap, StatusCode};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use sqlx::PgConnection;
use storefront_service::{
    ProblemResponse, StrictJson, StrictQuery, audit,
    database::{Pool, Transaction},
    expected_version, invalid_field, merge_patch, page_limit, private,
};
use storefront_types::{Page, Problem, ProblemType};
use texts::clean;
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

use crate::{
    categories,
    content_rules::{Mistakes, new_handle, taken},
    shop::MAX_BYTES,
};

/// Each commit of the search index and each edge have all of them, within [`MAX_BYTES`].
const MAX_COLLECTIONS: usize = 250;

/// Each list of the collection looks them up.
const MAX_PINNED: usize = 50;

#[derive(Serialize, Deserialize, ToSchema)]
pub(crate) struct NewCollection {
    /// The handle, which cannot change. By default, it follows from the title.
    id: Option<String>,
    #[serde(flatten)]
    fields: CollectionFields,
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct MembersQuery {
    #[param(minimum = 1, maximum = 200)]
    limit: Option<u32>,
    /// `next_cursor` of the previous page.
    cursor: Option<String>,
}

async fn find(sql: &mut PgConnection, id: &str) -> Result<StoredCollection, ProblemResponse> {
    let all = collections::all(sql).await.map_err(database_error)?;
    let found = all.into_iter().find(|stored| stored.id == id);
    Ok(found.ok_or(ProblemType::NotFound)?)
}

async fn begin(pool: &Pool) -> Result<Transaction, ProblemResponse> {
    let mut sql = pool.begin().await.map_err(database_error)?;
    settings::lock(&mut sql).await.map_err(database_error)?;
    Ok(sql)
}

/// Returns a collection if it still has the version that the caller has seen.
async fn seen(
    sql: &mut PgConnection,
    id: &str,
    headers: &HeaderMap,
) -> axum::response::Result<StoredCollection> {
    let seen = expected_version(headers)?;
    let stored = find(sql, id).await?;
    if stored.version != seen {
        let conflict = audit::version_conflict(sql, (COLLECTION, id), seen, stored.version).await;
        return Err(conflict.map_err(database_error)?.into());
    }
    Ok(stored)
}

fn check(mistakes: &mut Mistakes, id: &str, fields: &mut CollectionFields) {
    mistakes.title("title", &mut fields.title);
    mistakes.paragraphs("text", &mut fields.text);
    mistakes.link("image", fields.image.as_deref());
    fields.tag = clean::line(&fields.tag);
    if fields.tag.is_empty() {
        id.clone_into(&mut fields.tag);
    }
    let reason = messages::invalid_line(MAX_TEXT);
    mistakes.require(is_line(&fields.tag), "tag", reason);
    let mut known = BTreeSet::new();
    fields.pinned.retain(|product| known.insert(product.uuid()));
    let reason = messages::too_many(MAX_PINNED);
    mistakes.require(fields.pinned.len() <= MAX_PINNED, "pinned", reason);
}

/// Validates, stores and commits.
async fn save(
    mut sql: Transaction,
    id: &str,
    before: Option<&StoredCollection>,
    mut fields: CollectionFields,
) -> Result<StoredCollection, ProblemResponse> {
    let mut mistakes = Mistakes::default();
    check(&mut mistakes, id, &mut fields);
    let old = before.and_then(|before| before.fields.category.as_ref());
    if let Some(category) = fields.category.as_ref().filter(|new| Some(*new) != old) {
        let known = categories::names(&mut sql).await?;
        mistakes.require(
            known.iter().any(|(slug, _)| slug == category),
            "category",
            messages::unknown_collection_category(),
        );
    }
    mistakes.finish()?;
    let mut others = collections::all(&mut sql).await.map_err(database_error)?;
    others.retain(|stored| stored.id != id);
    if others.len() >= MAX_COLLECTIONS || json!([others, fields]).to_string().len() > MAX_BYTES {
        let reason = messages::too_many_collections(MAX_COLLECTIONS);
        return Err(invalid_field("title", reason));
    }
    let saved = collections::save(&mut sql, id, before, fields).await;
    let saved = saved.map_err(database_error)?;
    sql.commit().await.map_err(database_error)?;
    Ok(saved)
}

/// Returns all collections.
#[utoipa::path(get, path = paths::COLLECTIONS, extensions(("x-permission" = json!("any"))), responses((status = 200, body = Page<StoredCollection>)))]
pub(crate) async fn list_collections(State(pool): State<Pool>) -> Answer {
    let mut sql = pool.acquire().await.map_err(database_error)?;
    let page = Page {
        items: collections::all(&mut sql).await.map_err(database_error)?,
        next_cursor: None,
    };
    Ok(private(StatusCode::OK, &page))
}

/// Creates a collection.
#[utoipa::path(post, path = paths::COLLECTIONS, request_body = NewCollection, extensions(("x-permission" = json!("content"))),
    responses((status = 201, body = StoredCollection), (status = 409, body = Problem, description = "Another collection has the handle")))]
pub(crate) async fn create_collection(
    State(pool): State<Pool>,
    StrictJson(body): StrictJson<Value>,
) -> Answer {
    let new: NewCollection = Mistakes::parse(&body)?;
    if new.fields.title.is_empty() {
        return Err(invalid_field("title", messages::text_required()));
    }
    let id = new_handle(new.id.as_deref(), &new.fields.title)?;
    let mut sql = begin(&pool).await?;
    let all = collections::all(&mut sql).await.map_err(database_error)?;
    if all.iter().any(|stored| stored.id == id) {
        return Err(taken(&id).into());
    }
    let saved = save(sql, &id, None, new.fields).await?;
    Ok(private(StatusCode::CREATED, &saved))
}

/// Returns one collection.
#[utoipa::path(get, path = paths::COLLECTION, params(("id" = String, Path)), extensions(("x-permission" = json!("any"))),
    responses((status = 200, body = StoredCollection)))]
pub(crate) async fn show_collection(State(pool): State<Pool>, Path(id): Path<String>) -> Answer {
    let mut sql = pool.acquire().await.map_err(database_error)?;
    Ok(private(StatusCode::OK, &find(&mut sql, &id).await?))
}

/// Changes a collection with a JSON merge patch.
#[utoipa::path(patch, path = paths::COLLECTION, params(("id" = String, Path), ("If-Match" = String, Header, description = "The collection's ETag", pattern = r#"^"[0-9]{1,18}"$"#)),
    request_body(content = CollectionFields, content_type = "application/merge-patch+json"), extensions(("x-permission" = json!("content"))),
    responses((status = 200, body = StoredCollection), OutdatedVersion))]
pub(crate) async fn change_collection(
    State(pool): State<Pool>,
    Path(id): Path<String>,
    headers: HeaderMap,
    StrictJson(patch): StrictJson<Value>,
) -> axum::response::Result<Response> {
    let mut sql = begin(&pool).await?;
    let before = seen(&mut sql, &id, &headers).await?;
    let mut document = json!(before.fields);
    merge_patch(&mut document, patch);
    let fields: CollectionFields = Mistakes::parse(&document).map_err(ProblemResponse::from)?;
    let saved = save(sql, &id, Some(&before), fields).await?;
    Ok(private(StatusCode::OK, &saved))
}

/// Deletes a collection. Its products keep their tags.
#[utoipa::path(delete, path = paths::COLLECTION, params(("id" = String, Path), ("If-Match" = String, Header, description = "The collection's ETag", pattern = r#"^"[0-9]{1,18}"$"#)),
    extensions(("x-permission" = json!("content"))), responses((status = 204), OutdatedVersion))]
pub(crate) async fn delete_collection(
    State(pool): State<Pool>,
    Path(id): Path<String>,
    headers: HeaderMap,
) -> axum::response::Result<Response> {
    let mut sql = begin(&pool).await?;
    let stored = seen(&mut sql, &id, &headers).await?;
    let deleted = collections::delete(&mut sql, &stored).await;
    deleted.map_err(database_error)?;
    sql.commit().await.map_err(database_error)?;
    Ok(StatusCode::NO_CONTENT.into_response())
}

/// Replaces the image of a collection. The body is a JPEG, PNG or WebP image.
#[utoipa::path(post, path = paths::COLLECTION_IMAGES, params(("id" = String, Path)), request_body(content = Vec<u8>, content_type = "image/*"),
    extensions(("x-permission" = json!("content"))), responses((status = 201, body = StoredCollection)))]
pub(crate) async fn set_collection_image(
    State(pool): State<Pool>,
    State(images): State<ImageStore>,
    Path(id): Path<String>,
    body: Bytes,
) -> Answer {
    // Like the other images of the shop, it belongs to no product.
    let image = Some(images.add(body, Uuid::nil()).await?);
    let mut sql = begin(&pool).await?;
    let before = find(&mut sql, &id).await?;
    let fields = CollectionFields {
        image,
        ..before.fields.clone()
    };
    let saved = save(sql, &id, Some(&before), fields).await?;
    Ok(private(StatusCode::CREATED, &saved))
}

/// Returns the products of a collection, also those that are not on sale.
#[utoipa::path(get, path = paths::COLLECTION_PRODUCTS, params(("id" = String, Path), MembersQuery), extensions(("x-permission" = json!("any"))),
    responses((status = 200, body = CollectionProducts)))]
pub(crate) async fn list_collection_products(
    State(pool): State<Pool>,
    Path(id): Path<String>,
    StrictQuery(query): StrictQuery<MembersQuery>,
) -> Answer {
    let limit = page_limit(query.limit)?;
    let before = query.cursor.map_or(Ok(i64::MAX), |cursor| cursor.parse());
    let before = before.map_err(|_| invalid_field("cursor", messages::invalid_cursor()))?;
    let mut sql = pool.acquire().await.map_err(database_error)?;
    let stored = find(&mut sql, &id).await?;
    let products = collections::products(&mut sql, &stored.fields, before, limit).await;
    Ok(private(StatusCode::OK, &products.map_err(database_error)?))
}
