//! Whoever follows the cursor of the event feed gets every version of each order once, in sequence.

use std::collections::BTreeMap;

use crate::Violation;

/// `versions` has the current version of each order. `events` has the order and the sequence of each
/// event, as the feed returned them. Events of other orders and of later versions are not judged.
pub fn check<'a>(
    versions: &BTreeMap<String, i32>,
    events: impl IntoIterator<Item = (&'a str, i32)>,
) -> Vec<Violation> {
    let mut seen: BTreeMap<&str, Vec<i32>> = BTreeMap::new();
    for (order, sequence) in events {
        seen.entry(order).or_default().push(sequence);
    }
    let judge = |(order, version): (&String, &i32)| {
        let mut got = seen.remove(order.as_str()).unwrap_or_default();
        got.retain(|sequence| sequence <= version);
        let kind = match (1..=*version).all(|sequence| got.contains(&sequence)) {
            false => "event_missed",
            true if got.iter().copied().eq(1..=*version) => return None,
            true => "events_out_of_sequence",
        };
        let what = format!("it has version {version}, but the feed gave {got:?}");
        Some(Violation::new(kind, order, what))
    };
    versions.iter().filter_map(judge).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_version_comes_once_and_in_sequence() {
        let versions = BTreeMap::from([("a".to_owned(), 2)]);
        let kind = |sequences: &[i32]| {
            let events = sequences.iter().map(|sequence| ("a", *sequence));
            Some(check(&versions, events.chain([("b", 7)])).pop()?.kind)
        };
        assert_eq!(kind(&[1, 2]), None);
        assert_eq!(kind(&[1, 2, 3]), None);
        assert_eq!(kind(&[]), Some("event_missed"));
        assert_eq!(kind(&[2]), Some("event_missed"));
        assert_eq!(kind(&[2, 1]), Some("events_out_of_sequence"));
        assert_eq!(kind(&[1, 1, 2]), Some("events_out_of_sequence"));
    }
}
