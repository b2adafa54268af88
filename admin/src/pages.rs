//! The pages of the dashboard. Each page reads admin APIs and renders a template.
//!
//! A page has no rules of its own: a service leaves out what the colleague may not see, and refuses
//! what they may not do.

mod guests;
mod imported_stock;
mod order;
mod query;
pub(crate) mod routes;
mod selection;
mod skus;
pub(crate) mod tracking_import;
mod variables;

use std::{collections::BTreeMap, sync::Arc};

use axum::{
    extract::{MatchedPath, RawPathParams, RawQuery, State},
    response::{IntoResponse, Redirect, Response},
};
use futures_util::future::join_all;
use http::{HeaderMap, Method, StatusCode, Uri};
use minijinja::{Value, value::Serde};
use serde_json::json;
use storefront_service::{Context, ProblemResponse};
use storefront_token::Permission;
use storefront_types::CallContext;
use time::OffsetDateTime;

use self::{
    query::PageQuery,
    routes::{ABOUT_SELLERS, ALL, OWN_SELLER, Page, WORK},
    variables::{Optional, Sources, or_unknown},
};

use crate::{
    cookie,
    country::COUNTRY,
    forward::Services,
    openapi, period,
    reader::{Home, ReadError, Reader},
    resource::Resource,
    session, strict,
    templates::{problem_page, render},
    view,
};

pub(crate) async fn show(
    State(services): State<Arc<Services>>,
    Context(context): Context,
    matched: MatchedPath,
    parameters: RawPathParams,
    RawQuery(query): RawQuery,
    uri: Uri,
    headers: HeaderMap,
) -> Response {
    let route = (matched, parameters, uri);
    show_with((services, context), route, query, headers, Vec::new()).await
}

/// `own` replaces variables of the page, such as with the result of an upload.
async fn show_with(
    (services, context): (Arc<Services>, CallContext),
    (matched, parameters, uri): (MatchedPath, RawPathParams, Uri),
    query: Option<String>,
    headers: HeaderMap,
    own: Vec<(&'static str, Value)>,
) -> Response {
    let staff = match session::staff(&services, &context, &headers).await {
        Ok(staff) => staff,
        Err(response)
            if response.status().is_server_error()
                && [routes::HOME, routes::OPERATIONS].contains(&matched.as_str()) =>
        {
            return services.operations.sign_in_unavailable();
        }
        Err(response) => return response,
    };
    let Some(page) = ALL.iter().find(|page| page.path == matched.as_str()) else {
        return StatusCode::NOT_FOUND.into_response();
    };
    let mut query = PageQuery::parse(page.path, query.as_deref().unwrap_or_default());
    let mut reader = Reader::new(&services, &context, staff);
    let default_period = match page.path {
        routes::ACCOUNTING => period::last_month(reader.now().await),
        routes::BALANCE => period::this_month(reader.now().await),
        routes::TAX_REPORT => period::days_of_month(reader.now().await),
        routes::SALES => period::last_weeks(reader.now().await),
        _ => Vec::new(),
    };
    period::complete(&mut query.pairs, default_period);
    reader.values = query.placeholders(&parameters);
    let (mut variables, home) = match load(&reader, page, &query).await {
        Ok(loaded) => loaded,
        Err(error) => return error_page(error),
    };
    variables.extend(own);
    let id = parameters.iter().find(|(name, _)| *name == "id");
    let given: BTreeMap<_, _> = query.pairs.iter().cloned().collect();
    let token = openapi::operation(&Method::POST, "token").and_then(|token| token.response("200"));
    variables.extend([
        ("admin_url", services.admin_url.as_str().into()),
        (
            "report_year",
            period::report_year(OffsetDateTime::now_utc()).into(),
        ),
        ("is_country_known", home.is_known.into()),
        ("zone", home.zone.to_string().into()),
        ("staff", strict::response(&json!(*reader.staff), token)),
        ("may", Serde(reader.staff.all_permissions()).into()),
        ("id", id.map(|(_, id)| id).into()),
        ("path", page.path.into()),
        ("own_path", uri.path().into()),
        ("query", Serde(query.pairs).into()),
        ("given", Serde(given).into()),
        ("selects_all", query.selects_all.into()),
        ("done", query.done.into()),
        ("undo", query.undo.into()),
        ("is_incomplete", reader.has_missed().into()),
    ]);
    view::for_seller(reader.staff.seller.as_ref(), || {
        view::in_zone(&home.zone, || {
            view::in_country(home.country, || {
                render(page.template, Value::from_pairs(variables))
            })
        })
    })
}

fn error_page(error: ReadError) -> Response {
    match error {
        ReadError::Refused(StatusCode::UNAUTHORIZED, _) => Redirect::to("/sign-in").into_response(),
        ReadError::Refused(status, problem) => problem_page(status, &problem),
        ReadError::Failed(ProblemResponse(problem)) => {
            let status = StatusCode::from_u16(problem.status).unwrap_or(StatusCode::BAD_GATEWAY);
            problem_page(status, &serde_json::to_value(problem).unwrap_or_default())
        }
    }
}

/// Returns the variables that come from services, and the shop's time zone and country.
async fn load(
    reader: &Reader<'_>,
    page: &Page,
    query: &PageQuery,
) -> Result<(BTreeMap<&'static str, Value>, Home), ReadError> {
    let main = async {
        match page.main {
            Some(path) if query.selects_all => selection::all(reader, path).await,
            // The inventory has no text search.
            Some(_) if page.path == routes::STOCK && query.get("q").is_some() => {
                reader.get(routes::VARIANTS).await
            }
            Some(path) => reader.get(path).await,
            None => Ok(Resource::default()),
        }
    };
    let is_operations = page.path == routes::OPERATIONS;
    let operations = async {
        match is_operations {
            true => Some(reader.services.operations.read(reader.context).await),
            false => None,
        }
    };
    let (main, (optional, has_sellers), home, operations) =
        tokio::join!(main, read_optional(reader, page), reader.home(), operations);
    let is_unstocked = page.path == routes::SKU
        && matches!(main, Err(ReadError::Refused(StatusCode::NOT_FOUND, _)));
    let status = main.as_ref().ok().filter(|_| is_operations);
    let status = status.and_then(|status| status.parse().ok());
    let operations = operations.map(|read| read.with_status(status.as_ref()));
    let main = match main {
        // The page matters most while services fail. `orders` would have refused a seller.
        Err(ReadError::Failed(_)) if is_operations && reader.staff.seller.is_none() => {
            Resource::like("status", json!({"regions": [], "orders_to_record": null}))
        }
        Err(error) if is_unstocked => skus::unstocked(&optional.items("named")).ok_or(error)?,
        main => main?,
    };
    // The forms of a shop without sellers have no permissions for them.
    let mut grantable = reader.staff.all_permissions();
    grantable.retain(|permission| {
        has_sellers || ![Permission::Sellers, Permission::Payouts].contains(permission)
    });
    let mut variables = BTreeMap::from([
        ("main", main.to_value()),
        ("has_sellers", has_sellers.into()),
        ("grantable", Serde(grantable).into()),
        ("is_unstocked", is_unstocked.into()),
        ("operations", strict::model(&operations)),
    ]);
    for (name, resource) in &optional.0 {
        variables.insert(name, or_unknown(resource));
    }
    let sources = Sources {
        reader,
        query,
        main: &main,
        optional: &optional,
        zone: &home.zone,
    };
    let derived = COUNTRY.scope(home.country, sources.variables(page.path));
    variables.extend(derived.await?);
    Ok((variables, home))
}

/// Also returns whether the shop has sellers.
async fn read_optional(reader: &Reader<'_>, page: &Page) -> (Optional, bool) {
    let is_seller = reader.staff.seller.is_some();
    let read = |(name, path): (&'static str, &'static str), is_needed: bool| async move {
        match is_needed {
            true => (name, reader.attempt(path).await),
            false => (name, Ok(None)),
        }
    };
    let mut general = vec![read(WORK, true), read(OWN_SELLER, is_seller)];
    for request in page.optional {
        if !ABOUT_SELLERS.contains(request) {
            general.push(read(*request, true));
        }
    }
    let shop = async {
        let shop = reader.attempt("shop").await;
        let has_sellers = is_seller || matches!(&shop, Ok(Some(shop)) if shop.has_sellers);
        let requests = ABOUT_SELLERS
            .map(|request| read(request, has_sellers && page.optional.contains(&request)));
        (shop, has_sellers, join_all(requests).await)
    };
    let (general, (shop, has_sellers, about_sellers)) = tokio::join!(join_all(general), shop);
    let all = general
        .into_iter()
        .chain(about_sellers)
        .chain([("shop", shop)]);
    (Optional(all.collect()), has_sellers)
}

/// Shows a page about selected orders. Many orders make a form that is too long for an address.
pub(crate) async fn show_selected(
    services: State<Arc<Services>>,
    context: Context,
    matched: MatchedPath,
    parameters: RawPathParams,
    uri: Uri,
    headers: HeaderMap,
    form: String,
) -> Response {
    if let Err(problem) = cookie::require_same_origin(&headers) {
        return problem.into_response();
    }
    let query = RawQuery(Some(form));
    show(services, context, matched, parameters, query, uri, headers).await
}
