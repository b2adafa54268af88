//! The OpenAPI document of the public API.

use orders_api::{SESSION_COOKIE, paths};
use serde_json::{Value, json};
use storefront_edge_gateway::stock::ProductStock;
use storefront_edge_pages as pages;
use storefront_service::{
    CompleteDocument,
    openapi::{add_problem_members, merge},
};
use storefront_types::Problem;
use utoipa::{OpenApi, ToSchema};

use crate::documented::{self, Service};

/// The OpenAPI 3.1 document of the public API: what the catalog and `orders` document, without
/// internal routes, and with the responses of the edge itself.
pub fn openapi() -> Value {
    let (document, conflicts) = merged();
    if !conflicts.is_empty() {
        tracing::error!(?conflicts, "services use one name for different schemas");
    }
    document
}

#[derive(ToSchema)]
#[expect(dead_code, reason = "only the OpenAPI document uses it")]
struct EdgeMembers {
    /// `waiting-line`: send it as `Waiting-Ticket` to keep the place.
    ticket: String,
    /// `waiting-line`: the shopper's position.
    position: u64,
    /// `too-many-requests` after wrong guesses: `sign-in-code`, `cart-code` or `postcode`.
    guessed: String,
}

fn merged() -> (Value, Vec<String>) {
    #[derive(OpenApi)]
    #[openapi(paths(pages::stream), components(schemas(Problem, ProductStock)), modifiers(&CompleteDocument))]
    struct Own;
    let mut own = Own::openapi();
    add_problem_members::<EdgeMembers>(&mut own);
    let own = own.to_json().unwrap_or_default();
    let mut merged = json!({
        "openapi": "3.1.0",
        "info": {"title": "Storefront", "description": "The public API, at any edge.", "version": env!("CARGO_PKG_VERSION")},
        "paths": {}, "components": {"schemas": {}, "securitySchemes": {
            "token": {"type": "http", "scheme": "bearer", "description": "The `session_token` of a registration, or the header `Session-Token` of a response."},
            "cookie": {"type": "apiKey", "in": "cookie", "name": SESSION_COOKIE, "description": "The same token, as browsers send it."},
        }}
    });
    let mut conflicts = Vec::new();
    let services = Service::ALL.map(Service::document);
    for part in services.into_iter().chain([own.as_str()]) {
        let part: Value = serde_json::from_str(part).unwrap_or_default();
        conflicts.extend(merge(&mut merged, &part));
    }
    let routes = documented::forwarded();
    if let Some(paths) = merged["paths"].as_object_mut() {
        paths.retain(|path, methods| {
            let Some(methods) = methods.as_object_mut() else {
                return false;
            };
            methods.retain(|_, operation| operation.get("x-audience").is_none());
            let mut personal = routes.iter().filter(|route| !route.is_shared);
            if personal.any(|route| route.path == *path) {
                methods.values_mut().for_each(add_session);
            }
            methods.values_mut().for_each(add_edge);
            !methods.is_empty()
        });
    }
    document_waiting_room(&mut merged);
    (merged, conflicts)
}

fn problem(description: &str) -> Value {
    json!({
        "description": description,
        "content": {"application/problem+json": {"schema": {"$ref": "#/components/schemas/Problem"}}},
    })
}

/// Adds the responses and the header of the session middleware.
fn add_session(operation: &mut Value) {
    let Some(responses) = operation["responses"].as_object_mut() else {
        return;
    };
    let foreign = "A page of another site sent the request with the shopper's cookie";
    responses.entry("403").or_insert_with(|| problem(foreign));
    for (status, response) in responses {
        if status.starts_with(['2', '4']) {
            response["headers"]["Session-Token"] = json!({
                "schema": {"type": "string"},
                "description": "A new or renewed session. Send it as the bearer token from then on.",
            });
        }
    }
}

/// Adds the responses that the edge gives before it asks a service.
fn add_edge(operation: &mut Value) {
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
    let invalid = "A service gave an invalid response";
    responses.entry("502").or_insert_with(|| problem(invalid));
    if !responses.contains_key("401") {
        return;
    }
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

#[cfg(test)]
mod tests {
    #[test]
    fn services_use_no_name_for_different_schemas() {
        assert_eq!(super::merged().1, Vec::<String>::new());
    }
}
