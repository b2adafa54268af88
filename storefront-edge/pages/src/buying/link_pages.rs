//! Links that fill a cart: `/buy/LAMP:2` names the goods, and `/continue/ID` what an assistant has
//! prepared.
//!
//! Previews of chats and scanners of mails open links too. So a link changes nothing, and shows a
//! form that sends itself.

use axum::{
    extract::{Path, RawQuery, Request, State},
    response::Response,
};
use catalog_api::named_sku;
use http::{HeaderMap, StatusCode};
use minijinja::{context, value::Serde};
use orders_api::{CartFate, FillRequest, Filled, paths};
use serde::{Deserialize, Serialize};
use storefront_edge_gateway::drafts::{ATTEMPTS, Drafts};
use storefront_service::Context;
use storefront_types::{CallContext, Problem, ProblemType, Sku};
use time::OffsetDateTime;
use ucp::{Handed, Kind, Session, link};

use super::cart_pages::{self, Feedback};
use crate::{
    Shop, autosave,
    catalog::goods,
    forms::{self, CheckoutForm},
    html,
    theme::texts::Text,
};

pub(super) const FILL: &str = "/cart/fill";

/// Either `items` or `id`.
#[derive(Debug, Default, Deserialize, Serialize)]
#[serde(default)]
struct FillForm {
    #[serde(skip_serializing_if = "String::is_empty")]
    items: String,
    /// Of a discount.
    #[serde(skip_serializing_if = "String::is_empty")]
    code: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    via: String,
    /// `/checkout` skips the page of the cart.
    #[serde(skip_serializing_if = "String::is_empty")]
    continue_to: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    id: String,
    /// The shopper wants the same goods, although another browser has the checkout.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    is_copy: bool,
}

impl FillForm {
    /// Mail programs and advertisers add their own parameters, which change nothing.
    fn of_query(query: Option<&str>) -> Self {
        let pairs: Vec<(String, String)> =
            serde_urlencoded::from_str(query.unwrap_or_default()).unwrap_or_default();
        let mut form = Self::default();
        for (name, value) in pairs {
            match name.trim_start_matches('/') {
                "items" => form.items = value,
                "code" | "discount" | "discounts/codes/0" => form.code = value,
                "via" => form.via = value,
                "continue_to" if value == "/checkout" => form.continue_to = value,
                _ => {}
            }
        }
        form
    }
}

/// A page that says why a link fills no cart.
fn notice(shop: &Shop, status: StatusCode, why: Text, form: Option<&FillForm>) -> Response {
    let content = context! { why => why.0, form => Serde(form) };
    html::private(shop, status, "fill.html", content)
}

fn damaged(shop: &Shop) -> Response {
    notice(shop, StatusCode::NOT_FOUND, Text("link-damaged"), None)
}

fn sends_itself(shop: &Shop, form: &FillForm) -> Response {
    let content = context! { form => Serde(form) };
    html::private(shop, StatusCode::OK, "fill.html", content)
}

/// The protocol demands a redirect, which also leaves the parameters of others behind.
pub(super) async fn buy(Path(items): Path<String>, RawQuery(query): RawQuery) -> Response {
    let form = FillForm {
        items,
        ..FillForm::of_query(query.as_deref())
    };
    let query = serde_urlencoded::to_string(&form).unwrap_or_default();
    html::see_other(&format!("{FILL}?{query}"))
}

pub(super) async fn form(State(shop): State<Shop>, RawQuery(query): RawQuery) -> Response {
    let form = FillForm::of_query(query.as_deref());
    match link::read(&form.items) {
        Some(_) => sends_itself(&shop, &form),
        None if link::read_verbatim(&form.items).is_some() => sends_itself(&shop, &form),
        None if form.items.is_empty() => html::see_other("/cart"),
        None => damaged(&shop),
    }
}

pub(super) async fn go_on(State(shop): State<Shop>, Path(id): Path<String>) -> Response {
    if shop.assistants.ids.read(&id).is_none() {
        return damaged(&shop);
    }
    let form = FillForm {
        id,
        ..FillForm::default()
    };
    sends_itself(&shop, &form)
}

pub(super) async fn fill(
    State(shop): State<Shop>,
    Context(context): Context,
    request: Request,
) -> Response {
    let respond = async {
        let (headers, form) = forms::read::<FillForm>(request).await?;
        let visitor = Visitor {
            shop: &shop,
            context: &context,
            headers: &headers,
        };
        match form.id.is_empty() {
            true => visitor.take_items(form).await,
            false => visitor.take_session(form).await,
        }
    };
    let response = respond.await;
    response.unwrap_or_else(|problem| html::problem(&shop, &problem))
}

/// What the assistant knows, so that the buyer need not type it again.
fn prefilled(session: &Session) -> CheckoutForm {
    let address = session.address();
    let mut form = CheckoutForm::default();
    form.fill(address.clone().checked().unwrap_or(address));
    session.contact().clone_into(&mut form.contact);
    if let Some(delivery) = session.delivery(Kind::Checkout) {
        form.shipping_method = delivery.shipping_method.unwrap_or_default();
        let chosen = delivery.seller_methods.iter();
        let chosen = chosen.map(|(seller, method)| format!("{seller}:{method}"));
        form.seller_methods = chosen.collect::<Vec<_>>().join(" ");
    }
    form
}

/// The shopper who has opened a link.
struct Visitor<'a> {
    shop: &'a Shop,
    context: &'a CallContext,
    headers: &'a HeaderMap,
}

impl Visitor<'_> {
    async fn fill(&self, request: &FillRequest) -> Result<Filled, Problem> {
        let answer = forms::post(
            self.shop,
            self.context,
            paths::FILL_CART,
            self.headers,
            request,
        );
        answer.await?.read()
    }

    /// Leads to `next`, or shows the cart with what it lacks.
    async fn show(&self, filled: &Filled, mut feedback: Feedback, next: &str) -> Response {
        let skus = filled.left_out.iter().map(|line| &line.sku);
        let mut goods = goods::look_up(self.shop, self.context, skus).await;
        for line in &filled.left_out {
            let why = line.refusal.map(cart_pages::why_refused);
            let title = goods.remove(line.sku.as_str()).map(|good| good.title);
            let title = title.unwrap_or_else(|| line.sku.to_string());
            feedback
                .not_added
                .push((why.unwrap_or(Text("link-not-sold")), title));
        }
        if feedback.has_news() {
            return cart_pages::cart_page(self.shop, self.context, self.headers, feedback).await;
        }
        let next = if filled.cart.changes.is_empty() {
            next
        } else {
            "/cart"
        };
        cart_pages::with_count(html::see_other(next), cart_pages::units(&filled.cart))
    }

    /// Anybody can write a link, so only the merchant's names become tags of orders.
    async fn known_platform(&self, name: String) -> Option<String> {
        if name.is_empty() {
            return None;
        }
        let settings = self.shop.assistant_settings(self.context).await.ok()?;
        settings.platforms.contains_key(&name).then_some(name)
    }

    /// The goods that a link names, with their whole SKUs. `None` if it is damaged.
    async fn lines(&self, items: &str) -> Result<Option<Vec<(Sku, u32)>>, Problem> {
        let listed = link::read(items);
        let verbatim = link::read_verbatim(items);
        let named = listed.iter().flatten().chain(&verbatim);
        let ids = named.map(|(id, _)| id.clone()).collect();
        let goods = self.shop.goods(self.context, ids, None).await?;
        let sold = |id: &Sku| named_sku(id.as_str(), goods.iter().map(|good| &good.sku)).cloned();
        if let Some((id, units)) = verbatim
            && let Some(sku) = sold(&id)
        {
            return Ok(Some(vec![(sku, units)]));
        }
        let whole = |(id, units): (Sku, u32)| (sold(&id).unwrap_or(id), units);
        Ok(listed.map(|lines| link::added_up(lines.into_iter().map(whole))))
    }

    async fn take_items(&self, form: FillForm) -> Result<Response, Problem> {
        let Some(lines) = self.lines(&form.items).await? else {
            return Ok(damaged(self.shop));
        };
        let request = FillRequest {
            lines,
            via: self.known_platform(form.via).await,
            ..FillRequest::default()
        };
        let filled = self.fill(&request).await?;
        metrics::counter!("edge_links_opened_total", "kind" => "buy").increment(1);
        let mut feedback = Feedback::default();
        if !form.code.is_empty() && !filled.cart.lines.is_empty() {
            let entered = cart_pages::enter_code(self.shop, self.context, self.headers, &form.code);
            if let Err(problem) = entered.await {
                feedback = Feedback::about_code(self.shop, self.headers, &form.code, &problem);
            }
        }
        let next = match form.continue_to.as_str() {
            "/checkout" => "/checkout",
            _ => "/cart",
        };
        Ok(self.show(&filled, feedback, next).await)
    }

    /// Returns whether this shopper got the checkout, perhaps as a guest before a sign-in.
    async fn holds(&self, handed: &Handed) -> Result<bool, Problem> {
        let claims = self.shop.sessions.of(self.headers);
        if claims.is_some_and(|claims| claims.sub == handed.shopper) {
            return Ok(true);
        }
        let cart = cart_pages::read(self.shop, self.context, self.headers).await?;
        Ok(cart.id == Some(handed.cart))
    }

    /// A page instead of the goods, if they could otherwise be bought twice.
    async fn refusal(
        &self,
        session: &Session,
        form: &FillForm,
    ) -> Result<Option<Response>, Problem> {
        let Some(handed) = &session.handed else {
            return Ok(None);
        };
        let outcome = self.shop.cart_outcome(self.context, session).await?;
        let holds = self.holds(handed).await?;
        let copy = FillForm {
            id: form.id.clone(),
            is_copy: true,
            ..FillForm::default()
        };
        let refuse = |why, form| Some(notice(self.shop, StatusCode::CONFLICT, why, form));
        Ok(match outcome {
            CartFate::Bought(_) => refuse(Text("link-bought"), None),
            CartFate::Paying if holds => Some(html::see_other("/checkout")),
            CartFate::Paying => refuse(Text("link-paying"), None),
            CartFate::Open if holds || form.is_copy => None,
            CartFate::Open => refuse(Text("link-elsewhere"), Some(&copy)),
        })
    }

    async fn take_session(&self, form: FillForm) -> Result<Response, Problem> {
        let shop = self.shop;
        let Some(id) = shop.assistants.ids.read(&form.id) else {
            return Ok(damaged(shop));
        };
        let shopper = shop.sessions.of(self.headers).map(|claims| claims.sub);
        let shopper = shopper.ok_or_else(|| Problem::new(ProblemType::Internal))?;
        let mut drafts = Drafts::of(shop, self.context, &id, None)?;
        let mut given = Vec::new();
        for _ in 0..ATTEMPTS {
            let session = drafts.read().await?;
            let Some(mut session) = session.filter(|session| !session.is_canceled) else {
                return Ok(notice(shop, StatusCode::GONE, Text("link-ended"), None));
            };
            if let Some(refusal) = self.refusal(&session, &form).await? {
                // Another browser has opened the link at the same moment, and was faster.
                if !given.is_empty() {
                    let back = FillRequest {
                        replaces: given,
                        replaces_codes: session.known_codes(),
                        ..FillRequest::default()
                    };
                    self.fill(&back).await?;
                }
                return Ok(refusal);
            }
            let mut request = session.filling();
            request.replaces.append(&mut given);
            let filled = self.fill(&request).await?;
            given = request.lines.iter().map(|(sku, _)| sku.clone()).collect();
            if let Some(cart) = filled
                .cart
                .id
                .filter(|_| session.is_checkout && !form.is_copy)
            {
                let now = OffsetDateTime::now_utc().unix_timestamp();
                // A checkout that has expired stays so, and its buyer can still order the goods.
                if !session.is_over(now) {
                    session.changed_at = now;
                }
                session.handed = Some(Handed {
                    shopper,
                    cart,
                    skus: given.clone(),
                    codes: request.codes,
                });
                if !drafts.save(&session).await? {
                    continue;
                }
            }
            metrics::counter!("edge_links_opened_total", "kind" => id.kind.name()).increment(1);
            return Ok(self.arrive(&session, id.kind, &filled).await);
        }
        Err(Problem::new(ProblemType::Unavailable))
    }

    async fn arrive(&self, session: &Session, kind: Kind, filled: &Filled) -> Response {
        // With goods from an earlier visit, the total is another one than the assistant has named.
        let has_same_goods = filled.cart.lines.len() == session.goods().len();
        let next = match kind {
            Kind::Checkout if has_same_goods => "/checkout",
            Kind::Checkout | Kind::Cart => "/cart",
        };
        let response = self.show(filled, Feedback::default(), next).await;
        let form = prefilled(session);
        let is_known = !form.country.is_empty() || !form.contact.is_empty();
        match kind {
            Kind::Checkout if is_known => autosave::keep(response, self.headers, &form),
            Kind::Checkout | Kind::Cart => response,
        }
    }
}
