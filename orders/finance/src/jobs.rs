//! The background jobs of this feature.

use orders_db::low_priority;
use storefront_service::jobs::Jobs;

use crate::{app::App, document::Documents, ledger::Ledger};

pub fn start_jobs(jobs: &mut Jobs, app: &App) {
    jobs.start_beside_primary(
        "debts",
        "the debts of sellers are not checked",
        &app.ledger,
        low_priority(Ledger::run_debts),
    );
    jobs.start_beside_primary(
        "transfers",
        "sellers do not get their transfers",
        &app.ledger,
        low_priority(Ledger::run_transfers),
    );
    jobs.start_beside_primary(
        "documents",
        "invoices get no numbers",
        &app.documents,
        low_priority(Documents::run),
    );
    jobs.start_beside_primary(
        "seller-documents",
        "invoices of sellers get no numbers",
        &app.documents,
        low_priority(Documents::run_for_sellers),
    );
    jobs.start_beside_primary(
        "commissions",
        "the commission is not invoiced",
        &app.documents,
        low_priority(Documents::run_commissions),
    );
}
