//! The members that a service adds to its problem documents.

use utoipa::{
    ToSchema,
    openapi::{Components, OpenApi, RefOr, Schema},
};

/// Adds the fields of `Members` to the schema `Problem`, as optional ones. With one schema for all
/// errors, a generated client reads a member without a cast.
pub fn add_problem_members<Members: ToSchema>(document: &mut OpenApi) {
    let components = document.components.get_or_insert_with(Components::new);
    let mut needed = Vec::new();
    Members::schemas(&mut needed);
    for (name, schema) in needed {
        components.schemas.entry(name).or_insert(schema);
    }
    if let Some(RefOr::T(Schema::Object(problem))) = components.schemas.get_mut("Problem")
        && let RefOr::T(Schema::Object(members)) = Members::schema()
    {
        problem.properties.extend(members.properties);
    }
}
