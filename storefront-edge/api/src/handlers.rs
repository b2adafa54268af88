//! The JSON API for one shopper.

use std::{sync::Arc, time::Duration};

use axum::{
    extract::{Request, State},
    response::{IntoResponse, Response},
};
use http::StatusCode;
use orders_api::{RegisterRequest, paths};
use storefront_edge_gateway::{
    BODY_TIMEOUT, checkout, session, storefront::Storefront, take_body, take_body_up_to,
};
use storefront_edge_traffic::upstream::Answer;
use storefront_service::{Context, MAX_JSON_BODY_BYTES, ProblemResponse};
use storefront_types::{Problem, ProblemType};
use tokio::sync::Semaphore;

/// Size limit of an image. The catalog has the same.
const MAX_UPLOAD_BYTES: usize = 15 * 1024 * 1024;

/// Timeout for an image from a phone, and for the catalog to scale it.
const UPLOAD_TIMEOUT: Duration = Duration::from_secs(60);

/// Images that the edge receives at the same time. They need up to 120 MB of memory.
static UPLOADS: Semaphore = Semaphore::const_new(8);

type Answered = Result<Answer, ProblemResponse>;
type Shop = State<Arc<Storefront>>;

fn path_and_query(request: &Request) -> String {
    request
        .uri()
        .path_and_query()
        .map_or("/", |whole| whole.as_str())
        .to_owned()
}

/// The shopper's own reviews and recommendations.
pub(crate) async fn personal_catalog(shop: Shop, context: Context, request: Request) -> Answered {
    ask_catalog(shop, context, request, (MAX_JSON_BODY_BYTES, BODY_TIMEOUT)).await
}

/// An image for a review. Only signed-in shoppers can fill the memory of the edge with one, and
/// only a few at the same time.
pub(crate) async fn upload(State(shop): Shop, context: Context, request: Request) -> Answered {
    if shop.sessions.is_guest(request.headers()) {
        return Err(Problem::new(ProblemType::Unauthenticated)
            .detail("Sign in first.")
            .into());
    }
    let Ok(_permit) = UPLOADS.try_acquire() else {
        let detail = "Many shoppers upload pictures now. Repeat the request in a few seconds.";
        return Err(Problem::new(ProblemType::TooManyRequests)
            .detail(detail)
            .into());
    };
    ask_catalog(
        State(shop),
        context,
        request,
        (MAX_UPLOAD_BYTES, UPLOAD_TIMEOUT),
    )
    .await
}

async fn ask_catalog(
    State(shop): Shop,
    Context(context): Context,
    request: Request,
    (max_bytes, timeout): (usize, Duration),
) -> Answered {
    let path = path_and_query(&request);
    let (parts, body) = take_body_up_to(request, max_bytes, timeout).await?;
    Ok(shop
        .personal_catalog
        .ask_within(
            timeout,
            &context,
            (parts.method, &path),
            &parts.headers,
            body,
        )
        .await?)
}

/// Carts and orders.
pub(crate) async fn orders(
    State(shop): Shop,
    Context(context): Context,
    request: Request,
) -> Answered {
    let path = path_and_query(&request);
    let (parts, body) = take_body(request).await?;
    Ok(shop
        .ask_orders(&context, (parts.method, &path), &parts.headers, body)
        .await?)
}

pub(crate) async fn checkout(
    State(shop): Shop,
    Context(context): Context,
    request: Request,
) -> Answered {
    let (parts, body) = take_body(request).await?;
    Ok(checkout::checkout(&shop, context, parts.headers, body).await?)
}

/// Sign-in codes, sessions and the profile.
pub(crate) async fn accounts(
    State(shop): Shop,
    Context(context): Context,
    request: Request,
) -> Answered {
    let path = path_and_query(&request);
    let (parts, body) = take_body(request).await?;
    Ok(shop
        .accounts
        .ask(&context, (parts.method, &path), &parts.headers, body)
        .await?)
}

/// The pages behind the links that stop messages and confirm an address.
pub(crate) async fn notifications(
    State(shop): Shop,
    Context(context): Context,
    request: Request,
) -> Answered {
    let path = path_and_query(&request);
    let (parts, body) = take_body(request).await?;
    Ok(shop
        .notifications
        .ask(&context, (parts.method, &path), &parts.headers, body)
        .await?)
}

/// Signs a shopper in with a code, a passkey or another provider.
pub(crate) async fn sign_in(
    State(shop): Shop,
    Context(context): Context,
    request: Request,
) -> Answered {
    let path = path_and_query(&request);
    let (parts, body) = take_body(request).await?;
    Ok(shop.sign_in(&context, &path, &parts.headers, body).await?)
}

pub(crate) async fn sign_out(State(shop): Shop, request: Request) -> Response {
    shop.sign_out(request.headers());
    session::without_session(StatusCode::NO_CONTENT.into_response())
}

/// Starts a session for an unproved address, and sends a code to it.
pub(crate) async fn register(
    State(shop): Shop,
    Context(context): Context,
    request: Request,
) -> Answered {
    let (parts, body) = take_body(request).await?;
    let answer = shop
        .ask_orders(
            &context,
            (parts.method, paths::REGISTER),
            &parts.headers,
            body.clone(),
        )
        .await?;
    if let (true, Ok(request)) = (
        answer.status.is_success(),
        serde_json::from_slice::<RegisterRequest>(&body),
    ) {
        shop.send_code(context, &parts.headers, request.email);
    }
    Ok(answer)
}
