//! The OpenAPI document of the public API.

use orders_api::{SESSION_COOKIE, paths};
use serde_json::{Value, json};
use storefront_edge_gateway::stock::ProductStock;
use storefront_edge_pages as pages;
use storefront_service::CompleteDocument;
use utoipa::OpenApi;

use crate::documented::Service;

/// The OpenAPI 3.1 document of the public API: what the catalog and `orders` document, without
/// internal routes, and with the responses of the edge itself.
pub fn openapi() -> Value {
    #[derive(OpenApi)]
    #[openapi(paths(pages::stream), components(schemas(ProductStock)), modifiers(&CompleteDocument))]
    struct Own;
    let own = Own::openapi().to_json().unwrap_or_default();
    let mut merged = json!({
        "openapi": "3.1.0",
        "info": {"title": "Storefront", "description": "The public API, at any edge.", "version": env!("CARGO_PKG_VERSION")},
        "paths": {}, "components": {"schemas": {}, "securitySchemes": {
            "token": {"type": "http", "scheme": "bearer", "description": "The `session_token` of a registration, or the header `Session-Token` of a response."},
            "cookie": {"type": "apiKey", "in": "cookie", "name": SESSION_COOKIE, "description": "The same token, as browsers send it."},
        }}
    });
    let services = Service::ALL.map(Service::document);
    for part in services.into_iter().chain([own.as_str()]) {
        let Ok(part) = serde_json::from_str::<Value>(part) else {
            continue;
        };
        for section in ["/paths", "/components/schemas"] {
            let (Some(into), Some(from)) = (
                merged.pointer_mut(section).and_then(Value::as_object_mut),
                part.pointer(section).and_then(Value::as_object),
            ) else {
                continue;
            };
            into.extend(from.clone());
        }
    }
    if let Some(paths) = merged["paths"].as_object_mut() {
        paths.retain(|_, methods| {
            let Some(methods) = methods.as_object_mut() else {
                return false;
            };
            methods.retain(|_, operation| operation.get("x-audience").is_none());
            methods.values_mut().for_each(add_edge);
            !methods.is_empty()
        });
    }
    document_waiting_room(&mut merged);
    merged
}

/// Adds the responses that the edge gives before it asks a service.
fn add_edge(operation: &mut Value) {
    let problem = |description: &str| {
        json!({
            "description": description,
            "content": {"application/problem+json": {"schema": {"$ref": "#/components/schemas/Problem"}}},
        })
    };
    let Some(responses) = operation["responses"].as_object_mut() else {
        return;
    };
    if !responses.contains_key("429") {
        let mut too_many = problem(
            "The client sends too many requests. Repeat the request after `Retry-After` seconds",
        );
        too_many["headers"] = json!({"Retry-After": {"schema": {"type": "integer"}}});
        responses.insert("429".to_owned(), too_many);
    }
    if !responses.contains_key("401") {
        return;
    }
    let foreign = "A page of another site sent the request with the shopper's cookie";
    responses.entry("403").or_insert_with(|| problem(foreign));
    responses.entry("504").or_insert_with(|| {
        problem("The service did not answer in time. It may have executed the request")
    });
    let fields = operation.as_object_mut();
    let session = fields.and_then(|fields| fields.remove("x-session"));
    operation["security"] = match session.is_some_and(|session| session == "optional") {
        true => json!([{}, {"token": []}, {"cookie": []}]),
        false => json!([{"token": []}, {"cookie": []}]),
    };
}

/// Adds the edge's own part of a checkout to what `orders` documents.
fn document_waiting_room(document: &mut Value) {
    let checkout = paths::CHECKOUT.replace('/', "~1");
    let Some(checkout) = document.pointer_mut(&format!("/paths/{checkout}/post")) else {
        return;
    };
    checkout["responses"]["429"]["description"] =
        "Many shoppers check out at once. Repeat the request after `Retry-After` seconds, with `ticket` as `Waiting-Ticket`."
            .into();
    let ticket = json!({
        "name": "Waiting-Ticket", "in": "header", "required": false, "schema": {"type": "string"},
        "description": "The `ticket` of a `waiting-line` problem. It keeps the shopper's place in the line.",
    });
    if let Some(parameters) = checkout["parameters"].as_array_mut() {
        parameters.push(ticket);
    }
}
