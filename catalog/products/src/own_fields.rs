//! What integrations store with products.

use std::collections::{BTreeMap, HashMap};

use sqlx::{PgConnection, PgExecutor, types::Json};
use storefront_types::{OwnFields, ProductId};
use uuid::Uuid;

/// A product without any is missing in the result.
pub async fn read_many(
    sql: impl PgExecutor<'_>,
    products: &[ProductId],
) -> Result<HashMap<ProductId, OwnFields>, sqlx::Error> {
    let ids: Vec<Uuid> = products.iter().map(|product| product.uuid()).collect();
    let read = sqlx::query_as::<_, (Uuid, Option<String>, Json<BTreeMap<String, String>>)>(
        "select product_id, external_id, metadata from product_own_fields where product_id = any($1)",
    );
    let rows = read.bind(ids).fetch_all(sql).await?.into_iter();
    let rows = rows.map(|(id, external_id, Json(metadata))| {
        (ProductId::new(id), OwnFields::new(external_id, metadata))
    });
    Ok(rows.collect())
}

pub(crate) async fn read(
    sql: &mut PgConnection,
    product: ProductId,
) -> Result<OwnFields, sqlx::Error> {
    let mut found = read_many(sql, &[product]).await?;
    Ok(found.remove(&product).unwrap_or_default())
}

/// Fails with a unique violation if another product has the `external_id`.
pub async fn save(
    sql: &mut PgConnection,
    product: ProductId,
    fields: &OwnFields,
) -> Result<(), sqlx::Error> {
    let save = sqlx::query(
        "insert into product_own_fields (product_id, external_id, metadata) values ($1, $2, $3)
         on conflict (product_id) do update set external_id = excluded.external_id, metadata = excluded.metadata",
    );
    let save = save.bind(product.uuid()).bind(&fields.external_id);
    save.bind(Json(&fields.metadata))
        .execute(sql)
        .await
        .map(drop)
}
