//! Applies a transition to an order, and turns its refusal into a problem.

use orders_http::{failed, no_such_order};
use orders_records::{OrderAggregate, Refused, TransitionError, TransitionRequest, record_now};
use serde_json::json;
use sha2::Digest;
use storefront_service::{ProblemResponse, invalid};
use storefront_types::{CallContext, OrderId, Problem, ProblemType};

use crate::app::App;

/// Lets the shopper order more after the money came, or after the order ended.
pub(crate) async fn free_hold(app: &App, order: &OrderAggregate) {
    if order.state.bill.is_some() && !order.state.may_expire() {
        app.checkouts.services.holds.free(order.id).await;
    }
}

/// Changes an order. If PostgreSQL lacks an accepted order, records it first.
pub(crate) async fn carry_out(
    app: &App,
    context: &CallContext,
    request: &TransitionRequest,
) -> Result<OrderAggregate, ProblemResponse> {
    let mut done = app.states.transition(request).await;
    if matches!(done, Err(TransitionError::NotFound))
        && recorded(app, context, request.order).await?
    {
        done = app.states.transition(request).await;
    }
    let kind = request.command.name();
    count(kind, done.is_ok());
    if let Ok(order) = &done {
        free_hold(app, order).await;
    }
    done.map_err(|error| refusal(request.order, error))
}

pub(crate) fn count(command: &'static str, is_done: bool) {
    metrics::counter!("orders_transitions_total", "command" => command, "outcome" => if is_done { "done" } else { "refused" })
        .increment(1);
}

/// The answer to a command that changed nothing.
pub(crate) fn refusal(order: OrderId, error: TransitionError) -> ProblemResponse {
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
            let _order = tracing::warn_span!("transition", %order).entered();
            failed(&error, "orders cannot be changed now; repeat the command")
        }
    }
}

pub(crate) async fn recorded(
    app: &App,
    context: &CallContext,
    id: OrderId,
) -> Result<bool, ProblemResponse> {
    record_now(&app.orders, &app.inventory, context, id)
        .await
        .map_err(|error| {
            failed(
                &error,
                "the shop cannot change orders now; repeat the command",
            )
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
        Refused::NoSuchSubOrder => no_such_order().0,
        Refused::AmbiguousSubOrder => {
            let reason =
                "this order has goods of sellers; name the lines, or the seller of a refund";
            invalid("lines", reason).0
        }
        Refused::Empty => invalid("lines", "name at least one").0,
    }
}
