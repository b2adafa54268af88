//! Character folding: case, width, accents and keyboard layouts. Pure.

use std::borrow::Cow;

use icu_casemap::CaseMapper;
use icu_normalizer::ComposingNormalizerBorrowed;

/// The zeros of scripts with digits of their own. The other nine digits follow each.
const ZEROS: [u32; 18] = [
    0x0660, 0x06f0, 0x07c0, 0x0966, 0x09e6, 0x0a66, 0x0ae6, 0x0b66, 0x0be6, 0x0c66, 0x0ce6, 0x0d66,
    0x0e50, 0x0ed0, 0x0f20, 0x1040, 0x17e0, 0x1810,
];

/// Returns the text in lower case and normal width, with its accents. `LAMPE` and `Ｌａｍｐｅ` are
/// the same.
pub(crate) fn lower(text: &str) -> Cow<'_, str> {
    if text.is_ascii() {
        return text.to_ascii_lowercase().into();
    }
    let normal = ComposingNormalizerBorrowed::new_nfkc().normalize(text);
    let lower = CaseMapper::new().fold_string(&normal);
    // The normal form splits a vowel of Thai and Lao that dictionaries have as one sign.
    let lower = lower
        .replace("\u{e4d}\u{e32}", "\u{e33}")
        .replace("\u{ecd}\u{eb2}", "\u{eb3}");
    lower.chars().map(|c| digit(c).unwrap_or(c)).collect()
}

fn digit(c: char) -> Option<char> {
    let code = u32::from(c);
    let zero = ZEROS
        .iter()
        .find(|zero| (**zero..**zero + 10).contains(&code))?;
    char::from_digit(code - zero, 10)
}

/// Removes what people leave out or type differently: accents, vowel points, and letters that look
/// alike on two keyboards. The text is in lower case.
///
/// Vowel signs of Indic scripts and the marks of Japanese stay, because they make other words.
pub(crate) fn plain(lower: &str) -> String {
    if lower.is_ascii() {
        return lower.to_owned();
    }
    let mut plain = String::with_capacity(lower.len());
    for c in lower.chars() {
        match c {
            '\0'..='\x7f' => plain.push(c),
            'ß' => plain.push_str("ss"),
            'æ' => plain.push_str("ae"),
            'œ' => plain.push_str("oe"),
            'þ' => plain.push_str("th"),
            'ø' => plain.push('o'),
            'ł' => plain.push('l'),
            'đ' | 'ð' => plain.push('d'),
            'ħ' => plain.push('h'),
            'ŧ' => plain.push('t'),
            'ə' => plain.push('e'),
            // Turkish has an i without a dot.
            'ı' => plain.push('i'),
            'ё' => plain.push('е'),
            // Accents, Hebrew and Arabic vowels, and the dot below letters of Hindi.
            '\u{300}'..='\u{36f}'
            | '\u{591}'..='\u{5bd}'
            | '\u{5bf}'..='\u{5c7}'
            | '\u{610}'..='\u{61a}'
            | '\u{640}'
            | '\u{64b}'..='\u{65f}'
            | '\u{670}'
            | '\u{6d6}'..='\u{6ed}'
            | '\u{93c}' => {}
            'آ' | 'أ' | 'إ' | 'ٱ' => plain.push('ا'),
            'ؤ' => plain.push('و'),
            'ی' | 'ى' | 'ئ' | 'ې' => plain.push('ي'),
            'ک' | 'ڪ' => plain.push('ك'),
            'ة' | 'ہ' | 'ھ' | 'ە' | 'ۀ' | 'ۂ' | 'ۃ' => plain.push('ه'),
            // Hindi writes a nasal vowel with either sign.
            '\u{901}' => plain.push('\u{902}'),
            _ if has_accents(c) => plain.extend(
                DECOMPOSING
                    .normalize(c.encode_utf8(&mut [0; 4]))
                    .chars()
                    .filter(|part| !matches!(part, '\u{300}'..='\u{36f}'))
                    .map(|base| if base == 'ı' { 'i' } else { base }),
            ),
            _ => plain.push(c),
        }
    }
    // A nasal before another consonant is a dot or a letter of its own: `हिंदी` and `हिन्दी`.
    if plain.contains('\u{94d}') {
        for nasal in ['ङ', 'ञ', 'ण', 'न', 'म'] {
            plain = plain.replace(&format!("{nasal}\u{94d}"), "\u{902}");
        }
    }
    plain
}

const DECOMPOSING: icu_normalizer::DecomposingNormalizerBorrowed<'static> =
    icu_normalizer::DecomposingNormalizerBorrowed::new_nfd();

/// Latin and Greek letters, whose accents people leave out.
fn has_accents(c: char) -> bool {
    matches!(c, '\u{c0}'..='\u{24f}' | '\u{370}'..='\u{3ff}' | '\u{1e00}'..='\u{1fff}')
}

/// `tuer` for `tür`, as people type without the key. `None` for a word without such a letter.
pub(crate) fn spelled_out(lower: &str) -> Option<String> {
    let long = |c: char| match c {
        'ä' => Some("ae"),
        'ö' | 'ø' => Some("oe"),
        'ü' => Some("ue"),
        'å' => Some("aa"),
        _ => None,
    };
    if lower.is_ascii() || !lower.chars().any(|c| long(c).is_some()) {
        return None;
    }
    let mut text = String::with_capacity(lower.len() + 4);
    for c in lower.chars() {
        match long(c) {
            Some(letters) => text.push_str(letters),
            None => text.push(c),
        }
    }
    Some(plain(&text))
}

/// Latin letters for those that look like them on a Cyrillic or Greek keyboard. Only for model
/// numbers such as `АВ-100`.
pub(crate) fn latin(text: String) -> String {
    if text.is_ascii() {
        return text;
    }
    let look_alike = |c: char| match c {
        'а' | 'α' => 'a',
        'в' | 'β' => 'b',
        'с' => 'c',
        'е' | 'ε' => 'e',
        'н' | 'η' => 'h',
        'к' | 'κ' => 'k',
        'м' | 'μ' => 'm',
        'о' | 'ο' => 'o',
        'р' | 'ρ' => 'p',
        'т' | 'τ' => 't',
        'у' | 'υ' => 'y',
        'х' | 'χ' => 'x',
        'і' | 'ι' => 'i',
        'ν' => 'n',
        'ζ' => 'z',
        _ => c,
    };
    text.chars().map(look_alike).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn same(texts: &[&str]) {
        let folded: Vec<String> = texts.iter().map(|text| plain(&lower(text))).collect();
        assert!(
            folded.iter().all(|text| *text == folded[0]),
            "{texts:?}: {folded:?}"
        );
    }

    fn different(one: &str, other: &str) {
        assert_ne!(plain(&lower(one)), plain(&lower(other)));
    }

    #[test]
    fn case_does_not_count_in_any_script() {
        same(&["IŞIK", "ışık", "Işık", "isik"]);
        same(&["İSTANBUL", "istanbul", "Istanbul"]);
        same(&["ΦΩΣ", "φως", "Φως", "φωσ"]);
        same(&["ΤΡΑΠΈΖΙ", "τραπέζι", "ΤΡΑΠΕΖΙ"]);
        same(&["ЛАМПА", "лампа"]);
        same(&["STRASSE", "Straße", "STRAẞE"]);
        same(&["ԼԱՄՊ", "լամպ"]);
    }

    #[test]
    fn accents_do_not_count_but_other_vowels_do() {
        same(&["Café", "cafe", "Cafe\u{301}"]);
        same(&["Ёлка", "елка"]);
        same(&["đèn bàn", "den ban"]);
        same(&["מִטְבָּח", "מטבח"]);
        same(&["كِتَاب", "كتاب", "كتـــاب"]);
        same(&["हिंदी", "हिन्दी"]);
        different("दाल", "दिल");
        different("カラス", "ガラス");
        different("สี", "สี่");
        different("мой", "мои");
    }

    #[test]
    fn letters_of_other_keyboards_are_the_same() {
        same(&["کتاب", "كتاب"]);
        same(&["صندلی", "صندلي"]);
        same(&["۱۲۳", "١٢٣", "१२३", "๑๒๓", "１２３", "123"]);
        same(&["ﾗﾝﾌﾟ", "ランプ"]);
        same(&["ＬＡＭＰ", "lamp"]);
    }

    #[test]
    fn umlauts_can_be_spelled_out() {
        assert_eq!(spelled_out("küchentür").as_deref(), Some("kuechentuer"));
        assert_eq!(spelled_out("øl").as_deref(), Some("oel"));
        assert_eq!(spelled_out("café"), None);
    }
}
