//! Parses the search text of staff: an order number in groups, or part of a name. Pure.

use texts::{PhoneNumber, clean, code};

/// The last digits of an order's id that its number contains.
const NUMBER_LENGTH: usize = 10;

/// Shorter groups of digits are no phone number.
const MIN_PHONE_DIGITS: usize = 6;

/// The countries' calling codes of one and two digits (ITU-T E.164).
const SHORT_CALLING_CODES: &str = "1 7 20 27 30 31 32 33 34 36 39 40 41 43 44 45 46 47 48 49 51 52 53 54 55 56 57 58 60 61 62 63 64 65 66 \
    81 82 84 86 90 91 92 93 94 95 98";

/// All calling codes of three digits begin with these.
const LONG_CALLING_CODES: &str =
    "21 22 23 24 25 26 29 35 37 38 42 50 59 67 68 69 80 85 87 88 96 97 99";

/// Phone numbers in one query. The work of the index grows with the square of this number: all 550
/// in one query take 140 ms among two million orders, and 25 ms in groups.
const NUMBERS_PER_QUERY: usize = 16;

/// Returns queries of which an order must fit one. There are none if the text has no word.
pub(crate) fn queries(search: &str) -> Vec<String> {
    match &groups(&clean::line(search))[..] {
        [word] => {
            let meanings = meanings(word);
            let some = meanings.chunks(NUMBERS_PER_QUERY);
            some.map(|meanings| meanings.join(" | ")).collect()
        }
        _ => words(search).into_iter().collect(),
    }
}

/// Returns the query for [`order_words`](../../migrations/0004_dashboard.sql), or `None` if the
/// text has no word.
fn words(search: &str) -> Option<String> {
    let text = clean::line(search);
    let terms: Vec<String> = groups(&text).iter().map(|group| term(group)).collect();
    if terms.is_empty() {
        return None;
    }
    let words = terms.join(" & ");
    Some(match order_digits(&text).filter(|_| terms.len() > 1) {
        Some(digits) => format!("{words} | {}", quoted(&digits)),
        None => words,
    })
}

/// Returns how an SKU may be written that somebody says as `fc 60` or `fc60`, without doubles.
pub(crate) fn sku_spellings(said: &str) -> Vec<String> {
    let folded = code::fold(said);
    let parts: Vec<&str> = folded
        .split([' ', '-'])
        .filter(|part| !part.is_empty())
        .collect();
    let joined = parts.concat();
    let letters: Vec<char> = joined.chars().collect();
    let groups = letters.chunk_by(|one, other| one.is_ascii_digit() == other.is_ascii_digit());
    let groups: Vec<String> = groups.map(String::from_iter).collect();
    let mut spellings = vec![
        parts.join("-"),
        parts.join(" "),
        groups.join("-"),
        joined,
        folded,
    ];
    spellings.sort_unstable();
    spellings.dedup();
    spellings
}

fn quoted(word: &str) -> String {
    format!("'{}'", word.replace('\\', "\\\\").replace('\'', "''"))
}

/// Splits a text into words. Groups of digits that make a phone number stay together.
fn groups(text: &str) -> Vec<String> {
    let is_dialled = |word: &&str| {
        word.chars()
            .all(|c| c.is_ascii_digit() || "+()-/.".contains(c))
    };
    let words: Vec<&str> = text.split_whitespace().collect();
    let mut groups = Vec::new();
    for run in words.chunk_by(|one, other| is_dialled(one) && is_dialled(other)) {
        let joined = run.concat();
        if digits(&joined).len() >= MIN_PHONE_DIGITS {
            groups.push(joined);
        } else {
            groups.extend(run.iter().map(|word| (*word).to_owned()));
        }
    }
    groups
}

fn digits(text: &str) -> String {
    text.chars().filter(char::is_ascii_digit).collect()
}

/// Returns what a word can be: the beginning of a word, an order number, or a phone number.
fn meanings(word: &str) -> Vec<String> {
    let begins = format!("{}:*", quoted(&word.to_lowercase()));
    let others = order_digits(word).into_iter().chain(phone_numbers(word));
    let others = others.map(|other| quoted(&other));
    std::iter::once(begins).chain(others).collect()
}

fn term(word: &str) -> String {
    match &meanings(word)[..] {
        [begins] => begins.clone(),
        all => format!("({})", all.join(" | ")),
    }
}

/// Returns the numbers that a caller can mean. Without its country, a number can belong to any.
fn phone_numbers(text: &str) -> Vec<String> {
    let digits = digits(text);
    let is_number = text
        .chars()
        .all(|c| c.is_ascii_digit() || "+()-/.".contains(c));
    if !is_number || digits.len() < MIN_PHONE_DIGITS {
        return Vec::new();
    }
    if text.starts_with('+') || text.starts_with("00") {
        let number = PhoneNumber::parse(text, None);
        return number
            .map(|number| vec![number.as_str().to_owned()])
            .unwrap_or_default();
    }
    let short = SHORT_CALLING_CODES.split_whitespace().map(str::to_owned);
    let long = LONG_CALLING_CODES
        .split(' ')
        .flat_map(|start| (0..10).map(move |last| format!("{start}{last}")));
    // In most countries, the first zero is only for calls within the country.
    let national = digits.strip_prefix('0').unwrap_or(&digits);
    let mut numbers = vec![format!("+{digits}")];
    for code in short.chain(long) {
        numbers.push(format!("+{code}{national}"));
        if national != digits {
            numbers.push(format!("+{code}{digits}"));
        }
    }
    numbers
}

/// Returns the last 12 hexadecimal digits of the id that belongs to an order number such as
/// `7KQ2M-4XD9R`, also in groups and with letters that look like digits.
pub(super) fn order_digits(number: &str) -> Option<String> {
    let text = code::fold(number.trim_start_matches('#'));
    let text: Vec<char> = text.chars().filter(|c| !matches!(c, '-' | ' ')).collect();
    if text.len() != NUMBER_LENGTH {
        return None;
    }
    let digit = |c: char| {
        let c = match c {
            'O' => '0',
            'I' | 'L' => '1',
            c => c,
        };
        let digits = orders_api::NUMBER_DIGITS;
        digits.iter().position(|known| char::from(*known) == c)
    };
    let bits = text
        .into_iter()
        .try_fold(0_u64, |bits, c| Some(bits << 5 | digit(c)? as u64))?;
    Some(format!("{:012x}", bits & 0xffff_ffff_ffff))
}

/// Returns whether a typed text is the number of an order.
pub(crate) fn is_same_number(typed: &str, number: &str) -> bool {
    order_digits(typed).is_some_and(|digits| order_digits(number) == Some(digits))
}

#[cfg(test)]
mod tests {
    use storefront_types::OrderId;

    use super::*;

    #[test]
    fn an_order_number_may_be_written_as_it_is_said() {
        let id = OrderId::new("01a29a8c-1b4b-7376-904c-48052c036690".parse().unwrap());
        let number = orders_api::order_number(id);
        let (first, second) = number.split_once('-').unwrap();
        for typed in [
            number.clone(),
            number.to_lowercase(),
            format!("#{}", number.to_lowercase()),
            format!("{first}{second}"),
            format!("{first} {second}"),
            format!("{first}\u{2013}{second}"),
            format!("{} {} {second}", &first[..2], &first[2..]),
            number.replace('0', "O"),
        ] {
            assert_eq!(order_digits(&typed).unwrap(), "48052c036690", "{typed:?}");
            let query = words(&typed).unwrap();
            assert!(query.contains("'48052c036690'"), "{typed:?}: {query}");
        }
        for other in ["Anna-Maria", "7KQ2M", "7KQ2M-4XD9U"] {
            assert_eq!(order_digits(other), None, "{other:?}");
        }
    }

    #[test]
    fn a_phone_number_needs_no_country() {
        for typed in [
            "+49 30 123456",
            "+49 (0)30 123456",
            "0049 30 123456",
            "030 123456",
            "030/12 34 56",
            "30123456",
            "4930123456",
            "Ada 030 123456",
        ] {
            let query = words(typed).unwrap();
            assert!(query.contains("'+4930123456'"), "{typed:?}: {query}");
            let all = queries(typed).concat();
            assert!(all.contains("'+4930123456'"), "{typed:?}: {all}");
        }
        // Italian numbers keep their zero.
        assert!(words("06 1234567").unwrap().contains("'+39061234567'"));
        assert!(words("Ada 030 123456").unwrap().starts_with("'ada':* & ("));
        assert_eq!(words("12 34").unwrap(), "'12':* & '34':*");
    }

    #[test]
    fn an_sku_may_be_written_as_it_is_said() {
        for said in ["fc-60", "FC 60", "fc60", "FC\u{2013}60"] {
            let spellings = sku_spellings(said);
            assert!(
                spellings.contains(&"FC-60".to_owned()),
                "{said}: {spellings:?}"
            );
        }
        assert!(sku_spellings("dress-s blue").contains(&"DRESS-S-BLUE".to_owned()));
        assert_eq!(sku_spellings("lamp"), ["LAMP"]);
    }

    #[test]
    fn quotes_the_words_of_a_search() {
        assert_eq!(
            words("Lena O'Neil\\ &").unwrap(),
            r"'lena':* & 'o''neil\\':* & '&':*"
        );
        assert_eq!(words("  "), None);
    }
}
