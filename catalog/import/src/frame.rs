//! Detects the row of units below the header. Pure.

use tables::StringRecord;

/// Longest unit, in characters, such as `pieces`.
const MAX_UNIT: usize = 6;

/// Returns whether a row has nothing but texts such as `kg`, `€` and `-`.
pub(crate) fn has_units(cells: &StringRecord) -> bool {
    let is_unit = |cell: &str| cell.chars().count() <= MAX_UNIT && !cell.contains(char::is_numeric);
    cells.iter().map(str::trim).all(is_unit)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn units_are_no_products() {
        let row = |text: &str| StringRecord::from(text.split(',').collect::<Vec<_>>());
        assert!(has_units(&row(",,kg,€,-")));
        assert!(!has_units(&row(",,0.5 kg")));
    }
}
