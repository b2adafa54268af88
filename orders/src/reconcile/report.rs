//! The report of `orders reconcile`.

use anyhow::Context;
use orders_records::Output;
use serde::Serialize;

/// Exit code if some reservations are left that a repetition does not record either.
pub(crate) const FOREIGN_LEFT: u8 = 4;

/// The meaning of each count.
const MEANINGS: [(&str, &str); 4] = [
    ("recorded", "accepted orders that PostgreSQL lacked"),
    (
        "foreign",
        "confirmed reservations that no checkout made, or that PostgreSQL refuses; they stay as they are",
    ),
    (
        "sold_again",
        "orders since the backup that the inventory lacked",
    ),
    (
        "short",
        "orders since the backup for which the inventory had too few units; count their stock",
    ),
];

pub(crate) fn print(done: &impl Serialize, output: Output) -> anyhow::Result<()> {
    let done = serde_json::to_value(done)?;
    match output {
        Output::Json => println!("{done}"),
        Output::Table => {
            for (name, count) in done.as_object().context("the report has no counts")? {
                let meaning = MEANINGS
                    .iter()
                    .find(|(of, _)| of == name)
                    .map_or("", |(_, meaning)| meaning);
                println!("{name:12} {count:>8}  {meaning}");
            }
        }
    }
    Ok(())
}
