//! A shopper's orders. Guests see theirs with the link from the mail.
//!
//! The URL of a guest's page contains no proof, because people copy and share URLs. A
//! cookie has the proof instead.

use std::collections::BTreeMap;

use axum::{
    extract::{Path, Query, RawQuery, Request, State},
    response::{IntoResponse, Response},
};
use bytes::Bytes;
use http::{HeaderMap, HeaderValue, Method, StatusCode, header};
use minijinja::{context, value::Serde};
use orders_api::{
    CartChange, NO_SHIPPING, Order, OrderHistory, ReturnRequestBody, ReturnState, TrackedOrder,
    UnitsOf, paths,
};
use serde::{Deserialize, Serialize};
use serde_json::json;
use storefront_edge_gateway::cookies;
use storefront_edge_traffic::upstream::prefetch::{self, Call};
use storefront_service::Context;
use storefront_types::{CallContext, DEFAULT_PAGE_LIMIT, Problem, ProblemType, Quantity, Sku};
use time::{Duration, OffsetDateTime};
use uuid::Uuid;

use super::{
    cart_pages,
    credits::{AfterSale, WithRefunds, credits},
    receipt,
};
use crate::{
    Shop, account::imported_orders, analytics::Event, catalog::goods, forms, html,
    theme::texts::Text, view,
};

/// The browser forgets the proof after 30 days, like the session. The link in the mail still works.
const PROOF_MAX_AGE: Duration = Duration::days(30);

/// The query of an order's page after a checkout form that could no longer change the order.
pub(super) const TOO_LATE: &str = "too-late";

#[derive(Deserialize)]
pub(super) struct Older {
    cursor: Option<String>,
    /// The cursor of the imported orders, which follow all others.
    imported: Option<String>,
}

/// What a guest proves with the link from the mail. It replaces the session, and is empty in the
/// shopper's own browser.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
pub(super) struct Link {
    #[serde(default)]
    token: String,
    /// Needed for more than the state of the parcels.
    #[serde(default)]
    postal_code: String,
}

/// The page of an order for this browser, without the prefix of the language.
pub(super) fn page_of(headers: &HeaderMap, id: Uuid) -> String {
    match Link::from_cookie(headers, id).is_empty() {
        true => format!("/orders/{id}"),
        false => format!("/orders/{id}/track"),
    }
}

fn cookie_name(id: Uuid) -> String {
    format!("order-{}", id.simple())
}

impl Link {
    pub(super) fn new(token: String, postal_code: String) -> Self {
        Self { token, postal_code }
    }

    fn from_cookie(headers: &HeaderMap, id: Uuid) -> Self {
        cookies::get(headers, &cookie_name(id))
            .and_then(|text| serde_urlencoded::from_str(text).ok())
            .unwrap_or_default()
    }

    /// Makes the browser remember this proof.
    pub(super) fn remember(&self, mut response: Response, id: Uuid) -> Response {
        if let Ok(proof) = serde_urlencoded::to_string(self) {
            let cookie = cookies::build(cookie_name(id), proof, PROOF_MAX_AGE);
            cookies::set(response.headers_mut(), cookie);
        }
        response
    }

    /// Leads to the order's page.
    pub(super) fn show(&self, id: Uuid) -> Response {
        if self.is_empty() {
            html::see_other(&format!("/orders/{id}"))
        } else {
            self.remember(html::see_other(&format!("/orders/{id}/track")), id)
        }
    }

    /// The request to `orders` that reads the order with this proof.
    pub(super) fn target(&self, id: Uuid) -> String {
        match self.is_empty() {
            true => format!("{}/{id}", paths::ORDERS),
            false => paths::TRACK.replace("{id}", &id.to_string()) + &self.query(),
        }
    }

    fn without_postcode(&self) -> Self {
        Self::new(self.token.clone(), String::new())
    }

    /// The query of a request to `orders`.
    pub(super) fn query(&self) -> String {
        let pairs = [
            ("token", self.token.as_str()),
            ("postal_code", self.postal_code.trim()),
        ];
        let pairs: Vec<_> = pairs
            .into_iter()
            .filter(|(_, value)| !value.is_empty())
            .collect();
        if pairs.is_empty() {
            String::new()
        } else {
            format!("?{}", view::query(pairs))
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.token.is_empty()
    }
}

/// The part of a form that says whether the browser's cookie proves the order, or the session.
#[derive(Debug, Default, Deserialize)]
pub(super) struct Proof {
    /// Not empty on the page of a guest.
    #[serde(default)]
    link: String,
    /// A merchant's own form may send the proof itself.
    #[serde(flatten)]
    sent: Link,
}

impl Proof {
    /// Reads the fields of a form whose other fields have any name.
    pub(super) fn of(fields: &[(String, String)]) -> Self {
        let field = |name: &str| {
            let found = fields.iter().find(|(known, _)| known == name);
            found.map_or_else(String::new, |(_, value)| value.trim().to_owned())
        };
        Self {
            link: field("link"),
            sent: Link::new(field("token"), field("postal_code")),
        }
    }

    pub(super) fn find(self, headers: &HeaderMap, id: Uuid) -> Link {
        if self.sent.is_empty() && !self.link.is_empty() {
            Link::from_cookie(headers, id)
        } else {
            self.sent
        }
    }
}

pub(super) async fn orders(
    State(shop): State<Shop>,
    Context(context): Context,
    headers: HeaderMap,
    Query(older): Query<Older>,
) -> Response {
    let query = older
        .cursor
        .map(|cursor| format!("?cursor={}", view::encode(&cursor)))
        .unwrap_or_default();
    let path = format!("{}{query}", paths::ORDERS);
    let imported = async {
        if shop.sessions.is_guest(&headers) {
            return Ok(None);
        }
        let cursor = older.imported.clone();
        imported_orders::page(&shop, &context, &headers, DEFAULT_PAGE_LIMIT, cursor)
            .await
            .map(Some)
    };
    let (page, imported) = tokio::join!(
        forms::get::<OrderHistory>(&shop, &context, &path, &headers),
        imported
    );
    match page {
        Ok(mut page) => {
            if older.imported.is_some() {
                page.items.clear();
                page.next_cursor = None;
            }
            let is_incomplete = imported.is_err();
            let imported = imported.ok().flatten();
            let imported = imported.filter(|_| page.next_cursor.is_none());
            let first = page
                .items
                .iter()
                .filter_map(|order| order.lines.first())
                .map(|line| &line.sku);
            let goods = goods::look_up(&shop, &context, first).await;
            html::private(
                &shop,
                StatusCode::OK,
                "orders.html",
                context! { page => Serde(&page), goods => Serde(&goods), imported => Serde(&imported), is_incomplete },
            )
        }
        // This browser knows no orders.
        Err(problem) if problem.status == 401 => html::see_other("/track"),
        Err(problem) => html::problem(&shop, &problem),
    }
}

pub(super) async fn order(
    State(shop): State<Shop>,
    Context(context): Context,
    headers: HeaderMap,
    Path(id): Path<String>,
    RawQuery(query): RawQuery,
) -> Response {
    let Ok(id) = id.parse() else {
        return html::not_found(&shop);
    };
    let link = Link::default();
    let feedback = Feedback {
        sent_to: receipt::contact(&headers, id),
        is_just_bought: receipt::is_just_bought(&headers, id),
        is_too_late: query.as_deref() == Some(TOO_LATE),
        ..Feedback::default()
    };
    order_page(&shop, &context, &headers, id, (&link, feedback)).await
}

/// A shopper pays within this time. An older order may have a history that a checkout's answer lacks.
const MAX_NEW_AGE: Duration = Duration::minutes(15);

/// Lets the confirmation page show the answer of the checkout.
pub(super) fn prefetch_confirmation(order: &Order) {
    if order.status.is_new() && OffsetDateTime::now_utc() - order.placed_at < MAX_NEW_AGE {
        prefetch::keep(Call::get(Link::default().target(order.id.uuid())), order);
    }
}

/// The page loads again after these seconds while digital goods are on their way.
const SOON_S: HeaderValue = HeaderValue::from_static("2");

/// The answer of a checkout never has them. Nobody is interrupted while copying a bank account.
fn awaits_digital_goods(order: &Order, goods: &goods::Goods) -> bool {
    let may_be_digital = |sku: &Sku| goods.get(sku.as_str()).is_none_or(|good| !good.no_shipping);
    order.cost.shipping_method == NO_SHIPPING
        && order.lines.iter().any(|line| may_be_digital(&line.sku))
        && order.digital.is_empty()
        && (order.payment.as_ref()).is_none_or(|payment| payment.missing.amount() == 0)
        && order.status.is_new()
}

/// Shipped units that no return names yet. Who can withdraw from the contract needs no permission
/// to send them back.
fn returnable(order: &Order) -> BTreeMap<&Sku, u32> {
    let mut units: BTreeMap<&Sku, u32> = BTreeMap::new();
    let parcels = order.parcels.iter();
    // Nobody can send a file back.
    let sent = parcels.filter(|parcel| parcel.carrier != NO_SHIPPING);
    for line in sent.flat_map(|parcel| &parcel.lines) {
        *units.entry(&line.sku).or_default() += line.quantity.get();
    }
    let returns = order
        .returns
        .iter()
        .filter(|request| request.state != ReturnState::Declined);
    for line in returns.flat_map(|request| &request.lines) {
        units
            .entry(&line.sku)
            .and_modify(|left| *left = left.saturating_sub(line.quantity.get()));
    }
    let right = order.withdrawal.iter().flat_map(|right| &right.lines);
    for line in right {
        units.remove(&line.sku);
    }
    units.retain(|_, left| *left > 0);
    units
}

/// What the page says about the shopper's last step.
#[derive(Default)]
struct Feedback {
    /// Why the shop refused a form.
    note: Option<Text>,
    /// What the shopper typed into a refused request for a return.
    reason: String,
    /// Where the confirmation of a new order goes.
    sent_to: Option<String>,
    is_just_bought: bool,
    is_too_late: bool,
}

async fn show(
    shop: &Shop,
    context: &CallContext,
    (order, after_sale): (&Order, &AfterSale),
    link: &Link,
    feedback: Feedback,
) -> Response {
    let Feedback {
        note,
        reason,
        sent_to,
        is_just_bought,
        is_too_late,
    } = feedback;
    let goods = goods::look_up(shop, context, order.lines.iter().map(|line| &line.sku)).await;
    let status = if note.is_some() {
        StatusCode::CONFLICT
    } else {
        StatusCode::OK
    };
    let note = note.or(is_too_late.then_some(Text("order-too-late")));
    let purchase = Event::purchase(order, &|sku| goods::names(&goods, sku));
    let purchase = purchase.filter(|_| is_just_bought);
    let mut returnable = returnable(order);
    // The page says nothing about the window of an order that has nothing to return.
    let return_window = after_sale.return_window.filter(|_| !returnable.is_empty());
    if return_window.is_some_and(|window| !window.is_open) {
        returnable.clear();
    }
    let content = context! {
        analytics => Serde(purchase.as_slice()),
        order => Serde(order), goods => Serde(&goods), note => Serde(note), link => Serde(link), query => link.query(),
        returnable => Serde(returnable), credits => Serde(credits(order, &after_sale.refund_breakdowns)), reason, sent_to,
        store_credit => Serde(&after_sale.store_credit), return_window => Serde(return_window),
    };
    let mut page = match is_just_bought {
        true => html::confirmation(shop, status, "order.html", content),
        false => html::private(shop, status, "order.html", content),
    };
    let is_recent = OffsetDateTime::now_utc() - order.placed_at < receipt::JUST_BOUGHT;
    if (is_just_bought || is_recent) && awaits_digital_goods(order, &goods) {
        page.headers_mut().insert(header::REFRESH, SOON_S);
    }
    page
}

async fn order_page(
    shop: &Shop,
    context: &CallContext,
    headers: &HeaderMap,
    id: Uuid,
    (link, feedback): (&Link, Feedback),
) -> Response {
    if !link.is_empty() {
        return match look(shop, context, headers, id, link).await {
            Ok(seen) => seen.page(shop, context, id, link, feedback).await,
            Err(problem) => html::problem(shop, &problem),
        };
    }
    match forms::get::<WithRefunds<Order>>(shop, context, &link.target(id), headers).await {
        Ok(found) => {
            let order = (&found.answer, &found.after_sale);
            show(shop, context, order, link, feedback).await
        }
        Err(problem) => html::problem(shop, &problem),
    }
}

/// What a guest with a link may see.
struct Seen {
    tracked: WithRefunds<TrackedOrder>,
    /// Why this is not the whole order: the postcode is wrong, or too many were wrong.
    refused: Option<Problem>,
}

impl Seen {
    async fn page(
        self,
        shop: &Shop,
        context: &CallContext,
        id: Uuid,
        link: &Link,
        feedback: Feedback,
    ) -> Response {
        if let Some(order) = &self.tracked.answer.order {
            let order = (order, &self.tracked.after_sale);
            return show(shop, context, order, link, feedback).await;
        }
        let refused = self.refused.as_ref();
        let status = refused.map_or(StatusCode::OK, html::status_of);
        let has_guessed_often = status == StatusCode::TOO_MANY_REQUESTS;
        let wait = refused
            .filter(|_| has_guessed_often)
            .map(|problem| html::minutes_to_wait(problem).unwrap_or(1));
        let is_wrong = refused.is_some() && !has_guessed_often;
        let wrong: Vec<&str> = is_wrong.then_some("postal_code").into_iter().collect();
        let content = context! {
            id => id.to_string(), link => Serde(link), wrong, wait, tracked => Serde(&self.tracked.answer)
        };
        let page = html::private(shop, status, "track.html", content);
        match &self.refused {
            Some(problem) => html::with_wait(page, problem),
            None => page,
        }
    }
}

/// Asks `orders` for what the link opens.
async fn look(
    shop: &Shop,
    context: &CallContext,
    headers: &HeaderMap,
    id: Uuid,
    link: &Link,
) -> Result<Seen, Problem> {
    let read = async |link: &Link| {
        forms::get::<WithRefunds<TrackedOrder>>(shop, context, &link.target(id), headers).await
    };
    let refused = match read(link).await {
        Ok(tracked) => {
            return Ok(Seen {
                tracked,
                refused: None,
            });
        }
        Err(problem) => problem,
    };
    if link.postal_code.is_empty() || !matches!(refused.status, 403 | 429) {
        return Err(refused);
    }
    Ok(Seen {
        tracked: read(&link.without_postcode()).await?,
        refused: Some(refused),
    })
}

/// A guest opened the page without the proof.
fn needs_link(shop: &Shop) -> Response {
    html::private(shop, StatusCode::NOT_FOUND, "open-link.html", context! {})
}

/// Shows an order to a guest who has its link. The whole order also needs the postcode of the
/// delivery address.
pub(super) async fn track(
    State(shop): State<Shop>,
    Context(context): Context,
    Path(id): Path<String>,
    Query(mut sent): Query<Link>,
    headers: HeaderMap,
) -> Response {
    let Ok(id) = id.parse::<Uuid>() else {
        return html::not_found(&shop);
    };
    let known = Link::from_cookie(&headers, id);
    if !sent.is_empty() {
        // Who opens the mail again has entered the postcode before.
        if sent.postal_code.is_empty() && sent.token == known.token {
            sent = known;
        }
        return sent.show(id);
    }
    if known.is_empty() {
        return needs_link(&shop);
    }
    let seen = match look(&shop, &context, &headers, id, &known).await {
        Ok(seen) => seen,
        Err(problem) => return html::problem(&shop, &problem),
    };
    let is_wrong = seen
        .refused
        .as_ref()
        .is_some_and(|problem| problem.status == 403);
    let page = seen
        .page(&shop, &context, id, &known, Feedback::default())
        .await;
    if is_wrong {
        // Otherwise, each view of the page would be another wrong guess.
        return known.without_postcode().remember(page, id);
    }
    page
}

/// Checks the postcode that a guest enters.
pub(super) async fn enter_postcode(
    State(shop): State<Shop>,
    Context(context): Context,
    Path(id): Path<String>,
    request: Request,
) -> Response {
    let Ok(id) = id.parse::<Uuid>() else {
        return html::not_found(&shop);
    };
    let (headers, mut link) = match forms::read::<Link>(request).await {
        Ok(read) => read,
        Err(problem) => return html::problem(&shop, &problem),
    };
    if link.is_empty() {
        link.token = Link::from_cookie(&headers, id).token;
    }
    if link.is_empty() {
        return needs_link(&shop);
    }
    // The next page shows the order, or only its parcels if the postcode is wrong.
    prefetch::after_next_call(
        [&link, &link.without_postcode()].map(|link| Call::get(link.target(id))),
    );
    match look(&shop, &context, &headers, id, &link).await {
        Ok(Seen { refused: None, .. }) => link.show(id),
        Ok(seen) => {
            seen.page(&shop, &context, id, &link, Feedback::default())
                .await
        }
        Err(problem) => html::problem(&shop, &problem),
    }
}

#[derive(Default, Deserialize)]
pub(super) struct Invoice {
    #[serde(default)]
    format: String,
}

/// The invoice of a guest's order, to print. The API has the same page, but its URL contains
/// the proof.
pub(super) async fn invoice(
    State(shop): State<Shop>,
    Context(context): Context,
    Path(id): Path<String>,
    Query(Invoice { format }): Query<Invoice>,
    headers: HeaderMap,
) -> Response {
    let Ok(id) = id.parse::<Uuid>() else {
        return html::not_found(&shop);
    };
    let link = Link::from_cookie(&headers, id);
    if link.is_empty() {
        return needs_link(&shop);
    }
    let path = paths::INVOICE.replace("{id}", &id.to_string());
    let format = if format == "pdf" { "&format=pdf" } else { "" };
    let path = format!("{path}{}{format}", link.query());
    let answer = shop
        .ask_orders(&context, (Method::GET, &path), &headers, Bytes::new())
        .await;
    match answer {
        Ok(answer) if answer.status.is_success() => answer.into_response(),
        Ok(answer) => html::problem(&shop, &forms::problem_of(&answer)),
        Err(problem) => html::problem(&shop, &problem),
    }
}

/// Sends a command about an order, and shows the order again.
async fn command(
    shop: &Shop,
    context: &CallContext,
    headers: &HeaderMap,
    (id, link): (Uuid, &Link),
    (path, body): (&str, &impl Serialize),
    refused: Feedback,
) -> Response {
    let path = format!("{}{}", path.replace("{id}", &id.to_string()), link.query());
    prefetch::after_next_call([Call::get(link.target(id))]);
    match forms::post(shop, context, &path, headers, body).await {
        Ok(answer) if answer.status.is_success() => link.show(id),
        Ok(answer)
            if matches!(
                answer.status,
                StatusCode::CONFLICT | StatusCode::BAD_REQUEST
            ) =>
        {
            order_page(shop, context, headers, id, (link, refused)).await
        }
        Ok(answer) => html::problem(shop, &forms::problem_of(&answer)),
        Err(problem) => html::problem(shop, &problem),
    }
}

/// Cancels what was not shipped yet.
pub(super) async fn cancel(
    State(shop): State<Shop>,
    Context(context): Context,
    Path(id): Path<String>,
    request: Request,
) -> Response {
    let Ok(id) = id.parse::<Uuid>() else {
        return html::not_found(&shop);
    };
    let (headers, proof) = match forms::read::<Proof>(request).await {
        Ok(read) => read,
        Err(problem) => return html::problem(&shop, &problem),
    };
    let link = proof.find(&headers, id);
    command(
        &shop,
        &context,
        &headers,
        (id, &link),
        (paths::CANCEL, &json!({})),
        Feedback {
            note: Some(Text("order-not-canceled")),
            ..Feedback::default()
        },
    )
    .await
}

#[derive(Deserialize)]
struct AgainForm {
    order: Uuid,
    #[serde(flatten)]
    proof: Proof,
}

pub(super) async fn add_again(
    State(shop): State<Shop>,
    Context(context): Context,
    request: Request,
) -> Response {
    refill(&shop, &context, request)
        .await
        .unwrap_or_else(|problem| html::problem(&shop, &problem))
}

/// Reads the whole order with the session, or as a guest.
pub(super) async fn read_order(
    shop: &Shop,
    context: &CallContext,
    headers: &HeaderMap,
    order: Uuid,
    link: &Link,
) -> Result<Order, Problem> {
    let path = link.target(order);
    if link.is_empty() {
        return forms::get(shop, context, &path, headers).await;
    }
    let tracked: TrackedOrder = forms::get(shop, context, &path, headers).await?;
    tracked
        .order
        .ok_or_else(|| Problem::new(ProblemType::NotFound))
}

/// Adds only the units of the order that the cart lacks, so a shopper can send the form twice.
async fn refill(shop: &Shop, context: &CallContext, request: Request) -> Result<Response, Problem> {
    let (headers, form) = forms::read::<AgainForm>(request).await?;
    let link = form.proof.find(&headers, form.order);
    let order = read_order(shop, context, &headers, form.order, &link).await?;
    let mut cart = cart_pages::read(shop, context, &headers).await?;
    let mut feedback = cart_pages::Feedback::default();
    for line in order.lines {
        let sku = line.sku;
        let title = line.title;
        let from = line.unit_price;
        let in_cart = cart
            .lines
            .iter()
            .find(|line| line.sku == sku)
            .map_or(0, |line| line.quantity);
        if in_cart < line.quantity {
            let body = json!({"sku": sku, "quantity": line.quantity - in_cart, "currency": from.currency()});
            let answer = forms::post(shop, context, paths::CART_ADD, &headers, &body).await?;
            match forms::parse(&answer) {
                Ok(changed) => cart = changed,
                Err(problem) => match cart_pages::why_not(&problem) {
                    Some(why) => feedback.not_added.push((why, title.clone())),
                    None => return Err(problem),
                },
            }
        }
        let price = cart
            .lines
            .iter()
            .find(|line| line.sku == sku)
            .map(|line| line.unit_price);
        if let Some(to) = price.filter(|to| *to != from && to.currency() == from.currency()) {
            feedback.changes.push(CartChange::PriceChanged {
                sku,
                title,
                from,
                to,
            });
        }
    }
    if feedback.changes.is_empty() && feedback.not_added.is_empty() {
        return Ok(cart_pages::with_count(
            html::see_other("/cart"),
            cart_pages::units(&cart),
        ));
    }
    Ok(cart_pages::cart_page(shop, context, &headers, feedback).await)
}

/// The fields of a form for units have this name, followed by the SKU.
pub(super) const UNITS: &str = "units.";

pub(super) async fn request_return(
    State(shop): State<Shop>,
    Context(context): Context,
    Path(id): Path<String>,
    request: Request,
) -> Response {
    let Ok(id) = id.parse::<Uuid>() else {
        return html::not_found(&shop);
    };
    let (headers, fields) = match forms::read::<Vec<(String, String)>>(request).await {
        Ok(read) => read,
        Err(problem) => return html::problem(&shop, &problem),
    };
    let field = |name: &str| {
        fields
            .iter()
            .find(|(known, _)| known == name)
            .map(|(_, value)| value.trim().to_owned())
    };
    let link = Proof::of(&fields).find(&headers, id);
    let units = |(name, value): &(String, String)| {
        let sku = Sku::parse(name.strip_prefix(UNITS)?).ok()?;
        Some(UnitsOf {
            sku,
            quantity: Quantity::new(value.trim().parse().ok()?).ok()?,
        })
    };
    let lines: Vec<UnitsOf> = fields.iter().filter_map(units).collect();
    let body = ReturnRequestBody {
        lines,
        reason: field("reason").filter(|reason| !reason.is_empty()),
    };
    command(
        &shop,
        &context,
        &headers,
        (id, &link),
        (paths::RETURNS, &body),
        Feedback {
            note: Some(Text("return-refused")),
            reason: field("reason").unwrap_or_default(),
            ..Feedback::default()
        },
    )
    .await
}
