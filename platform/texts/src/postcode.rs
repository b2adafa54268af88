//! Postcodes as parcels have them.

mod patterns;

pub use patterns::{example, fits_region, is_well_formed, region_of};

use crate::code;

/// The United States, and the countries and territories that its postal service serves.
const WITH_ZIP_CODES: &str = "AS FM GU MH MP PR PW UM US VI";

/// Letters and signs that people write before a postcode of digits, as in `D-10115`.
const PREFIXES: [(&str, &str); 24] = [
    ("AT", "A"),
    ("BE", "B"),
    ("BR", "CEP"),
    ("CH", "CH"),
    ("CZ", "CZ"),
    ("DE", "D"),
    ("DK", "DK"),
    ("ES", "E"),
    ("FI", "FIN"),
    ("FR", "F"),
    ("HR", "HR"),
    ("HU", "H"),
    ("IT", "I"),
    ("JP", "\u{3012}"),
    ("LU", "L"),
    ("MX", "C.P."),
    ("NL", "NL"),
    ("NO", "N"),
    ("PL", "PL"),
    ("PT", "P"),
    ("SE", "S"),
    ("SI", "SLO"),
    ("SK", "SK"),
    ("US", "ZIP"),
];

/// The letters and digits of a whole postcode, those before the sign, and the sign.
const GROUPS: [(&str, usize, usize, char); 11] = [
    ("BR", 8, 5, '-'),
    ("CA", 6, 3, ' '),
    ("CZ", 5, 3, ' '),
    ("GR", 5, 3, ' '),
    ("JP", 7, 3, '-'),
    ("NL", 6, 4, ' '),
    ("PL", 5, 2, '-'),
    ("PT", 7, 4, '-'),
    ("SE", 5, 3, ' '),
    ("SK", 5, 3, ' '),
    ("US", 9, 5, '-'),
];

/// The part of a British postcode after the space.
const BRITISH_END: usize = 3;

/// Returns the digits behind a prefix such as `D-`, or the text.
fn without_prefix<'a>(country: &str, text: &'a str) -> &'a str {
    let of_country = PREFIXES.iter().find(|(code, _)| *code == country);
    let Some((code, letters)) = of_country else {
        return text;
    };
    let rest = |prefix: &&str| {
        let rest = text.strip_prefix(*prefix)?.trim_start_matches(['-', ' ']);
        rest.starts_with(|c: char| c.is_ascii_digit())
            .then_some(rest)
    };
    [code, letters].into_iter().find_map(rest).unwrap_or(text)
}

/// Writes a typed postcode as its country does: `SW1A 1AA` for `sw1a1aa`, and `10115` for `D-10115`.
/// One of another form stays as it is, in capitals.
pub fn written(country: &str, text: &str) -> String {
    let folded = code::fold(text);
    let text = without_prefix(country, &folded);
    let plain: String = text
        .chars()
        .filter(|c| !matches!(c, ' ' | '-' | '.'))
        .collect();
    let is_usual = plain.chars().all(|c| c.is_ascii_alphanumeric());
    let group = match country {
        "GB" if (5..=7).contains(&plain.len()) => Some((plain.len() - BRITISH_END, ' ')),
        _ => GROUPS
            .iter()
            .find(|(code, length, ..)| *code == country && *length == plain.len())
            .map(|(.., at, sign)| (*at, *sign)),
    };
    match group.filter(|_| is_usual) {
        Some((at, sign)) => format!("{}{sign}{}", &plain[..at], &plain[at..]),
        None => text.replace(" - ", "-"),
    }
}

/// Returns whether a country's postcodes are ZIP codes: five digits, and optionally four more.
pub fn has_zip_codes(country: &str) -> bool {
    WITH_ZIP_CODES.split(' ').any(|code| code == country)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_country_has_its_own_form() {
        for (country, typed, expected) in [
            ("DE", "10115", "10115"),
            ("DE", "D-10115", "10115"),
            ("DE", "DE 10115", "10115"),
            ("AT", "A\u{2013}1010", "1010"),
            ("GB", "sw1a1aa", "SW1A 1AA"),
            ("GB", "M1  1AE", "M1 1AE"),
            ("GB", "e1 6an", "E1 6AN"),
            ("CA", "k1a-0b1", "K1A 0B1"),
            ("NL", "1234ab", "1234 AB"),
            (
                "JP",
                "\u{ff11}\u{ff10}\u{ff10}\u{ff0d}\u{ff10}\u{ff10}\u{ff10}\u{ff11}",
                "100-0001",
            ),
            ("JP", "1000001", "100-0001"),
            ("JP", "\u{3012}100-0001", "100-0001"),
            ("BR", "CEP 01.310-100", "01310-100"),
            ("NL", "NL-1234 ab", "1234 AB"),
            ("US", "941031234", "94103-1234"),
            ("PL", "00950", "00-950"),
            ("SE", "S-123 45", "123 45"),
            ("FI", "FIN-00100", "00100"),
            ("US", "94103 - 1234", "94103-1234"),
            ("US", "94103", "94103"),
            ("LV", "LV-1010", "LV-1010"),
            ("SA", "\u{661}\u{661}\u{665}\u{666}\u{664}", "11564"),
            ("IE", "d02 x285", "D02 X285"),
            ("DE", "", ""),
        ] {
            assert_eq!(written(country, typed), expected, "{country} {typed:?}");
        }
    }
}
