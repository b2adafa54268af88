//! E-mail addresses and phone numbers, parsed once.

use std::borrow::Cow;

use email_address::EmailAddress;
use icu_normalizer::ComposingNormalizerBorrowed;
use icu_properties::{CodePointSetData, props::DefaultIgnorableCodePoint};
use idna::uts46::{AsciiDenyList, DnsLength, Hyphens, Uts46};
use rlibphonenumber::{PHONE_NUMBER_UTIL, PhoneNumberFormat, enums::Region};
use storefront_types::{Country, messages};

use crate::{clean, number::plain_digit};

/// RFC 5321 section 4.5.3.1.3 allows 256 for a path with its brackets.
const MAX_EMAIL_BYTES: usize = 254;

/// E.164: at most 15 digits; 7 is the shortest in use.
const PHONE_DIGITS: std::ops::RangeInclusive<usize> = 7..=15;

/// Letters and signs of normal width, without invisible marks.
fn normal(text: &str) -> String {
    let text = clean::line(text);
    ComposingNormalizerBorrowed::new_nfkc()
        .normalize(&text)
        .into_owned()
}

/// The domain as all servers know it. Old ones such as `my--shop.example` have two hyphens where new
/// ones have a prefix.
fn ascii_domain(text: &str) -> Option<Cow<'_, str>> {
    let domain = Uts46::new().to_ascii(
        text.as_bytes(),
        AsciiDenyList::STD3,
        Hyphens::CheckFirstLast,
        DnsLength::Verify,
    );
    domain.ok()
}

/// Returns whether a contact is an e-mail address, or meant as one. Otherwise it is a phone number.
pub fn is_email(contact: &str) -> bool {
    contact.contains(['@', '\u{ff20}', '\u{fe6b}'])
}

/// Lower case, so that the same address in other letters is the same account.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Email(String);

/// What stands around an address in a list, a sentence or a cell.
const OPENING: &[char] = &['"', '(', '[', '\u{201c}', '\u{201e}', '\u{ab}'];
const CLOSING: &[char] = &[
    '"', ')', ']', '>', '\u{201c}', '\u{201d}', '\u{bb}', '.', ',', ';', ':', '!', '?',
];

/// The address in a text that address books, links and lists contain: `Ada <ada@example.org>`,
/// `mailto:ada@example.org` or `"ada@example.org",`. `None` if there are two.
fn address_in(text: &str) -> Option<&str> {
    let address = match text.split_once('<') {
        Some((name, rest)) => {
            let (address, after) = rest.split_once('>').unwrap_or((rest, ""));
            // Some programs write the address in place of the name, too.
            let is_other =
                name.contains('@') && !name.contains(address.trim_start_matches("mailto:"));
            if is_other || after.contains(['@', '<']) {
                return None;
            }
            address
        }
        None => text,
    };
    let address = match address.split_once(':') {
        // A link can also have the subject of the message.
        Some((label, rest)) if label.trim() == "mailto" => rest.split('?').next()?,
        Some((label, rest)) if !label.contains('@') => rest,
        _ => address,
    };
    let address = address
        .trim()
        .trim_start_matches(OPENING)
        .trim_end_matches(CLOSING);
    let quoted = address
        .strip_prefix('\'')
        .and_then(|rest| rest.strip_suffix('\''));
    Some(quoted.unwrap_or(address))
}

impl Email {
    /// Also takes what address books, links and keyboards make of an address.
    pub fn parse(text: &str) -> Result<Self, &'static str> {
        let bad = messages::INVALID_EMAIL;
        // Japanese keyboards have a point of their own, and Turkish ones two letters for I.
        let text = normal(text)
            .replace('\u{3002}', ".")
            .replace('\u{130}', "i");
        // Phones and word processors make typographic signs of hyphens and apostrophes.
        let unseen = CodePointSetData::new::<DefaultIgnorableCodePoint>();
        let text: String = text
            .to_lowercase()
            .chars()
            .filter(|c| !unseen.contains(*c))
            .map(|c| match c {
                '\u{2010}'..='\u{2015}' | '\u{2212}' => '-',
                '\u{2018}' | '\u{2019}' => '\'',
                _ => c,
            })
            .collect();
        // Some keyboards add a space after a word that they suggest.
        let text = text
            .replace(" @", "@")
            .replace("@ ", "@")
            .replace(" .", ".");
        let text = match text.rsplit_once('@') {
            Some((local, domain)) if domain.matches('.').count() == 1 => {
                format!("{local}@{}", domain.replace(". ", "."))
            }
            Some(_) => text,
            // Links write the sign as its number.
            None => text.replacen("%40", "@", 1),
        };
        let text = address_in(&text).ok_or(bad)?;
        let (local, domain) = text.rsplit_once('@').ok_or(bad)?;
        let is_plain =
            |c: char| !c.is_whitespace() && !c.is_control() && !"@,;<>\"()[]".contains(c);
        let is_known =
            domain.contains('.') && ascii_domain(domain).is_some() && EmailAddress::is_valid(text);
        if text.len() > MAX_EMAIL_BYTES || !local.chars().all(is_plain) || !is_known {
            return Err(bad);
        }
        Ok(Self(text.to_owned()))
    }

    /// The address for a mail server. Many refuse domains such as `müller.example` in other
    /// letters than ASCII.
    pub fn for_servers(&self) -> String {
        let (local, domain) = self.0.rsplit_once('@').unwrap_or((&self.0, ""));
        let domain = ascii_domain(domain).unwrap_or_else(|| domain.into());
        format!("{local}@{domain}")
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }
}

/// E.164 with a leading `+`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PhoneNumber(String);

/// How people write the number of a desk after that of its company.
const EXTENSIONS: [&str; 14] = [
    "",
    "x",
    "ext",
    "extn",
    "extension",
    "dw",
    "durchwahl",
    "app",
    "poste",
    "int",
    "interno",
    "anexo",
    "ramal",
    "\u{434}\u{43e}\u{431}",
];

/// The part of a text that people dial, without a word before it, such as `Tel.:`, and without an
/// extension, which no message reaches. `None` if there are other letters.
fn dialled(text: &str) -> Option<&str> {
    let first = text.find(|c: char| c.is_ascii_digit() || matches!(c, '+' | '('))?;
    let (label, number) = text.split_at(first);
    if label.ends_with(char::is_alphanumeric) {
        return None;
    }
    let Some(end) = number.find(|c: char| c.is_alphabetic() || matches!(c, '#' | ';')) else {
        return Some(number);
    };
    let (number, extension) = number.split_at(end);
    // Address books add the kind of the number, such as `(mobile)`.
    let kind = extension.strip_suffix(')');
    if let Some(number) = number.strip_suffix('(')
        && kind.is_some_and(|kind| kind.chars().all(char::is_alphabetic))
    {
        return Some(number.trim_end());
    }
    let name = extension.trim_end_matches(|c: char| c.is_ascii_digit() || c == ' ');
    let name = name
        .trim_matches(|c: char| !c.is_alphabetic())
        .to_lowercase();
    let is_extension =
        extension.ends_with(|c: char| c.is_ascii_digit()) && EXTENSIONS.contains(&&*name);
    is_extension.then(|| number.trim_end_matches([' ', ',']))
}

/// The number as today's numbering plans have it, if it can exist.
fn planned(text: &str, region: Option<Region>) -> Option<String> {
    let number = PHONE_NUMBER_UTIL.parse(text, region).ok()?;
    let written = PHONE_NUMBER_UTIL.format(&number, PhoneNumberFormat::E164);
    PHONE_NUMBER_UTIL
        .is_possible_number(&number)
        .then(|| written.into_owned())
}

impl PhoneNumber {
    /// A number without its country code counts as one of `country`, for example of the delivery.
    pub fn parse(text: &str, country: Option<Country>) -> Result<Self, &'static str> {
        let bad = messages::INVALID_PHONE_NUMBER;
        let text: String = normal(text)
            .chars()
            .map(|c| plain_digit(c).unwrap_or(c))
            .collect();
        let text = dialled(&text).ok_or(bad)?;
        // No country code begins with a zero, so `+0049` has both ways to call another country.
        let once = text
            .strip_prefix("+00")
            .and_then(|rest| planned(&format!("+{rest}"), None));
        let text = once.as_deref().unwrap_or(text);
        let region = country.and_then(|country| country.as_str().parse::<Region>().ok());
        let of_country = region.and_then(|region| planned(text, Some(region)));
        // Most countries dial 00 before the code of another one.
        let text = match text.strip_prefix("00") {
            Some(rest) if of_country.is_none() => format!("+{rest}"),
            _ => text.to_owned(),
        };
        let known = of_country.or_else(|| planned(&text, None));
        // Numbering plans change, and shops have stored numbers that today's plans write in another
        // way, or do not know. Only a prefix after the country code reaches nobody.
        let digits: String = text
            .strip_prefix('+')
            .unwrap_or_default()
            .chars()
            .filter(|c| !" .-()/".contains(*c))
            .collect();
        let is_stored = PHONE_DIGITS.contains(&digits.len())
            && digits.bytes().all(|byte| byte.is_ascii_digit());
        match known {
            Some(known) if !is_stored || lacks_prefix(&digits, &known[1..]) => Ok(Self(known)),
            _ if is_stored => Ok(Self(format!("+{digits}"))),
            _ => Err(bad),
        }
    }

    /// The country to which the number belongs. Satellite phones have none.
    pub fn country(&self) -> Option<Country> {
        let number = PHONE_NUMBER_UTIL.parse(&self.0, None).ok()?;
        let region = PHONE_NUMBER_UTIL.get_region_for_number(&number)?;
        region.to_string().parse().ok()
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }
}

/// Returns whether `known` is `digits` without the prefix of national calls: the zero in `+49 (0)30`,
/// `01` in Mexico, 8 in Russia and its neighbours, or 1 in North America.
fn lacks_prefix(digits: &str, known: &str) -> bool {
    digits.starts_with("11")
        || digits.match_indices(['0', '8']).any(|(at, _)| {
            let (before, after) = digits.split_at(at);
            known
                .strip_prefix(before)
                .is_some_and(|rest| after.ends_with(rest))
        })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_may_be_copied_from_anywhere() {
        for typed in [
            " Ada@Example.org ",
            "mailto:ada@example.org",
            "MAILTO:ada@example.org?subject=Hello",
            "Ada Lovelace <ada@example.org>",
            "<ada@example.org>",
            "\u{202a}ada@example.org\u{202c}",
            "ada@example.org\u{200b}",
            "ada@example.org.",
            "ada\u{ff20}example\u{ff0e}org",
            "ada@example\u{3002}org",
            "ada @ example .org",
            "'ada@example.org'",
            "\"ada@example.org\",",
            "(ada@example.org)",
            "E-mail: ada@example.org",
            "\"Lovelace, Ada\" <Ada@example.org>;",
            "ada@example.org <ada@example.org>",
            "<mailto:ada@example.org>",
            "ada@example.org<mailto:ada@example.org>",
            "mailto:ada%40example.org",
            "ada@example. org",
            "ada\u{fe0f}@example.org",
            "\u{2018}ada@example.org\u{2019}",
        ] {
            assert_eq!(
                Email::parse(typed).map(|email| email.0),
                Ok("ada@example.org".to_owned()),
                "{typed:?}"
            );
        }
        for stored in [
            "ada+shop@m\u{fc}ller.de",
            "o'neil@example.org",
            "ada@my--shop.de",
            "_@x.co",
        ] {
            assert_eq!(Email::parse(stored).unwrap().as_str(), stored);
        }
        let typeset = Email::parse("o\u{2019}neil\u{2013}ada@example.org").unwrap();
        assert_eq!(typeset.as_str(), "o'neil-ada@example.org");
        let umlaut = Email::parse("ada+shop@m\u{fc}ller.de").unwrap();
        assert_eq!(umlaut.for_servers(), "ada+shop@xn--mller-kva.de");
        for bad in [
            "",
            "ada",
            "ada@",
            "@example.org",
            "a b@example.org",
            "ada@example",
            "ada@example..org",
            "ada@exa_mple.org",
            "ada@example.org, eve@example.org",
            "ada@example.org\r\nBcc: eve@example.org",
            "<ada@example.org> <eve@example.org>",
            "eve@example.org <ada@example.org>",
            "ada@example,org",
            "ada..l@example.org",
        ] {
            assert!(Email::parse(bad).is_err(), "{bad:?}");
        }
    }

    #[test]
    fn a_number_may_be_written_in_any_way() {
        let germany = "DE".parse().ok();
        for (typed, country) in [
            ("+49 (30) 12-34.56", None),
            ("+49 (0)30 123456", None),
            ("0049 30 123456", None),
            ("(+49) 30 123456", None),
            ("+49\u{a0}30\u{a0}123456", None),
            ("\u{202a}+49 30 123456\u{202c}", None),
            ("\u{ff0b}\u{ff14}\u{ff19} 30 123456", None),
            ("tel:+49-30-123456", None),
            ("030 123456", germany),
            ("030/123456", germany),
            ("0049 30 123456", germany),
            ("0049 30 123456", "US".parse().ok()),
            ("011 49 30 123456", "US".parse().ok()),
            ("Tel.: +49 30 123456", None),
            ("+0049 30 123456", None),
            ("+49 30 123456 (mobile)", None),
            ("+49 30 123456 ext. 12", None),
            ("+49 30 123456 #12", None),
            ("030 123456, Durchwahl 12", germany),
            ("+49\u{2013}30\u{2013}123456.", None),
            (
                "+\u{664}\u{669} \u{663}\u{660} \u{661}\u{662}\u{663}\u{664}\u{665}\u{666}",
                None,
            ),
            (
                "\u{966}\u{969}\u{966} \u{967}\u{968}\u{969}\u{96a}\u{96b}\u{96c}",
                germany,
            ),
        ] {
            assert_eq!(
                PhoneNumber::parse(typed, country).map(|number| number.0),
                Ok("+4930123456".to_owned()),
                "{typed:?}"
            );
        }
        for bad in [
            "",
            "030123456",
            "+12",
            "+1234567890123456",
            "+49abc12345",
            "+49 30 123456 or 7",
        ] {
            assert!(PhoneNumber::parse(bad, None).is_err(), "{bad:?}");
        }
    }

    #[test]
    fn the_prefix_of_national_calls_is_left_out() {
        for (typed, expected) in [
            ("+44 (0)20 7946 0018", "+442079460018"),
            ("+7 8 912 345 67 89", "+79123456789"),
            ("+1 1 734 555 0134", "+17345550134"),
            ("+36 06 30 123 4567", "+36301234567"),
        ] {
            assert_eq!(PhoneNumber::parse(typed, None).unwrap().as_str(), expected);
        }
    }

    /// Stored accounts and orders have these numbers, and are found by them.
    #[test]
    fn stored_numbers_stay_as_they_are() {
        for stored in [
            "+4930123456",
            "+15550100",
            "+99912345678",
            "+393331234567",
            "+390612345678",
            "+5215512345678",
            "+541112345678",
            "+5491112345678",
            "+2250701234567",
        ] {
            assert_eq!(PhoneNumber::parse(stored, None).unwrap().as_str(), stored);
        }
        let letters = || 'A'..='Z';
        let regions = letters().flat_map(|one| letters().map(move |two| format!("{one}{two}")));
        for region in regions.filter_map(|code| code.parse::<Region>().ok()) {
            let Ok(example) = PHONE_NUMBER_UTIL.get_example_number(region) else {
                continue;
            };
            let stored = PHONE_NUMBER_UTIL.format(&example, PhoneNumberFormat::E164);
            assert_eq!(PhoneNumber::parse(&stored, None).unwrap().as_str(), stored);
        }
    }

    #[test]
    fn a_number_belongs_to_one_country() {
        for (number, country) in [
            ("+4930123456", Some("DE")),
            ("+17345550134", Some("US")),
            // Jamaica shares its country code with the USA, and its numbers are expensive.
            ("+18765550134", Some("JM")),
            // Satellite phones belong to no country.
            ("+881612345678", None),
        ] {
            let found = PhoneNumber::parse(number, None).unwrap().country();
            assert_eq!(found.map(|found| found.to_string()).as_deref(), country);
        }
    }
}
