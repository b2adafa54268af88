//! Undoes what spreadsheets do to codes and sizes: they remove zeros at the beginning, take `1-2`
//! for a date, and change capitals and dashes. The stored product knows the original. Pure.

use std::borrow::Cow;

use catalog_products::record::{ProductRecord, VariantRecord};
use tables::cell::{date, stored_date};
use texts::code;

use crate::listing::{Change, ListedVariant, Listing};

/// Digits of a UPC, which is an EAN without its first zero.
const UPC: usize = 12;

/// Returns whether a text looks like a size that a spreadsheet took for a date.
pub(crate) fn is_date(text: &str) -> bool {
    date(text).is_some()
}

/// Returns whether a text is a date with its year. It can be a real one.
pub(crate) fn is_whole_date(text: &str) -> bool {
    stored_date(text).is_some()
}

fn is_number(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Returns whether a spreadsheet or program writes `original` as `text`.
fn becomes(original: &str, text: &str) -> bool {
    if is_number(original) {
        let whole = text.strip_suffix(".0").unwrap_or(text);
        return is_number(whole)
            && original.len() >= whole.len()
            && whole.trim_start_matches('0') == original.trim_start_matches('0');
    }
    let Some([day, month]) = date(text).or_else(|| stored_date(text)) else {
        return false;
    };
    let numbers: Vec<&str> = original.split(['-', '/', '.']).map(str::trim).collect();
    let [first, second] = numbers[..] else {
        return false;
    };
    let is_pair = |one: u32, other: u32| first.parse() == Ok(one) && second.parse() == Ok(other);
    is_pair(day, month) || is_pair(month, day)
}

/// The stored text of which a spreadsheet made this one. `None` if the text itself is stored, or
/// several could be meant.
fn original<'a>(text: &str, stored: impl Iterator<Item = &'a str> + Clone) -> Option<&'a str> {
    if stored.clone().any(|known| known == text) {
        return None;
    }
    let mut found = stored.filter(|known| becomes(known, text));
    let first = found.next()?;
    found.all(|other| other == first).then_some(first)
}

/// The stored SKU that differs from a text only in capitals, dashes or the width of its letters.
fn look_alike<'a>(text: &str, stored: impl Iterator<Item = &'a str> + Clone) -> Option<&'a str> {
    if stored.clone().any(|known| known == text) {
        return None;
    }
    let mut form = None;
    let mut is_alike = |known: &str| match known.is_ascii() && text.is_ascii() {
        true => known.eq_ignore_ascii_case(text),
        false => code::fold(known) == *form.get_or_insert_with(|| code::fold(text)),
    };
    let mut found = stored.filter(|known| is_alike(known));
    let first = found.next()?;
    found.all(|other| other == first).then_some(first)
}

/// A UPC that lost its first zero. Its check digit tells it from other numbers.
fn whole_upc(code: &str) -> Option<String> {
    if code.len() != UPC - 1 || !is_number(code) {
        return None;
    }
    let weighted = code.bytes().rev().enumerate();
    let sum: u32 = weighted
        .map(|(at, digit)| u32::from(digit - b'0') * if at % 2 == 0 { 1 } else { 3 })
        .sum();
    sum.is_multiple_of(10).then(|| format!("0{code}"))
}

/// The fields of a listed variant that differ from their originals.
fn restored_variant(
    listing: &Listing,
    listed: &ListedVariant,
    known: &[VariantRecord],
) -> Option<ListedVariant> {
    let mut restored = listed.clone();
    let skus = known
        .iter()
        .flat_map(|variant| [Some(variant.sku.as_str()), variant.original_sku.as_deref()])
        .flatten();
    if let Some(sku) = &listed.sku
        && let Some(original) = original(sku, skus.clone()).or_else(|| look_alike(sku, skus))
        // Otherwise, the file tells the two apart.
        && listing.skus().all(|other| other != original)
    {
        restored.sku = Some(original.to_owned());
    }
    for (at, value) in restored.values.iter_mut().enumerate() {
        let values = known.iter().filter_map(|variant| variant.options.get(at));
        if let Some(original) = original(value, values.map(|option| option.value.as_str())) {
            original.clone_into(value);
        }
    }
    if let Change::Set(code) = &listed.barcode {
        let codes = known
            .iter()
            .filter_map(|variant| variant.barcode.as_deref());
        let is_known = codes.clone().any(|known| known == code);
        let original = original(code, codes).map(str::to_owned);
        let whole = original.or_else(|| whole_upc(code).filter(|_| !is_known));
        if let Some(whole) = whole {
            restored.barcode = Change::Set(whole);
        }
    }
    (restored != *listed).then_some(restored)
}

/// The listing with the original codes and sizes.
pub(crate) fn restored<'a>(
    listing: &'a Listing,
    before: Option<&ProductRecord>,
) -> Cow<'a, Listing> {
    let known = before.map_or(&[][..], |before| &before.variants);
    let mut restored = Cow::Borrowed(listing);
    for (nth, listed) in listing.variants.iter().enumerate() {
        if let Some(variant) = restored_variant(listing, listed, known) {
            restored.to_mut().variants[nth] = variant;
        }
    }
    restored
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn spreadsheets_take_sizes_for_dates() {
        for (original, shown) in [
            ("1-2", "02. Jan"),
            ("1-2", "2-Jan"),
            ("1/2", "01. Feb"),
            ("3-4", "03-avr"),
            ("3.5", "03. Mai"),
            ("10-12", "2026-12-10"),
            ("08", "8"),
            ("0042", "42"),
            ("42", "42.0"),
        ] {
            assert!(becomes(original, shown), "{original} {shown}");
        }
        for (original, shown) in [
            ("1-3", "02. Jan"),
            ("42", "420"),
            ("8", "08"),
            ("M", "8"),
            ("1-2-3", "2-Jan"),
        ] {
            assert!(!becomes(original, shown), "{original} {shown}");
        }
        for text in ["2 Jan", "M", "12-pack", "2. Januar", "40-Jan", "1-2"] {
            assert!(!is_date(text), "{text}");
        }
    }

    #[test]
    fn a_text_has_one_original_or_none() {
        let find = |text: &str, stored: &[&'static str]| original(text, stored.iter().copied());
        assert_eq!(find("2-Jan", &["1-2", "3-4"]), Some("1-2"));
        assert_eq!(find("2-Jan", &["1-2", "2-1"]), None);
        assert_eq!(find("42", &["42", "0042"]), None);
        assert_eq!(find("42", &["0042", "0042"]), Some("0042"));
    }

    #[test]
    fn a_upc_gets_its_zero_back() {
        assert_eq!(whole_upc("12345678905").as_deref(), Some("012345678905"));
        assert_eq!(whole_upc("12345678906"), None);
        assert_eq!(whole_upc("4006381333931"), None);
    }
}
