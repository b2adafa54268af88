//! Products, prices and the shop, for shoppers and services.

use std::time::Duration;

use axum::{
    Json,
    body::{Body, Bytes},
    extract::{Path, State},
    response::{IntoResponse, Response},
    routing::{get, post},
};
use catalog_api::{
    Branding, CatalogChange, Category, Collection, Goods, GoodsRequest, Layout, MAX_PRICE_SKUS,
    PriceQuotes, PricesRequest, ProductDetails, ProductNames, ProductPage, ShopProfile, messages,
    paths,
};
use catalog_products::{
    collections::CollectionFields,
    option_translations,
    response::{LanguageQuery, cacheable_json, moved, not_found},
    store::SHOP,
};
use http::{HeaderMap, header};
use orders_api::{PriceRules, paths::PRICE_RULES};
use serde::Deserialize;
use storefront_service::{
    ProblemResponse, StrictJson, StrictQuery, invalid, invalid_field, page_limit,
};
use storefront_types::{Page, Problem, ProblemType, Sku};
use tokio::time::{Instant, timeout, timeout_at};
use utoipa::{IntoParams, IntoResponses};
use utoipa_axum::{router::OpenApiRouter, routes};

use crate::{
    index, redirects, search,
    search::{Cursor, ProductsQuery},
    sitemap,
    state::Catalog,
    stock_feed::AVAILABILITY,
    view,
    view::Reader,
};

/// Interval between two heartbeats on the change feed.
const HEARTBEAT: Duration = Duration::from_secs(1);

/// The catalog disconnects a reader of the feed that accepts no data for this time.
const SLOW_READER: Duration = Duration::from_secs(10);

/// Problems that every route can return.
#[derive(IntoResponses)]
#[expect(dead_code, reason = "only the OpenAPI document uses it")]
enum Refusal {
    /// `invalid_params` names the wrong field
    #[response(status = 400, content_type = "application/problem+json")]
    Invalid(Problem),
    /// The catalog started and has no search index yet
    #[response(status = 503, content_type = "application/problem+json")]
    Unavailable(Problem),
}

/// Names of one kind that a request can look up.
const MAX_NAMES: usize = 1_000;

/// Selected values of one facet.
const MAX_VALUES: usize = 20;

/// The routes that the search index answers.
pub fn routes() -> OpenApiRouter<Catalog> {
    OpenApiRouter::default()
        .routes(routes!(products))
        .routes(routes!(product))
        .routes(routes!(categories))
        .routes(routes!(collections))
        .routes(routes!(collection))
        .routes(routes!(collection_products))
        .routes(routes!(shop))
        .routes(routes!(layout))
        .routes(routes!(prices))
        .routes(routes!(changes))
        .route(paths::GOODS, post(goods))
        .route(paths::UNKNOWN_NAMES, post(unknown_names))
        .route(paths::SITEMAP, get(sitemap::chunk))
        .route(paths::REDIRECT, get(redirects::find))
        .route(paths::BRAND, get(brand))
        .route(paths::FRONT_END, get(front_end))
        .route(PRICE_RULES, get(price_rules))
        .route(index::LIST, get(index::list))
        .route(index::FILE, get(index::file))
}

/// Searches and lists products.
#[utoipa::path(get, path = paths::PRODUCTS, params(ProductsQuery), responses((status = 200, body = ProductPage), Refusal))]
async fn products(
    State(catalog): State<Catalog>,
    headers: HeaderMap,
    StrictQuery(query): StrictQuery<ProductsQuery>,
) -> Result<Response, ProblemResponse> {
    search_page(&catalog, &headers, query, None).await
}

async fn search_page(
    catalog: &Catalog,
    headers: &HeaderMap,
    query: ProductsQuery,
    collection: Option<CollectionFields>,
) -> Result<Response, ProblemResponse> {
    let limit = page_limit(query.limit)?;
    if query
        .min_rating
        .is_some_and(|stars| !(1..=5).contains(&stars))
    {
        return Err(invalid("min_rating", "between 1 and 5"));
    }
    let is_long =
        |(name, list): (&'static str, &Vec<String>)| (list.len() > MAX_VALUES).then_some(name);
    if let Some(name) = [
        ("category", &query.category),
        ("brand", &query.brand),
        ("seller", &query.seller),
        ("option", &query.option),
    ]
    .into_iter()
    .find_map(is_long)
    {
        return Err(invalid(name, "use at most 20 values"));
    }
    let read = |text: &String| {
        Cursor::read(text)
            .ok_or_else(|| invalid_field("cursor", messages::invalid_product_cursor()))
    };
    let cursor = query.cursor.as_ref().map(read).transpose()?;
    let mut tags = String::from("listing");
    if query.available.is_some() {
        tags = format!("{tags} {AVAILABILITY}");
    }
    let found = catalog.search(move |snapshot, stock| {
        let collection = collection.as_ref();
        search::products(
            snapshot,
            stock,
            &query,
            collection,
            cursor.as_ref(),
            limit as usize,
        )
    });
    let page = found.await?.map_err(|error| {
        tracing::error!(error = format!("{error:#}"), "a search failed");
        ProblemResponse::from(ProblemType::Internal)
    })?;
    for item in &page.items {
        tags.push_str(&format!(" product:{}", item.id));
    }
    Ok(cacheable_json(headers, &page, &tags))
}

/// Returns one product, by id or by a handle of any language. For a former handle, `moved_to` of the
/// problem is the current one.
#[utoipa::path(get, path = paths::PRODUCT, params(("id_or_handle" = String, Path), LanguageQuery),
    responses((status = 200, body = ProductDetails), (status = 404, content_type = "application/problem+json", body = Problem), Refusal))]
async fn product(
    State(catalog): State<Catalog>,
    headers: HeaderMap,
    Path(name): Path<String>,
    StrictQuery(query): StrictQuery<LanguageQuery>,
) -> Result<Response, ProblemResponse> {
    let found = catalog.read(move |snapshot, stock| {
        let Some(mut product) = snapshot.by_name(&name) else {
            return Err(snapshot.moved_to(&name));
        };
        if !snapshot.state.sellers.may_sell(&product.content) {
            return Err(None);
        }
        let reader = Reader::new(snapshot, query.language.as_deref());
        let shop = &snapshot.state.shop;
        let content = &mut product.content;
        option_translations::translate(content, reader.language, shop);
        let language = &snapshot.state.language;
        let page = view::page_details(&product.content, reader);
        let product = view::product(product, stock, reader, language);
        Ok(ProductDetails::new(product, page))
    });
    Ok(match found.await? {
        Ok(found) => cacheable_json(&headers, &found, &format!("product:{}", found.product.id)),
        Err(Some(handle)) => moved(&handle),
        Err(None) => not_found(),
    })
}

/// Returns all categories, in the merchant's order, and then by slug.
#[utoipa::path(get, path = paths::CATEGORIES, responses((status = 200, body = Vec<Category>), Refusal))]
async fn categories(
    State(catalog): State<Catalog>,
    headers: HeaderMap,
) -> Result<Response, ProblemResponse> {
    let found = catalog.search(search::categories).await?;
    let categories = found.map_err(|error| {
        tracing::error!(%error, "cannot count the products of each category");
        ProblemResponse::from(ProblemType::Internal)
    })?;
    Ok(cacheable_json(&headers, &categories, "listing"))
}

/// Returns all collections, by id.
#[utoipa::path(get, path = paths::COLLECTIONS, responses((status = 200, body = Page<Collection>), Refusal))]
async fn collections(
    State(catalog): State<Catalog>,
    headers: HeaderMap,
) -> Result<Response, ProblemResponse> {
    let items = catalog.read(|snapshot, _| {
        let all = snapshot.state.collections.iter();
        all.map(|(id, fields)| fields.for_shoppers(id)).collect()
    });
    let page: Page<Collection> = Page {
        items: items.await?,
        next_cursor: None,
    };
    Ok(cacheable_json(&headers, &page, SHOP))
}

async fn find_collection(
    catalog: &Catalog,
    id: String,
) -> Result<Option<CollectionFields>, ProblemResponse> {
    let found = catalog.read(move |snapshot, _| snapshot.state.collections.get(&id).cloned());
    found.await
}

/// Returns one collection.
#[utoipa::path(get, path = paths::COLLECTION, params(("handle" = String, Path)),
    responses((status = 200, body = Collection), (status = 404, content_type = "application/problem+json", body = Problem), Refusal))]
async fn collection(
    State(catalog): State<Catalog>,
    headers: HeaderMap,
    Path(id): Path<String>,
) -> Result<Response, ProblemResponse> {
    Ok(match find_collection(&catalog, id.clone()).await? {
        Some(fields) => cacheable_json(&headers, &fields.for_shoppers(&id), SHOP),
        None => not_found(),
    })
}

/// Searches and lists the products of a collection. Without `q`, the default order is that of the
/// collection, with its pinned products first.
#[utoipa::path(get, path = paths::COLLECTION_PRODUCTS, params(("handle" = String, Path), ProductsQuery),
    responses((status = 200, body = ProductPage), (status = 404, content_type = "application/problem+json", body = Problem), Refusal))]
async fn collection_products(
    State(catalog): State<Catalog>,
    headers: HeaderMap,
    Path(id): Path<String>,
    StrictQuery(query): StrictQuery<ProductsQuery>,
) -> Result<Response, ProblemResponse> {
    match find_collection(&catalog, id).await? {
        Some(fields) => search_page(&catalog, &headers, query, Some(fields)).await,
        None => Ok(not_found()),
    }
}

/// Returns the menus and the blocks of the home page. A link can lead to something that is deleted.
#[utoipa::path(get, path = paths::LAYOUT, responses((status = 200, body = Layout), Refusal))]
async fn layout(
    State(catalog): State<Catalog>,
    headers: HeaderMap,
) -> Result<Response, ProblemResponse> {
    let layout = catalog.read(|snapshot, _| snapshot.state.layout.with(&snapshot.state.shop));
    Ok(cacheable_json(&headers, &layout.await?, SHOP))
}

/// Returns the shop's name, look, languages and own pages.
#[utoipa::path(get, path = paths::SHOP, responses((status = 200, body = ShopProfile), Refusal))]
async fn shop(
    State(catalog): State<Catalog>,
    headers: HeaderMap,
) -> Result<Response, ProblemResponse> {
    let shop = catalog
        .read(|snapshot, _| ShopProfile::clone(&snapshot.state.shop))
        .await?;
    let shop = shop.or_named(catalog.first_name.as_deref());
    Ok(cacheable_json(&headers, &shop, SHOP))
}

async fn brand(
    State(catalog): State<Catalog>,
    headers: HeaderMap,
) -> Result<Response, ProblemResponse> {
    let mut brand = catalog
        .read(|snapshot, _| {
            let state = &snapshot.state;
            Branding::new(&state.shop, state.brand_images.clone(), state.theme.clone())
        })
        .await?;
    if let Some(name) = catalog.first_name.filter(|_| brand.name.is_empty()) {
        name.trim().clone_into(&mut brand.name);
    }
    Ok(cacheable_json(&headers, &brand, SHOP))
}

async fn front_end(
    State(catalog): State<Catalog>,
    headers: HeaderMap,
) -> Result<Response, ProblemResponse> {
    let settings = catalog.read(|snapshot, _| snapshot.state.front_end.clone());
    Ok(cacheable_json(&headers, &settings.await?, SHOP))
}

/// Returns the current prices of SKUs. Internal.
#[utoipa::path(post, path = paths::PRICES, extensions(("x-audience" = json!("services"))), request_body = PricesRequest, responses((status = 200, body = PriceQuotes),
    (status = 413, content_type = "application/problem+json", body = Problem),
    (status = 415, content_type = "application/problem+json", body = Problem), Refusal))]
async fn prices(
    State(catalog): State<Catalog>,
    StrictJson(body): StrictJson<PricesRequest>,
) -> Result<Response, ProblemResponse> {
    if body.skus.len() > MAX_PRICE_SKUS {
        return Err(invalid_field("skus", messages::too_many(256)));
    }
    // The index can only be newer than this.
    let as_of = catalog.index.as_of();
    let quotes = catalog.read(move |snapshot, _| {
        let values = &snapshot.values;
        let sellers = &snapshot.state.sellers;
        let quote = |sku: &Sku| view::quote(&snapshot.by_sku(sku.as_str())?, sku, values, sellers);
        body.skus.iter().filter_map(quote).collect()
    });
    let quotes = PriceQuotes {
        quotes: quotes.await?,
        as_of,
    };
    Ok(([(header::CACHE_CONTROL, "no-store")], Json(quotes)).into_response())
}

/// Returns what the lines of a cart or an order show. Internal.
async fn goods(
    State(catalog): State<Catalog>,
    StrictJson(GoodsRequest { skus, language }): StrictJson<GoodsRequest>,
) -> Result<Response, ProblemResponse> {
    if skus.len() > MAX_PRICE_SKUS {
        return Err(invalid_field("skus", messages::too_many(256)));
    }
    let goods = catalog.read(move |snapshot, _| {
        let reader = Reader::new(snapshot, language.as_deref());
        let shop = &snapshot.state.shop;
        let good = |id: &Sku| {
            let (mut product, sku) = snapshot.by_feed_id(id.as_str())?;
            let content = &mut product.content;
            option_translations::translate(content, reader.language, shop);
            view::good(&product, &sku, reader)
        };
        skus.iter().filter_map(good).collect()
    });
    let goods = Goods {
        goods: goods.await?,
    };
    Ok(([(header::CACHE_CONTROL, "no-store")], Json(goods)).into_response())
}

/// Returns those of the names that no product on sale has. Internal.
async fn unknown_names(
    State(catalog): State<Catalog>,
    StrictJson(names): StrictJson<ProductNames>,
) -> Result<Response, ProblemResponse> {
    let kinds = [&names.skus, &names.tags, &names.categories];
    if kinds.into_iter().any(|names| names.len() > MAX_NAMES) {
        return Err(invalid("skus", "send at most 1,000 names of each kind"));
    }
    let found = catalog.search(move |snapshot, _| search::unknown_names(snapshot, names));
    let unknown = found.await?.map_err(|error| {
        tracing::error!(%error, "cannot look up the names of products");
        ProblemResponse::from(ProblemType::Internal)
    })?;
    Ok(([(header::CACHE_CONTROL, "no-store")], Json(unknown)).into_response())
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct ChangesQuery {
    epoch: Option<String>,
    after: Option<u64>,
}

/// Purges by tag as newline-delimited JSON. Internal.
#[utoipa::path(get, path = paths::CHANGES, extensions(("x-audience" = json!("services"))), params(ChangesQuery), responses((status = 200, body = CatalogChange, content_type = "application/x-ndjson"), Refusal))]
async fn changes(
    State(catalog): State<Catalog>,
    StrictQuery(query): StrictQuery<ChangesQuery>,
) -> Response {
    let (sender, lines) = tokio::sync::mpsc::channel(8);
    tokio::spawn(follow(
        catalog,
        query.epoch,
        query.after.unwrap_or_default(),
        sender,
    ));
    let headers = [
        (header::CONTENT_TYPE, "application/x-ndjson"),
        (header::CACHE_CONTROL, "no-store"),
    ];
    (
        headers,
        Body::from_stream(tokio_stream::wrappers::ReceiverStream::new(lines)),
    )
        .into_response()
}

type Chunk = Result<Bytes, std::convert::Infallible>;

async fn follow(
    catalog: Catalog,
    mut epoch: Option<String>,
    mut sequence: u64,
    reader: tokio::sync::mpsc::Sender<Chunk>,
) {
    let mut head = catalog.feed.subscribe();
    let mut idle = false;
    loop {
        let mut changes = catalog.feed.since(epoch.as_deref(), sequence);
        if idle && changes.is_empty() {
            changes.push(catalog.feed.heartbeat());
        }
        if let Some(last) = changes.last() {
            let (of, at) = match last {
                CatalogChange::Purge {
                    epoch, sequence, ..
                }
                | CatalogChange::Heartbeat { epoch, sequence }
                | CatalogChange::Reset { epoch, sequence } => (epoch.clone(), *sequence),
            };
            (epoch, sequence) = (Some(of), at);
            let lines = changes
                .iter()
                .filter_map(|change| serde_json::to_string(change).ok())
                .map(|line| line + "\n");
            let sent = timeout(
                SLOW_READER,
                reader.send(Ok(lines.collect::<String>().into())),
            )
            .await;
            if !matches!(sent, Ok(Ok(()))) {
                return;
            }
        }
        tokio::select! {
            () = catalog.stopping.cancelled() => return,
            () = reader.closed() => return,
            changed = timeout_at(Instant::now() + HEARTBEAT, head.changed()) => idle = changed.is_err(),
        }
    }
}

/// Tells edges how to show prices. Internal.
async fn price_rules(
    State(catalog): State<Catalog>,
    headers: HeaderMap,
) -> Result<Response, ProblemResponse> {
    let rules = catalog
        .read(|snapshot, _| PriceRules {
            business: snapshot.state.business.clone(),
            ..PriceRules::clone(&snapshot.state.price_rules)
        })
        .await?;
    Ok(cacheable_json(&headers, &rules, SHOP))
}
