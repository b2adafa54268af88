//! The address book of the account.

use accounts_api::{AddressBook, AddressChange, paths};
use axum::{
    extract::{Path, Request, State},
    response::Response,
};
use http::{HeaderMap, StatusCode};
use minijinja::{context, value::Serde};
use orders_api::Address;
use serde::Deserialize;
use storefront_edge_traffic::upstream::prefetch;
use storefront_service::Context;
use storefront_types::{CallContext, Problem};

use super::account_pages::{change_list, get, refused};
use crate::{
    Shop,
    forms::{self, CheckoutForm},
    html, page_calls,
    theme::texts::Text,
};

const PAGE: &str = "/account/addresses";

fn page(
    shop: &Shop,
    book: &AddressBook,
    form: &CheckoutForm,
    problem: Option<&Problem>,
) -> Response {
    let status = problem.map_or(StatusCode::OK, html::status_of);
    let wrong = problem.map(forms::wrong_fields).unwrap_or_default();
    let why_unsaved = match wrong.iter().any(|field| field == "items") {
        true => Some(Text("addresses-full")),
        false => problem.and_then(forms::why_unsaved),
    };
    let values = book.items.iter().map(serde_json::to_string);
    let values: Vec<String> = values.map(Result::unwrap_or_default).collect();
    let content = context! {
        book => Serde(book), values, form => Serde(form), wrong, why_unsaved => Serde(why_unsaved)
    };
    html::with_retry(html::private(shop, status, "addresses.html", content))
}

pub(super) async fn show(
    State(shop): State<Shop>,
    Context(context): Context,
    headers: HeaderMap,
) -> Response {
    match get::<AddressBook>(&shop, &context, &headers, paths::ADDRESSES).await {
        Ok(book) => page(&shop, &book, &CheckoutForm::for_browser(&headers), None),
        Err(problem) => refused(&shop, &problem),
    }
}

/// Saves the address of an order for the next checkout. The buyer does not wait, and the order stands
/// even if that fails.
pub(crate) fn make_default(
    shop: &Shop,
    context: &CallContext,
    headers: &HeaderMap,
    address: Address,
) {
    let work = shop.work.clone();
    let shop = shop.clone();
    let context = context.clone();
    let headers = headers.clone();
    work.spawn(async move {
        let change = AddressChange::MakeDefault(address);
        if let Err(problem) = change_list(&shop, &context, &headers, &change).await {
            tracing::warn!(
                problem.title,
                "the address of an order was not saved in the account"
            );
        }
    });
}

pub(super) async fn add(
    State(shop): State<Shop>,
    Context(context): Context,
    request: Request,
) -> Response {
    let (headers, form) = match forms::read_address(request).await {
        Ok(read) => read,
        Err(problem) => return html::problem(&shop, &problem),
    };
    let change = AddressChange::Add(form.address());
    prefetch::after_next_call(page_calls::of(PAGE));
    match change_list(&shop, &context, &headers, &change).await {
        Ok(_) => html::see_other(PAGE),
        Err(problem) if problem.status == 400 || forms::why_unsaved(&problem).is_some() => {
            let book = get::<AddressBook>(&shop, &context, &headers, paths::ADDRESSES).await;
            page(&shop, &book.unwrap_or_default(), &form, Some(&problem))
        }
        Err(problem) => refused(&shop, &problem),
    }
}

#[derive(Debug, Deserialize)]
struct RemoveForm {
    /// As JSON. After a double click, another address has the position.
    #[serde(default)]
    address: String,
}

/// Removes an address. The number counts from 0.
pub(super) async fn remove(
    State(shop): State<Shop>,
    Context(context): Context,
    Path(nth): Path<usize>,
    request: Request,
) -> Response {
    let (headers, RemoveForm { address }) = match forms::read(request).await {
        Ok(read) => read,
        Err(problem) => return html::problem(&shop, &problem),
    };
    let change =
        serde_json::from_str(&address).map_or(AddressChange::RemoveAt(nth), AddressChange::Remove);
    prefetch::after_next_call(page_calls::of(PAGE));
    match change_list(&shop, &context, &headers, &change).await {
        Ok(_) => html::see_other(PAGE),
        Err(problem) => refused(&shop, &problem),
    }
}
