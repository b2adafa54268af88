//! Weights as staff read and type them. Services store whole grams. Pure.

use texts::{
    country::WeightUnit,
    number::{self, NumberError, Separators},
};

const GRAMS_PER_OUNCE: f64 = 28.349_523_125;

/// Each unit with its grams.
const UNITS: [(&str, f64); 5] = [
    ("g", 1.0),
    ("kg", 1_000.0),
    ("oz", GRAMS_PER_OUNCE),
    ("lb", 16.0 * GRAMS_PER_OUNCE),
    ("lbs", 16.0 * GRAMS_PER_OUNCE),
];

#[derive(Debug)]
pub(crate) enum WeightError {
    Number(NumberError),
    /// An unknown unit, or less than half a gram.
    NoWeight,
}

fn rounded(grams: f64) -> Option<u32> {
    format!("{grams:.0}").parse().ok()
}

/// Reads `450`, `1.5 kg`, `12 oz` or `1 lb 4 oz`. A number without a unit has `unit`.
pub(crate) fn grams(
    text: &str,
    unit: WeightUnit,
    separators: Separators,
) -> Result<u32, WeightError> {
    let text = text.to_lowercase();
    let mut rest = text.trim();
    let mut sum = 0.0;
    let mut is_first = true;
    while !rest.is_empty() {
        let (amount, after) = rest.split_at(rest.find(char::is_alphabetic).unwrap_or(rest.len()));
        let next = after.trim_start_matches(char::is_alphabetic);
        let name = match (&after[..after.len() - next.len()], unit) {
            ("", WeightUnit::Gram) if is_first => "g",
            ("", WeightUnit::Ounce) if is_first => "oz",
            (name, _) => name,
        };
        let known = UNITS.into_iter().find(|(known, _)| *known == name);
        let (_, factor) = known.ok_or(WeightError::NoWeight)?;
        // Grams are whole, so `1.250` has only one meaning.
        let amount = match name {
            "g" => number::whole(amount.trim(), separators).map(|whole| whole.to_string()),
            _ => number::decimal(amount.trim(), "", separators),
        };
        let amount = amount.map_err(WeightError::Number)?.parse::<f64>().ok();
        sum += factor
            * amount
                .filter(|amount| *amount >= 0.0)
                .ok_or(WeightError::NoWeight)?;
        rest = next
            .strip_prefix('.')
            .filter(|end| end.is_empty())
            .unwrap_or(next)
            .trim_start();
        is_first = false;
    }
    let grams = rounded(sum).filter(|grams| *grams > 0 || sum <= 0.0);
    grams.ok_or(WeightError::NoWeight)
}

/// The shortest number of ounces that is read as these grams, so a saved form changes no weight. Two
/// places always suffice, because they are steps of 0.28 g.
pub(crate) fn ounces(grams: u32) -> String {
    let written = |places: usize| format!("{:.places$}", f64::from(grams) / GRAMS_PER_OUNCE);
    let is_same = |text: &String| {
        let read = text.parse::<f64>().ok();
        read.and_then(|ounces| rounded(ounces * GRAMS_PER_OUNCE)) == Some(grams)
    };
    (0..2)
        .map(written)
        .find(is_same)
        .unwrap_or_else(|| written(2))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_weight_has_its_own_unit_or_that_of_the_shop() {
        let english = Separators::of("en");
        for (typed, unit, expected) in [
            ("12", WeightUnit::Ounce, Some(340)),
            ("12", WeightUnit::Gram, Some(12)),
            ("12 oz", WeightUnit::Gram, Some(340)),
            ("12OZ.", WeightUnit::Ounce, Some(340)),
            ("1.5 lb", WeightUnit::Ounce, Some(680)),
            ("1 lb 4 oz", WeightUnit::Ounce, Some(567)),
            ("2 kg", WeightUnit::Ounce, Some(2_000)),
            ("0", WeightUnit::Ounce, Some(0)),
            ("1 lb 4", WeightUnit::Ounce, None),
            ("-3 oz", WeightUnit::Ounce, None),
            ("0.01 oz", WeightUnit::Ounce, None),
            ("oz", WeightUnit::Ounce, None),
            ("2 stone", WeightUnit::Ounce, None),
            ("99999999 lb", WeightUnit::Ounce, None),
        ] {
            assert_eq!(grams(typed, unit, english).ok(), expected, "{typed}");
        }
    }

    #[test]
    fn shown_ounces_are_read_as_the_same_grams() {
        let english = Separators::of("en");
        assert_eq!(ounces(340), "12");
        for stored in (0..3_000).chain([30_000, 1_000_000]) {
            let read = grams(&ounces(stored), WeightUnit::Ounce, english);
            assert_eq!(read.unwrap(), stored);
        }
    }
}
