//! Parses the customer export, with its current and its former column names.

use std::io::{Read, Seek};

use orders_api::Address;
use storefront_types::Message;
use tables::cell;
use texts::{clean, number::Separators};

use crate::{
    address::{AddressColumns, Gaps},
    export::{Batch, Export},
    groups::{Group, MAX_HELD_BYTES},
    messages,
    notes::Notes,
    report::{LeftOut, RowError},
    row::{self, Column, Columns, Row},
};

/// The limit of a profile.
const MAX_NAME_CHARS: usize = 100;

const ID: Column = &["Customer ID"];
const FIRST_NAME: Column = &["First Name"];
const LAST_NAME: Column = &["Last Name"];
const EMAIL: Column = &["Email"];
const PHONE: Column = &["Phone"];
const MARKETING: Column = &["Accepts Email Marketing", "Accepts Marketing"];

const ADDRESS: AddressColumns = AddressColumns {
    company: &["Default Address Company", "Company"],
    line1: &["Default Address Address1", "Address1"],
    line2: &["Default Address Address2", "Address2"],
    city: &["Default Address City", "City"],
    region: &["Default Address Province Code", "Province Code", "Province"],
    postal_code: &["Default Address Zip", "Zip"],
    country: &["Default Address Country Code", "Country Code", "Country"],
};

static COLUMNS: Columns = Columns {
    required: &[FIRST_NAME, LAST_NAME, EMAIL],
    missing: messages::not_a_customer_export,
    optional: &[
        PHONE,
        MARKETING,
        ADDRESS.company,
        ADDRESS.line1,
        ADDRESS.line2,
        ADDRESS.city,
        ADDRESS.region,
        ADDRESS.postal_code,
        ADDRESS.country,
    ],
    unstored: &[ID],
    amounts: &[],
    key,
};

/// Has an email address, a phone number or both, in the form in which accounts store them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Customer {
    pub name: String,
    pub email: Option<String>,
    pub phone_number: Option<String>,
    /// Shopify exports only the default address.
    pub address: Option<Address>,
    pub accepts_marketing: bool,
}

/// A customer in a file. The file does not have a value whose column is missing or whose cell is
/// bad, so such a value must not replace a stored one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CustomerRecord {
    pub row: u64,
    pub customer: Customer,
    /// The customer's id in Shopify.
    pub id: Option<String>,
    pub has_name: bool,
    pub has_phone_number: bool,
    pub has_address: bool,
    /// Also false for an empty cell.
    pub has_consent: bool,
    gaps: Gaps,
}

impl CustomerRecord {
    /// The address of the file, with the stored parts for which the file has no column.
    pub fn address_over(&self, stored: Option<&Address>) -> Option<Address> {
        let address = self.customer.address.clone()?;
        Some(self.gaps.filled(address, stored))
    }
}

/// Fails only if the file as a whole is no customer export. `file` must be at its start.
pub fn open<R: Read + Seek + Clone>(file: R) -> Result<Export<R, CustomerRecord>, Message> {
    Export::open(file, &COLUMNS, read, MAX_HELD_BYTES)
}

fn key(row: &Row) -> String {
    let email = row.raw(EMAIL);
    match email.contains('@') {
        true => clean::cell(email).to_lowercase(),
        false => row.raw(PHONE).matches(char::is_numeric).collect(),
    }
}

/// The first valid row counts.
fn read(group: &Group, _: Separators, batch: &mut Batch<CustomerRecord>) {
    let report = &mut batch.report;
    let mut found: Option<CustomerRecord> = None;
    for row in &group.rows {
        let mut notes = Notes::default();
        match (record(row, &mut notes), found.as_mut()) {
            (Err(error), _) => report.fail(error),
            (Ok(record), None) => {
                report.list(notes.remarks);
                found = Some(record);
            }
            (Ok(again), Some(first)) => {
                report.existing += 1;
                if again.customer != first.customer {
                    report.remark(again.row, messages::export_repeated_row(first.row));
                }
                // Either row can be the newer one, and a withdrawal must not be missed.
                if again.has_consent && !again.customer.accepts_marketing {
                    first.has_consent = true;
                    first.customer.accepts_marketing = false;
                }
            }
        }
    }
    report.existing += group.omitted;
    batch.items.extend(found);
}

fn record(row: &Row, notes: &mut Notes) -> Result<CustomerRecord, RowError> {
    row.check()?;
    let email = notes.read(row, EMAIL, row::email);
    let phone_number = notes.read(row, PHONE, |text| {
        row::phone_number(text, ADDRESS.country(row))
    });
    if email.is_none() && phone_number.is_none() {
        return Err(match notes.remarks.first().cloned() {
            Some(bad) => RowError {
                row: bad.row,
                column: bad.column,
                reason: bad.reason,
            },
            None => row.error(EMAIL, messages::export_contact_required()),
        });
    }
    let name = name(row, notes);
    let has_name = !notes.has_lost(&[FIRST_NAME, LAST_NAME]);
    let address = ADDRESS.read(row, &name, notes);
    let address = address.and_then(|address| ADDRESS.validated(row, LAST_NAME, address, notes));
    let consent = notes.read(row, MARKETING, consent);
    Ok(CustomerRecord {
        row: row.number,
        id: row.optional(ID, row::digits).ok().flatten(),
        gaps: ADDRESS.gaps(row),
        has_name,
        has_phone_number: notes.knows(row, PHONE),
        // The address has the name, too.
        has_address: has_name && ADDRESS.is_known(row, notes),
        has_consent: consent.is_some(),
        customer: Customer {
            name,
            email,
            phone_number,
            address,
            accepts_marketing: consent == Some(true),
        },
    })
}

fn name(row: &Row, notes: &mut Notes) -> String {
    let mut name = String::new();
    for column in [FIRST_NAME, LAST_NAME] {
        let Some(part) = notes.read(row, column, row::name) else {
            continue;
        };
        let longer = clean::line(&format!("{name} {part}"));
        if clean::length(&longer) > MAX_NAME_CHARS {
            let error = row.error(column, messages::too_long(MAX_NAME_CHARS));
            notes.lose(column, error, LeftOut::Cell);
        } else {
            name = longer;
        }
    }
    name
}

fn consent(text: &str) -> Result<bool, Message> {
    match text.to_lowercase().replace(' ', "_").as_str() {
        "subscribed" => Ok(true),
        "not_subscribed" | "unsubscribed" => Ok(false),
        _ => cell::flag(text).ok_or_else(messages::expected_boolean),
    }
}
