//! Reads the optional cells of one customer or order. A bad one costs only its value.

use storefront_types::Message;

use crate::{
    messages,
    report::{LeftOut, Remark, RowError},
    row::{Column, Row},
};

#[derive(Default)]
pub(crate) struct Notes {
    pub(crate) remarks: Vec<Remark>,
    lost: Vec<Column>,
}

impl Notes {
    /// `None` for an empty cell, and for a bad one.
    pub(crate) fn read<T>(
        &mut self,
        row: &Row,
        column: Column,
        parse: impl FnOnce(&str) -> Result<T, Message>,
    ) -> Option<T> {
        row.optional(column, parse).unwrap_or_else(|error| {
            self.lose(column, error, LeftOut::Cell);
            None
        })
    }

    pub(crate) fn lose(&mut self, column: Column, error: RowError, left_out: LeftOut) {
        self.lost.push(column);
        self.remarks.push(error.into_remark(Some(left_out)));
    }

    /// A remark that leaves nothing out.
    pub(crate) fn doubt(&mut self, error: RowError) {
        self.remarks.push(error.into_remark(None));
    }

    /// The cell stays as it is, because `10-MAR` can be a real code.
    pub(crate) fn doubt_date(&mut self, row: &Row, column: Column) {
        if row.is_date(column) {
            let reason = messages::export_text_became_date(row.raw(column));
            self.doubt(row.error(column, reason));
        }
    }

    pub(crate) fn has_lost(&self, columns: &[Column]) -> bool {
        columns.iter().any(|column| self.lost.contains(column))
    }

    /// Returns whether the file says what the value is, even if that is nothing.
    pub(crate) fn knows(&self, row: &Row, column: Column) -> bool {
        row.has(column) && !self.has_lost(&[column])
    }
}
