//! The cart: its lines, and the codes of discounts and gift cards.

use axum::{
    extract::{Request, State},
    response::Response,
};
use bytes::Bytes;
use http::{HeaderMap, Method, StatusCode};
use minijinja::{Value, context, value::Serde};
use orders_api::{Cart, CartChange, CartRefusal, CouponRequest, DiscountReason, UnusedCode, paths};
use serde::{Deserialize, Serialize};
use serde_json::json;
use storefront_edge_gateway::{cookies, sign_in::json_headers};
use storefront_service::Context;
use storefront_types::{CallContext, Problem, ProblemType, Sku};
use time::Duration;

use crate::{
    Shop,
    analytics::Event,
    catalog::{
        catalog_pages,
        fragments::Deadline,
        goods::{self, Goods},
    },
    forms, html,
    site::Visit,
    theme::texts::Text,
    view,
};

/// Template values for a cart.
pub(super) fn content(cart: &Cart, goods: &Goods) -> Value {
    context! { cart => Serde(cart), goods => Serde(goods), units => units(cart) }
}

/// The number of units in the cart. The script of every page shows it in the header, because most
/// pages are the same for everybody.
const COUNT_COOKIE: &str = "items";

pub(super) fn with_count(mut response: Response, units: u64) -> Response {
    let cookie = cookies::build(COUNT_COOKIE, units.to_string(), Duration::days(30));
    cookies::set(response.headers_mut(), cookie.http_only(false));
    response
}

pub(super) fn units(cart: &Cart) -> u64 {
    cart.lines.iter().map(|line| u64::from(line.quantity)).sum()
}

/// Messages about the shopper's last step.
#[derive(Default)]
pub(super) struct Feedback {
    status: StatusCode,
    /// Lines that a checkout could not buy.
    short: Vec<serde_json::Value>,
    /// Unpaid orders have the missing units.
    held: Option<Held>,
    refused_code: Option<RefusedCode>,
    /// Prices that differ from those of an earlier order.
    pub(super) changes: Vec<CartChange>,
    /// The reason and the title of each product that the cart did not take from an earlier order.
    pub(super) not_added: Vec<(Text, String)>,
    /// The SKU and the units that the cart has just taken.
    added: Option<(String, u32)>,
}

/// Whose unpaid orders have the units that a checkout could not buy.
#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
#[serde(rename_all = "snake_case")]
enum Holder {
    Shopper,
    /// Others with the same network address.
    Network,
}

#[derive(Clone, Debug, Serialize)]
struct Held {
    by: Holder,
    /// The time when there are enough units again, if that is known.
    free_at: Option<String>,
}

impl Held {
    fn of(problem: &Problem) -> Option<Self> {
        let by = Holder::deserialize(problem.members.get("held_by")?).ok()?;
        let free_at = problem.members.get("free_at");
        let free_at = free_at.and_then(|at| Some(at.as_str()?.to_owned()));
        Some(Self { by, free_at })
    }
}

impl Feedback {
    pub(super) fn about_code(
        shop: &Shop,
        headers: &HeaderMap,
        code: &str,
        problem: &Problem,
    ) -> Self {
        Self {
            status: html::status_of(problem),
            refused_code: Some(RefusedCode::new(shop, headers, code, problem)),
            ..Self::default()
        }
    }

    /// Returns whether the cart has refused something.
    pub(super) fn has_news(&self) -> bool {
        self.refused_code.is_some() || !self.not_added.is_empty()
    }

    pub(super) fn short(problem: Problem) -> Self {
        Self {
            held: Held::of(&problem),
            short: problem.lines,
            ..Self::default()
        }
    }
}

/// Reads the cart in the currency of the pages, if all of its goods have such a price.
pub(super) async fn read(
    shop: &Shop,
    context: &CallContext,
    headers: &HeaderMap,
) -> Result<Cart, Problem> {
    let site = &shop.pages.site;
    let language = Visit::current(site).language;
    let currencies = &site.brand().profile.currencies;
    let path = match currencies.get(language.as_str()) {
        Some(currency) => format!("{}?currency={currency}", paths::CART),
        // The pages of the other languages show the merchant's own prices.
        None if !currencies.is_empty() => format!("{}?currency=own", paths::CART),
        None => paths::CART.to_owned(),
    };
    forms::get(shop, context, &path, headers).await
}

/// Where the shopper sees the cart.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Layout {
    Page,
    /// At the side of another page, whose script asks for it.
    Side,
}

impl Layout {
    /// `side` is the field that the script adds to a form.
    const fn of(side: &str) -> Self {
        match side.is_empty() {
            true => Self::Page,
            false => Self::Side,
        }
    }
}

pub(super) async fn cart_page(
    shop: &Shop,
    context: &CallContext,
    headers: &HeaderMap,
    feedback: Feedback,
) -> Response {
    show(shop, context, headers, feedback, Layout::Page).await
}

fn events(cart: &Cart, goods: &Goods, added: Option<(String, u32)>) -> Vec<Event> {
    let names = |sku: &Sku| goods::names(goods, sku);
    let added = added.and_then(|(sku, units)| {
        let line = cart.lines.iter().find(|line| line.sku.as_str() == sku)?;
        Event::add_to_cart(line, units, &names)
    });
    let checkout = Event::begin_checkout(cart, &names);
    added.into_iter().chain(checkout).collect()
}

async fn show(
    shop: &Shop,
    context: &CallContext,
    headers: &HeaderMap,
    feedback: Feedback,
    layout: Layout,
) -> Response {
    match read(shop, context, headers).await {
        Ok(mut cart) => {
            cart.changes.extend(feedback.changes);
            let deadline = Deadline::start();
            let skus = cart.lines.iter().map(|line| &line.sku);
            let goods = goods::look_up_within(deadline, shop, context, skus).await;
            let language = Visit::current(&shop.pages.site).language;
            let related = match goods.values().next() {
                Some(good) if layout == Layout::Page => {
                    let related =
                        catalog_pages::related(shop, context, &good.handle, language.as_str());
                    deadline.wait_for(related).await.unwrap_or_default()
                }
                _ => Vec::new(),
            };
            let template = match layout {
                Layout::Page => "cart.html",
                Layout::Side => "small_cart.html",
            };
            let analytics = events(&cart, &goods, feedback.added);
            let content = context! {
                analytics => Serde(analytics), short => Serde(feedback.short), held => Serde(feedback.held), refused_code => Serde(feedback.refused_code), related => Serde(&related),
                not_added => Serde(feedback.not_added), ..content(&cart, &goods)
            };
            with_count(
                html::with_retry(html::private(shop, feedback.status, template, content)),
                units(&cart),
            )
        }
        Err(problem) => html::problem(shop, &problem),
    }
}

pub(super) async fn cart(
    State(shop): State<Shop>,
    Context(context): Context,
    headers: HeaderMap,
) -> Response {
    cart_page(&shop, &context, &headers, Feedback::default()).await
}

/// A change of one line. Each field is a text, so that the cart can say what is wrong with it.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct LineForm {
    sku: String,
    quantity: String,
    /// The product's page showed the price in this currency.
    currency: Option<String>,
    /// Not empty if the page shows the cart at its side.
    side: String,
}

pub(super) const fn why_refused(refusal: CartRefusal) -> Text {
    match refusal {
        CartRefusal::TooManyLines => Text("cart-full"),
        CartRefusal::TooManySellers => Text("cart-many-sellers"),
        CartRefusal::TooManyUnits => Text("cart-wrong-quantity"),
        CartRefusal::NotInCart => Text("cart-not-in"),
        CartRefusal::OtherCurrency => Text("cart-other-currency"),
    }
}

/// Why the cart did not take a change of a line. `None` if that has nothing to do with the line.
pub(super) fn why_not(problem: &Problem) -> Option<Text> {
    let reason = problem.members.get("reason");
    let reason = reason.and_then(|reason| CartRefusal::deserialize(reason).ok());
    let is_quantity = |problem: &Problem| {
        let mut wrong = problem.invalid_params.iter();
        wrong.any(|param| param.name == "quantity")
    };
    let why = match (problem.kind()?, reason) {
        (ProblemType::UnknownSku, _) => "cart-sold-no-more",
        (ProblemType::InvalidRequest, Some(refusal)) => return Some(why_refused(refusal)),
        (ProblemType::InvalidRequest, _) if is_quantity(problem) => "cart-wrong-quantity",
        // A reason that this edge does not know.
        (ProblemType::InvalidRequest, _) => "cart-buy-first",
        _ => return None,
    };
    Some(Text(why))
}

async fn send(
    shop: &Shop,
    context: &CallContext,
    headers: &HeaderMap,
    form: &LineForm,
    path: &str,
) -> Result<Cart, Problem> {
    let quantity: u32 = form.quantity.trim().parse().map_err(|_| {
        Problem::new(ProblemType::InvalidRequest).invalid_param("quantity", "not a number")
    })?;
    let mut body = json!({"sku": form.sku, "quantity": quantity});
    if let Some(currency) = &form.currency {
        body["currency"] = currency.as_str().into();
    }
    forms::parse(&forms::post(shop, context, path, headers, &body).await?)
}

async fn title_of(shop: &Shop, context: &CallContext, sku: &str) -> String {
    let mut found = match Sku::parse(sku) {
        Ok(sku) => goods::look_up(shop, context, [sku].iter()).await,
        Err(_) => Goods::new(),
    };
    let good = found.remove(sku);
    good.map_or_else(|| sku.to_owned(), |good| good.title)
}

/// Changes a line and shows the cart, also if the line stays as it is.
async fn change(shop: &Shop, context: &CallContext, request: Request, path: &str) -> Response {
    let (headers, form) = match forms::read::<LineForm>(request).await {
        Ok(read) => read,
        Err(problem) => return html::problem(shop, &problem),
    };
    let layout = Layout::of(&form.side);
    let mut feedback = Feedback::default();
    if form.sku.is_empty() {
        feedback.status = StatusCode::BAD_REQUEST;
        feedback.not_added = vec![(Text("cart-choose-first"), String::new())];
    } else {
        match send(shop, context, &headers, &form, path).await {
            Ok(cart) if layout == Layout::Page => {
                return with_count(html::see_other("/cart"), units(&cart));
            }
            Ok(_) if path == paths::CART_ADD => {
                let units = form.quantity.trim().parse().ok();
                feedback.added = units.map(|units| (form.sku.clone(), units));
            }
            Ok(_) => {}
            Err(problem) => {
                // The change may have arrived, so only the cart can tell.
                let unconfirmed = (problem.status >= 500).then_some(Text("cart-unconfirmed"));
                let Some(why) = why_not(&problem).or(unconfirmed) else {
                    return html::problem(shop, &problem);
                };
                feedback.status = html::status_of(&problem);
                feedback.not_added = vec![(why, title_of(shop, context, &form.sku).await)];
            }
        }
    }
    show(shop, context, &headers, feedback, layout).await
}

pub(super) async fn add(
    State(shop): State<Shop>,
    Context(context): Context,
    request: Request,
) -> Response {
    change(&shop, &context, request, paths::CART_ADD).await
}

/// Changes the quantity of a line. Quantity 0 removes it.
pub(super) async fn update(
    State(shop): State<Shop>,
    Context(context): Context,
    request: Request,
) -> Response {
    change(&shop, &context, request, paths::CART_UPDATE).await
}

/// Either a code to add, or one to remove.
#[derive(Debug, Deserialize)]
pub(super) struct CodeForm {
    #[serde(default)]
    code: String,
    #[serde(default)]
    remove: String,
    #[serde(default)]
    side: String,
}

/// A code that does not lower the price.
#[derive(Serialize)]
pub(super) struct RefusedCode {
    code: String,
    why: Text,
    /// Units or minor units of money that the cart needs for this code, or minutes to wait.
    missing: i64,
}

impl RefusedCode {
    pub(super) fn new(shop: &Shop, headers: &HeaderMap, code: &str, problem: &Problem) -> Self {
        let is_guest = shop.sessions.is_guest(headers);
        let reason = problem.members.get("reason");
        let reason = reason.and_then(|reason| DiscountReason::deserialize(reason).ok());
        let (why, missing) = match (problem.kind(), reason) {
            (Some(ProblemType::CouponRefused), Some(reason)) => in_words(&reason, is_guest),
            // `orders` may know more reasons than this version.
            (Some(ProblemType::CouponRefused), None) => ("code-refused", 0),
            (Some(ProblemType::InvalidRequest), _) => ("code-invalid", 0),
            (Some(ProblemType::TooManyRequests), _) => match html::minutes_to_wait(problem) {
                Some(minutes) => ("guess-wait", i64::try_from(minutes).unwrap_or(i64::MAX)),
                None => ("code-later", 0),
            },
            _ => ("code-later", 0),
        };
        Self {
            code: code.trim().to_owned(),
            why: Text(why),
            missing,
        }
    }

    /// For a code that stays in the cart.
    pub(super) fn unused(unused: UnusedCode, is_guest: bool) -> Self {
        let (why, missing) = match &unused.reason {
            DiscountReason::NothingToDiscount if unused.is_for_shipping => {
                ("code-other-shipping", 0)
            }
            reason => in_words(reason, is_guest),
        };
        Self {
            code: unused.code,
            why: Text(why),
            missing,
        }
    }
}

/// Returns the text for a reason, and how much the cart lacks.
pub(super) fn in_words(reason: &DiscountReason, is_guest: bool) -> (&'static str, i64) {
    match reason {
        DiscountReason::UnknownCode => ("code-unknown", 0),
        DiscountReason::UsedUp => ("code-used-up", 0),
        DiscountReason::NotStarted => ("code-not-started", 0),
        DiscountReason::Ended => ("code-ended", 0),
        DiscountReason::OtherMarket => ("code-other-market", 0),
        DiscountReason::OtherCurrency => ("code-other-currency", 0),
        DiscountReason::FirstOrderOnly if is_guest => ("code-first-order", 0),
        DiscountReason::FirstOrderOnly => ("code-not-first", 0),
        DiscountReason::CustomerLimit if is_guest => ("code-sign-in", 0),
        DiscountReason::CustomerLimit => ("code-used", 0),
        DiscountReason::QuantityTooLow { missing } => ("code-more-units", *missing),
        DiscountReason::SubtotalTooLow { missing } => ("code-more-goods", *missing),
        DiscountReason::NothingToDiscount => ("code-other-goods", 0),
        DiscountReason::NotCombined { .. } => ("code-not-combined", 0),
        DiscountReason::AddsNothing { .. } => ("code-adds-nothing", 0),
        DiscountReason::Applied { .. } => ("code-refused", 0),
    }
}

pub(super) async fn enter_code(
    shop: &Shop,
    context: &CallContext,
    headers: &HeaderMap,
    code: &str,
) -> Result<(), Problem> {
    let code = code.trim().to_owned();
    let request = CouponRequest { code };
    let answer = forms::post(shop, context, paths::COUPONS, headers, &request).await?;
    match answer.status.is_success() {
        true => Ok(()),
        false => Err(forms::problem_of(&answer)),
    }
}

/// Adds or removes the code of a discount or a gift card. A refused code stays in its field.
pub(super) async fn change_codes(
    State(shop): State<Shop>,
    Context(context): Context,
    request: Request,
) -> Response {
    let (headers, form) = match forms::read::<CodeForm>(request).await {
        Ok(read) => read,
        Err(problem) => return html::problem(&shop, &problem),
    };
    if !form.remove.is_empty() {
        return match remove_code(&shop, &context, &headers, &form.remove).await {
            Ok(()) => html::see_other("/cart"),
            Err(problem) => html::problem(&shop, &problem),
        };
    }
    let layout = Layout::of(&form.side);
    match enter_code(&shop, &context, &headers, &form.code).await {
        Ok(()) if layout == Layout::Page => html::see_other("/cart"),
        Ok(()) => show(&shop, &context, &headers, Feedback::default(), layout).await,
        Err(problem) => {
            let feedback = Feedback::about_code(&shop, &headers, &form.code, &problem);
            let page = show(&shop, &context, &headers, feedback, layout).await;
            html::with_wait(page, &problem)
        }
    }
}

/// Removes a discount code, or a gift card by its id.
pub(super) async fn remove_code(
    shop: &Shop,
    context: &CallContext,
    headers: &HeaderMap,
    code: &str,
) -> Result<(), Problem> {
    let path = paths::COUPON.replace("{code}", &view::encode(code));
    let answer = shop
        .ask_orders(
            context,
            (Method::DELETE, &path),
            &json_headers(headers),
            Bytes::new(),
        )
        .await?;
    if answer.status.is_success() {
        Ok(())
    } else {
        Err(forms::problem_of(&answer))
    }
}
