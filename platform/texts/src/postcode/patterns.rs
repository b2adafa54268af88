//! Which postcodes a country or a region can have.

use std::{
    collections::HashMap,
    sync::{LazyLock, OnceLock},
};

use regex::{Regex, RegexBuilder};

/// The file's header explains the columns, and names the sources.
const ROWS: &str = include_str!("../../data/postcodes.tsv");

struct Row {
    pattern: &'static str,
    /// An example in the row of a country, and other beginnings in that of a region.
    rest: &'static str,
    /// Most processes see few countries, so each pattern is compiled at its first use.
    compiled: OnceLock<Option<Regex>>,
}

/// By country, or by a code such as `US-TX`.
static PLACES: LazyLock<HashMap<&'static str, Row>> = LazyLock::new(|| {
    let row = |line: &'static str| {
        let (place, columns) = line.split_once('\t')?;
        let (pattern, rest) = columns.split_once('\t').unwrap_or((columns, ""));
        let row = Row {
            pattern,
            rest,
            compiled: OnceLock::new(),
        };
        Some((place, row))
    };
    ROWS.lines().filter_map(row).collect()
});

impl Row {
    /// `end` follows the pattern.
    fn matches(&self, end: &str, code: &str) -> bool {
        let compiled = self.compiled.get_or_init(|| {
            let pattern = format!("^(?:{}){end}", self.pattern);
            RegexBuilder::new(&pattern).unicode(false).build().ok()
        });
        compiled.as_ref().is_some_and(|regex| regex.is_match(code))
    }
}

/// Without separators, and without the country's code, as in `LT-01100`.
fn compact(country: &str, written: &str) -> String {
    let code = written.replace([' ', '-', '.'], "");
    code.strip_prefix(country).unwrap_or(&code).to_owned()
}

/// A postcode of the country, if the shop knows their form.
pub fn example(country: &str) -> Option<&'static str> {
    PLACES.get(country).map(|row| row.rest)
}

/// Returns whether the result of [`super::written`] has the form of the country's postcodes. Where
/// mail arrives without a postcode, any text has.
pub fn is_well_formed(country: &str, written: &str) -> bool {
    let Some(row) = PLACES.get(country) else {
        return true;
    };
    let code = compact(country, written);
    // Latvia's postcodes begin with its code.
    row.matches("$", &code) || row.matches("$", &format!("{country}{code}"))
}

/// Returns whether the region with this code can have the postcode. Only the regions of the United
/// States and Canada refuse any.
pub fn fits_region(country: &str, region: &str, written: &str) -> bool {
    let Some(row) = PLACES.get(format!("{country}-{region}").as_str()) else {
        return true;
    };
    let code = compact(country, written);
    let mut others = row.rest.split_whitespace();
    row.matches("", &code) || others.any(|beginning| code.starts_with(beginning))
}

/// The code of the US state or Canadian province of a whole postcode. `None` if the patterns of
/// several match.
pub fn region_of(country: &str, written: &str) -> Option<&'static str> {
    let code = compact(country, written);
    let mut regions = PLACES.iter().filter_map(|(&place, row)| {
        let region = place.strip_prefix(country)?.strip_prefix('-')?;
        row.matches("", &code).then_some(region)
    });
    let region = regions.next()?;
    (regions.next().is_none() && is_well_formed(country, written)).then_some(region)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{postcode::written, region};

    #[test]
    fn a_postcode_names_its_region_only_if_that_is_clear() {
        for (country, postcode, expected) in [
            ("US", "78701", Some("TX")),
            ("US", "10001-1234", Some("NY")),
            ("US", "73301", None),
            ("US", "787", None),
            ("US", "", None),
            ("CA", "V6B 1A1", Some("BC")),
            ("CA", "K1A 0B1", None),
            ("AU", "2000", None),
        ] {
            assert_eq!(region_of(country, postcode), expected, "{postcode}");
        }
    }

    #[test]
    fn every_row_accepts_its_own_postcodes() {
        for (place, row) in PLACES.iter() {
            match place.split_once('-') {
                Some((country, code)) => {
                    assert_eq!(region::code(country, code).as_deref(), Ok(code));
                    assert!(!row.matches("", "?"), "{place}");
                    assert!(row.compiled.get().is_some_and(Option::is_some), "{place}");
                }
                None => {
                    assert!(is_well_formed(place, &written(place, row.rest)), "{place}");
                    assert!(!is_well_formed(place, "?"), "{place}");
                }
            }
        }
    }
}
