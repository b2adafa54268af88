//! Codes that people copy or type: coupons, gift cards, SKUs, postcodes.

use icu_normalizer::{ComposingNormalizerBorrowed, DecomposingNormalizerBorrowed};
use icu_properties::{
    CodePointMapData, CodePointSetData,
    props::{DefaultIgnorableCodePoint, GeneralCategory},
};
use storefront_types::{Message, messages};

use crate::{
    clean,
    number::{self, Separators},
};

/// A spreadsheet shows only the first digits of a long number. The sentence is for its owner.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}", self.message())]
pub struct LostDigits(String);

impl LostDigits {
    pub fn message(&self) -> Message {
        messages::code_lost_digits(&self.0)
    }
}

/// Reads a SKU or barcode from a cell. `4.006381333931E+12` has all digits, but `4.00638E+12` lost
/// some.
pub fn of_cell(text: &str) -> Result<String, LostDigits> {
    let is_shortened = text.to_uppercase().contains("E+")
        && !text.contains(|c: char| c.is_alphabetic() && !matches!(c, 'E' | 'e'));
    if !is_shortened {
        return Ok(text.to_owned());
    }
    match number::whole(text, Separators::UNKNOWN) {
        // `4E+12` has only the first digit of a longer number.
        Ok(code) if code % 10_000 != 0 => Ok(code.to_string()),
        _ => Err(LostDigits(text.to_owned())),
    }
}

/// The form in which codes are compared. Two codes that look alike have the same form: letters of
/// both widths and cases, digits of all scripts, and all kinds of dashes. Joiners and the like have
/// no look.
pub fn fold(text: &str) -> String {
    let text = clean::line(text);
    let normal = ComposingNormalizerBorrowed::new_nfkc().normalize(&text);
    let categories = CodePointMapData::<GeneralCategory>::new();
    let unseen = CodePointSetData::new::<DefaultIgnorableCodePoint>();
    let is_dash = |c: char| {
        // The minus sign, and the long vowel that Japanese keyboards write for a hyphen.
        matches!(c, '\u{2212}' | '\u{30fc}')
            || categories.get(c) == GeneralCategory::DashPunctuation
    };
    let has_kana = normal.chars().any(|c| matches!(c, '\u{3041}'..='\u{30fb}'));
    let plain: String = normal
        .chars()
        .filter(|c| !unseen.contains(*c))
        .map(|c| match c {
            '\u{30fc}' if has_kana => c,
            _ if is_dash(c) => '-',
            // Turkish keyboards have two letters for I.
            '\u{130}' => 'I',
            '\u{2018}' | '\u{2019}' | '\u{2bc}' => '\'',
            _ => number::plain_digit(c).unwrap_or(c),
        })
        .collect();
    // A capital sharp S becomes a small one first, and then SS.
    plain.to_lowercase().to_uppercase()
}

/// Cyrillic and Greek capitals, and the Latin ones that look the same.
const LOOK_ALIKE: [&str; 2] = ["АВСЕНІКМОРТХУΑΒΕΖΗΙΚΜΝΟΡΤΥΧ", "ABCEHIKMOPTXYABEZHIKMNOPTYX"];

fn latin(c: char) -> char {
    let [others, latin] = LOOK_ALIKE;
    let mut pairs = others.chars().zip(latin.chars());
    pairs
        .find(|(other, _)| *other == c)
        .map_or(c, |(_, latin)| latin)
}

/// The form without spaces and dashes, and with Latin letters for those that look like them. People
/// confuse these when they copy a code from paper, so it finds a code if no other one has the exact
/// form.
pub fn joined(text: &str) -> String {
    fold(text)
        .chars()
        .filter(|c| !c.is_whitespace() && *c != '-')
        .map(latin)
        .collect()
}

/// The short name of a thing, as it stands in addresses: `weekend-sale` for `Weekend sale`. `None`
/// if the text has other letters than those from A to Z with their accents, or neither letters nor
/// digits.
pub fn short(text: &str) -> Option<String> {
    let lower = fold(text).to_lowercase();
    let apart = DecomposingNormalizerBorrowed::new_nfd().normalize(&lower);
    let categories = CodePointMapData::<GeneralCategory>::new();
    let is_letter = |c: &char| categories.get(*c) != GeneralCategory::NonspacingMark;
    let folded: String = apart.chars().filter(is_letter).collect();
    let is_kept = |c: char| c.is_ascii_alphanumeric() || matches!(c, '_' | '.');
    if folded.chars().any(|c| c.is_alphanumeric() && !is_kept(c)) {
        return None;
    }
    let words: Vec<&str> = folded
        .split(|c: char| !is_kept(c))
        .filter(|word| !word.is_empty())
        .collect();
    (!words.is_empty()).then(|| words.join("-"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_short_name_follows_from_the_long_one() {
        for (text, name) in [
            ("Weekend sale", Some("weekend-sale")),
            ("20 % off!", Some("20-off")),
            ("\u{590f}", None),
            ("Österreich", Some("osterreich")),
            ("Entrepôt à Besançon", Some("entrepot-a-besancon")),
            ("%", None),
        ] {
            assert_eq!(short(text).as_deref(), name, "{text:?}");
        }
    }

    #[test]
    fn lost_digits_are_a_question() {
        assert_eq!(of_cell("4.006381333931E+12").unwrap(), "4006381333931");
        for text in ["4.00638E+12", "4,00638E+12", "4E+12"] {
            assert!(of_cell(text).is_err(), "{text}");
        }
        for text in ["7.0", "TE+2", "0042", "E-10"] {
            assert_eq!(of_cell(text).unwrap(), text);
        }
    }

    #[test]
    fn codes_that_look_alike_are_the_same() {
        for (typed, code) in [
            ("gr\u{fc}sse", "GR\u{dc}SSE"),
            ("Gr\u{fc}\u{df}e", "GR\u{dc}SSE"),
            ("GR\u{dc}\u{1e9e}E", "GR\u{dc}SSE"),
            ("save\u{2013}10", "SAVE-10"),
            ("save\u{2011}10 ", "SAVE-10"),
            (
                "\u{ff33}\u{ff21}\u{ff36}\u{ff25}\u{30fc}\u{ff11}\u{ff10}",
                "SAVE-10",
            ),
            ("\u{130}nd\u{131}r\u{131}m", "INDIRIM"),
            ("\u{200b}save-10", "SAVE-10"),
            ("mother\u{2019}s", "MOTHER'S"),
            ("s\u{e4}\u{200d}\u{e4}-10\u{fe0f}", "S\u{c4}\u{c4}-10"),
            ("SAVE-\u{661}\u{660}", "SAVE-10"),
            ("save-10\u{a0}", "SAVE-10"),
            ("\u{30bb}\u{30fc}\u{30eb}", "\u{30bb}\u{30fc}\u{30eb}"),
        ] {
            assert_eq!(fold(typed), code, "{typed:?}");
        }
    }

    #[test]
    fn spaces_and_dashes_join_no_letters() {
        for typed in ["SAVE10", "save 10", "Save\u{2013}10", "save\u{a0}- 10"] {
            assert_eq!(joined(typed), "SAVE10", "{typed:?}");
        }
        assert_eq!(joined("s\u{430}v\u{435} 10"), "SAVE10");
        assert_eq!(joined(" - "), "");
    }
}
