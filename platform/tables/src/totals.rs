//! Detects the sums that people add below a table. Pure.

use csv::StringRecord;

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

/// Returns whether a row has the word for a total, and numbers.
pub fn has_totals(cells: &StringRecord) -> bool {
    let mut filled = cells.iter().map(str::trim).filter(|cell| !cell.is_empty());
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
    fn totals_have_their_word_and_only_numbers() {
        let row = |text: &str| StringRecord::from(text.split(',').collect::<Vec<_>>());
        assert!(has_totals(&row("Total,,,12,1379.00")));
        assert!(has_totals(&row(",Summe:,12")));
        assert!(!has_totals(&row("total,Total bag,12")));
        assert!(!has_totals(&row("Total")));
    }
}
