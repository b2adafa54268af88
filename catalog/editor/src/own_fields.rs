//! `external_id` and `metadata` of a product. They are stored apart from its record.

use catalog_api::AdminListItem;
use catalog_products::{own_fields, record::ProductRecord, response::database_error};
use serde::Serialize;
use serde_json::{Map, Value, json};
use sqlx::PgConnection;
use storefront_service::{ProblemResponse, database::Pool, parse_object};
use storefront_types::{OwnFields, Page, Problem, ProductId};
use utoipa::ToSchema;

use crate::fields::parse_product;

/// One product of `GET /admin/v1/products`.
#[derive(Serialize, ToSchema)]
pub(crate) struct ListedProduct {
    #[serde(flatten)]
    product: AdminListItem,
    #[serde(flatten)]
    own: OwnFields,
}

/// Like [`parse_product`], for a document that can have own fields.
pub(crate) fn parse_with_own_fields(
    mut document: Value,
    before: Option<&ProductRecord>,
) -> Result<(ProductRecord, OwnFields), Problem> {
    let take = |name: &str| document.as_object_mut()?.remove_entry(name);
    let own: Map<String, Value> = ["external_id", "metadata"]
        .into_iter()
        .filter_map(take)
        .collect();
    let (own, mut wrong) = parse_object::<OwnFields>(own.into());
    let own = own.unwrap_or_default();
    wrong.extend(own.errors());
    match parse_product(document, before) {
        Ok(product) if wrong.is_empty() => Ok((product, own)),
        Ok(_) => Err(Problem::invalid_fields(wrong)),
        Err(problem) => Err(Problem::invalid_fields(
            problem.field_errors().into_iter().chain(wrong),
        )),
    }
}

/// Adds the fields that are set to the JSON of a product.
pub(crate) fn add_to(document: &mut Value, own: &OwnFields) {
    if let Some(id) = &own.external_id {
        document["external_id"] = json!(id);
    }
    if !own.metadata.is_empty() {
        document["metadata"] = json!(own.metadata);
    }
}

pub(crate) async fn save(
    sql: &mut PgConnection,
    id: ProductId,
    own: &OwnFields,
) -> Result<(), ProblemResponse> {
    match own_fields::save(sql, id, own).await {
        Err(sqlx::Error::Database(error)) if error.is_unique_violation() => {
            Err(OwnFields::taken().into())
        }
        saved => saved.map_err(database_error),
    }
}

pub(crate) async fn listed(
    pool: &Pool,
    page: Page<AdminListItem>,
) -> Result<Page<ListedProduct>, ProblemResponse> {
    let ids = Vec::from_iter(page.items.iter().map(|product| product.revision.id));
    let found = own_fields::read_many(pool, &ids).await;
    let mut found = found.map_err(database_error)?;
    let items = page.items.into_iter().map(|product| ListedProduct {
        own: found.remove(&product.revision.id).unwrap_or_default(),
        product,
    });
    Ok(Page {
        items: items.collect(),
        next_cursor: page.next_cursor,
    })
}
