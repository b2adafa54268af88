//! Completes generated OpenAPI documents with what this crate does for every service.

mod merge;
mod patches;
mod problems;
mod redaction;
mod responses;
mod schemas;
mod simplify;

use utoipa::{
    Modify,
    openapi::{
        Components, OpenApi,
        security::{Http, HttpAuthScheme, SecurityRequirement, SecurityScheme},
    },
};

pub use merge::merge;
pub use problems::add_problem_members;
pub use redaction::document_redaction;
pub use responses::{add_header, add_refusal, operations};

/// Documents the refusals of this crate's extractors and middleware, `Retry-After`, files
/// and merge patches. Gives each operation a unique id, and each schema a form that client
/// generators understand. Use it as `modifiers(&CompleteDocument)`.
#[derive(Clone, Copy, Debug)]
pub struct CompleteDocument;

impl Modify for CompleteDocument {
    fn modify(&self, document: &mut OpenApi) {
        let mut paths = document.paths.paths.keys();
        let is_admin = paths.any(|path| responses::is_admin(path));
        let components = document.components.get_or_insert_with(Components::new);
        if is_admin {
            components.schemas.values_mut().for_each(simplify::widen);
            let token = SecurityScheme::Http(Http::new(HttpAuthScheme::Bearer));
            components.add_security_scheme("staff_token", token);
            document.security = Some(vec![SecurityRequirement::new::<_, [&str; 0], &str>(
                "staff_token",
                [],
            )]);
        }
        simplify::simplify(&mut components.schemas);
        patches::derive(document);
        responses::complete(document);
        for (method, path, operation) in operations(document) {
            operation.operation_id = Some(id(method, path));
        }
    }
}

/// Generated clients name their functions by these ids: `post_cart_add`.
fn id(method: &str, path: &str) -> String {
    let names = path
        .split('/')
        .filter(|part| !part.is_empty() && *part != "v1");
    names.fold(method.to_owned(), |id, name| {
        format!("{id}_{}", name.trim_matches(['{', '}']).replace('-', "_"))
    })
}
