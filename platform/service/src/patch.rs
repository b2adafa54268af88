//! Changes to JSON documents.

use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::{Map, Value};
use serde_path_to_error::Segment;
use storefront_types::{FieldError, InvalidParam};
use utoipa::ToSchema;

use crate::json::field_error;

/// Each attempt to parse a document finds one wrong field.
const MAX_ATTEMPTS: usize = 50;

/// A larger number with a decimal point may have been rounded when it was parsed.
const MAX_EXACT_FLOAT: f64 = 1e14;

/// Applies a JSON merge patch (RFC 7396): `null` removes a field, and objects are merged.
pub fn merge_patch(target: &mut Value, patch: Value) {
    let Value::Object(patch) = patch else {
        *target = patch;
        return;
    };
    if !target.is_object() {
        *target = Value::Object(Map::new());
    }
    let Value::Object(target) = target else {
        return;
    };
    for (name, value) in patch {
        if value.is_null() {
            target.remove(&name);
        } else {
            merge_patch(target.entry(name).or_insert(Value::Null), value);
        }
    }
}

/// One field of a changed object.
#[cfg_attr(
    not(feature = "audit"),
    expect(
        dead_code,
        unreachable_pub,
        reason = "only the audit log lists changes"
    )
)]
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct FieldChange {
    /// The path of the field, such as `variants.LAMP.price.amount`.
    pub field: String,
    /// `null` if the object did not have the field.
    #[schema(value_type = Value)]
    pub from: Value,
    /// `null` if the object no longer has the field.
    #[schema(value_type = Value)]
    pub to: Value,
}

/// Returns every field in which two documents differ. It compares objects field by field, and lists
/// as a whole.
#[cfg(feature = "audit")]
pub(crate) fn differences(from: Value, to: Value) -> Vec<FieldChange> {
    let mut changes = Vec::new();
    add_differences(String::new(), from, to, &mut changes);
    changes
}

#[cfg(feature = "audit")]
fn add_differences(field: String, from: Value, to: Value, changes: &mut Vec<FieldChange>) {
    let (mut from, to) = match (from, to) {
        (from, to) if from == to => return,
        (Value::Object(from), Value::Object(to)) => (from, to),
        // The document is new or deleted. Then each of its fields is a change.
        (Value::Object(from), Value::Null) if field.is_empty() => (from, Map::new()),
        (Value::Null, Value::Object(to)) if field.is_empty() => (Map::new(), to),
        (from, to) => return changes.push(FieldChange { field, from, to }),
    };
    let path = |name: &str| {
        if field.is_empty() {
            name.to_owned()
        } else {
            format!("{field}.{name}")
        }
    };
    for (name, to) in to {
        let from = from.remove(&name).unwrap_or_default();
        add_differences(path(&name), from, to, changes);
    }
    for (name, from) in from {
        add_differences(path(&name), from, Value::Null, changes);
    }
}

/// Like [`parse_object`], without the codes of the errors.
pub fn parse_fields<T: DeserializeOwned>(document: Value) -> (Option<T>, Vec<InvalidParam>) {
    let (parsed, errors) = parse_object(document);
    (parsed, errors.into_iter().map(Into::into).collect())
}

/// Parses an object whose fields all have defaults. Returns every wrong or unknown field, not only
/// the first one, and the object without them. Returns no object if it has too many mistakes.
pub fn parse_object<T: DeserializeOwned>(mut document: Value) -> (Option<T>, Vec<FieldError>) {
    if !document.is_object() {
        return (None, vec![FieldError::new("body", "send an object")]);
    }
    convert_whole_floats(&mut document);
    let mut wrong: Vec<FieldError> = Vec::new();
    for _ in 0..MAX_ATTEMPTS {
        let error = match serde_path_to_error::deserialize::<_, T>(&document) {
            Ok(parsed) => return (Some(parsed), wrong),
            Err(error) => error,
        };
        let segments: Vec<Segment> = error.path().iter().cloned().collect();
        let path = error.path().to_string();
        let param = field_error(&path, &error.into_inner());
        let name = param.name.rsplit('.').next().unwrap_or_default().to_owned();
        // After the removal of a required field, the next attempt reports it again, as missing.
        if !wrong.iter().any(|known| known.name == param.name) {
            wrong.push(param);
        }
        if !remove(&mut document, &segments, &name) {
            break;
        }
    }
    (None, wrong)
}

/// Turns `3.0` into `3`, because JSON Schema counts both as integers.
fn convert_whole_floats(value: &mut Value) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(convert_whole_floats),
        Value::Object(members) => members.values_mut().for_each(convert_whole_floats),
        Value::Number(number) if number.is_f64() => {
            let exact = number
                .as_f64()
                .filter(|float| float.abs() < MAX_EXACT_FLOAT);
            if let Some(integer) = exact.and_then(|float| float.to_string().parse::<i64>().ok()) {
                *value = integer.into();
            }
        }
        _ => {}
    }
}

/// Removes the field that an error is about: the field `name` of the object at the path, or else
/// the last object field on the path.
fn remove(document: &mut Value, path: &[Segment], name: &str) -> bool {
    let pointer = |path: &[Segment]| -> String {
        let step = |segment: &Segment| match segment {
            Segment::Seq { index } => format!("/{index}"),
            Segment::Map { key } => format!("/{}", key.replace('~', "~0").replace('/', "~1")),
            Segment::Enum { .. } | Segment::Unknown => String::new(),
        };
        path.iter().map(step).collect()
    };
    if let Some(Value::Object(object)) = document.pointer_mut(&pointer(path))
        && object.remove(name).is_some()
    {
        return true;
    }
    let Some(last) = path
        .iter()
        .rposition(|segment| matches!(segment, Segment::Map { .. }))
    else {
        return false;
    };
    let Segment::Map { key } = &path[last] else {
        return false;
    };
    document
        .pointer_mut(&pointer(&path[..last]))
        .and_then(Value::as_object_mut)
        .and_then(|object| object.remove(key))
        .is_some()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use serde::Deserialize;
    use serde_json::json;

    use super::*;

    #[test]
    fn patches_merge_as_in_the_examples_of_rfc_7396() {
        for (target, patch, result) in [
            (json!({"a": "b"}), json!({"a": "c"}), json!({"a": "c"})),
            (
                json!({"a": "b"}),
                json!({"b": "c"}),
                json!({"a": "b", "b": "c"}),
            ),
            (
                json!({"a": "b", "b": "c"}),
                json!({"a": null}),
                json!({"b": "c"}),
            ),
            (json!({"a": ["b"]}), json!({"a": "c"}), json!({"a": "c"})),
            (
                json!({"a": {"b": "c"}}),
                json!({"a": {"b": "d", "c": null}}),
                json!({"a": {"b": "d"}}),
            ),
            (
                json!({"a": [{"b": "c"}]}),
                json!({"a": [1]}),
                json!({"a": [1]}),
            ),
            (json!({"a": "foo"}), json!("bar"), json!("bar")),
            (
                json!({"e": null}),
                json!({"a": 1}),
                json!({"e": null, "a": 1}),
            ),
            (
                json!([1, 2]),
                json!({"a": "b", "c": null}),
                json!({"a": "b"}),
            ),
            (
                json!({}),
                json!({"a": {"bb": {"ccc": null}}}),
                json!({"a": {"bb": {}}}),
            ),
        ] {
            let mut patched = target.clone();
            merge_patch(&mut patched, patch.clone());
            assert_eq!(patched, result, "{target} with {patch}");
        }
    }

    #[cfg(feature = "audit")]
    #[test]
    fn differences_name_each_changed_field() {
        let changes = |from, to| {
            let each = differences(from, to)
                .into_iter()
                .map(|change| (change.field, change.from, change.to));
            each.collect::<Vec<_>>()
        };
        let change = |field: &str, from, to| (field.to_owned(), from, to);
        assert_eq!(
            changes(
                json!({"a": {"b": 1, "c": [1]}, "d": 1}),
                json!({"a": {"b": 1, "c": [2]}, "e": {"f": 1}})
            ),
            [
                change("a.c", json!([1]), json!([2])),
                change("e", json!(null), json!({"f": 1})),
                change("d", json!(1), json!(null)),
            ]
        );
        assert_eq!(
            changes(json!(null), json!({"a": 1, "b": null})),
            [change("a", json!(null), json!(1))]
        );
        assert_eq!(
            changes(json!({"a": {"b": 1}}), json!(null)),
            [change("a", json!({"b": 1}), json!(null))]
        );
        assert_eq!(changes(json!({"a": 1}), json!({"a": 1})), []);
    }

    #[derive(Debug, Default, Deserialize, PartialEq)]
    #[serde(default, deny_unknown_fields)]
    struct Line {
        quantity: u32,
        title: String,
    }

    #[derive(Debug, Default, Deserialize, PartialEq)]
    #[serde(default, deny_unknown_fields)]
    struct Order {
        city: String,
        tags: Vec<String>,
        lines: BTreeMap<String, Line>,
    }

    #[test]
    fn every_wrong_field_is_named_and_the_others_are_parsed() {
        let document = json!({
            "city": 1, "tags": ["a", 2], "street": "x",
            "lines": {"a/b": {"quantity": -1, "title": "kept"}, "c": {"price": 3}, "d": 4},
        });
        let (order, wrong) = parse_fields::<Order>(document);
        let mut names: Vec<_> = wrong.iter().map(|param| param.name.as_str()).collect();
        names.sort_unstable();
        assert_eq!(
            names,
            [
                "city",
                "lines.a/b.quantity",
                "lines.c.price",
                "lines.d",
                "street",
                "tags[1]"
            ]
        );
        assert_eq!(order.unwrap().lines["a/b"].title, "kept");
        assert_eq!(parse_fields::<Order>(json!([])).1[0].name, "body");
        assert!(
            parse_fields::<Order>(json!({"city": "Berlin"}))
                .1
                .is_empty()
        );
    }
}
