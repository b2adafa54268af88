//! Products that a shopper wants to remember. The account keeps them, or the browser of a guest.

use accounts_api::{MAX_WISHES, WishList, paths};
use axum::{
    extract::{Query, Request, State},
    response::Response,
};
use bytes::Bytes;
use catalog_api::ProductPage;
use cookie::CookieBuilder;
use http::{HeaderMap, Method, StatusCode};
use minijinja::{context, value::Serde};
use serde::Deserialize;
use storefront_edge_gateway::cookies;
use storefront_service::Context;
use storefront_token::Kind;
use storefront_types::{CallContext, Problem, ProductId};
use time::Duration;

use super::account_pages;
use crate::{Shop, forms, html, site::Visit, view};

const COOKIE: &str = "wishes";

/// A cookie has room for 4,000 bytes.
const MAX_OF_GUEST: usize = 50;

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

/// Changes the list, and returns it with a new cookie. After a guest signs in, the products move to
/// the account.
async fn update(
    shop: &Shop,
    context: &CallContext,
    headers: &HeaderMap,
    change: impl FnOnce(&mut Vec<ProductId>),
) -> Result<(Vec<ProductId>, Option<CookieBuilder<'static>>), Problem> {
    let mut products = in_cookie(headers);
    if shop
        .sessions
        .of(headers)
        .is_none_or(|claims| claims.kind != Kind::Shopper)
    {
        let before = products.clone();
        change(&mut products);
        let changed = (products != before).then(|| cookie(&products));
        return Ok((products, changed));
    }
    let moved = !products.is_empty();
    let WishList { products: known } =
        account_pages::get(shop, context, headers, paths::WISH_LIST).await?;
    products.retain(|id| !known.contains(id));
    products.extend(&known);
    change(&mut products);
    products.truncate(MAX_WISHES);
    if products != known {
        let list = WishList {
            products: products.clone(),
        };
        account_pages::send(
            shop,
            context,
            headers,
            (Method::PUT, paths::WISH_LIST),
            &list,
        )
        .await?;
    }
    Ok((products, moved.then(|| cookie(&[]))))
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

pub(super) async fn show(
    State(shop): State<Shop>,
    Context(context): Context,
    Query(query): Query<WishQuery>,
    headers: HeaderMap,
) -> Response {
    let (products, cookie) = match update(&shop, &context, &headers, |_| {}).await {
        Ok(updated) => updated,
        Err(problem) => return account_pages::refused(&shop, &problem),
    };
    let mut items = Vec::new();
    if !products.is_empty() {
        let language = Visit::current(&shop.pages.site).language;
        let ids: Vec<String> = products.iter().map(ToString::to_string).collect();
        let pairs = ids
            .iter()
            .map(|id| ("id", id.as_str()))
            .chain([("limit", "100"), ("language", language.as_str())]);
        let path = format!("{}?{}", catalog_api::paths::PRODUCTS, view::query(pairs));
        // Each list is another one, so the cache would only fill up.
        let answer = shop
            .personal_catalog
            .ask(
                &context,
                (Method::GET, &path),
                &HeaderMap::new(),
                Bytes::new(),
            )
            .await;
        match answer.map(|answer| serde_json::from_slice::<ProductPage>(&answer.body)) {
            Ok(Ok(page)) => items = page.items,
            Ok(Err(_)) => {
                return html::problem(
                    &shop,
                    &Problem::new(storefront_types::ProblemType::BadGateway),
                );
            }
            Err(problem) => return html::problem(&shop, &problem),
        }
    }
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
    let claims = shop.sessions.of(&headers);
    let most = match claims.is_some_and(|claims| claims.kind == Kind::Shopper) {
        true => MAX_WISHES,
        false => MAX_OF_GUEST,
    };
    let mut is_full = false;
    let changed = update(&shop, &context, &headers, |products| {
        is_full = remove.is_empty() && products.len() >= most && !products.contains(&product);
        if is_full {
            return;
        }
        products.retain(|known| *known != product);
        if remove.is_empty() {
            products.insert(0, product);
        }
    });
    let changed = changed.await;
    let list = match is_full {
        true => "/wish-list?full=1",
        false => "/wish-list",
    };
    match changed {
        Ok((_, cookie)) => with_cookie(html::see_other(list), cookie),
        Err(problem) => account_pages::refused(&shop, &problem),
    }
}
