//! Streams sellers' downloads: bank files, statements, income reports and product exports.

use std::sync::Arc;

use axum::{
    extract::{Path, Query, State},
    response::{IntoResponse, Response},
};
use http::{HeaderMap, StatusCode};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Deserialize;
use storefront_service::Context;
use storefront_types::CallContext;

use crate::{accounting::attachment, export::language, forward::Services, session};

pub(crate) const BANK_FILE: &str = "/bank-files/{id}";
pub(crate) const OF_MONTH: &str = "/balances/{id}/{month}/{file}";
pub(crate) const INCOME: &str = "/seller-income.csv";
pub(crate) const PRODUCTS: &str = "/sellers/{id}/products.csv";

#[derive(Deserialize)]
pub(crate) struct Year {
    #[serde(default)]
    year: String,
}

fn encoded(text: &str) -> String {
    utf8_percent_encode(text, NON_ALPHANUMERIC).to_string()
}

/// The service checks the permission, and refuses a seller the files of others.
async fn send(
    services: &Services,
    context: &CallContext,
    headers: &HeaderMap,
    path: &str,
    name: &str,
) -> Response {
    match session::staff(services, context, headers).await {
        Ok(staff) => attachment(services, context, &staff.token, path, name).await,
        Err(response) => response,
    }
}

pub(crate) async fn bank_file(
    State(services): State<Arc<Services>>,
    Context(context): Context,
    Path(id): Path<String>,
    headers: HeaderMap,
) -> Response {
    let path = format!("bank-files/{}", encoded(&id));
    send(
        &services,
        &context,
        &headers,
        &path,
        &format!("payouts-{id}.xml"),
    )
    .await
}

/// `bookings.csv`, `sales.csv`, or a name such as `commission-EUR.pdf`.
pub(crate) async fn of_month(
    State(services): State<Arc<Services>>,
    Context(context): Context,
    Path((seller, month, file)): Path<(String, String, String)>,
    headers: HeaderMap,
) -> Response {
    let currency = file
        .strip_prefix("commission-")
        .and_then(|rest| rest.strip_suffix(".pdf"));
    let wanted = match (file.as_str(), currency) {
        ("bookings.csv", _) => format!("table?language={}", language(&headers)),
        ("sales.csv", _) => format!("sales?language={}", language(&headers)),
        (_, Some(currency)) => format!("invoice?currency={}", encoded(currency)),
        _ => return StatusCode::NOT_FOUND.into_response(),
    };
    let path = format!(
        "balances/{}/statements/{}/{wanted}",
        encoded(&seller),
        encoded(&month)
    );
    send(
        &services,
        &context,
        &headers,
        &path,
        &format!("{seller}-{month}-{file}"),
    )
    .await
}

pub(crate) async fn income(
    State(services): State<Arc<Services>>,
    Context(context): Context,
    Query(Year { year }): Query<Year>,
    headers: HeaderMap,
) -> Response {
    let path = format!(
        "seller-income?year={}&language={}",
        encoded(&year),
        language(&headers)
    );
    send(
        &services,
        &context,
        &headers,
        &path,
        &format!("seller-income-{year}.csv"),
    )
    .await
}

pub(crate) async fn products(
    State(services): State<Arc<Services>>,
    Context(context): Context,
    Path(seller): Path<String>,
    headers: HeaderMap,
) -> Response {
    let language = language(&headers);
    let path = format!("sellers/{}/products?language={language}", encoded(&seller));
    let name = format!("{seller}-products.csv");
    send(&services, &context, &headers, &path, &name).await
}
