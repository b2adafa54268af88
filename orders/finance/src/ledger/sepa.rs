//! Account numbers and transfers as the banks of the Single Euro Payments Area take them. Pure.

use askama::Template;
use iban::{Iban, IbanLike, ParseBaseIbanError, ParseIbanError};
use orders_api::messages;
use storefront_types::{Country, Currency, Message, Money};
use texts::{code, spreadsheet::Dialect};
use time::{Date, OffsetDateTime, format_description::well_known::Rfc3339};
use uuid::Uuid;

/// Banks pass on this many letters of a name.
const MAX_NAME: usize = 70;

/// The largest transfer, in cents.
pub(super) const MAX_TRANSFER: i64 = 99_999_999_999;

/// These countries and the EU form the European Economic Area. A transfer to another country needs
/// the postal addresses, which the file does not have.
const REST_OF_EEA: [&str; 3] = ["IS", "LI", "NO"];

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}", self.message())]
pub(super) enum IbanError {
    Malformed,
    Mistyped,
    Abroad,
}

impl IbanError {
    pub(super) fn message(&self) -> Message {
        match self {
            Self::Malformed => messages::malformed_iban(),
            Self::Mistyped => messages::invalid_iban_checksum(),
            Self::Abroad => messages::iban_outside_eea(),
        }
    }
}

/// Reads an IBAN as people type or paste it, and returns it without spaces.
pub(super) fn iban(typed: &str) -> Result<String, IbanError> {
    let joined = code::joined(typed).replace(['.', ':'], "");
    let plain = joined.strip_prefix("IBAN").unwrap_or(&joined);
    if !plain.is_ascii() {
        return Err(IbanError::Malformed);
    }
    let iban: Iban = plain.parse().map_err(|error| match error {
        ParseIbanError::InvalidBaseIban {
            source: ParseBaseIbanError::InvalidChecksum,
        } => IbanError::Mistyped,
        _ => IbanError::Malformed,
    })?;
    let country = iban.country_code();
    let is_in_eu = country
        .parse::<Country>()
        .is_ok_and(|country| country.is_in_eu());
    if !is_in_eu && !REST_OF_EEA.contains(&country) {
        return Err(IbanError::Abroad);
    }
    Ok(iban.electronic_str().to_owned())
}

/// Writes a name in the letters that every bank accepts. The result can be empty.
pub(super) fn name(text: &str) -> String {
    let latin = deunicode::deunicode_with_tofu(text, " ").replace('&', "+");
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "/-?:().,'+".contains(c);
    let words: Vec<&str> = latin
        .split(|c| !is_allowed(c))
        .filter(|word| !word.is_empty())
        .collect();
    words.join(" ").chars().take(MAX_NAME).collect()
}

#[derive(Clone, Debug)]
pub(super) struct Party {
    pub(super) holder: String,
    pub(super) iban: String,
}

#[derive(Clone, Debug)]
pub(super) struct CreditTransfer {
    /// The bank statements of both sides show it.
    pub(super) id: Uuid,
    pub(super) to: Party,
    pub(super) cents: i64,
}

/// An order to a bank: `pain.001.001.09` of ISO 20022.
#[derive(Template)]
#[template(path = "bank-file.xml")]
pub(super) struct TransferOrder<'a> {
    pub(super) id: Uuid,
    pub(super) created_at: OffsetDateTime,
    /// The day on which the bank is to pay.
    pub(super) day: Date,
    pub(super) from: &'a Party,
    pub(super) transfers: &'a [CreditTransfer],
}

fn euros(cents: i64) -> String {
    Dialect::of("en").amount(Money::new(cents, Currency::EUR))
}

impl Party {
    fn name(&self) -> String {
        name(&self.holder)
    }
}

impl CreditTransfer {
    fn amount(&self) -> String {
        euros(self.cents)
    }
}

impl TransferOrder<'_> {
    fn sum(&self) -> String {
        euros(self.transfers.iter().map(|transfer| transfer.cents).sum())
    }

    fn created(&self) -> String {
        let second = self
            .created_at
            .replace_nanosecond(0)
            .unwrap_or(self.created_at);
        second.format(&Rfc3339).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_iban_is_read_as_people_type_it() {
        for typed in [
            "DE89370400440532013000",
            " de89 3704 0044 0532 0130 00\n",
            "IBAN: DE89-3704-0044-0532-0130-00",
            "DE89\u{a0}3704\u{202f}0044.0532.0130.00\u{200b}",
            "ＤＥ８９３７０４００４４０５３２０１３０００",
        ] {
            assert_eq!(
                iban(typed).as_deref(),
                Ok("DE89370400440532013000"),
                "{typed}"
            );
        }
    }

    #[test]
    fn a_wrong_iban_gets_its_reason() {
        for (typed, reason) in [
            ("DE89 3704 0044 0532 0130 01", IbanError::Mistyped),
            ("DE89 3704 0044 0532 0310 00", IbanError::Mistyped),
            ("", IbanError::Malformed),
            ("0532013000", IbanError::Malformed),
            ("DE89 3704 0044 0532 0130 0ж", IbanError::Malformed),
            ("GB29 NWBK 6016 1331 9268 19", IbanError::Abroad),
        ] {
            assert_eq!(iban(typed), Err(reason), "{typed}");
        }
    }

    #[test]
    fn a_name_has_only_the_letters_of_banks() {
        assert_eq!(name("Ölmühle <Groß> & Söhne\n"), "Olmuhle Gross + Sohne");
        assert_eq!(name("Łódź sp. z o.o."), "Lodz sp. z o.o.");
        assert_eq!(name(&"a".repeat(200)).len(), MAX_NAME);
        assert_eq!(name("<>"), "");
    }
}
