//! The table `imported_order`.

use orders_db::{Connections, DatabaseError, within};
use shopify::history::ImportedOrder;
use sqlx::types::Json;
use storefront_types::Page;
use time::OffsetDateTime;
use uuid::Uuid;

/// Cheap to clone.
#[derive(Clone)]
pub struct History {
    pub sql: Connections,
}

pub(crate) enum Filter<'a> {
    All,
    /// Orders with one of the contacts, or with the number.
    Matching {
        contacts: &'a [String],
        number: Option<&'a str>,
    },
}

impl History {
    pub(crate) async fn one(&self, id: Uuid) -> Result<Option<ImportedOrder>, DatabaseError> {
        let read = sqlx::query_scalar::<_, Json<ImportedOrder>>(
            "select content from imported_order where id = $1",
        );
        let found = within(read.bind(id).fetch_optional(&self.sql)).await?;
        Ok(found.map(|Json(order)| order))
    }

    /// The newest orders first.
    pub(crate) async fn page(
        &self,
        filter: Filter<'_>,
        after: Option<(OffsetDateTime, Uuid)>,
        limit: u32,
    ) -> Result<Page<ImportedOrder>, DatabaseError> {
        let (at, id) = after.unzip();
        let id = id.unwrap_or_default();
        let rows = i64::from(limit) + 1;
        let read = match filter {
            Filter::All => sqlx::query_scalar::<_, Json<ImportedOrder>>(
                "select content from imported_order
                 where (placed_at, id) < (coalesce($1::timestamptz, 'infinity'), $2)
                 order by placed_at desc, id desc limit $3",
            )
            .bind(at)
            .bind(id)
            .bind(rows),
            // Without `materialized`, PostgreSQL may walk through all orders by their time.
            Filter::Matching { contacts, number } => sqlx::query_scalar::<_, Json<ImportedOrder>>(
                "with found as materialized (
                     select id, placed_at, content from imported_order
                     where contact = any($4) or content #>> '{customer,phone_number}' = any($4)
                         or number = lower(ltrim($5, '#')))
                 select content from found
                 where (placed_at, id) < (coalesce($1::timestamptz, 'infinity'), $2)
                 order by placed_at desc, id desc limit $3",
            )
            .bind(at)
            .bind(id)
            .bind(rows)
            .bind(contacts)
            .bind(number),
        };
        let found = within(read.fetch_all(&self.sql)).await?;
        let orders = found.into_iter().map(|Json(order)| order).collect();
        Ok(Page::first(orders, limit, |last: &ImportedOrder| {
            format!("{}.{}", last.placed_at.unix_timestamp_nanos(), last.id)
        }))
    }

    /// Keeps the rows, so that another import of the same file does not restore the customer.
    pub(crate) async fn erase(&self, contacts: &[String]) -> Result<(), DatabaseError> {
        let erase = sqlx::query(
            "update imported_order set contact = null, content = content - 'customer'
             where contact = any($1) or content #>> '{customer,phone_number}' = any($1)",
        );
        within(erase.bind(contacts).execute(&self.sql))
            .await
            .map(drop)
    }
}
