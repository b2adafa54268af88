//! `GET /admin/v1/openapi.json`: one document for all that the dashboard forwards.

use std::sync::LazyLock;

use axum::response::IntoResponse;
use http::header;
use serde_json::{Value, json};
use storefront_service::openapi::merge;

use crate::openapi::DOCUMENTS;

static TEXT: LazyLock<String> = LazyLock::new(|| {
    let (document, conflicts) = merged();
    if !conflicts.is_empty() {
        tracing::error!(?conflicts, "services use one name for different schemas");
    }
    document.to_string()
});

/// Needs no API key, because it says nothing about this shop, and generators send none.
pub(crate) async fn show() -> impl IntoResponse {
    ([(header::CONTENT_TYPE, "application/json")], TEXT.as_str())
}

fn merged() -> (Value, Vec<String>) {
    let mut document = json!({
        "openapi": "3.1.0",
        "info": {"title": "Storefront admin", "description": "The admin API, at the dashboard.", "version": env!("CARGO_PKG_VERSION")},
        "security": [{"api_key": []}],
        "components": {"securitySchemes": {
            "api_key": {"type": "http", "scheme": "bearer", "description": "An API key with the operation's `x-permission`."},
        }},
    });
    let mut conflicts = Vec::new();
    for part in DOCUMENTS.iter() {
        conflicts.extend(merge(&mut document, part));
    }
    // Operations without a permission are for the sign-in, which only the dashboard may call.
    if let Some(paths) = document["paths"].as_object_mut() {
        paths.retain(|_, methods| {
            let mut operations = methods.as_object().into_iter().flatten();
            operations.any(|(_, operation)| operation["x-permission"].is_string())
        });
    }
    (document, conflicts)
}

#[cfg(test)]
mod tests {
    #[test]
    fn services_use_no_name_for_different_schemas() {
        assert_eq!(super::merged().1, Vec::<String>::new());
    }
}
