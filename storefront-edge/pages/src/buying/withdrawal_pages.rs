//! Shoppers withdraw from the contract: they say it, confirm it, and get a message about it
//! (Directive 2011/83/EU, article 11a).

use std::collections::BTreeMap;

use axum::{
    extract::{Path, Query, Request, State},
    response::Response,
};
use bytes::Bytes;
use http::{HeaderMap, HeaderValue, Method, StatusCode};
use minijinja::{context, value::Serde};
use orders_api::{Contact, FindOrderRequest, FoundOrder, Order, UnitsOf, WithdrawalRequest, paths};
use serde::{Deserialize, Serialize};
use storefront_edge_gateway::sign_in::json_headers;
use storefront_edge_traffic::upstream::prefetch::{self, Call};
use storefront_service::Context;
use storefront_types::{CallContext, Problem, Quantity, Sku};
use texts::is_email;
use uuid::Uuid;

use super::order_pages::{Link, Proof, UNITS, read_order};
use crate::{Shop, catalog::goods, forms, html, theme::texts::Text};

fn contact(typed: &str) -> Contact {
    let typed = typed.trim().to_owned();
    match is_email(&typed) {
        true => Contact::Email(typed),
        false => Contact::PhoneNumber(typed),
    }
}

/// What a guest types to find an order without its link.
#[derive(Debug, Default, Deserialize, Serialize)]
pub(super) struct FindForm {
    #[serde(default)]
    number: String,
    #[serde(default)]
    contact: String,
    #[serde(default)]
    postal_code: String,
}

fn find_page(shop: &Shop, form: &FindForm, problem: Option<&Problem>) -> Response {
    let status = problem.map_or(StatusCode::OK, html::status_of);
    let wait = problem.and_then(html::minutes_to_wait);
    let wrong = problem.map(forms::wrong_fields).unwrap_or_default();
    let is_unknown = status == StatusCode::NOT_FOUND;
    let content = context! { form => Serde(form), wrong, wait, is_unknown };
    let page = html::private(shop, status, "find_order.html", content);
    match problem {
        Some(problem) => html::with_wait(page, problem),
        None => page,
    }
}

/// The way for everybody: from the list of orders, or with what the message about the order says.
pub(super) async fn start(State(shop): State<Shop>) -> Response {
    find_page(&shop, &FindForm::default(), None)
}

pub(super) async fn find(
    State(shop): State<Shop>,
    Context(context): Context,
    request: Request,
) -> Response {
    let (headers, form) = match forms::read::<FindForm>(request).await {
        Ok(read) => read,
        Err(problem) => return html::problem(&shop, &problem),
    };
    let known = FindOrderRequest {
        number: form.number.trim().to_owned(),
        contact: Some(contact(&form.contact)),
        postal_code: form.postal_code.trim().to_owned(),
    };
    let answer = forms::post(&shop, &context, paths::FIND_ORDER, &headers, &known).await;
    match answer.and_then(|answer| forms::parse::<FoundOrder>(&answer)) {
        Ok(found) => {
            let id = found.id.uuid();
            let link = Link::new(found.token.unwrap_or_default(), form.postal_code);
            prefetch::keep(Call::get(link.target(id)), &found.tracked);
            link.remember(html::see_other(&address(id, &link)), id)
        }
        Err(problem) if matches!(problem.status, 400 | 404 | 429) => {
            find_page(&shop, &form, Some(&problem))
        }
        Err(problem) => html::problem(&shop, &problem),
    }
}

/// The page that confirms the withdrawal. With `link=1`, the browser's cookie proves the order.
fn address(id: Uuid, link: &Link) -> String {
    let proof = if link.is_empty() { "" } else { "?link=1" };
    format!("/orders/{id}/withdrawal{proof}")
}

/// What the shopper typed.
#[derive(Debug, Serialize)]
struct Typed {
    /// The same one if the shopper sends the page again.
    key: String,
    name: String,
    contact: String,
    /// By SKU.
    units: BTreeMap<String, String>,
}

impl Typed {
    /// All goods, for the recipient of the order.
    fn new(order: &Order) -> Self {
        let lines = order.withdrawal.iter().flat_map(|right| &right.lines);
        let units = |line: &UnitsOf| (line.sku.to_string(), line.quantity.get().to_string());
        Self {
            key: Uuid::now_v7().to_string(),
            name: order.delivery_address.name.clone(),
            contact: String::new(),
            units: lines.map(units).collect(),
        }
    }

    fn of(fields: &[(String, String)]) -> Self {
        let field = |name: &str| {
            let found = fields.iter().find(|(known, _)| known == name);
            found.map_or_else(String::new, |(_, value)| value.trim().to_owned())
        };
        let units = fields.iter().filter_map(|(name, value)| {
            Some((name.strip_prefix(UNITS)?.to_owned(), value.clone()))
        });
        Self {
            key: field("key"),
            name: field("name"),
            contact: field("contact"),
            units: units.collect(),
        }
    }

    fn request(&self) -> WithdrawalRequest {
        let units = |(sku, value): (&String, &String)| {
            Some(UnitsOf {
                sku: Sku::parse(sku).ok()?,
                quantity: Quantity::new(value.trim().parse().ok()?).ok()?,
            })
        };
        WithdrawalRequest {
            lines: self.units.iter().filter_map(units).collect(),
            name: self.name.clone(),
            contact: Some(contact(&self.contact)),
        }
    }
}

async fn page(
    shop: &Shop,
    context: &CallContext,
    order: &Order,
    link: &Link,
    typed: &Typed,
    problem: Option<&Problem>,
) -> Response {
    let goods = goods::look_up(shop, context, order.lines.iter().map(|line| &line.sku)).await;
    let wrong = problem.map(forms::wrong_fields).unwrap_or_default();
    let note = problem
        .filter(|_| !wrong.iter().any(|name| name == "name" || name == "contact"))
        .map(|_| Text("withdraw-refused"));
    let status = problem.map_or(StatusCode::OK, html::status_of);
    let content = context! {
        order => Serde(order), goods => Serde(&goods), form => Serde(typed), wrong, note => Serde(note),
        has_link => !link.is_empty(),
    };
    html::private(shop, status, "withdrawal.html", content)
}

pub(super) async fn form(
    State(shop): State<Shop>,
    Context(context): Context,
    headers: HeaderMap,
    Path(id): Path<String>,
    Query(proof): Query<Proof>,
) -> Response {
    let Ok(id) = id.parse::<Uuid>() else {
        return html::not_found(&shop);
    };
    let link = proof.find(&headers, id);
    match read_order(&shop, &context, &headers, id, &link).await {
        Ok(order) => {
            let typed = Typed::new(&order);
            page(&shop, &context, &order, &link, &typed, None).await
        }
        // The browser forgot the link, or lacks the postcode. That page asks for it.
        Err(problem) if !link.is_empty() && matches!(problem.status, 400 | 403 | 404) => {
            html::see_other(&format!("/orders/{id}/track"))
        }
        Err(problem) => html::problem(&shop, &problem),
    }
}

pub(super) async fn confirm(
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
    let link = Proof::of(&fields).find(&headers, id);
    let typed = Typed::of(&fields);
    let problem = match withdraw(&shop, &context, &headers, (id, &link), &typed).await {
        Ok(()) => return link.show(id),
        Err(problem) => problem,
    };
    if !matches!(problem.status, 400 | 409 | 422) {
        return html::problem(&shop, &problem);
    }
    match read_order(&shop, &context, &headers, id, &link).await {
        Ok(order) => page(&shop, &context, &order, &link, &typed, Some(&problem)).await,
        Err(problem) => html::problem(&shop, &problem),
    }
}

async fn withdraw(
    shop: &Shop,
    context: &CallContext,
    headers: &HeaderMap,
    (id, link): (Uuid, &Link),
    typed: &Typed,
) -> Result<(), Problem> {
    let path = paths::WITHDRAWALS.replace("{id}", &id.to_string());
    let path = format!("{path}{}", link.query());
    let mut headers = json_headers(headers);
    headers.extend(
        HeaderValue::try_from(&typed.key)
            .ok()
            .map(|key| (forms::IDEMPOTENCY_KEY, key)),
    );
    let body = Bytes::from(serde_json::to_vec(&typed.request()).unwrap_or_default());
    prefetch::after_next_call([Call::get(link.target(id))]);
    let answer = shop
        .ask_orders(context, (Method::POST, &path), &headers, body)
        .await?;
    match answer.status.is_success() {
        true => Ok(()),
        false => Err(forms::problem_of(&answer)),
    }
}
