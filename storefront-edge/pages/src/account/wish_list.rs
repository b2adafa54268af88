//! Products that a shopper wants to remember. The account keeps them, or the browser of a guest.

use accounts_api::{ListChange, WishChange, WishList, paths};
use axum::{
    extract::{Query, Request, State},
    response::Response,
};
use bytes::Bytes;
use catalog_api::ProductPage;
use cookie::CookieBuilder;
use futures_util::future::try_join_all;
use http::{HeaderMap, Method, StatusCode};
use minijinja::{context, value::Serde};
use serde::Deserialize;
use storefront_edge_gateway::cookies;
use storefront_edge_traffic::upstream::prefetch::{self, Call};
use storefront_service::Context;
use storefront_types::{CallContext, Problem, ProductId};
use time::Duration;

use super::account_pages;
use crate::{Shop, forms, html, page_calls, site::Visit, view};

const COOKIE: &str = "wishes";

/// A cookie has room for 4,000 bytes.
const MAX_OF_GUEST: usize = 50;

/// The catalog takes no more ids in one query.
const BATCH_SIZE: usize = 50;

#[derive(Debug, Deserialize)]
pub(super) struct WishForm {
    product: ProductId,
    #[serde(default)]
    remove: String,
}

/// The products that the cookie names.
fn in_cookie(headers: &HeaderMap) -> Vec<ProductId> {
    let ids = cookies::get(headers, COOKIE).unwrap_or_default().split('.');
    ids.filter_map(|id| id.parse().ok())
        .take(MAX_OF_GUEST)
        .collect()
}

fn cookie(products: &[ProductId]) -> CookieBuilder<'static> {
    let ids: Vec<String> = products
        .iter()
        .take(MAX_OF_GUEST)
        .map(|id| id.uuid().simple().to_string())
        .collect();
    let days = if ids.is_empty() { 0 } else { 365 };
    cookies::build(COOKIE, ids.join("."), Duration::days(days))
}

/// The call with which the page moves a guest's products to the account, if there are any.
pub(super) fn move_to_account(headers: &HeaderMap) -> Option<Call> {
    let change = WishChange {
        of_guest: in_cookie(headers),
        ..WishChange::default()
    };
    (!change.of_guest.is_empty()).then(|| Call::post(WishChange::PATH, &change))
}

/// Changes the list, and returns it with a new cookie. After a guest signs in, the products move to
/// the account.
async fn update(
    shop: &Shop,
    context: &CallContext,
    headers: &HeaderMap,
    mut change: WishChange,
) -> Result<(Vec<ProductId>, Option<CookieBuilder<'static>>), Problem> {
    let of_guest = in_cookie(headers);
    if shop.sessions.is_guest(headers) {
        let mut products = of_guest.clone();
        change.apply_up_to(MAX_OF_GUEST, &mut products);
        let changed = (products != of_guest).then(|| cookie(&products));
        return Ok((products, changed));
    }
    let emptied = (!of_guest.is_empty()).then(|| cookie(&[]));
    change.of_guest = of_guest;
    let list: WishList = match change == WishChange::default() {
        true => account_pages::get(shop, context, headers, paths::WISH_LIST).await?,
        false => account_pages::change_list(shop, context, headers, &change).await?,
    };
    Ok((list.products, emptied))
}

fn with_cookie(mut response: Response, cookie: Option<CookieBuilder<'static>>) -> Response {
    if let Some(cookie) = cookie {
        cookies::set(response.headers_mut(), cookie);
    }
    response
}

#[derive(Debug, Deserialize)]
pub(super) struct WishQuery {
    /// The list had no place for another product.
    #[serde(default)]
    full: String,
}

async fn look_up(
    shop: &Shop,
    context: &CallContext,
    products: &[ProductId],
) -> Result<ProductPage, Problem> {
    let language = Visit::current(&shop.pages.site).language;
    let ids: Vec<String> = products.iter().map(ToString::to_string).collect();
    let pairs = ids
        .iter()
        .map(|id| ("id", id.as_str()))
        .chain([("limit", "100"), ("language", language.as_str())]);
    let path = format!("{}?{}", catalog_api::paths::PRODUCTS, view::query(pairs));
    let none = HeaderMap::new();
    // Each list is another one, so the cache would only fill up.
    let answer = shop
        .personal_catalog
        .ask(context, (Method::GET, &path), &none, Bytes::new());
    answer.await?.read()
}

pub(super) async fn show(
    State(shop): State<Shop>,
    Context(context): Context,
    Query(query): Query<WishQuery>,
    headers: HeaderMap,
) -> Response {
    let (products, cookie) = match update(&shop, &context, &headers, WishChange::default()).await {
        Ok(updated) => updated,
        Err(problem) => return account_pages::refused(&shop, &problem),
    };
    let parts = products
        .chunks(BATCH_SIZE)
        .map(|ids| look_up(&shop, &context, ids));
    let items: Vec<_> = match try_join_all(parts).await {
        Ok(parts) => parts.into_iter().flat_map(|page| page.items).collect(),
        Err(problem) => return html::problem(&shop, &problem),
    };
    with_cookie(
        html::private(
            &shop,
            StatusCode::OK,
            "wish_list.html",
            context! { items => Serde(&items), is_full => !query.full.is_empty() },
        ),
        cookie,
    )
}

pub(super) async fn change(
    State(shop): State<Shop>,
    Context(context): Context,
    request: Request,
) -> Response {
    let (headers, WishForm { product, remove }) = match forms::read(request).await {
        Ok(read) => read,
        Err(problem) => return html::problem(&shop, &problem),
    };
    let is_added = remove.is_empty();
    let change = WishChange {
        of_guest: Vec::new(),
        add: is_added.then_some(product),
        remove: (!is_added).then_some(product),
    };
    prefetch::after_next_call(page_calls::of("/wish-list"));
    match update(&shop, &context, &headers, change).await {
        Ok((products, cookie)) => {
            let list = match is_added && !products.contains(&product) {
                true => "/wish-list?full=1",
                false => "/wish-list",
            };
            with_cookie(html::see_other(list), cookie)
        }
        Err(problem) => account_pages::refused(&shop, &problem),
    }
}
