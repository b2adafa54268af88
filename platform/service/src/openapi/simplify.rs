//! Rewrites what utoipa derives, where validators or client generators would misread it.

use serde_json::{Value, json};
use utoipa::openapi::{
    KnownFormat, Object, OneOf, Ref, RefOr, Schema, SchemaFormat, Type,
    schema::{AdditionalProperties, ArrayItems, SchemaType},
};

use super::schemas::{Schemas, has_type, variants, visit};

pub(super) fn simplify(schemas: &mut Schemas) {
    name_nested_objects(schemas);
    let known = schemas.clone();
    for schema in schemas.values_mut() {
        visit(schema, &|schema| {
            flatten(schema, &known);
            describe_default(schema);
            open_free_form(schema);
            bound_tuple(schema);
        });
    }
}

/// utoipa declares an `u32` as `int32`, whose largest value is only half as large.
pub(super) fn widen(schema: &mut RefOr<Schema>) {
    match schema {
        RefOr::T(Schema::Object(object)) => {
            let is_int32 = object.format == Some(SchemaFormat::KnownFormat(KnownFormat::Int32));
            if is_int32 && object.minimum.is_some() && object.maximum.is_none() {
                object.format = None;
                object.maximum = Some(u32::MAX.into());
            }
            object.properties.values_mut().for_each(widen);
        }
        RefOr::T(Schema::OneOf(union)) => union.items.iter_mut().for_each(widen),
        _ => {}
    }
}

/// `openapi-python-client` drops a union if a variant has an object without a name.
fn name_nested_objects(schemas: &mut Schemas) {
    let taken: Vec<String> = schemas.keys().cloned().collect();
    let mut named = Schemas::new();
    for (outer, schema) in schemas.iter_mut() {
        let RefOr::T(Schema::OneOf(union)) = schema else {
            continue;
        };
        for variant in &mut union.items {
            let RefOr::T(Schema::Object(variant)) = variant else {
                continue;
            };
            for (field, inner) in &mut variant.properties {
                if !matches!(&*inner, RefOr::T(Schema::Object(one)) if has_type(one, &Type::Object))
                {
                    continue;
                }
                let mut name = format!("{outer}{}", pascal_case(field));
                while taken.contains(&name) || named.contains_key(&name) {
                    name.push_str("Variant");
                }
                let reference = RefOr::Ref(Ref::from_schema_name(&name));
                named.insert(name, std::mem::replace(inner, reference));
            }
        }
    }
    schemas.append(&mut named);
}

fn pascal_case(name: &str) -> String {
    let mut result = String::new();
    for word in name.split('_') {
        let mut letters = word.chars();
        result.extend(letters.next().map(|first| first.to_ascii_uppercase()));
        result.extend(letters);
    }
    result
}

/// Replaces `allOf`. A part that denies unknown fields would deny those of the other parts, and
/// generators refuse a union as a part.
fn flatten(schema: &mut RefOr<Schema>, known: &Schemas) {
    let RefOr::T(Schema::AllOf(parts)) = &*schema else {
        return;
    };
    let description = parts.description.clone();
    let Some(objects) = variants(schema, known) else {
        return;
    };
    *schema = match <[Object; 1]>::try_from(objects) {
        Ok([mut object]) => {
            object.description = description;
            RefOr::T(Schema::Object(object))
        }
        Err(objects) => {
            let mut union = OneOf::new();
            union.description = description;
            let inline = |object| RefOr::T(Schema::Object(object));
            union.items = objects.into_iter().map(inline).collect();
            RefOr::T(Schema::OneOf(union))
        }
    };
}

/// Moves `default` into the description. Generated clients would send it, which overwrites stored
/// values, or would demand the field.
fn describe_default(schema: &mut RefOr<Schema>) {
    match schema {
        RefOr::Ref(reference) => {
            let known = Some(std::mem::take(&mut reference.description));
            let text = with_default(known, reference.default.take());
            reference.description = text.unwrap_or_default();
        }
        RefOr::T(Schema::Object(one)) => {
            one.description = with_default(one.description.take(), one.default.take());
        }
        RefOr::T(Schema::Array(one)) => {
            one.description = with_default(one.description.take(), one.default.take());
        }
        RefOr::T(Schema::OneOf(one)) => {
            one.description = with_default(one.description.take(), one.default.take());
        }
        _ => {}
    }
}

/// An empty default goes without saying.
fn with_default(description: Option<String>, default: Option<Value>) -> Option<String> {
    let empty = [json!(null), json!(false), json!(0), json!(""), json!([])];
    match default.filter(|value| !value.is_object() && !empty.contains(value)) {
        Some(value) => {
            let text = format!("{} Default: `{value}`.", description.unwrap_or_default());
            Some(text.trim_start().to_owned())
        }
        None => description,
    }
}

/// `openapi-typescript` takes an object without declared fields for an empty one.
fn open_free_form(schema: &mut RefOr<Schema>) {
    if let RefOr::T(Schema::Object(object)) = schema
        && has_type(object, &Type::Object)
        && object.properties.is_empty()
        && object.additional_properties.is_none()
    {
        object.additional_properties = Some(Box::new(AdditionalProperties::FreeForm(true)));
    }
}

/// Says the length of a tuple without `items: false`, which `openapi-python-client` cannot parse.
fn bound_tuple(schema: &mut RefOr<Schema>) {
    if let RefOr::T(Schema::Array(tuple)) = schema
        && matches!(tuple.items, ArrayItems::False)
    {
        tuple.items = Object::with_type(SchemaType::AnyValue).into();
        tuple.min_items = Some(tuple.prefix_items.len());
        tuple.max_items = tuple.min_items;
    }
}
