//! Generates the JSON Schemas of events from their Rust types.

use serde_json::{Map, Value, json};
use utoipa::{PartialSchema, ToSchema};

/// Paths of nested types. `utoipa` writes references for an OpenAPI document, and a JSON Schema has
/// its own path.
const IN_OPENAPI: &str = "#/components/schemas/";
const IN_SCHEMA: &str = "#/$defs/";

/// Returns the schema of an event with this `type`.
pub(crate) fn schema_of<T: ToSchema + PartialSchema>(name: &str) -> Value {
    let mut parts = Vec::new();
    T::schemas(&mut parts);
    let value = |schema| serde_json::to_value(schema).unwrap_or_default();
    let defs: Map<String, Value> = parts
        .into_iter()
        .map(|(name, schema)| (name, value(schema)))
        .collect();
    let mut schema = value(T::schema());
    if let Some(object) = schema.as_object_mut().filter(|_| !defs.is_empty()) {
        object.insert("$defs".to_owned(), Value::Object(defs));
    }
    point_into_schema(&mut schema);
    let mut all = Map::new();
    all.insert(
        "$schema".to_owned(),
        json!("https://json-schema.org/draft/2020-12/schema"),
    );
    all.insert(
        "$id".to_owned(),
        json!(format!("https://storefront.example/schemas/{name}.json")),
    );
    if let Value::Object(own) = schema {
        all.extend(own);
    }
    Value::Object(all)
}

fn point_into_schema(value: &mut Value) {
    match value {
        Value::Object(members) => {
            for (name, member) in members {
                match member {
                    Value::String(text) if name == "$ref" => {
                        *text = text.replace(IN_OPENAPI, IN_SCHEMA)
                    }
                    other => point_into_schema(other),
                }
            }
        }
        Value::Array(items) => items.iter_mut().for_each(point_into_schema),
        _ => {}
    }
}
