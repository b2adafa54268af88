//! Data and pages of the catalog, which are the same for all shoppers. The edge fetches the data,
//! renders the page, and stores it.

use std::{
    sync::{Arc, atomic::AtomicBool},
    time::{Duration, Instant},
};

use axum::{
    body::Body,
    extract::{Request, State},
    response::{IntoResponse, Response},
};
use bytes::Bytes;
use catalog_api::{Category, ListItem, Product, ProductPage, Related, paths};
use futures_util::future::try_join_all;
use http::{HeaderMap, HeaderName, HeaderValue, StatusCode, Uri, header};
use http_cache::Lookup;
use serde::de::DeserializeOwned;
use storefront_edge_traffic::upstream::Answer;
use storefront_service::{Context, ProblemResponse};
use storefront_types::{CallContext, Problem, ProblemType};
use time::OffsetDateTime;

use super::{
    data_headers::set_data_headers,
    fragments::{Fragment, Fragments},
    home::{self, Aisle},
    image_lookup,
    page_cache::{Page, PageCache, Rendered},
    render::{self, Content, Extras, RenderError},
    shipping_promise,
    source::Source,
};
use crate::{
    Shop, html, policy, security, shopify_links,
    site::Visit,
    view::{self, PageRequest, View, split},
};

const CACHE_STATUS: HeaderName = HeaderName::from_static("cache-status");
const HIT: &str = "storefront; hit";
const STALE_HIT: &str = "storefront; hit; detail=stale-if-error";

/// While the catalog is unavailable, the edge asks it once in this time for each page.
const STALE_TTL: Duration = Duration::from_secs(1);

/// Reviews on a product's page.
const REVIEWS: u32 = 5;

/// Products on a seller's page. A link leads to all of them.
const SELLER_GOODS: u32 = 8;

/// Serves lists of products, categories and images.
pub(crate) async fn data(
    State(shop): State<Shop>,
    Context(context): Context,
    request: Request,
) -> Response {
    let uri = request.uri().clone();
    let mut answer = shop
        .catalog
        .through_cache(&context, request)
        .await
        .map(Body::from);
    // The context layer adds the id of this request.
    answer.headers_mut().remove("x-request-id");
    set_data_headers(uri.path(), &mut answer);
    answer
}

/// Serves the home page, a list, a product's page, or a product as JSON.
pub(crate) async fn page(
    State(shop): State<Shop>,
    Context(context): Context,
    request: Request,
) -> Response {
    let (parts, _) = request.into_parts();
    let target = Visit::current(&shop.pages.site).target;
    if let Some(page) = shop.pages.get(&target, &parts.headers, Instant::now()) {
        return page.respond(&parts.method, &parts.headers).map(Body::from);
    }
    let Some(asked) = PageRequest::parse(&target, shop.pages.site.first_language()) else {
        return html::not_found(&shop);
    };
    if let View::List(given) = &asked.view
        && let Some(id) = view::collection(given)
        && shop.pages.site.content.get().collection(id).is_none()
    {
        return html::not_found(&shop);
    }
    let mut fragments = Fragments::new(&shop, first_extras(&shop, &asked));
    fetch_fragments(&mut fragments, &shop, &context, &asked);
    let (answer, product) = tokio::join!(
        fetch(&shop, &context, &asked, &parts.headers),
        reviewed_product(&shop, &context, &asked)
    );
    match answer.and_then(|answer| Ok((answer, product?))) {
        Ok((answer, product)) if answer.status == StatusCode::OK => {
            if let Some(address) = moved_category(&shop, &asked, &answer) {
                return html::moved(&address);
            }
            if is_unknown_category(&shop, &context, &asked, &answer).await {
                return html::not_found(&shop);
            }
            if let View::Product(_) = asked.view {
                shipping_promise::fetch(&mut fragments, &shop, &context, &answer);
            }
            let mut extras = fragments.wait().await;
            if product.is_some() {
                Arc::make_mut(&mut extras).product = product;
            }
            let is_complete = extras.missing == 0;
            let create = || {
                shop.pages
                    .create(&asked, &answer, Arc::clone(&extras), Instant::now())
            };
            let mut made = create();
            if let Ok(page) = &made
                && image_lookup::learn(&shop, &asked.key, page.plain().1).await
            {
                made = create();
            }
            if !is_complete {
                fragments.complete_later(asked.key);
            }
            match made {
                Ok(made) => made.respond(&parts.method, &parts.headers).map(Body::from),
                Err(RenderError::UnknownVariant) if shopify_links::names_variant(&parts.uri) => {
                    html::moved(parts.uri.path())
                }
                // The merchant took the variant off sale. Redirect to the product's page.
                Err(RenderError::UnknownVariant) => html::see_other(parts.uri.path()),
                Err(RenderError::NothingForSale | RenderError::NoSuchPage) => {
                    html::not_found(&shop)
                }
                Err(error) => html::failed(&error),
            }
        }
        Ok((answer, _)) if asked.view == View::ProductJson => answer.into_response(),
        Ok((answer, _)) => {
            if let Some(address) = moved_product(&parts.uri, &answer) {
                return html::moved(&address);
            }
            let problem = serde_json::from_slice(&answer.body);
            html::problem(
                &shop,
                &problem.unwrap_or_else(|_| Problem::new(ProblemType::BadGateway)),
            )
        }
        Err(problem) if asked.view == View::ProductJson => ProblemResponse(problem).into_response(),
        Err(problem) => html::problem(&shop, &problem),
    }
}

/// The current URL of a category that has moved. A new one can have its former URL.
fn moved_category(shop: &Shop, asked: &PageRequest, answer: &Answer) -> Option<String> {
    let View::List(given) = &asked.view else {
        return None;
    };
    let (_, slug) = given.iter().find(|(name, _)| name == "category")?;
    let current = shop.pages.site.brand().profile.moved_category(slug)?;
    let path = view::collection(given).map_or("/products".to_owned(), view::collection_page);
    let pairs = given
        .iter()
        .filter(|(name, _)| view::LIST.contains(&name.as_str()));
    let pairs = pairs.map(|(name, value)| match name.as_str() {
        "category" => (name.as_str(), current.as_str()),
        name => (name, value.as_str()),
    });
    is_empty_list(answer).then(|| format!("{path}?{}", view::query(pairs)))
}

fn is_empty_list(answer: &Answer) -> bool {
    serde_json::from_slice::<serde_json::Value>(&answer.body)
        .is_ok_and(|page| page["items"].as_array().is_some_and(Vec::is_empty))
}

/// Only the catalog's own list counts, because search engines forget a URL after a `404`.
async fn is_unknown_category(
    shop: &Shop,
    context: &CallContext,
    asked: &PageRequest,
    answer: &Answer,
) -> bool {
    let View::List(given) = &asked.view else {
        return false;
    };
    let category = given.iter().find(|(name, _)| name == "category");
    let Some((_, slug)) = category.filter(|_| is_empty_list(answer)) else {
        return false;
    };
    let all = get::<Vec<Category>>(shop, context, paths::CATEGORIES).await;
    matches!(all, Ok(Some(all)) if all.iter().all(|known| known.slug != *slug))
}

/// The current URL of a product whose handle has changed.
fn moved_product(uri: &Uri, answer: &Answer) -> Option<String> {
    let problem: serde_json::Value = serde_json::from_slice(&answer.body).ok()?;
    let handle = view::encode(problem["moved_to"].as_str()?);
    let (start, rest) = uri.path().split_once(view::PRODUCT_PAGES)?;
    let rest = rest
        .split_once('/')
        .map_or(String::new(), |(_, rest)| format!("/{rest}"));
    let query = uri
        .query()
        .map_or(String::new(), |query| format!("?{query}"));
    Some(format!(
        "{start}{}{handle}{rest}{query}",
        view::PRODUCT_PAGES
    ))
}

/// Fetches the catalog's data. Programs can ask for a fresh response. For browsers, the edge
/// ignores this, because they do so with every reload. All other headers concern only the page
/// itself.
async fn fetch(
    shop: &Shop,
    context: &CallContext,
    asked: &PageRequest,
    request: &HeaderMap,
) -> Result<Answer, Problem> {
    let mut headers = HeaderMap::new();
    if asked.view == View::ProductJson {
        for value in request.get_all(header::CACHE_CONTROL) {
            headers.append(header::CACHE_CONTROL, value.clone());
        }
    }
    shop.catalog.fetch(context, &asked.source, &headers).await
}

/// Reads data of the catalog. `None`: it has no such data.
async fn get<T: DeserializeOwned>(
    shop: &Shop,
    context: &CallContext,
    path: &str,
) -> Result<Option<T>, Problem> {
    let answer = shop.catalog.fetch(context, path, &HeaderMap::new()).await;
    parse(answer?)
}

fn parse<T: DeserializeOwned>(answer: Answer) -> Result<Option<T>, Problem> {
    if answer.status.is_server_error() {
        return Err(Problem::new(ProblemType::Unavailable));
    }
    let read = || serde_json::from_slice(&answer.body).ok();
    Ok(answer.status.is_success().then(read).flatten())
}

/// Products that go with one in the cart.
pub(crate) async fn related(
    shop: &Shop,
    context: &CallContext,
    handle: &str,
    language: &str,
) -> Vec<ListItem> {
    let path = format!(
        "{}?language={language}",
        paths::RELATED.replace("{id_or_handle}", &view::encode(handle))
    );
    let related = get::<Related>(shop, context, &path).await;
    let Related { together, similar } = related.ok().flatten().unwrap_or_default();
    if together.is_empty() {
        similar
    } else {
        together
    }
}

/// The product of a page with reviews. That page needs it.
async fn reviewed_product(
    shop: &Shop,
    context: &CallContext,
    PageRequest { key, view, source }: &PageRequest,
) -> Result<Option<Product>, Problem> {
    if *view != View::Reviews {
        return Ok(None);
    }
    let product = source.split("/reviews").next().unwrap_or_default();
    let product = view::in_language(product.to_owned(), split(key).0);
    get(shop, context, &product).await
}

/// What a page shows until its fragments arrive.
fn first_extras(shop: &Shop, asked: &PageRequest) -> Extras {
    if asked.view != View::Home {
        return Extras::default();
    }
    let categories = shop.pages.site.categories.get();
    let aisle = |category: &Category| Aisle {
        category: category.clone(),
        image: None,
    };
    Extras {
        aisles: home::categories(&categories).map(aisle).collect(),
        home_version: Some(shop.pages.site.content.changes()),
        ..Extras::default()
    }
}

/// Starts to fetch the fragments that need nothing but the URL of the page.
fn fetch_fragments(
    fragments: &mut Fragments,
    shop: &Shop,
    context: &CallContext,
    asked: &PageRequest,
) {
    let language = split(&asked.key).0;
    match &asked.view {
        View::ProductJson => return,
        View::Product(_) => {
            let (path, query) = asked
                .source
                .split_once('?')
                .map_or((asked.source.as_str(), String::new()), |(path, query)| {
                    (path, format!("?{query}"))
                });
            let related = products(shop, context, format!("{path}/related{query}"));
            fragments.fetch(Fragment::Related, related, |extras, (related, source)| {
                extras.sources.extend(source);
                extras.related = related;
            });
            let reviews = wanted(shop, context, format!("{path}/reviews?limit={REVIEWS}"));
            fragments.fetch(Fragment::Reviews, reviews, |extras, reviews| {
                extras.reviews = Some(reviews);
            });
        }
        View::Home => {
            let site = &shop.pages.site;
            let content = site.content.get();
            let layout = content.layout(&site.brand().profile);
            if home::shows_categories(&layout) {
                let aisles = aisles(shop.clone(), context.clone());
                fragments.fetch(Fragment::Aisles, aisles, |extras, aisles| {
                    extras.aisles = aisles;
                });
            }
            for id in home::collections(&layout, &content) {
                let path = format!("{}?limit={}", view::collection_products(&id), home::ROW);
                let row = products(shop, context, view::in_language(path, language));
                fragments.fetch(
                    Fragment::Collections,
                    row,
                    move |extras, (page, source): (ProductPage, _)| {
                        extras.sources.extend(source);
                        extras.collections.insert(id, page);
                    },
                );
            }
        }
        View::Seller(id) => {
            let goods = format!("{}?seller={id}&limit={SELLER_GOODS}", paths::PRODUCTS);
            let goods = products(shop, context, view::in_language(goods, language));
            fragments.fetch(
                Fragment::SellerGoods,
                goods,
                |extras, (page, source): (ProductPage, _)| {
                    extras.sources.extend(source);
                    extras.goods = page.items;
                },
            );
        }
        View::List(_) | View::Reviews | View::Own(_) | View::Ranking => {}
    }
    let categories = update_categories(shop.clone(), context.clone());
    fragments.fetch(Fragment::Categories, categories, |_, ()| ());
}

/// Like [`get`], for a fragment of a page.
fn wanted<T: DeserializeOwned>(
    shop: &Shop,
    context: &CallContext,
    path: String,
) -> impl Future<Output = Result<Option<T>, Problem>> + Send + use<T> {
    let shop = shop.clone();
    let context = context.clone();
    async move { get(&shop, &context, &path).await }
}

/// Like [`wanted`], for a fragment that lists products. Also returns its cached response.
fn products<T: DeserializeOwned>(
    shop: &Shop,
    context: &CallContext,
    path: String,
) -> impl Future<Output = Result<Option<(T, Option<Source>)>, Problem>> + Send + use<T> {
    let shop = shop.clone();
    let context = context.clone();
    async move {
        let answer = shop
            .catalog
            .fetch(&context, &path, &HeaderMap::new())
            .await?;
        let source = match shop.pages.responses.lookup("", &path, None) {
            Lookup::Hit(hit) => Some(Source::Stored(hit.stored().clone())),
            Lookup::Miss(_) if answer.headers.contains_key(header::AGE) => Some(Source::Stale {
                body: Bytes::new(),
                received: received_at(&answer),
                until: Instant::now() + STALE_TTL,
            }),
            Lookup::Miss(_) => None,
        };
        Ok(parse(answer)?.map(|products| (products, source)))
    }
}

/// Renews the menu of all pages.
async fn update_categories(shop: Shop, context: CallContext) -> Result<Option<()>, Problem> {
    let answer = shop
        .catalog
        .fetch(&context, paths::CATEGORIES, &HeaderMap::new())
        .await?;
    if answer.status.is_server_error() {
        return Err(Problem::new(ProblemType::Unavailable));
    }
    if answer.status.is_success() {
        shop.pages.site.categories.put(answer.body);
    }
    Ok(None)
}

/// The first categories, each with the image of its newest product.
async fn aisles(shop: Shop, context: CallContext) -> Result<Option<Vec<Aisle>>, Problem> {
    update_categories(shop.clone(), context.clone()).await?;
    let categories = shop.pages.site.categories.get();
    let aisle = async |category: &Category| {
        let path = format!(
            "{}?category={}&sort=newest&limit=1",
            paths::PRODUCTS,
            view::encode(&category.slug)
        );
        let newest = get::<ProductPage>(&shop, &context, &path).await?;
        Ok(Aisle {
            category: category.clone(),
            image: newest.and_then(|page| page.items.into_iter().next()?.image),
        })
    };
    try_join_all(home::categories(&categories).map(aisle))
        .await
        .map(Some)
}

impl PageCache {
    /// Renders a page from the catalog's response, and stores it for as long as that response is
    /// usable.
    fn create(
        &self,
        asked: &PageRequest,
        answer: &Answer,
        extras: Arc<Extras>,
        now: Instant,
    ) -> Result<Arc<Rendered>, RenderError> {
        let until = now + STALE_TTL;
        let stored = self.responses.lookup("", &asked.source, None);
        let source = match (stored, self.stock.without_inherited(answer, now)) {
            (Lookup::Miss(_), without_stock) if is_stale(answer) => Source::Stale {
                body: without_stock.unwrap_or_else(|| answer.body.clone()),
                received: received_at(answer),
                until,
            },
            (_, Some(body)) => Source::WithoutStock { body, until },
            (Lookup::Hit(hit), None) => Source::Stored(hit.stored().clone()),
            (Lookup::Miss(_), None) => Source::Once(answer.body.clone()),
        };
        let rendered = self.render(&asked.key, &asked.view, source, extras, now)?;
        // The first client gets the `Cache-Status` of the catalog's response.
        let (headers, body) = rendered.plain();
        let mut headers = headers.clone();
        headers.remove(header::VARY);
        if let Some(status) = answer.headers.get(CACHE_STATUS) {
            headers.insert(CACHE_STATUS, status.clone());
        }
        Ok(Arc::new(Rendered::new(headers, body.clone())))
    }

    pub(crate) fn render(
        &self,
        key: &str,
        view: &View,
        source: Source,
        extras: Arc<Extras>,
        now: Instant,
    ) -> Result<Arc<Rendered>, RenderError> {
        // Read these before the stock. If it changes in between, the page is rendered once more.
        let stock_version = self.stock.changes.version();
        let stock_as_of = self.stock.as_of();
        let shows_current_stock = self.stock.is_current(now);
        let brand = self.site.brand();
        let menu_version = self.site.menu_version();
        let stale_since = if let Source::Stale { received, .. } = &source {
            Some(*received)
        } else {
            None
        };
        let content = render::render(
            (key, view),
            source.body(),
            stale_since,
            &self.site,
            &extras,
            &self.stock,
            now,
        )?;
        let skus = content
            .skus
            .iter()
            .map(|sku| self.stock.bucket(sku))
            .collect();
        let status = if stale_since.is_some() {
            STALE_HIT
        } else {
            HIT
        };
        let policy = brand.policy.of(policy::is_sensitive(key));
        let mut headers = security::page_headers(view, &self.region, policy);
        if let (View::ProductJson, Source::Stored(stored)) = (view, &source)
            && let Some(media_type) = stored.headers.get(header::CONTENT_TYPE)
        {
            headers.insert(header::CONTENT_TYPE, media_type.clone());
        }
        headers.insert(header::ETAG, etag(&content));
        headers.insert(CACHE_STATUS, HeaderValue::from_static(status));
        let rendered = Arc::new(Rendered::new(headers, content.body.into()));
        if !matches!(source, Source::Once(_)) {
            let page = Page {
                view: view.clone(),
                source,
                extras,
                brand,
                menu_version,
                skus,
                stock_version,
                stock_as_of,
                shows_current_stock,
                rendered_at: now,
                is_being_replaced: AtomicBool::new(false),
                rendered: rendered.clone(),
            };
            self.insert(key, page);
        }
        Ok(rendered)
    }
}

/// Returns true if the catalog failed, and the cache sent an older response.
fn is_stale(answer: &Answer) -> bool {
    let status = answer
        .headers
        .get_all(CACHE_STATUS)
        .iter()
        .filter_map(|value| value.to_str().ok());
    status
        .into_iter()
        .any(|status| status.contains("detail=stale-if-error"))
}

/// The time of the catalog's response, rounded to the minute. So a page that shows it does not
/// change all the time.
fn received_at(answer: &Answer) -> OffsetDateTime {
    let age_s = answer
        .headers
        .get(header::AGE)
        .and_then(|age| age.to_str().ok()?.parse::<u64>().ok())
        .unwrap_or_default();
    let now = OffsetDateTime::now_utc();
    let at = i64::try_from(age_s)
        .ok()
        .and_then(|age_s| now.checked_sub(time::Duration::seconds(age_s)))
        .unwrap_or(now);
    at.replace_time(time::Time::from_hms(at.hour(), at.minute(), 0).unwrap_or(time::Time::MIDNIGHT))
}

/// The hash of the page. If only the time in it changes, the tag is weak and stays the same (RFC
/// 9110 section 8.8.1).
fn etag(content: &Content) -> HeaderValue {
    let hash = content
        .hash
        .unwrap_or_else(|| blake3::hash(&content.body))
        .to_hex();
    let weak = if content.hash.is_some() { "W/" } else { "" };
    HeaderValue::from_str(&format!("{weak}\"{}\"", &hash[..32]))
        .unwrap_or(HeaderValue::from_static("\"\""))
}
