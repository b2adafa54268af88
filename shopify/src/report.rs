//! What an import did, or would do.

use serde::{Deserialize, Serialize};
use storefront_types::Message;
use utoipa::ToSchema;

/// Errors in a report, and remarks. More of them mean that the whole file needs a correction.
const MAX_LISTED: usize = 1_000;

/// Why a row was not imported.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = ShopifyRowError)]
pub struct RowError {
    /// As a spreadsheet numbers it.
    pub row: u64,
    /// Absent if the error concerns the whole row.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub column: Option<String>,
    pub reason: Message,
}

impl RowError {
    pub(crate) fn into_remark(self, left_out: Option<LeftOut>) -> Remark {
        let Self {
            row,
            column,
            reason,
        } = self;
        Remark {
            row,
            column,
            reason,
            left_out,
        }
    }
}

/// What a bad cell costs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = ShopifyLeftOut)]
pub enum LeftOut {
    Cell,
    Address,
}

/// Something to check in a row that has not failed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = ShopifyRemark)]
pub struct Remark {
    /// As a spreadsheet numbers it.
    pub row: u64,
    /// Absent if the remark concerns the whole row.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub column: Option<String>,
    pub reason: Message,
    /// The value of an earlier import stays in its place.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub left_out: Option<LeftOut>,
}

/// Counts customers or orders.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = ShopifyImportReport)]
pub struct ImportReport {
    pub imported: u64,
    /// An earlier import wrote other values than the file has.
    pub updated: u64,
    /// The shop already had these, and has not changed them.
    pub existing: u64,
    /// These belong to people whose data was erased. Such a customer is skipped, and such an order
    /// has no customer.
    pub erased: u64,
    /// Customers who accept email marketing, according to the file.
    pub consents: u64,
    pub failed: u64,
    /// One for each of the first 1,000 that failed.
    pub errors: Vec<RowError>,
    /// The first 1,000.
    pub remarks: Vec<Remark>,
    pub remarks_total: u64,
    /// The columns that have values, and that the shop does not store. `#7` is the seventh column,
    /// which has no name.
    pub dropped_columns: Vec<String>,
    /// The encoding in which the shop has read a text file, such as `windows-1252`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub encoding: Option<String>,
    /// The first words of the file that are not ASCII. They show whether `encoding` is right. Only a
    /// preview has them.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub sample: Option<String>,
    /// The rows of the file. 0 until they are counted.
    pub rows: u64,
    /// The rows that this report covers so far.
    pub rows_done: u64,
}

impl ImportReport {
    pub(crate) fn fail(&mut self, error: RowError) {
        self.failed += 1;
        if self.errors.len() < MAX_LISTED {
            self.errors.push(error);
        }
    }

    pub(crate) fn list(&mut self, remarks: impl IntoIterator<Item = Remark>) {
        for remark in remarks {
            self.remarks_total += 1;
            if self.remarks.len() < MAX_LISTED {
                self.remarks.push(remark);
            }
        }
    }

    /// Adds a remark about a whole row.
    pub fn remark(&mut self, row: u64, reason: Message) {
        self.list([Remark {
            row,
            column: None,
            reason,
            left_out: None,
        }]);
    }

    /// Adds the report of more rows of the same file.
    pub fn add(&mut self, more: Self) {
        let Self {
            imported,
            updated,
            existing,
            erased,
            consents,
            failed,
            errors,
            remarks,
            remarks_total,
            dropped_columns: _,
            encoding: _,
            sample: _,
            rows: _,
            rows_done,
        } = more;
        self.imported += imported;
        self.updated += updated;
        self.existing += existing;
        self.erased += erased;
        self.consents += consents;
        self.failed += failed;
        self.remarks_total += remarks_total;
        self.rows_done += rows_done;
        keep_first(&mut self.errors, errors, |error| error.row);
        keep_first(&mut self.remarks, remarks, |remark| remark.row);
    }
}

fn keep_first<T>(list: &mut Vec<T>, more: Vec<T>, row: fn(&T) -> u64) {
    if !more.is_empty() {
        list.extend(more);
        list.sort_by_key(row);
        list.truncate(MAX_LISTED);
    }
}
