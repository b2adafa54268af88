//! The events that a webhook can ask for. Pure.

use texts::{
    clean, code,
    lookup::{self, Found},
};

/// `orders` sends these (docs/develop/events.md), and the dashboard the last one.
const EVENTS: [&str; 15] = [
    "orders.order-placed.v1",
    "orders.order-paid.v1",
    "orders.order-updated.v1",
    "orders.order-allocated.v1",
    "orders.order-ready.v1",
    "orders.order-shipped.v1",
    "orders.parcel-tracked.v1",
    "orders.order-delivered.v1",
    "orders.order-cancelled.v1",
    "orders.order-partly-cancelled.v1",
    "orders.order-returned.v1",
    "orders.order-refunded.v1",
    "orders.return-requested.v1",
    "orders.return-declined.v1",
    "notifications.test.v1",
];

/// The part of a name that differs: `order-paid`.
fn short(name: &str) -> &str {
    let name = name.strip_suffix(".v1").unwrap_or(name);
    name.split_once('.').map_or(name, |(_, short)| short)
}

/// Returns the event for a name, also without its first and last part. `stored` are those that the
/// webhook has already, which can be any text.
pub(super) fn checked(name: &str, stored: &[String]) -> Result<String, String> {
    if stored.iter().any(|known| known == name) {
        return Ok(name.to_owned());
    }
    let wanted = code::fold(name).to_lowercase();
    if let Some(known) = EVENTS
        .iter()
        .find(|known| **known == wanted || short(known) == wanted)
    {
        return Ok((*known).to_owned());
    }
    // People write `order.payed` for `orders.order-paid.v1`.
    let wanted = short(wanted.strip_prefix("orders.").unwrap_or(&wanted)).to_owned();
    let wanted = [wanted, code::fold(name).to_lowercase().replace('.', "-")];
    let mut like = Vec::new();
    for wanted in &wanted {
        match lookup::find(wanted, EVENTS.iter().map(|known| short(known))) {
            Found::Known(name) => like.push(name),
            Found::Like(names) => like.extend(names),
        }
    }
    let full = |known: &&&str| like.contains(&short(known));
    let like: Vec<&str> = EVENTS.iter().filter(full).copied().collect();
    let question = lookup::question(&like);
    let name = clean::line(name);
    Err(format!(
        "there is no event {name:?}.{question} The events are {}",
        EVENTS.join(", ")
    ))
}

#[cfg(test)]
mod tests {
    use std::{collections::BTreeSet, fs};

    use super::*;

    #[test]
    fn a_misspelt_event_is_a_question() {
        let checked = |name| checked(name, &["old.event".to_owned()]);
        for (typed, expected) in [
            ("orders.order-paid.v1", "orders.order-paid.v1"),
            ("Orders.Order-Paid.v1 ", "orders.order-paid.v1"),
            ("order-paid", "orders.order-paid.v1"),
            ("old.event", "old.event"),
        ] {
            assert_eq!(checked(typed).as_deref(), Ok(expected));
        }
        for (typed, like) in [
            ("order.payed", "orders.order-paid.v1"),
            ("orders.order-payed.v1", "orders.order-paid.v1"),
            ("order.placed", "orders.order-placed.v1"),
            ("order_shiped", "orders.order-shipped.v1"),
        ] {
            let question = checked(typed).unwrap_err();
            let question = question.split('?').next().unwrap();
            assert!(question.contains("Did you mean"), "{question}");
            assert!(question.contains(like), "{typed}: {question}");
        }
        assert!(checked("weather").unwrap_err().contains("The events are"));
    }

    #[test]
    fn the_list_has_every_event_of_orders() {
        let schemas = concat!(env!("CARGO_MANIFEST_DIR"), "/../orders/schemas");
        let name = |file: std::io::Result<fs::DirEntry>| {
            let file = file.unwrap().file_name().into_string().unwrap();
            file.trim_end_matches(".json").to_owned()
        };
        let sent: BTreeSet<String> = fs::read_dir(schemas).unwrap().map(name).collect();
        let known = EVENTS.iter().filter(|name| name.starts_with("orders."));
        assert_eq!(sent, known.map(|name| (*name).to_owned()).collect());
    }
}
