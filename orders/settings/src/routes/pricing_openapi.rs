//! The OpenAPI document of the settings' routes. It is made from one template, because all kinds
//! have the same operations.

use std::sync::Arc;

use orders_pricing::{Discount, MAX_AMOUNT, MarketSettings, Method, TaxZone};
use serde_json::{Value, json};
use storefront_types::{MAX_PAGE_LIMIT, Message};
use utoipa::OpenApi;
use utoipa_axum::router::OpenApiRouter;

use super::pricing::{path, router};
use crate::{
    app::App,
    store::{Kind, return_days},
};

/// A status with its description and its schema.
type Problems<'a> = &'a [(&'a str, &'a str, &'a str)];

const TAKEN: (&str, &str, &str) = (
    "409",
    "Another object has the same `id` or `code`",
    "Problem",
);
const CONFLICT: (&str, &str, &str) = ("412", "Someone changed the object first", "VersionConflict");
const NO_VERSION: (&str, &str, &str) = ("428", "`If-Match` is missing", "Problem");

pub(super) fn routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::with_openapi(document()).merge(router().into())
}

fn document() -> utoipa::openapi::OpenApi {
    #[derive(OpenApi)]
    #[openapi(components(schemas(MarketSettings, TaxZone, Method, Discount)))]
    struct Schemas;
    let mut settings = serde_json::to_value(Schemas::openapi()).unwrap_or_default();
    let schemas = &mut settings["components"]["schemas"];
    schemas["Discount"]["properties"]["used_up"]["enum"] = json!([false]);
    schemas["MarketSettings"]["properties"][return_days::FIELD] = json!({
        "type": ["integer", "null"], "minimum": 0, "maximum": return_days::MAX_DAYS,
        "description": "The days after the delivery in which shoppers can request a return, for orders from now on. By default, there is no limit. Buyers in the EEA and the UK have at least 14.",
    });
    let rates = &mut schemas["TaxZone"]["properties"]["rates"];
    rates["minProperties"] = json!(1);
    rates["additionalProperties"]["maximum"] = json!(1_000_000);
    let off = &mut schemas["Off"]["oneOf"];
    off[0]["properties"]["ppm"]["maximum"] = json!(1_000_000);
    off[1]["properties"]["amount"]["minimum"] = json!(0);
    off[1]["properties"]["amount"]["maximum"] = json!(MAX_AMOUNT);
    for &kind in Kind::ALL {
        let (schema, permission) = match kind {
            Kind::Market => ("MarketSettings", "settings"),
            Kind::Tax => ("TaxZone", "settings"),
            Kind::Shipping => ("Method", "settings"),
            Kind::Discount => ("Discount", "discounts"),
        };
        let schemas = &mut settings["components"]["schemas"];
        let mut new = schemas[schema].clone();
        if let Some(required) = new["required"].as_array_mut() {
            required.retain(|field| field != "id");
        }
        let mut stored = schemas[schema].clone();
        stored["properties"]["version"] = json!({"type": "integer", "format": "int64", "description": "The `ETag`. Each change increases it."});
        if let Some(required) = stored["required"].as_array_mut() {
            required.push(json!("version"));
        }
        if matches!(kind, Kind::Discount | Kind::Market) {
            stored["properties"]["warnings"] = json!({"type": "array", "items": {"type": "string"}, "description": "Names in a discount that no product on sale has, or an unlawful fee of a market. `GET` has them with `warnings=true`."});
            stored["properties"]["warning_messages"] = json!({"type": "array", "items": <Message as utoipa::PartialSchema>::schema(), "description": "`warnings` with their codes."});
        }
        schemas[format!("Stored{schema}")] = stored;
        schemas[format!("New{schema}")] = new;
        settings["paths"][path(kind)] = list_operations(schema, permission);
        settings["paths"][format!("{}/{{id}}", path(kind))] = object_operations(schema, permission);
        let paths = &mut settings["paths"];
        // The forms of sellers need the currencies of the markets.
        if kind.has_sellers() || kind == Kind::Market {
            paths[path(kind)]["get"]["x-seller"] = json!(true);
        }
        if kind.has_sellers() {
            paths[path(kind)]["post"]["x-seller"] = json!(true);
            for method in ["get", "patch", "delete"] {
                paths[format!("{}/{{id}}", path(kind))][method]["x-seller"] = json!(true);
            }
        }
    }
    // A test finds each route in the committed document, so the fallback is unreachable.
    serde_json::from_value(settings).unwrap_or_else(|_| Schemas::openapi())
}

fn list_operations(schema: &str, permission: &str) -> Value {
    let stored = reference(&format!("Stored{schema}"));
    let page = json!({
        "type": "object", "required": ["items", "next_cursor"],
        "properties": {"items": {"type": "array", "items": stored}, "next_cursor": {"type": ["string", "null"]}},
    });
    let mut list = operation("Lists the objects by id.", "any", ("200", page), &[]);
    let limit = json!({"type": "integer", "minimum": 1, "maximum": MAX_PAGE_LIMIT});
    list["parameters"] = json!([
        {"name": "limit", "in": "query", "required": false, "schema": limit},
        {"name": "cursor", "in": "query", "required": false, "schema": {"type": "string"}},
    ]);
    let mut create = operation(
        "Creates an object. Without an `id`, it gets one that follows from its `name`, or a UUID.",
        permission,
        ("201", stored),
        &[TAKEN],
    );
    create["requestBody"] = json!({"required": true, "content": {"application/json": {"schema": reference(&format!("New{schema}"))}}});
    json!({"get": list, "post": create})
}

fn object_operations(schema: &str, permission: &str) -> Value {
    let stored = reference(&format!("Stored{schema}"));
    let id = json!({"name": "id", "in": "path", "required": true, "schema": {"type": "string"}});
    let version = json!({
        "name": "If-Match", "in": "header", "required": true, "description": "The object's `ETag`",
        "schema": {"type": "string", "pattern": "^\"[0-9]{1,18}\"$"},
    });

    let mut show = operation("Returns one object.", "any", ("200", stored.clone()), &[]);
    show["parameters"] = json!([id]);
    if let Some(parameters) = show["parameters"]
        .as_array_mut()
        .filter(|_| matches!(schema, "Discount" | "MarketSettings"))
    {
        parameters.push(json!({
            "name": "warnings", "in": "query", "required": false, "schema": {"type": "boolean"},
            "description": "Adds `warnings` to the answer.",
        }));
    }

    let summary = "Changes an object with a JSON merge patch (RFC 7396).";
    let mut change = operation(
        summary,
        permission,
        ("200", stored),
        &[TAKEN, CONFLICT, NO_VERSION],
    );
    change["parameters"] = json!([id, version]);
    change["requestBody"] = json!({"required": true, "content": {"application/merge-patch+json": {"schema": reference(schema)}}});

    let mut delete = operation(
        "Deletes an object.",
        permission,
        ("204", Value::Null),
        &[CONFLICT, NO_VERSION],
    );
    delete["parameters"] = json!([id, version]);
    json!({"get": show, "patch": change, "delete": delete})
}

fn operation(
    summary: &str,
    permission: &str,
    (status, body): (&str, Value),
    problems: Problems<'_>,
) -> Value {
    let content = if body.is_null() {
        json!({})
    } else {
        json!({"application/json": {"schema": body}})
    };
    let mut responses = json!({status: {"description": "", "content": content}});
    for (status, description, schema) in problems {
        let content = json!({"application/problem+json": {"schema": reference(schema)}});
        responses[status] = json!({"description": description, "content": content});
    }
    json!({"summary": summary, "x-permission": permission, "responses": responses})
}

fn reference(schema: &str) -> Value {
    json!({"$ref": format!("#/components/schemas/{schema}")})
}
