//! Reads the tracking numbers of a label tool, and decides what each row ships.

use std::{
    collections::{BTreeMap, BTreeSet},
    io::Cursor,
};

use orders_api::labels::{LabelObstacle, LabelOrder, LabelPackage, is_same_tracking};
use serde::Serialize;
use storefront_types::{LocationId, Message, OrderId};
use tables::{Row, StringRecord, Table, TableError, cell, damage};
use texts::{clean, code};

use super::{
    Orders, reason_of,
    reference::{self, Reference},
};
use crate::{i18n::t, reason};

/// Tools export the labels of a whole period, so a file has more rows than one import ships.
const MAX_ROWS: usize = 5_000;

/// A row of a label tool has about 1 KB.
const LIMITS: tables::Limits = tables::Limits {
    row_bytes: 256 * 1024,
    workbook_bytes: 16 * 1024 * 1024,
};

/// Orders in one package.
const MAX_REFERENCES: usize = 10;

/// `orders` refuses a whole batch for one longer text.
const MAX_TRACKING: usize = 100;
const MAX_CARRIER: usize = 60;

/// The report shows this much of a cell.
const MAX_SHOWN: usize = 120;

/// Spreadsheets keep this many digits of a number, and write zeros for the others.
const KEPT_DIGITS: usize = 15;

/// A real number ends with this many zeros once in 100,000 labels.
const MIN_LOST_DIGITS: usize = 5;

// The names of columns, without case, spaces and signs. The first one that a file has counts.
const ORDER: &str = "ordernumber orderno order orderid reference bestellnummer";
const TRACKING: &str =
    "trackingnumber shipmenttrackingnumber trackingno tracking trackingcode sendungsnummer";
const CARRIER: &str = "carrier carriername shipmentcarrier shippingcarrier provider";

// Any of these can say that a label ships nothing to the customer.
const STATUS: &str = "status labelstatus shipmentstatus trackingstatus";
const VOID: &str = "refunded refundstatus void voided voidflag shipmentvoided shipmentvoidflag isreturn returnlabel";

#[derive(Debug, PartialEq, Eq)]
pub(super) enum FileError {
    Table(Message),
    NoColumns,
    NoRows,
    TooManyRows,
}

impl From<TableError> for FileError {
    fn from(error: TableError) -> Self {
        Self::Table(error.message())
    }
}

impl FileError {
    pub(super) fn text(&self) -> String {
        match self {
            Self::Table(message) => reason::translated(message),
            Self::NoColumns => t!("labels-no-columns"),
            Self::NoRows => t!("labels-no-rows"),
            Self::TooManyRows => t!("labels-too-many-rows", most = MAX_ROWS),
        }
    }
}

#[derive(Debug, PartialEq, Eq)]
pub(super) struct FileRow {
    number: u64,
    order: String,
    tracking: String,
    carrier: String,
    /// An error is the id of the text that says why the row is of no use.
    references: Result<Vec<Reference>, &'static str>,
}

struct Columns {
    order: usize,
    tracking: usize,
    carrier: Option<usize>,
    status: Vec<usize>,
    void: Vec<usize>,
}

fn plain(text: &str) -> String {
    let letters = text.chars().filter(|c| c.is_alphanumeric());
    letters.flat_map(char::to_lowercase).collect()
}

fn positions(header: &StringRecord, names: &str) -> Vec<usize> {
    let header: Vec<String> = header.iter().map(plain).collect();
    let position = |name: &str| header.iter().position(|cell| cell == name);
    names.split(' ').filter_map(position).collect()
}

/// `9.4E+21`, or the same number written out.
fn has_lost_digits(tracking: &str) -> bool {
    let is_digits = |text: &str| text.bytes().all(|byte| byte.is_ascii_digit());
    let upper = tracking.to_uppercase();
    let is_scientific = upper.split_once('E').is_some_and(|(digits, exponent)| {
        let is_marked = digits.contains(['.', ',']) || exponent.starts_with('+');
        is_marked && is_digits(&format!("{digits}{exponent}").replace(['.', ',', '+'], ""))
    });
    let end = tracking.get(KEPT_DIGITS..).unwrap_or_default();
    let is_padded = end.len() >= MIN_LOST_DIGITS && end.bytes().all(|byte| byte == b'0');
    is_scientific || is_padded && is_digits(tracking)
}

impl Columns {
    fn of(header: &StringRecord) -> Option<Self> {
        let first = |names: &str| positions(header, names).first().copied();
        Some(Self {
            order: first(ORDER)?,
            tracking: first(TRACKING)?,
            carrier: first(CARRIER),
            status: positions(header, STATUS),
            void: positions(header, VOID),
        })
    }

    fn is_void(&self, row: &Row) -> bool {
        let text = |at: &usize| cell::written(row.cells.get(*at)).to_lowercase();
        let is_kept = |text: &str| {
            let mut words = ["not", "non", "reject", "denied"].into_iter();
            text.is_empty() || words.any(|word| text.contains(word))
        };
        let says_void = |text: String| {
            let mut words = ["refund", "void", "cancel"].into_iter();
            !is_kept(&text) && words.any(|word| text.contains(word))
        };
        // Such a column can also have a date, or the state of the refund.
        let is_set = |text: String| cell::flag(&text).unwrap_or(!is_kept(&text));
        self.status.iter().map(text).any(says_void) || self.void.iter().map(text).any(is_set)
    }

    fn read(&self, row: &Row, is_damaged: bool) -> FileRow {
        let text = |at: usize| clean::cell(cell::written(row.cells.get(at)));
        let order = text(self.order);
        let tracking = text(self.tracking).replace(' ', "");
        let tracking = tracking.trim_start_matches(['#', '\'']);
        let tracking = tracking.strip_suffix(".0").unwrap_or(tracking);
        let carrier = self.carrier.map(text).unwrap_or_default();
        let is_code = tracking
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || c == '-')
            && tracking.contains(|c: char| c.is_ascii_digit())
            && tracking.len() <= MAX_TRACKING;
        let references = match () {
            () if is_damaged => Err("labels-damaged-row"),
            () if self.is_void(row) => Err("labels-void"),
            () if has_lost_digits(tracking) => Err("labels-lost-digits"),
            () if !is_code => Err("labels-no-tracking"),
            () if clean::length(&carrier) > MAX_CARRIER => Err("labels-long-carrier"),
            () => reference::parse(&order)
                .filter(|all| all.len() <= MAX_REFERENCES)
                .ok_or("labels-unknown-order"),
        };
        let shown = |text: &str| text.chars().take(MAX_SHOWN).collect::<String>();
        FileRow {
            number: row.number,
            order: shown(&order),
            tracking: shown(tracking),
            carrier: shown(&carrier),
            references,
        }
    }
}

pub(super) fn read(file: &[u8]) -> Result<Vec<FileRow>, FileError> {
    let known_names = |cells: &StringRecord| {
        let kinds = [ORDER, TRACKING, CARRIER].into_iter();
        kinds
            .filter(|names| !positions(cells, names).is_empty())
            .count()
    };
    let mut table = Table::open_within(Cursor::new(file), known_names, LIMITS)?;
    let columns = Columns::of(table.header()).ok_or(FileError::NoColumns)?;
    let width = table.header().len();
    let separator = table.separator();
    let mut rows = Vec::new();
    while let Some(row) = table.next_row()? {
        if rows.len() == MAX_ROWS {
            return Err(FileError::TooManyRows);
        }
        let damage = separator.and_then(|sign| damage::of_row(&row, width, sign, |_| false));
        rows.push(columns.read(&row, damage.is_some()));
    }
    if rows.is_empty() {
        return Err(FileError::NoRows);
    }
    Ok(rows)
}

/// The orders that the rows name, each once.
pub(super) fn names(rows: &[FileRow]) -> Vec<String> {
    let references = rows.iter().filter_map(|row| row.references.as_ref().ok());
    let names: BTreeSet<&String> = references.flatten().map(|one| &one.order).collect();
    names.into_iter().cloned().collect()
}

/// What a label gives its tracking number to.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
struct Target {
    /// Without it, all unshipped units.
    location: Option<LocationId>,
    /// A parcel that has left without a number.
    parcel: Option<u32>,
}

#[derive(Debug, Serialize)]
struct Shipment {
    id: OrderId,
    number: String,
    name: String,
    target: Target,
    tracking: String,
    carrier: String,
}

#[derive(Debug, Serialize)]
struct UnusedRow {
    row: u64,
    id: Option<OrderId>,
    order: String,
    tracking: String,
    reason: String,
}

#[derive(Debug, Default, Serialize)]
pub(super) struct Plan {
    shipments: Vec<Shipment>,
    /// Rows that need a look.
    unused: Vec<UnusedRow>,
    /// Rows whose order has their number already.
    known: Vec<UnusedRow>,
}

const KNOWN: &str = "labels-known";

fn target(order: &LabelOrder, named: &Reference, tracking: &str) -> Result<Target, &'static str> {
    let mut known = order.tracking_numbers.iter();
    if known.any(|known| is_same_tracking(known, tracking)) {
        return Err(KNOWN);
    }
    let has_left = |reason: &'static str| {
        let parcel = order.untracked_parcel.ok_or(reason)?;
        Ok(Target {
            location: None,
            parcel: Some(parcel),
        })
    };
    match order.obstacle {
        Some(LabelObstacle::Shipped) => return has_left("labels-other-number"),
        Some(LabelObstacle::Cancelled) => return Err("labels-cancelled-since"),
        Some(obstacle) => return Err(reason_of(obstacle)),
        None => {}
    }
    let is_named = |package: &&LabelPackage| {
        let own = package.location.as_ref();
        let own = own.map(|location| code::fold(location.as_str()));
        named.location.is_none() || named.location == own
    };
    let packages: Vec<&LabelPackage> = order.packages.iter().filter(is_named).collect();
    let Some(first) = packages.first() else {
        return has_left("labels-nothing-at-location");
    };
    if packages.iter().any(|package| package.is_backordered) {
        return Err("labels-backordered");
    }
    Ok(Target {
        location: first.location.clone().filter(|_| named.location.is_some()),
        parcel: None,
    })
}

impl Target {
    fn overlaps(&self, other: &Self) -> bool {
        let is_whole = self.location.is_none() || other.location.is_none();
        self.parcel == other.parcel && (is_whole || self.location == other.location)
    }
}

impl Plan {
    fn leave(&mut self, row: &FileRow, order: Option<&LabelOrder>, reason: &str) {
        let list = match reason {
            KNOWN => &mut self.known,
            _ => &mut self.unused,
        };
        list.push(UnusedRow {
            row: row.number,
            id: order.map(|order| order.id),
            order: order.map_or(&row.order, |order| &order.number).clone(),
            tracking: row.tracking.clone(),
            reason: t!(reason),
        });
    }
}

/// Each row becomes a shipment for each of its orders, or gets a reason. The plan has at most `most`
/// shipments.
pub(super) fn plan(rows: &[FileRow], orders: &Orders, most: usize) -> Plan {
    let mut plan = Plan::default();
    let mut taken: BTreeMap<OrderId, Vec<(Target, &str)>> = BTreeMap::new();
    for row in rows {
        let references = match &row.references {
            Ok(references) => references,
            Err(reason) => {
                plan.leave(row, None, reason);
                continue;
            }
        };
        for named in references {
            let Some(order) = orders.get(&named.order) else {
                plan.leave(row, None, "labels-unknown-order");
                continue;
            };
            let earlier = taken.entry(order.id).or_default();
            let is_repeated = earlier
                .iter()
                .any(|(_, known)| is_same_tracking(known, &row.tracking));
            match target(order, named, &row.tracking) {
                Err(reason) => plan.leave(row, Some(order), reason),
                Ok(_) if is_repeated => plan.leave(row, Some(order), "labels-repeated-row"),
                Ok(target) if earlier.iter().any(|(known, _)| known.overlaps(&target)) => {
                    plan.leave(row, Some(order), "labels-second-label");
                }
                Ok(_) if plan.shipments.len() >= most => {
                    plan.leave(row, Some(order), "labels-next-import");
                }
                Ok(target) => {
                    earlier.push((target.clone(), row.tracking.as_str()));
                    plan.shipments.push(Shipment {
                        id: order.id,
                        number: order.number.clone(),
                        name: order.address.name.clone(),
                        target,
                        tracking: row.tracking.clone(),
                        carrier: row.carrier.clone(),
                    });
                }
            }
        }
    }
    plan
}

#[cfg(test)]
mod tests {
    use super::*;

    const USPS: &str = "9400111899223197428490";

    #[test]
    fn the_same_label_is_read_from_every_form() {
        let plain = format!("Order Number,Tracking Number,Carrier\n7KQ2M-4XD9R,{USPS},USPS\n");
        let utf16 = format!("\u{feff}{}", plain.replace(',', "\t"));
        let mut files: Vec<Vec<u8>> =
            vec![utf16.encode_utf16().flat_map(u16::to_le_bytes).collect()];
        let texts = [
            format!("\u{feff}{}", plain.replace(',', ";").replace('\n', "\r\n")),
            format!("Labels of May\n\n{plain}"),
            plain.replace(USPS, &format!("'{USPS}")),
            plain.replace(USPS, &format!("\"=\"\"{USPS}\"\"\"")),
            plain.replace(USPS, "#9400 1118 9922 3197 4284 90"),
            format!("Order ID,Order #,Provider,Tracking #\n17,#7kq2m-4xd9r,USPS,{USPS}"),
            format!(
                "Order - Number,Carrier - Name,Shipment - Tracking Number,Voided\n7KQ2M4XD9R,USPS,{USPS},FALSE"
            ),
        ];
        files.extend(texts.map(String::into_bytes));
        for file in files {
            let shown = String::from_utf8_lossy(&file);
            let rows = read(&file).unwrap();
            assert_eq!(names(&rows), ["7KQ2M4XD9R"], "{shown}");
            assert_eq!(rows[0].tracking, USPS, "{shown}");
            assert_eq!(rows[0].carrier, "USPS", "{shown}");
        }
    }

    #[test]
    fn a_row_without_a_usable_label_has_a_reason() {
        for (cells, reason) in [
            ("9.4E+21,,", Some("labels-lost-digits")),
            ("\"9,40011E+21\",,", Some("labels-lost-digits")),
            ("9400111899223200000000,,", Some("labels-lost-digits")),
            (",,", Some("labels-no-tracking")),
            ("N/A,,", Some("labels-no-tracking")),
            ("1Z1,Refund pending,", Some("labels-void")),
            ("1Z1,,2026-12-21", Some("labels-void")),
            ("1Z1,,,more", Some("labels-damaged-row")),
            ("1Z1,Refund rejected,no", None),
            ("12E45,Delivered,", None),
        ] {
            let file = format!("Order Number,Tracking Number,Status,Refunded\n7KQ2M-4XD9R,{cells}");
            let row = read(file.as_bytes()).unwrap().remove(0);
            assert_eq!(row.references.err(), reason, "{cells}");
        }
    }

    #[test]
    fn a_file_has_its_columns_and_a_bound() {
        let file = |rows: usize| format!("Order,Tracking\n{}", "7KQ2M-4XD9R,1Z1\n".repeat(rows));
        assert_eq!(read(file(MAX_ROWS).as_bytes()).unwrap().len(), MAX_ROWS);
        let long = read(file(MAX_ROWS + 1).as_bytes());
        assert_eq!(long, Err(FileError::TooManyRows));
        assert_eq!(read(file(0).as_bytes()), Err(FileError::NoRows));
        assert_eq!(read(b"Order,Name\n1,Ada"), Err(FileError::NoColumns));
    }
}
