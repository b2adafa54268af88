//! Validates the commands of staff.

use http::HeaderMap;
use orders_api::{
    CancelCommand, MAX_CART_LINES, RefundCommand, RefundedGoods, ReturnLine, ShipCommand,
    UnitsFrom, UnitsOf,
};
use serde_json::json;
use storefront_service::{ProblemResponse, Staff, invalid};
use storefront_types::{CallContext, OrderId, Problem, ProblemType};
use texts::clean;

use super::checkout_routes::{idempotency_key, required_key};
use crate::{
    order::{Dossier, LifeCommand, Refused, TransitionError, WantedRefund, Wish},
    outbox::{ReturnedUnits, Units, UnitsAt},
    recovery::record_now,
    state::{Desk, calling_seller, no_such_order, unavailable},
};

/// Longest texts in characters.
const MAX_REASON: usize = 500;
const MAX_CARRIER: usize = 60;
const MAX_TRACKING: usize = 100;
pub(super) const MAX_REFERENCE: usize = 200;

/// A bounded text of one line.
pub(super) fn text(name: &str, text: &str, most: usize) -> Result<String, ProblemResponse> {
    let text = clean::line(text);
    if text.is_empty() || clean::length(&text) > most {
        return Err(invalid(name, &format!("use 1 to {most} characters")));
    }
    Ok(text)
}

pub(super) fn optional(
    name: &str,
    given: Option<&str>,
    most: usize,
) -> Result<Option<String>, ProblemResponse> {
    given.map(|given| text(name, given, most)).transpose()
}

pub(super) fn reason(given: Option<&str>) -> Result<Option<String>, ProblemResponse> {
    optional("reason", given, MAX_REASON)
}

fn bounded<T>(lines: &[T]) -> Result<(), ProblemResponse> {
    match lines.len() {
        0..=MAX_CART_LINES => Ok(()),
        _ => Err(invalid(
            "lines",
            &format!("an order has at most {MAX_CART_LINES} lines"),
        )),
    }
}

pub(super) fn units(lines: &[UnitsOf]) -> Result<Vec<Units>, ProblemResponse> {
    bounded(lines)?;
    Ok(lines
        .iter()
        .map(|line| Units {
            sku: line.sku.clone(),
            quantity: line.quantity.get(),
        })
        .collect())
}

pub(super) fn allocate(lines: Vec<UnitsFrom>) -> Result<LifeCommand, ProblemResponse> {
    // A line may come from several places.
    if lines.len() > 4 * MAX_CART_LINES {
        return Err(invalid(
            "lines",
            &format!("at most {} of them", 4 * MAX_CART_LINES),
        ));
    }
    let line = |line: UnitsFrom| UnitsAt {
        sku: line.sku,
        quantity: line.quantity.get(),
        location: line.location,
    };
    Ok(LifeCommand::Allocate {
        lines: lines.into_iter().map(line).collect(),
    })
}

pub(super) fn ship(said: &ShipCommand) -> Result<LifeCommand, ProblemResponse> {
    Ok(LifeCommand::Ship {
        carrier: text("carrier", &said.carrier, MAX_CARRIER)?,
        tracking: optional("tracking", said.tracking.as_deref(), MAX_TRACKING)?,
        lines: units(&said.lines)?,
    })
}

/// Gives a parcel that has left another tracking number.
pub(super) fn track(
    parcel: u32,
    carrier: Option<&str>,
    tracking: &str,
) -> Result<LifeCommand, ProblemResponse> {
    Ok(LifeCommand::Track {
        parcel,
        carrier: optional("carrier", carrier, MAX_CARRIER)?,
        tracking: text("tracking", tracking, MAX_TRACKING)?,
    })
}

pub(super) fn take_back(lines: Vec<ReturnLine>) -> Result<LifeCommand, ProblemResponse> {
    bounded(&lines)?;
    let line = |ReturnLine {
                    sku,
                    quantity,
                    restock,
                    location,
                }| ReturnedUnits {
        sku,
        quantity: quantity.get(),
        restock,
        location,
    };
    Ok(LifeCommand::Return {
        lines: lines.into_iter().map(line).collect(),
    })
}

pub(super) fn cancel(said: &CancelCommand) -> Result<LifeCommand, ProblemResponse> {
    let command = match units(&said.lines)? {
        lines if lines.is_empty() => LifeCommand::Cancel,
        lines => LifeCommand::CancelUnits { lines },
    };
    Ok(command.for_seller(said.seller.as_ref()))
}

pub(super) fn refund(said: &RefundCommand) -> Result<LifeCommand, ProblemResponse> {
    Ok(refund_of_any_part(said)?.for_seller(said.seller.as_ref()))
}

fn refund_of_any_part(said: &RefundCommand) -> Result<LifeCommand, ProblemResponse> {
    let (lines, restock) = match (said.lines.as_slice(), said.amount, said.goods) {
        (lines @ [_, ..], None, RefundedGoods::Keep) => {
            return Ok(LifeCommand::Refund(WantedRefund::Lines(units(lines)?)));
        }
        ([], Some(amount), RefundedGoods::Keep) => {
            return Ok(LifeCommand::Refund(WantedRefund::Amount(amount)));
        }
        (lines @ [_, ..], None, goods) => (units(lines)?, goods == RefundedGoods::Restock),
        ([], Some(_), _) => return Err(invalid("goods", "name the goods in lines, or use keep")),
        _ => return Err(invalid("amount", "send either lines or an amount")),
    };
    // A return also refunds its units, unless they were refunded before.
    let returned = |Units { sku, quantity }: Units| ReturnedUnits {
        sku,
        quantity,
        restock,
        location: None,
    };
    Ok(LifeCommand::Return {
        lines: lines.into_iter().map(returned).collect(),
    })
}

/// The sender of the request that this task handles.
pub(super) fn actor() -> String {
    Staff::current().map_or_else(|| "staff".to_owned(), |staff| staff.to_string())
}

/// Builds the command of a member of staff. It needs an `Idempotency-Key` if its repetition would
/// have another effect. That of a seller reaches only the seller's part.
pub(super) fn wish(
    id: &str,
    headers: &HeaderMap,
    why: Option<&str>,
    command: LifeCommand,
) -> Result<Wish, ProblemResponse> {
    let order = id
        .parse()
        .map_err(|_| invalid("id", "an order id is a UUID"))?;
    let needs_key = matches!(
        command.plain(),
        LifeCommand::Ship { .. }
            | LifeCommand::CancelUnits { .. }
            | LifeCommand::Return { .. }
            | LifeCommand::Refund(_)
            | LifeCommand::Receive {
                amount: Some(_),
                ..
            }
            | LifeCommand::PayBack { .. }
    );
    let key = if needs_key {
        Some(required_key(headers)?)
    } else {
        idempotency_key(headers)?
    };
    let seller = calling_seller();
    // Two sellers may choose the same key for one order.
    let key = key.map(|key| match &seller {
        Some(seller) => format!("seller:{seller} {}", key.as_str()),
        None => key.as_str().to_owned(),
    });
    Ok(Wish {
        order,
        command: command.for_seller(seller.as_ref()),
        actor: actor(),
        reason: reason(why)?,
        key,
        seen: None,
    })
}

/// Lets the shopper order more after the money came, or after the order ended.
pub(super) async fn free_hold(desk: &Desk, order: &Dossier) {
    if order.life.bill.is_some() && !order.life.may_expire() {
        desk.checkouts.services.holds.free(order.id).await;
    }
}

/// Changes an order. If PostgreSQL lacks an accepted order, records it first.
pub(super) async fn carry_out(
    desk: &Desk,
    context: &CallContext,
    wish: &Wish,
) -> Result<Dossier, ProblemResponse> {
    let mut done = desk.life.transition(wish).await;
    if matches!(done, Err(TransitionError::NotFound)) && recorded(desk, context, wish.order).await?
    {
        done = desk.life.transition(wish).await;
    }
    let kind = wish.command.name();
    count(kind, done.is_ok());
    if let Ok(order) = &done {
        free_hold(desk, order).await;
    }
    done.map_err(|error| refusal(wish.order, error))
}

pub(super) fn count(command: &'static str, is_done: bool) {
    metrics::counter!("orders_transitions_total", "command" => command, "outcome" => if is_done { "done" } else { "refused" })
        .increment(1);
}

/// The answer to a command that changed nothing.
pub(super) fn refusal(order: OrderId, error: TransitionError) -> ProblemResponse {
    match error {
        TransitionError::NotFound => no_such_order(),
        TransitionError::Refused(refused) => problem(&refused).into(),
        TransitionError::KeyReused => {
            let detail =
                "this Idempotency-Key belongs to another command of this order; use a new one";
            Problem::new(ProblemType::IdempotencyKeyReused)
                .detail(detail)
                .into()
        }
        TransitionError::Changed(version) => {
            let detail = "someone changed the order after you read it; read it again, and repeat your change";
            Problem::new(ProblemType::VersionConflict)
                .detail(detail)
                .member("version", version)
                .into()
        }
        TransitionError::Database(error) => {
            tracing::warn!(%error, %order, "an order cannot be changed now");
            unavailable("orders cannot be changed now; repeat the command")
        }
    }
}

pub(super) async fn recorded(
    desk: &Desk,
    context: &CallContext,
    id: OrderId,
) -> Result<bool, ProblemResponse> {
    record_now(&desk.orders, &desk.inventory, context, id)
        .await
        .map_err(|error| {
            tracing::warn!(%error, order = %id, "an accepted order cannot be recorded now");
            unavailable("the shop cannot change orders now; repeat the command")
        })
}

fn problem(refused: &Refused) -> Problem {
    let conflict = |detail: String| Problem::new(ProblemType::OrderConflict).detail(detail);
    match refused {
        Refused::NotNow {
            status,
            wanted,
            allowed,
        } => {
            let may = if allowed.is_empty() {
                "nothing".to_owned()
            } else {
                allowed.join(", ")
            };
            conflict(format!(
                "the order is {}, so {wanted} is not possible; possible: {may}",
                status.as_str()
            ))
        }
        Refused::TooMany {
            sku,
            requested,
            possible,
        } => {
            let line = json!({"sku": sku, "requested": requested, "possible": possible});
            conflict(format!(
                "the command names {requested} units of {sku}, but only {possible} are possible"
            ))
            .lines(vec![line])
        }
        Refused::CardIsUsed { sku } => conflict(format!(
            "a gift card {sku} has paid for another order, so it cannot come back; leave it out, or block it and refund an amount"
        )),
        Refused::TooManyTags => invalid("tags", "an order has at most 20 tags; remove one first").0,
        Refused::OtherPhone => {
            let reason = "use the phone number of the order, or an e-mail address";
            invalid("contact.phone_number", reason).0
        }
        Refused::TooManyContacts => {
            let reason = "too many addresses got a confirmation for this order; use the contact of the order";
            invalid("contact.email", reason).0
        }
        Refused::PaymentLost => {
            let detail = "the payment of this order has failed, so the goods must not leave; ask the customer to pay again and mark the order as paid, try the payment again, or cancel the order";
            conflict(detail.to_owned())
        }
        Refused::TooOften => {
            conflict("the order was changed more often than any order is".to_owned())
        }
        Refused::UnknownParcel { parcel } => {
            Problem::new(ProblemType::NotFound).detail(format!("the order has no parcel {parcel}"))
        }
        Refused::UnknownReturn { number } => {
            Problem::new(ProblemType::NotFound).detail(format!("the order has no return {number}"))
        }
        Refused::IsWithdrawal { number } => conflict(format!(
            "the shopper withdrew from the contract with return {number}, which a shop cannot decline"
        )),
        Refused::TooMuch { possible } => {
            conflict(format!("the order has {possible} left to refund"))
                .member("possible", possible)
        }
        Refused::PaidAsAWhole => {
            let reason = "this order is paid as a whole; leave the amount out";
            invalid("amount", reason).0
        }
        Refused::NoMoney => invalid("amount", "say how much money came").0,
        Refused::OtherCurrency { currency } => {
            invalid("amount.currency", &format!("the order is in {currency}")).0
        }
        Refused::UnknownLine { sku } => {
            invalid("lines", &format!("the order has no line of {sku}")).0
        }
        Refused::TwiceNamed { sku } => {
            invalid(
                "lines",
                &format!("{sku} is named twice; name it once with the sum"),
            )
            .0
        }
        Refused::NoSuchPart => no_such_order().0,
        Refused::WhichPart => {
            let reason =
                "this order has goods of sellers; name the lines, or the seller of a refund";
            invalid("lines", reason).0
        }
        Refused::Empty => invalid("lines", "name at least one").0,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn texts_of_people_count_characters() {
        for (typed, kept) in [
            (
                "Too small.\r\nThe colour is wrong.",
                "Too small. The colour is wrong.",
            ),
            (" 00340\u{a0}4346\t", "00340 4346"),
            ("\u{202a}DHL\u{202c}\0", "DHL"),
        ] {
            assert_eq!(text("reason", typed, 500).ok().as_deref(), Some(kept));
        }
        for letter in ["\u{6771}", "\u{e01}", "\u{5d0}", "\u{1f98a}"] {
            assert!(text("reason", &letter.repeat(500), 500).is_ok());
            assert!(text("reason", &letter.repeat(501), 500).is_err());
        }
        for blank in ["", " \r\n", "\u{200b}"] {
            assert!(text("reason", blank, 500).is_err(), "{blank:?}");
        }
    }
}
