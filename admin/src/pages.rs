//! The pages of the dashboard. Each page reads admin APIs and renders a template.
//!
//! A page has no rules of its own: a service leaves out what the colleague may not see, and refuses
//! what they may not do.

pub(crate) mod routes;

use std::{collections::BTreeMap, sync::Arc};

use axum::{
    extract::{MatchedPath, RawPathParams, RawQuery, State},
    response::{IntoResponse, Redirect, Response},
};
use futures_util::{FutureExt, future::join_all};
use http::{HeaderMap, StatusCode, Uri};
use minijinja::{Value, context, value::Serde};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::Value as Json;
use storefront_service::{Context, ProblemResponse};
use storefront_token::Permission;
use texts::zone::Zone;
use time::{OffsetDateTime, format_description::well_known::Rfc3339};

use self::routes::{
    ABOUT_SELLERS, ACCOUNTING, ALL, BALANCE, DELIVERIES, DISCOUNT, DISCOUNTS, GUESTS, NEW_DISCOUNT,
    ORDERS, OWN_SELLER, PACKING_SLIPS, PRODUCT, PRODUCT_TABLE, SALES, STOCK, TRACKING, VARIANTS,
    WORK,
};
use crate::{
    chart, cookie, discount,
    forward::Services,
    goods,
    period::{self, Days},
    reader::Reader,
    sales, session,
    templates::{problem_page, render},
    view,
};

/// The values for the paths of a page's requests.
fn values(parameters: &RawPathParams, query: &[(String, String)]) -> BTreeMap<String, String> {
    let encoded = |text: &str| utf8_percent_encode(text, NON_ALPHANUMERIC).to_string();
    let mut values: BTreeMap<_, _> = parameters
        .iter()
        .map(|(name, value)| (name.to_owned(), encoded(value)))
        .collect();
    // These also stand for themselves, such as `{from}`.
    for (name, value) in query {
        values.entry(name.clone()).or_insert_with(|| encoded(value));
    }
    let now = OffsetDateTime::now_utc();
    // The same day of last week begins earlier east of Greenwich.
    let last_week = now - time::Duration::days(8);
    for (name, time) in [("now", now), ("last_week", last_week)] {
        values.insert(
            name.to_owned(),
            encoded(&time.format(&Rfc3339).unwrap_or_default()),
        );
    }
    let search = query
        .iter()
        .find(|(name, _)| name == "q")
        .map(|(_, text)| encoded(text));
    values.insert("q".to_owned(), search.unwrap_or_default());
    values.insert(
        "query".to_owned(),
        form_urlencoded::Serializer::new(String::new())
            .extend_pairs(query)
            .finish(),
    );
    values
}

pub(crate) async fn show(
    State(services): State<Arc<Services>>,
    Context(context): Context,
    matched: MatchedPath,
    parameters: RawPathParams,
    RawQuery(query): RawQuery,
    uri: Uri,
    headers: HeaderMap,
) -> Response {
    let staff = match session::staff(&services, &context, &headers).await {
        Ok(staff) => staff,
        Err(response) => return response,
    };
    let Some(page) = ALL.iter().find(|page| page.path == matched.as_str()) else {
        return StatusCode::NOT_FOUND.into_response();
    };
    let pairs =
        form_urlencoded::parse(query.as_deref().unwrap_or_default().as_bytes()).into_owned();
    let (undo, query): (Vec<_>, Vec<_>) = pairs.partition(|(name, _)| name == "undo");
    let (done, query): (Vec<_>, Vec<_>) = query.into_iter().partition(|(name, _)| name == "done");
    // An empty field of a filter means that it does not filter.
    let mut query: Vec<_> = query
        .into_iter()
        .filter(|(_, value)| !value.is_empty())
        .collect();
    let mut selects_all = false;
    if page.path == ORDERS {
        selects_all = query
            .iter()
            .any(|(name, value)| name == "select" && value == "all");
        query.retain(|(name, _)| {
            let begins_elsewhere = selects_all && ["cursor", "limit"].contains(&name.as_str());
            name != "select" && !begins_elsewhere
        });
        if !query.iter().any(|(name, _)| name == "sort") {
            query.push(("sort".to_owned(), "-placed_at".to_owned()));
        }
    }
    let mut reader = Reader {
        services: &services,
        context: &context,
        staff,
        values: BTreeMap::new(),
    };
    let missing = match page.path {
        ACCOUNTING => period::last_month(reader.now().await),
        BALANCE => period::this_month(reader.now().await),
        SALES => period::last_weeks(reader.now().await),
        _ => Vec::new(),
    };
    period::complete(&mut query, missing);
    let given: BTreeMap<_, _> = query.iter().cloned().collect();
    let mut values = values(&parameters, &query);
    let of_query = |name: &str| given.get(name).map(String::as_str);
    let days = of_query("from")
        .zip(of_query("to"))
        .and_then(|(from, to)| Days::parse(from, to));
    // Programs can choose times instead of days, which have no time before.
    values.insert("compared".to_owned(), String::new());
    if let Some(days) = &days {
        values.insert("before_from".to_owned(), days.before_from.to_string());
        values.insert("before_to".to_owned(), days.before_to.to_string());
        values.insert("compared".to_owned(), days.compared());
    }
    reader.values = values;
    let is_search = query.iter().any(|(name, _)| name == "q");
    let main = async {
        match page.main {
            Some(path) if selects_all => reader.all(path).await,
            // The inventory knows no words.
            Some(_) if page.path == STOCK && is_search => reader.get(VARIANTS).await,
            Some(path) => reader.get(path).await,
            None if [PACKING_SLIPS, TRACKING].contains(&page.path) => reader.selected(&query).await,
            None => Ok((StatusCode::OK, Json::Null)),
        }
    };
    let parts = join_all(
        page.parts
            .iter()
            .filter(|part| !ABOUT_SELLERS.contains(part))
            .chain([&WORK])
            .chain(reader.staff.seller.as_ref().map(|_| &OWN_SELLER))
            .map(|(name, path)| async { (*name, reader.part(path).await) }),
    );
    let shop = async {
        let shop = reader.part("shop").await;
        let has_sellers = reader.staff.seller.is_some()
            || shop
                .as_ref()
                .is_some_and(|shop| shop["has_sellers"] == true);
        let mut requests = Vec::new();
        for part in page.parts {
            if has_sellers && ABOUT_SELLERS.contains(part) {
                let (name, path) = *part;
                requests.push(reader.part(path).map(move |answer| (name, answer)));
            }
        }
        (shop, has_sellers, join_all(requests).await)
    };
    let operations = async {
        match page.path {
            "/operations" => Some(services.operations.read(&context).await),
            _ => None,
        }
    };
    let (main, parts, (shop, has_sellers, about_sellers), business, operations) =
        tokio::join!(main, parts, shop, reader.part("business"), operations);
    // Without an answer, the page shows UTC, and says so where staff enter times.
    let zone: Zone = business
        .as_ref()
        .and_then(|business| business["zone"].as_str()?.parse().ok())
        .unwrap_or_default();
    let named = parts.iter().find(|(name, _)| *name == "named");
    let unstocked = named.and_then(|(_, named)| goods::unstocked(named.as_ref()?));
    let main = match (main, unstocked) {
        (Ok((StatusCode::NOT_FOUND, _)), Some(stock)) => Ok((StatusCode::OK, stock)),
        (main, _) => main,
    };
    let mut main = match main {
        Ok((status, main)) if status.is_success() => main,
        Ok((StatusCode::UNAUTHORIZED, _)) => return Redirect::to("/sign-in").into_response(),
        Ok((status, problem)) => return problem_page(status, &problem),
        Err(ProblemResponse(problem)) => {
            let status = StatusCode::from_u16(problem.status).unwrap_or(StatusCode::BAD_GATEWAY);
            return problem_page(status, &serde_json::to_value(problem).unwrap_or_default());
        }
    };
    let picking = match page.path {
        PACKING_SLIPS => reader.picking(&main).await,
        _ => None,
    };
    let mut parts: BTreeMap<_, _> = parts.into_iter().chain(about_sellers).collect();
    if [PRODUCT, PRODUCT_TABLE, STOCK].contains(&page.path) {
        parts.extend(reader.goods(page.path, &main).await);
    }
    if page.path == DELIVERIES {
        let skus = goods::skus(&main);
        parts.insert("goods", reader.of_skus("products/variants", &skus).await);
    }
    let buyers = match page.path {
        GUESTS => Some(main.clone()),
        _ => parts.remove("buyers").flatten(),
    };
    if let Some(buyers) = buyers {
        parts.insert("guests", reader.guests(buyers).await);
    }
    let known = |name: &str| parts.get(name).and_then(Option::as_ref);
    let is_rule = [NEW_DISCOUNT, DISCOUNT].contains(&page.path);
    let rules = is_rule
        .then(|| discount::rules(&main, known("categories"), known("tags"), known("newest")));
    if [DISCOUNTS, DISCOUNT].contains(&page.path) {
        let now = OffsetDateTime::now_utc();
        discount::describe(&mut main, known("categories"), now, &zone);
    }
    if let Some(to) = main["email"].as_str().or(main["phone_number"].as_str()) {
        parts.insert(
            "messages",
            reader
                .part(&format!(
                    "messages?to={}",
                    utf8_percent_encode(to, NON_ALPHANUMERIC)
                ))
                .await,
        );
    }
    let sales = parts
        .remove("sales")
        .flatten()
        .and_then(|rows| sales::compare(&rows, OffsetDateTime::now_utc(), &zone));
    let chart = days.filter(|_| page.path == SALES).and_then(|days| {
        let before = parts.remove("before").flatten().unwrap_or_default();
        let by = given.get("by").map_or("", String::as_str);
        chart::draw(&main, &before, &days, by, &zone)
    });
    let id = parameters
        .iter()
        .find(|(name, _)| *name == "id")
        .map(|(_, id)| id.to_owned());
    // The forms of a shop without sellers have no permissions for them.
    let mut grantable = reader.staff.all_permissions();
    grantable.retain(|permission| {
        has_sellers || ![Permission::Sellers, Permission::Payouts].contains(permission)
    });
    let content = context! {
        admin_url => &services.admin_url, report_year => period::report_year(OffsetDateTime::now_utc()),
        has_sellers, grantable => Serde(grantable),
        id, zone => zone.to_string(), staff => Serde(&*reader.staff), may => Serde(reader.staff.all_permissions()), path => page.path, own_path => uri.path(), main => Serde(main), shop => Serde(shop),
        selects_all, picking => Serde(picking), rules => Serde(rules),
        sales => Serde(sales), chart => Serde(chart), operations => Serde(operations), done => done.first().map(|(_, value)| value), undo => undo.iter().map(|(_, value)| value).collect::<Value>(), query => Serde(query), given => Serde(given),
        ..Value::from_pairs(parts.into_iter().map(|(name, part)| (name, Value::from(Serde(part)))))
    };
    view::for_seller(reader.staff.seller.as_ref(), || {
        view::in_zone(&zone, || render(page.template, content))
    })
}

/// Shows a page about selected orders. Many orders make a form that is too long for an address.
pub(crate) async fn show_selected(
    services: State<Arc<Services>>,
    context: Context,
    matched: MatchedPath,
    parameters: RawPathParams,
    uri: Uri,
    headers: HeaderMap,
    form: String,
) -> Response {
    if let Err(problem) = cookie::from_this_site(&headers) {
        return problem.into_response();
    }
    let query = RawQuery(Some(form));
    show(services, context, matched, parameters, query, uri, headers).await
}
