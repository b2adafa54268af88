//! Removes from a text what its writer neither sees nor means.

use std::borrow::Cow;

use icu_normalizer::ComposingNormalizerBorrowed;

/// Marks without a width: they direct the writing, or come from copies out of web pages and
/// address books. [`without_idle_joiners`] decides about the joiners.
fn is_invisible(c: char) -> bool {
    let is_mark = matches!(
        c,
        '\u{ad}' | '\u{61c}' | '\u{180e}' | '\u{200b}' | '\u{200e}' | '\u{200f}' | '\u{202a}'
            ..='\u{202e}' | '\u{2060}'..='\u{206f}' | '\u{feff}' | '\u{fff9}'..='\u{fffc}'
    );
    is_mark || c.is_control() && !c.is_whitespace()
}

/// Spaces of all widths, and letters that look like one.
fn is_blank(c: char) -> bool {
    c.is_whitespace()
        || matches!(
            c,
            '\u{115f}' | '\u{1160}' | '\u{2800}' | '\u{3164}' | '\u{ffa0}'
        )
}

fn is_joiner(c: char) -> bool {
    matches!(c, '\u{200c}' | '\u{200d}')
}

/// Letters of Arabic, and of the scripts of India and its neighbours. A joiner after them can change
/// their shape, and with it the word.
fn can_change_shape(c: char) -> bool {
    matches!(c, '\u{600}'..='\u{8ff}' | '\u{900}'..='\u{dff}' | '\u{1000}'..='\u{109f}' | '\u{1780}'..='\u{18af}')
}

/// Removes the joiners of a word that join nothing. In Persian, Hindi and emojis, they are a part of
/// the spelling. At the end of a word, U+200D writes letters of Malayalam and Arabic.
fn without_idle_joiners(word: &str) -> Cow<'_, str> {
    if !word.contains(is_joiner) {
        return word.into();
    }
    let letters: Vec<char> = word.chars().collect();
    let is_used = |at: usize| {
        let before = at.checked_sub(1).map(|before| letters[before]);
        match (before, letters.get(at + 1)) {
            (Some(before), Some(after)) => !before.is_ascii() && !after.is_ascii(),
            (Some(before), None) => letters[at] == '\u{200d}' && can_change_shape(before),
            (None, _) => false,
        }
    };
    let kept = (0..letters.len()).filter(|at| !is_joiner(letters[*at]) || is_used(*at));
    kept.map(|at| letters[at]).collect()
}

/// A text of one line, such as a name or a street: composed letters, one space between two words,
/// and no invisible marks.
pub fn line(text: &str) -> String {
    // Most of the million cells of an import need no change.
    let is_plain = text.bytes().all(|byte| matches!(byte, b' '..=b'~'));
    if is_plain && text.trim_ascii().len() == text.len() && !text.contains("  ") {
        return text.to_owned();
    }
    let visible: String = text.chars().filter(|c| !is_invisible(*c)).collect();
    let words: Vec<Cow<'_, str>> = visible
        .split(is_blank)
        .map(without_idle_joiners)
        .filter(|word| !word.is_empty())
        .collect();
    ComposingNormalizerBorrowed::new_nfc()
        .normalize(&words.join(" "))
        .into_owned()
}

/// A text with paragraphs, such as a review. Lines end with `\n`, and at most one of them is empty
/// between two others.
pub fn paragraphs(text: &str) -> String {
    let text = text.replace("\r\n", "\n");
    let mut lines: Vec<String> = Vec::new();
    for written in text.split(['\n', '\r', '\u{85}', '\u{2028}', '\u{2029}']) {
        let written = line(written);
        if !written.is_empty() || lines.last().is_some_and(|last| !last.is_empty()) {
            lines.push(written);
        }
    }
    lines.join("\n").trim_end().to_owned()
}

/// A cell of a spreadsheet. Excel and its relatives write `'0123` or `="0123"` to keep a zero or a
/// plus sign at the beginning.
pub fn cell(text: &str) -> String {
    let text = line(text);
    let formula = text
        .strip_prefix("=\"")
        .and_then(|rest| rest.strip_suffix('"'));
    if let Some(value) = formula {
        return value.replace("\"\"", "\"");
    }
    let is_kept = |c: char| c.is_ascii_digit() || "=+-@".contains(c);
    match text.strip_prefix('\'') {
        Some(value) if value.starts_with(is_kept) => value.to_owned(),
        _ => text,
    }
}

/// The number of characters, as a limit for people counts them.
pub fn length(text: &str) -> usize {
    text.chars().count()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_keeps_what_people_see() {
        for (typed, kept) in [
            ("  Ada\u{a0}\tLovelace\r\n", "Ada Lovelace"),
            ("\u{202a}Dana\u{202c}", "Dana"),
            (
                "\u{200f}\u{5d3}\u{5e0}\u{5d4}\u{200f}",
                "\u{5d3}\u{5e0}\u{5d4}",
            ),
            ("A\0da", "Ada"),
            ("A\u{7f}da", "Ada"),
            (" Ada", "Ada"),
            ("Ada ", "Ada"),
            ("Ada  Lovelace", "Ada Lovelace"),
            ("Jose\u{301}", "Jos\u{e9}"),
            ("\u{3000}\u{6771}\u{4eac}\u{3000}", "\u{6771}\u{4eac}"),
            ("\u{3164}", ""),
            ("\u{200d}", ""),
            ("\u{1f469}\u{200d}\u{1f680}", "\u{1f469}\u{200d}\u{1f680}"),
            ("soft\u{ad}ware", "software"),
            ("Lin\u{200d}en \u{fffc}Shirt\u{200c}", "Linen Shirt"),
        ] {
            assert_eq!(line(typed), kept, "{typed:?}");
        }
    }

    #[test]
    fn joiners_stay_where_they_are_a_part_of_the_word() {
        for word in [
            // Persian "I want", Hindi "ksha" in two letters, and the Malayalam "he".
            "\u{645}\u{6cc}\u{200c}\u{62e}\u{648}\u{627}\u{647}\u{645}",
            "\u{915}\u{94d}\u{200d}\u{937}",
            "\u{d05}\u{d35}\u{d28}\u{d4d}\u{200d}",
            "\u{1f468}\u{200d}\u{1f469}\u{200d}\u{1f467}",
            "\u{2764}\u{fe0f}\u{200d}\u{1f525}",
        ] {
            assert_eq!(line(&format!(" {word}\u{200b} ")), word);
        }
    }

    #[test]
    fn paragraphs_stay() {
        assert_eq!(
            paragraphs("Good.\r\n\r\n\r\n Very\tgood. \r\n"),
            "Good.\n\nVery good."
        );
        assert_eq!(paragraphs("\n\n"), "");
    }

    #[test]
    fn spreadsheets_mark_numbers() {
        assert_eq!(cell("'2564756"), "2564756");
        assert_eq!(cell("'+1.00"), "+1.00");
        assert_eq!(cell("=\"0049\""), "0049");
        assert_eq!(cell("'t Hooft"), "'t Hooft");
    }
}
