//! Replays the history of an order: its status, and what became of its units.

use std::collections::BTreeMap;

use guarantees::{
    Violation,
    restocks::{self, Restock},
};
use storefront_types::{COUPON_PREFIX, GIFT_CARD_PREFIX};

use super::record::{Change, ChangeKind, Line, Record, Supply, Transition};

/// The units of one line.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct LineState {
    pub(super) provided: i64,
    pub(super) cancelled: i64,
    returned: i64,
    /// Units whose money went back.
    pub(super) refunded: i64,
}

/// In the order of the lines.
pub(super) struct History(Vec<LineState>);

impl History {
    pub(super) fn of(record: &Record) -> Self {
        let lines = record.quote.lines.iter();
        Self(lines.map(|line| replay(record, line)).collect())
    }

    pub(super) fn lines<'a>(
        &self,
        record: &'a Record,
    ) -> impl Iterator<Item = (&'a Line, LineState)> {
        record.quote.lines.iter().zip(self.0.iter().copied())
    }
}

/// A change and its restocks are written together. The amounts of gift cards count as refunds.
pub(super) fn check_restocks(record: &Record) -> Vec<Violation> {
    let mut all: BTreeMap<(i32, &str), Restock> = BTreeMap::new();
    for line in &record.quote.lines {
        let mut state = LineState::default();
        for (transition, change) in &record.transitions {
            let due = state.apply(change, line).max(0).unsigned_abs();
            all.entry((transition.version, &line.sku)).or_default().due += due;
        }
    }
    let mut changes = record.transitions.iter();
    if let Some((Transition { version, .. }, _)) = changes.find(|(_, one)| one.frees_coupons()) {
        let redeemed = record.redeemed.iter();
        for (sku, uses) in redeemed.filter(|(sku, _)| sku.starts_with(COUPON_PREFIX)) {
            all.entry((*version, sku)).or_default().due += uses.unsigned_abs();
        }
    }
    for (effect, body) in record.effects_of("restock") {
        if !body.sku.starts_with(GIFT_CARD_PREFIX) {
            let units = all.entry((effect.version, &body.sku)).or_default();
            units.restocked += body.quantity.unsigned_abs();
        }
    }
    let order = record.order.id.to_string();
    let check = |((_, sku), units)| restocks::check(&order, sku, units);
    all.into_iter().filter_map(check).collect()
}

fn replay(record: &Record, line: &Line) -> LineState {
    let mut state = LineState::default();
    for (_, change) in &record.transitions {
        state.apply(change, line);
    }
    state
}

impl LineState {
    /// Returns the units that the change has to restock.
    fn apply(&mut self, change: &Change, line: &Line) -> i64 {
        let named = change.lines.iter().find(|units| units.sku == line.sku);
        let units = named.map_or(0, |units| units.quantity);
        let restocks = change.restock != Some(false) || line.supply != Supply::Other;
        let mut to_restock = 0;
        match change.kind {
            ChangeKind::Provided => self.provided += units,
            // Only an order without parcels ends this way.
            ChangeKind::Cancelled => {
                to_restock = i64::from(restocks) * (line.quantity - self.cancelled);
                self.cancelled = line.quantity;
            }
            ChangeKind::CancelledInPart => {
                to_restock = i64::from(restocks) * units;
                self.cancelled += units;
            }
            ChangeKind::Returned => {
                self.returned += units;
                // Nobody else can use a licence key that was sold.
                if named.is_some_and(|units| units.restock) && line.supply != Supply::LicenceKey {
                    to_restock = units;
                }
            }
            ChangeKind::Refunded => self.refunded += units,
            _ => {}
        }
        let covered = change.covers.iter().flat_map(|covers| &covers.units);
        let covered = covered.filter(|units| units.sku == line.sku);
        self.refunded += covered.map(|units| units.quantity).sum::<i64>();
        self.refunded = self.refunded.max(self.cancelled + self.returned);
        to_restock
    }
}

pub(super) fn check_status(record: &Record) -> Option<Violation> {
    let Record { order, .. } = record;
    let steps = record.transitions.iter().map(|(transition, _)| transition);
    let status = steps.clone().next_back();
    let status = status.map_or("placed", |last| last.status.as_str());
    let is_complete = steps.map(|step| step.version).eq(2..=order.version);
    let is_cancelled = record.first(ChangeKind::Cancelled).is_some();
    let agrees = is_complete && status == order.status && is_cancelled == (status == "cancelled");
    (!agrees).then(|| {
        let what = format!(
            "it is {} at version {}, but its history has {} changes and ends with {status}",
            order.status,
            order.version,
            record.transitions.len()
        );
        record.violation("wrong_status", what)
    })
}

/// No unit leaves twice or returns before it has left, and each change has the status that its units give.
pub(super) fn check_steps(record: &Record) -> Option<Violation> {
    let lines = &record.quote.lines;
    // For each line: the units that are wanted, that have left, and that came back.
    let mut units: Vec<[i64; 3]> = lines.iter().map(|line| [line.quantity, 0, 0]).collect();
    let mut is_cancelled = false;
    let mut was_paid = false;
    let mut was_allocated = false;
    for (transition, change) in &record.transitions {
        let impossible = |what: &str| {
            let what = format!("its change {} {what}", transition.version);
            Some(record.violation("impossible_history", what))
        };
        for named in &change.lines {
            let Some(at) = lines.iter().position(|line| line.sku == named.sku) else {
                return impossible("names goods that the order lacks");
            };
            let [wanted, left, returned] = &mut units[at];
            match change.kind {
                ChangeKind::CancelledInPart => *wanted -= named.quantity,
                ChangeKind::Shipped | ChangeKind::HandedOver | ChangeKind::Provided => {
                    *left += named.quantity;
                }
                ChangeKind::Returned => *returned += named.quantity,
                _ => {}
            }
            if *returned > *left || *left > *wanted || named.quantity > lines[at].quantity {
                return impossible("has more units than the order");
            }
        }
        is_cancelled |= change.kind == ChangeKind::Cancelled;
        was_paid |= change.kind == ChangeKind::Paid;
        was_allocated |= change.kind == ChangeKind::Allocated;
        let [wanted, left, returned] =
            [0, 1, 2].map(|at| units.iter().map(|of| of[at]).sum::<i64>());
        let fits = match transition.status.as_str() {
            status if is_cancelled => status == "cancelled" && left == 0,
            "returned" => returned > 0 && returned == wanted,
            "partly_returned" => 0 < returned && returned < wanted,
            "partly_shipped" => 0 < left && left < wanted,
            "shipped" | "delivered" => left == wanted && returned == 0,
            "allocated" => left == 0 && was_allocated,
            "paid" => left == 0 && (was_paid || record.quote.to_pay == 0),
            "placed" => left == 0 && change.kind != ChangeKind::Paid,
            _ => false,
        };
        if !fits {
            return impossible(&format!("cannot make it {}", transition.status));
        }
    }
    None
}
