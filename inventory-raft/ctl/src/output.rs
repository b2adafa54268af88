//! The results of commands: tables or JSON, and exit codes.

use clap::ValueEnum;
use comfy_table::Table;
use serde::Serialize;
use time::{OffsetDateTime, format_description::well_known::Rfc3339};

/// The cluster refused the command, or the command failed.
pub(crate) const FAILED: u8 = 1;
/// An argument is wrong or missing.
pub(crate) const WRONG_USAGE: u8 = 2;
/// No node responds.
pub(crate) const UNREACHABLE: u8 = 3;
/// There is an alarm, a member does not respond, or states differ.
pub(crate) const HAS_PROBLEM: u8 = 4;

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Output {
    Table,
    Json,
}

/// Prints `value` as JSON, or `rows` as a table. If the table is wider than the terminal, each row
/// becomes a list.
pub(crate) fn print<const N: usize>(
    output: Output,
    value: &impl Serialize,
    header: [&str; N],
    rows: impl IntoIterator<Item = [String; N]>,
) -> anyhow::Result<()> {
    if output == Output::Json {
        println!("{}", serde_json::to_string_pretty(value)?);
        return Ok(());
    }
    let rows: Vec<[String; N]> = rows.into_iter().collect();
    let mut table = Table::new();
    table.set_header(header);
    for row in &rows {
        table.add_row(row);
    }
    let text = table.to_string();
    let needed = text.lines().next().map_or(0, |line| line.chars().count());
    if table.width().is_some_and(|has| usize::from(has) < needed) {
        println!("{}", lists(&header, &rows));
    } else {
        println!("{text}");
    }
    Ok(())
}

/// A list with the name of each column for each row, with a line between two lists.
fn lists<const N: usize>(header: &[&str; N], rows: &[[String; N]]) -> String {
    let longest = header.iter().map(|name| name.chars().count()).max();
    let width = longest.unwrap_or_default();
    let list = |row: &[String; N]| -> String {
        let cells = header.iter().zip(row).filter(|(_, cell)| !cell.is_empty());
        cells
            .map(|(name, cell)| format!("{name:<width$}  {cell}\n"))
            .collect()
    };
    rows.iter().map(list).collect::<Vec<_>>().join("\n")
}

/// Formats a size.
pub(crate) fn bytes(count: u64) -> String {
    indicatif::BinaryBytes(count).to_string()
}

/// Formats a time as RFC 3339, if it has a year of four digits.
pub(crate) fn timestamp(at: OffsetDateTime) -> String {
    at.format(&Rfc3339).unwrap_or_else(|_| at.to_string())
}

/// The name of an enum variant in the API.
pub(crate) fn name(of: &impl Serialize) -> String {
    serde_json::to_value(of)
        .ok()
        .and_then(|value| value.as_str().map(str::to_owned))
        .unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_row_that_is_too_wide_becomes_a_list() {
        let rows = [["1", "eu", ""], ["2", "us", "no_space"]].map(|row| row.map(str::to_owned));
        assert_eq!(
            lists(&["id", "region", "alarms"], &rows),
            "id      1\nregion  eu\n\nid      2\nregion  us\nalarms  no_space\n"
        );
    }
}
