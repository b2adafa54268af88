//! Checkouts.

use std::{sync::Arc, time::Duration};

use axum::{extract::State, response::Response};
use http::{HeaderMap, StatusCode, header};
use orders_api::{CheckoutQuote, CheckoutRequest, Contact, NextAction, Order};
use serde_json::json;
use storefront_service::{Context, ProblemResponse, StrictJson, invalid, private};
use storefront_types::{Country, IdempotencyKey, Problem, ProblemType};
use texts::{Email, PhoneNumber, code};
use time::format_description::well_known::Rfc3339;

use crate::{
    cart::{CartLine, Owner, Shortage, TooMuchHeld},
    checkout::{Bought, NotBought, Service},
    database::RunningCheckout,
    state::{Shop, client, unavailable},
};

/// The `Idempotency-Key` of a request, if it has one.
pub(super) fn idempotency_key(
    headers: &HeaderMap,
) -> Result<Option<IdempotencyKey>, ProblemResponse> {
    let Some(value) = headers.get("idempotency-key") else {
        return Ok(None);
    };
    let is_one = headers.get_all("idempotency-key").iter().count() == 1;
    let key = value
        .to_str()
        .ok()
        .filter(|_| is_one)
        .and_then(|text| text.parse().ok());
    key.map(Some).ok_or_else(|| {
        let detail = "send one key of 1 to 144 visible ASCII characters without '/'";
        Problem::new(ProblemType::InvalidIdempotencyKey)
            .detail(detail)
            .invalid_param("Idempotency-Key", detail)
            .into()
    })
}

/// The `Idempotency-Key` of a command that would have another effect if it were repeated.
pub(super) fn required_key(headers: &HeaderMap) -> Result<IdempotencyKey, ProblemResponse> {
    idempotency_key(headers)?.ok_or_else(|| {
        let detail =
            "send a fresh UUID as Idempotency-Key, and the same one when you repeat the command";
        Problem::new(ProblemType::MissingIdempotencyKey)
            .detail(detail)
            .into()
    })
}

/// Buys a cart, at most once. `cart_id`, `quote_id` or `Idempotency-Key` names the cart, and a
/// repeated request returns the same order.
///
/// `201`: PostgreSQL has the order. `202`: the shop has accepted the order and records it later.
/// `402` with `next_action`: the shopper must confirm the payment; afterwards, repeat the same
/// request.
#[utoipa::path(post, tag = "checkout_routes", path = orders_api::paths::CHECKOUT, request_body = CheckoutRequest,
    params(("Idempotency-Key" = inline(Option<IdempotencyKey>), Header)),
    responses((status = 201, body = Order), (status = 202, body = Order), (status = 400, body = Problem), (status = 401, body = Problem),
        (status = 402, body = Problem), (status = 409, body = Problem), (status = 422, body = Problem), (status = 429, body = Problem),
        (status = 503, body = Problem), (status = 504, body = Problem)))]
pub(super) async fn checkout(
    State(shop): State<Arc<Shop>>,
    Context(context): Context,
    headers: HeaderMap,
    StrictJson(body): StrictJson<CheckoutRequest>,
) -> Result<Response, ProblemResponse> {
    let key = idempotency_key(&headers)?;
    let body = checked(body)?;
    let claims = shop.sessions.needed(&headers)?;
    let owner = Owner::from(&*claims);
    let mut checkouts = shop.checkouts.with_context(context).for_shopper(&claims);
    checkouts.services.network = client(&headers);
    checkouts.language = language(&headers);
    let _running = RunningCheckout::begin();
    // The state of a checkout is large, and each wrapper would hold a copy.
    let mut result = Box::pin(checkouts.run(&owner, key, body)).await;
    if let Ok(Bought::Placed(order) | Bought::Accepted(order)) = &mut result {
        order.link = shop.links.link(order.id);
    }
    metrics::counter!("orders_checkouts_total", "outcome" => outcome(&result)).increment(1);
    respond(result)
}

/// Longest tag of a language (RFC 5646, section 4.4.1).
const MAX_LANGUAGE_BYTES: usize = 35;

/// The first language in `Accept-Language`. The pages of the shop send their own.
fn language(headers: &HeaderMap) -> Option<Arc<str>> {
    let wanted = headers.get(header::ACCEPT_LANGUAGE)?.to_str().ok()?;
    let first = wanted.split([',', ';']).next()?.trim();
    let is_tag = first.starts_with(|c: char| c.is_ascii_alphabetic())
        && first
            .bytes()
            .all(|b| b.is_ascii_alphanumeric() || b == b'-');
    (is_tag && first.len() <= MAX_LANGUAGE_BYTES).then(|| first.into())
}

/// Longest id of a payment method. Stripe's ids have less than 40 bytes.
const MAX_METHOD_BYTES: usize = 64;

/// Brings a contact into its normal form. A phone number without its country code belongs to
/// `country`. An error has the name of the field and the reason.
fn parse_contact(
    contact: Contact,
    country: Option<Country>,
) -> Result<Contact, (&'static str, &'static str)> {
    match contact {
        Contact::Email(text) => Email::parse(&text)
            .map(|email| Contact::Email(email.as_str().to_owned()))
            .map_err(|reason| ("contact.email", reason)),
        Contact::PhoneNumber(text) => PhoneNumber::parse(&text, country)
            .map(|number| Contact::PhoneNumber(number.as_str().to_owned()))
            .map_err(|reason| ("contact.phone_number", reason)),
    }
}

/// Checks a contact alone.
pub(super) fn checked_contact(
    contact: Contact,
    country: Option<Country>,
) -> Result<Contact, ProblemResponse> {
    parse_contact(contact, country).map_err(|(field, reason)| invalid(field, reason))
}

/// Cleans and checks all fields, so that one response names all mistakes.
pub(super) fn checked(mut request: CheckoutRequest) -> Result<CheckoutRequest, ProblemResponse> {
    let mut problem = Problem::new(ProblemType::InvalidRequest);
    let country = code::fold(&request.delivery_address.country).parse().ok();
    match request.delivery_address.clone().checked() {
        Ok(address) => request.delivery_address = address,
        Err(mistakes) => {
            for (field, reason) in mistakes {
                problem = problem.invalid_param(format!("delivery_address.{field}"), reason);
            }
        }
    }
    let given = request.contact.take();
    match given.map(|given| parse_contact(given, country)).transpose() {
        Ok(contact) => request.contact = contact,
        Err((field, reason)) => problem = problem.invalid_param(field, reason),
    }
    let is_plain = |id: &str| {
        id.bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || byte == b'_' || byte == b'-')
    };
    if let Some(method) = &request.payment_method
        && (method.is_empty() || method.len() > MAX_METHOD_BYTES || !is_plain(method))
    {
        problem = problem.invalid_param(
            "payment_method",
            "the payment provider's id of a card, such as pm_card_visa",
        );
    }
    if request
        .quote_id
        .as_ref()
        .is_some_and(|id| id.is_empty() || id.len() > MAX_METHOD_BYTES || !is_plain(id))
    {
        problem = problem.invalid_param("quote_id", "the `quote_id` of a quote");
    }
    if problem.invalid_params.is_empty() {
        Ok(request)
    } else {
        Err(problem.into())
    }
}

fn outcome(result: &Result<Bought, NotBought>) -> &'static str {
    let reason = match result {
        Ok(Bought::Placed(_)) => return "placed",
        Ok(Bought::Accepted(_)) => return "accepted",
        Err(reason) => reason,
    };
    match reason {
        NotBought::Refused(_)
        | NotBought::NotSold(_)
        | NotBought::OverLimit(_)
        | NotBought::TooMuchHeld(_) => "refused",
        NotBought::PriceChanged { .. } => "price_changed",
        NotBought::Declined(_) => "declined",
        NotBought::GivenUp | NotBought::CartMoved | NotBought::PaidTooLate => "given_up",
        NotBought::ActionNeeded(_) | NotBought::PaymentPending => "payment_pending",
        NotBought::Unnamed
        | NotBought::KeyReused
        | NotBought::EmptyCart
        | NotBought::TooLarge
        | NotBought::MixedCurrencies
        | NotBought::NotDelivered
        | NotBought::NotDeliveredBy(_)
        | NotBought::NotPayable => "invalid",
        NotBought::Unavailable(_) => "unavailable",
        NotBought::Busy(_) => "busy",
        NotBought::Unknown => "unknown",
    }
}

fn refused(lines: &[Shortage], detail: impl Into<String>) -> Problem {
    Problem::new(ProblemType::InsufficientStock)
        .detail(detail)
        .lines(lines.iter().map(|line| json!(line)).collect())
}

/// `held_by` is `shopper` or `network`, and `free_at` says when the units are free again.
fn too_much_held(held: &TooMuchHeld) -> Problem {
    let TooMuchHeld {
        lines,
        free_at,
        is_network,
    } = held;
    let free_at = free_at.and_then(|at| at.replace_nanosecond(0).ok()?.format(&Rfc3339).ok());
    let detail = match (&free_at, is_network) {
        (Some(at), false) => format!(
            "nothing was bought, because another order of this shopper is not paid yet; pay or cancel it, order fewer units, or wait until {at}"
        ),
        (Some(at), true) => format!(
            "nothing was bought, because other orders from this network are not paid yet; pay or cancel them, order fewer units, or wait until {at}"
        ),
        (None, _) => "nothing was bought, because several earlier orders of these products were not paid; order fewer units".to_owned(),
    };
    let holder = if *is_network { "network" } else { "shopper" };
    refused(lines, detail)
        .member("held_by", holder)
        .member("free_at", free_at)
}

/// Has the new quote, and the lines whose prices changed.
fn price_changed(lines: &[CartLine], quote: &CheckoutQuote, used_up: &[String]) -> Problem {
    let detail = match used_up {
        [] => "nothing was bought; show the shopper the new price, and check out again with its `quote_id`".to_owned(),
        names => format!("nothing was bought, because {} is used up; show the shopper the new price", names.join(", ")),
    };
    let changed = lines.iter().filter_map(
        |CartLine {
             sku,
             quantity,
             unit_price,
             old_price,
             ..
         }| {
            let from = (*old_price)?;
            Some(json!({"sku": sku, "quantity": quantity, "from": from, "to": unit_price}))
        },
    );
    Problem::new(ProblemType::PriceChanged)
        .detail(detail)
        .lines(changed.collect())
        .member("quote", quote)
}

pub(super) fn respond(result: Result<Bought, NotBought>) -> Result<Response, ProblemResponse> {
    match result {
        Ok(Bought::Placed(order)) => Ok(private(StatusCode::CREATED, &order)),
        Ok(Bought::Accepted(order)) => Ok(private(StatusCode::ACCEPTED, &order)),
        Err(reason) => Err(not_bought(reason)),
    }
}

/// Says why nothing was bought, and what the client can do.
pub(super) fn not_bought(reason: NotBought) -> ProblemResponse {
    let problem = |kind: ProblemType, detail: &str| Problem::new(kind).detail(detail);
    match reason {
        NotBought::Refused(lines) | NotBought::NotSold(lines) => refused(
            &lines,
            "nothing was bought; lower the quantities of these lines or remove them, and check out again with a new key",
        )
        .into(),
        NotBought::OverLimit(lines) => refused(
            &lines,
            "nothing was bought, because the shop sells fewer units of these products in one order; lower the quantities",
        )
        .into(),
        NotBought::TooMuchHeld(held) => too_much_held(&held).into(),
        NotBought::Declined(reason) => {
            let advice = match reason.as_str() {
                "amount_too_small" => "add something to the cart, or choose another way to pay",
                "amount_too_large" => "divide the cart, or choose another way to pay",
                _ => "try another card with a new key",
            };
            let detail = format!(
                "the provider declined the payment ({reason}), and nothing was bought; {advice}"
            );
            problem(ProblemType::PaymentDeclined, &detail)
                .member("reason", json!(reason))
                .into()
        }
        NotBought::ActionNeeded(url) => {
            let detail = "the shopper must confirm the payment on this page; afterwards, repeat the same request";
            problem(ProblemType::PaymentActionRequired, detail)
                .member("next_action", json!(NextAction::Redirect { url }))
                .into()
        }
        NotBought::PriceChanged {
            lines,
            quote,
            used_up,
        } => price_changed(&lines, &quote, &used_up).into(),
        NotBought::NotDelivered => {
            let reason = "no shipping method, or not the chosen one, delivers this cart to this address; choose another one";
            invalid("delivery_address", reason)
        }
        NotBought::NotDeliveredBy(parts) => {
            let names: Vec<&str> = parts.iter().filter_map(|part| part.name.as_deref()).collect();
            let reason = format!(
                "no shipping method of {} delivers these goods to this address; remove them, or choose another address",
                names.join(", ")
            );
            let problem = invalid("delivery_address", &reason).0;
            problem.member("parts", &parts).into()
        }
        NotBought::NotPayable => {
            let reason = "the shop does not offer this way to pay for this delivery; choose another one, or another delivery";
            invalid("way_to_pay", reason)
        }
        NotBought::MixedCurrencies => problem(
            ProblemType::MixedCurrencies,
            "buy the lines of each currency separately",
        )
        .into(),
        NotBought::TooLarge => invalid(
            "cart",
            "the cart is too large for one order; remove some lines",
        ),
        NotBought::EmptyCart => {
            problem(ProblemType::EmptyCart, "add something to the cart first").into()
        }
        NotBought::Unnamed => {
            let detail = "send cart_id, quote_id or the header Idempotency-Key, so that a repeated request buys nothing twice";
            problem(ProblemType::MissingIdempotencyKey, detail).into()
        }
        NotBought::KeyReused => problem(
            ProblemType::IdempotencyKeyReused,
            "this key belongs to another cart; send a new key",
        )
        .into(),
        NotBought::GivenUp => {
            let detail = "this cart was not bought, and the shopper has changed it since; show the current cart, and check out with a new key";
            problem(ProblemType::CheckoutGivenUp, detail).into()
        }
        NotBought::PaidTooLate => {
            let detail = "the payment took too long, so the shop gave the money back; check out again with a new key";
            problem(ProblemType::CheckoutGivenUp, detail).into()
        }
        NotBought::CartMoved => problem(
            ProblemType::CheckoutGivenUp,
            "a sign-in changed the cart; show it, and check out again",
        )
        .into(),
        NotBought::PaymentPending => problem(
            ProblemType::UnknownOutcome,
            "the provider has not decided about the payment; repeat the same request",
        )
        .into(),
        NotBought::Unavailable(Service::Catalog) => {
            unavailable("the shop does not know its prices now; nothing was bought, try again")
        }
        NotBought::Unavailable(Service::Inventory) => {
            unavailable("the inventory has no leader now; repeat the same request")
        }
        NotBought::Unavailable(Service::Payments) => {
            unavailable("the payment provider does not answer; repeat the same request")
        }
        NotBought::Unavailable(Service::Database) => {
            unavailable("the shop cannot read the cart now; repeat the same request")
        }
        NotBought::Busy(wait) => {
            let detail = "the payment provider takes no more payments at this moment; the shop holds the units, so repeat the same request";
            // Clients wait for whole seconds.
            let wait = Duration::from_secs(wait.as_secs() + 1);
            problem(ProblemType::TooManyRequests, detail)
                .retry_after(wait)
                .into()
        }
        NotBought::Unknown => problem(
            ProblemType::UnknownOutcome,
            "the order may exist; repeat the same request to find out",
        )
        .into(),
    }
}
