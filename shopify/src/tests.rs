//! Reads whole files.

mod customer_files;
mod order_files;
mod saved_forms;

use std::{convert::identity, io::Cursor};

use crate::{
    Batch, ImportReport,
    customers::{self, CustomerRecord},
    orders::{self, OrderRecord},
};

const CUSTOMERS: &str = include_str!("../fixtures/customers.csv");
const ORDERS: &str = include_str!("../fixtures/orders.csv");

fn read_customers(file: impl AsRef<[u8]>) -> Batch<CustomerRecord> {
    let export = customers::open(Cursor::new(file.as_ref())).unwrap();
    export.collect(identity).unwrap()
}

fn read_orders(file: impl AsRef<[u8]>) -> Batch<OrderRecord> {
    let export = orders::open(Cursor::new(file.as_ref())).unwrap();
    export.collect(identity).unwrap()
}

fn errors(report: &ImportReport) -> Vec<(u64, &str)> {
    let all = report.errors.iter();
    all.map(|error| (error.row, error.column.as_deref().unwrap_or_default()))
        .collect()
}

/// The column and the code of each remark.
fn remarks(report: &ImportReport) -> Vec<(&str, &str)> {
    let all = report.remarks.iter();
    all.map(|remark| {
        let column = remark.column.as_deref().unwrap_or_default();
        (column, remark.reason.code.as_deref().unwrap_or_default())
    })
    .collect()
}
