//! Decides which conventions an operation follows, and documents them.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use utoipa::{
    Modify,
    openapi::{
        Components, Header, Object, OpenApi, RefOr, Required, Response, Schema, Type,
        path::{Operation, ParameterBuilder, ParameterIn},
        schema::SchemaType,
    },
};

use super::schema::{body_fields, has_parameter, members};

/// The extension that lists what the layer does for an operation.
const EXTENSION: &str = "x-conventions";

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Convention {
    Idempotency,
    /// Beside `Idempotency`, for a handler whose repetition finishes interrupted work. Only an
    /// operation itself can declare it.
    Resumable,
    Paging,
    Version,
}

impl Convention {
    pub(super) fn declared_by(operation: &Value) -> Option<Vec<Self>> {
        Vec::deserialize(operation.get(EXTENSION)?).ok()
    }

    /// A handler that declares a convention's parameter keeps that convention itself.
    fn applies(self, document: &Value, path: &str, method: &str) -> bool {
        let item = &document["paths"][path];
        let operation = &item[method];
        let declares = |name: &str| has_parameter(operation, name);
        let responses = &operation["responses"];
        let has_field = |response: &Value, name: &str| {
            body_fields(document, response).is_some_and(|fields| fields.contains_key(name))
        };
        match self {
            Self::Idempotency => {
                let is_for_staff = operation.get("x-permission").is_some();
                // A version already prevents that a command counts twice.
                method == "post"
                    && (is_for_staff || responses.get("201").is_some())
                    && !path.ends_with("/preview")
                    && !declares("Idempotency-Key")
                    && !declares("If-Match")
            }
            Self::Resumable => false,
            // Whoever wrote back a page of a list that `PUT` replaces would lose the rest.
            Self::Paging => {
                method == "get"
                    && has_field(&responses["200"], "items")
                    && item.get("put").is_none()
                    && !declares("limit")
                    && !declares("cursor")
            }
            Self::Version => {
                let writes = ["put", "patch"];
                let is_versioned = writes
                    .iter()
                    .any(|write| has_parameter(&item[*write], "If-Match"));
                let shows_object = method == "get" || writes.contains(&method);
                (is_versioned && shows_object)
                    || members(responses).any(|(status, response)| {
                        status.starts_with('2') && has_field(response, "version")
                    })
            }
        }
    }
}

/// Adds the layer's parameters, headers and fields to a document. Apply it before
/// [`crate::CompleteDocument`].
///
/// An operation can make the choice itself. `("x-conventions" = json!([]))` suits a `POST` that
/// changes nothing.
#[derive(Clone, Copy, Debug)]
pub struct DocumentConventions;

impl Modify for DocumentConventions {
    fn modify(&self, document: &mut OpenApi) {
        let plain = serde_json::to_value(&*document).unwrap_or_default();
        let components = document.components.get_or_insert_with(Components::new);
        let schemas = &mut components.schemas;
        for (path, item) in &mut document.paths.paths {
            let operations = [
                ("get", &mut item.get),
                ("put", &mut item.put),
                ("post", &mut item.post),
                ("patch", &mut item.patch),
                ("delete", &mut item.delete),
            ];
            for (method, operation) in operations {
                if let Some(operation) = operation {
                    describe(&plain, (path.as_str(), method), operation, schemas);
                }
            }
        }
    }
}

type Schemas = BTreeMap<String, RefOr<Schema>>;

fn describe(
    plain: &Value,
    (path, method): (&str, &str),
    operation: &mut Operation,
    schemas: &mut Schemas,
) {
    let described = &plain["paths"][path][method];
    let conventions = Convention::declared_by(described).unwrap_or_else(|| {
        let all = [
            Convention::Idempotency,
            Convention::Paging,
            Convention::Version,
        ];
        let applies = |convention: &Convention| convention.applies(plain, path, method);
        all.into_iter().filter(applies).collect()
    });
    if conventions.is_empty() {
        return;
    }
    let extensions = operation.extensions.get_or_insert_default();
    extensions.insert(EXTENSION.to_owned(), json!(conventions));
    if conventions.contains(&Convention::Idempotency) {
        describe_idempotency(operation);
    }
    if conventions.contains(&Convention::Paging) {
        describe_paging(operation);
    }
    for (status, response) in &mut operation.responses.responses {
        let fields = body_fields(plain, &described["responses"][status.as_str()]);
        let fields = fields.filter(|_| status.starts_with('2'));
        let (Some(fields), RefOr::T(response)) = (fields, response) else {
            continue;
        };
        if conventions.contains(&Convention::Paging) && !fields.contains_key("next_cursor") {
            let mut cursor = Object::with_type(SchemaType::from_iter([Type::String, Type::Null]));
            cursor.description = Some("Present with `limit`. `null` on the last page.".to_owned());
            add_field(response, schemas, "next_cursor", cursor);
        }
        let has_version = fields.contains_key("version");
        // A command can also respond with the work that it has queued.
        if conventions.contains(&Convention::Version) && (has_version || method != "post") {
            let etag = RefOr::T(Header::new(Object::with_type(Type::String)));
            response.headers.entry("ETag".to_owned()).or_insert(etag);
            if !has_version {
                let mut version = Object::with_type(Type::Integer);
                version.description = Some("The `ETag`, without its quotes.".to_owned());
                add_field(response, schemas, "version", version);
            }
        }
    }
}

fn describe_idempotency(operation: &mut Operation) {
    let key = optional(
        "Idempotency-Key",
        ParameterIn::Header,
        "A new UUID. For a day, a repeated request with this key gets the first response.",
    );
    let key = key.schema(Some(Object::with_type(Type::String))).build();
    let parameters = operation.parameters.get_or_insert_default();
    parameters.push(RefOr::T(key));
}

fn describe_paging(operation: &mut Operation) {
    let mut number = Object::with_type(Type::Integer);
    number.minimum = Some(1_u32.into());
    number.maximum = Some(u32::MAX.into());
    let limit = optional(
        "limit",
        ParameterIn::Query,
        "Most items of a page. By default, all.",
    );
    let cursor = optional(
        "cursor",
        ParameterIn::Query,
        "`next_cursor` of the previous page.",
    );
    let parameters = [
        limit.schema(Some(number)),
        cursor.schema(Some(Object::with_type(Type::String))),
    ];
    let known = operation.parameters.get_or_insert_default();
    known.extend(parameters.map(|parameter| RefOr::T(parameter.build())));
}

fn optional(name: &str, place: ParameterIn, description: &str) -> ParameterBuilder {
    ParameterBuilder::new()
        .name(name)
        .parameter_in(place)
        .required(Required::False)
        .description(Some(description))
}

/// The field is optional and read-only, because requests and other responses can share the schema.
fn add_field(response: &mut Response, schemas: &mut Schemas, name: &str, mut field: Object) {
    field.read_only = Some(true);
    let schema = match response.content.values_mut().next() {
        Some(RefOr::T(content)) => content.schema.as_mut(),
        _ => None,
    };
    let schema = match schema {
        Some(RefOr::Ref(to)) => {
            let component = to.ref_location.rsplit('/').next();
            component.and_then(|component| schemas.get_mut(component))
        }
        inline => inline,
    };
    match schema {
        Some(RefOr::T(Schema::Object(object))) => {
            object.properties.insert(name.to_owned(), field.into());
        }
        Some(RefOr::T(Schema::AllOf(all))) => {
            let mut part = Object::with_type(Type::Object);
            part.properties.insert(name.to_owned(), field.into());
            let part: RefOr<Schema> = part.into();
            if !all.items.contains(&part) {
                all.items.push(part);
            }
        }
        _ => {}
    }
}
