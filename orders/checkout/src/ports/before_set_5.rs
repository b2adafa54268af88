//! Keeps the shop selling if `orders` was upgraded before the inventory. The commands of released versions
//! sell a cart once, but know no keys, and fence no attempts.

use std::time::Duration;

use inventory_api::{
    CLOSED_SKU, CartReservation, Checkout, CheckoutDecision as Decision, CheckoutIntent,
    CheckoutLookup, CheckoutOutcome, ClientError, Consistency, LineRequest, MAX_CART_HOLDS,
    MIN_TTL_MS, OutcomeCode, PurchaseRequest, ReserveRequest, cart_ids,
};
use storefront_types::{CallContext, Quantity, ReservationId, Sku};

use super::{Command, Inventory};

type Called<T> = Result<T, ClientError>;

/// The sale among these ids, or else their last hold.
async fn last(
    inventory: &(impl Inventory + ?Sized),
    context: &CallContext,
    ids: &[ReservationId],
    consistency: Consistency,
) -> Called<Option<CartReservation>> {
    let mut last = None;
    for known in inventory.reservations(context, ids, consistency).await? {
        let units = known
            .lines
            .into_iter()
            .map(|line| (line.sku, line.quantity));
        let found = last.insert(CartReservation::new(known.id, known.state, units.collect()));
        found.memo = known.memo;
        if found.is_sold() {
            break;
        }
    }
    Ok(last)
}

pub(crate) async fn look_up(
    inventory: &(impl Inventory + ?Sized),
    context: &CallContext,
    lookup: &CheckoutLookup,
) -> Called<CheckoutOutcome> {
    let ids: Vec<_> = cart_ids(lookup.cart).collect();
    let last = last(inventory, context, &ids, lookup.consistency).await?;
    Ok(last.map_or(Decision::Nothing, Decision::Found).into())
}

fn close(id: ReservationId, intent: &CheckoutIntent) -> Command {
    let ttl_ms = match intent {
        CheckoutIntent::Close { ttl_ms, .. } => *ttl_ms,
        CheckoutIntent::Buy { ttl_ms, .. } => ttl_ms.unwrap_or(MIN_TTL_MS),
        _ => MIN_TTL_MS,
    };
    let line = Sku::parse(CLOSED_SKU).ok().zip(Quantity::new(1).ok());
    let line = line.map(|(sku, quantity)| LineRequest {
        sku,
        quantity,
        locations: Vec::new(),
        may_split: true,
    });
    let request = ReserveRequest {
        id,
        lines: line.into_iter().collect(),
        ttl_ms,
        memo: None,
    };
    Command::Reserve(request, [].into())
}

/// `None` if somebody has used the id already.
async fn take(
    inventory: &(impl Inventory + ?Sized),
    context: &CallContext,
    (nth, id): (usize, ReservationId),
    intent: &CheckoutIntent,
) -> Called<Option<Decision>> {
    if let CheckoutIntent::Buy {
        lines,
        ttl_ms,
        memo,
        preferred,
        allowances,
    } = intent.clone()
        && nth < MAX_CART_HOLDS
    {
        let command = match ttl_ms {
            Some(ttl_ms) => {
                let request = ReserveRequest {
                    id,
                    lines,
                    ttl_ms,
                    memo,
                };
                Command::Reserve(request, preferred.into())
            }
            None => Command::Purchase(PurchaseRequest { id, lines, memo }, preferred.into()),
        };
        let outcome = inventory.send_after(context, &allowances, command).await?;
        match outcome.outcome {
            _ if outcome.replayed => return Ok(None),
            OutcomeCode::Ok => return Ok(Some(Decision::Made(id))),
            OutcomeCode::ConflictingDuplicate => {}
            _ => return Ok(Some(Decision::Short(outcome.lines))),
        }
    }
    // Only a closed id takes the closing command for a repetition.
    let closed = inventory.send(context, close(id, intent)).await?.outcome;
    Ok((closed != OutcomeCode::ConflictingDuplicate).then_some(Decision::Closed(id)))
}

pub(crate) async fn checkout(
    inventory: &(impl Inventory + ?Sized),
    context: &CallContext,
    checkout: &Checkout,
) -> Called<CheckoutOutcome> {
    let intent = &checkout.intent;
    let ids: Vec<_> = cart_ids(checkout.cart).collect();
    let mut known = last(inventory, context, &ids, Consistency::Linearizable).await?;
    let first = known.as_ref().map_or(checkout.cart, |known| known.id);
    let mut outcome = CheckoutOutcome::from(Decision::Closed(ids[MAX_CART_HOLDS]));
    let ends_holds = matches!(
        intent,
        CheckoutIntent::Close {
            keeps_hold: false,
            ..
        }
    );
    for (nth, id) in ids
        .into_iter()
        .enumerate()
        .skip_while(|(_, id)| *id != first)
    {
        if known.is_none() && *intent != CheckoutIntent::Refuse {
            if let Some(decision) = take(inventory, context, (nth, id), intent).await? {
                outcome.decision = decision;
                break;
            }
            known = last(inventory, context, &[id], Consistency::Linearizable).await?;
        }
        let is_passed = ends_holds || checkout.over == Some(id);
        match known.take() {
            Some(found) if found.is_sold() || (found.is_held() && !is_passed) => {
                outcome.decision = Decision::Found(found);
                break;
            }
            _ if *intent == CheckoutIntent::Refuse => return Ok(Decision::Nothing.into()),
            Some(hold) if hold.is_held() => {
                if inventory.release(context, id).await?.outcome == OutcomeCode::AlreadyConfirmed {
                    let waited = Duration::ZERO;
                    return Err(ClientError::OutcomeUnknown { waited });
                }
                outcome.ended = Some(id);
            }
            _ => {}
        }
    }
    Ok(outcome)
}
