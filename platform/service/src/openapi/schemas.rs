//! Walks schemas, and resolves their references.

use std::collections::BTreeMap;

use utoipa::openapi::{
    Object, Ref, RefOr, Schema, Type,
    schema::{AdditionalProperties, ArrayItems, SchemaType},
};

/// The components of a document, by name.
pub(super) type Schemas = BTreeMap<String, RefOr<Schema>>;

pub(super) fn name_of(reference: &Ref) -> &str {
    let mut segments = reference.ref_location.rsplit('/');
    segments.next().unwrap_or_default()
}

pub(super) fn has_type(object: &Object, wanted: &Type) -> bool {
    match &object.schema_type {
        SchemaType::Type(one) => one == wanted,
        SchemaType::Array(several) => several.contains(wanted),
        SchemaType::AnyValue => false,
    }
}

/// The schema of a map's values.
pub(super) fn values_of(object: &mut Object) -> Option<&mut RefOr<Schema>> {
    match object.additional_properties.as_deref_mut()? {
        AdditionalProperties::RefOr(values) => Some(values),
        AdditionalProperties::FreeForm(_) => None,
    }
}

pub(super) fn children(schema: &mut RefOr<Schema>) -> Vec<&mut RefOr<Schema>> {
    match schema {
        RefOr::T(Schema::Object(object)) => {
            let mut all: Vec<&mut RefOr<Schema>> = object.properties.values_mut().collect();
            if let Some(AdditionalProperties::RefOr(values)) =
                object.additional_properties.as_deref_mut()
            {
                all.push(values);
            }
            all
        }
        RefOr::T(Schema::Array(array)) => match &mut array.items {
            ArrayItems::RefOrSchema(items) => vec![&mut **items],
            ArrayItems::False => Vec::new(),
        },
        RefOr::T(Schema::OneOf(union)) => union.items.iter_mut().collect(),
        RefOr::T(Schema::AnyOf(union)) => union.items.iter_mut().collect(),
        RefOr::T(Schema::AllOf(parts)) => parts.items.iter_mut().collect(),
        _ => Vec::new(),
    }
}

/// Changes a schema, and then the schemas in it. It follows no reference.
pub(super) fn visit(schema: &mut RefOr<Schema>, change: &dyn Fn(&mut RefOr<Schema>)) {
    change(schema);
    for child in children(schema) {
        visit(child, change);
    }
}

/// The objects that a schema allows: one, or one for each variant of a union. `None` if it also
/// allows other values.
pub(super) fn variants(schema: &RefOr<Schema>, known: &Schemas) -> Option<Vec<Object>> {
    match schema {
        RefOr::Ref(reference) => variants(known.get(name_of(reference))?, known),
        RefOr::T(Schema::Object(object)) if has_type(object, &Type::Object) => {
            Some(vec![object.clone()])
        }
        RefOr::T(Schema::OneOf(union)) => {
            let mut all = Vec::new();
            for variant in &union.items {
                all.extend(variants(variant, known)?);
            }
            Some(all)
        }
        RefOr::T(Schema::AllOf(parts)) => {
            let mut all = vec![Object::new()];
            for part in &parts.items {
                let choices = variants(part, known)?;
                let mut combined = Vec::new();
                for base in &all {
                    combined.extend(choices.iter().map(|choice| joined(base, choice)));
                }
                all = combined;
            }
            Some(all)
        }
        _ => None,
    }
}

/// An object with the fields of both, as `#[serde(flatten)]` makes it.
fn joined(base: &Object, more: &Object) -> Object {
    let mut object = base.clone();
    object.properties.extend(more.properties.clone());
    object.required.retain(|name| !more.required.contains(name));
    object.required.extend(more.required.iter().cloned());
    if more.additional_properties.is_some() {
        object
            .additional_properties
            .clone_from(&more.additional_properties);
    }
    object
}
