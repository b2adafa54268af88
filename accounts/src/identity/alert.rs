//! Messages about products that are back in stock.

use std::sync::Arc;

use accounts_api::{CLIENT_HEADER, StockAlertRequest};
use axum::extract::State;
use http::{HeaderMap, StatusCode};
use notifications_api::{AlertRequest, ClientError, PushKey, Recipient};
use storefront_service::{Context, ProblemResponse, StrictJson, invalid, private};
use storefront_types::{Problem, ProblemType};

use super::{
    contact::Contact,
    limit::Limit,
    request::{language, text},
};
use crate::state::{Accounts, Answer};

/// Always empty.
#[derive(serde::Serialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct StockAlertAccepted {}

/// Sends one message when a product is back in stock. A signed-in shopper needs no `email`.
#[utoipa::path(post, path = accounts_api::paths::STOCK_ALERTS, request_body = StockAlertRequest,
    responses((status = 202, body = StockAlertAccepted, description = "The shop will write once"), (status = 400, body = Problem), (status = 403, body = Problem), (status = 429, body = Problem)))]
pub(crate) async fn add(
    State(accounts): State<Arc<Accounts>>,
    Context(context): Context,
    headers: HeaderMap,
    StrictJson(StockAlertRequest { sku, email }): StrictJson<StockAlertRequest>,
) -> Answer {
    let to = match email {
        Some(email) => Contact::parse(Some(&email), None)?.recipient(),
        None => accounts.own_address(&headers).await?,
    };
    Limit::alerts_for_client(text(&headers, CLIENT_HEADER))
        .take(&accounts.sql)
        .await?;
    let request = AlertRequest {
        to,
        sku,
        language: language(&headers),
    };
    let noted = accounts.notifications.add_alert(&context, &request).await;
    noted.map_err(|error| match error {
        ClientError::Refused(problem) if problem.kind() == Some(ProblemType::Forbidden) => {
            Problem::new(ProblemType::Forbidden).detail(
                "you already wait for 100 products; open a message about one of them to stop some",
            )
        }
        error => {
            tracing::warn!(%error, "a shopper cannot wait for a product");
            Problem::new(ProblemType::Unavailable)
                .detail("the shop cannot note this now; try again in a minute")
        }
    })?;
    Ok(private(StatusCode::ACCEPTED, &StockAlertAccepted {}))
}

/// Returns the key that browsers need to show messages about orders.
#[utoipa::path(get, path = accounts_api::paths::PUSH_KEY, responses((status = 200, body = PushKey)))]
pub(crate) async fn push_key(
    State(accounts): State<Arc<Accounts>>,
    Context(context): Context,
) -> Answer {
    let key = accounts
        .notifications
        .push_key(&context)
        .await
        .map_err(|error| {
            tracing::warn!(%error, "browsers cannot subscribe to messages");
            Problem::new(ProblemType::Unavailable)
                .detail("the shop cannot send messages to browsers now; try again in a minute")
        })?;
    Ok(private(StatusCode::OK, &key))
}

impl Accounts {
    async fn own_address(&self, headers: &HeaderMap) -> Result<Recipient, ProblemResponse> {
        let missing = || invalid("email", "enter an e-mail address, or sign in");
        let claims = self.shopper(headers).map_err(|_| missing())?;
        let profile = self.profile(claims.sub).await?;
        let email = profile.email.map(Recipient::Email);
        email
            .or(profile.phone_number.map(Recipient::PhoneNumber))
            .ok_or_else(missing)
    }
}
