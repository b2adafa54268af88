//! Parses the order export. It has a row for each line item, and the first row of an order also has
//! its totals and addresses.

use std::io::{Read, Seek};

use storefront_types::{Currency, Message, Money};
use tables::cell;
use texts::{
    clean, code,
    number::{self, Separators},
    term,
};
use time::{OffsetDateTime, format_description::well_known::Rfc3339, macros::format_description};
use uuid::Uuid;

use crate::{
    address::{AddressColumns, Gaps},
    export::{Batch, Export},
    groups::{Group, MAX_GROUP_ROWS, MAX_HELD_BYTES},
    history::{ImportedCustomer, ImportedLine, ImportedOrder},
    messages,
    notes::Notes,
    report::RowError,
    row::{self, Column, Columns, Row},
};

/// Any way to write a day has this many digits.
const MIN_DATE_DIGITS: usize = 3;

/// Keeps the number within the size of an index entry.
const MAX_NUMBER_CHARS: usize = 100;

const NUMBER: Column = &["Name"];
const EMAIL: Column = &["Email"];
const PHONE: Column = &["Phone"];
const CREATED_AT: Column = &["Created at"];
const CANCELED_AT: Column = &["Cancelled at", "Canceled at"];
const FINANCIAL_STATUS: Column = &["Financial Status"];
const FULFILLMENT_STATUS: Column = &["Fulfillment Status"];
const CURRENCY: Column = &["Currency"];
const DISCOUNT: Column = &["Discount Amount"];
const SHIPPING: Column = &["Shipping"];
const TAX: Column = &["Taxes"];
const TOTAL: Column = &["Total"];
const REFUNDED: Column = &["Refunded Amount"];
const DUTIES: Column = &["Duties"];
const LINE_DISCOUNT: Column = &["Lineitem discount"];
const TITLE: Column = &["Lineitem name"];
const SKU: Column = &["Lineitem sku"];
const QUANTITY: Column = &["Lineitem quantity"];
const PRICE: Column = &["Lineitem price"];
const BILLING_NAME: Column = &["Billing Name"];
const SHIPPING_NAME: Column = &["Shipping Name"];

const ADDRESS: AddressColumns = AddressColumns {
    company: &["Shipping Company"],
    line1: &["Shipping Address1", "Shipping Street"],
    line2: &["Shipping Address2"],
    city: &["Shipping City"],
    region: &["Shipping Province"],
    postal_code: &["Shipping Zip"],
    country: &["Shipping Country"],
};

pub(crate) static COLUMNS: Columns = Columns {
    required: &[
        NUMBER, EMAIL, CREATED_AT, CURRENCY, TOTAL, TITLE, QUANTITY, PRICE,
    ],
    missing: messages::not_an_order_export,
    optional: &[
        CANCELED_AT,
        FINANCIAL_STATUS,
        FULFILLMENT_STATUS,
        DISCOUNT,
        SHIPPING,
        TAX,
        REFUNDED,
        SKU,
        PHONE,
        BILLING_NAME,
        SHIPPING_NAME,
        ADDRESS.company,
        ADDRESS.line1,
        ADDRESS.line2,
        ADDRESS.city,
        ADDRESS.region,
        ADDRESS.postal_code,
        ADDRESS.country,
    ],
    unstored: &[DUTIES, LINE_DISCOUNT],
    amounts: &[TOTAL, PRICE],
    key,
};

/// An order in a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OrderRecord {
    /// The row with its totals.
    pub row: u64,
    pub order: ImportedOrder,
    gaps: Gaps,
    /// The columns that the file lacks, or that have a bad cell in this order.
    unknown: Vec<Column>,
    adds_up: bool,
}

impl OrderRecord {
    /// The order of the file, with the stored values in place of those that the file does not have.
    /// An erased customer stays erased.
    pub fn correcting(&self, stored: &ImportedOrder) -> ImportedOrder {
        let lacks = |column: Column| self.unknown.contains(&column);
        let mut order = self.order.clone();
        order.customer = order
            .customer
            .take()
            .zip(stored.customer.clone())
            .map(|(new, old)| {
                let or_stored = |column| if lacks(column) { &old } else { &new };
                let address = or_stored(ADDRESS.line1).shipping_address.clone();
                let stored_address = old.shipping_address.as_ref();
                ImportedCustomer {
                    name: or_stored(BILLING_NAME).name.clone(),
                    contact: or_stored(EMAIL).contact.clone(),
                    phone_number: or_stored(PHONE).phone_number.clone(),
                    shipping_address: address.map(|one| self.gaps.filled(one, stored_address)),
                }
            });
        let or_stored = |column| if lacks(column) { stored } else { &self.order };
        order.financial_status = or_stored(FINANCIAL_STATUS).financial_status.clone();
        order.fulfillment_status = or_stored(FULFILLMENT_STATUS).fulfillment_status.clone();
        order.is_canceled = or_stored(CANCELED_AT).is_canceled;
        if order.total.currency() != stored.total.currency() {
            return order;
        }
        order.discount = or_stored(DISCOUNT).discount;
        order.shipping = or_stored(SHIPPING).shipping;
        order.tax = or_stored(TAX).tax;
        order.refunded = or_stored(REFUNDED).refunded;
        if !self.adds_up && order.lines.len() < stored.lines.len() {
            order.lines.clone_from(&stored.lines);
        }
        for line in &mut order.lines {
            if lacks(SKU)
                && line.sku.is_empty()
                && let Some(old) = stored.lines.iter().find(|old| old.title == line.title)
            {
                line.sku.clone_from(&old.sku);
            }
            if lacks(TITLE)
                && line.title == line.sku
                && let Some(old) = stored
                    .lines
                    .iter()
                    .find(|old| old.sku == line.sku && old.unit_price == line.unit_price)
            {
                line.title.clone_from(&old.title);
            }
        }
        order
    }
}

/// Fails only if the file as a whole is no order export. A row without a required value skips its
/// whole order. `file` must be at its start.
pub fn open<R: Read + Seek + Clone>(file: R) -> Result<Export<R, OrderRecord>, Message> {
    Export::open(file, &COLUMNS, read, MAX_HELD_BYTES)
}

fn key(row: &Row) -> String {
    clean::cell(row.raw(NUMBER))
}

/// Of an order that the file has twice, the first counts.
pub(crate) fn read(group: &Group, separators: Separators, batch: &mut Batch<OrderRecord>) {
    let report = &mut batch.report;
    if group.omitted > 0 {
        let reason = messages::too_many_order_rows(MAX_GROUP_ROWS);
        report.fail(group.rows[0].error(NUMBER, reason));
        return;
    }
    let mut found: Vec<OrderRecord> = Vec::new();
    for rows in by_order(&group.rows) {
        let mut notes = Notes::default();
        let record = match record(&rows, separators, &mut notes) {
            Ok(record) => record,
            Err(error) => {
                report.fail(error);
                continue;
            }
        };
        let Some(first) = found.iter().find(|one| one.order.id == record.order.id) else {
            report.list(notes.remarks);
            found.push(record);
            continue;
        };
        report.existing += 1;
        if first.order != record.order {
            report.remark(record.row, messages::export_repeated_row(first.row));
        }
    }
    batch.items.append(&mut found);
}

fn has_total(row: &Row) -> bool {
    !row.raw(TOTAL).is_empty()
}

/// Joined files can have an order twice, or the same number from two stores. No result is empty.
fn by_order(rows: &[Row]) -> Vec<Vec<&Row>> {
    let mut orders = Vec::new();
    let mut order: Vec<&Row> = Vec::new();
    let mut head: Option<&Row> = None;
    for row in rows {
        if has_total(row) {
            let is_same = |head: &Row, column| head.raw(column) == row.raw(column);
            if head.is_some_and(|head| !is_same(head, CREATED_AT) || is_same(head, TITLE)) {
                orders.push(std::mem::take(&mut order));
                head = None;
            }
            head = head.or(Some(row));
        }
        order.push(row);
    }
    orders.push(order);
    orders
}

fn record(
    rows: &[&Row],
    separators: Separators,
    notes: &mut Notes,
) -> Result<OrderRecord, RowError> {
    rows.iter().try_for_each(|row| row.check())?;
    let head = rows.iter().copied().find(|row| has_total(row));
    let head = head.unwrap_or(rows[0]);
    let number = head.required(NUMBER, |text| match text.chars().count() {
        ..=MAX_NUMBER_CHARS => row::digits(text),
        _ => Err(messages::too_long(MAX_NUMBER_CHARS)),
    })?;
    notes.doubt_date(head, NUMBER);
    let placed_at = head.required(CREATED_AT, moment)?;
    let currency = head.required(CURRENCY, |text| {
        term::currency(text).map_err(|unknown| unknown.message())
    })?;
    let amounts = Amounts {
        currency,
        separators,
    };
    let lines = rows.iter().map(|row| line(row, amounts, notes));
    let lines = lines.collect::<Result<_, _>>()?;
    let order = ImportedOrder {
        id: id(&number, placed_at),
        number,
        placed_at,
        customer: Some(customer(head, notes)),
        financial_status: status(head, FINANCIAL_STATUS, notes),
        fulfillment_status: status(head, FULFILLMENT_STATUS, notes),
        is_canceled: notes.read(head, CANCELED_AT, is_canceled) == Some(true),
        lines,
        discount: amounts.or_zero(head, DISCOUNT, notes),
        shipping: amounts.or_zero(head, SHIPPING, notes),
        tax: amounts.or_zero(head, TAX, notes),
        total: amounts.required(head, TOTAL)?,
        refunded: amounts.or_zero(head, REFUNDED, notes),
    };
    let line_discounts = rows.iter().map(|row| amounts.hint(row, LINE_DISCOUNT));
    let difference = check_total(&order, line_discounts.sum(), amounts.hint(head, DUTIES));
    let adds_up = difference.is_ok();
    if let Err(reason) = difference {
        notes.doubt(head.error(TOTAL, reason));
    }
    Ok(OrderRecord {
        row: head.number,
        order,
        gaps: ADDRESS.gaps(head),
        unknown: unknown(head, notes),
        adds_up,
    })
}

/// One column stands for each value that comes from several.
fn unknown(head: &Row, notes: &Notes) -> Vec<Column> {
    let single = [
        FINANCIAL_STATUS,
        FULFILLMENT_STATUS,
        CANCELED_AT,
        DISCOUNT,
        SHIPPING,
        TAX,
        REFUNDED,
        SKU,
        TITLE,
        PHONE,
    ];
    let has_name = (head.has(BILLING_NAME) || head.has(SHIPPING_NAME))
        && !notes.has_lost(&[BILLING_NAME, SHIPPING_NAME]);
    let has_address = ADDRESS.is_known(head, notes) && !notes.has_lost(&[SHIPPING_NAME]);
    let has_contact =
        (notes.knows(head, PHONE) || !head.raw(EMAIL).is_empty()) && !notes.has_lost(&[EMAIL]);
    let combined = [
        (EMAIL, has_contact),
        (BILLING_NAME, has_name),
        (ADDRESS.line1, has_address),
    ];
    let single = single.map(|column| (column, notes.knows(head, column)));
    let all = single.into_iter().chain(combined);
    all.filter_map(|(column, is_known)| (!is_known).then_some(column))
        .collect()
}

/// The export does not say whether prices include the tax, whether the discount includes those of
/// the lines, or whether shipping is stated before its discount. So any of these readings will do.
fn check_total(order: &ImportedOrder, line_discounts: i128, duties: i128) -> Result<(), Message> {
    let minor = |money: Money| i128::from(money.amount());
    let price = |line: &ImportedLine| i128::from(line.quantity) * minor(line.unit_price);
    let lines: i128 = order.lines.iter().map(price).sum();
    let rest = minor(order.total) - lines - minor(order.shipping) - duties;
    let discount = minor(order.discount);
    // Each line is rounded by itself.
    let tolerance = order.lines.len() as u128;
    let fits = |discount: i128| {
        let mut taxes = [0, minor(order.tax)].into_iter();
        taxes.any(|tax| (rest + discount - tax).unsigned_abs() <= tolerance)
    };
    if [discount, discount + line_discounts, 0]
        .into_iter()
        .any(fits)
    {
        return Ok(());
    }
    let lines = i64::try_from(lines).unwrap_or(i64::MAX);
    let lines = Money::new(lines, order.total.currency());
    Err(messages::export_order_differs(lines, order.total))
}

/// Stored orders have these ids, so this function must not change.
fn id(number: &str, placed_at: OffsetDateTime) -> Uuid {
    let hash = blake3::hash(format!("{} {number}", placed_at.unix_timestamp()).as_bytes());
    Uuid::new_v8(std::array::from_fn(|at| hash.as_bytes()[at]))
}

/// Refuses what spreadsheets make of a time, such as `3/1/26 10:00`, because it is ambiguous.
fn moment(text: &str) -> Result<OffsetDateTime, Message> {
    let format = format_description!(
        "[year]-[month]-[day] [hour]:[minute]:[second] [offset_hour][offset_minute]"
    );
    OffsetDateTime::parse(text, format)
        .or_else(|_| OffsetDateTime::parse(text, &Rfc3339))
        .ok()
        .filter(|at| (1971..3000).contains(&at.year()))
        .and_then(|at| OffsetDateTime::from_unix_timestamp(at.unix_timestamp()).ok())
        .ok_or_else(|| messages::invalid_export_time(text))
}

/// Only the fact is stored, so the time can have any form.
fn is_canceled(text: &str) -> Result<bool, Message> {
    let is_time = text.matches(char::is_numeric).count() >= MIN_DATE_DIGITS;
    let known = cell::flag(text).or(is_time.then_some(true));
    known.ok_or_else(|| messages::invalid_export_time(text))
}

/// `partially_refunded` for `Partially refunded`.
fn status(row: &Row, column: Column, notes: &mut Notes) -> String {
    let text = notes.read(row, column, row::text).unwrap_or_default();
    let text = if text.is_ascii() {
        text
    } else {
        code::fold(&text)
    };
    text.trim_end_matches('.').to_lowercase().replace(' ', "_")
}

fn customer(row: &Row, notes: &mut Notes) -> ImportedCustomer {
    let email = notes.read(row, EMAIL, row::email);
    let phone_number = notes.read(row, PHONE, |text| {
        row::phone_number(text, ADDRESS.country(row))
    });
    let recipient = notes.read(row, SHIPPING_NAME, row::name);
    let recipient = recipient.unwrap_or_default();
    let shipping_address = ADDRESS.read(row, &recipient, notes);
    let payer = notes.read(row, BILLING_NAME, row::name);
    ImportedCustomer {
        name: payer.unwrap_or(recipient),
        contact: email.or_else(|| phone_number.clone()),
        phone_number,
        shipping_address,
    }
}

fn line(row: &Row, amounts: Amounts, notes: &mut Notes) -> Result<ImportedLine, RowError> {
    let quantity = row.required(QUANTITY, |text| {
        let units = number::whole(text, amounts.separators).map_err(|error| error.message())?;
        u32::try_from(units).map_err(|_| messages::expected_unsigned())
    })?;
    if row.raw(TITLE).is_empty() {
        return Err(row.error(TITLE, messages::required()));
    }
    let title = notes.read(row, TITLE, row::text);
    if row.raw(TITLE).contains("??") {
        notes.doubt(row.error(TITLE, messages::export_lost_letters()));
    }
    let sku = notes.read(row, SKU, |text| {
        code::of_cell(text).map_err(|lost| lost.message())
    });
    let sku = sku.unwrap_or_default();
    notes.doubt_date(row, SKU);
    Ok(ImportedLine {
        title: title.unwrap_or_else(|| sku.clone()),
        sku,
        quantity,
        unit_price: amounts.required(row, PRICE)?,
    })
}

/// How an order writes its amounts.
#[derive(Clone, Copy)]
struct Amounts {
    currency: Currency,
    separators: Separators,
}

impl Amounts {
    fn parse(self, text: &str) -> Result<Money, Message> {
        number::amount(text, self.currency, self.separators).map_err(|error| error.message())
    }

    fn required(self, row: &Row, column: Column) -> Result<Money, RowError> {
        row.required(column, |text| self.parse(text))
    }

    fn or_zero(self, row: &Row, column: Column, notes: &mut Notes) -> Money {
        let amount = notes.read(row, column, |text| self.parse(text));
        amount.unwrap_or(Money::new(0, self.currency))
    }

    /// The minor units in a cell that is not stored. 0 if it is bad.
    fn hint(self, row: &Row, column: Column) -> i128 {
        let amount = row.optional(column, |text| self.parse(text));
        amount
            .ok()
            .flatten()
            .map_or(0, |money| money.amount().into())
    }
}
