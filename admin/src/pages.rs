//! The pages of the dashboard. Each page reads admin APIs and renders a template.
//!
//! A page has no rules of its own: a service leaves out what the colleague may not see, and refuses
//! what they may not do.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, LazyLock},
    time::Duration,
};

use accounts_api::StaffToken;
use axum::{
    extract::{MatchedPath, Path, Query, RawPathParams, RawQuery, State},
    response::{Html, IntoResponse, Redirect, Response},
};
use bytes::Bytes;
use futures_util::{FutureExt, future::join_all};
use http::{HeaderMap, Method, StatusCode, Uri, header};
use minijinja::{Environment, Value, context, value::Serde};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Deserialize;
use serde_json::Value as Json;
use storefront_service::{Context, ProblemResponse, invalid};
use storefront_token::Permission;
use storefront_types::CallContext;
use texts::zone::Zone;
use time::{OffsetDateTime, format_description::well_known::Rfc3339};

use crate::{
    chart, cookie, discount,
    forward::{Call, HAS_SELLERS, Services},
    goods,
    period::{self, Days},
    picking::{self, Place},
    refusal, sales, session, view,
    words::{self, t},
};

/// Longest wait for the secondary parts of a page. Afterwards, the page shows a link that loads
/// them.
const PATIENCE: Duration = Duration::from_millis(1_500);

/// Orders, or parts of a long list of SKUs, that a page reads at the same time.
const AT_ONCE: usize = 8;

/// Staff can work on this many orders at once. `orders` accepts no more, and a page with them has
/// about 1 MB.
const MAX_SELECTED: usize = 1_000;

/// Scripts and styles come from files, so that text in a page never runs as a script.
const POLICY: &str = "default-src 'none'; script-src 'self'; connect-src 'self'; style-src 'self'; img-src 'self' https: data:; form-action 'self'; base-uri 'none'; frame-ancestors 'none'";

pub(crate) struct Page {
    pub(crate) path: &'static str,
    template: &'static str,
    /// Without this request, the page shows only its problem.
    main: Option<&'static str>,
    /// Names and paths of further requests, which run at the same time.
    parts: &'static [(&'static str, &'static str)],
}

const fn page(
    path: &'static str,
    template: &'static str,
    main: Option<&'static str>,
    parts: &'static [(&'static str, &'static str)],
) -> Page {
    Page {
        path,
        template,
        main,
        parts,
    }
}

/// The query or a form names the orders.
pub(crate) const PACKING_SLIPS: &str = "/orders/packing-slips";

/// A table for the tracking numbers of selected orders.
pub(crate) const TRACKING: &str = "/orders/tracking";

/// With `select=all`, the list has all orders that fit, and selects them.
const ORDERS: &str = "/orders";

/// Pages that show a period. Without a choice, they show the last one.
const ACCOUNTING: &str = "/accounting";
const SALES: &str = "/sales";
const BALANCE: &str = "/balances/{id}";

/// Pages that show the stock of SKUs.
const PRODUCT: &str = "/products/{id}";
const PRODUCT_TABLE: &str = "/products/table";
const STOCK: &str = "/stock";
const SKU: &str = "/stock/{sku}";
const DELIVERIES: &str = "/deliveries";

/// Pages with people who ordered without an account.
const CUSTOMERS: &str = "/customers";
const GUESTS: &str = "/customers/guests";

/// `accounts` finds this many customers at once.
const MAX_CUSTOMERS: usize = 50;

/// Pages that say what discounts do, and that edit one.
const DISCOUNTS: &str = "/discounts";
const NEW_DISCOUNT: &str = "/discounts/new";
const DISCOUNT: &str = "/discounts/{id}";

const STAFF: (&str, &str) = ("colleagues", "staff");
const SELLERS: (&str, &str) = ("sellers", "sellers");
const LATE_PARTS: (&str, &str) = ("late", "late-parts");
/// A shop without sellers sends none of these requests.
const ABOUT_SELLERS: [(&str, &str); 2] = [SELLERS, LATE_PARTS];
/// The record of the seller who has signed in. Each of its pages shows the name.
const OWN_SELLER: (&str, &str) = ("own_record", "sellers?limit=1");
const MARKETS: (&str, &str) = ("markets", "markets?limit=200");
const CATEGORIES: (&str, &str) = ("categories", "categories");
/// Its answer has the locations of the whole stock.
const KNOWN: (&str, &str) = ("known", "stock?limit=1");
/// Variants with the names and pictures of their products.
const VARIANTS: &str = "products/variants?{query}";
const TAGS: (&str, &str) = ("tags", "products/tags");
/// Products that a discount can choose from a list.
const NEWEST: (&str, &str) = ("newest", "products/variants?limit=100");
const UNDELIVERED: (&str, &str) = ("undelivered", "messages?undelivered=true");
/// The orders that will be shipped, cancelled or refunded in a moment.
const BUSY: (&str, &str) = ("busy", "waiting-orders");
/// What the colleague can still stop, or has to know. Every page shows it.
const WORK: (&str, &str) = ("own_work", "order-batches");

pub(crate) const ALL: &[Page] = &[
    page(
        "/",
        "home.html",
        None,
        &[
            ("tasks", "tasks"),
            ("sales", "sales?from={last_week}&to={now}&by=hour"),
            ("latest", "orders?sort=-placed_at&limit=6"),
            ("reviews", "reviews?state=pending&limit=100"),
            ("webhooks", "webhooks"),
            ("newest", "products?limit=1"),
            SELLERS,
            LATE_PARTS,
            BUSY,
            UNDELIVERED,
        ],
    ),
    page(
        "/search",
        "results.html",
        None,
        &[
            ("orders", "orders?q={q}&sort=-placed_at&limit=10"),
            ("products", "products?q={q}&limit=10"),
            ("customers", "customers?q={q}&limit=10"),
        ],
    ),
    page(
        ORDERS,
        "orders.html",
        Some("orders?{query}"),
        &[("tasks", "tasks"), ("views", "views?page=orders"), BUSY],
    ),
    page(
        "/orders/new",
        "order_new.html",
        None,
        &[
            MARKETS,
            ("methods", "shipping?limit=200"),
            ("newest", "products/variants?state=published&limit=50"),
        ],
    ),
    page(
        "/orders/{id}",
        "order.html",
        Some("orders/{id}"),
        &[
            STAFF,
            ("messages", "messages?order_id={id}"),
            (
                "next",
                "orders?status=paid&status=allocated&status=partly_shipped&status=placed&sort=placed_at&limit=50&after={id}",
            ),
            ("order_work", "order-batches?order={id}"),
            ("discounts", "discounts?limit=200"),
            BUSY,
        ],
    ),
    page(PACKING_SLIPS, "packing_slips.html", None, &[]),
    page(TRACKING, "tracking.html", None, &[]),
    page(
        "/orders/batches/{id}",
        "order_batch.html",
        Some("order-batches/{id}"),
        &[],
    ),
    page(
        "/payments",
        "payments.html",
        Some("payments?state=failed"),
        &[("awaited", "awaited-payments?limit=200")],
    ),
    page(
        "/products",
        "products.html",
        Some("products?{query}"),
        &[SELLERS],
    ),
    page(
        "/products/new",
        "product_new.html",
        None,
        &[MARKETS, CATEGORIES, KNOWN],
    ),
    page(
        PRODUCT_TABLE,
        "product_table.html",
        Some(VARIANTS),
        &[KNOWN],
    ),
    page(
        "/products/import",
        "import.html",
        Some("products/import"),
        &[
            STAFF,
            ("places", "stock?limit=200"),
            ("pictures", "products/import/pictures"),
        ],
    ),
    page(
        PRODUCT,
        "product.html",
        Some("products/{id}"),
        &[
            STAFF,
            MARKETS,
            CATEGORIES,
            KNOWN,
            SELLERS,
            ("changes", "audit?object=product:{id}&limit=10"),
        ],
    ),
    page("/categories", "categories.html", Some("categories"), &[]),
    page(
        STOCK,
        "stocks.html",
        Some("stock?{query}"),
        &[
            KNOWN,
            ("held", "held-stock"),
            ("limits", "order-limits?limit=1"),
        ],
    ),
    page(
        SKU,
        "stock.html",
        Some("stock/{sku}"),
        &[
            STAFF,
            KNOWN,
            ("history", "stock/{sku}/history?{query}"),
            ("named", "products/variants?sku={sku}"),
            ("limits", "order-limits?limit=200"),
            ("digital", "stock/{sku}/digital"),
            ("deliveries", "deliveries?sku={sku}"),
        ],
    ),
    page(
        DELIVERIES,
        "deliveries.html",
        Some("deliveries?{query}"),
        &[KNOWN],
    ),
    page(
        "/deliveries/{id}",
        "delivery.html",
        Some("deliveries/{id}"),
        &[KNOWN],
    ),
    page("/reviews", "reviews.html", Some("reviews?{query}"), &[]),
    page(
        DISCOUNTS,
        "discounts.html",
        Some("discounts?{query}"),
        &[CATEGORIES],
    ),
    page(
        NEW_DISCOUNT,
        "discount.html",
        None,
        &[MARKETS, CATEGORIES, TAGS, NEWEST],
    ),
    page(
        DISCOUNT,
        "discount.html",
        Some("discounts/{id}"),
        &[
            MARKETS,
            CATEGORIES,
            TAGS,
            NEWEST,
            ("checked", "discounts/{id}?warnings=true"),
        ],
    ),
    page(
        "/gift-cards",
        "gift_cards.html",
        Some("gift-cards?{query}"),
        &[MARKETS],
    ),
    page(
        "/gift-cards/{id}",
        "gift_card.html",
        Some("gift-cards/{id}"),
        &[STAFF],
    ),
    page(
        CUSTOMERS,
        "customers.html",
        Some("customers?{query}"),
        &[("buyers", "buyers?q={q}")],
    ),
    page(GUESTS, "guests.html", Some("buyers?{query}"), &[]),
    page(
        "/customers/{id}",
        "customer.html",
        Some("customers/{id}"),
        &[STAFF],
    ),
    page(
        ACCOUNTING,
        "accounting.html",
        Some("accounting?month={month}"),
        &[],
    ),
    page(
        SALES,
        "sales.html",
        Some("sales?from={from}&to={to}&by={by}"),
        &[
            ("before", "sales?from={before_from}&to={before_to}&by={by}"),
            (
                "products",
                "sales/products?from={from}&to={to}&limit=20{compared}",
            ),
            (
                "countries",
                "sales/countries?from={from}&to={to}&limit=20{compared}",
            ),
            ("visits", "sales/visits?from={from}&to={to}"),
        ],
    ),
    page(
        "/sellers",
        "sellers.html",
        Some("sellers"),
        &[("demands", "seller-rules")],
    ),
    page(
        "/sellers/{id}",
        "seller.html",
        Some("sellers/{id}"),
        &[STAFF, ("people", "staff?seller={id}")],
    ),
    page(
        "/payouts",
        "payouts.html",
        Some("balances?{query}"),
        &[
            SELLERS,
            ("terms", "seller-terms"),
            ("files", "bank-files?limit=12"),
            ("payouts", "payouts?limit=12"),
        ],
    ),
    page(
        "/payouts/all",
        "payout_list.html",
        Some("payouts?{query}"),
        &[SELLERS],
    ),
    page(
        BALANCE,
        "balance.html",
        Some("balances/{id}"),
        &[
            ("statement", "balances/{id}/statements/{month}"),
            ("bookings", "bookings?seller={id}&limit=50&{query}"),
            ("payouts", "payouts?seller={id}&limit=6"),
            ("terms", "seller-terms/{id}"),
        ],
    ),
    page(
        "/bookings",
        "bookings.html",
        Some("bookings?limit=200&{query}"),
        &[SELLERS],
    ),
    page("/messages", "undelivered.html", Some(UNDELIVERED.1), &[]),
    page("/operations", "operations.html", Some("status"), &[]),
    page("/settings", "shop.html", Some("shop"), &[]),
    page("/settings/business", "business.html", Some("business"), &[]),
    page(
        "/settings/assistants",
        "assistants.html",
        Some("assistants"),
        &[],
    ),
    page(
        "/settings/markets",
        "markets.html",
        Some("markets?limit=200"),
        &[],
    ),
    page("/settings/markets/new", "market.html", None, &[]),
    page(
        "/settings/markets/{id}",
        "market.html",
        Some("markets/{id}"),
        &[],
    ),
    page(
        "/settings/taxes",
        "taxes.html",
        Some("taxes?limit=200"),
        &[],
    ),
    page("/settings/taxes/new", "tax.html", None, &[]),
    page("/settings/taxes/{id}", "tax.html", Some("taxes/{id}"), &[]),
    page(
        "/settings/shipping",
        "methods.html",
        Some("shipping?limit=200"),
        &[],
    ),
    page("/settings/shipping/new", "method.html", None, &[]),
    page(
        "/settings/shipping/{id}",
        "method.html",
        Some("shipping/{id}"),
        &[],
    ),
    page(
        "/settings/messages",
        "message_texts.html",
        Some("templates"),
        &[],
    ),
    page("/settings/webhooks", "webhooks.html", Some("webhooks"), &[]),
    page("/settings/webhooks/new", "webhook.html", None, &[]),
    page(
        "/settings/webhooks/{id}",
        "webhook.html",
        Some("webhooks/{id}"),
        &[("log", "webhooks/{id}/deliveries")],
    ),
    page(
        "/settings/staff",
        "staff.html",
        Some("staff"),
        &[("keys", "api-keys"), ("roles", "roles")],
    ),
    page("/settings/staff/roles", "roles.html", Some("roles"), &[]),
    page(
        "/settings/staff/sign-ins",
        "sign_ins.html",
        Some("sign-ins?{query}"),
        &[],
    ),
    page(
        "/settings/staff/{id}",
        "colleague.html",
        Some("staff/{id}/sessions"),
        &[STAFF, ("keys", "api-keys")],
    ),
    page(
        "/settings/search",
        "search.html",
        Some("synonyms/en"),
        &[("german", "synonyms/de")],
    ),
    page(
        "/settings/changes",
        "changes.html",
        Some("audit?{query}"),
        &[
            STAFF,
            ("products", "catalog:audit?limit=50"),
            ("access", "accounts:audit?limit=50"),
            ("texts", "notifications:audit?limit=50"),
        ],
    ),
];

static TEMPLATES: LazyLock<Environment<'static>> = LazyLock::new(|| {
    let mut pages = view::environment();
    for (name, text) in TEXTS {
        if let Err(error) = pages.add_template(name, text) {
            tracing::error!(%error, name, "a template has a mistake");
        }
    }
    pages
});

macro_rules! templates {
    ($($name:literal,)*) => {
        const TEXTS: &[(&str, &str)] = &[$(($name, include_str!(concat!("../templates/", $name))),)*];
    };
}

templates! {
    "accounting.html", "assistants.html", "base.html", "business.html", "categories.html", "changes.html", "colleague.html", "contract_texts.html", "customer.html",
    "customers.html", "discount.html", "discounts.html", "gift_card.html", "gift_cards.html", "goods.html", "guests.html", "home.html", "home_blocks.html",
    "deliveries.html", "delivery.html", "incoming.html",
    "import.html", "macros.html", "market.html", "markets.html", "message_texts.html", "messages.html", "method.html", "methods.html",
    "operations.html", "order.html", "order_batch.html", "order_new.html", "order_parts.html", "orders.html", "packing_slips.html", "payments.html", "plain.html",
    "problem.html", "product.html", "product_new.html", "product_table.html", "products.html", "refused.html", "results.html", "reviews.html",
    "roles.html", "sales.html", "search.html", "secret.html", "settings.html", "shop.html", "sign_in.html", "sign_ins.html", "staff.html",
    "balance.html", "bookings.html", "ledger_parts.html", "payout_list.html", "payouts.html", "sign_up.html",
    "seller.html", "seller_parts.html", "sellers.html",
    "stock.html", "stocks.html", "tax.html", "taxes.html", "tracking.html", "undelivered.html", "waiting.html", "webhook.html", "webhooks.html",
}

pub(crate) fn render(name: &str, content: Value) -> Response {
    let text = TEMPLATES
        .get_template(name)
        .and_then(|template| template.render(content));
    match text {
        Ok(text) => {
            let headers = [
                (header::CONTENT_SECURITY_POLICY, POLICY),
                (header::CACHE_CONTROL, "private, no-store"),
                // The address of an invitation contains its secret.
                (header::REFERRER_POLICY, "no-referrer"),
                (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
            ];
            (headers, Html(text)).into_response()
        }
        Err(error) => {
            tracing::error!(%error, name, "a page cannot be rendered");
            StatusCode::INTERNAL_SERVER_ERROR.into_response()
        }
    }
}

/// Shows an e-mail as the customer gets it.
pub(crate) fn email(html: &str) -> Response {
    let policy = "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'";
    (
        [
            (header::CONTENT_SECURITY_POLICY, policy),
            (header::CACHE_CONTROL, "private, no-store"),
        ],
        Html(html.to_owned()),
    )
        .into_response()
}

/// Says what happened and what to do.
pub(crate) fn problem_page(status: StatusCode, problem: &Json) -> Response {
    let problem = refusal::explained(None, problem.clone());
    let page = render("problem.html", context! { problem => Serde(problem) });
    (status, page).into_response()
}

/// Fills in the values of a path, such as `orders/{id}`.
fn filled(path: &str, values: &BTreeMap<String, String>) -> String {
    values.iter().fold(path.to_owned(), |path, (name, value)| {
        path.replace(&format!("{{{name}}}"), value)
    })
}

pub(crate) struct Reader<'a> {
    pub(crate) services: &'a Services,
    pub(crate) context: &'a CallContext,
    pub(crate) staff: Arc<StaffToken>,
    pub(crate) values: BTreeMap<String, String>,
}

impl Reader<'_> {
    /// Reads an admin API. A name before the path, such as `catalog:`, chooses this service instead
    /// of the owner of the path.
    pub(crate) async fn get(&self, path: &str) -> Result<(StatusCode, Json), ProblemResponse> {
        let Services {
            accounts,
            catalog,
            notifications,
            ..
        } = self.services;
        let named = [
            ("accounts:", accounts),
            ("catalog:", catalog),
            ("notifications:", notifications),
        ];
        let chosen = named
            .into_iter()
            .find_map(|(name, service)| Some((service, path.strip_prefix(name)?)));
        let path = format!(
            "/admin/v1/{}",
            filled(chosen.map_or(path, |(_, path)| path), &self.values)
        );
        let service = chosen.map_or_else(|| self.services.owner_of(&path), |(service, _)| service);
        let token = Some(self.staff.token.clone());
        let call = Call {
            method: Method::GET,
            path: &path,
            headers: HeaderMap::new(),
            body: Bytes::new(),
            token,
        };
        let answer = self.services.ask(service, self.context, &call).await?;
        let mut body: Json = serde_json::from_slice(&answer.body).unwrap_or_default();
        // Some objects have their version only in the `ETag`, and a form needs it.
        let version = answer
            .headers
            .get(header::ETAG)
            .and_then(|etag| etag.to_str().ok()?.trim_matches('"').parse::<i64>().ok());
        if let (Json::Object(fields), Some(version)) = (&mut body, version) {
            fields.insert("version".to_owned(), version.into());
            if answer.headers.contains_key(HAS_SELLERS) {
                fields.insert("has_sellers".to_owned(), true.into());
            }
        }
        Ok((answer.status, body))
    }

    /// Reads the pages of a list, up to [`MAX_SELECTED`] objects. `next_cursor` says whether more
    /// fit.
    async fn all(&self, path: &str) -> Result<(StatusCode, Json), ProblemResponse> {
        let mut items = Vec::new();
        let mut cursor = String::new();
        loop {
            let (status, mut page) = self.get(&format!("{path}&limit=200{cursor}")).await?;
            if !status.is_success() {
                return Ok((status, page));
            }
            if let Some(found) = page.get_mut("items").and_then(Json::as_array_mut) {
                items.append(found);
            }
            let next = page["next_cursor"].as_str().map(str::to_owned);
            match next {
                Some(next) if items.len() < MAX_SELECTED => cursor = format!("&cursor={next}"),
                _ => {
                    if let Json::Object(fields) = &mut page {
                        fields.insert("items".to_owned(), Json::Array(items));
                    }
                    return Ok((status, page));
                }
            }
        }
    }

    /// Reads the orders that staff selected in the list. Fails if it cannot read one of them,
    /// because staff may not notice a missing slip.
    async fn selected(
        &self,
        query: &[(String, String)],
    ) -> Result<(StatusCode, Json), ProblemResponse> {
        let ids = query.iter().filter(|(name, _)| name.starts_with("items"));
        let paths: Vec<_> = ids
            .map(|(_, id)| format!("orders/{}", utf8_percent_encode(id, NON_ALPHANUMERIC)))
            .collect();
        if paths.len() > MAX_SELECTED {
            return Err(invalid(
                "items",
                &t!("refused-too-many-orders", most = MAX_SELECTED),
            ));
        }
        let mut orders = Vec::new();
        for paths in paths.chunks(AT_ONCE) {
            for answer in join_all(paths.iter().map(|path| self.get(path))).await {
                match answer? {
                    (status, order) if status.is_success() => orders.push(order),
                    refused => return Ok(refused),
                }
            }
        }
        Ok((StatusCode::OK, Json::Array(orders)))
    }

    /// Returns an order's number, and what it still needs from the stock.
    async fn needs(&self, order: &Json) -> Option<(String, Json)> {
        let order = &order["order"];
        let path = format!("orders/{}/places", order["id"].as_str()?);
        let (status, lines) = self.get(&path).await.ok()?;
        let number = order["number"].as_str()?.to_owned();
        status.is_success().then_some((number, lines))
    }

    /// Returns what to fetch for several orders. `None` if a part is not known now, because a list
    /// that lacks goods is worse than none.
    async fn picking(&self, orders: &Json) -> Option<Vec<Place>> {
        let orders = orders.as_array().filter(|orders| orders.len() > 1)?;
        let mut needed = Vec::new();
        for orders in orders.chunks(AT_ONCE) {
            for needs in join_all(orders.iter().map(|order| self.needs(order))).await {
                needed.push(needs?);
            }
        }
        Some(picking::list(&needed))
    }

    /// `None`: the colleague may not see the part, or its service does not answer in time.
    pub(crate) async fn part(&self, path: &str) -> Option<Json> {
        let answer = tokio::time::timeout(PATIENCE, self.get(path))
            .await
            .ok()?
            .ok()?;
        Some(answer.1).filter(|_| answer.0.is_success())
    }

    /// The time zone of the shop, or UTC if `orders` does not answer.
    pub(crate) async fn zone(&self) -> Zone {
        let business = self.part("business").await;
        let zone = business.and_then(|business| business["zone"].as_str()?.parse().ok());
        zone.unwrap_or_default()
    }

    /// The time on the clocks of the shop, whose day can be another one than that of UTC.
    async fn now(&self) -> OffsetDateTime {
        self.zone().await.local(OffsetDateTime::now_utc())
    }

    /// Reads what a list has about the SKUs. `None` if a part is missing, because its SKUs would
    /// look like new ones.
    async fn of_skus(&self, list: &str, skus: &[&str]) -> Option<Json> {
        let paths: Vec<String> = goods::queries(skus)
            .iter()
            .map(|query| format!("{list}?{query}"))
            .collect();
        let mut items = Vec::new();
        for paths in paths.chunks(AT_ONCE) {
            for found in join_all(paths.iter().map(|path| self.part(path))).await {
                items.extend_from_slice(found?["items"].as_array()?);
            }
        }
        Some(goods::by_sku(&items))
    }

    /// Keeps the buyers who have no account. `None` if `accounts` does not say who has one.
    async fn guests(&self, mut buyers: Json) -> Option<Json> {
        let people = buyers["items"].as_array()?;
        let ids: BTreeSet<&str> = people
            .iter()
            .filter_map(|buyer| buyer["shopper_id"].as_str())
            .collect();
        let ids: Vec<String> = ids.into_iter().map(|id| format!("&id={id}")).collect();
        let paths: Vec<String> = ids
            .chunks(MAX_CUSTOMERS)
            .map(|ids| format!("customers?limit={MAX_CUSTOMERS}{}", ids.concat()))
            .collect();
        let mut accounts = BTreeSet::new();
        for found in join_all(paths.iter().map(|path| self.part(path))).await {
            let found = found?;
            let known = found["items"].as_array()?;
            let known = known.iter().filter_map(|account| account["id"].as_str());
            accounts.extend(known.map(str::to_owned));
        }
        let is_guest = |buyer: &Json| {
            let id = buyer["shopper_id"].as_str();
            id.is_some_and(|id| !accounts.contains(id))
        };
        buyers["items"].as_array_mut()?.retain(is_guest);
        Some(buyers)
    }

    /// Reads the names of the SKUs on a page, and their stock. The main request has one of them.
    async fn goods(&self, page: &str, main: &Json) -> [(&'static str, Option<Json>); 2] {
        let skus = goods::skus(main);
        let items = main["items"].as_array().map_or(&[][..], Vec::as_slice);
        let own = Some(goods::by_sku(items));
        // Only the list of the inventory has locations.
        let is_stock = page == STOCK && !items.iter().any(|item| item["product_id"].is_string());
        let (names, stock) = match is_stock {
            true => (self.of_skus("products/variants", &skus).await, own),
            false => (own, self.of_skus("stock", &skus).await),
        };
        [("goods", names), ("stock", stock)]
    }
}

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

/// The report of a drill. `chaos` has written it as a page without scripts.
pub(crate) async fn drill(
    State(services): State<Arc<Services>>,
    Context(context): Context,
    Path(name): Path<String>,
    headers: HeaderMap,
) -> Response {
    match session::staff(&services, &context, &headers).await {
        Ok(staff) if staff.seller.is_none() => {}
        Ok(_) => return StatusCode::NOT_FOUND.into_response(),
        Err(response) => return response,
    }
    let policy = "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'";
    match services.operations.report(&name).await {
        Some(report) => ([(header::CONTENT_SECURITY_POLICY, policy)], Html(report)).into_response(),
        None => StatusCode::NOT_FOUND.into_response(),
    }
}

/// The picture of a product. Every shopper can see it, so it needs no session.
pub(crate) async fn picture(
    State(services): State<Arc<Services>>,
    Context(context): Context,
    Path(name): Path<String>,
) -> Response {
    let path = format!(
        "/images/{}",
        utf8_percent_encode(&name, NON_ALPHANUMERIC)
            .to_string()
            .replace("%2E", ".")
            .replace("%2D", "-")
    );
    let call = Call {
        method: Method::GET,
        path: &path,
        headers: HeaderMap::new(),
        body: Bytes::new(),
        token: None,
    };
    services
        .ask(&services.catalog, &context, &call)
        .await
        .into_response()
}

pub(crate) async fn sign_in() -> Response {
    render("sign_in.html", context! { secret => "" })
}

#[derive(Deserialize)]
pub(crate) struct Invitation {
    secret: String,
}

pub(crate) async fn invitation(Query(Invitation { secret }): Query<Invitation>) -> Response {
    render("sign_in.html", context! { secret })
}

pub(crate) async fn asset(Path(name): Path<String>) -> Response {
    let texts;
    let (kind, text) = match name.as_str() {
        "texts.js" => {
            texts = words::script();
            ("text/javascript; charset=utf-8", texts.as_str())
        }
        "admin.css" => (
            "text/css; charset=utf-8",
            include_str!("../assets/admin.css"),
        ),
        "admin.js" => (
            "text/javascript; charset=utf-8",
            include_str!("../assets/admin.js"),
        ),
        "product.js" => (
            "text/javascript; charset=utf-8",
            include_str!("../assets/product.js"),
        ),
        "discount.js" => (
            "text/javascript; charset=utf-8",
            include_str!("../assets/discount.js"),
        ),
        "skus.js" => (
            "text/javascript; charset=utf-8",
            include_str!("../assets/skus.js"),
        ),
        "passkey.js" => (
            "text/javascript; charset=utf-8",
            include_str!("../assets/passkey.js"),
        ),
        _ => return StatusCode::NOT_FOUND.into_response(),
    };
    (
        [
            (header::CONTENT_TYPE, kind),
            (header::CACHE_CONTROL, "no-cache"),
        ],
        text.to_owned(),
    )
        .into_response()
}
