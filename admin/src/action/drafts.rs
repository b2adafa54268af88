//! The price of a draft while staff type it, and the tracking number of orders that share a parcel.

use http::Method;
use serde_json::{Value, json};

use super::{Next, Refused, Sender, result, unreadable};
use crate::form::Form;

const PREVIEW: &str = "drafts/preview";

impl Sender<'_> {
    pub(super) async fn preview_draft(&self, form: &Form) -> Result<Next, Refused> {
        let mut content = form.json(false).map_err(|wrong| unreadable(&wrong))?;
        self.complete(PREVIEW, form, &mut content).await?;
        let answer = self.command(&Method::POST, PREVIEW, None, None, &content);
        result::price(&answer.await?)
    }
}

/// Gives the orders in the field `_with-ID` the parcel of the item `ID`, unless they have their own.
pub(super) fn share_parcels(form: &Form, content: &mut Value) {
    let Some(items) = content.get_mut("items").and_then(Value::as_array_mut) else {
        return;
    };
    for item in items.clone() {
        let id = item["id"].as_str().unwrap_or_default();
        let others = form.get(&format!("_with-{id}")).unwrap_or_default();
        for other in others.split_whitespace() {
            if items.iter().any(|known| known["id"] == other) {
                continue;
            }
            let mut shared = json!({"id": other, "tracking": item["tracking"]});
            if let Some(carrier) = item.get("carrier") {
                shared["carrier"] = carrier.clone();
            }
            items.push(shared);
        }
    }
}
