//! An order has an invoice once it is paid or shipped, and a credit note for each later refund. With
//! sellers, each of them is several documents. A test order has none.

use std::collections::BTreeSet;

use guarantees::Violation;
use storefront_types::Sku;

use super::record::{ChangeKind, Record};

struct Kind {
    stored: &'static str,
    name: &'static str,
    missing: &'static str,
    wrong: &'static str,
}

const INVOICE: Kind = Kind {
    stored: "invoice",
    name: "invoice",
    missing: "invoice_missing",
    wrong: "wrong_invoice",
};

const CREDIT_NOTE: Kind = Kind {
    stored: "credit_note",
    name: "credit note",
    missing: "credit_note_missing",
    wrong: "wrong_credit_note",
};

pub(super) fn check(record: &Record) -> Vec<Violation> {
    if record.is_test {
        return Vec::from_iter(check_test_order(record));
    }
    if record.queued.contains(&true) {
        let what = "a document of it has failed to get its number";
        return vec![record.violation("document_pending", what)];
    }
    // The queue gives way to sales, so it has no deadline.
    if !record.queued.is_empty() {
        return Vec::new();
    }
    let Some(due_at) = invoiced_at(record) else {
        // An older unpaid order can have an invoice.
        return Vec::new();
    };
    let refunds = record.transitions.iter();
    let refunds = refunds.map(|(transition, change)| (transition.version, change.refund));
    let refunds = refunds.filter(|(_, refund)| *refund > 0);
    let (before, after): (Vec<_>, Vec<_>) = refunds.partition(|(version, _)| *version < due_at);
    let invoiced = record.quote.total - before.iter().map(|(_, refund)| refund).sum::<i64>();
    let documents = record.documents.iter();
    let notes = documents.filter(|document| document.kind == CREDIT_NOTE.stored);
    let versions = after.iter().map(|(version, _)| *version);
    let versions: BTreeSet<i32> = versions.chain(notes.map(|note| note.version)).collect();
    let notes = versions.into_iter().filter_map(|version| {
        let refund = after.iter().find(|(of, _)| *of == version);
        let refund = refund.map_or(0, |(_, refund)| *refund);
        compare(record, &CREDIT_NOTE, version, refund)
    });
    let invoice = compare(record, &INVOICE, 1, invoiced);
    invoice.into_iter().chain(notes).collect()
}

fn check_test_order(record: &Record) -> Option<Violation> {
    let mut skus = record.quote.lines.iter().map(|line| &line.sku);
    if let Some(sku) = skus.find(|sku| !Sku::parse(sku).is_ok_and(|sku| sku.is_test())) {
        let what = format!("it is marked as a test order and gets no invoice, but {sku} is real");
        return Some(record.violation(INVOICE.missing, what));
    }
    let has_document = !record.documents.is_empty() || !record.queued.is_empty();
    has_document.then(|| record.violation(INVOICE.wrong, "it is a test order, but has a document"))
}

/// The version of the order at which its invoice became due.
fn invoiced_at(record: &Record) -> Option<i32> {
    if record.quote.to_pay == 0 {
        return Some(1);
    }
    let causes = [
        ChangeKind::Paid,
        ChangeKind::Shipped,
        ChangeKind::HandedOver,
    ];
    let causes = causes.into_iter().filter_map(|kind| record.first(kind));
    causes.map(|cause| cause.version).min()
}

fn compare(record: &Record, kind: &Kind, version: i32, due: i64) -> Option<Violation> {
    let Kind { name, .. } = kind;
    let currency = &record.quote.currency;
    let all = record.documents.iter();
    let mut own =
        all.filter(|document| document.kind == kind.stored && document.version == version);
    if due > 0 && own.clone().next().is_none() {
        let what = format!("it has no {name} over {due} {currency}");
        return Some(record.violation(kind.missing, what));
    }
    let total: i64 = own
        .clone()
        .map(|document| document.total)
        .sum::<Option<_>>()?;
    let what = if total != due {
        format!("its {name} has {total} instead of {due}")
    } else if own
        .clone()
        .any(|one| one.currency.as_ref() != Some(currency))
    {
        format!("its {name} is not in {currency}")
    } else if own.any(|document| !document.is_reported) {
        format!("sales reports count its {name} with another amount than {total} {currency}")
    } else {
        return None;
    };
    Some(record.violation(kind.wrong, what))
}
