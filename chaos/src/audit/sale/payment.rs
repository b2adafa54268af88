//! The payment of an order has its amount, and the state that its history says.

use guarantees::Violation;

use super::record::{ChangeKind, Record};

/// The actor of changes that follow a capture. Staff can also mark an order as paid.
const PROVIDER: &str = "payments";

pub(super) fn check(record: &Record) -> Option<Violation> {
    let quote = &record.quote;
    let paid = record.first(ChangeKind::Paid);
    let was_captured = paid.is_some_and(|paid| paid.actor == PROVIDER);
    let Some(payment) = &record.payment else {
        // A shop without a provider has no payments at all.
        let what = "the provider paid it, but it has no payment";
        return was_captured.then(|| record.violation("payment_missing", what));
    };
    let due = match quote.pay_later {
        Some(_) => 0,
        None => quote.to_pay,
    };
    if payment.amount != due || payment.currency != quote.currency {
        let what = format!(
            "its payment is {} {}, but the provider has to take {due} {}",
            payment.amount, payment.currency, quote.currency
        );
        return Some(record.violation("wrong_payment", what));
    }
    let is_cancelled = record.first(ChangeKind::Cancelled).is_some();
    // A capture changes the order first, and the payment afterwards.
    let what = match payment.state.as_str() {
        "captured" if paid.is_none() && !is_cancelled => {
            "its payment is captured, but it is unpaid"
        }
        "voided" if !is_cancelled => "its payment is voided, but it is not cancelled",
        "voided" | "failed" if was_captured => "it is paid, but its payment was never captured",
        _ => return None,
    };
    Some(record.violation("wrong_payment_state", what))
}

/// An order that is paid without the provider is listed with the money that is open.
pub(super) fn check_bill(record: &Record) -> Option<Violation> {
    // The row of a new order follows a moment after the order.
    if record.awaited.is_none() && record.transitions.is_empty() && !record.order.is_old {
        return None;
    }
    let open = record.quote.pay_later.as_ref().map_or(0, |_| open(record));
    let listed = record.awaited.unwrap_or(0);
    (open != listed).then(|| {
        let what =
            format!("its history leaves {open} to pay, but the list of unpaid orders has {listed}");
        record.violation("wrong_amount_due", what)
    })
}

/// Negative if the shop has to send money back.
fn open(record: &Record) -> i64 {
    let quote = &record.quote;
    let mut received = 0;
    let mut waived = 0;
    let mut refunded = 0;
    // Gift cards get their part of a refund first.
    let owed = |refunded: i64| quote.to_pay.min(quote.total - refunded).max(0);
    for (_, change) in &record.transitions {
        refunded += change.refund;
        match change.kind {
            ChangeKind::Paid => {
                let missing = (owed(refunded) - received - waived).max(0);
                let amount = change.amount.unwrap_or(missing);
                received += amount;
                waived += (missing - amount).max(0);
            }
            ChangeKind::Received => received += change.amount.unwrap_or(0),
            ChangeKind::PaidBack => received -= change.amount.unwrap_or(0),
            _ => {}
        }
    }
    (owed(refunded) - received - waived).max(-received.max(0))
}
