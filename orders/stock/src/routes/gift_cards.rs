//! Staff issue and block gift cards, and look at their balance: `/admin/v1/gift-cards`.

use std::{sync::Arc, time::Duration};

use axum::extract::{Path, State};
use http::{HeaderMap, StatusCode};
use inventory_api::Consistency;
use orders_api::messages;
use orders_http::{Answer, cursor, database_failed, failed, required_key, unavailable};
use orders_pricing::{Id, MAX_BALANCE, gift_card_sku};
use orders_records::{
    Card,
    gift_cards::{self, Balances},
};
use serde::{Deserialize, Serialize};
use storefront_service::{
    ProblemResponse, Staff, StrictJson, StrictQuery, background_context, invalid_field, page_limit,
    private,
};
use storefront_token::Permission;
use storefront_types::{Currency, IdempotencyKey, Message, Money, Page, Problem, ProblemType};
use tokio::time::timeout;
use utoipa::{IntoParams, ToSchema};

use super::{gift_card_totals::balance, levels::HistoryQuery};
use crate::{app::App, history::StockMovement};

/// Longest wait of a request for a new card's balance. After it, a job gives the card its balance.
const ACTIVATION_TIMEOUT: Duration = Duration::from_secs(2);

#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewGiftCard {
    balance: NewBalance,
    /// A test card is not listed, and pays only for test orders. Needs the permission `drills`.
    #[serde(default)]
    is_test: bool,
}

#[derive(Clone, Copy, Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewBalance {
    #[schema(minimum = 1, maximum = 1_000_000_000)]
    amount: i64,
    currency: Currency,
}

#[derive(Debug, Serialize, ToSchema)]
pub(super) struct IssuedGiftCard {
    id: Id,
    /// Only this response has the code. Whoever knows it can spend the balance.
    code: String,
    balance: Money,
}

#[derive(Debug, Serialize, ToSchema)]
pub(super) struct CardDetail {
    #[serde(flatten)]
    card: Card,
    balance: Money,
    /// The latest changes of the balance in minor units, the newest first.
    uses: Vec<StockMovement>,
}

#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct CardPatch {
    /// A blocked card pays nothing. Its balance stays.
    is_blocked: bool,
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct CardQuery {
    #[param(minimum = 1, maximum = 200)]
    limit: Option<u32>,
    /// `next_cursor` of the previous page.
    cursor: Option<String>,
}

/// Issues a gift card. It works at once, unless the inventory is down. A repeated request returns the same card.
#[utoipa::path(post, path = "/admin/v1/gift-cards", request_body = NewGiftCard, extensions(("x-permission" = json!("gift-cards"))),
    params(("Idempotency-Key" = inline(IdempotencyKey), Header)),
    responses((status = 201, body = IssuedGiftCard), (status = 400, body = Problem, content_type = "application/problem+json"),
        (status = 422, body = Problem, content_type = "application/problem+json"), (status = 503, body = Problem, content_type = "application/problem+json")))]
pub(crate) async fn issue(
    State(app): State<Arc<App>>,
    staff: Staff,
    headers: HeaderMap,
    StrictJson(NewGiftCard { balance, is_test }): StrictJson<NewGiftCard>,
) -> Answer {
    if is_test {
        staff.require(Permission::Drills)?;
    }
    let key = required_key(&headers)?;
    check_balance(balance.amount).map_err(|reason| invalid_field("balance.amount", reason))?;
    let balance = Money::new(balance.amount, balance.currency);
    let issued = gift_cards::issue(&app.sql, &format!("{staff} {key}"), balance, is_test)
        .await
        .map_err(database_failed)?;
    let issued = issued.and_then(|(id, code)| Some((id, code?)));
    let (id, code) = issued.ok_or_else(|| {
        let detail = messages::gift_card_key_reused();
        ProblemResponse::from(Problem::new(ProblemType::IdempotencyKeyReused).detail(detail))
    })?;
    let noted = gift_cards::note_from_staff(&app.sql, &id).await;
    noted.map_err(database_failed)?;
    // A quote takes a card that the inventory does not know for an empty one.
    let balances = Balances {
        sql: &app.sql,
        inventory: &app.inventory,
    };
    let activated = timeout(ACTIVATION_TIMEOUT, balances.activate(id.as_str())).await;
    if let Err(error) = activated.unwrap_or_else(|late| Err(late.into())) {
        tracing::warn!(%error, "a new gift card gets its balance later");
    }
    Ok(private(
        StatusCode::CREATED,
        &IssuedGiftCard { id, code, balance },
    ))
}

/// Lists gift cards, the newest first.
#[utoipa::path(get, path = "/admin/v1/gift-cards", params(CardQuery), extensions(("x-permission" = json!("gift-cards"))),
    responses((status = 200, body = Page<Card>), (status = 400, body = Problem)))]
pub(super) async fn list(
    State(app): State<Arc<App>>,
    StrictQuery(query): StrictQuery<CardQuery>,
) -> Answer {
    let before = cursor(query.cursor.as_deref())?;
    let limit = page_limit(query.limit)?;
    let items = gift_cards::list_up_to(&app.sql, None, before, limit + 1)
        .await
        .map_err(database_failed)?;
    let page = Page::first(items, limit, |last| {
        format!("{}.{}", last.created_at.unix_timestamp_nanos(), last.id)
    });
    Ok(private(StatusCode::OK, &page))
}

/// Returns the balance of a gift card, and its uses.
#[utoipa::path(get, path = "/admin/v1/gift-cards/{id}", params(("id" = String, Path)), extensions(("x-permission" = json!("gift-cards"))),
    responses((status = 200, body = CardDetail), (status = 404, body = Problem), (status = 503, body = Problem)))]
pub(super) async fn show(State(app): State<Arc<App>>, Path(id): Path<String>) -> Answer {
    let id = Id::try_from(id).map_err(|_| ProblemType::NotFound)?;
    let card = gift_cards::list(&app.sql, Some(&id), None)
        .await
        .map_err(database_failed)?
        .pop()
        .ok_or(ProblemType::NotFound)?;
    let sku = gift_card_sku(&id).ok_or(ProblemType::NotFound)?;
    let stock = app
        .inventory
        .stock(&background_context(), &sku, Consistency::Linearizable)
        .await;
    let stock = stock.map_err(|_| unavailable(messages::inventory_unavailable()))?;
    let balance = stock
        .as_ref()
        .map_or(0, |stock| balance(stock, card.refunded));
    let balance = Money::new(
        balance,
        card.currency.parse().map_err(|_| ProblemType::Internal)?,
    );
    let uses = match stock {
        Some(stock) => app.history(stock, &HistoryQuery::default()).await?.items,
        None => Vec::new(),
    };
    Ok(private(
        StatusCode::OK,
        &CardDetail {
            card,
            balance,
            uses,
        },
    ))
}

/// Blocks a gift card, or allows it again.
#[utoipa::path(patch, path = "/admin/v1/gift-cards/{id}", params(("id" = String, Path)), extensions(("x-permission" = json!("gift-cards"))),
    request_body = CardPatch, responses((status = 200, body = CardDetail), (status = 404, body = Problem), (status = 503, body = Problem)))]
pub(super) async fn change(
    State(app): State<Arc<App>>,
    Path(id): Path<String>,
    StrictJson(patch): StrictJson<CardPatch>,
) -> Answer {
    let card = Id::try_from(id.clone()).map_err(|_| ProblemType::NotFound)?;
    gift_cards::set_blocked(&app.sql, &card, patch.is_blocked)
        .await
        .map_err(database_failed)?;
    let balances = Balances {
        sql: &app.sql,
        inventory: &app.inventory,
    };
    let reconciled = balances.reconcile(&id).await;
    reconciled.map_err(|error| failed(error.as_ref(), messages::inventory_unavailable()))?;
    show(State(app), Path(id)).await
}

fn check_balance(amount: i64) -> Result<(), Message> {
    match amount {
        ..=0 => Err(messages::balance_too_low(MAX_BALANCE)),
        1..=MAX_BALANCE => Ok(()),
        _ => Err(messages::balance_too_high(MAX_BALANCE)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_balance_of_zero_is_too_low() {
        let code = |amount| check_balance(amount).err()?.code;
        assert_eq!(code(0).as_deref(), Some("balance_too_low"));
        assert_eq!(code(MAX_BALANCE), None);
        assert_eq!(code(MAX_BALANCE + 1).as_deref(), Some("balance_too_high"));
    }
}
