//! `/pay/SECRET` fills the checkout with a draft of staff. Like other links, it changes nothing, and
//! shows a form that sends itself.

use axum::{
    extract::{Path, Request, State},
    response::Response,
};
use http::{HeaderMap, StatusCode};
use minijinja::{context, value::Serde};
use orders_api::{Contact, DraftRefusal, OpenPaymentLink, OpenedPaymentLink, paths};
use serde::Deserialize;
use storefront_service::Context;
use storefront_types::{CallContext, Problem};
use uuid::Uuid;

use super::cart_pages;
use crate::{
    Shop, autosave,
    billing_form::BillingForm,
    catalog::goods,
    forms::{self, CheckoutForm},
    html,
    theme::texts::Text,
};

pub(super) const OPEN: &str = "/cart/pay";

const TEMPLATE: &str = "payment-link.html";

const ENDED: Text = Text("payment-link-ended");

#[derive(Deserialize)]
struct LinkForm {
    secret: Uuid,
    #[serde(default)]
    replaces_cart: bool,
}

/// Why `orders` does not sell a draft, if that is the problem.
pub(super) fn why_refused(problem: &Problem) -> Option<Text> {
    let reason = problem.members.get("reason")?.as_str()?;
    Some(match DraftRefusal::parse(reason)? {
        DraftRefusal::Used => Text("payment-link-used"),
        DraftRefusal::Taken => Text("payment-link-taken"),
        DraftRefusal::Changed => Text("payment-link-changed"),
        DraftRefusal::OtherItems => Text("payment-link-other-items"),
        DraftRefusal::OtherAddress => Text("payment-link-other-address"),
        _ => ENDED,
    })
}

fn notice(shop: &Shop, status: StatusCode, why: Text) -> Response {
    html::private(shop, status, TEMPLATE, context! { why => why.0 })
}

pub(super) async fn form(State(shop): State<Shop>, Path(secret): Path<String>) -> Response {
    match Uuid::parse_str(&secret) {
        Ok(_) => html::private(&shop, StatusCode::OK, TEMPLATE, context! { secret }),
        Err(_) => notice(&shop, StatusCode::NOT_FOUND, Text("link-damaged")),
    }
}

pub(super) async fn open(
    State(shop): State<Shop>,
    Context(context): Context,
    request: Request,
) -> Response {
    let opened = match forms::read::<LinkForm>(request).await {
        Ok((headers, form)) => fill(&shop, &context, &headers, form).await,
        Err(problem) => return html::problem(&shop, &problem),
    };
    opened.unwrap_or_else(|problem| {
        let why = why_refused(&problem).or(match problem.status {
            400 => Some(Text("payment-link-not-sold")),
            404 => Some(ENDED),
            _ => None,
        });
        match why {
            Some(why) => notice(&shop, html::status_of(&problem), why),
            None => html::problem(&shop, &problem),
        }
    })
}

async fn fill(
    shop: &Shop,
    context: &CallContext,
    headers: &HeaderMap,
    form: LinkForm,
) -> Result<Response, Problem> {
    let link = OpenPaymentLink::new(form.secret, form.replaces_cart);
    let answer = forms::post(shop, context, paths::OPEN_PAYMENT_LINK, headers, &link).await?;
    let opened: OpenedPaymentLink = answer.read()?;
    let cart = &opened.cart;
    if !opened.is_filled {
        let goods = goods::look_up(shop, context, cart.lines.iter().map(|line| &line.sku)).await;
        let content =
            context! { secret => Serde(form.secret), ..cart_pages::content(cart, &goods) };
        return Ok(html::private(shop, StatusCode::CONFLICT, TEMPLATE, content));
    }
    metrics::counter!("edge_links_opened_total", "kind" => "pay").increment(1);
    let response = cart_pages::with_count(html::see_other("/checkout"), cart_pages::units(cart));
    Ok(autosave::keep(response, headers, &prefilled(opened)))
}

fn prefilled(opened: OpenedPaymentLink) -> CheckoutForm {
    let mut form = CheckoutForm {
        contact: match opened.contact {
            Some(Contact::Email(text) | Contact::PhoneNumber(text)) => text,
            None => String::new(),
        },
        billing: opened.billing.map(BillingForm::from).unwrap_or_default(),
        shipping_method: opened.shipping_method.unwrap_or_default(),
        ..CheckoutForm::default()
    };
    form.fill(opened.delivery_address);
    form
}
