//! Related products and "buy again".

use axum::{
    Json,
    extract::{Path, State},
    response::{IntoResponse, Response},
};
use catalog_api::{BuyAgain, ListItem, Related, paths};
use catalog_products::{
    response::{LanguageQuery, cacheable_json},
    shopper::signed_in,
};
use catalog_search::{
    Catalog, documents::Snapshot, search::similar, stock::Stock, view, view::Reader,
};
use http::{HeaderMap, header};
use storefront_service::{
    ProblemResponse, StrictQuery,
    database::{Pool, error_response},
};
use storefront_token::Verifier;
use storefront_types::{Problem, ProblemType};
use utoipa_axum::{router::OpenApiRouter, routes};
use uuid::Uuid;

use crate::refresh::MAX_LIST;

/// The state of the routes.
#[derive(Clone)]
pub struct Recommendations {
    pub catalog: Catalog,
    pub pool: Pool,
    pub verifier: Verifier,
}

/// The routes for shoppers.
pub fn routes() -> OpenApiRouter<Recommendations> {
    OpenApiRouter::default()
        .routes(routes!(related))
        .routes(routes!(buy_again))
}

/// Products on sale, in the order of the ids.
fn items(
    snapshot: &Snapshot,
    stock: &Stock,
    ids: &[Uuid],
    language: Option<&str>,
) -> Vec<ListItem> {
    let reader = Reader::new(snapshot, language);
    let products = ids
        .iter()
        .filter_map(|id| snapshot.by_name(&id.to_string()));
    products
        .filter_map(|product| view::list_item(&product, stock, reader))
        .take(MAX_LIST)
        .collect()
}

/// Returns products that shoppers buy with this one, and similar ones.
#[utoipa::path(get, path = paths::RELATED, params(("id_or_handle" = String, Path), LanguageQuery),
    responses((status = 200, body = Related), (status = 404), (status = 503)))]
async fn related(
    State(state): State<Recommendations>,
    headers: HeaderMap,
    Path(name): Path<String>,
    StrictQuery(LanguageQuery { language }): StrictQuery<LanguageQuery>,
) -> Result<Response, ProblemResponse> {
    let product = state
        .catalog
        .read(move |snapshot, _| snapshot.by_name(&name))
        .await?
        .ok_or(ProblemType::NotFound)?;
    let id = product.id;
    let related = state.catalog.read(move |snapshot, stock| {
        let language = language.as_deref();
        let reader = Reader::new(snapshot, language);
        let extras = snapshot.extras(id).unwrap_or_default();
        let together = items(snapshot, stock, &extras.together, language);
        let similar = similar(snapshot, &product, MAX_LIST)?;
        let similar = similar
            .iter()
            .filter_map(|product| view::list_item(product, stock, reader))
            .collect();
        Ok::<_, tantivy::TantivyError>(Related { together, similar })
    });
    let related = related.await?.map_err(|error| {
        tracing::error!(%error, "cannot search similar products");
        ProblemResponse::from(ProblemType::Internal)
    })?;
    let items = related.together.iter().chain(&related.similar);
    let shown = items.map(|item| item.id).chain([id]);
    let tags: Vec<String> = shown.map(|id| format!("product:{id}")).collect();
    Ok(cacheable_json(&headers, &related, &tags.join(" ")))
}

/// Returns the products that the shopper buys most often.
#[utoipa::path(get, path = paths::BUY_AGAIN, responses((status = 200, body = BuyAgain), (status = 401), (status = 503)))]
async fn buy_again(
    State(state): State<Recommendations>,
    headers: HeaderMap,
) -> Result<Response, ProblemResponse> {
    let shopper = signed_in(&state.verifier, &headers)?;
    // A product of the last weeks counts more than an old one: 30 days halve the weight.
    let frequent = "select product_id from purchase where shopper_id = $1 and placed_at > now() - interval '2 years'
         group by product_id
         order by sum(1 / (1 + extract(epoch from now() - placed_at) / 2592000)) desc, max(placed_at) desc limit $2";
    let frequent = sqlx::query_scalar(frequent)
        .bind(shopper.uuid())
        .bind(2 * MAX_LIST as i64);
    let ids: Vec<Uuid> = frequent.fetch_all(&state.pool).await.map_err(|error| {
        let outage = Problem::new(ProblemType::Unavailable)
            .detail("your purchases are not available now; try again in a minute");
        error_response(&error, outage)
    })?;
    let items = state
        .catalog
        .read(move |snapshot, stock| items(snapshot, stock, &ids, None))
        .await?;
    Ok((
        [(header::CACHE_CONTROL, "private, no-store")],
        Json(BuyAgain { items }),
    )
        .into_response())
}
