//! Merges the routes and OpenAPI documents of all features.

use axum::{Json, Router, middleware, routing::get};
use orders_http::{Documents, Routes};
use storefront_service::{
    CompleteDocument, StaffGuard,
    audit::VersionConflict,
    conventions::{Conventions, DocumentConventions},
    database::Pool,
    require_permission,
};
use storefront_token::Verifier;
use storefront_types::Problem;
use utoipa::{Modify, OpenApi};

use crate::{problems, provider_status, webhook};

#[derive(OpenApi)]
#[openapi(
    info(
        title = "Orders",
        description = "Registration, carts, checkout and order history."
    ),
    components(schemas(Problem))
)]
struct PublicDocument;

#[derive(OpenApi)]
#[openapi(
    info(
        title = "Orders, for operators",
        description = "Payments, shipping, returns, refunds and settings."
    ),
    components(schemas(Problem, VersionConflict))
)]
struct StaffDocument;

/// Read-only fields that change without a new version of their object.
const LIVE_FIELDS: &[&str] = &[
    "allowed",
    "as_of",
    "effects",
    "followed_by",
    "is_late",
    "log_index",
    "notes",
    "open_drafts",
    "ships_with",
    "uncovered",
    "warning_messages",
    "warnings",
];

/// One value for each feature, so that the router and the documents cannot cover different ones.
pub(crate) type PerFeature<T> = [T; 9];

fn documents() -> PerFeature<Documents> {
    [
        orders_settings::routes().into_documents(),
        orders_records::routes().into_documents(),
        orders_stock::routes().into_documents(),
        orders_finance::routes().into_documents(),
        orders_checkout::routes().into_documents(),
        orders_fulfilment::routes().into_documents(),
        orders_history::routes().into_documents(),
        provider_status::routes().into_documents(),
        webhook::routes().into_documents(),
    ]
}

fn merged<D: OpenApi>(
    features: impl IntoIterator<Item = utoipa::openapi::OpenApi>,
    conventions: Option<DocumentConventions>,
) -> utoipa::openapi::OpenApi {
    let mut document = D::openapi();
    features
        .into_iter()
        .for_each(|feature| document.merge(feature));
    problems::add_refusals(&mut document);
    orders_fulfilment::document_history(&mut document);
    if let Some(conventions) = conventions {
        conventions.modify(&mut document);
    }
    CompleteDocument.modify(&mut document);
    orders_fulfilment::document_redaction(&mut document);
    problems::add_members(&mut document);
    document
}

/// The OpenAPI 3.1 document of `orders`.
pub fn openapi() -> utoipa::openapi::OpenApi {
    merged::<PublicDocument>(documents().map(|feature| feature.public), None)
}

/// The OpenAPI 3.1 document of the admin API.
pub fn admin_openapi() -> utoipa::openapi::OpenApi {
    merged::<StaffDocument>(
        documents().map(|feature| feature.staff),
        Some(DocumentConventions),
    )
}

pub(crate) fn router(features: PerFeature<Routes>, pool: Pool, verifier: Verifier) -> Router {
    let mut others = Router::new()
        .route("/openapi.json", get(|| async { Json(openapi()) }))
        .route(
            "/admin/v1/openapi.json",
            get(|| async { Json(admin_openapi()) }),
        );
    let mut staff = Router::new();
    let mut staff_documents = Vec::new();
    for feature in features {
        let (routes, document) = feature.staff.split_for_parts();
        staff = staff.merge(routes);
        staff_documents.push(document);
        others = others.merge(feature.public).merge(feature.internal);
    }
    let document = merged::<StaffDocument>(staff_documents, Some(DocumentConventions));
    // The routes of shoppers must work without PostgreSQL, so they keep the conventions themselves.
    let staff = Conventions::new(pool, verifier.clone())
        .with_live_fields(LIVE_FIELDS)
        .apply(staff, &document);
    let guard = StaffGuard::new(verifier, &document);
    others.merge(staff.route_layer(middleware::from_fn_with_state(guard, require_permission)))
}
