//! The terms, balances and bookings of sellers: `/admin/v1/balances` and its neighbours.

use std::sync::Arc;

use axum::{
    extract::{Path, State},
    response::{IntoResponse, Response},
};
use http::{HeaderMap, StatusCode};
use orders_api::messages;
use orders_http::{
    Answer, database_failed, failed, refuse_blocked_seller, required_key, unavailable,
};
use orders_payments::PaymentError;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use storefront_service::{
    ProblemResponse, Staff, StrictJson, StrictQuery, audit::VersionConflict, expected_version,
    invalid, invalid_field, merge_patch, page_limit, parse_object, private, with_etag,
};
use storefront_types::{
    IdempotencyKey, Message, Money, OrderId, Page, Problem, ProblemType, SellerId,
};
use texts::clean;
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

use crate::{
    accounting::Month,
    app::App,
    ledger::{
        Adjustment, AdjustmentKind, BankAccount, BookingFilter, LedgerError, NewBankAccount,
        PayoutTerms, SavedTerms, SellerBalance, ShownBooking, StoredTerms, StripeState,
    },
};

const MAX_REASON: usize = 500;

/// Stripe accepts no longer address.
const MAX_URL_BYTES: usize = 2_000;

impl From<LedgerError> for ProblemResponse {
    fn from(error: LedgerError) -> Self {
        let with = |kind, detail: Message| Problem::new(kind).detail(detail).into();
        match &error {
            LedgerError::NotFound => ProblemType::NotFound.into(),
            LedgerError::Invalid(name, reason) => invalid_field(name, reason.clone()),
            LedgerError::NotNow(reason) => with(ProblemType::CommandRefused, reason.clone()),
            LedgerError::KeyReused => with(
                ProblemType::IdempotencyKeyReused,
                messages::booking_key_reused(),
            ),
            LedgerError::Provider(PaymentError::Refused(reason)) => with(
                ProblemType::CommandRefused,
                messages::provider_refused(reason),
            ),
            LedgerError::Provider(_) => unavailable(error.to_string()),
            LedgerError::Catalog(_) => unavailable(messages::catalog_unavailable()),
            LedgerError::Database(_) => failed(&error, messages::database_unavailable()),
        }
    }
}

/// Returns the seller of a path. To a seller, the others do not exist.
pub(crate) fn seller_in_scope(staff: &Staff, name: &str) -> Result<SellerId, ProblemResponse> {
    let seller = name
        .parse()
        .ok()
        .filter(|seller| staff.scope().covers(Some(seller)));
    seller.ok_or_else(|| ProblemType::NotFound.into())
}

/// Returns the seller that a list is about: the one that the caller names, or else the caller.
pub(crate) fn chosen_seller(
    staff: &Staff,
    name: Option<&str>,
) -> Result<Option<SellerId>, ProblemResponse> {
    match name {
        Some(name) => seller_in_scope(staff, name).map(Some),
        None => Ok(staff.scope().seller().cloned()),
    }
}

pub(super) fn cursor<T: std::str::FromStr>(
    text: Option<&str>,
) -> Result<Option<T>, ProblemResponse> {
    let parsed = text.map(str::parse).transpose();
    parsed.map_err(|_| invalid_field("cursor", messages::invalid_cursor()))
}

/// Accepts no single day.
pub(crate) fn whole_month(text: &str) -> Result<Month, ProblemResponse> {
    let month = Month::parse(text).filter(|_| text.len() == "2026-12".len());
    month.ok_or_else(|| invalid_field("month", messages::invalid_month()))
}

/// `None` for an empty text.
pub(super) fn reason(text: Option<&str>) -> Result<Option<String>, ProblemResponse> {
    let reason = clean::line(text.unwrap_or_default());
    if clean::length(&reason) > MAX_REASON {
        return Err(invalid_field("reason", messages::too_long(MAX_REASON)));
    }
    Ok(Some(reason).filter(|reason| !reason.is_empty()))
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct PageQuery {
    pub(super) cursor: Option<String>,
    #[param(minimum = 1, maximum = 200)]
    pub(super) limit: Option<u32>,
}

#[derive(Debug, Serialize, ToSchema)]
pub(super) struct AllBalances {
    items: Vec<SellerBalance>,
    next_cursor: Option<String>,
    /// Payouts have stopped, because the shop was restored from a backup.
    is_held: bool,
    /// The account from which the shop pays by bank file.
    bank_account: Option<BankAccount>,
    has_stripe: bool,
}

/// Lists the balances of all sellers who have sold something. `limit` counts sellers.
#[utoipa::path(get, path = "/admin/v1/balances", params(PageQuery), extensions(("x-permission" = json!("payouts"))),
    responses((status = 200, body = AllBalances)))]
pub(super) async fn list(
    State(app): State<Arc<App>>,
    StrictQuery(query): StrictQuery<PageQuery>,
) -> Answer {
    let ledger = &app.ledger;
    let after: Option<SellerId> = cursor(query.cursor.as_deref())?;
    let sellers = ledger
        .sellers(after.as_ref(), page_limit(query.limit)?)
        .await?;
    let all = AllBalances {
        items: ledger.balances(&sellers.items).await?,
        next_cursor: sellers.next_cursor,
        is_held: ledger.are_payouts_held().await?,
        bank_account: ledger.bank_account(None).await?,
        has_stripe: ledger.connect.is_some(),
    };
    Ok(private(StatusCode::OK, &all))
}

#[derive(Debug, Serialize, ToSchema)]
pub(super) struct SellerMoney {
    seller: SellerId,
    name: String,
    /// One for each currency in which the seller has sold.
    balances: Vec<SellerBalance>,
    /// With the shop's defaults.
    terms: PayoutTerms,
    bank_account: Option<BankAccount>,
    /// `null` in a shop without Stripe.
    stripe: Option<StripeState>,
    /// Without one, neither the seller's invoices nor those for the commission are issued.
    has_tax_number: bool,
    /// Invoices and credit notes for shoppers that have no number yet.
    waiting_documents: i64,
}

async fn money_of(app: &App, seller: SellerId) -> Answer {
    let ledger = &app.ledger;
    let details = ledger.seller(&seller).await?.details;
    let stripe = match ledger.connect {
        Some(_) => Some(ledger.stripe_state(&seller).await?),
        None => None,
    };
    let has_tax_number = !details.tax_number.is_empty();
    let waiting_documents = match has_tax_number {
        true => Ok(0),
        false => app.documents.waiting_of(&seller).await,
    };
    let money = SellerMoney {
        name: details.name,
        balances: ledger.balances(std::slice::from_ref(&seller)).await?,
        terms: ledger.terms(Some(&seller)).await?.in_force,
        bank_account: ledger.bank_account(Some(&seller)).await?,
        stripe,
        has_tax_number,
        waiting_documents: waiting_documents.map_err(database_failed)?,
        seller,
    };
    Ok(private(StatusCode::OK, &money))
}

/// Returns a seller's balances, terms and accounts.
#[utoipa::path(get, path = "/admin/v1/balances/{seller}", params(("seller" = SellerId, Path)),
    extensions(("x-permission" = json!("payouts")), ("x-seller" = json!(true))),
    responses((status = 200, body = SellerMoney), (status = 404, body = Problem)))]
pub(super) async fn show(
    State(app): State<Arc<App>>,
    staff: Staff,
    Path(seller): Path<String>,
) -> Answer {
    money_of(&app, seller_in_scope(&staff, &seller)?).await
}

/// Sets the account that gets a seller's payouts. The seller gets a message about a new IBAN, which
/// counts three days later.
#[utoipa::path(put, path = "/admin/v1/balances/{seller}/bank-account", params(("seller" = SellerId, Path)), request_body = NewBankAccount,
    extensions(("x-permission" = json!("payouts")), ("x-seller" = json!(true))),
    responses((status = 200, body = SellerMoney), (status = 404, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn set_bank_account(
    State(app): State<Arc<App>>,
    staff: Staff,
    Path(seller): Path<String>,
    StrictJson(account): StrictJson<NewBankAccount>,
) -> Answer {
    let seller = seller_in_scope(&staff, &seller)?;
    refuse_blocked_seller(&app.ledger.catalog).await?;
    app.ledger.set_bank_account(Some(&seller), &account).await?;
    money_of(&app, seller).await
}

/// Releases one of the `holds` of a seller's balances. The next block, change or return request
/// holds payouts again. Safe to repeat.
#[utoipa::path(post, path = "/admin/v1/balances/{seller}/holds/{id}/release", params(("seller" = SellerId, Path), ("id" = String, Path)),
    extensions(("x-permission" = json!("payouts"))), responses((status = 200, body = SellerMoney), (status = 404, body = Problem)))]
pub(crate) async fn release_hold(
    State(app): State<Arc<App>>,
    staff: Staff,
    Path((seller, id)): Path<(String, String)>,
) -> Answer {
    let seller = seller_in_scope(&staff, &seller)?;
    app.ledger.release(&seller, &id).await?;
    money_of(&app, seller).await
}

#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct SignUpRequest {
    /// Stripe sends the seller to this address afterwards.
    #[schema(max_length = 2_000)]
    return_url: String,
}

#[derive(Debug, Serialize, ToSchema)]
pub(super) struct SignUpPage {
    /// It works once, and only for some minutes.
    url: String,
}

/// Returns Stripe's page on which a seller signs up for payouts. The first call makes the account.
#[utoipa::path(post, path = "/admin/v1/balances/{seller}/stripe", params(("seller" = SellerId, Path)), request_body = SignUpRequest,
    extensions(("x-permission" = json!("payouts")), ("x-seller" = json!(true))),
    responses((status = 200, body = SignUpPage), (status = 404, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn sign_up(
    State(app): State<Arc<App>>,
    staff: Staff,
    Path(seller): Path<String>,
    StrictJson(request): StrictJson<SignUpRequest>,
) -> Answer {
    let seller = seller_in_scope(&staff, &seller)?;
    refuse_blocked_seller(&app.ledger.catalog).await?;
    let address = url::Url::parse(&request.return_url).ok();
    let is_web = address.is_some_and(|address| matches!(address.scheme(), "http" | "https"));
    if !is_web || request.return_url.len() > MAX_URL_BYTES {
        return Err(invalid(
            "return_url",
            "use the address of a page, such as https://admin.example/",
        ));
    }
    let url = app
        .ledger
        .stripe_sign_up(&seller, &request.return_url)
        .await?;
    Ok(private(StatusCode::OK, &SignUpPage { url }))
}

#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewBooking {
    kind: AdjustmentKind,
    /// Above zero.
    amount: Money,
    /// The id or number of the order that a charge is about.
    #[serde(default)]
    order: Option<String>,
    /// The seller's statement shows it.
    #[schema(min_length = 1, max_length = 500)]
    reason: String,
}

/// Returns the id of an order that staff name by its id or its number.
async fn order_id(app: &App, text: &str) -> Result<OrderId, ProblemResponse> {
    if let Ok(id) = text.trim().parse() {
        return Ok(id);
    }
    let found = app.documents.states.by_number(&clean::line(text)).await;
    let found = found.map_err(database_failed)?;
    found
        .map(|order| order.id)
        .ok_or_else(|| invalid_field("order", messages::unknown_order_number()))
}

/// Charges a seller, or records the payment of a debt or a payout by hand.
#[utoipa::path(post, path = "/admin/v1/balances/{seller}/bookings", request_body = NewBooking,
    params(("seller" = SellerId, Path), ("Idempotency-Key" = inline(IdempotencyKey), Header)), extensions(("x-permission" = json!("payouts"))),
    responses((status = 200, body = SellerMoney), (status = 404, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn book(
    State(app): State<Arc<App>>,
    staff: Staff,
    Path(seller): Path<String>,
    headers: HeaderMap,
    StrictJson(booking): StrictJson<NewBooking>,
) -> Answer {
    let seller = seller_in_scope(&staff, &seller)?;
    let key = required_key(&headers)?.to_string();
    let reason = reason(Some(&booking.reason))?;
    let reason = reason.ok_or_else(|| invalid_field("reason", messages::reason_required()))?;
    let order = match &booking.order {
        Some(order) => Some(order_id(&app, order).await?),
        None => None,
    };
    let adjustment = Adjustment {
        seller,
        kind: booking.kind,
        amount: booking.amount,
        order,
        reason,
        key,
    };
    app.ledger.adjust(&adjustment).await?;
    money_of(&app, adjustment.seller).await
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct BookingQuery {
    /// Name an order, or a seller and a month.
    order: Option<OrderId>,
    seller: Option<String>,
    /// Such as `2026-12`.
    #[param(pattern = "^[0-9]{4}-(0[1-9]|1[0-2])$")]
    month: Option<String>,
    cursor: Option<String>,
    #[param(minimum = 1, maximum = 200)]
    limit: Option<u32>,
}

/// Lists the bookings of an order or of a seller's month, the oldest first. Sellers see only their own.
#[utoipa::path(get, path = "/admin/v1/bookings", params(BookingQuery), extensions(("x-permission" = json!("payouts")), ("x-seller" = json!(true))),
    responses((status = 200, body = Page<ShownBooking>), (status = 404, body = Problem)))]
pub(crate) async fn bookings(
    State(app): State<Arc<App>>,
    staff: Staff,
    StrictQuery(query): StrictQuery<BookingQuery>,
) -> Answer {
    let seller = chosen_seller(&staff, query.seller.as_deref())?;
    let filter = match (query.order, seller, &query.month) {
        (Some(order), seller, None) => BookingFilter::Order(order, seller),
        (None, Some(seller), Some(month)) => {
            BookingFilter::Period(seller, whole_month(month)?.period(&app.business.zone()))
        }
        _ => return Err(invalid("order", "name an order, or a seller and a month")),
    };
    let after = cursor(query.cursor.as_deref())?;
    let page = app
        .ledger
        .bookings(&filter, after, page_limit(query.limit)?)
        .await?;
    Ok(private(StatusCode::OK, &page))
}

fn shown(terms: &StoredTerms) -> Response {
    with_etag(private(StatusCode::OK, terms), terms.version)
}

async fn change_terms(
    app: &App,
    seller: Option<&SellerId>,
    headers: &HeaderMap,
    patch: Value,
) -> Answer {
    let seen = expected_version(headers)?;
    let before = app.ledger.terms(seller).await?.own;
    let mut document = serde_json::to_value(&before).unwrap_or_default();
    merge_patch(&mut document, patch);
    let (terms, mut wrong) = parse_object::<PayoutTerms>(document);
    let terms = terms.unwrap_or_default();
    wrong.extend(terms.mistakes(app.ledger.connect.is_some()));
    if !wrong.is_empty() {
        let problem = Problem::invalid_fields(wrong);
        return Err(problem.into());
    }
    Ok(
        match app.ledger.save_terms(seller, seen, &before, &terms).await? {
            SavedTerms::Now(terms) => shown(&terms),
            SavedTerms::Conflict(conflict) => (*conflict).into_response(),
        },
    )
}

/// Returns the terms of sellers who have none of their own.
#[utoipa::path(get, path = "/admin/v1/seller-terms", extensions(("x-permission" = json!("payouts"))), responses((status = 200, body = StoredTerms)))]
pub(crate) async fn default_terms(State(app): State<Arc<App>>) -> Answer {
    Ok(shown(&app.ledger.terms(None).await?))
}

/// Changes these terms with a JSON merge patch (RFC 7396). Earlier orders keep their commission.
#[utoipa::path(patch, path = "/admin/v1/seller-terms", extensions(("x-permission" = json!("payouts"))),
    params(("If-Match" = String, Header, description = "The `ETag`")), request_body(content = PayoutTerms, content_type = "application/merge-patch+json"),
    responses((status = 200, body = StoredTerms), (status = 412, body = VersionConflict), (status = 428, body = Problem)))]
pub(crate) async fn change_default_terms(
    State(app): State<Arc<App>>,
    headers: HeaderMap,
    StrictJson(patch): StrictJson<Value>,
) -> Answer {
    change_terms(&app, None, &headers, patch).await
}

/// Returns the terms of one seller.
#[utoipa::path(get, path = "/admin/v1/seller-terms/{seller}", params(("seller" = SellerId, Path)), extensions(("x-permission" = json!("payouts"))),
    responses((status = 200, body = StoredTerms), (status = 404, body = Problem)))]
pub(crate) async fn terms(
    State(app): State<Arc<App>>,
    staff: Staff,
    Path(seller): Path<String>,
) -> Answer {
    let seller = app
        .ledger
        .seller(&seller_in_scope(&staff, &seller)?)
        .await?
        .id;
    Ok(shown(&app.ledger.terms(Some(&seller)).await?))
}

/// Changes the terms of one seller with a JSON merge patch. `null` lets the default count again.
#[utoipa::path(patch, path = "/admin/v1/seller-terms/{seller}", extensions(("x-permission" = json!("payouts"))),
    params(("seller" = SellerId, Path), ("If-Match" = String, Header, description = "The `ETag`")),
    request_body(content = PayoutTerms, content_type = "application/merge-patch+json"),
    responses((status = 200, body = StoredTerms), (status = 404, body = Problem), (status = 412, body = VersionConflict), (status = 428, body = Problem)))]
pub(crate) async fn change_seller_terms(
    State(app): State<Arc<App>>,
    staff: Staff,
    Path(seller): Path<String>,
    headers: HeaderMap,
    StrictJson(patch): StrictJson<Value>,
) -> Answer {
    let seller = app
        .ledger
        .seller(&seller_in_scope(&staff, &seller)?)
        .await?
        .id;
    change_terms(&app, Some(&seller), &headers, patch).await
}

/// For `notifications`: the new IBANs whose sellers have got no message yet.
pub(crate) async fn notices(State(app): State<Arc<App>>) -> Answer {
    Ok(private(
        StatusCode::OK,
        &app.ledger.bank_account_notices().await?,
    ))
}

/// For `notifications`: it has taken this message.
pub(crate) async fn told(State(app): State<Arc<App>>, Path(id): Path<Uuid>) -> Answer {
    app.ledger.bank_account_notified(id).await?;
    Ok(StatusCode::NO_CONTENT.into_response())
}
