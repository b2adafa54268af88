//! Detects rows that are no products: units below the header, and totals at the end. Pure.

use tables::StringRecord;

/// How the sum below a column is called.
const TOTALS: [&str; 19] = [
    "total",
    "totals",
    "grand total",
    "sum",
    "summe",
    "gesamt",
    "gesamtsumme",
    "insgesamt",
    "totale",
    "somme",
    "suma",
    "totaal",
    "razem",
    "summa",
    "итого",
    "всего",
    "合計",
    "总计",
    "합계",
];

/// Longest unit, in characters, such as `pieces`.
const MAX_UNIT: usize = 6;

fn filled(cells: &StringRecord) -> impl Iterator<Item = &str> {
    cells.iter().map(str::trim).filter(|cell| !cell.is_empty())
}

/// Returns whether a row has nothing but texts such as `kg`, `€` and `-`.
pub(crate) fn has_units(cells: &StringRecord) -> bool {
    let is_unit = |cell: &str| cell.chars().count() <= MAX_UNIT && !cell.contains(char::is_numeric);
    filled(cells).all(is_unit)
}

/// Returns whether a row has the word for a total, and numbers.
pub(crate) fn has_totals(cells: &StringRecord) -> bool {
    let mut filled = filled(cells);
    let name = filled.next().unwrap_or_default().to_lowercase();
    let is_number =
        |cell: &str| cell.contains(char::is_numeric) && !cell.contains(char::is_alphabetic);
    let numbers: Vec<&str> = filled.collect();
    TOTALS.contains(&name.trim_end_matches([':', ' ']))
        && !numbers.is_empty()
        && numbers.into_iter().all(is_number)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn totals_and_units_are_no_products() {
        let row = |text: &str| StringRecord::from(text.split(',').collect::<Vec<_>>());
        assert!(has_totals(&row("Total,,,12,1379.00")));
        assert!(has_totals(&row(",Summe:,12")));
        assert!(!has_totals(&row("total,Total bag,12")));
        assert!(!has_totals(&row("Total")));
        assert!(has_units(&row(",,kg,€,-")));
        assert!(!has_units(&row(",,0.5 kg")));
    }
}
