//! A guest signed in: the guest's cart and orders belong to the account now.

use std::{sync::Arc, time::Duration};

use axum::{
    extract::State,
    response::{IntoResponse, Response},
};
use base64::{Engine, engine::general_purpose::STANDARD};
use http::{HeaderMap, StatusCode};
use orders_api::{JoinRequest, PREPARED_JOIN_HEADER};
use orders_http::failed;
use orders_records::OrderStore;
use storefront_service::{Context, ProblemResponse, StrictJson};
use storefront_token::{Claims, Kind};
use storefront_types::{Problem, ProblemType, ShopperId};

use crate::{app::App, cart::Owner, checkout::PreparedJoin};

/// A sign-in needs PostgreSQL, so few links wait for it. They wait for a quarter of an hour.
const LINK_ATTEMPTS: u32 = 900;
const LINK_PAUSE: Duration = Duration::from_secs(1);

const ADVICE: &str = "the shop cannot link orders now; try again in a few seconds";

fn guest_and_account(
    app: &App,
    headers: &HeaderMap,
    guest_token: &str,
) -> Result<(Arc<Claims>, Arc<Claims>), ProblemResponse> {
    let account = app.sessions.needed(headers)?;
    let guest = app.sessions.verify(guest_token)?;
    if account.kind != Kind::Shopper || guest.kind != Kind::Guest {
        return Err(Problem::new(ProblemType::Forbidden)
            .detail("a guest's cart can only move to an account")
            .into());
    }
    Ok((guest, account))
}

/// Links the guest's orders, and returns what [`join`] needs to move the cart without PostgreSQL.
///
/// Only `accounts` reaches this route, right after it has verified the address.
pub(super) async fn prepare(
    State(app): State<Arc<App>>,
    Context(context): Context,
    headers: HeaderMap,
    StrictJson(request): StrictJson<JoinRequest>,
) -> Result<Response, ProblemResponse> {
    let (guest, account) = guest_and_account(&app, &headers, &request.guest_token)?;
    let checkouts = app.checkouts.with_context(context);
    let owners = [&*guest, &*account].map(Owner::from);
    let claim = app.orders.link(guest.sub, account.sub, &request.address);
    let prepared = checkouts.prepare_join(&owners[0], &owners[1], claim).await;
    let prepared = prepared.map_err(|error| failed(&error, ADVICE))?;
    let prepared = STANDARD.encode(serde_json::to_vec(&prepared).unwrap_or_default());
    Ok((StatusCode::NO_CONTENT, [(PREPARED_JOIN_HEADER, prepared)]).into_response())
}

fn prepared(headers: &HeaderMap) -> Option<PreparedJoin> {
    let json = STANDARD.decode(headers.get(PREPARED_JOIN_HEADER)?).ok()?;
    serde_json::from_slice(&json).ok()
}

/// Gives the cart of a guest to the account that sends the request, and the guest's orders whose
/// contact is the proved address.
///
/// Only edges reach this route. They call it right after `accounts` has verified the address.
pub(super) async fn join(
    State(app): State<Arc<App>>,
    Context(context): Context,
    headers: HeaderMap,
    StrictJson(JoinRequest {
        guest_token,
        address,
    }): StrictJson<JoinRequest>,
) -> Result<Response, ProblemResponse> {
    let (guest, account) = guest_and_account(&app, &headers, &guest_token)?;
    let checkouts = app.checkouts_for(context, &account, &headers);
    let owner = Owner::from(&*account);
    let prepared = prepared(&headers);
    metrics::counter!("orders_sign_ins_total", "prepared" => prepared.is_some().to_string())
        .increment(1);
    if prepared.is_none() {
        // The same crossing brings the account's cart into Redis. `take_over` reports a failure.
        let (linked, _) = tokio::join!(
            app.orders.link(guest.sub, account.sub, &address),
            checkouts.carts.load(&owner)
        );
        match linked {
            Ok(()) => {}
            // The shopper has the new session already, so the cart cannot wait.
            Err(error) if error.is_outage() => {
                tokio::spawn(link_later(
                    app.orders.clone(),
                    guest.sub,
                    account.sub,
                    address,
                ));
            }
            Err(error) => return Err(failed(&error, ADVICE)),
        }
    }
    checkouts
        .take_over(&Owner::from(&*guest), &owner, prepared.as_ref())
        .await?;
    checkouts.note_customer(&owner, prepared.as_ref()).await;
    Ok(StatusCode::NO_CONTENT.into_response())
}

async fn link_later(orders: OrderStore, guest: ShopperId, account: ShopperId, address: String) {
    for _ in 0..LINK_ATTEMPTS {
        tokio::time::sleep(LINK_PAUSE).await;
        if orders.link(guest, account, &address).await.is_ok() {
            return;
        }
    }
    tracing::error!(%guest, %account, "an account lacks its guest orders; their links still open them");
}
