//! Shows what an uploaded file of tracking numbers would ship. The page's form then ships it.

use std::sync::Arc;

use axum::{
    extract::{MatchedPath, Multipart, RawPathParams, State},
    response::{IntoResponse, Response},
};
use http::{HeaderMap, Uri};
use storefront_service::Context;

use super::show_with;
use crate::{cookie, forward::Services, labels, reader::Reader, session};

pub(crate) async fn preview(
    State(services): State<Arc<Services>>,
    Context(context): Context,
    matched: MatchedPath,
    parameters: RawPathParams,
    uri: Uri,
    headers: HeaderMap,
    parts: Multipart,
) -> Response {
    if let Err(problem) = cookie::require_same_origin(&headers) {
        return problem.into_response();
    }
    let staff = match session::staff(&services, &context, &headers).await {
        Ok(staff) => staff,
        Err(response) => return response,
    };
    let reader = Reader::new(&services, &context, staff);
    let variable = match labels::preview_import(&reader, parts).await {
        Ok(variable) => variable,
        Err(error) => return error.into_response(),
    };
    let route = (matched, parameters, uri);
    show_with((services, context), route, None, headers, vec![variable]).await
}
