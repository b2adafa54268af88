//! Merges the documents of several services, for a gateway in front of them.

use serde_json::Value;

/// Adds the paths and schemas of `part` to a document. The first document that has a path keeps it,
/// and `Problem` gets the members of all.
///
/// Returns the names that the two documents use for different schemas.
#[must_use]
pub fn merge(document: &mut Value, part: &Value) -> Vec<String> {
    add(&mut document["paths"], &part["paths"]);
    let schemas = &mut document["components"]["schemas"];
    let more = &part["components"]["schemas"];
    let mut conflicts = add(schemas, more);
    if let Some(at) = conflicts.iter().position(|name| name == "Problem") {
        conflicts.remove(at);
        let members = &mut schemas["Problem"]["properties"];
        let differing = add(members, &more["Problem"]["properties"]);
        conflicts.extend(differing.iter().map(|name| format!("Problem.{name}")));
    }
    conflicts
}

/// Returns the names that both objects have, with different values.
fn add(known: &mut Value, more: &Value) -> Vec<String> {
    let mut differing = Vec::new();
    for (name, value) in more.as_object().into_iter().flatten() {
        match &mut known[name] {
            missing @ Value::Null => missing.clone_from(value),
            present if *present == *value => {}
            _ => differing.push(name.clone()),
        }
    }
    differing
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn two_schemas_with_one_name_are_a_conflict() {
        let part = |member: &str, batch: &str| {
            json!({"components": {"schemas": {
                "Sku": {"type": "string"},
                "Batch": {"type": batch},
                "Problem": {"properties": {"title": {}, member: {}}},
            }}})
        };
        let mut document = json!({});
        assert!(merge(&mut document, &part("quote", "object")).is_empty());
        assert_eq!(merge(&mut document, &part("needs", "array")), ["Batch"]);
        assert_eq!(
            document["components"]["schemas"]["Problem"]["properties"],
            json!({"title": {}, "quote": {}, "needs": {}})
        );
    }
}
