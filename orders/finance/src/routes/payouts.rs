//! Payouts to sellers, and the files for the bank: `/admin/v1/payouts` and `/admin/v1/bank-files`.

use std::sync::Arc;

use axum::{
    extract::{Path, State},
    response::IntoResponse,
};
use http::{HeaderMap, StatusCode};
use orders_http::{Answer, required_key};
use serde::Deserialize;
use storefront_service::{ProblemResponse, Staff, StrictJson, StrictQuery, page_limit, private};
use storefront_types::{IdempotencyKey, Page, Problem, ProblemType};
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

use super::{
    accounting::file,
    balances::{PageQuery, chosen_seller, cursor, reason},
};
use crate::{
    app::App,
    ledger::{BankAccount, BankFile, NewBankAccount, Payout, PayoutState},
};

fn id(text: &str) -> Result<Uuid, ProblemResponse> {
    text.parse().map_err(|_| ProblemType::NotFound.into())
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct PayoutQuery {
    seller: Option<String>,
    cursor: Option<String>,
    #[param(minimum = 1, maximum = 200)]
    limit: Option<u32>,
}

/// What the bank did.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct PayoutChange {
    state: PayoutState,
    /// Why it failed. The seller sees it.
    #[serde(default)]
    #[schema(max_length = 500)]
    reason: Option<String>,
}

/// Lists payouts, the newest first. Sellers see only their own.
#[utoipa::path(get, path = "/admin/v1/payouts", params(PayoutQuery), extensions(("x-permission" = json!("payouts")), ("x-seller" = json!(true))),
    responses((status = 200, body = Page<Payout>), (status = 404, body = Problem)))]
pub(super) async fn list(
    State(app): State<Arc<App>>,
    staff: Staff,
    StrictQuery(query): StrictQuery<PayoutQuery>,
) -> Answer {
    let seller = chosen_seller(&staff, query.seller.as_deref())?;
    let before = cursor(query.cursor.as_deref())?;
    let page = app
        .ledger
        .payouts(seller.as_ref(), before, page_limit(query.limit)?)
        .await?;
    Ok(private(StatusCode::OK, &page))
}

/// Makes the daily transfers with Stripe now. They appear in the list within seconds.
#[utoipa::path(post, path = "/admin/v1/payouts/transfers", extensions(("x-permission" = json!("payouts"))),
    responses((status = 204), (status = 422, body = Problem)))]
pub(crate) async fn transfer(State(app): State<Arc<App>>) -> Answer {
    app.ledger.transfer_now().await?;
    Ok(StatusCode::NO_CONTENT.into_response())
}

/// Lets payouts continue after a restore from a backup.
#[utoipa::path(post, path = "/admin/v1/payouts/resume", extensions(("x-permission" = json!("payouts"))), responses((status = 204)))]
pub(crate) async fn resume(State(app): State<Arc<App>>) -> Answer {
    app.ledger.resume_payouts().await?;
    Ok(StatusCode::NO_CONTENT.into_response())
}

/// Sets the account from which the shop pays by bank file.
#[utoipa::path(put, path = "/admin/v1/payouts/bank-account", request_body = NewBankAccount, extensions(("x-permission" = json!("payouts"))),
    responses((status = 200, body = BankAccount)))]
pub(crate) async fn set_bank_account(
    State(app): State<Arc<App>>,
    StrictJson(account): StrictJson<NewBankAccount>,
) -> Answer {
    app.ledger.set_bank_account(None, &account).await?;
    Ok(private(
        StatusCode::OK,
        &app.ledger.bank_account(None).await?,
    ))
}

/// Records what the bank did with a payout. `failed` can follow `paid`, and gives the money back to
/// the seller's balance.
#[utoipa::path(post, path = "/admin/v1/payouts/{id}/state", params(("id" = Uuid, Path)), request_body = PayoutChange,
    extensions(("x-permission" = json!("payouts"))), responses((status = 200, body = Payout), (status = 404, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn set_state(
    State(app): State<Arc<App>>,
    Path(payout): Path<String>,
    StrictJson(change): StrictJson<PayoutChange>,
) -> Answer {
    let reason = reason(change.reason.as_deref())?;
    let payout = app
        .ledger
        .set_payout_state(id(&payout)?, change.state, reason.as_deref())
        .await?;
    Ok(private(StatusCode::OK, &payout))
}

/// Lists bank files, the newest first.
#[utoipa::path(get, path = "/admin/v1/bank-files", params(PageQuery), extensions(("x-permission" = json!("payouts"))),
    responses((status = 200, body = Page<BankFile>)))]
pub(crate) async fn files(
    State(app): State<Arc<App>>,
    StrictQuery(query): StrictQuery<PageQuery>,
) -> Answer {
    let first = cursor(query.cursor.as_deref())?;
    let page = app
        .ledger
        .bank_files(first, page_limit(query.limit)?)
        .await?;
    Ok(private(StatusCode::OK, &page))
}

/// Books a payout for up to 200 sellers who can get euros now, and makes their file. To hold and pay
/// out the money of others, a shop may need a licence for payment services.
#[utoipa::path(post, path = "/admin/v1/bank-files", params(("Idempotency-Key" = inline(IdempotencyKey), Header)),
    extensions(("x-permission" = json!("payouts"))), responses((status = 201, body = BankFile), (status = 422, body = Problem)))]
pub(crate) async fn make_file(State(app): State<Arc<App>>, headers: HeaderMap) -> Answer {
    let key = required_key(&headers)?;
    let made = app
        .ledger
        .make_bank_file(key.as_str(), &app.business.zone())
        .await?;
    Ok(private(StatusCode::CREATED, &made))
}

/// Returns a file in the format `pain.001.001.09`. It is the same each time.
#[utoipa::path(get, path = "/admin/v1/bank-files/{id}", params(("id" = Uuid, Path)), extensions(("x-permission" = json!("payouts"))),
    responses((status = 200, body = String, content_type = "application/xml"), (status = 404, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn download(State(app): State<Arc<App>>, Path(name): Path<String>) -> Answer {
    let content = app.ledger.bank_file_content(id(&name)?).await?;
    Ok(file("application/xml", content.into()))
}

/// Records what the bank did with all payouts of a file.
#[utoipa::path(post, path = "/admin/v1/bank-files/{id}/state", params(("id" = Uuid, Path)), request_body = PayoutChange,
    extensions(("x-permission" = json!("payouts"))), responses((status = 200, body = BankFile), (status = 404, body = Problem)))]
pub(crate) async fn set_file_state(
    State(app): State<Arc<App>>,
    Path(name): Path<String>,
    StrictJson(change): StrictJson<PayoutChange>,
) -> Answer {
    let reason = reason(change.reason.as_deref())?;
    let changed = app
        .ledger
        .set_bank_file_state(id(&name)?, change.state, reason.as_deref())
        .await?;
    Ok(private(StatusCode::OK, &changed))
}
