//! Validates GTINs: EAN, UPC and ISBN. Pure.

use crate::code;

/// Prefixes of numbers that only one shop or country knows: goods with a weight or price in the
/// number, and coupons. Google refuses them.
const RESTRICTED: [&str; 5] = ["2", "02", "04", "98", "99"];

/// Returns the digits of a valid number, or `None`. People type books with hyphens.
pub fn parse(barcode: &str) -> Option<String> {
    let folded = code::fold(barcode);
    let digits: String = folded.chars().filter(|c| !matches!(c, '-' | ' ')).collect();
    let is_number =
        matches!(digits.len(), 8 | 12 | 13 | 14) && digits.bytes().all(|b| b.is_ascii_digit());
    if !is_number || digits.bytes().all(|b| b == b'0') || !has_right_check_digit(&digits) {
        return None;
    }
    // A UPC is an EAN without its first zero, and the first digit of 14 counts packages.
    let ean = match digits.len() {
        12 => format!("0{digits}"),
        14 => digits[1..].to_owned(),
        _ => digits.clone(),
    };
    let is_restricted = RESTRICTED.iter().any(|prefix| ean.starts_with(prefix));
    (!is_restricted).then_some(digits)
}

/// From the right, digits count once and three times in turn. The sum ends with 0.
fn has_right_check_digit(digits: &str) -> bool {
    let weighted = digits.bytes().rev().zip([1, 3].into_iter().cycle());
    let sum: u32 = weighted
        .map(|(digit, weight)| u32::from(digit - b'0') * weight)
        .sum();
    sum.is_multiple_of(10)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_valid_numbers_are_numbers() {
        for (typed, expected) in [
            ("4006381333931", Some("4006381333931")),
            ("978-3-16-148410-0", Some("9783161484100")),
            (" 036000 291452 ", Some("036000291452")),
            ("96385074", Some("96385074")),
            ("14006381333938", Some("14006381333938")),
            ("4006381333932", None),
            ("2001234567893", None),
            ("00000000", None),
            ("LAMP-1", None),
            ("123", None),
            ("", None),
        ] {
            assert_eq!(parse(typed).as_deref(), expected, "{typed:?}");
        }
    }
}
