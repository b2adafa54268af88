//! Numbers and amounts as people type them: `1,000`, `1.234,56 €`, `50,-`, `１９.９５`.

use icu_normalizer::ComposingNormalizerBorrowed;
use icu_properties::{CodePointMapData, props::GeneralCategory};
use storefront_types::{Currency, Message, Money, MoneyError, messages};

use crate::{Formats, clean, currency};

/// Longer texts are no numbers.
const MAX_CHARACTERS: usize = 64;

/// Why a text is not the needed number. The sentences are for the person who typed it.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}", self.message())]
pub enum NumberError {
    NotANumber(String),
    TwoMeanings {
        text: String,
        thousands: String,
        decimal: String,
    },
    NotWhole(String),
    TooManyPlaces(String, u32),
    TooLarge(String),
    LostDigits(String),
    OtherCurrency(String, Currency),
}

impl NumberError {
    pub fn message(&self) -> Message {
        match self {
            Self::NotANumber(text) => messages::not_a_number(text),
            Self::TwoMeanings {
                text,
                thousands,
                decimal,
            } => messages::ambiguous_number(text, thousands, decimal),
            Self::NotWhole(text) => messages::not_a_whole_number(text),
            Self::TooManyPlaces(text, max) => messages::too_many_decimals(text, max),
            Self::TooLarge(text) => messages::number_too_large(text),
            Self::LostDigits(text) => messages::number_lost_digits(text),
            Self::OtherCurrency(text, currency) => messages::wrong_currency(text, currency),
        }
    }
}

/// What the writer of a number uses as its decimal sign. It decides about texts such as `1.250`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Separators {
    decimal: Option<char>,
    /// People also write numbers in other ways than the language of a page. The numbers of one
    /// file are alike.
    is_certain: bool,
}

impl Separators {
    /// Nothing is known about the writer.
    pub const UNKNOWN: Self = Self {
        decimal: None,
        is_certain: false,
    };

    /// Programs write a point, and no separators between thousands.
    pub const OF_PROGRAMS: Self = Self {
        decimal: Some('.'),
        is_certain: true,
    };

    /// A person who reads pages in this language.
    pub fn of(language: &str) -> Self {
        Self {
            decimal: Some(Formats::of(language).decimal_sign()),
            is_certain: false,
        }
    }

    /// The writer of these numbers, for example of one column of a file. They count only if they
    /// do not contradict each other.
    pub fn seen_in<'a>(numbers: impl IntoIterator<Item = &'a str>) -> Self {
        let mut seen = None;
        for number in numbers {
            let Ok(shape) = Shape::read(number) else {
                continue;
            };
            let Some(decimal) = shape.clear_decimal() else {
                continue;
            };
            if seen.is_some_and(|seen| seen != decimal) {
                return Self::UNKNOWN;
            }
            seen = Some(decimal);
        }
        Self {
            decimal: seen,
            is_certain: seen.is_some(),
        }
    }
}

/// Returns the value of a digit of any script. Each script has its ten digits in a row, from 0
/// to 9.
fn digit(c: char) -> Option<u32> {
    if c.is_ascii() {
        return c.to_digit(10);
    }
    let categories = CodePointMapData::<GeneralCategory>::new();
    let is_digit = |code: u32| categories.get32(code) == GeneralCategory::DecimalNumber;
    if !is_digit(c as u32) {
        return None;
    }
    let before = (1..50).take_while(|back| is_digit(c as u32 - back)).count();
    u32::try_from(before % 10).ok()
}

/// The digit `0` to `9` with the value of a digit of any script.
pub(crate) fn plain_digit(c: char) -> Option<char> {
    char::from_digit(digit(c)?, 10)
}

/// Powers of ten that amounts and sizes need. More would be an attempt to fill the memory.
const EXPONENTS: std::ops::RangeInclusive<i32> = -12..=15;

/// Unlike the comma, it never separates thousands.
const ARABIC_DECIMAL_SIGN: char = '\u{66b}';

/// A number without its currency: digits, and the signs between them.
struct Shape {
    text: String,
    is_negative: bool,
    /// Digits `0` to `9`, and `.`, `,` or `'` between them. `'` stands for all signs that only
    /// separate thousands.
    body: String,
    /// The power of ten in `1.25E+03`, as spreadsheets and programs write it.
    exponent: Option<i32>,
    /// The decimal sign of a price without cents, such as `50,-`.
    closing_sign: Option<char>,
    /// Letters and signs around the number, such as `EUR` or `$`.
    unit: String,
}

fn is_minus(c: char) -> bool {
    matches!(c, '-' | '\u{2212}' | '\u{2013}' | '\u{2014}')
}

impl Shape {
    fn read(text: &str) -> Result<Self, NumberError> {
        // Japanese and Chinese keyboards write all signs in full width.
        let is_wide = |c: char| matches!(c, '\u{ff01}'..='\u{ffe6}');
        let text = match text.contains(is_wide) {
            true => clean::cell(&ComposingNormalizerBorrowed::new_nfkc().normalize(text)),
            false => clean::cell(text),
        };
        let bad = || NumberError::NotANumber(text.chars().take(MAX_CHARACTERS).collect());
        if clean::length(&text) > MAX_CHARACTERS {
            return Err(bad());
        }
        let first = text.find(|c| digit(c).is_some()).ok_or_else(bad)?;
        // `.50` begins with its decimal sign.
        let first = text[..first]
            .char_indices()
            .next_back()
            .filter(|(_, c)| matches!(c, '.' | ','))
            .filter(|(at, _)| !text[..*at].ends_with(char::is_alphanumeric))
            .map_or(first, |(at, _)| at);
        let last = text
            .char_indices()
            .rfind(|(_, c)| digit(*c).is_some())
            .map_or(first, |(at, c)| at + c.len_utf8());
        let before = text[..first].trim();
        let after = text[last..].trim();
        // German and Dutch prices end with `,-` or `.–` in place of zeros.
        let closing_sign = after
            .strip_prefix(['.', ','])
            .filter(|rest| rest.starts_with(is_minus))
            .and_then(|_| after.chars().next());
        let after = after.trim_start_matches(['.', ',']);
        // Accountants write `(5)`, and some programs `5-`.
        let is_bracketed = before.starts_with('(') && after.ends_with(')');
        let is_negative = is_bracketed
            || before.contains(is_minus)
            || closing_sign.is_none() && after.starts_with(is_minus);
        let unit: String = [before, after]
            .concat()
            .chars()
            .filter(|c| !is_minus(*c) && !c.is_whitespace() && *c != '+')
            .filter(|c| !is_bracketed || !matches!(c, '(' | ')'))
            .collect();
        let number = &text[first..last];
        let (number, exponent) = match number.split_once(['E', 'e']) {
            Some((number, exponent)) => {
                let exponent = exponent.parse().ok();
                let exponent = exponent.filter(|exponent| EXPONENTS.contains(exponent));
                (number, Some(exponent.ok_or_else(bad)?))
            }
            None => (number, None),
        };
        let mut body = String::new();
        for c in number.chars() {
            body.push(match c {
                '.' | ',' => c,
                ARABIC_DECIMAL_SIGN | '\u{60c}' => ',',
                '\'' | '\u{2018}' | '\u{2019}' | '\u{b4}' | '`' | '\u{66c}' | ' ' | '_' => '\'',
                _ => plain_digit(c).ok_or_else(bad)?,
            });
        }
        Ok(Self {
            is_negative,
            body,
            exponent,
            closing_sign,
            unit,
            text,
        })
    }

    fn bad(&self) -> NumberError {
        NumberError::NotANumber(self.text.clone())
    }

    /// The last `.` or `,`, if it can be a decimal sign.
    fn last_sign(&self) -> Option<(usize, char)> {
        if self.closing_sign.is_some() {
            return None;
        }
        let (at, sign) = self
            .body
            .char_indices()
            .rfind(|(_, c)| matches!(c, '.' | ','))?;
        let is_single = self.body.matches(sign).count() == 1;
        (is_single && !self.body[at..].contains('\'')).then_some((at, sign))
    }

    /// True for `1.250`: the sign can separate thousands or decimals.
    fn has_two_meanings(&self, at: usize) -> bool {
        // A power of ten has no thousands.
        if self.exponent.is_some() || self.text.contains(ARABIC_DECIMAL_SIGN) {
            return false;
        }
        let whole = &self.body[..at];
        let is_alone = whole.bytes().all(|byte| byte.is_ascii_digit());
        self.body.len() - at == 4
            && is_alone
            && (1..=3).contains(&whole.len())
            && !whole.starts_with('0')
    }

    /// The decimal sign, if the text alone shows it.
    fn clear_decimal(&self) -> Option<char> {
        if self.closing_sign.is_some() {
            return self.closing_sign;
        }
        match self.last_sign() {
            Some((at, sign)) if !self.has_two_meanings(at) => Some(sign),
            Some(_) => None,
            // `1.234.567` shows that the point is no decimal sign.
            None if self.body.contains('.') => Some(','),
            None if self.body.contains(',') => Some('.'),
            None => None,
        }
    }

    /// Digits in groups of three, or as in India, `1,00,000`.
    fn ungrouped(&self, whole: &str) -> Result<String, NumberError> {
        let mut signs: Vec<char> = whole.chars().filter(|c| !c.is_ascii_digit()).collect();
        signs.dedup();
        let groups: Vec<&str> = whole.split(['.', ',', '\'']).collect();
        let is_grouped = match &groups[..] {
            [_] => true,
            [first, middle @ .., last] => {
                let is_usual = middle.iter().all(|group| group.len() == 3) && first.len() <= 3;
                let is_indian = middle.iter().all(|group| group.len() == 2) && first.len() <= 2;
                !first.is_empty() && last.len() == 3 && (is_usual || is_indian)
            }
            [] => false,
        };
        if signs.len() > 1 || !is_grouped {
            return Err(self.bad());
        }
        Ok(groups.concat())
    }

    /// Moves the point of a number such as `1.25E+03`.
    fn shifted(&self, exponent: i32) -> Result<String, NumberError> {
        let (whole, fraction) = self.body.split_once(['.', ',']).unwrap_or((&self.body, ""));
        let digits = [whole, fraction].concat();
        if !digits.bytes().all(|byte| byte.is_ascii_digit()) {
            return Err(self.bad());
        }
        // `1.23E+05` is how spreadsheets show 123,456 in a narrow column.
        let places = i32::try_from(fraction.len()).unwrap_or(i32::MAX);
        if places > 1 && exponent > places {
            return Err(NumberError::LostDigits(self.text.clone()));
        }
        let point = i32::try_from(whole.len()).unwrap_or(i32::MAX) + exponent;
        let (whole, fraction) = match usize::try_from(point) {
            Ok(point) => {
                let digits = format!("{digits:0<point$}");
                let (whole, fraction) = digits.split_at(point);
                (whole.to_owned(), fraction.to_owned())
            }
            Err(_) => {
                let zeros = usize::try_from(-point).unwrap_or_default();
                (String::new(), format!("{}{digits}", "0".repeat(zeros)))
            }
        };
        Ok(joined(whole.trim_start_matches('0'), &fraction))
    }

    /// Writes the number as programs do: `-1234.5`.
    fn plain(&self, separators: Separators) -> Result<String, NumberError> {
        let thousands = || self.ungrouped(&self.body);
        let decimal = |at: usize| -> Result<String, NumberError> {
            let whole = self.ungrouped(&self.body[..at])?;
            Ok(joined(&whole, &self.body[at + 1..]))
        };
        let number = match (self.exponent, self.last_sign()) {
            (Some(exponent), _) => self.shifted(exponent)?,
            (None, None) => thousands()?,
            (None, Some((at, sign))) if self.has_two_meanings(at) => match separators.decimal {
                Some(known) if known != sign => thousands()?,
                Some(_) if separators.is_certain => decimal(at)?,
                _ => {
                    return Err(NumberError::TwoMeanings {
                        text: self.text.clone(),
                        thousands: thousands()?,
                        decimal: decimal(at)?,
                    });
                }
            },
            (None, Some((at, _))) => decimal(at)?,
        };
        Ok(match self.is_negative {
            true => format!("-{number}"),
            false => number,
        })
    }
}

fn joined(whole: &str, fraction: &str) -> String {
    let whole = if whole.is_empty() { "0" } else { whole };
    match fraction.trim_end_matches('0') {
        "" => whole.to_owned(),
        fraction => format!("{whole}.{fraction}"),
    }
}

/// Reads a number, and writes it as programs do: `1234.5`. It may have a unit of the caller's
/// choice, such as `%` or `g`.
pub fn decimal(text: &str, unit: &str, separators: Separators) -> Result<String, NumberError> {
    let shape = Shape::read(text)?;
    if !shape.unit.is_empty() && !shape.unit.eq_ignore_ascii_case(unit) {
        return Err(shape.bad());
    }
    shape.plain(separators)
}

/// Reads a whole number. `7.0` is one, because many programs write it for 7.
pub fn whole(text: &str, separators: Separators) -> Result<i64, NumberError> {
    let number = match decimal(text, "", separators) {
        // Only one of the two meanings of `1.250` is a whole number.
        Err(NumberError::TwoMeanings {
            thousands, decimal, ..
        }) if decimal.contains('.') => thousands,
        number => number?,
    };
    if number.contains('.') {
        return Err(NumberError::NotWhole(clean::line(text)));
    }
    number
        .parse()
        .map_err(|_| NumberError::TooLarge(clean::line(text)))
}

/// Reads an amount of money. It may name its currency, which then has to be the expected one.
pub fn amount(
    text: &str,
    currency: Currency,
    separators: Separators,
) -> Result<Money, NumberError> {
    let shape = Shape::read(text)?;
    if !shape.unit.is_empty() && !currency::can_mean(&shape.unit, currency) {
        return Err(match names_any(&shape.unit) {
            true => NumberError::OtherCurrency(shape.text, currency),
            false => shape.bad(),
        });
    }
    let number = match shape.plain(separators) {
        // Nobody writes parts of a yen.
        Err(NumberError::TwoMeanings { thousands, .. }) if currency.exponent() == 0 => thousands,
        number => number?,
    };
    let positive = number.trim_start_matches('-');
    let amount = Money::parse_decimal(positive, currency).map_err(|error| match error {
        MoneyError::NotADecimal(_, places) => {
            NumberError::TooManyPlaces(shape.text.clone(), places)
        }
        _ => NumberError::TooLarge(shape.text.clone()),
    })?;
    Ok(match shape.is_negative {
        true => Money::new(-amount.amount(), currency),
        false => amount,
    })
}

/// The currency that an amount clearly names, such as `19,95 €`, or else the expected one.
pub fn currency_of(text: &str, expected: Currency) -> Currency {
    let unit = Shape::read(text)
        .map(|shape| shape.unit)
        .unwrap_or_default();
    if unit.is_empty() || currency::can_mean(&unit, expected) {
        return expected;
    }
    currency::named(&unit).unwrap_or(expected)
}

/// Returns whether a unit is the code or the sign of a currency.
fn names_any(unit: &str) -> bool {
    let categories = CodePointMapData::<GeneralCategory>::new();
    let is_sign = |c: char| categories.get(c) == GeneralCategory::CurrencySymbol;
    currency::named(unit).is_some() || unit.contains(is_sign)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str, language: &str) -> Result<String, ()> {
        decimal(text, "", Separators::of(language)).map_err(drop)
    }

    #[test]
    fn each_language_has_its_thousands() {
        for (text, english, german) in [
            ("1000", Ok("1000"), Ok("1000")),
            ("1,000", Ok("1000"), Err(())),
            ("1.000", Err(()), Ok("1000")),
            ("1,5", Ok("1.5"), Ok("1.5")),
            ("19,95", Ok("19.95"), Ok("19.95")),
            ("1.234,56", Ok("1234.56"), Ok("1234.56")),
            ("1,234.56", Ok("1234.56"), Ok("1234.56")),
            ("1.234.567", Ok("1234567"), Ok("1234567")),
            ("1 234,50", Ok("1234.5"), Ok("1234.5")),
            ("1'234.50", Ok("1234.5"), Ok("1234.5")),
            ("1,00,000", Ok("100000"), Ok("100000")),
            ("0.125", Ok("0.125"), Ok("0.125")),
            (".5", Ok("0.5"), Ok("0.5")),
            ("7.0", Ok("7"), Ok("7")),
            ("-3", Ok("-3"), Ok("-3")),
            ("\u{ff11}\u{ff12}", Ok("12"), Ok("12")),
            ("\u{661}\u{662}\u{66b}\u{665}", Ok("12.5"), Ok("12.5")),
            ("1,2,3", Err(()), Err(())),
            ("1.2.3", Err(()), Err(())),
            ("+3", Ok("3"), Ok("3")),
            ("1,0", Ok("1"), Ok("1")),
            ("1.000,-", Ok("1000"), Ok("1000")),
            ("12.\u{2013}", Ok("12"), Ok("12")),
            ("(5)", Ok("-5"), Ok("-5")),
            ("5-", Ok("-5"), Ok("-5")),
            ("1e3", Ok("1000"), Ok("1000")),
            ("1.24950E+03", Ok("1249.5"), Ok("1249.5")),
            ("4,950E+01", Ok("49.5"), Ok("49.5")),
            ("3.5E-01", Ok("0.35"), Ok("0.35")),
            ("9E-02", Ok("0.09"), Ok("0.09")),
            ("0E+00", Ok("0"), Ok("0")),
            // Excel shows 123,456 like this.
            ("1.23E+05", Err(()), Err(())),
            ("1e999999999", Err(()), Err(())),
            ("12 34", Err(()), Err(())),
            ("", Err(()), Err(())),
            ("abc", Err(()), Err(())),
        ] {
            assert_eq!(read(text, "en"), english.map(str::to_owned), "en {text:?}");
            assert_eq!(read(text, "de"), german.map(str::to_owned), "de {text:?}");
        }
    }

    #[test]
    fn a_file_shows_its_own_way() {
        let german = Separators::seen_in(["1.250", "19,95", "7"]);
        assert_eq!(decimal("1.250", "", german).unwrap(), "1250");
        let english = Separators::seen_in(["1.250", "19.95"]);
        assert_eq!(decimal("1.250", "", english).unwrap(), "1.25");
        assert_eq!(Separators::seen_in(["1,5", "1.5"]), Separators::UNKNOWN);
        assert!(decimal("1.250", "", Separators::UNKNOWN).is_err());
    }

    #[test]
    fn prices_may_name_their_currency() {
        let price = |text: &str, currency: &str| {
            let currency = currency.parse().unwrap();
            amount(text, currency, Separators::of("en")).map(Money::amount)
        };
        for (text, currency, minor) in [
            ("$1,250.00", "USD", 125_000),
            ("1,000", "USD", 100_000),
            ("50 \u{20ac}", "EUR", 5_000),
            ("50,-", "EUR", 5_000),
            ("50,\u{2013} \u{20ac}", "EUR", 5_000),
            ("EUR 19,95", "EUR", 1_995),
            ("Fr. 12.50", "CHF", 1_250),
            ("CA$5", "CAD", 500),
            ("$5", "CAD", 500),
            ("99 kr", "SEK", 9_900),
            ("1,500", "JPY", 1_500),
            ("1.500,500", "KWD", 1_500_500),
            ("-5", "USD", -500),
            ("\u{20ac} 12", "EUR", 1_200),
            ("12 Euro", "EUR", 1_200),
            ("12.-", "CHF", 1_200),
            ("1\u{b4}250.50", "CHF", 125_050),
            ("1.500", "CLP", 1_500),
            ("\u{ff04}\u{ff15}", "USD", 500),
            (
                "\u{ffe5}\u{ff11}\u{ff0c}\u{ff10}\u{ff10}\u{ff10}",
                "JPY",
                1_000,
            ),
            ("15,000\u{c6d0}", "KRW", 15_000),
            ("\u{661}\u{66b}\u{662}\u{665}\u{660}", "KWD", 1_250),
            ("($1,250.00)", "USD", -125_000),
            ("\u{661}\u{662}", "EGP", 1_200),
        ] {
            assert_eq!(price(text, currency), Ok(minor), "{text:?}");
        }
        for (text, currency) in [
            ("$50", "EUR"),
            ("50 \u{20ac}", "USD"),
            ("EUR 50", "USD"),
            ("1.999", "USD"),
            ("19.999,999", "EUR"),
            ("5 apples", "EUR"),
        ] {
            assert!(price(text, currency).is_err(), "{text:?}");
        }
    }

    #[test]
    fn a_wrong_amount_says_what_is_wrong() {
        let reason = |text: &str| {
            let error = amount(text, Currency::EUR, Separators::UNKNOWN);
            error.unwrap_err().to_string()
        };
        assert_eq!(reason("$50"), "\"$50\" is not in EUR");
        assert!(reason("about 50").contains("is not a number"));
        assert!(reason("1.23E+05").contains("lost digits in a spreadsheet"));
    }

    #[test]
    fn the_question_names_both_meanings() {
        let error = decimal("1.250", "", Separators::of("en")).unwrap_err();
        assert_eq!(
            error.to_string(),
            "\"1.250\" can mean 1250 or 1.25; write 1250.00 or 1.25"
        );
    }

    #[test]
    fn whole_numbers_have_no_fraction() {
        assert_eq!(whole("7.0", Separators::UNKNOWN), Ok(7));
        assert_eq!(whole("1,200", Separators::of("en")), Ok(1_200));
        assert_eq!(whole("1.250", Separators::of("en")), Ok(1_250));
        assert!(whole("1.000", Separators::of("en")).is_err());
        assert!(whole("7.5", Separators::UNKNOWN).is_err());
        assert!(whole("99999999999999999999", Separators::UNKNOWN).is_err());
    }
}
