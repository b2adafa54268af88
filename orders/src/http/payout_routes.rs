//! Payouts to sellers, and the files for the bank: `/admin/v1/payouts` and `/admin/v1/bank-files`.

use std::sync::Arc;

use axum::{
    extract::{Path, State},
    response::IntoResponse,
};
use http::{HeaderMap, StatusCode};
use serde::Deserialize;
use storefront_service::{ProblemResponse, Staff, StrictJson, StrictQuery, page_limit, private};
use storefront_types::{IdempotencyKey, Page, Problem, ProblemType};
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

use super::{
    accounting_routes::file,
    balance_routes::{PageQuery, chosen_seller, cursor, reason},
    checkout_routes::required_key,
};
use crate::{
    ledger::{BankAccount, BankFile, NewBankAccount, Payout, PayoutState},
    state::{Answer, Desk},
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
    State(desk): State<Arc<Desk>>,
    staff: Staff,
    StrictQuery(query): StrictQuery<PayoutQuery>,
) -> Answer {
    let seller = chosen_seller(&staff, query.seller.as_deref())?;
    let before = cursor(query.cursor.as_deref())?;
    let page = desk
        .ledger
        .payouts(seller.as_ref(), before, page_limit(query.limit)?)
        .await?;
    Ok(private(StatusCode::OK, &page))
}

/// Makes the daily transfers with Stripe now. They appear in the list within seconds.
#[utoipa::path(post, path = "/admin/v1/payouts/transfers", extensions(("x-permission" = json!("payouts"))),
    responses((status = 204), (status = 422, body = Problem)))]
pub(super) async fn transfer(State(desk): State<Arc<Desk>>) -> Answer {
    desk.ledger.transfer_now().await?;
    Ok(StatusCode::NO_CONTENT.into_response())
}

/// Lets payouts continue after a restore from a backup.
#[utoipa::path(post, path = "/admin/v1/payouts/resume", extensions(("x-permission" = json!("payouts"))), responses((status = 204)))]
pub(super) async fn resume(State(desk): State<Arc<Desk>>) -> Answer {
    desk.ledger.resume_payouts().await?;
    Ok(StatusCode::NO_CONTENT.into_response())
}

/// Sets the account from which the shop pays by bank file.
#[utoipa::path(put, path = "/admin/v1/payouts/bank-account", request_body = NewBankAccount, extensions(("x-permission" = json!("payouts"))),
    responses((status = 200, body = BankAccount)))]
pub(super) async fn set_bank_account(
    State(desk): State<Arc<Desk>>,
    StrictJson(account): StrictJson<NewBankAccount>,
) -> Answer {
    desk.ledger.set_bank_account(None, &account).await?;
    Ok(private(
        StatusCode::OK,
        &desk.ledger.bank_account(None).await?,
    ))
}

/// Records what the bank did with a payout. `failed` can follow `paid`, and gives the money back to
/// the seller's balance.
#[utoipa::path(post, path = "/admin/v1/payouts/{id}/state", params(("id" = Uuid, Path)), request_body = PayoutChange,
    extensions(("x-permission" = json!("payouts"))), responses((status = 200, body = Payout), (status = 404, body = Problem), (status = 422, body = Problem)))]
pub(super) async fn set_state(
    State(desk): State<Arc<Desk>>,
    Path(payout): Path<String>,
    StrictJson(change): StrictJson<PayoutChange>,
) -> Answer {
    let reason = reason(change.reason.as_deref())?;
    let payout = desk
        .ledger
        .set_payout_state(id(&payout)?, change.state, reason.as_deref())
        .await?;
    Ok(private(StatusCode::OK, &payout))
}

/// Lists bank files, the newest first.
#[utoipa::path(get, path = "/admin/v1/bank-files", params(PageQuery), extensions(("x-permission" = json!("payouts"))),
    responses((status = 200, body = Page<BankFile>)))]
pub(super) async fn files(
    State(desk): State<Arc<Desk>>,
    StrictQuery(query): StrictQuery<PageQuery>,
) -> Answer {
    let first = cursor(query.cursor.as_deref())?;
    let page = desk
        .ledger
        .bank_files(first, page_limit(query.limit)?)
        .await?;
    Ok(private(StatusCode::OK, &page))
}

/// Books a payout for up to 200 sellers who can get euros now, and makes their file. To hold and pay
/// out the money of others, a shop may need a licence for payment services.
#[utoipa::path(post, path = "/admin/v1/bank-files", params(("Idempotency-Key" = inline(IdempotencyKey), Header)),
    extensions(("x-permission" = json!("payouts"))), responses((status = 201, body = BankFile), (status = 422, body = Problem)))]
pub(super) async fn make_file(State(desk): State<Arc<Desk>>, headers: HeaderMap) -> Answer {
    let key = required_key(&headers)?;
    let made = desk
        .ledger
        .make_bank_file(key.as_str(), &desk.business.zone())
        .await?;
    Ok(private(StatusCode::CREATED, &made))
}

/// Returns a file in the format `pain.001.001.09`. It is the same each time.
#[utoipa::path(get, path = "/admin/v1/bank-files/{id}", params(("id" = Uuid, Path)), extensions(("x-permission" = json!("payouts"))),
    responses((status = 200, body = String, content_type = "application/xml"), (status = 404, body = Problem), (status = 422, body = Problem)))]
pub(super) async fn download(State(desk): State<Arc<Desk>>, Path(name): Path<String>) -> Answer {
    let content = desk.ledger.bank_file_content(id(&name)?).await?;
    Ok(file("application/xml", content.into()))
}

/// Records what the bank did with all payouts of a file.
#[utoipa::path(post, path = "/admin/v1/bank-files/{id}/state", params(("id" = Uuid, Path)), request_body = PayoutChange,
    extensions(("x-permission" = json!("payouts"))), responses((status = 200, body = BankFile), (status = 404, body = Problem)))]
pub(super) async fn set_file_state(
    State(desk): State<Arc<Desk>>,
    Path(name): Path<String>,
    StrictJson(change): StrictJson<PayoutChange>,
) -> Answer {
    let reason = reason(change.reason.as_deref())?;
    let changed = desk
        .ledger
        .set_bank_file_state(id(&name)?, change.state, reason.as_deref())
        .await?;
    Ok(private(StatusCode::OK, &changed))
}
