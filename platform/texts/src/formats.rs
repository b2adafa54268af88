//! Money and dates as people read them in their language, from Unicode's CLDR.

use std::{
    collections::HashMap,
    sync::{Arc, LazyLock, PoisonError, RwLock},
};

use fixed_decimal::Decimal;
use icu_calendar::{Date, Gregorian};
use icu_datetime::{
    FixedCalendarDateTimeFormatter,
    fieldsets::{M, YMD, YMDT},
};
use icu_decimal::DecimalFormatter;
use icu_experimental::{
    dimension::{currency::formatter::CurrencyFormatter, percent::formatter::PercentFormatter},
    displaynames::{DisplayNamesOptions, multi::RegionDisplayNames},
};
use icu_locale_core::{Locale, locale};
use icu_time::{DateTime, Time};
use storefront_types::{Currency, Money};
use time::{OffsetDateTime, UtcOffset};

use crate::country::Profile;

/// A shop has a few languages. More than these are made anew for each text.
const MOST_LANGUAGES: usize = 64;

static KNOWN: LazyLock<RwLock<HashMap<String, Arc<Formats>>>> = LazyLock::new(RwLock::default);

/// How a language writes money and dates.
pub struct Formats {
    locale: Locale,
    /// What the language writes before and after an amount.
    signs: RwLock<HashMap<Currency, [String; 2]>>,
    numbers: DecimalFormatter,
    percentages: PercentFormatter<DecimalFormatter>,
    countries: RegionDisplayNames,
    days: FixedCalendarDateTimeFormatter<Gregorian, YMD>,
    minutes: FixedCalendarDateTimeFormatter<Gregorian, YMDT>,
}

impl Formats {
    /// Takes a tag such as `de` or `de-AT`. Text that is none counts as English.
    pub fn of(language: &str) -> Arc<Self> {
        let known = KNOWN.read().unwrap_or_else(PoisonError::into_inner);
        if let Some(formats) = known.get(language) {
            return formats.clone();
        }
        drop(known);
        let tag = language.trim().replace('_', "-");
        let locale = tag.parse().unwrap_or(locale!("en"));
        let formats = Self::new(&locale).or_else(|| Self::new(&locale!("en")));
        let formats = Arc::new(formats.expect("CLDR has English"));
        let mut known = KNOWN.write().unwrap_or_else(PoisonError::into_inner);
        if known.len() < MOST_LANGUAGES {
            known.insert(language.to_owned(), formats.clone());
        }
        formats
    }

    /// A language such as `en`, as the shop's country writes it: `16 Dec 2026` in the UK, and a plain
    /// `$` for Canadian dollars in Canada. A tag that names a country keeps it.
    pub fn in_country(language: &str, home: Option<&Profile>) -> Arc<Self> {
        match home.filter(|_| !language.contains(['-', '_'])) {
            Some(home) => Self::of(&format!("{language}-{}", home.code)),
            None => Self::of(language),
        }
    }

    fn new(locale: &Locale) -> Option<Self> {
        Some(Self {
            signs: RwLock::default(),
            numbers: DecimalFormatter::try_new(locale.into(), Default::default()).ok()?,
            percentages: PercentFormatter::try_new(locale.into(), Default::default()).ok()?,
            countries: RegionDisplayNames::try_new(locale.into(), DisplayNamesOptions::default())
                .ok()?,
            days: FixedCalendarDateTimeFormatter::try_new(locale.into(), YMD::medium()).ok()?,
            minutes: FixedCalendarDateTimeFormatter::try_new(
                locale.into(),
                YMD::medium().with_time_hm(),
            )
            .ok()?,
            locale: locale.clone(),
        })
    }

    /// The sign between units and tenths.
    pub fn decimal_sign(&self) -> char {
        let sample = self.numbers.format(&sample(5, 1)).to_string();
        sample.chars().nth(1).unwrap_or('.')
    }

    /// `1,204`, or `1.204`.
    pub fn count(&self, number: u64) -> String {
        self.numbers.format(&sample(number, 0)).to_string()
    }

    /// `€1,204.95`, or `1.204,95 €`.
    pub fn money(&self, money: Money) -> String {
        self.amount(money, false)
    }

    /// Like [`Self::money`], but without decimals if they are zero: `€50`.
    pub fn short_money(&self, money: Money) -> String {
        self.amount(money, true)
    }

    /// An amount with up to two more decimals than its currency has: `€16.805` for 168,050
    /// hundredths of a cent.
    pub fn fine_money(&self, hundredths: i64, currency: Currency) -> String {
        let mut amount = hundredths.unsigned_abs();
        let mut places = currency.exponent() + 2;
        while places > currency.exponent() && amount.is_multiple_of(10) {
            amount /= 10;
            places -= 1;
        }
        let number = self.numbers.format(&sample(amount, places)).to_string();
        self.signed(hundredths < 0, &number, currency)
    }

    /// An amount without its sign and currency: `1,204.95`. With `is_short`, round amounts have no
    /// decimals.
    pub fn number(&self, money: Money, is_short: bool) -> String {
        let places = money.currency().exponent();
        let unit = 10_u64.pow(places);
        let amount = money.amount().unsigned_abs();
        let number = match is_short && amount.is_multiple_of(unit) {
            true => sample(amount / unit, 0),
            false => sample(amount, places),
        };
        self.numbers.format(&number).to_string()
    }

    fn amount(&self, money: Money, is_short: bool) -> String {
        let number = self.number(money, is_short);
        self.signed(money.amount() < 0, &number, money.currency())
    }

    fn signed(&self, is_negative: bool, number: &str, currency: Currency) -> String {
        let sign = if is_negative { "\u{2212}" } else { "" };
        let [before, after] = self.signs_of(currency);
        format!("{sign}{before}{number}{after}")
    }

    /// `19%`, or `19\u{a0}%`, for 190,000 parts per million.
    pub fn percent(&self, ppm: u32) -> String {
        let mut share = sample(ppm.into(), 4);
        share.trim_end();
        self.percentages.format(&share).to_string()
    }

    /// The name of a country: `Germany` for `DE`.
    pub fn country<'a>(&'a self, code: &'a str) -> &'a str {
        let region = code.parse().ok();
        let name = region.and_then(|region| self.countries.of(region));
        name.unwrap_or(code)
    }

    /// What the language writes before and after an amount.
    pub(crate) fn signs_of(&self, currency: Currency) -> [String; 2] {
        let known = self.signs.read().unwrap_or_else(PoisonError::into_inner);
        if let Some(signs) = known.get(&currency) {
            return signs.clone();
        }
        drop(known);
        let signs = self.find_signs(currency);
        let mut known = self.signs.write().unwrap_or_else(PoisonError::into_inner);
        known.insert(currency, signs.clone());
        signs
    }

    /// Takes the signs from a formatted amount. The formatter of ICU4X itself would round amounts
    /// to the places that are usual in cash.
    fn find_signs(&self, currency: Currency) -> [String; 2] {
        let code = || format!("{currency}\u{a0}");
        let Ok(unit) = currency.as_str().to_lowercase().parse() else {
            return [code(), String::new()];
        };
        let formatter =
            CurrencyFormatter::try_new_symbol((&self.locale).into(), unit, Default::default());
        let Ok(formatter) = formatter else {
            return [code(), String::new()];
        };
        let written = formatter.format_fixed_decimal(&sample(1, 0)).to_string();
        let is_digit = |c: char| c.is_numeric();
        let first = written.find(is_digit).unwrap_or(0);
        let last = written
            .char_indices()
            .rfind(|(_, c)| is_digit(*c))
            .map_or(written.len(), |(at, c)| at + c.len_utf8());
        [written[..first].to_owned(), written[last..].to_owned()]
    }

    /// The names of the months, as in a date: `Dec`, or `Dezember`.
    pub fn months(&self) -> [String; 12] {
        let names = FixedCalendarDateTimeFormatter::try_new((&self.locale).into(), M::long());
        std::array::from_fn(|nth| {
            let month = u8::try_from(nth + 1).unwrap_or(1);
            let first = Date::try_new_gregorian(2026, month, 1).ok();
            let name = names.as_ref().ok().zip(first);
            name.map_or_else(
                || month.to_string(),
                |(names, first)| names.format(&first).to_string(),
            )
        })
    }

    /// `Dec 16, 2026`, or `16.12.2026`. The day is that of the time's own offset.
    pub fn day(&self, at: OffsetDateTime) -> String {
        let Some(date) = date(at) else {
            return String::new();
        };
        self.days.format(&date).to_string()
    }

    /// `Dec 16, 2026, 2:05 PM UTC`.
    pub fn minute(&self, at: OffsetDateTime) -> String {
        match self.clock(at.to_offset(UtcOffset::UTC)) {
            clock if clock.is_empty() => clock,
            clock => format!("{clock} UTC"),
        }
    }

    /// `Dec 16, 2026, 2:05 PM`, as clocks with the time's own offset show it. [`Zone::local`] gives
    /// a time the offset of a zone.
    ///
    /// [`Zone::local`]: crate::zone::Zone::local
    pub fn clock(&self, at: OffsetDateTime) -> String {
        let time = Time::try_new(at.hour(), at.minute(), 0, 0).ok();
        let Some((date, time)) = date(at).zip(time) else {
            return String::new();
        };
        self.minutes.format(&DateTime { date, time }).to_string()
    }
}

/// `amount` with its last `places` digits after the decimal sign.
fn sample(amount: u64, places: u32) -> Decimal {
    let mut number = Decimal::from(amount);
    number.multiply_pow10(-i16::try_from(places).unwrap_or_default());
    number
}

fn date(at: OffsetDateTime) -> Option<Date<Gregorian>> {
    Date::try_new_gregorian(at.year(), at.month().into(), at.day()).ok()
}

#[cfg(test)]
mod tests {
    use time::macros::datetime;

    use super::*;

    #[test]
    fn money_reads_as_in_its_language() {
        let written = |language: &str, amount, currency: &str| {
            Formats::of(language).money(Money::new(amount, currency.parse().unwrap()))
        };
        assert_eq!(written("en", 123_456_789, "USD"), "$1,234,567.89");
        assert_eq!(written("en", 5, "EUR"), "\u{20ac}0.05");
        assert_eq!(written("en", -500, "JPY"), "\u{2212}\u{a5}500");
        assert_eq!(written("en", 1_500, "KWD"), "KWD\u{a0}1.500");
        assert_eq!(written("de", 120_495, "EUR"), "1.204,95\u{a0}\u{20ac}");
        assert_eq!(
            written("de-AT", 120_495, "EUR"),
            "\u{20ac}\u{a0}1\u{a0}204,95"
        );
        assert_eq!(written("ja", 1_500, "JPY"), "\u{ffe5}1,500");
        assert_eq!(written("no language", 5, "EUR"), "\u{20ac}0.05");
    }

    #[test]
    fn numbers_have_their_thousands() {
        assert_eq!(Formats::of("en").count(1_204_950), "1,204,950");
        assert_eq!(Formats::of("de").count(1_204), "1.204");
    }

    #[test]
    fn round_amounts_can_be_short() {
        let short = |amount| Formats::of("en").short_money(Money::new(amount, Currency::USD));
        assert_eq!(short(5_000), "$50");
        assert_eq!(short(5_050), "$50.50");
    }

    #[test]
    fn dates_read_as_in_their_language() {
        let at = datetime!(2026-12-16 14:05 UTC);
        assert_eq!(Formats::of("en").day(at), "Dec 16, 2026");
        assert_eq!(Formats::of("de").day(at), "16.12.2026");
        assert_eq!(Formats::of("de").minute(at), "16.12.2026, 14:05 UTC");
        let berlin = at.to_offset(time::macros::offset!(+1));
        assert_eq!(Formats::of("de").clock(berlin), "16.12.2026, 15:05");
    }

    #[test]
    fn invoices_read_as_in_their_language() {
        let german = Formats::of("de");
        assert_eq!(german.percent(190_000), "19\u{a0}%");
        assert_eq!(german.country("AT"), "\u{d6}sterreich");
        assert_eq!(german.country("XX"), "XX");
        assert_eq!(
            german.fine_money(16_805, Currency::EUR),
            "1,6805\u{a0}\u{20ac}"
        );
        let english = Formats::of("en");
        assert_eq!(english.percent(149_750), "14.975%");
        assert_eq!(english.fine_money(168_050, Currency::EUR), "\u{20ac}16.805");
        assert_eq!(english.fine_money(1_000, Currency::USD), "$0.10");
    }
}
