//! Cancels an order.

use orders_api::paths;
use serde_json::json;
use uuid::Uuid;

use super::visitor::Visitor;

impl Visitor<'_> {
    /// The capture of the payment may still be running.
    pub(super) async fn cancel(&mut self, order: Uuid) {
        let request = match self.uses_forms {
            true => self.submit(&format!("/orders/{order}/cancel"), &[]),
            false => {
                let path = paths::CANCEL.replace("{id}", &order.to_string());
                self.post(&path, &json!({}))
            }
        };
        self.ask("cancel", request).await;
    }
}
