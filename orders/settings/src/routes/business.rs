//! Staff read and change the business behind the shop: `/admin/v1/business`.

use std::{borrow::Cow, sync::Arc};

use axum::{extract::State, response::Response};
use http::{HeaderMap, StatusCode};
use orders_api::{Business, BusinessDetails, BusinessWithDetails, StoredBusiness, paths::admin};
use orders_http::{Answer, database_failed};
use serde_json::{Map, Value};
use storefront_service::{
    StrictJson, audit::VersionConflict, expected_version, invalid, merge_patch, parse_object,
    private, with_etag,
};
use storefront_types::Problem;
use utoipa::{
    PartialSchema, ToSchema,
    openapi::{RefOr, Schema},
};

use crate::{
    app::App,
    business::{Known, Saved, checked, checked_details, document},
};

const DETAILS: [&str; 3] = ["country", "email", "phone"];

/// Documents the details as fields of a released schema, whose name generated clients keep.
macro_rules! with_details {
    ($name:ident, $released:ty) => {
        struct $name;

        impl PartialSchema for $name {
            fn schema() -> RefOr<Schema> {
                let mut schema = <$released>::schema();
                if let RefOr::T(Schema::Object(object)) = &mut schema
                    && let RefOr::T(Schema::Object(details)) = BusinessDetails::schema()
                {
                    object.properties.extend(details.properties);
                }
                schema
            }
        }

        impl ToSchema for $name {
            fn name() -> Cow<'static, str> {
                <$released>::name()
            }

            fn schemas(schemas: &mut Vec<(String, RefOr<Schema>)>) {
                BusinessDetails::schemas(schemas);
            }
        }
    };
}

with_details!(BusinessChange, Business);
with_details!(ShownBusiness, StoredBusiness);

fn body(app: &App, known: &Known) -> Response {
    let shown = BusinessWithDetails::new(known.shown(&app.shop_url), known.details.clone());
    with_etag(private(StatusCode::OK, &shown), known.version)
}

/// For `notifications`.
pub(super) async fn public(State(app): State<Arc<App>>) -> Answer {
    let known = app.business.current().await.map_err(database_failed)?;
    Ok(private(StatusCode::OK, &known.public()))
}

/// Returns the name, the address, the country and the time zone of the business.
#[utoipa::path(get, path = admin::BUSINESS, extensions(("x-permission" = json!("any")), ("x-seller" = json!(true))), responses((status = 200, body = ShownBusiness)))]
pub(super) async fn show(State(app): State<Arc<App>>) -> Answer {
    let known = app.business.read().await.map_err(database_failed)?;
    Ok(body(&app, &known))
}

/// Changes the business with a JSON merge patch (RFC 7396). New invoices show it.
#[utoipa::path(patch, path = admin::BUSINESS, extensions(("x-permission" = json!("settings"))),
    params(("If-Match" = String, Header, description = "The `ETag`")),
    request_body(content = BusinessChange, content_type = "application/merge-patch+json"),
    responses((status = 200, body = ShownBusiness), (status = 400, body = Problem), (status = 412, body = VersionConflict), (status = 428, body = Problem)))]
pub(super) async fn change(
    State(app): State<Arc<App>>,
    headers: HeaderMap,
    StrictJson(patch): StrictJson<Value>,
) -> axum::response::Result<Response> {
    let seen = expected_version(&headers)?;
    let known = app.business.read().await.map_err(database_failed)?;
    let saved = if known.version == seen {
        if !patch.is_object() {
            return Err(invalid("body", "send an object with the fields to change").into());
        }
        let mut document = document(&known.business, &known.details);
        merge_patch(&mut document, patch);
        let details: Map<String, Value> = DETAILS
            .into_iter()
            .filter_map(|name| document.as_object_mut()?.remove_entry(name))
            .collect();
        let (parsed, mut wrong) = parse_object::<Business>(document);
        let (mut business, more) = checked(parsed.unwrap_or_default());
        wrong.extend(more);
        let (parsed, more) = parse_object::<BusinessDetails>(details.into());
        wrong.extend(more);
        let (details, more) = checked_details(parsed.unwrap_or_default());
        wrong.extend(more);
        if !wrong.is_empty() {
            let problem = Problem::invalid_fields(wrong);
            return Err(storefront_service::ProblemResponse::from(problem).into());
        }
        // A zone that staff chose within the former country does not move with the business.
        let is_of_former = |zone: &str| {
            known
                .profile()
                .is_some_and(|former| former.zones.contains(&zone))
        };
        if details.country != known.details.country
            && business.time_zone == known.business.time_zone
        {
            business.time_zone.take_if(|zone| is_of_former(zone));
        }
        app.business.save_with(&known, &business, &details).await
    } else {
        app.business.conflict(seen, known.version).await
    };
    match saved.map_err(database_failed)? {
        Saved::Now(known) => Ok(body(&app, &known)),
        Saved::Conflict(conflict) => Err((*conflict).into()),
    }
}
