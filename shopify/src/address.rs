//! The address in a row of an export.

use orders_api::Address;
use storefront_types::{Country, Message};
use texts::{clean, postcode, region, term};

use crate::{
    messages,
    notes::Notes,
    report::{LeftOut, RowError},
    row::{self, Column, Row},
};

/// The lengths of postal codes that have only digits and can begin with a zero, with their countries.
const ZERO_PADDED: [(usize, &str); 5] = [
    (4, "AU DK NO NZ PH ZA"),
    (5, "DE ES FI FR IT KR LT MX MY PL SK TR UA US"),
    (7, "JP"),
    (8, "BR"),
    (9, "US"),
];

/// Postal codes begin with at most this many zeros.
const MAX_ZEROS: usize = 2;

/// As for the other fields of an [`Address`].
const MAX_FIELD_CHARS: usize = 120;

pub(crate) struct AddressColumns {
    pub(crate) company: Column,
    pub(crate) line1: Column,
    pub(crate) line2: Column,
    pub(crate) city: Column,
    pub(crate) region: Column,
    pub(crate) postal_code: Column,
    pub(crate) country: Column,
}

/// Spreadsheets take a postal code for a number: they group its digits, and drop its leading zeros.
fn postal_code(country: &str, text: &str) -> Result<String, Message> {
    // Shopify also writes the apostrophe before postal codes that begin with a letter.
    let text = row::digits(text.trim_start_matches('\''))?;
    let digits = text.replace([',', '.'], "");
    if !row::is_number(&digits) {
        return Ok(postcode::written(country, &text));
    }
    let is_it = |(length, countries): &&(usize, &str)| {
        (length - MAX_ZEROS..=*length).contains(&digits.len())
            && countries.split(' ').any(|one| one == country)
    };
    let width = ZERO_PADDED
        .iter()
        .find(is_it)
        .map_or(0, |(length, _)| *length);
    Ok(postcode::written(country, &format!("{digits:0>width$}")))
}

fn field(text: &str) -> Result<String, Message> {
    match clean::length(text) > MAX_FIELD_CHARS {
        true => Err(messages::too_long(MAX_FIELD_CHARS)),
        false => row::name(text),
    }
}

/// The parts of an address for which a file has no column.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Gaps {
    line2: bool,
    city: bool,
    region: bool,
    postal_code: bool,
}

impl Gaps {
    /// Takes these parts from the stored address, unless the file has another street.
    pub(crate) fn filled(self, mut address: Address, stored: Option<&Address>) -> Address {
        let Some(stored) = stored.filter(|stored| stored.line1 == address.line1) else {
            return address;
        };
        // It comes from two columns, of which the file can have one.
        let line2 = address.line2.as_deref().unwrap_or_default();
        if self.line2
            && stored
                .line2
                .as_ref()
                .is_some_and(|whole| whole.contains(line2))
        {
            address.line2.clone_from(&stored.line2);
        }
        if self.city {
            address.city.clone_from(&stored.city);
        }
        if self.region {
            address.region.clone_from(&stored.region);
        }
        if self.postal_code {
            address.postal_code.clone_from(&stored.postal_code);
        }
        if address.name.is_empty() {
            address.name.clone_from(&stored.name);
        }
        address
    }
}

impl AddressColumns {
    pub(crate) fn gaps(&self, row: &Row) -> Gaps {
        Gaps {
            line2: !row.has(self.company) || !row.has(self.line2),
            city: !row.has(self.city),
            region: !row.has(self.region),
            postal_code: !row.has(self.postal_code),
        }
    }

    pub(crate) fn country(&self, row: &Row) -> Option<Country> {
        term::known_country(row.raw(self.country))
    }

    /// Returns whether the file says all about the address, even if it has none.
    pub(crate) fn is_known(&self, row: &Row, notes: &Notes) -> bool {
        notes.knows(row, self.line1) && !notes.has_lost(&[self.company, self.line2, self.region])
    }

    /// `None` for a bad address, and without one: for many customers, Shopify has only a country.
    pub(crate) fn read(&self, row: &Row, name: &str, notes: &mut Notes) -> Option<Address> {
        self.parse(row, name, notes).unwrap_or_else(|error| {
            notes.lose(self.line1, error, LeftOut::Address);
            None
        })
    }

    fn parse(&self, row: &Row, name: &str, notes: &mut Notes) -> Result<Option<Address>, RowError> {
        let parts = [self.line1, self.line2, self.city, self.postal_code];
        if parts.iter().all(|column| row.raw(column).is_empty()) {
            return Ok(None);
        }
        let line1 = row.required(self.line1, row::name)?;
        let country = row.required(self.country, |text| {
            term::country(text).map_err(|unknown| unknown.message())
        })?;
        let country = country.to_string();
        let city = row.optional(self.city, row::name)?;
        let postal_code = row.optional(self.postal_code, |text| postal_code(&country, text))?;
        let mut company = notes.read(row, self.company, field);
        let name = match name.is_empty() {
            true => company.take().unwrap_or_default(),
            false => name.to_owned(),
        };
        let line2 = notes.read(row, self.line2, field);
        let line2: Vec<String> = company.into_iter().chain(line2).collect();
        // Some of Shopify's province codes are its own. The checkout asks about an unknown one.
        let region = notes.read(row, self.region, field);
        let region = region.map(|text| region::written(&country, &text).unwrap_or(text));
        for column in [self.line1, self.line2, self.postal_code] {
            notes.doubt_date(row, column);
        }
        Ok(Some(Address {
            name,
            line1,
            line2: (!line2.is_empty()).then(|| line2.join(", ")),
            city: city.unwrap_or_default(),
            region,
            postal_code: postal_code.unwrap_or_default(),
            country,
        }))
    }

    /// `None` unless an address book accepts the address. `name` is the column of the recipient.
    pub(crate) fn validated(
        &self,
        row: &Row,
        name: Column,
        address: Address,
        notes: &mut Notes,
    ) -> Option<Address> {
        let without_region = Address {
            region: None,
            ..address.clone()
        };
        let mistakes = without_region.validated().err().unwrap_or_default();
        let Some((field, reason)) = mistakes.into_iter().next() else {
            return Some(address);
        };
        let column = match field {
            "name" => name,
            "line1" => self.line1,
            "line2" => self.line2,
            "city" => self.city,
            "postal_code" => self.postal_code,
            _ => self.country,
        };
        notes.lose(self.line1, row.error(column, reason), LeftOut::Address);
        None
    }
}
