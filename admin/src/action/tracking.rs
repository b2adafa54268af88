//! Starts to track the inventory of a variant with its first count.

use catalog_api::{AdminProduct, Supply};
use http::Method;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::json;

use super::{Refused, Sender};
use crate::{form::Form, supply};

impl Sender<'_> {
    /// The field `_track` has the id of the product, if staff accept the offer. Safe to repeat.
    pub(super) async fn track_counted(&self, form: &Form) -> Result<(), Refused> {
        let (Some(id), Some(sku)) = (form.get("_track"), form.get("sku")) else {
            return Ok(());
        };
        let path = format!("products/{}", utf8_percent_encode(id, NON_ALPHANUMERIC));
        let product: AdminProduct = self.read(&path).await?;
        if product
            .fields
            .variants
            .get(sku)
            .is_some_and(supply::is_untracked)
        {
            let version = Some(product.revision.version.to_string());
            let patch = json!({"variants": {sku: {"supply": Supply::Counted}}});
            self.command(&Method::PATCH, &path, None, version, &patch)
                .await?;
        }
        Ok(())
    }
}
