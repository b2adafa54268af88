//! Checks each view of a cart against the shopper's changes and orders.

use std::collections::BTreeSet;

use guarantees::cart::{self, Durability, Edit, Step};

use super::{
    Findings,
    requests::{Orders, placed_at},
};
use crate::history::{Answer, Event, History, Limit};

/// The units that each order has taken out of the cart. Unless its request has said so, they can leave at
/// any later time.
fn purchases(history: &History, orders: &Orders<'_>) -> Vec<Event> {
    let mut events = Vec::new();
    for (id, order) in orders {
        let at_ms = placed_at(order);
        let mut sendings = history.sendings.iter();
        let sending = sendings.find(|sending| (sending.from_ms..=sending.to_ms).contains(&at_ms));
        let answered = sending.filter(|sending| sending.answer == Answer::Order(*id));
        for (sku, units) in order.units() {
            let bought = |durability| Step::Changed {
                sku: sku.to_string(),
                edit: Edit::Buy(units.into()),
                durability,
            };
            let late = bought(Durability::Unanswered);
            events.push(Event {
                at_ms,
                strict: Some(answered.map_or(late.clone(), |_| bought(Durability::Saved))),
                allowed: answered
                    .filter(|sending| !sending.is_safe)
                    .map(|_| (Limit::UnsavedChange, vec![late])),
            });
        }
    }
    events
}

/// An older copy that subtracts an order keeps the rest of its line, although the shopper has removed it.
fn remainders(history: &History, orders: &Orders<'_>) -> Vec<Event> {
    let mut seen = BTreeSet::new();
    let mut events = Vec::new();
    for event in &history.events {
        match (&event.strict, &event.allowed) {
            (Some(Step::Saw(units)), _) => seen.extend(units),
            (None, Some((Limit::OlderCopy, _))) => {
                let placed = orders
                    .values()
                    .filter(|order| placed_at(order) <= event.at_ms);
                let mut steps = Vec::new();
                for (sku, sold) in placed.flat_map(|order| order.units()) {
                    let lines = seen.iter().filter(|(of, _)| *of == sku.as_str());
                    steps.extend(lines.map(|(_, units)| Step::Changed {
                        sku: sku.to_string(),
                        edit: Edit::Set(units.saturating_sub(sold.into())),
                        durability: Durability::MayBeLost,
                    }));
                }
                events.push(Event {
                    at_ms: event.at_ms,
                    strict: None,
                    allowed: Some((Limit::OlderCopy, steps)),
                });
            }
            _ => {}
        }
    }
    events
}

pub(super) fn check(shopper: &str, history: &History, orders: &Orders<'_>, found: &mut Findings) {
    let mut events = purchases(history, orders);
    events.extend(history.events.iter().cloned());
    events.extend(remainders(history, orders));
    events.sort_by_key(|event| event.at_ms);
    let check = |limits: &[Limit]| {
        let steps = events.iter().flat_map(|event| match &event.allowed {
            Some((limit, steps)) if limits.contains(limit) => steps.clone(),
            _ => event.strict.iter().cloned().collect(),
        });
        cart::check(shopper, &steps.collect::<Vec<_>>())
    };
    if check(&[]).is_none() {
        return;
    }
    if check(&[Limit::UnsavedChange]).is_none() {
        return found.allow(Limit::UnsavedChange);
    }
    match check(&[Limit::UnsavedChange, Limit::OlderCopy]) {
        None => found.allow(Limit::OlderCopy),
        Some(violation) => found.violations.push(violation),
    }
}
