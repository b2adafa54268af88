//! The page of shipping rates.

use axum::{
    extract::{Query, State},
    response::Response,
};
use http::{HeaderMap, StatusCode};
use minijinja::{context, value::Serde};
use orders_api::{Delivery, paths};
use serde::Deserialize;
use storefront_service::Context;
use storefront_types::Currency;

use crate::{Shop, forms, html, site::Visit, view};

#[derive(Debug, Default, Deserialize)]
pub(super) struct DeliveryQuery {
    #[serde(default)]
    currency: String,
    #[serde(default)]
    country: String,
}

pub(super) async fn show(
    State(shop): State<Shop>,
    Context(context): Context,
    headers: HeaderMap,
    Query(asked): Query<DeliveryQuery>,
) -> Response {
    let site = &shop.pages.site;
    let language = Visit::current(site).language;
    let usual = || {
        let brand = site.brand();
        let chosen = brand.profile.currencies.get(language.as_str()).copied();
        let of_country = brand
            .price_rules
            .business
            .profile()
            .map(|home| home.currency);
        chosen.or(of_country).unwrap_or(Currency::EUR)
    };
    let currency: Currency = asked.currency.parse().unwrap_or_else(|_| usual());
    let mut pairs = vec![("currency", currency.as_str())];
    if !asked.country.is_empty() {
        pairs.push(("country", &asked.country));
    }
    let path = format!("{}?{}", paths::DELIVERY, view::query(pairs));
    match forms::get::<Delivery>(&shop, &context, &path, &headers).await {
        Ok(delivery) => {
            let content = context! { delivery => Serde(&delivery), currency => currency.as_str() };
            html::private(&shop, StatusCode::OK, "delivery.html", content)
        }
        Err(problem) => html::problem(&shop, &problem),
    }
}
