//! The stock of a product as server-sent events, for open pages.

use axum::{
    Extension,
    body::Body,
    extract::State,
    response::{IntoResponse, Response},
};
use catalog_api::Product;
use http::{HeaderMap, HeaderValue, StatusCode, Uri, header};
use storefront_edge_gateway::stock::{MAX_VARIANTS, StreamRefused};
use storefront_edge_traffic::limits::Client;
use storefront_service::{Context, ProblemResponse};
use storefront_types::{Problem, ProblemType};
use utoipa::ToSchema;

use crate::Shop;

pub const PATH: &str = "/v1/products/{id_or_handle}/stock";

/// Seconds until a page may try again to open a stream.
const RETRY_AFTER_S: HeaderValue = HeaderValue::from_static("10");

/// One server-sent event.
#[derive(ToSchema)]
#[expect(dead_code, reason = "only the OpenAPI document uses it")]
pub(crate) struct StockEvent {
    /// Always `stock`.
    event: String,
    id: String,
    /// A `ProductStock` as JSON.
    #[schema(content_media_type = "application/json")]
    data: String,
}

/// The stock of a product's variants, now and whenever it changes, as server-sent events.
///
/// Each event has the name `stock` and lists all variants, so the newest one is complete. A client
/// that reconnects with `Last-Event-ID` gets only new numbers. The edge ends each stream after 15
/// minutes. Then open a new one.
#[utoipa::path(
    get,
    path = PATH,
    params(
        ("id_or_handle" = String, Path),
        ("last-event-id" = Option<String>, Header, description = "Id of the last received event"),
    ),
    responses(
        (status = 200, body = StockEvent, content_type = "text/event-stream"),
        (status = 404, description = "There is no such product"),
        (status = 502, description = "The catalog gave an invalid response"),
        (status = 429, description = "The client has too many open streams. Try again after `Retry-After` seconds"),
        (status = 503, description = "The edge has too many open streams. Try again after `Retry-After` seconds"),
    )
)]
pub(crate) async fn stream(
    State(shop): State<Shop>,
    Context(context): Context,
    Extension(client): Extension<Client>,
    uri: Uri,
    headers: HeaderMap,
) -> Response {
    // Keep the encoding of the name, because the cache has the product under this path.
    let product = uri.path().strip_suffix("/stock").unwrap_or_default();
    let answer = match shop.fetch_goods(&context, product).await {
        Ok(answer) if answer.status == StatusCode::OK => answer,
        Ok(other) => return other.into_response(),
        Err(problem) => return ProblemResponse(problem).into_response(),
    };
    let Ok(product) = serde_json::from_slice::<Product>(&answer.body) else {
        return ProblemResponse(Problem::new(ProblemType::BadGateway)).into_response();
    };
    let variants = product
        .variants
        .into_iter()
        .take(MAX_VARIANTS)
        .map(|variant| (variant.sku.to_string(), variant.stock));
    let last = headers.get("last-event-id").and_then(|id| id.to_str().ok());
    match shop
        .stock
        .subscribe(client.0, &product.id.to_string(), variants.collect(), last)
    {
        Ok(events) => {
            let headers = [
                (header::CONTENT_TYPE, "text/event-stream"),
                (header::CACHE_CONTROL, "no-store"),
            ];
            (headers, Body::from_stream(events)).into_response()
        }
        Err(refused) => {
            let (kind, detail) = match refused {
                StreamRefused::Full => (
                    ProblemType::Unavailable,
                    "This edge has too many open streams.",
                ),
                StreamRefused::TooManyOfClient => (
                    ProblemType::TooManyRequests,
                    "Your address has too many open streams.",
                ),
            };
            let detail = format!(
                "{detail} Close one, or try again in 10 s. The page itself still shows the stock."
            );
            let mut response = ProblemResponse(Problem::new(kind).detail(detail)).into_response();
            response
                .headers_mut()
                .insert(header::RETRY_AFTER, RETRY_AFTER_S);
            response
        }
    }
}
