//! The fields that responses lack if the caller lacks a permission.

use std::collections::BTreeSet;

use serde_json::json;
use utoipa::openapi::{Object, OpenApi, RefOr, Schema, extensions::Extensions};

use super::{
    responses::operations,
    schemas::{children, name_of, values_of},
};

/// Makes `fields` optional, at any depth, in the responses to `GET` of `paths`. `x-redacted` of a
/// schema lists those that a caller with all permissions always gets. Call it after
/// [`crate::CompleteDocument`].
pub fn document_redaction(document: &mut OpenApi, paths: &[&str], fields: &[&str]) {
    let mut reached = Vec::new();
    for (method, path, operation) in operations(document) {
        if method == "get"
            && paths.contains(&path)
            && let Some(RefOr::T(response)) = operation.responses.responses.get_mut("200")
            && let Some(RefOr::T(content)) = response.content.get_mut("application/json")
            && let Some(schema) = &mut content.schema
        {
            relax(schema, fields, &mut reached);
        }
    }
    let Some(components) = &mut document.components else {
        return;
    };
    // Money is hidden as a whole, or not at all.
    let mut seen = BTreeSet::from(["Money".to_owned()]);
    while let Some(name) = reached.pop() {
        if let Some(schema) = components.schemas.get_mut(&name)
            && seen.insert(name.clone())
        {
            relax(schema, fields, &mut reached);
        }
    }
}

fn relax(schema: &mut RefOr<Schema>, fields: &[&str], reached: &mut Vec<String>) {
    match schema {
        RefOr::Ref(reference) => reached.push(name_of(reference).to_owned()),
        RefOr::T(Schema::Object(object)) => {
            make_optional(object, fields);
            for (name, field) in &mut object.properties {
                if !fields.contains(&name.as_str()) {
                    relax(field, fields, reached);
                }
            }
            if let Some(values) = values_of(object) {
                relax(values, fields, reached);
            }
        }
        other => {
            for child in children(other) {
                relax(child, fields, reached);
            }
        }
    }
}

fn make_optional(object: &mut Object, fields: &[&str]) {
    let required = std::mem::take(&mut object.required).into_iter();
    let (hidden, kept): (Vec<String>, Vec<String>) =
        required.partition(|name| fields.contains(&name.as_str()));
    object.required = kept;
    if !hidden.is_empty() {
        let extensions = object.extensions.get_or_insert_with(Extensions::default);
        extensions.insert("x-redacted".to_owned(), json!(hidden));
    }
}
