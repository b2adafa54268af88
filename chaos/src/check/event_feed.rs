//! A poller that follows the event feed through all faults ends with every version of the run's orders.

use std::collections::BTreeMap;

use crate::verdict::{Outcome, Verdict, Violation};

pub(crate) const EVENT_FEED: &str = "event_feed";

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PolledEvent {
    pub(crate) order: String,
    pub(crate) sequence: i32,
    pub(crate) time: String,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Polled {
    /// The events since the poller last began again.
    pub(crate) events: Vec<PolledEvent>,
    /// The event of each cursor that expired.
    pub(crate) expired: Vec<PolledEvent>,
    /// The orders of the run in PostgreSQL, with their versions.
    pub(crate) versions: BTreeMap<String, i32>,
}

pub(crate) fn event_feed(polled: &Polled) -> Verdict {
    if polled.versions.is_empty() {
        return Verdict::skipped(EVENT_FEED, "the run has no recorded order");
    }
    let events = polled.events.iter();
    let events = events.map(|event| (event.order.as_str(), event.sequence));
    let gaps = guarantees::feed::check(&polled.versions, events);
    let needless = polled
        .expired
        .iter()
        .filter(|event| polled.events.contains(event));
    let needless = needless.map(|event| {
        let what = format!("PostgreSQL still has its event {}", event.sequence);
        guarantees::Violation::new("cursor_expired_without_loss", &event.order, what)
    });
    let violations = gaps.into_iter().chain(needless).map(|found| Violation {
        what: found.to_string(),
        operations: Vec::new(),
    });
    let summary = format!(
        "a poller got {} events for {} orders, and {} of its cursors expired",
        polled.events.len(),
        polled.versions.len(),
        polled.expired.len()
    );
    Verdict::new(EVENT_FEED, Outcome::Pass, summary, violations.collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_planted_fault_has_its_violation() {
        let event = |sequence, time: &str| PolledEvent {
            order: "a".to_owned(),
            sequence,
            time: time.to_owned(),
        };
        let sound = Polled {
            events: vec![event(1, "noon"), event(2, "night")],
            expired: vec![event(2, "before a rewind")],
            versions: BTreeMap::from([("a".to_owned(), 2)]),
        };
        assert_eq!(event_feed(&sound).outcome, Outcome::Pass);
        let mut with_gap = sound.clone();
        with_gap.events.remove(0);
        let mut swapped = sound.clone();
        swapped.events.reverse();
        let mut needless = sound;
        needless.expired.push(event(1, "noon"));
        for (kind, polled) in [
            ("event_missed", with_gap),
            ("events_out_of_sequence", swapped),
            ("cursor_expired_without_loss", needless),
        ] {
            assert!(event_feed(&polled).violations[0].what.starts_with(kind));
        }
        assert_eq!(event_feed(&Polled::default()).outcome, Outcome::Skipped);
    }
}
