//! Sample orders for unit tests, also those of other crates.

#![allow(clippy::unwrap_used, reason = "only tests call this")]

use std::collections::{BTreeMap, BTreeSet};

use orders_api::{Address, Contact, RatesSource};
use orders_pricing::{Line, Priced, Settings, TaxBasis, quote};
use storefront_types::{Currency, ShopperId};
use time::OffsetDateTime;
use uuid::Uuid;

use crate::AcceptedOrder;

/// SKU, quantity and unit price of each line, with the settings of a new shop.
fn priced(lines: &[(&str, u32, i64)]) -> Priced {
    let line = |(sku, quantity, unit_price): &(&str, u32, i64)| -> Line {
        serde_json::from_value(
            serde_json::json!({"sku": sku, "quantity": quantity, "unit_price": unit_price}),
        )
        .unwrap()
    };
    let lines = lines.iter().map(line).collect();
    let cart = Settings::default()
        .cart(
            OffsetDateTime::now_utc(),
            Currency::EUR,
            None,
            lines,
            Vec::new(),
        )
        .unwrap();
    Priced {
        quote: quote(&cart).unwrap().into_stored(),
        tax_included: true,
        redeemed: Vec::new(),
        sellers: BTreeMap::new(),
        no_withdrawal: BTreeSet::new(),
        backordered: BTreeMap::new(),
        language: None,
        time_zone: None,
        billing: None,
        via: None,
        names: orders_pricing::Names::default(),
    }
}

pub fn accepted(shopper: u128, lines: &[(&str, u32, i64)]) -> AcceptedOrder {
    let priced = priced(lines);
    let address = Address {
        name: "Ada".to_owned(),
        line1: "1 Main St".to_owned(),
        line2: None,
        city: "London".to_owned(),
        region: None,
        postal_code: "N1".to_owned(),
        country: "GB".to_owned(),
    };
    AcceptedOrder {
        shopper: ShopperId::new(Uuid::from_u128(shopper)),
        key: None,
        contact: Some(Contact::Email("ada@example.org".to_owned())),
        wants_news: false,
        address,
        titles: priced
            .quote
            .lines
            .iter()
            .map(|line| format!("Title of {}", line.sku))
            .collect(),
        no_shipping: BTreeSet::new(),
        priced,
        rates_source: RatesSource::Shop,
        tax_basis: TaxBasis::default(),
        codes: Vec::new(),
        placed_at_ms: 1_000,
        payment: None,
        return_urls: None,
    }
}
