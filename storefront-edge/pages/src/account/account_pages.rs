//! The account: name, orders, devices and data.

use accounts_api::{
    ListChange, Passkeys, Profile, ProfileChange, Sessions, SignInWay, SignInWays, WayKind, paths,
};
use axum::{
    extract::{Path, Request, State},
    response::{IntoResponse, Response},
};
use bytes::Bytes;
use http::{HeaderMap, HeaderValue, Method, StatusCode, header};
use minijinja::{context, value::Serde};
use orders_api::Order;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::Value;
use shopify::history::ImportedOrder;
use storefront_edge_gateway::{session, sign_in::json_headers};
use storefront_edge_traffic::upstream::{Answer, prefetch};
use storefront_service::Context;
use storefront_types::{CallContext, MAX_PAGE_LIMIT, Page, Problem, ProblemType};

use super::imported_orders;
use crate::{
    Shop, autosave,
    catalog::goods,
    forms::{self, PlainForm},
    html,
    page_calls::{self, NEWEST_ORDERS},
    site::Visit,
    view,
};

#[derive(Debug, Deserialize)]
pub(super) struct NameForm {
    name: String,
}

#[derive(Debug, Deserialize)]
pub(super) struct ConsentForm {
    wants_news: bool,
}

#[derive(Debug, Default, Deserialize)]
pub(super) struct EraseForm {
    #[serde(default)]
    sure: String,
}

pub(crate) async fn get<T: DeserializeOwned>(
    shop: &Shop,
    context: &CallContext,
    headers: &HeaderMap,
    path: &str,
) -> Result<T, Problem> {
    let answer = shop
        .accounts
        .ask(
            context,
            (Method::GET, path),
            &json_headers(headers),
            Bytes::new(),
        )
        .await?;
    if !answer.status.is_success() {
        return Err(forms::problem_of(&answer));
    }
    serde_json::from_slice(&answer.body).map_err(|_| Problem::new(ProblemType::BadGateway))
}

async fn ask(
    shop: &Shop,
    context: &CallContext,
    headers: &HeaderMap,
    target: (Method, &str),
    body: &impl Serialize,
) -> Result<Answer, Problem> {
    let body = Bytes::from(serde_json::to_vec(body).unwrap_or_default());
    let headers = json_headers(headers);
    shop.accounts.ask(context, target, &headers, body).await
}

pub(super) async fn send(
    shop: &Shop,
    context: &CallContext,
    headers: &HeaderMap,
    target: (Method, &str),
    body: &impl Serialize,
) -> Result<(), Problem> {
    let answer = ask(shop, context, headers, target, body).await?;
    if answer.status.is_success() {
        Ok(())
    } else {
        Err(forms::problem_of(&answer))
    }
}

/// Returns the changed list.
pub(super) async fn change_list<C: ListChange>(
    shop: &Shop,
    context: &CallContext,
    headers: &HeaderMap,
    change: &C,
) -> Result<C::List, Problem> {
    let answer = ask(shop, context, headers, (Method::POST, C::PATH), change).await?;
    answer.read()
}

/// A guest signs in first, and then sees this page.
pub(super) fn refused_at(page: &str, shop: &Shop, problem: &Problem) -> Response {
    match problem.status {
        401 => html::see_other(&format!("/sign-in?{}", view::query([("next", page)]))),
        _ => html::problem(shop, problem),
    }
}

/// A guest signs in first, and then returns to the current page. The result of a form has no
/// address.
pub(super) fn refused(shop: &Shop, problem: &Problem) -> Response {
    let path = Visit::current(&shop.pages.site).path;
    refused_at(if path == "/" { "/account" } else { &path }, shop, problem)
}

pub(super) async fn account(
    State(shop): State<Shop>,
    Context(context): Context,
    headers: HeaderMap,
) -> Response {
    let newest = page_calls::newest_orders();
    let (profile, ways, passkeys, sessions, orders, imported) = tokio::join!(
        get::<Profile>(&shop, &context, &headers, paths::ME),
        get::<SignInWays>(&shop, &context, &headers, paths::SIGN_IN_WAYS),
        get::<Passkeys>(&shop, &context, &headers, paths::PASSKEYS),
        get::<Sessions>(&shop, &context, &headers, paths::SESSIONS),
        forms::get::<Page<Order>>(&shop, &context, &newest, &headers),
        imported_orders::page(&shop, &context, &headers, NEWEST_ORDERS, None),
    );
    let profile = match profile {
        Ok(profile) => profile,
        Err(problem) => return refused(&shop, &problem),
    };
    let sessions = sessions.ok();
    let ways = ways.ok();
    // An account keeps one address.
    let is_contact = |way: &&SignInWay| way.kind != WayKind::Provider;
    let ways_of = ways.iter().flat_map(|ways| &ways.items);
    let has_one_address = ways_of.filter(is_contact).count() == 1;
    let orders = orders.ok();
    let has_none = orders.as_ref().is_some_and(|page| page.items.is_empty());
    let imported = imported.ok().filter(|_| has_none);
    let first = orders
        .iter()
        .flat_map(|page| &page.items)
        .filter_map(|order| order.lines.first())
        .map(|line| &line.sku);
    let goods = goods::look_up(&shop, &context, first).await;
    let content = context! {
        profile => Serde(&profile), ways => Serde(&ways), has_one_address, passkeys => Serde(passkeys.ok()), sessions => Serde(&sessions), orders => Serde(&orders), goods => Serde(&goods),
        imported => Serde(&imported)
    };
    html::private(&shop, StatusCode::OK, "account.html", content)
}

pub(super) async fn rename(
    State(shop): State<Shop>,
    Context(context): Context,
    request: Request,
) -> Response {
    let (headers, NameForm { name }) = match forms::read(request).await {
        Ok(read) => read,
        Err(problem) => return html::problem(&shop, &problem),
    };
    let change = ProfileChange {
        name: Some(name.trim().to_owned()),
        ..ProfileChange::default()
    };
    change_profile(&shop, &context, &headers, &change).await
}

/// Subscribes to the newsletter, or unsubscribes.
pub(super) async fn set_consent(
    State(shop): State<Shop>,
    Context(context): Context,
    request: Request,
) -> Response {
    let (headers, ConsentForm { wants_news }) = match forms::read(request).await {
        Ok(read) => read,
        Err(problem) => return html::problem(&shop, &problem),
    };
    let change = ProfileChange {
        wants_news: Some(wants_news),
        ..ProfileChange::default()
    };
    change_profile(&shop, &context, &headers, &change).await
}

async fn change_profile(
    shop: &Shop,
    context: &CallContext,
    headers: &HeaderMap,
    change: &ProfileChange,
) -> Response {
    prefetch::after_next_call(page_calls::of("/account"));
    match send(shop, context, headers, (Method::PATCH, paths::ME), change).await {
        Ok(()) => html::see_other("/account"),
        Err(problem) => refused(shop, &problem),
    }
}

/// Signs the shopper out on another device.
pub(super) async fn end_session(
    State(shop): State<Shop>,
    Context(context): Context,
    Path(id): Path<String>,
    request: Request,
) -> Response {
    remove(shop, context, paths::SESSION, id, request).await
}

async fn remove(
    shop: Shop,
    context: CallContext,
    path: &str,
    id: String,
    request: Request,
) -> Response {
    let headers = match forms::read::<PlainForm>(request).await {
        Ok((headers, _)) => headers,
        Err(problem) => return html::problem(&shop, &problem),
    };
    let Ok(id) = id.parse::<uuid::Uuid>() else {
        return html::not_found(&shop);
    };
    let path = path.replace("{id}", &id.to_string());
    prefetch::after_next_call(page_calls::of("/account"));
    match send(&shop, &context, &headers, (Method::DELETE, &path), &()).await {
        // Another request removed it before.
        Err(problem) if problem.status != 404 => refused(&shop, &problem),
        _ => html::see_other("/account"),
    }
}

/// Removes an e-mail address, a phone number, or an account at a provider.
pub(super) async fn remove_sign_in_method(
    State(shop): State<Shop>,
    Context(context): Context,
    Path(id): Path<String>,
    request: Request,
) -> Response {
    remove(shop, context, paths::SIGN_IN_WAY, id, request).await
}

pub(super) async fn remove_passkey(
    State(shop): State<Shop>,
    Context(context): Context,
    Path(id): Path<String>,
    request: Request,
) -> Response {
    remove(shop, context, paths::PASSKEY, id, request).await
}

/// Pages of the order history in an export. 10,000 orders are enough for a person.
const MAX_PAGES: usize = 50;

async fn all_orders(
    shop: &Shop,
    context: &CallContext,
    headers: &HeaderMap,
) -> Result<Vec<Value>, Problem> {
    let mut orders = Vec::new();
    let mut path = "/v1/orders?limit=200".to_owned();
    for _ in 0..MAX_PAGES {
        let page: Page<Value> = forms::get(shop, context, &path, headers).await?;
        orders.extend(page.items);
        let Some(cursor) = page.next_cursor else {
            break;
        };
        path = format!("/v1/orders?limit=200&cursor={cursor}");
    }
    Ok(orders)
}

async fn all_imported_orders(
    shop: &Shop,
    context: &CallContext,
    headers: &HeaderMap,
) -> Result<Vec<ImportedOrder>, Problem> {
    let mut orders = Vec::new();
    let mut cursor = None;
    for _ in 0..MAX_PAGES {
        let page = imported_orders::page(shop, context, headers, MAX_PAGE_LIMIT, cursor).await?;
        orders.extend(page.items);
        cursor = page.next_cursor;
        if cursor.is_none() {
            break;
        }
    }
    Ok(orders)
}

/// The account, the cart and all orders.
async fn everything(
    shop: &Shop,
    context: &CallContext,
    headers: &HeaderMap,
) -> Result<Value, Problem> {
    let (account, cart, orders, imported) = tokio::try_join!(
        get::<Value>(shop, context, headers, paths::EXPORT),
        forms::get::<Value>(shop, context, orders_api::paths::CART, headers),
        all_orders(shop, context, headers),
        all_imported_orders(shop, context, headers),
    )?;
    Ok(
        serde_json::json!({"account": account, "cart": cart, "orders": orders, "imported_orders": imported}),
    )
}

/// A file with everything that the shop knows about the shopper.
pub(super) async fn export(
    State(shop): State<Shop>,
    Context(context): Context,
    headers: HeaderMap,
) -> Response {
    match everything(&shop, &context, &headers).await {
        Ok(data) => {
            let text = serde_json::to_string_pretty(&data).unwrap_or_default();
            let mut response = text.into_response();
            let headers = response.headers_mut();
            headers.insert(
                header::CONTENT_TYPE,
                HeaderValue::from_static("application/json"),
            );
            headers.insert(
                header::CONTENT_DISPOSITION,
                HeaderValue::from_static("attachment; filename=\"account.json\""),
            );
            headers.insert(
                header::CACHE_CONTROL,
                HeaderValue::from_static("private, no-store"),
            );
            response
        }
        Err(problem) => refused_at("/account", &shop, &problem),
    }
}

/// Deletes the account, if the shopper has ticked the box.
pub(super) async fn erase(
    State(shop): State<Shop>,
    Context(context): Context,
    request: Request,
) -> Response {
    let (headers, EraseForm { sure }) = match forms::read(request).await {
        Ok(read) => read,
        Err(problem) => return html::problem(&shop, &problem),
    };
    if sure.is_empty() {
        return html::see_other("/account");
    }
    match send(&shop, &context, &headers, (Method::DELETE, paths::ME), &()).await {
        Ok(()) => autosave::forget(session::without_session(html::see_other("/"))),
        Err(problem) => refused(&shop, &problem),
    }
}
