//! Sign-in with an identity provider, such as Google.

use accounts_api::{
    PROVIDER_PATIENCE, ProviderReturn, ProviderSignIn, SignInProviders, UnprovedAddress, paths,
};
use axum::{
    extract::{Path, Query, Request, State},
    response::Response,
};
use bytes::Bytes;
use http::{HeaderMap, Method, StatusCode};
use minijinja::{context, value::Serde};
use serde::Deserialize;
use storefront_edge_gateway::{cookies, sign_in::json_headers};
use storefront_service::Context;
use storefront_types::CallContext;

use super::{account_pages::get, sign_in_pages};
use crate::{Shop, forms, html, theme::texts::Text};

/// Only the browser that began the sign-in has this cookie. Otherwise, an attacker could sign a
/// shopper in to the attacker's account.
const STATE_COOKIE: &str = "sign-in";

/// Leads to the provider. This is a link and no form, because browsers let a form lead only to the
/// shop itself.
pub(super) async fn start(
    State(shop): State<Shop>,
    Context(context): Context,
    Path(provider): Path<String>,
    headers: HeaderMap,
) -> Response {
    let Some(path) = path(paths::PROVIDER_START, &provider) else {
        return html::not_found(&shop);
    };
    match shop
        .accounts
        .ask(
            &context,
            (Method::POST, &path),
            &json_headers(&headers),
            Bytes::new(),
        )
        .await
    {
        Ok(answer) if answer.status.is_success() => {
            let Ok(ProviderSignIn { url, state }) = serde_json::from_slice(&answer.body) else {
                return html::not_found(&shop);
            };
            let max_age = PROVIDER_PATIENCE.try_into().unwrap_or_default();
            let cookie = cookies::build(STATE_COOKIE, state.to_string(), max_age);
            let mut response = html::see_other(&url);
            cookies::set(response.headers_mut(), cookie.path("/sign-in/with"));
            response
        }
        Ok(answer) => html::problem(&shop, &forms::problem_of(&answer)),
        Err(problem) => html::problem(&shop, &problem),
    }
}

/// The provider chooses these parameters, so unknown ones are fine.
#[derive(Debug, Deserialize)]
pub(super) struct Return {
    state: uuid::Uuid,
    /// Missing if the shopper refused.
    code: Option<String>,
}

pub(super) async fn finish(
    State(shop): State<Shop>,
    Context(context): Context,
    Path(provider): Path<String>,
    returned: Result<Query<Return>, axum::extract::rejection::QueryRejection>,
    request: Request,
) -> Response {
    let headers = request.headers();
    let (
        Some(path),
        Ok(Query(Return {
            state,
            code: Some(code),
        })),
    ) = (path(paths::PROVIDER_FINISH, &provider), returned)
    else {
        return html::see_other("/sign-in");
    };
    if cookies::get(headers, STATE_COOKIE) != Some(&state.to_string()) {
        return too_late(&shop, &context).await;
    }
    let body = Bytes::from(serde_json::to_vec(&ProviderReturn { state, code }).unwrap_or_default());
    sign_in_pages::prefetch_next_page(headers);
    match shop
        .sign_in(&context, &path, &json_headers(headers), body)
        .await
    {
        Ok(answer) if answer.status == StatusCode::ACCEPTED => {
            match serde_json::from_slice(&answer.body) {
                Ok(UnprovedAddress { email, identity }) => {
                    sign_in_pages::ask_for_code(&shop, &email, &identity.to_string())
                }
                Err(_) => html::see_other("/sign-in"),
            }
        }
        Ok(answer) if answer.status.is_success() => sign_in_pages::signed_in(headers, &answer),
        Ok(answer) => html::problem(&shop, &forms::problem_of(&answer)),
        Err(problem) => html::problem(&shop, &problem),
    }
}

/// The cookie has expired, or it is in another browser. Offers to begin again.
async fn too_late(shop: &Shop, context: &CallContext) -> Response {
    let none = HeaderMap::new();
    // Without an answer of `accounts`, the page offers no providers.
    let providers = get::<SignInProviders>(shop, context, &none, paths::PROVIDERS).await;
    let providers = providers.map(|found| found.items).unwrap_or_default();
    let content = context! {
        contact => "", wrong => Vec::<&str>::new(), note => Serde(Text("sign-in-too-late")), providers => Serde(providers),
    };
    html::private(shop, StatusCode::FORBIDDEN, "sign_in.html", content)
}

fn path(template: &str, provider: &str) -> Option<String> {
    let is_id = !provider.is_empty()
        && provider
            .bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
    is_id.then(|| template.replace("{provider}", provider))
}
