//! Word segmentation for scripts without spaces. Pure.

use std::sync::LazyLock;

use icu_segmenter::{WordSegmenter, WordSegmenterBorrowed, options::WordBreakInvariantOptions};

/// Words of Chinese, Japanese, Thai, Lao, Khmer and Burmese.
static DICTIONARY: LazyLock<WordSegmenterBorrowed<'static>> =
    LazyLock::new(|| WordSegmenter::new_dictionary(WordBreakInvariantOptions::default()));

/// Words of Japanese and Chinese that only connect others.
const PARTICLES: [&str; 14] = [
    "の", "は", "を", "に", "が", "と", "で", "も", "へ", "や", "な", "的", "了", "和",
];

fn is_han(c: char) -> bool {
    matches!(c, '\u{3005}'..='\u{3007}' | '\u{3400}'..='\u{4dbf}' | '\u{4e00}'..='\u{9fff}' | '\u{f900}'..='\u{faff}' | '\u{20000}'..='\u{3ffff}')
}

fn is_kana(c: char) -> bool {
    matches!(c, '\u{3041}'..='\u{30ff}' | '\u{31f0}'..='\u{31ff}')
}

/// Thai, Lao, Burmese and Khmer.
fn is_southeast_asian(c: char) -> bool {
    matches!(c, '\u{e00}'..='\u{eff}' | '\u{1000}'..='\u{109f}' | '\u{aa60}'..='\u{aa7f}' | '\u{1780}'..='\u{17ff}')
}

pub(crate) fn has_no_spaces(text: &str) -> bool {
    !text.is_ascii()
        && text
            .chars()
            .any(|c| is_han(c) || is_kana(c) || is_southeast_asian(c))
}

/// Splits letters and digits without spaces into words.
pub(crate) fn split(run: &str) -> Vec<&str> {
    let mut start = 0;
    let mut words: Vec<(usize, usize)> = Vec::new();
    for end in DICTIONARY.segment_str(run).skip(1) {
        // The dictionary of Lao leaves single vowels behind.
        let is_rest =
            run[start..end].chars().all(is_southeast_asian) && run[start..end].chars().count() == 1;
        match words.last_mut() {
            Some((_, last)) if is_rest && *last == start => *last = end,
            _ => words.push((start, end)),
        }
        start = end;
    }
    let words = words.into_iter().map(|(start, end)| &run[start..end]);
    words.filter(|word| !PARTICLES.contains(word)).collect()
}

/// The last sign of a longer Chinese word, which says what a thing is: `灯` (lamp) in `台灯`.
pub(crate) fn last_sign(word: &str) -> Option<char> {
    let last = word.chars().next_back()?;
    (is_han(last) && word.chars().nth(1).is_some()).then_some(last)
}

/// Pairs of neighbouring letters, or the only Chinese sign. A word is probably a part of a text that
/// has all its pairs, even if the dictionary splits the text elsewhere.
///
/// Katakana has none: it writes foreign words by sound, where `ランプ` (lamp) is a part of
/// `トランプ` (playing cards).
pub(crate) fn pairs(run: &str) -> Vec<String> {
    let mut letters: Vec<String> = Vec::new();
    for c in run.chars() {
        match letters.last_mut() {
            Some(last) if unicode_normalization::char::is_combining_mark(c) => last.push(c),
            _ => letters.push(c.into()),
        }
    }
    if let [sign] = &letters[..] {
        return letters
            .iter()
            .filter(|_| sign.starts_with(is_han))
            .cloned()
            .collect();
    }
    let is_split = |letter: &String| letter.starts_with(|c| is_han(c) || is_southeast_asian(c));
    letters
        .windows(2)
        .filter(|pair| pair.iter().all(is_split))
        .map(<[String]>::concat)
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dictionaries_find_words_without_spaces() {
        for (text, expected) in [
            ("青いランプシェード", "青い ランプシェード"),
            ("ガラスの花瓶", "ガラス 花瓶"),
            ("โคมไฟตั้งโต๊ะ", "โคม ไฟ ตั้ง โต๊ะ"),
            ("无线蓝牙耳机", "无线 蓝牙 耳机"),
            ("စားပွဲတင်မီးအိမ်", "စားပွဲတင် မီးအိမ်"),
            ("ចង្កៀងតុ", "ចង្កៀង តុ"),
        ] {
            assert_eq!(split(text).join(" "), expected);
        }
    }

    #[test]
    fn pairs_are_letters_with_their_signs() {
        assert_eq!(pairs("保温杯"), ["保温", "温杯"]);
        assert_eq!(pairs("โต๊ะ"), ["โต๊", "ต๊ะ"]);
        assert_eq!(pairs("灯"), ["灯"]);
        assert_eq!(last_sign("台灯"), Some('灯'));
        assert!(pairs("トランプ").is_empty());
        assert!(pairs("lamp").is_empty());
    }
}
