//! The routes of this feature.

mod accounting;
mod balances;
mod payouts;
mod sales;
mod statements;
mod tax_report;
mod visits;

use std::sync::Arc;

use axum::{
    Router,
    routing::{get, post},
};
use orders_api::paths;
use orders_http::Routes;
use utoipa_axum::{router::OpenApiRouter, routes};

use crate::app::App;

pub fn routes() -> Routes<Arc<App>> {
    let staff = OpenApiRouter::new()
        .routes(routes!(sales::sales))
        .routes(routes!(sales::sold_products))
        .routes(routes!(sales::sold_to_countries))
        .routes(routes!(sales::visits))
        .routes(routes!(accounting::show))
        .routes(routes!(accounting::table))
        .routes(routes!(accounting::invoices))
        .routes(routes!(tax_report::tax_report))
        .routes(routes!(tax_report::tax_table))
        .routes(routes!(balances::list))
        .routes(routes!(balances::show))
        .routes(routes!(balances::set_bank_account))
        .routes(routes!(balances::release_hold))
        .routes(routes!(balances::sign_up))
        .routes(routes!(balances::book))
        .routes(routes!(balances::bookings))
        .routes(routes!(
            balances::default_terms,
            balances::change_default_terms
        ))
        .routes(routes!(balances::terms, balances::change_seller_terms))
        .routes(routes!(statements::show))
        .routes(routes!(statements::table))
        .routes(routes!(statements::sales))
        .routes(routes!(statements::invoice))
        .routes(routes!(statements::income))
        .routes(routes!(payouts::list))
        .routes(routes!(payouts::transfer))
        .routes(routes!(payouts::resume))
        .routes(routes!(payouts::set_bank_account))
        .routes(routes!(payouts::set_state))
        .routes(routes!(payouts::files, payouts::make_file))
        .routes(routes!(payouts::download))
        .routes(routes!(payouts::set_file_state));
    let internal = Router::new()
        .route(paths::BANK_ACCOUNT_NOTICES, get(balances::notices))
        .route(paths::BANK_ACCOUNT_TOLD, post(balances::told))
        .route(paths::VISITS, post(visits::report));
    Routes {
        staff,
        internal,
        ..Routes::default()
    }
}
