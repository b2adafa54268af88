//! Derives the schema of a JSON merge patch (RFC 7396) from that of the object which it changes.
//!
//! No field of a patch is required, and `null` removes one that the object may lack. The same holds
//! in nested objects. A list is replaced as a whole, so its items keep their schema.

use utoipa::openapi::{
    Object, OneOf, OpenApi, Ref, RefOr, Schema, Type,
    schema::{AdditionalProperties, SchemaType},
};

use super::{
    responses::operations,
    schemas::{Schemas, has_type, name_of, values_of, variants},
};

const MEDIA_TYPE: &str = "application/merge-patch+json";

pub(super) fn derive(document: &mut OpenApi) {
    let Some(mut components) = document.components.take() else {
        return;
    };
    let mut patches = Patches {
        known: &components.schemas,
        derived: Schemas::new(),
    };
    for (_, _, operation) in operations(document) {
        if let Some(RefOr::T(body)) = &mut operation.request_body
            && let Some(RefOr::T(content)) = body.content.get_mut(MEDIA_TYPE)
            && let Some(schema) = &mut content.schema
        {
            *schema = patches.of(schema);
        }
    }
    let mut derived = patches.derived;
    components.schemas.append(&mut derived);
    document.components = Some(components);
}

struct Patches<'a> {
    known: &'a Schemas,
    derived: Schemas,
}

impl Patches<'_> {
    fn of(&mut self, schema: &RefOr<Schema>) -> RefOr<Schema> {
        match (schema, variants(schema, self.known)) {
            (RefOr::Ref(reference), Some(objects)) => self.named(reference, objects),
            (_, Some(objects)) => self.merged(objects),
            // An `Option` is the union of a schema and `null`.
            (RefOr::T(Schema::OneOf(union)), None) => {
                let mut union = union.clone();
                union.items = union.items.iter().map(|item| self.of(item)).collect();
                RefOr::T(Schema::OneOf(union))
            }
            (other, None) => other.clone(),
        }
    }

    /// `Address` becomes `AddressPatch`. A type that is named as a patch keeps its name.
    fn named(&mut self, reference: &Ref, objects: Vec<Object>) -> RefOr<Schema> {
        let source = name_of(reference);
        let name = match format!("{source}Patch") {
            _ if source.ends_with("Patch") => source.to_owned(),
            taken if self.known.contains_key(&taken) => format!("{source}MergePatch"),
            name => name,
        };
        if !self.derived.contains_key(&name) {
            // A schema can contain itself.
            self.derived.insert(name.clone(), RefOr::default());
            let patch = self.merged(objects);
            self.derived.insert(name.clone(), patch);
        }
        let mut reference = reference.clone();
        reference.ref_location = Ref::from_schema_name(name).ref_location;
        RefOr::Ref(reference)
    }

    /// A patch that changes the variant of a union removes the old one's fields, so it has the fields
    /// of all variants.
    fn merged(&mut self, objects: Vec<Object>) -> RefOr<Schema> {
        let mut objects = objects.into_iter();
        let mut patch = objects.next().unwrap_or_default();
        for other in objects {
            add_variant(&mut patch, other);
        }
        let required = std::mem::take(&mut patch.required);
        patch.min_properties = None;
        patch.max_properties = None;
        for (name, field) in &mut patch.properties {
            *field = self.of(field);
            if !required.contains(name) {
                allow_null(field);
            }
        }
        if let Some(values) = values_of(&mut patch) {
            *values = self.of(values);
            allow_null(values);
        } else if !patch.properties.is_empty() {
            patch.additional_properties = Some(Box::new(AdditionalProperties::FreeForm(false)));
        }
        RefOr::T(Schema::Object(patch))
    }
}

fn add_variant(patch: &mut Object, variant: Object) {
    patch.description = None;
    patch
        .required
        .retain(|name| variant.required.contains(name));
    for (name, field) in variant.properties {
        let known = patch.properties.entry(name);
        let known = known.or_insert_with(|| field.clone());
        // The tag has one value in each variant.
        if let RefOr::T(Schema::Object(known)) = known
            && let Some(values) = &mut known.enum_values
            && let RefOr::T(Schema::Object(field)) = field
        {
            for value in field.enum_values.unwrap_or_default() {
                if !values.contains(&value) {
                    values.push(value);
                }
            }
        }
    }
}

fn allow_null(schema: &mut RefOr<Schema>) {
    let null = RefOr::T(Schema::Object(Object::with_type(Type::Null)));
    match schema {
        RefOr::T(Schema::Object(object)) if has_type(object, &Type::Null) => {}
        RefOr::T(Schema::Object(object)) if object.enum_values.is_none() => {
            add_null(&mut object.schema_type);
        }
        RefOr::T(Schema::Array(array)) => add_null(&mut array.schema_type),
        RefOr::T(Schema::OneOf(union)) => {
            let is_null = |item: &RefOr<Schema>| matches!(item, RefOr::T(Schema::Object(one)) if has_type(one, &Type::Null));
            if !union.items.iter().any(is_null) {
                union.items.push(null);
            }
        }
        other => {
            let mut union = OneOf::new();
            union.items = vec![other.clone(), null];
            *other = RefOr::T(Schema::OneOf(union));
        }
    }
}

fn add_null(types: &mut SchemaType) {
    if let SchemaType::Type(one) = types {
        *types = SchemaType::Array(vec![one.clone(), Type::Null]);
    }
}
