//! Signed links to files.

use std::time::Duration;

use orders_api::Download;
use orders_db::DatabaseError;
use orders_records::{ContactVersion, OrderAggregate};
use storefront_types::{OrderId, Sku};
use time::OffsetDateTime;

use super::{Digital, file};

/// A link works for this time. The order's page always has a new one.
const LINK_TTL: Duration = Duration::from_secs(30 * 24 * 60 * 60);

/// What a link proves. Neither an order id nor a time has a line break, and the SKU comes last.
fn statement(order: OrderId, sku: &Sku, until: i64) -> String {
    format!("download\n{order}\n{until}\n{sku}")
}

impl Digital {
    /// `None`: the merchant has not uploaded the file, or this process has not reached PostgreSQL
    /// yet.
    pub(super) async fn download(
        &self,
        order: &OrderAggregate,
        sku: &Sku,
    ) -> Result<Option<Download>, DatabaseError> {
        let Some(file) = file::current(&self.sql, sku).await? else {
            return Ok(None);
        };
        let valid_until = (OffsetDateTime::now_utc() + LINK_TTL)
            .replace_nanosecond(0)
            .unwrap_or_else(|_| OffsetDateTime::now_utc());
        let until = valid_until.unix_timestamp();
        let Some(token) = self
            .links
            .sign_for(order.contact_version, &statement(order.id, sku, until))
        else {
            return Ok(None);
        };
        let sku: String = form_urlencoded::byte_serialize(sku.as_str().as_bytes()).collect();
        let query = format!("sku={sku}&until={until}&token={token}");
        Ok(Some(Download {
            name: file.name,
            bytes: file.bytes,
            url: format!(
                "{}/orders/{}/download?{query}",
                self.links.shop_url(),
                order.id
            ),
            valid_until,
        }))
    }

    /// `None`: the shop has not signed this link.
    pub(crate) fn recipient(
        &self,
        order: OrderId,
        sku: &Sku,
        until: i64,
        token: &str,
    ) -> Option<ContactVersion> {
        self.links.recipient(&statement(order, sku, until), token)
    }
}
