//! The statuses, headers and media types that follow from an operation's path, parameters and body.

use utoipa::openapi::{
    Content, Header, KnownFormat, Object, OpenApi, Ref, RefOr, Required, Response, Schema,
    SchemaFormat, Type,
    path::{Operation, Parameter, PathItem},
};

/// Each operation with its method in lower case, and its path.
pub fn operations(
    document: &mut OpenApi,
) -> impl Iterator<Item = (&'static str, &str, &mut Operation)> {
    document.paths.paths.iter_mut().flat_map(|(path, item)| {
        let PathItem {
            get,
            put,
            post,
            delete,
            patch,
            ..
        } = item;
        let all = [
            ("get", get),
            ("put", put),
            ("post", post),
            ("delete", delete),
            ("patch", patch),
        ];
        all.into_iter().filter_map(move |(method, operation)| {
            Some((method, path.as_str(), operation.as_mut()?))
        })
    })
}

/// Declares an error status, unless the operation has it. [`crate::CompleteDocument`] adds the body.
pub fn add_refusal(operation: &mut Operation, status: &str, description: &str) {
    let responses = &mut operation.responses.responses;
    responses
        .entry(status.to_owned())
        .or_insert_with(|| RefOr::T(Response::new(description)));
}

/// Declares a header of the responses whose status begins with `status`, such as `2`.
pub fn add_header(operation: &mut Operation, status: &str, name: &str, description: &str) {
    for (known, response) in &mut operation.responses.responses {
        if let RefOr::T(response) = response
            && known.starts_with(status)
        {
            let mut header = Header::new(Object::with_type(Type::String));
            header.description = Some(description.to_owned());
            response.headers.insert(name.to_owned(), RefOr::T(header));
        }
    }
}

pub(super) fn is_admin(path: &str) -> bool {
    path.starts_with("/admin/")
}

pub(super) fn complete(document: &mut OpenApi) {
    for (_, path, operation) in operations(document) {
        add_refusals(path, operation);
        bound_version(operation);
        complete_upload(operation);
        for (status, response) in &mut operation.responses.responses {
            if let RefOr::T(response) = response {
                complete_response(status, response);
            }
        }
    }
}

fn parameter<'a>(operation: &'a Operation, name: &str) -> Option<&'a Parameter> {
    let mut all = operation.parameters.iter().flatten();
    all.find_map(|parameter| match parameter {
        RefOr::T(parameter) if parameter.name.eq_ignore_ascii_case(name) => Some(parameter),
        _ => None,
    })
}

/// The pattern of [`crate::expected_version`]. Where the header is optional, `*` means any version.
fn bound_version(operation: &mut Operation) {
    for parameter in operation.parameters.iter_mut().flatten() {
        if let RefOr::T(parameter) = parameter
            && parameter.name == "If-Match"
            && let Some(RefOr::T(Schema::Object(text))) = &mut parameter.schema
        {
            let pattern = match parameter.required {
                Required::True => r#"^"[0-9]{1,18}"$"#,
                Required::False => r#"^(\*|"[0-9]{1,18}")$"#,
            };
            text.pattern = Some(pattern.to_owned());
        }
    }
}

fn add_refusals(path: &str, operation: &mut Operation) {
    let has_parameters = operation
        .parameters
        .as_ref()
        .is_some_and(|parameters| !parameters.is_empty());
    let has_body = operation.request_body.is_some();
    let has_json = matches!(&operation.request_body, Some(RefOr::T(body)) if body.content.keys().any(|kind| is_json(kind)));
    let has_key = parameter(operation, "Idempotency-Key").is_some();
    let version = parameter(operation, "If-Match");
    let refusals = [
        (
            has_parameters || has_body,
            "400",
            "`invalid_params` names each wrong field, header or parameter",
        ),
        (is_admin(path), "401", "No token, or a wrong one"),
        (
            is_admin(path),
            "403",
            "`permission` names the permission that the caller lacks",
        ),
        (path.contains('{'), "404", "No object has this id"),
        (version.is_some(), "412", "Someone changed the object first"),
        (has_body, "413", "The body is too large"),
        (has_json, "415", "The body is not JSON"),
        (has_key, "422", "The key was used for another request"),
        (
            version.is_some_and(|header| matches!(header.required, Required::True)),
            "428",
            "`If-Match` is missing",
        ),
        (true, "500", "An internal error"),
        (is_admin(path), "502", "A service gave an invalid response"),
        (true, "503", "The service cannot do this right now"),
        (
            true,
            "504",
            "No response in time. The request may have been executed",
        ),
    ];
    for (_, status, description) in refusals.into_iter().filter(|(applies, ..)| *applies) {
        add_refusal(operation, status, description);
    }
}

fn is_json(media_type: &str) -> bool {
    media_type.ends_with("json")
}

fn file() -> RefOr<Content> {
    let mut bytes = Object::with_type(Type::String);
    bytes.format = Some(SchemaFormat::KnownFormat(KnownFormat::Binary));
    RefOr::T(Content::new(Some(bytes)))
}

/// Handlers of files recognize them by their content. Some generators can send a file only as
/// `application/octet-stream`.
fn complete_upload(operation: &mut Operation) {
    if let Some(RefOr::T(body)) = &mut operation.request_body
        && !body.content.keys().any(|kind| is_json(kind))
    {
        body.content.values_mut().for_each(|known| *known = file());
        let any = "application/octet-stream".to_owned();
        body.content.insert(any, file());
    }
}

fn complete_response(status: &str, response: &mut Response) {
    if response.description.is_empty() {
        let status = status
            .parse()
            .ok()
            .and_then(|status| http::StatusCode::from_u16(status).ok());
        // OpenAPI 3.1 requires a description.
        response.description = status
            .and_then(|status| status.canonical_reason())
            .unwrap_or("Response")
            .to_owned();
    }
    if !status.starts_with(['4', '5']) {
        // Generated clients decode `text/*`, so it stays a plain string.
        for (kind, content) in &mut response.content {
            if !is_json(kind) && !kind.starts_with("text/") {
                *content = file();
            }
        }
        return;
    }
    let documented = response
        .content
        .drain(..)
        .next()
        .map(|(_, content)| content);
    let problem = || RefOr::T(Content::new(Some(Ref::from_schema_name("Problem"))));
    response.content.insert(
        "application/problem+json".to_owned(),
        documented.unwrap_or_else(problem),
    );
    if matches!(status, "429" | "503") {
        let seconds = Header::new(Object::with_type(Type::Integer));
        response
            .headers
            .entry("Retry-After".to_owned())
            .or_insert(RefOr::T(seconds));
    }
}
