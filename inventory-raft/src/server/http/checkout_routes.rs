//! Routes of checkouts. They answer `404` while a member lacks their command set.

use std::{sync::Arc, time::Duration};

use axum::{
    extract::{Path, State},
    response::{IntoResponse, Response},
};
use http::HeaderMap;
use inventory_api::{
    CheckoutBatch, CheckoutDecision, CheckoutIntent, CheckoutLookup, CheckoutOutcome,
    CommandRequest, Consistency, MAX_BATCH_COMMANDS, MAX_CHECKOUT_NAMES, MAX_LINES, MAX_PREFERRED,
};
use storefront_service::{ProblemResponse, StrictJson};
use storefront_types::{Problem, ProblemType};

use super::{
    api::Api,
    command_routes::{command, invalid, lines, ttl},
    early_answer, error,
};
use crate::{
    clock,
    ledger::{CHECKOUT_SET, Checkout, Command, Intent, LogTime, Outcome},
    storage::limits::{MAX_BATCH_BODY_BYTES, MAX_COMMAND_BODY_BYTES},
};

const MAX_STALENESS_MS: u64 = 2_000;

type Answer = Result<Response, Response>;

/// Only the leader hears from all members.
fn check_known(api: &Api) -> Result<(), Response> {
    if api.node.is_leader() && api.node.check_known(CHECKOUT_SET).is_err() {
        let detail = "a member is too old for checkouts. Upgrade all nodes of the inventory";
        let problem = Problem::new(ProblemType::NotFound).detail(detail);
        return Err(ProblemResponse(problem).into_response());
    }
    Ok(())
}

fn at_most(name: &str, length: usize, most: usize) -> Result<(), ProblemResponse> {
    match length <= most {
        true => Ok(()),
        false => Err(invalid(name, format!("must have at most {most} items"))),
    }
}

/// The ledger compares a request's arrival with the stamps of earlier answers. While its clock is ahead,
/// every repeat would seem older than those. The result is never later than the log's clock at the
/// arrival, so a late attempt stays late.
fn on_log_clock(api: &Api, asked_at: LogTime, now: LogTime) -> LogTime {
    let age = Duration::from_millis(now.0.saturating_sub(asked_at.0));
    let slowed = api.node.shared.log_clock.before(age);
    asked_at.max(slowed.unwrap_or_default())
}

/// `is_full`: the ledger may take no more stock, but still answers what it has decided.
fn add(
    commands: &mut Vec<Command>,
    checkout: inventory_api::Checkout,
    asked_at: LogTime,
    is_full: bool,
) -> Result<(), ProblemResponse> {
    at_most("names", checkout.names.len(), MAX_CHECKOUT_NAMES)?;
    let intent = match checkout.intent {
        CheckoutIntent::Buy { .. } if is_full => Intent::Refuse,
        CheckoutIntent::Buy {
            lines: wanted,
            ttl_ms,
            memo,
            mut preferred,
            allowances,
        } => {
            at_most("allowances", allowances.len(), MAX_LINES)?;
            for allowance in allowances {
                commands.push(command(CommandRequest::InAdvance(allowance))?);
            }
            preferred.truncate(MAX_PREFERRED);
            Intent::Buy {
                lines: lines(wanted)?,
                ttl_ms: ttl_ms.map(ttl).transpose()?,
                memo: memo.map(|memo| memo.0),
                preferred,
            }
        }
        CheckoutIntent::Close { ttl_ms, keeps_hold } => Intent::Close { ttl_ms, keeps_hold },
        _ => Intent::Refuse,
    };
    commands.push(Command::Checkout(Box::new(Checkout {
        cart: checkout.cart,
        names: checkout.names,
        has_key: checkout.has_key,
        asked_at,
        terms: checkout.terms,
        over: checkout.over,
        intent,
    })));
    Ok(())
}

/// Decides for each checkout whether it is new, repeated or late, and holds or sells the lines of a new
/// one. Safe to repeat.
#[utoipa::path(post, path = inventory_api::paths::CHECKOUTS, request_body = CheckoutBatch,
    params(("Inventory-Attempt" = Option<uuid::Uuid>, Header, description = "A new random id, to ask a nearer node for the response")),
    responses((status = 200, body = Vec<CheckoutOutcome>), (status = 404, body = Problem)))]
pub(super) async fn checkouts(
    State(api): State<Arc<Api>>,
    headers: HeaderMap,
    StrictJson(batch): StrictJson<CheckoutBatch, MAX_BATCH_BODY_BYTES>,
) -> Answer {
    check_known(&api)?;
    let is_full = api.monitor.status().is_full;
    let is_turned_away = |checkout: &inventory_api::Checkout| {
        is_full && matches!(checkout.intent, CheckoutIntent::Buy { .. })
    };
    let turned_away: Vec<bool> = batch.checkouts.iter().map(is_turned_away).collect();
    let mut commands = Vec::with_capacity(batch.checkouts.len());
    let now = api.node.agreed_time().max(clock::now());
    for checkout in batch.checkouts {
        let asked_at = on_log_clock(&api, LogTime(checkout.asked_at_ms), now);
        add(&mut commands, checkout, asked_at, is_full).map_err(IntoResponse::into_response)?;
    }
    if !(1..=MAX_BATCH_COMMANDS).contains(&commands.len()) {
        let reason = format!("must have between 1 and {MAX_BATCH_COMMANDS} items and allowances");
        return Err(invalid("checkouts", reason).into_response());
    }
    let view = api.node.view();
    // Other nodes do not know that this one is full, so their response would differ.
    let attempt = early_answer::attempt_of(&headers).filter(|_| !turned_away.contains(&true));
    let mut outcomes = of_checkouts(api.submit(commands, attempt, &view).await?);
    for (outcome, is_turned_away) in outcomes.iter_mut().zip(turned_away) {
        if is_turned_away && outcome.decision == CheckoutDecision::Nothing {
            *outcome = CheckoutDecision::Stale.into();
        }
    }
    Ok(error::found(outcomes, &view))
}

/// Without the outcomes of the allowances.
fn of_checkouts(outcomes: impl IntoIterator<Item = Outcome>) -> Vec<CheckoutOutcome> {
    let outcomes = outcomes.into_iter();
    outcomes.filter_map(|of| Some(*of.checkout?)).collect()
}

/// Waits up to 4 s until this node applies the checkouts with this `Inventory-Attempt`, and responds as the
/// leader does. A `404` says nothing about them.
#[utoipa::path(get, path = inventory_api::paths::CHECKOUTS_ATTEMPT, params(("attempt" = uuid::Uuid, Path)),
    responses((status = 200, body = Vec<CheckoutOutcome>), (status = 404, body = Problem)))]
pub(super) async fn checkouts_attempt(
    State(api): State<Arc<Api>>,
    Path(attempt): Path<String>,
) -> Result<Response, ProblemResponse> {
    let decided = early_answer::decided(&api, &attempt).await?;
    let outcomes = of_checkouts(decided.into_iter().map(|(_, outcome)| outcome));
    Ok(error::found(outcomes, &api.node.view()))
}

/// The result of a key, or else the cart's sale, its close or its last hold. Linearizable by default.
#[utoipa::path(post, path = inventory_api::paths::CHECKOUT_LOOKUP, request_body = CheckoutLookup,
    responses((status = 200, body = CheckoutOutcome), (status = 404, body = Problem)))]
pub(super) async fn look_up_checkout(
    State(api): State<Arc<Api>>,
    StrictJson(lookup): StrictJson<CheckoutLookup, MAX_COMMAND_BODY_BYTES>,
) -> Answer {
    at_most("names", lookup.names.len(), MAX_CHECKOUT_NAMES)
        .map_err(IntoResponse::into_response)?;
    match lookup.consistency {
        Consistency::Linearizable => {
            api.linearize().await?;
            check_known(&api)?;
        }
        Consistency::Local => _ = api.as_of(Some(MAX_STALENESS_MS))?,
    }
    let view = api.node.view();
    let applied = api.node.shared.read();
    let found = applied
        .inventory
        .look_up_checkout(lookup.cart, &lookup.names);
    drop(applied);
    Ok(error::found(found, &view))
}
