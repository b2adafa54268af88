//! Reads an OpenAPI document as JSON. Pure.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::is_json;

/// The schemas of an object's top-level fields, by name.
pub(super) type Fields<'a> = BTreeMap<&'a str, &'a Value>;

pub(super) fn members(object: &Value) -> impl Iterator<Item = (&String, &Value)> {
    object.as_object().into_iter().flatten()
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

pub(super) fn fields<'a>(document: &'a Value, schema: &'a Value) -> Fields<'a> {
    let target = schema["$ref"].as_str();
    let target = target.and_then(|to| document.pointer(to.trim_start_matches('#')));
    let parts = ["allOf", "anyOf", "oneOf"].into_iter();
    let parts = parts.flat_map(|keyword| items(&schema[keyword]));
    let inherited = parts.chain(target).flat_map(|part| fields(document, part));
    let own = members(&schema["properties"]).map(|(name, field)| (name.as_str(), field));
    inherited.chain(own).collect()
}

/// The fields of a request body or a response. `None` if it is not JSON.
pub(super) fn body_fields<'a>(document: &'a Value, body: &'a Value) -> Option<Fields<'a>> {
    let (_, content) = members(&body["content"]).find(|(media_type, _)| is_json(media_type))?;
    Some(fields(document, &content["schema"]))
}

pub(super) fn has_parameter(operation: &Value, name: &str) -> bool {
    let mut names = items(&operation["parameters"]).filter_map(|one| one["name"].as_str());
    names.any(|known| known.eq_ignore_ascii_case(name))
}
